#include "admin/services/record/gaps.h"

#include "admin/data/points/lineage.h"
#include "admin/data/points/settings.h"
#include "lib/base/mutant.h"

static void gap_add(struct recorder_gaps *gaps, uint32_t vnode, enum wire_trouble reason)
{
    if (gaps->snapshot->vnodes[vnode].has_gap)
        return;
    gaps->snapshot->vnodes[vnode].has_gap = true;
    if (gaps->count++ == 0)
        gaps->reason = reason;
}

/* Each change of the owner raises the epoch, so this also finds a vnode that has left and come back. */
static bool has_moved(const struct recorder_gaps *gaps, uint32_t vnode)
{
    const struct cut_vnode *now = &gaps->snapshot->vnodes[vnode];
    const struct admin_history_vnode *then = &gaps->before->vnodes[vnode];
    return then->epoch != now->epoch || then->shard != gaps->snapshot->shards[now->shard_at].id;
}

/* Any shard may have owned a moved vnode in between, so its changes may be in any journal. */
static void journals_judge(struct recorder_gaps *gaps)
{
    const struct cut_snapshot *snapshot = gaps->snapshot;
    bool lacks_any = gaps->has_lost_journal;
    for (size_t i = 0; i < snapshot->shard_count; i++)
        lacks_any |= !snapshot->shards[i].is_covered;
    for (uint32_t vnode = 0; lacks_any && vnode < cut_vnode_count(snapshot); vnode++) {
        if (snapshot->vnodes[vnode].has_gap)
            continue;
        if (!snapshot->shards[snapshot->vnodes[vnode].shard_at].is_covered)
            gap_add(gaps, vnode, WIRE_TROUBLE_GAP_OF_JOURNAL);
        else if (has_moved(gaps, vnode) && !TORC_MUTANT(HISTORY_OVERFLOW_IGNORED))
            gap_add(gaps, vnode, WIRE_TROUBLE_GAP_OF_MOVE);
    }
}

void recorder_gaps_note_closed(const struct cut_snapshot *snapshot, struct base_builder *notes)
{
    size_t count_at = notes->size;
    (void)base_builder_grow(notes, 4);
    for (size_t i = 0; i < snapshot->shard_count; i++) {
        if (snapshot->shards[i].is_closed)
            base_put_le32(base_builder_grow(notes, 4), snapshot->shards[i].id);
    }
    base_put_le32(notes->data + count_at, (uint32_t)((notes->size - count_at) / 4 - 1));
}

/* A closed shard never owns a vnode again, so the point has all that its journal will ever have. */
static bool was_closed(const struct admin_history_state *point, uint64_t shard)
{
    struct base_bytes list = admin_history_settings_skip(base_builder_bytes(&point->notes));
    for (size_t i = 1; i < list.size / 4 && i <= base_get_le32(list.data); i++) {
        if (base_get_le32(list.data + 4 * i) == shard)
            return true;
    }
    return false;
}

static void positions_find(struct recorder_gaps *gaps, uint64_t next_group,
                           const struct cluster_map *map)
{
    struct cut_snapshot *snapshot = gaps->snapshot;
    const struct admin_history_state *before = gaps->before;
    uint64_t added_count = 0;
    for (size_t i = 0; i < before->journal_count; i++) {
        struct cut_shard *shard = cut_snapshot_find(snapshot, before->journals[i].shard);
        if (shard != NULL)
            shard->position = before->journals[i].position;
        else if (!was_closed(before, before->journals[i].shard))
            gaps->has_lost_journal = true;
    }
    for (size_t i = 0; i < snapshot->shard_count; i++) {
        struct cut_shard *shard = &snapshot->shards[i];
        shard->is_covered =
            shard_journal_covers(&shard->journal, before->head.history, shard->position);
        gaps->has_shorter_journal |= shard->journal.end < shard->position;
        added_count += shard->id >= next_group;
    }
    /* Shards get their ids in order, so one that has come and gone leaves a hole. */
    if (next_group + added_count != map->next_group && !TORC_MUTANT(HISTORY_NO_GAP_AFTER_RECOVER))
        gaps->has_lost_journal = true;
}

void recorder_gaps_begin(struct recorder_gaps *gaps, struct cut_snapshot *snapshot,
                         const struct admin_history_state *before, uint64_t next_group,
                         const struct cluster_map *map)
{
    *gaps = (struct recorder_gaps){.snapshot = snapshot,
                                   .before = before,
                                   .is_first = before->head.number == 0 ||
                                               before->head.history != map->settings.history.id};
    /* A recovery can take a journal back, and lose a commit that a point has laid over the rows. */
    bool has_recovered = admin_history_recoveries(before->head.recovery) != map->recovery.ended;
    if (gaps->is_first || (has_recovered && !TORC_MUTANT(HISTORY_NO_GAP_AFTER_RECOVER))) {
        for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++)
            gap_add(gaps, vnode, WIRE_TROUBLE_GAP_OF_RECOVERY);
        return;
    }
    positions_find(gaps, next_group, map);
    if (gaps->has_shorter_journal && !has_recovered) {
        for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++)
            gap_add(gaps, vnode, WIRE_TROUBLE_GAP_OF_REWIND);
    }
    journals_judge(gaps);
}

void recorder_gaps_give_up(struct recorder_gaps *gaps, uint32_t first_vnode)
{
    for (uint32_t vnode = first_vnode; vnode < cut_vnode_count(gaps->snapshot); vnode++)
        gap_add(gaps, vnode, WIRE_TROUBLE_GAP_IS_CHEAPER);
}

/* The hash of a row includes the id of its shard, so the checksums of two owners cannot be compared. */
void recorder_gaps_finish(struct recorder_gaps *gaps)
{
    journals_judge(gaps);
    for (uint32_t vnode = 0; vnode < cut_vnode_count(gaps->snapshot); vnode++) {
        struct cut_vnode *now = &gaps->snapshot->vnodes[vnode];
        if (now->has_gap || has_moved(gaps, vnode))
            continue;
        const struct admin_history_vnode *then = &gaps->before->vnodes[vnode];
        struct shard_sum keys = {then->key_rows, then->key_hash};
        struct shard_sum pages = {then->page_rows, then->page_hash};
        shard_sum_add(&keys, now->growth[CUT_KEYS]);
        shard_sum_add(&pages, now->growth[CUT_PAGES]);
        if (shard_sum_equal(keys, now->sums[CUT_KEYS]) &&
            shard_sum_equal(pages, now->sums[CUT_PAGES]))
            continue;
        now->has_mismatch = true;
        gaps->mismatch_count++;
        gap_add(gaps, vnode, WIRE_TROUBLE_SUMS_DIFFER);
    }
}

void recorder_gaps_apply(const struct recorder_gaps *gaps, struct admin_history_state *after)
{
    const struct cut_snapshot *snapshot = gaps->snapshot;
    for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++) {
        const struct cut_vnode *from = &snapshot->vnodes[vnode];
        struct admin_history_vnode *to = &after->vnodes[vnode];
        to->gap = from->has_gap ? after->head.number : to->gap;
        to->shard = snapshot->shards[from->shard_at].id;
        to->epoch = from->epoch;
        to->key_rows = from->sums[CUT_KEYS].rows;
        to->key_hash = from->sums[CUT_KEYS].hash;
        to->page_rows = from->sums[CUT_PAGES].rows;
        to->page_hash = from->sums[CUT_PAGES].hash;
        to->rows = to->key_rows + to->page_rows + from->overlay_rows[CUT_KEYS] +
                   from->overlay_rows[CUT_PAGES];
    }
    size_t size = snapshot->shard_count * sizeof(struct admin_history_journal);
    struct admin_history_journal *journals = base_alloc(snapshot->allocator, size);
    for (size_t i = 0; i < snapshot->shard_count; i++)
        journals[i] =
            (struct admin_history_journal){snapshot->shards[i].id, snapshot->shards[i].journal.end};
    admin_history_state_set_journals(after, journals, snapshot->shard_count);
    base_free(snapshot->allocator, journals, size);
}
