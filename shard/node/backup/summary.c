/*
 * Tells a tool the state of the shards in a view, and trims their journals. Nothing here reads the store: an
 * iteration over the rows of transactions would step over all that were deleted lately.
 */
#include "lib/base/hash.h"
#include "shard/machine/state/counts.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/state/journal.h"
#include "shard/machine/vnodes/recover.h"
#include "shard/node/backup/backups_int.h"
#include "shard/node/backup/steps.h"

static void vnodes_list(const struct shard_machine *machine, struct base_builder *list,
                        struct base_builder *flushes)
{
    const struct shard_sums *sums = shard_machine_sums(machine);
    unsigned bits = shard_machine_vnode_bits(machine);
    for (uint32_t vnode = 0; shard_vnode_next_held(machine, vnode, &vnode); vnode++) {
        const struct node_summary_vnode held = {
            .vnode = vnode,
            .epoch = shard_vnode_at(machine, vnode)->epoch,
            .keys = shard_sums_of_part(sums, SHARD_PART_VNODES + vnode),
            .pages = shard_sums_of_part(sums, shard_part_of_pages(vnode, bits))};
        node_summary_vnode_add(list, &held);
        struct node_summary_flush flush = {.vnode = vnode};
        flush.flushed_rows = shard_flushed_rows_of_vnode(machine, vnode, &flush.marks);
        if (flush.marks > 0)
            node_summary_flush_add(flushes, &flush);
    }
}

static void prepared_list(const struct shard_machine *machine, struct base_builder *list)
{
    const struct txn_participant *participant = shard_machine_participant(machine);
    for (size_t i = 0; i < txn_participant_prepared_count(participant); i++)
        txn_attempt_write(base_builder_grow(list, TXN_ATTEMPT_SIZE),
                          &txn_participant_prepared(participant, i)->attempt);
}

static void committed_list(const struct shard_machine *machine, struct base_builder *list)
{
    struct txn_attempt attempt;
    struct base_bytes groups;
    for (size_t i = 0; shard_machine_unfinished(machine, i, &attempt, &groups); i++)
        txn_attempt_write(base_builder_grow(list, TXN_ATTEMPT_SIZE), &attempt);
}

void node_summary_note(const struct node_replica *replica, struct base_builder *summaries)
{
    const struct shard_machine *machine = shard_service_machine(replica->service);
    struct base_builder vnodes = base_builder_empty(summaries->allocator);
    struct base_builder prepared = vnodes, committed = vnodes, flushes = vnodes;
    struct shard_machine_info info;
    shard_machine_info(machine, &info);
    vnodes_list(machine, &vnodes, &flushes);
    prepared_list(machine, &prepared);
    committed_list(machine, &committed);
    const struct node_summary summary = {.shard = replica->group,
                                         .is_loading = info.settings.is_loading &&
                                                       !node_mark_allows_holds(info.settings.mark),
                                         .has_tables = shard_machine_databases(machine)->swaps > 0,
                                         .is_closed = info.closed,
                                         .clock = info.clock,
                                         .journal = *shard_machine_journal(machine),
                                         .vnodes = base_builder_bytes(&vnodes),
                                         .prepared = base_builder_bytes(&prepared),
                                         .committed = base_builder_bytes(&committed),
                                         .flushes = base_builder_bytes(&flushes)};
    node_summary_add(summaries, &summary);
    base_builder_fini(&vnodes);
    base_builder_fini(&prepared);
    base_builder_fini(&committed);
    base_builder_fini(&flushes);
}

/* The digests are made here and not at the HOLD, for which all clients wait. */
void node_summary_answer(struct base_bytes summaries, struct base_bytes known,
                         struct base_builder *answer)
{
    struct node_step_pair pair = {0};
    for (struct node_summary summary; node_summary_next(&summaries, &summary);) {
        while (pair.shard < summary.shard && node_step_pair_next(&known, &pair))
            continue;
        summary.digest = base_hash(summary.vnodes);
        summary.is_known = pair.shard == summary.shard && pair.number == summary.digest;
        if (summary.is_known)
            summary.vnodes.size = 0;
        node_summary_add(answer, &summary);
    }
}

bool node_trim_journals(struct node_core *node, struct base_bytes arguments)
{
    if (arguments.size < 8 || (arguments.size - 8) % NODE_STEP_PAIR_SIZE != 0)
        return false;
    uint64_t history = base_get_le64(arguments.data);
    struct base_bytes pairs = base_bytes_of(arguments.data + 8, arguments.size - 8);
    for (struct node_step_pair pair; node_step_pair_next(&pairs, &pair);) {
        struct node_replica *replica = node_find_replica(node, pair.shard);
        if (replica == NULL || replica->service == NULL)
            continue;
        if (pair.number == NODE_TRIM_CLOSED)
            replica->recorded_history = history;
        else if (shard_service_trim_journal(replica->service, history, pair.number) == TORC_BUSY)
            node_wake_replica(replica);
    }
    return true;
}
