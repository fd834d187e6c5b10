#include "shard/group/codec.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "ring/cluster/map.h"

/* ---- Consensus messages ---- */

enum { FIELD_MESSAGES = 1, FIELD_PULSE = 5 }; /* In the message Consensus. */

struct shard_codec_outbox {
    const struct base_allocator *allocator;
    struct base_builder body;
    struct base_buffer **values; /* The payload is these, one behind the other. */
    size_t value_count, values_capacity, payload_size;
    /* Memory for the entries of one message. Kept, so that a steady load allocates nothing. */
    Torc__Wire__Entry *entries;
    Torc__Wire__Entry **list;
    Torc__Wire__Generation *generations; /* Two per entry. */
    size_t entries_capacity, list_capacity, generations_capacity;
};

struct shard_codec_outbox *shard_codec_outbox_new(const struct base_allocator *allocator)
{
    struct shard_codec_outbox *outbox = base_alloc_zero(allocator, sizeof(*outbox));
    outbox->allocator = allocator;
    outbox->body = base_builder_empty(allocator);
    return outbox;
}

void shard_codec_outbox_free(struct shard_codec_outbox *outbox)
{
    if (outbox == NULL)
        return;
    const struct base_allocator *allocator = outbox->allocator;
    shard_codec_outbox_clear(outbox);
    base_builder_fini(&outbox->body);
    base_array_free(allocator, outbox->values, &outbox->values_capacity,
                    sizeof(struct base_buffer *));
    base_array_free(allocator, outbox->entries, &outbox->entries_capacity,
                    sizeof(*outbox->entries));
    base_array_free(allocator, outbox->list, &outbox->list_capacity, sizeof(*outbox->list));
    base_array_free(allocator, outbox->generations, &outbox->generations_capacity,
                    sizeof(*outbox->generations));
    base_free(allocator, outbox, sizeof(*outbox));
}

static Torc__Wire__Generation generation_message(struct base_generation generation)
{
    Torc__Wire__Generation message = TORC__WIRE__GENERATION__INIT;
    message.round = generation.round;
    message.node = generation.node;
    message.incarnation = generation.incarnation;
    return message;
}

static void outbox_add_entries(struct shard_codec_outbox *outbox,
                               const struct consensus_message *message)
{
    const struct base_allocator *allocator = outbox->allocator;
    uint32_t count = message->entry_count;
    outbox->entries = base_array_reserve(allocator, outbox->entries, &outbox->entries_capacity,
                                         count, sizeof(*outbox->entries));
    outbox->list = base_array_reserve(allocator, outbox->list, &outbox->list_capacity, count,
                                      sizeof(*outbox->list));
    outbox->generations =
        base_array_reserve(allocator, outbox->generations, &outbox->generations_capacity,
                           2 * (size_t)count, sizeof(*outbox->generations));
    for (uint32_t i = 0; i < count; i++) {
        const struct consensus_entry *from = &message->entries[i];
        Torc__Wire__Entry *entry = outbox->list[i] = &outbox->entries[i];
        torc__wire__entry__init(entry);
        outbox->generations[2 * i] = generation_message(from->generation);
        outbox->generations[2 * i + 1] = generation_message(from->origin);
        entry->slot = from->slot;
        entry->generation = &outbox->generations[2 * i];
        entry->origin = &outbox->generations[2 * i + 1];
        entry->kind = (uint32_t)from->kind;
        if (from->value == NULL || from->value->size == 0)
            continue;
        entry->value_size = from->value->size;
        outbox->values = base_array_reserve(allocator, outbox->values, &outbox->values_capacity,
                                            outbox->value_count + 1, sizeof(struct base_buffer *));
        outbox->values[outbox->value_count++] = base_buffer_ref(from->value);
        outbox->payload_size += from->value->size;
    }
}

static size_t varint_write(uint8_t *at, uint64_t value)
{
    size_t size = 0;
    while (value >= 0x80) {
        at[size++] = (uint8_t)(value | 0x80);
        value >>= 7;
    }
    at[size++] = (uint8_t)value;
    return size;
}

/* Appends a packed message to the body. Each message in a field of the body is
 * encoded as a tag, a length and its bytes. So the messages need not be kept until
 * all of them are there. */
static void outbox_append(struct shard_codec_outbox *outbox, int field,
                          const ProtobufCMessage *message)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    uint8_t head[11] = {(uint8_t)(field << 3 | 2)};
    size_t head_size = 1 + varint_write(head + 1, size);
    memcpy(base_builder_grow(&outbox->body, head_size), head, head_size);
    protobuf_c_message_pack(message, base_builder_grow(&outbox->body, size));
}

void shard_codec_outbox_add(struct shard_codec_outbox *outbox, uint32_t group,
                            const struct consensus_message *message)
{
    TORC_ASSERT(message->entry_count <= SHARD_CODEC_ENTRIES_MAX);
    Torc__Wire__Generation generation = generation_message(message->generation);
    Torc__Wire__Generation other = generation_message(message->other);
    Torc__Wire__GroupMessage body = TORC__WIRE__GROUP_MESSAGE__INIT;
    body.group = group;
    body.type = message->type;
    body.from = message->from;
    body.to = message->to;
    body.generation = base_generation_is_none(message->generation) ? NULL : &generation;
    body.other = base_generation_is_none(message->other) ? NULL : &other;
    body.first = message->first;
    body.last = message->last;
    body.decided = message->decided;
    body.durable = message->durable;
    body.floor = message->floor;
    body.majority_floor = message->majority_floor;
    body.round = message->round;
    body.echo = message->echo;
    body.confirmed = message->confirmed;
    body.flags = message->flags;
    body.incarnation = message->incarnation;
    Torc__Wire__Generation barrier;
    Torc__Wire__LogSummary summary;
    if (message->summary.slot != 0) {
        barrier = generation_message(message->summary.barrier.origin);
        torc__wire__log_summary__init(&summary);
        summary.slot = message->summary.slot;
        summary.barrier_slot = message->summary.barrier.slot;
        summary.barrier = &barrier;
        body.summary = &summary;
    }
    outbox_add_entries(outbox, message);
    body.n_entries = message->entry_count;
    body.entries = outbox->list;
    outbox_append(outbox, FIELD_MESSAGES, &body.base);
}

void shard_codec_outbox_add_pulse(struct shard_codec_outbox *outbox, const Torc__Wire__Pulse *pulse)
{
    outbox_append(outbox, FIELD_PULSE, &pulse->base);
}

struct base_bytes shard_codec_outbox_body(const struct shard_codec_outbox *outbox)
{
    return base_bytes_of(outbox->body.data, outbox->body.size);
}

size_t shard_codec_outbox_payload_size(const struct shard_codec_outbox *outbox)
{
    return outbox->payload_size;
}

struct base_bytes shard_codec_outbox_payload_write(const struct shard_codec_outbox *outbox,
                                                   uint8_t *at, size_t capacity)
{
    size_t size = 0;
    TORC_ASSERT(outbox->payload_size <= capacity);
    for (size_t i = 0; i < outbox->value_count; i++) {
        memcpy(at + size, outbox->values[i]->data, outbox->values[i]->size);
        size += outbox->values[i]->size;
    }
    return base_bytes_of(at, size);
}

void shard_codec_outbox_clear(struct shard_codec_outbox *outbox)
{
    for (size_t i = 0; i < outbox->value_count; i++)
        base_buffer_unref(outbox->values[i]);
    outbox->body.size = outbox->value_count = outbox->payload_size = 0;
}

static struct base_generation generation_read(const Torc__Wire__Generation *message)
{
    if (message == NULL)
        return (struct base_generation){0};
    return (struct base_generation){
        .round = message->round, .node = message->node, .incarnation = message->incarnation};
}

static bool entry_head_read(const Torc__Wire__Entry *message, uint64_t slot_before,
                            struct consensus_entry *ret_entry)
{
    bool value = consensus_entry_has_value((enum consensus_entry_kind)message->kind);
    if (message->slot <= slot_before ||
        (!value && message->kind != CONSENSUS_NOOP && message->kind != CONSENSUS_BARRIER) ||
        (!value && message->value_size > 0))
        return false;
    *ret_entry = (struct consensus_entry){.slot = message->slot,
                                          .generation = generation_read(message->generation),
                                          .origin = generation_read(message->origin),
                                          .kind = (enum consensus_entry_kind)message->kind};
    return true;
}

static enum torc_status entries_read(const Torc__Wire__GroupMessage *body,
                                     struct base_bytes payload, size_t *payload_at,
                                     struct base_pool *pool, struct consensus_entry *entries,
                                     struct consensus_message *message)
{
    uint64_t slot_before = 0;
    for (size_t i = 0; i < body->n_entries; i++) {
        uint32_t size = body->entries[i]->value_size;
        if (!entry_head_read(body->entries[i], slot_before, &entries[i]) ||
            size > payload.size - *payload_at)
            return TORC_MALFORMED;
        slot_before = entries[i].slot;
        if (consensus_entry_has_value(entries[i].kind)) {
            entries[i].value =
                base_buffer_copy(pool, base_bytes_of(payload.data + *payload_at, size));
            if (entries[i].value == NULL)
                return TORC_FULL;
        }
        *payload_at += size;
        message->entry_count++;
    }
    return TORC_OK;
}

enum torc_status shard_codec_message_read(const Torc__Wire__GroupMessage *body,
                                          struct base_bytes payload, size_t *payload_at,
                                          struct base_pool *pool, struct consensus_entry *entries,
                                          struct consensus_message *ret_message)
{
    if (body->type == 0 || body->type > UINT8_MAX || body->n_entries > SHARD_CODEC_ENTRIES_MAX)
        return TORC_MALFORMED;
    struct consensus_message message = {.type = (uint8_t)body->type,
                                        .from = body->from,
                                        .to = body->to,
                                        .incarnation = body->incarnation,
                                        .generation = generation_read(body->generation),
                                        .other = generation_read(body->other),
                                        .first = body->first,
                                        .last = body->last,
                                        .decided = body->decided,
                                        .durable = body->durable,
                                        .floor = body->floor,
                                        .majority_floor = body->majority_floor,
                                        .round = body->round,
                                        .echo = body->echo,
                                        .confirmed = body->confirmed,
                                        .flags = body->flags,
                                        .entries = entries};
    const Torc__Wire__LogSummary *summary = body->summary;
    if (summary != NULL)
        message.summary = (struct consensus_summary){
            .slot = summary->slot,
            .barrier = {summary->barrier_slot, generation_read(summary->barrier)}};
    enum torc_status status = entries_read(body, payload, payload_at, pool, entries, &message);
    if (status != TORC_OK) {
        shard_codec_release(&message);
        return status;
    }
    *ret_message = message;
    return TORC_OK;
}

void shard_codec_release(const struct consensus_message *message)
{
    for (uint32_t i = 0; i < message->entry_count; i++)
        base_buffer_unref(message->entries[i].value);
}

/* ---- Transactions ---- */

void shard_codec_transaction_init(struct shard_codec_transaction *transaction,
                                  const struct txn_message *message)
{
    Torc__Wire__Transaction *body = &transaction->body;
    torc__wire__transaction__init(body);
    transaction->generation = generation_message(message->attempt.generation);
    transaction->mark = generation_message(message->mark.generation);
    body->type = message->type;
    body->from = message->from;
    body->to = message->to;
    body->group = message->attempt.group;
    body->generation = &transaction->generation;
    body->counter = message->attempt.counter;
    if (message->mark.counter > 0)
        body->mark_generation = &transaction->mark;
    body->mark_counter = message->mark.counter;
    body->time = message->age.time;
    body->client_high = message->age.client_high;
    body->client_low = message->age.client_low;
    body->number = message->age.number;
    body->vote = message->vote;
    if (message->moved.group == 0)
        return;
    torc__wire__vnode_owner__init(&transaction->moved);
    transaction->moved.vnode = message->moved.vnode;
    transaction->moved.group = message->moved.group;
    transaction->moved.epoch = message->moved.epoch;
    body->moved = &transaction->moved;
}

enum torc_status shard_codec_transaction_read(const Torc__Wire__Transaction *body,
                                              struct base_bytes payload,
                                              struct txn_message *ret_message)
{
    struct txn_message message = {
        .type = (enum txn_message_type)body->type,
        .from = body->from,
        .to = body->to,
        .attempt = {body->group, generation_read(body->generation), body->counter},
        .mark = {body->group, generation_read(body->mark_generation), body->mark_counter},
        .age = {body->time, body->client_high, body->client_low, body->number},
        .vote = (enum txn_vote)body->vote,
        .payload = payload,
    };
    if (body->moved != NULL)
        message.moved =
            (struct txn_moved){body->moved->vnode, body->moved->group, body->moved->epoch};
    if (body->type < TXN_SAYS_PREPARE || body->type > TXN_SAYS_ABORTED ||
        base_generation_is_none(message.attempt.generation) || message.attempt.counter == 0 ||
        message.attempt.group == 0 || message.from == 0)
        return TORC_MALFORMED;
    *ret_message = message;
    return TORC_OK;
}

/* ---- Vnodes that move ---- */

void shard_codec_move_init(struct shard_codec_move *move, const struct move_message *message)
{
    Torc__Wire__Move *body = &move->body;
    torc__wire__move__init(body);
    move->generation = generation_message(message->copy.generation);
    move->sender = generation_message(message->sender);
    body->from = message->from;
    body->to = message->to;
    body->vnode = message->vnode;
    body->order = message->copy.order;
    body->epoch = message->copy.epoch;
    body->generation = &move->generation;
    body->number = message->copy.number;
    body->is_answer = message->is_answer;
    body->answer = message->answer;
    body->chunks = message->chunks;
    body->finals = message->finals;
    if (!base_generation_is_none(message->sender))
        body->sender = &move->sender;
    body->obstacle = message->obstacle;
    body->counting = message->counting;
    body->rows = message->tally.rows;
    body->sum = message->tally.sum;
}

enum torc_status shard_codec_move_read(const Torc__Wire__Move *body, struct base_bytes payload,
                                       struct move_message *ret_message)
{
    struct move_message message = {
        .from = body->from,
        .to = body->to,
        .vnode = body->vnode,
        .copy = {body->order, body->epoch, generation_read(body->generation), body->number},
        .entry = payload,
        .is_answer = body->is_answer,
        .answer = (enum move_answer)body->answer,
        .chunks = body->chunks,
        .finals = body->finals,
        .sender = generation_read(body->sender),
        .obstacle = (enum move_obstacle)body->obstacle,
        .counting = (enum move_counting)body->counting,
        .tally = {body->rows, body->sum},
    };
    if (message.from == 0 || message.to == 0 || message.from == message.to ||
        message.vnode >= 1 << CLUSTER_VNODE_BITS_MAX || message.copy.order == 0 ||
        message.copy.epoch == 0 || message.copy.number == 0 ||
        base_generation_is_none(message.copy.generation) || body->answer > MOVE_ANSWER_REFUSED ||
        body->obstacle > MOVE_OBSTACLE_CLOCK || body->counting > MOVE_COUNTING_DONE ||
        (message.is_answer && payload.size > 0))
        return TORC_MALFORMED;
    *ret_message = message;
    return TORC_OK;
}
