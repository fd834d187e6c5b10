#include "shard/group/codec.h"

#include <string.h>

#include "base/assert.h"
#include "base/builder.h"
#include "cluster/map.h"

/* ---- Consensus messages ---- */

enum { FIELD_MESSAGES = 1, FIELD_PULSE = 5 }; /* In the message Consensus. */
enum { KIND_NUMBER = 0, KIND_SIZED = 2 };     /* In the tag of a field. */
/* Upper bounds of encoded sizes: a tag with a number, and messages with so many of these. */
enum {
    FIELD_SIZE_MAX = 12,
    ENTRY_SIZE_MAX = 12 * FIELD_SIZE_MAX,
    MESSAGE_SIZE_MAX = 24 * FIELD_SIZE_MAX, /* Without entries. */
};

struct shard_codec_outbox {
    const struct base_allocator *allocator;
    struct base_builder body;
    struct base_buffer **values; /* The payload is these, one behind the other. */
    size_t value_count, values_capacity, payload_size;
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

/* A busy node sends several of these messages for each entry. protobuf-c would walk through the descriptors of all
 * fields twice, and a third time for each level of nesting. So the functions below write the same bytes directly,
 * with the field numbers of wire/torc.proto. Each returns the place behind its bytes. */

static inline uint8_t *varint_write(uint8_t *at, uint64_t value)
{
    for (; value >= 0x80; value >>= 7)
        *at++ = (uint8_t)(value | 0x80);
    *at++ = (uint8_t)value;
    return at;
}

static inline uint8_t *number_write(uint8_t *at, unsigned field, uint64_t value)
{
    return value == 0 ? at : varint_write(varint_write(at, field << 3 | KIND_NUMBER), value);
}

/* Begins a nested message, and leaves one byte for its size. */
static inline uint8_t *nested_begin(uint8_t *at, unsigned field)
{
    return varint_write(at, field << 3 | KIND_SIZED) + 1;
}

/* Writes the size of the message at [begin, end), and moves the message if that needs more bytes. */
static uint8_t *nested_end(uint8_t *begin, uint8_t *end)
{
    size_t size = (size_t)(end - begin), more = 0;
    for (size_t rest = size; rest >= 0x80; rest >>= 7)
        more++;
    if (more > 0)
        memmove(begin + more, begin, size);
    return varint_write(begin - 1, size) + size;
}

static uint8_t *generation_write(uint8_t *at, unsigned field, struct base_generation generation)
{
    uint8_t *begin = at = nested_begin(at, field);
    at = number_write(at, 1, generation.round);
    at = number_write(at, 2, generation.node);
    at = number_write(at, 3, generation.incarnation);
    return nested_end(begin, at);
}

static uint8_t *entry_write(uint8_t *at, unsigned field, const struct consensus_entry *entry)
{
    uint8_t *begin = at = nested_begin(at, field);
    at = number_write(at, 1, entry->slot);
    at = generation_write(at, 2, entry->generation);
    at = generation_write(at, 3, entry->origin);
    at = number_write(at, 4, (uint32_t)entry->kind);
    at = number_write(at, 5, entry->value == NULL ? 0 : entry->value->size);
    return nested_end(begin, at);
}

static uint8_t *group_message_write(uint8_t *at, uint32_t group,
                                    const struct consensus_message *message)
{
    uint8_t *begin = at = nested_begin(at, FIELD_MESSAGES);
    at = number_write(at, 1, group);
    at = number_write(at, 2, message->type);
    at = number_write(at, 3, message->from);
    at = number_write(at, 4, message->to);
    if (!base_generation_is_none(message->generation))
        at = generation_write(at, 5, message->generation);
    if (!base_generation_is_none(message->other))
        at = generation_write(at, 6, message->other);
    at = number_write(at, 7, message->first);
    at = number_write(at, 8, message->last);
    at = number_write(at, 9, message->decided);
    at = number_write(at, 10, message->durable);
    at = number_write(at, 11, message->floor);
    at = number_write(at, 12, message->round);
    at = number_write(at, 13, message->echo);
    at = number_write(at, 14, message->confirmed);
    at = number_write(at, 15, message->flags);
    for (uint32_t k = 0; k < message->entry_count; k++)
        at = entry_write(at, 16, &message->entries[k]);
    at = number_write(at, 17, message->incarnation);
    at = number_write(at, 18, message->majority_floor);
    return nested_end(begin, at);
}

/* Gives back the part of the room from base_builder_grow that lies behind `end`. */
static void body_cut(struct shard_codec_outbox *outbox, const uint8_t *end)
{
    TORC_ASSERT(end <= outbox->body.data + outbox->body.size);
    outbox->body.size = (size_t)(end - outbox->body.data);
}

void shard_codec_outbox_add(struct shard_codec_outbox *outbox, uint32_t group,
                            const struct consensus_message *message)
{
    TORC_ASSERT(message->entry_count <= SHARD_CODEC_ENTRIES_MAX);
    size_t size_max =
        FIELD_SIZE_MAX + MESSAGE_SIZE_MAX + (size_t)message->entry_count * ENTRY_SIZE_MAX;
    body_cut(outbox,
             group_message_write(base_builder_grow(&outbox->body, size_max), group, message));
    for (uint32_t k = 0; k < message->entry_count; k++) {
        struct base_buffer *value = message->entries[k].value;
        if (value == NULL || value->size == 0)
            continue;
        outbox->values =
            base_array_reserve(outbox->allocator, outbox->values, &outbox->values_capacity,
                               outbox->value_count + 1, sizeof(struct base_buffer *));
        outbox->values[outbox->value_count++] = base_buffer_ref(value);
        outbox->payload_size += value->size;
    }
}

void shard_codec_outbox_add_pulse(struct shard_codec_outbox *outbox, const Torc__Wire__Pulse *pulse)
{
    size_t size_max = FIELD_SIZE_MAX + protobuf_c_message_get_packed_size(&pulse->base);
    uint8_t *begin = nested_begin(base_builder_grow(&outbox->body, size_max), FIELD_PULSE);
    body_cut(outbox, nested_end(begin, begin + protobuf_c_message_pack(&pulse->base, begin)));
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
