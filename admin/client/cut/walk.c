#include "admin/client/cut/walk.h"

void cut_walk_init(struct cut_walk *walk, struct cut_client *client, uint64_t cut,
                   const struct admin_cut_result *result, struct cut_taker taker)
{
    *walk = (struct cut_walk){.lacks_sums = result->lacks_sums};
    cut_snapshot_init(&walk->snapshot, client);
    cut_snapshot_begin(&walk->snapshot, cut, result);
    cut_scan_init(&walk->scan, client, &walk->failure, taker);
}

void cut_walk_fini(struct cut_walk *walk)
{
    cut_scan_fini(&walk->scan);
    cut_snapshot_fini(&walk->snapshot);
}

/* One range for all vnodes takes far fewer round trips than one for each. */
static void shard_begin(struct cut_walk *walk)
{
    const struct cut_snapshot *snapshot = &walk->snapshot;
    const struct cut_taker *taker = &walk->scan.values.taker;
    size_t at = (snapshot->vnodes[0].shard_at + walk->begun_count++) % snapshot->shard_count;
    const struct cut_shard *shard = &snapshot->shards[at];
    struct cut_span span = {.shard = shard->id,
                            .end_vnode = cut_vnode_count(snapshot),
                            .clock = shard->clock,
                            .lacks_sums = walk->lacks_sums,
                            .snapshot = snapshot};
    for (uint32_t vnode = 0; vnode < span.end_vnode; vnode++) {
        for (int part = 0; part < CUT_PARTS && snapshot->vnodes[vnode].shard_at == at; part++)
            shard_sum_add(&span.sums[part], snapshot->vnodes[vnode].sums[part]);
    }
    cut_scan_begin(&walk->scan, &span, snapshot->views.cut, snapshot->views.nodes[shard->node_at]);
    if (taker->begin_shard != NULL)
        taker->begin_shard(taker->context);
}

enum admin_step cut_walk_run(struct cut_walk *walk)
{
    enum admin_step step;
    if (walk->begun_count == 0) {
        step = cut_snapshot_read(&walk->snapshot, walk->scan.reader.patience_us, &walk->failure);
    } else {
        do
            step = cut_scan_step(&walk->scan, &walk->failure);
        while (step == ADMIN_GOES_ON && walk->scan.reader.rows.size > 0);
    }
    if (step != ADMIN_DONE || walk->begun_count == walk->snapshot.shard_count)
        return step;
    shard_begin(walk);
    return ADMIN_GOES_ON;
}
