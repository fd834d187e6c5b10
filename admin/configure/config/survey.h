/*
 * admin/configure/config/survey -- says where processes do not run with the stored settings, or differ from each other.
 *
 * These are notes and never problems: a node that awaits a restart must not hold up the rolling restart.
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_SURVEY_H
#define TORC_ADMIN_CONFIGURE_CONFIG_SURVEY_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"

enum { ADMIN_CONFIG_NOTES_MAX = 32 };

struct admin_config_notes { /* Sentences without a full stop, the most urgent first. */
    size_t count;
    const char *names[ADMIN_CONFIG_NOTES_MAX]; /* The setting of each. Borrowed from the status. */
    struct admin_text texts[ADMIN_CONFIG_NOTES_MAX];
};

void admin_config_notes_find(const struct admin_status *status,
                             struct admin_config_notes *ret_notes);

/* Returns the field `config` of `status --json`. */
json_t *admin_config_json(const struct admin_status *status);

#define ADMIN_CONFIG_JSON_HELP                                                                     \
    "  version     rises with each change of the stored settings\n"                                \
    "  stored      nodes and routers, each with the stored values by name\n"                       \
    "  notes[]     where processes refuse a value, await a restart or differ\n"                    \
    "  processes[] program, name, version (of the stored settings, or null), http\n"               \
    "              (where it serves metrics), and settings by name, without defaults: value,\n"    \
    "              source (default, cluster, file, --set or CONFIG SET), pending, refusal\n"

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_SURVEY_H */
