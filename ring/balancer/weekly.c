#include "ring/balancer/weekly.h"

#include "ring/balancer/settings.h"
#include "lib/base/deadline.h"

#define DAY_MS  ((uint64_t)BALANCER_DAY_MS)
#define WEEK_MS (7 * DAY_MS)
/* A *spell* is a series of automatic orders that ends with so long a calm. */
#define CALM_MS (3 * DAY_MS)
/* A new leader or a restart delays the first order of a spell. */
#define JITTER_MS DAY_MS
/* An imbalance may show a little earlier than it ever has. */
#define LEAD_MS (DAY_MS / 2)

/* Two spells that are a week apart may be chance. */
enum { SPELLS = 3 };

struct spell {
    uint64_t from_ms, to_ms;
    uint32_t order_count;
};

/* Returns the number of spells, and lists them from the oldest on. */
static uint32_t list_spells(const struct cluster_balancing *balancing,
                            struct spell ret_spells[CLUSTER_DECISIONS_MAX])
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < balancing->decision_count; at++) {
        const struct cluster_decision *decision = &balancing->decisions[at];
        if (decision->cause != CLUSTER_CAUSE_AUTOMATIC ||
            decision->by != balancer_measure(balancing))
            continue;
        /* After a clock was set back, the difference wraps around, and a new spell begins. */
        if (count == 0 || decision->time_ms - ret_spells[count - 1].to_ms >= CALM_MS)
            ret_spells[count++] = (struct spell){.from_ms = decision->time_ms};
        ret_spells[count - 1].to_ms = decision->time_ms;
        ret_spells[count - 1].order_count++;
    }
    return count;
}

/* Returns when the spells are due in the week after the last of them, or BASE_NEVER if they are not weekly. A spell
 * of one order has undone nothing. */
static uint64_t next_due_ms(const struct spell spells[SPELLS])
{
    uint64_t earliest_ms = BASE_NEVER, latest_ms = 0;
    for (uint32_t i = 0; i < SPELLS; i++) {
        uint64_t due_ms = spells[i].from_ms + (SPELLS - i) * WEEK_MS;
        if (spells[i].order_count < 2)
            return BASE_NEVER;
        earliest_ms = base_earlier(earliest_ms, due_ms);
        latest_ms = due_ms > latest_ms ? due_ms : latest_ms;
    }
    return latest_ms - earliest_ms <= JITTER_MS ? earliest_ms : BASE_NEVER;
}

/* Only the newest cycle counts, so three days of each week stay free for lasting changes. The wait begins in the
 * week after the last spell, so that this spell can still undo its moves. */
uint64_t balancer_weekly_wait_ms(const struct cluster_balancing *balancing, uint64_t unix_ms)
{
    struct spell spells[CLUSTER_DECISIONS_MAX];
    for (uint32_t end = list_spells(balancing, spells); end >= SPELLS; end--) {
        uint64_t due_ms = next_due_ms(&spells[end - SPELLS]);
        if (due_ms == BASE_NEVER || unix_ms + LEAD_MS < due_ms)
            continue;
        uint64_t waited_ms = (unix_ms + LEAD_MS - due_ms) % WEEK_MS;
        return waited_ms < WEEK_MS - CALM_MS ? WEEK_MS - CALM_MS - waited_ms : 0;
    }
    return 0;
}
