/*
 * Checks that the work and the memory of a turn are bounded. Otherwise one client's requests hold up
 * all groups of a node, or end it, and again at each replay. shard/machine/requests/work.c keeps this rule for
 * entries, and shard/group/group.c and shard/leader/service_reads.c for turns.
 *
 * Only the step that fills a turn or an entry may pass the limit. tests/fuzz/shard/cost_fuzz.c checks
 * what one request may cost, with values of real sizes.
 */
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* More than a turn needs to build its replicas or to send a snapshot, with the simulator's sizes. */
enum { TURN_MEMORY_MAX = 8 << 20 };

/* A process has one run at a time, and a run one turn. */
static struct {
    struct base_allocator allocator;
    const struct sim_host *host; /* The node that takes a turn, or NULL. */
    int64_t grown;               /* Bytes that the node has allocated in the turn, and not freed. */
} meter;

/* Fails before the allocation, which might end the process without a report. */
static void *resize(void *context, void *old, size_t old_size, size_t size)
{
    struct sim *sim = context;
    meter.grown += (int64_t)size - (int64_t)old_size;
    if (meter.host != NULL && meter.grown > TURN_MEMORY_MAX)
        sim_miss(sim, "work", "node %u takes %lld bytes of memory in one turn", meter.host->id,
                 (long long)meter.grown);
    return sim->allocator->resize(sim->allocator->context, old, old_size, size);
}

const struct base_allocator *check_work_allocator(struct sim *sim)
{
    meter.allocator = (struct base_allocator){resize, sim};
    return &meter.allocator;
}

void check_work_begin(const struct sim_host *host)
{
    meter.host = host;
    meter.grown = 0;
}

void check_work(struct sim *sim, const struct sim_host *host, const struct shard_node_ready *ready)
{
    uint64_t work_max = shard_work_max(sim->options.node.work_max), last = ready->work_last;
    meter.host = NULL;
    if (ready->work == 0)
        return;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        struct shard_machine_info info;
        if (!shard_node_machine_info(host->node, g, &info))
            continue;
        if (info.counters.entry_work_most >= 2 * work_max)
            sim_miss(sim, "work",
                     "group %u: node %u runs a request in an entry that has cost %llu bytes; the "
                     "limit is twice %llu",
                     g, host->id, (unsigned long long)info.counters.entry_work_most,
                     (unsigned long long)work_max);
    }
    sim->coverage->turns_full += ready->work >= work_max;
    if (ready->work >= work_max + last)
        sim_miss(sim, "work",
                 "a turn of node %u costs %llu bytes, and its last step %llu; the limit is %llu",
                 host->id, (unsigned long long)ready->work, (unsigned long long)last,
                 (unsigned long long)work_max);
}
