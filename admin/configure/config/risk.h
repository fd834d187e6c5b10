/*
 * admin/configure/config/risk -- judges how much harm a valid value of a setting may do (docs/understand/deployment.md).
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_RISK_H
#define TORC_ADMIN_CONFIGURE_CONFIG_RISK_H

#include "admin/cli/text.h"
#include "admin/configure/config/plan.h"

enum admin_config_harm {
    ADMIN_CONFIG_SAFE,
    ADMIN_CONFIG_DOUBTFUL, /* It is probably a mistake. */
    ADMIN_CONFIG_HARMFUL,  /* It interrupts clients, or stalls repairs. */
};

struct admin_config_risk {
    enum admin_config_harm harm;
    struct admin_text why; /* Follows "with this value, ". */
};

/* Returns the greatest risk of one of the plan's edits. An edit that changes nothing is safe. */
struct admin_config_risk admin_config_risk_of(const struct admin_config_plan *plan,
                                              const struct admin_config_edit *edit,
                                              const struct admin_config_processes *processes);

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_RISK_H */
