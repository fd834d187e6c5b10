/*
 * Sends snapshots to replicas that ask for them, all within one rate.
 *
 * Snapshots follow the rule of moves (shard/move/pace.h): they run as fast as their receivers write, and rest for a
 * share of the time while clients keep the node busy. But a shard lacks a replica meanwhile, so they get twice the share
 * of moves, and never fall below a rate that follows the processors (docs/understand/replicas.md). Beside clients chunks are small, because a
 * request may wait behind each one.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/nodes/repair.h"
#include "shard/leader/moves.h"
#include "shard/node/core/previous_release.h"
#include "shard/node/repair/repair_int.h"

enum {
    WORK_MS = 2 * MOVE_PACE_WORK_MS, /* The part of each period in which snapshots never rest. */
    CLIENTS_RECENT_MS = 1000,
    /* The copy itself may be what keeps the processors busy. So a rest lasts only while requests come this often. */
    REST_UNUSED_MS = 10,
    CLIENTS_CHUNK_DIVISOR = 4,
    SIZE_INTERVAL_MS = 250,
    WHOLE_ROW_CHUNKS = 4, /* A row with more bytes than so many chunks is sent in pieces. */
    BURST_US = 2000,      /* The sender may make up for so much time in which it sent nothing. */
};

void node_send_snapshot(struct node_core *node, const struct node_replica *from,
                        struct node_remote to, const struct snapshot_message *message)
{
    Torc__Wire__Snapshot body = TORC__WIRE__SNAPSHOT__INIT;
    body.group = from->group;
    body.type = message->type;
    body.from = from->replica;
    body.to = to.replica;
    body.slot = message->slot;
    body.offset = message->offset;
    body.limit = message->limit;
    node_sign_snapshot_for_previous_release(&body);
    body.row_size = message->row_size;
    body.row_offset = message->row_offset;
    body.rows = message->sum.rows;
    body.hash = message->sum.hash;
    node_send(node, to.node, 0, WIRE_TYPE_SNAPSHOT, &body.base, message->bytes);
}

static uint64_t slot_of(const struct node_sending *sending)
{
    return snapshot_sender_offer(sending->sender).slot;
}

/* The replica's present size, and not the snapshot's: the receiver also needs room for all later writes. */
static uint64_t size_of(const struct node_repair *repair, struct node_sending *sending)
{
    if (repair->node->now_ms >= sending->size_at_ms) {
        sending->size = node_snapshot_room_size(repair, sending->from);
        sending->size_at_ms = repair->node->now_ms + SIZE_INTERVAL_MS;
    }
    return sending->size;
}

static struct snapshot_message offer_of(const struct node_repair *repair,
                                        struct node_sending *sending)
{
    struct snapshot_message offer = snapshot_sender_offer(sending->sender);
    offer.limit = size_of(repair, sending);
    return offer;
}

static void end_sending(struct node_repair *repair, struct node_sending *sending)
{
    snapshot_sender_free(sending->sender);
    *sending = repair->out.list[--repair->out.count];
}

static struct node_sending *find_sending(struct node_repair *repair,
                                         const struct node_replica *from, uint64_t to)
{
    for (size_t i = 0; i < repair->out.count; i++) {
        if (repair->out.list[i].from == from && repair->out.list[i].to.replica == to)
            return &repair->out.list[i];
    }
    return NULL;
}

static uint64_t writing_ms_of(const struct node_core *node)
{
    uint64_t ms = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING && replica->service != NULL)
            ms += shard_moves_counters(shard_service_moves(replica->service))->writing_ms;
    }
    return ms;
}

/* Takes a snapshot of the wanted slot or a later one. NULL: not now, and the receiver asks again. */
static struct node_sending *begin_sending(struct node_repair *repair, struct node_replica *from,
                                          struct node_remote to,
                                          const struct snapshot_message *want)
{
    struct node_core *node = repair->node;
    struct snapshot_start start;
    if (repair->out.count == NODE_SENDINGS_MAX || from->state != NODE_REPLICA_RUNNING ||
        from->is_damaged || shard_group_trouble(from->consensus) != TORC_OK ||
        snapshot_start_read(node->kv, from->group, &start) != TORC_OK ||
        start.state.slot < want->slot)
        return NULL;
    start.members = *shard_group_applied_members(from->consensus);
    struct snapshot_sender *sender =
        snapshot_sender_new(node->allocator, node->kv, from->group, &start,
                            WHOLE_ROW_CHUNKS * node->config.snapshot_chunk_bytes);
    if (sender == NULL) {
        node_mark_damaged(node, from->group);
        return NULL;
    }
    if (repair->out.count == 0) {
        repair->out.pace = move_pace_begin(node->now_ms);
        repair->out.writing_ms = writing_ms_of(node);
    }
    struct node_sending *sending = &repair->out.list[repair->out.count++];
    *sending = (struct node_sending){.from = from,
                                     .to = to,
                                     .logged_bytes = node->log.logged_bytes,

                                     .sender = sender};
    return sending;
}

static void answer_want(struct node_repair *repair, struct node_replica *replica,
                        struct node_remote asker, const struct snapshot_message *want)
{
    struct node_core *node = repair->node;
    struct node_sending *sending = find_sending(repair, replica, asker.replica);
    if (sending != NULL && (slot_of(sending) < want->slot || slot_of(sending) < replica->trimmed)) {
        end_sending(repair, sending);
        sending = NULL;
    }
    if (sending == NULL)
        sending = begin_sending(repair, replica, asker, want);
    if (sending == NULL)
        return;
    sending->heard_ms = node->now_ms;
    struct snapshot_message offer = offer_of(repair, sending);
    node_backlogs_note_copy(repair, replica, asker, offer.slot, true /* has_advanced */);
    node_send_snapshot(node, replica, asker, &offer);
}

enum torc_status node_snapshots_out_receive(struct node_repair *repair,
                                            struct node_replica *replica, struct node_remote asker,
                                            const struct snapshot_message *message)
{
    struct node_core *node = repair->node;
    if (message->type == SNAPSHOT_WANT) {
        answer_want(repair, replica, asker, message);
        return TORC_OK;
    }
    struct node_sending *sending = find_sending(repair, replica, asker.replica);
    bool holds = sending != NULL && slot_of(sending) == message->slot;
    if (message->type == SNAPSHOT_RESEND) {
        struct snapshot_message answer = {.type = SNAPSHOT_GONE, .slot = message->slot};
        if (holds)
            answer = offer_of(repair, sending);
        node_send_snapshot(node, replica, asker, &answer);
    }
    if (!holds)
        return TORC_OK;
    sending->heard_ms = node->now_ms;
    node_backlogs_note_copy(repair, replica, asker, message->slot, message->type == SNAPSHOT_PULL);
    if (message->type != SNAPSHOT_DONE)
        return snapshot_sender_receive(sending->sender, message);
    end_sending(repair, sending);
    return TORC_OK;
}

/* ---- The turn ---- */

/* A slow copy makes the log long, and in the end slows the writers. So it gives way only while the log is short. */
static bool gives_way(const struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    for (size_t i = 0; i < repair->out.count; i++) {
        if (node->log.logged_bytes - repair->out.list[i].logged_bytes >
            node->config.log_size_max / 2)
            return false;
    }
    return !repair->backlogs.is_short && node->turn.request_ms != 0 &&
           node->now_ms - node->turn.request_ms < CLIENTS_RECENT_MS;
}

static void measure_load(struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    struct node_sendings *out = &repair->out;
    if (node->now_ms >= out->writing_at_ms) {
        uint64_t writing_ms = writing_ms_of(node);
        move_pace_wrote(&out->pace, base_excess(writing_ms, out->writing_ms));
        out->writing_ms = writing_ms;
        out->writing_at_ms = node->now_ms + NODE_REBUILD_INTERVAL_MS;
    }
    bool may_rest = node->now_ms % MOVE_PACE_PERIOD_MS >= WORK_MS &&
                    node->now_ms - node->turn.request_ms < REST_UNUSED_MS;
    move_pace_network(&out->pace, node->now_ms, node->turn.delay);
    move_pace_turn(&out->pace, node->now_ms, may_rest ? MOVE_PACE_AUTO : MOVE_PACE_UNLIMITED,
                   node->turn.processors, node->turn.request_ms);
}

/* Returns when the next chunk may leave. The rate is the limit if the operator has set it, and else the floor. */
static uint64_t chunk_at_ms(const struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    uint64_t at_ms = repair->out.next_us / 1000;
    if (node->config.rebuild_rate_max == 0) {
        if (!gives_way(repair))
            return node->now_ms;
        at_ms = base_earlier(at_ms, move_pace_wake_at(&repair->out.pace));
        if (repair->out.pace.rests)
            at_ms = base_earlier(at_ms, node->turn.request_ms + REST_UNUSED_MS);
    }
    return at_ms > node->now_ms ? at_ms : node->now_ms;
}

static void spend(struct node_repair *repair, uint64_t bytes)
{
    const struct node_core *node = repair->node;
    struct node_sendings *out = &repair->out;
    uint64_t now_us = node->now_ms * 1000, rate_max = node->config.rebuild_rate_max;
    /* Chunks that only the floor allows would pile up a debt which outlasts the network's queue. */
    if (move_pace_allows(&out->pace))
        move_pace_spend(&out->pace, bytes);
    if (out->next_us + BURST_US < now_us)
        out->next_us = now_us - BURST_US;
    out->next_us += bytes * 1000000 / cluster_repair_rate(rate_max, node->turn.processors.count);
    /* Chunks above the floor count towards it for one rest, so the floor holds in every period. */
    if (rate_max == 0)
        out->next_us =
            base_min(out->next_us, now_us + UINT64_C(1000) * (MOVE_PACE_PERIOD_MS - WORK_MS));
}

static void send_chunk(struct node_repair *repair, struct node_sending *sending)
{
    struct node_core *node = repair->node;
    struct snapshot_message chunk;
    size_t size = node->config.snapshot_chunk_bytes;
    if (gives_way(repair))
        size = size / CLIENTS_CHUNK_DIVISOR + 1;
    enum torc_status status = snapshot_sender_chunk(sending->sender, size, &chunk);
    if (status == TORC_IO)
        return;
    if (status == TORC_DAMAGED)
        node_mark_damaged(node, sending->from->group);
    if (status != TORC_OK) {
        end_sending(repair, sending);
        return;
    }
    chunk.limit = size_of(repair, sending);
    node_send_snapshot(node, sending->from, sending->to, &chunk);
    spend(repair, chunk.bytes.size);
}

/* Returns the position of the next sender with a chunk, taking them in turn; `count` if none has. */
static size_t next_sending(const struct node_sendings *out)
{
    for (size_t i = 1; i <= out->count; i++) {
        size_t at = (out->last + i) % out->count;
        if (snapshot_sender_has_chunk(out->list[at].sender))
            return at;
    }
    return out->count;
}

uint64_t node_snapshots_out_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    struct node_sendings *out = &repair->out;
    for (size_t i = out->count; i-- > 0;) {
        if (node->now_ms - out->list[i].heard_ms >= SNAPSHOT_SILENCE_MS)
            end_sending(repair, &out->list[i]);
    }
    if (out->count == 0)
        return BASE_NEVER;
    /* At a very low rate one chunk delays the next for hours, and that delay must end with the rate. */
    if (out->rate_max != node->config.rebuild_rate_max) {
        out->rate_max = node->config.rebuild_rate_max;
        out->next_us = 0;
    }
    measure_load(repair);
    size_t at = next_sending(out);
    if (at < out->count && chunk_at_ms(repair) <= node->now_ms) {
        out->last = at;
        send_chunk(repair, &out->list[at]);
    }
    if (next_sending(out) == out->count)
        return BASE_NEVER;
    return chunk_at_ms(repair);
}

void node_snapshots_out_end(struct node_repair *repair, const struct node_replica *replica)
{
    for (size_t i = repair->out.count; i-- > 0;) {
        if (repair->out.list[i].from == replica)
            end_sending(repair, &repair->out.list[i]);
    }
}
