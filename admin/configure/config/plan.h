/*
 * admin/configure/config/plan -- turns the arguments of `config set` and `config unset` into edits, and checks them.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_PLAN_H
#define TORC_ADMIN_CONFIGURE_CONFIG_PLAN_H

#include "admin/client/changes.h"
#include "admin/configure/config/processes.h"

enum {
    ADMIN_CONFIG_ARGUMENTS_MAX = 32,
    ADMIN_CONFIG_EDITS_MAX = CLUSTER_PROGRAMS * ADMIN_CONFIG_ARGUMENTS_MAX
};

struct admin_config_plan {
    struct admin_config_edit edits[ADMIN_CONFIG_EDITS_MAX];
    size_t count;
};

/* Both add an edit for each of the programs that has the setting. Call them at most ADMIN_CONFIG_ARGUMENTS_MAX
 * times. A stored setting can be unset even if this version does not know it. */
int admin_config_plan_set(struct admin_config_plan *plan, unsigned programs, const char *name,
                          const char *value);
int admin_config_plan_unset(struct admin_config_plan *plan, unsigned programs, const char *name,
                            const struct cluster_config *stored);

/* Checks the settings that would be stored after the edits against each other. */
int admin_config_plan_check(const struct admin_config_plan *plan,
                            const struct cluster_config *stored);

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_PLAN_H */
