/*
 * Checks that a read sees every write that was answered before the read was asked for, whatever
 * their keys: the node that answers has applied the slots of all those writes, and no later leader
 * has decided anything before the read was asked for. paxos/shared/read.c keeps this rule.
 *
 * The checker of histories would notice only if the key itself had changed. This one notices a
 * deposed leader that answers reads of any key.
 *
 * A deposed leader may answer with a claim. Then no router may use the answer: see check_confirm.c.
 */
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

/* The record of a request belongs to the first key that it writes, so that key's group executes it.
 */
uint32_t check_reads_group(const struct sim *sim, const struct wire_request *request)
{
    struct wire_op op, first = {.key = {NULL, 0}};
    size_t cursor = 0;
    bool writes = false;
    while (!writes && wire_op_next(request, &cursor, &op)) {
        writes = wire_op_writes(op.type);
        first = writes || first.key.size == 0 ? op : first;
    }
    if (first.key.size == 0)
        return CLUSTER_PLACEMENT_GROUP;
    return check_moves_owner(sim, first.key);
}

/* Slots are kept only while they rise, since a later answer for an earlier slot adds nothing. */
void check_reads_written(struct sim *sim, uint32_t group, uint64_t slot)
{
    struct ledger_group *in = &sim->ledger->groups[group];
    if (in->answered_count > 0 && slot <= in->answered[in->answered_count - 1].slot)
        return;
    in->answered = base_array_reserve(sim->allocator, in->answered, &in->answered_capacity,
                                      in->answered_count + 1, sizeof(*in->answered));
    in->answered[in->answered_count++] =
        (struct ledger_answered){.at_us = sim->now_us, .slot = slot};
}

static uint64_t answered_before(const struct ledger_group *group, uint64_t at_us)
{
    size_t low = 0, high = group->answered_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (group->answered[middle].at_us < at_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low == 0 ? 0 : group->answered[low - 1].slot;
}

/* Returns a higher generation at which something was decided before the read was asked for, or NULL. A majority has
 * then promised that one, and the leader of `generation` can have no confirmed round, no lease and no confirmed claim. */
static const struct ledger_reign *later_reign(const struct sim *sim, uint32_t group,
                                              struct base_generation generation, uint64_t asked_us)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    for (size_t i = in->reign_count; i > 0; i--) {
        const struct ledger_reign *ruled = &in->reigns[i - 1];
        if (base_generation_compare(ruled->generation, generation) <= 0)
            return NULL;
        if (ruled->at_us < asked_us)
            return ruled;
    }
    return NULL;
}

void check_read_leader(struct sim *sim, uint32_t group, struct base_generation generation,
                       uint64_t asked_us)
{
    const struct ledger_reign *ruled = later_reign(sim, group, generation, asked_us);
    if (ruled != NULL)
        sim_fail(sim, "reads",
                 "group %u: node %u reads as leader of round %llu; round %llu of node %u had "
                 "decided %llu us before it was asked",
                 group, generation.node, (unsigned long long)generation.round,
                 (unsigned long long)ruled->generation.round, ruled->generation.node,
                 (unsigned long long)(asked_us - ruled->at_us));
}

static void check_applied_enough(struct sim *sim, const struct sim_host *host, uint32_t group,
                                 uint64_t asked_us)
{
    uint64_t least = answered_before(&sim->ledger->groups[group], asked_us);
    sim->coverage->reads_checked++;
    if (host->applied[group] < least)
        sim_fail(sim, "reads",
                 "group %u: node %u reads at slot %llu; slot %llu had been answered when the read "
                 "was asked for, %llu us ago",
                 group, host->id, (unsigned long long)host->applied[group],
                 (unsigned long long)least, (unsigned long long)(sim->now_us - asked_us));
}

void check_read(struct sim *sim, const struct sim_host *host, uint32_t group, uint64_t asked_us)
{
    struct consensus_info info;
    if (group == CLUSTER_PLACEMENT_GROUP)
        return;
    /* Otherwise it stepped down in this turn. */
    if (shard_node_replica_info(host->node, group, &info) && info.role == CONSENSUS_LEADER)
        check_read_leader(sim, group, info.generation, asked_us);
    check_applied_enough(sim, host, group, asked_us);
}

void check_read_claimed(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_generation generation, uint64_t asked_us)
{
    if (later_reign(sim, group, generation, asked_us) == NULL)
        check_applied_enough(sim, host, group, asked_us);
    else
        sim->coverage->claims_of_the_deposed++;
}
