#include "admin/inspect/status/trust.h"

#include <stdlib.h>

#include "admin/configure/trust/trust.h"
#include "admin/inspect/status/history.h"

/* Returns 0 if no loader has told it. */
static uint64_t source_of(const struct admin_status *status)
{
    const Torc__Wire__ToolReport *report =
        admin_status_tool(status, TORC__WIRE__TOOL_REPORT__KIND__STANDBY);
    return report != NULL ? report->source : 0;
}

void admin_status_trust_judge(const struct admin_status *status, struct admin_health *health)
{
    if (!admin_map_is_standby(status->map))
        return;
    const struct admin_trust_pair pair = {
        .standby = status, .standby_profile = admin_keys_profile(), .source = source_of(status)};
    char *flaw = admin_trust_flaw(&pair);
    if (flaw != NULL)
        admin_health_note_of_kind(health, "distrust", flaw);
    free(flaw);
}
