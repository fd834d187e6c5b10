/*
 * Sends snapshots to replicas that ask for them, all within one rate.
 *
 * A node that serves no client sends as fast as its receivers write. Otherwise it sends small chunks
 * at a rate that follows its processors, because a client's request may wait behind each chunk.
 */
#include "lib/base/assert.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/repair/repair_int.h"

enum {
    CLIENTS_RECENT_MS = 1000,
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
    body.takes_pieces = message->takes_pieces;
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
    struct snapshot_sender *sender = snapshot_sender_new(
        node->allocator, node->kv, from->group, &start,
        want->takes_pieces ? WHOLE_ROW_CHUNKS * node->config.snapshot_chunk_bytes : SIZE_MAX);
    if (sender == NULL) {
        node_mark_damaged(node, from->group);
        return NULL;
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
    if (message->type != SNAPSHOT_DONE)
        return snapshot_sender_receive(sending->sender, message);
    end_sending(repair, sending);
    return TORC_OK;
}

/* ---- The turn ---- */

/* A snapshot that the log outgrows would begin again for ever. So one that comes near that no longer gives way. */
static bool gives_way(const struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    for (size_t i = 0; i < repair->out.count; i++) {
        if (node->log.logged_bytes - repair->out.list[i].logged_bytes >
            node->config.log_size_max / 2)
            return false;
    }
    return node->turn.request_ms != 0 && node->now_ms - node->turn.request_ms < CLIENTS_RECENT_MS;
}

/* Bytes a second. 0: no limit. */
static uint64_t rate(const struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    if (!gives_way(repair))
        return node->config.rebuild_rate_max;
    return cluster_repair_rate(node->config.rebuild_rate_max, node->turn.processors.count);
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
    uint64_t now_us = node->now_ms * 1000, bytes_per_second = rate(repair);
    if (repair->out.next_us + BURST_US < now_us)
        repair->out.next_us = now_us - BURST_US;
    if (bytes_per_second != 0)
        repair->out.next_us += chunk.bytes.size * UINT64_C(1000000) / bytes_per_second;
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
    size_t at = next_sending(out);
    if (at < out->count && out->next_us / 1000 <= node->now_ms) {
        out->last = at;
        send_chunk(repair, &out->list[at]);
    }
    if (next_sending(out) == out->count)
        return BASE_NEVER;
    return out->next_us / 1000 > node->now_ms ? out->next_us / 1000 : node->now_ms;
}

uint64_t node_snapshots_out_slot(const struct node_repair *repair,
                                 const struct node_replica *replica)
{
    uint64_t slot = UINT64_MAX;
    for (size_t i = 0; i < repair->out.count; i++) {
        if (repair->out.list[i].from == replica && slot_of(&repair->out.list[i]) < slot)
            slot = slot_of(&repair->out.list[i]);
    }
    return slot;
}

void node_snapshots_out_end(struct node_repair *repair, const struct node_replica *replica)
{
    for (size_t i = repair->out.count; i-- > 0;) {
        if (repair->out.list[i].from == replica)
            end_sending(repair, &repair->out.list[i]);
    }
}
