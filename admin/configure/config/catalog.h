/*
 * admin/configure/config/catalog -- the settings that nodes and routers of this version have. The tool checks values with
 * the very tables of these programs.
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_CATALOG_H
#define TORC_ADMIN_CONFIGURE_CONFIG_CATALOG_H

#include "lib/base/settings_stored.h"
#include "ring/cluster/config.h"

/* A set of programs has the bit 1 << enum cluster_program for each. */
enum { ADMIN_CONFIG_BOTH = (1 << CLUSTER_PROGRAMS) - 1 };

#define ADMIN_CONFIG_FOR_OPTION(text)                                                              \
    {                                                                                              \
        "--for", ADMIN_OPTION_TEXT, "WHOM", "nodes or routers (all that have the setting)",        \
            &(text), 0, 0                                                                          \
    }
/* Reads the value of that option, or NULL. Returns 0, or the exit status after it has printed what is wrong. */
int admin_config_programs_read(const char *text, unsigned *ret_programs);

/* The program's table, which lives as long as the tool. */
struct base_settings *admin_config_table(enum cluster_program program);
/* Returns NULL if the program has no such setting. */
const struct base_settings_item *admin_config_item(enum cluster_program program, const char *name);
/* "at once", "at restart", "no", or "unknown" for a setting of another version. */
const char *admin_config_applies(enum cluster_program program, const char *name);
/* Whether this version knows the setting, and the cluster may store it. */
bool admin_config_is_storable(enum cluster_program program, const char *name);

/* Prints that none of the programs has the setting, with the nearest name. Returns the exit status. */
int admin_config_refuse_name(unsigned programs, const char *name);

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_CATALOG_H */
