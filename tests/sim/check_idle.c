/* Checks that a node sleeps while it has nothing to do. A node that wakes itself again and again
 * uses a whole core, and usually waits for something without asking for the event that would tell
 * it. shard/node/node.c and the leaders in shard/leader compute when to wake. */
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* Some empty turns in a row are right: clocks count whole milliseconds, and a busy state is asked
 * again. */
enum { IDLE_TURNS_MAX = 60, IDLE_AT_ONCE_MS = 1 };

void check_idle(struct sim *sim, struct sim_host *host, const struct shard_node_ready *ready,
                uint64_t now_ms)
{
    /* Each group asks a full state again every 5 ms, so five groups may take turns in every millisecond. */
    uint64_t at_once_ms = host->state_full_until_us > sim->now_us ? 0 : IDLE_AT_ONCE_MS;
    bool idle = ready->send_count + ready->load_count + ready->trim_count == 0 &&
                ready->log == NULL && ready->work == 0 && ready->wake_at_ms <= now_ms + at_once_ms;
    /* A leader counts the rows of a moved vnode over many turns, and reports no work for that. */
    uint64_t steps = store_sim_kv_counters(host->kv).steps;
    idle = idle && steps == host->idle_steps;
    host->idle_steps = steps;
    host->idle_turns = idle ? host->idle_turns + 1 : 0;
    if (host->idle_turns > IDLE_TURNS_MAX)
        sim_miss(sim, "idle", "node %u wakes %u times in a row and does nothing", host->id,
                 host->idle_turns);
    if (shard_node_is_held_up(host->node))
        sim_miss(sim, "idle",
                 "node %u: a transaction waits for room in the log, although there is some",
                 host->id);
}
