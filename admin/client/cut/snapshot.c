#include "admin/client/cut/snapshot.h"

#include "admin/client/cut/overlay.h"
#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "shard/txn/entry.h"

#define NO_SHARD UINT32_MAX

struct cut_lane {
    struct cut_reader reader;
    size_t shard_at, attempt_at; /* The next question begins with this prepared attempt. */
};

void cut_snapshot_init(struct cut_snapshot *snapshot, struct cut_client *client)
{
    const struct base_allocator *allocator = client->allocator;
    unsigned vnode_bits = client->map->vnode_bits;
    *snapshot = (struct cut_snapshot){
        .client = client,
        .allocator = allocator,
        .committed = store_batch_new(allocator),
        .vnode_bits = vnode_bits,
        .vnodes = base_alloc(allocator, sizeof(*snapshot->vnodes) << vnode_bits)};
}

static void lanes_free(struct cut_snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->lane_count; i++)
        cut_reader_fini(&snapshot->lanes[i].reader);
    base_array_free(snapshot->allocator, snapshot->lanes, &snapshot->lane_count,
                    sizeof(*snapshot->lanes));
    snapshot->lanes = NULL;
}

void cut_snapshot_rest(struct cut_snapshot *snapshot)
{
    lanes_free(snapshot);
    store_batch_free(snapshot->overlay);
    snapshot->overlay = NULL;
    snapshot->has_owners = false;
}

static void shards_free(struct cut_snapshot *snapshot)
{
    for (size_t i = 0; i < snapshot->shard_count; i++) {
        base_builder_fini(&snapshot->shards[i].vnodes);
        base_builder_fini(&snapshot->shards[i].prepared);
        base_builder_fini(&snapshot->shards[i].flushes);
    }
    base_free(snapshot->allocator, snapshot->shards,
              (snapshot->shard_count + 1) * sizeof(*snapshot->shards));
}

void cut_snapshot_fini(struct cut_snapshot *snapshot)
{
    cut_snapshot_rest(snapshot);
    shards_free(snapshot);
    store_batch_free(snapshot->committed);
    base_free(snapshot->allocator, snapshot->vnodes,
              sizeof(*snapshot->vnodes) << snapshot->vnode_bits);
}

struct cut_shard *cut_snapshot_find(const struct cut_snapshot *snapshot, uint64_t id)
{
    size_t at = BASE_LOWER_BOUND(i, snapshot->shard_count, snapshot->shards[i].id < id);
    return at < snapshot->shard_count && snapshot->shards[at].id == id ? &snapshot->shards[at]
                                                                       : NULL;
}

static uint32_t node_add(struct cut_views *views, uint32_t node)
{
    uint32_t at = 0;
    while (at < views->count && views->nodes[at] != node)
        at++;
    if (at == views->count)
        views->nodes[views->count++] = node;
    return at;
}

void cut_snapshot_begin(struct cut_snapshot *snapshot, uint64_t cut,
                        const struct admin_cut_result *result)
{
    TORC_ASSERT(snapshot->overlay == NULL);
    uint64_t now_us = snapshot->client->now_us;
    struct base_builder empty = base_builder_empty(snapshot->allocator);
    struct cut_shard *shards =
        base_alloc(snapshot->allocator, (result->shard_count + 1) * sizeof(*shards));
    snapshot->views = (struct cut_views){.cut = cut, .taken_us = now_us, .kept_us = now_us};
    for (size_t i = 0; i < result->shard_count; i++) {
        struct cut_shard *old = cut_snapshot_find(snapshot, result->shards[i]);
        shards[i] = (struct cut_shard){.id = result->shards[i],
                                       .node_at = node_add(&snapshot->views, result->leaders[i]),
                                       .clock = result->clocks[i],
                                       .vnodes = old == NULL ? empty : old->vnodes,
                                       .prepared = empty,
                                       .flushes = empty,
                                       .digest = old == NULL ? 0 : old->digest};
        if (old != NULL)
            old->vnodes = empty;
    }
    shards_free(snapshot);
    snapshot->shards = shards;
    snapshot->shard_count = result->shard_count;
    snapshot->clock = 0;
    store_batch_clear(snapshot->committed);
}

/* ---- Summaries ---- */

static void summary_ask(const struct cut_snapshot *snapshot, uint32_t node_at)
{
    struct base_builder known = base_builder_empty(snapshot->allocator);
    for (size_t i = 0; i < snapshot->shard_count; i++) {
        const struct cut_shard *shard = &snapshot->shards[i];
        if (shard->node_at == node_at && shard->digest != 0)
            node_step_pair_add(&known, (struct node_step_pair){shard->id, shard->digest});
    }
    cut_reader_ask_summary(&snapshot->lanes[node_at].reader, base_builder_bytes(&known));
    base_builder_fini(&known);
}

/* False: the answer cannot be read. */
static bool summary_take(struct cut_snapshot *snapshot, uint32_t node_at, struct base_bytes answer)
{
    for (struct node_summary summary; node_summary_next(&answer, &summary);) {
        struct cut_shard *shard = cut_snapshot_find(snapshot, summary.shard);
        /* A deposed leader may not know yet that it is one. */
        if (shard == NULL || shard->node_at != node_at)
            continue;
        if (shard->has_summary || (summary.is_known && summary.digest != shard->digest))
            return false;
        shard->has_summary = true;
        shard->is_loading = summary.is_loading;
        shard->has_tables = summary.has_tables;
        shard->is_closed = summary.is_closed;
        shard->journal = summary.journal;
        shard->digest = summary.digest;
        if (!summary.is_known) {
            shard->vnodes.size = 0;
            base_builder_append(&shard->vnodes, summary.vnodes);
        }
        base_builder_append(&shard->prepared, summary.prepared);
        base_builder_append(&shard->flushes, summary.flushes);
        for (size_t at = 0; at < summary.committed.size; at += TXN_ATTEMPT_SIZE)
            store_batch_put(snapshot->committed,
                            base_bytes_of(summary.committed.data + at, TXN_ATTEMPT_SIZE),
                            base_bytes_of("", 0));
        snapshot->clock = summary.clock > snapshot->clock ? summary.clock : snapshot->clock;
    }
    return answer.size == 0;
}

/* A sealed vnode still has all its rows, and they are the newest until a higher epoch has an owner. */
static enum admin_step vnodes_claim(struct cut_snapshot *snapshot, uint32_t shard_at,
                                    struct admin_error *failure)
{
    struct base_bytes rest = base_builder_bytes(&snapshot->shards[shard_at].vnodes);
    for (struct node_summary_vnode held; node_summary_vnode_next(&rest, &held);) {
        if (held.vnode >= cut_vnode_count(snapshot))
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), CUT_STRAY_VNODE,
                                    snapshot->shards[shard_at].id);
        struct cut_vnode *vnode = &snapshot->vnodes[held.vnode];
        if (vnode->shard_at != NO_SHARD && vnode->epoch == held.epoch)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), CUT_TWO_OWNERS,
                                    held.vnode);
        if (vnode->shard_at == NO_SHARD || vnode->epoch < held.epoch)
            *vnode = (struct cut_vnode){.shard_at = shard_at,
                                        .epoch = held.epoch,
                                        .sums = {[CUT_PAGES] = held.pages, [CUT_KEYS] = held.keys}};
    }
    rest = base_builder_bytes(&snapshot->shards[shard_at].flushes);
    for (struct node_summary_flush flush; node_summary_flush_next(&rest, &flush);) {
        if (flush.vnode < cut_vnode_count(snapshot) &&
            snapshot->vnodes[flush.vnode].shard_at == shard_at)
            snapshot->vnodes[flush.vnode].flush = flush;
    }
    return ADMIN_DONE;
}

static enum admin_step owners_find(struct cut_snapshot *snapshot, struct admin_error *failure)
{
    for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++)
        snapshot->vnodes[vnode].shard_at = NO_SHARD;
    for (uint32_t at = 0; at < snapshot->shard_count; at++) {
        const struct cut_shard *shard = &snapshot->shards[at];
        if (!shard->has_summary)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), CUT_NEW_LEADER,
                                    shard->id);
        if (shard->is_loading)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), CUT_LOADING, shard->id);
        if (vnodes_claim(snapshot, at, failure) != ADMIN_DONE)
            return ADMIN_FAILED;
    }
    for (uint32_t vnode = 0; vnode < cut_vnode_count(snapshot); vnode++) {
        if (snapshot->vnodes[vnode].shard_at == NO_SHARD)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), CUT_NO_OWNER, vnode);
    }
    return ADMIN_DONE;
}

/* ---- Prepared transactions ---- */

/* Adds the node's next attempts that some shard has committed to the question. False: one does not decode. */
static bool prepared_ask(const struct cut_snapshot *snapshot, uint32_t node_at)
{
    struct cut_lane *lane = &snapshot->lanes[node_at];
    for (; lane->shard_at < snapshot->shard_count && !TORC_MUTANT(HISTORY_NO_OVERLAY);
         lane->shard_at++, lane->attempt_at = 0) {
        const struct cut_shard *shard = &snapshot->shards[lane->shard_at];
        for (; shard->node_at == node_at && lane->attempt_at < shard->prepared.size;
             lane->attempt_at += TXN_ATTEMPT_SIZE) {
            struct base_bytes none,
                attempt = base_bytes_of(shard->prepared.data + lane->attempt_at, TXN_ATTEMPT_SIZE);
            if (cut_reader_is_full(&lane->reader))
                return true;
            if (store_batch_find(snapshot->committed, attempt, &none) == TORC_OK &&
                !cut_overlay_ask(&lane->reader, shard->id, attempt))
                return false;
        }
    }
    return true;
}

/* ---- Reading ---- */

static void lanes_begin(struct cut_snapshot *snapshot, struct admin_error *failure)
{
    const struct cut_views *views = &snapshot->views;
    snapshot->overlay = store_batch_new(snapshot->allocator);
    snapshot->lane_count = views->count;
    snapshot->lanes = base_alloc_zero(snapshot->allocator, views->count * sizeof(struct cut_lane));
    for (uint32_t at = 0; at < views->count; at++) {
        cut_reader_init(&snapshot->lanes[at].reader, snapshot->client, failure);
        cut_reader_turn_to(&snapshot->lanes[at].reader, views->cut, views->nodes[at]);
        summary_ask(snapshot, at);
    }
}

/* Takes the node's summary, or once the owners are known its prepared rows. */
static enum admin_step lane_run(struct cut_snapshot *snapshot, uint32_t node_at)
{
    struct cut_reader *reader = &snapshot->lanes[node_at].reader;
    for (bool is_valid = true; is_valid;) {
        struct base_bytes key, value;
        enum admin_step step = cut_reader_next(reader, &key, &value);
        if (step == ADMIN_GOES_ON)
            is_valid = snapshot->has_owners
                           ? cut_overlay_take(snapshot->overlay, reader, key, value)
                           : summary_take(snapshot, node_at, value);
        else if (step != ADMIN_DONE || !snapshot->has_owners)
            return step;
        else if ((is_valid = prepared_ask(snapshot, node_at)) && cut_reader_is_idle(reader))
            return ADMIN_DONE;
    }
    return cut_reader_reject(reader);
}

enum admin_step cut_snapshot_read(struct cut_snapshot *snapshot, uint64_t patience_us,
                                  struct admin_error *failure)
{
    if (snapshot->overlay == NULL)
        lanes_begin(snapshot, failure);
    for (;; snapshot->has_owners = true) {
        bool waits = false;
        for (uint32_t at = 0; at < snapshot->lane_count; at++) {
            snapshot->lanes[at].reader.patience_us = patience_us;
            waits |= lane_run(snapshot, at) == ADMIN_WAITS;
        }
        if (failure->text[0] != '\0')
            return ADMIN_FAILED;
        if (waits)
            return ADMIN_WAITS;
        if (snapshot->has_owners)
            break;
        if (owners_find(snapshot, failure) != ADMIN_DONE)
            return ADMIN_FAILED;
    }
    lanes_free(snapshot);
    store_batch_sort(snapshot->overlay);
    return ADMIN_DONE;
}

/* ---- Counts ---- */

uint64_t cut_snapshot_key_count(const struct cut_snapshot *snapshot)
{
    uint64_t count = 0;
    for (uint32_t at = 0; at < cut_vnode_count(snapshot); at++) {
        const struct cut_vnode *vnode = &snapshot->vnodes[at];
        uint64_t rows = vnode->sums[CUT_KEYS].rows + vnode->overlay_rows[CUT_KEYS];
        uint64_t others = vnode->flush.flushed_rows + vnode->flush.marks +
                          snapshot->shards[vnode->shard_at].has_tables;
        count += rows > others ? rows - others : 0;
    }
    return count;
}

uint64_t cut_snapshot_flushed_rows(const struct cut_snapshot *snapshot)
{
    uint64_t count = 0;
    for (uint32_t at = 0; at < cut_vnode_count(snapshot); at++)
        count += snapshot->vnodes[at].flush.flushed_rows;
    return count;
}
