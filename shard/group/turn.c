#include "shard/group/turn.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/machine/machine.h"

void shard_log_batch_add(struct shard_log_batch *batch, const struct base_allocator *allocator,
                         const struct store_record *record, struct base_buffer *buffer)
{
    size_t count = batch->record_count + 1;
    batch->records = base_array_reserve(allocator, batch->records, &batch->records_capacity, count,
                                        sizeof(*batch->records));
    batch->buffers = base_array_reserve(allocator, batch->buffers, &batch->buffers_capacity, count,
                                        sizeof(struct base_buffer *));
    batch->records[batch->record_count] = *record;
    batch->buffers[batch->record_count] = buffer == NULL ? NULL : base_buffer_ref(buffer);
    batch->record_count = count;
    batch->bytes += store_record_size(record);
}

void shard_log_batch_part(struct shard_log_batch *batch, const struct base_allocator *allocator,
                          struct shard_batch_part part)
{
    batch->parts = base_array_reserve(allocator, batch->parts, &batch->parts_capacity,
                                      batch->part_count + 1, sizeof(*batch->parts));
    batch->parts[batch->part_count++] = part;
}

void shard_log_batch_clear(struct shard_log_batch *batch)
{
    for (size_t i = 0; i < batch->record_count; i++)
        base_buffer_unref(batch->buffers[i]);
    batch->record_count = 0;
    batch->part_count = 0;
    batch->bytes = 0;
}

void shard_log_batch_free(struct shard_log_batch *batch, const struct base_allocator *allocator)
{
    shard_log_batch_clear(batch);
    base_array_free(allocator, batch->records, &batch->records_capacity, sizeof(*batch->records));
    base_array_free(allocator, batch->buffers, &batch->buffers_capacity,
                    sizeof(struct base_buffer *));
    base_array_free(allocator, batch->parts, &batch->parts_capacity, sizeof(*batch->parts));
    batch->records = NULL;
    batch->buffers = NULL;
    batch->parts = NULL;
}

static const struct shard_claim no_claim;

static bool has_claim(const struct shard_reply *reply, const struct shard_claim *claim)
{
    return reply->claim.size == claim->size &&
           (claim->size == 0 || memcmp(reply->claim.bytes, claim->bytes, claim->size) == 0);
}

/* Returns the reply for this requester, group and claim that has room for the answer. Starts one if
 * there is none. Searches from the end, because answers to one requester mostly follow each other.
 */
static struct shard_reply *reply_of(struct shard_replies *replies,
                                    const struct base_allocator *allocator, uint64_t route,
                                    uint32_t group, const struct shard_claim *claim, size_t size)
{
    for (size_t i = replies->count; i > 0; i--) {
        struct shard_reply *reply = &replies->list[i - 1];
        if (reply->route != route || reply->group != group || !has_claim(reply, claim))
            continue;
        if (reply->answers_size + size <= SHARD_REPLY_BYTES_MAX)
            return reply;
        break;
    }
    replies->list = base_array_reserve(allocator, replies->list, &replies->capacity,
                                       replies->count + 1, sizeof(*replies->list));
    struct shard_reply *reply = &replies->list[replies->count++];
    if (replies->count > replies->used_capacity) {
        *reply = (struct shard_reply){0};
        replies->used_capacity = replies->count;
    }
    reply->route = route;
    reply->group = group;
    reply->claim = *claim;
    return reply;
}

static uint8_t *reply_grow(struct shard_replies *replies, const struct base_allocator *allocator,
                           struct shard_reply *reply, size_t size)
{
    reply->answers = base_array_reserve(allocator, reply->answers, &reply->answers_capacity,
                                        reply->answers_size + size, 1);
    reply->answers_size += size;
    replies->bytes += size;
    return reply->answers + reply->answers_size - size;
}

void shard_replies_add_claimed(struct shard_replies *replies,
                               const struct base_allocator *allocator, uint64_t route,
                               uint32_t group, const struct shard_claim *claim,
                               struct base_bytes answer)
{
    TORC_ASSERT(answer.size >= WIRE_ANSWER_HEADER_SIZE && group != SHARD_CONFIRMATIONS);
    struct shard_reply *reply = reply_of(replies, allocator, route, group, claim, answer.size);
    memcpy(reply_grow(replies, allocator, reply, answer.size), answer.data, answer.size);
    reply->answer_count++;
    shard_wait_runs_add(&reply->runs, allocator, &replies->wait, reply->answers_size);
    reply->has_moved |= wire_answer_status_of(answer) == WIRE_MOVED;
    if (reply->claim.question < claim->question)
        reply->claim.question = claim->question;
}

void shard_replies_add(struct shard_replies *replies, const struct base_allocator *allocator,
                       uint64_t route, uint32_t group, struct base_bytes answer)
{
    shard_replies_add_claimed(replies, allocator, route, group, &no_claim, answer);
}

void shard_replies_add_confirmation(struct shard_replies *replies,
                                    const struct base_allocator *allocator, uint64_t route,
                                    const struct wire_confirmation *confirmation)
{
    struct shard_reply *reply =
        reply_of(replies, allocator, route, SHARD_CONFIRMATIONS, &no_claim, WIRE_CONFIRMATION_SIZE);
    wire_confirmation_write(confirmation,
                            reply_grow(replies, allocator, reply, WIRE_CONFIRMATION_SIZE));
}

void shard_replies_add_status(struct shard_replies *replies, const struct base_allocator *allocator,
                              uint64_t route, uint32_t group, enum wire_answer_status status,
                              uint64_t number, uint64_t clock, uint64_t detail)
{
    uint8_t answer[WIRE_ANSWER_HEADER_SIZE];
    size_t size = wire_answer_begin(answer, sizeof(answer), status, number, clock, detail);
    wire_answer_end(answer, size, 0 /* results */);
    shard_replies_add(replies, allocator, route, group, base_bytes_of(answer, size));
}

bool shard_replies_are_full(const struct shard_replies *replies)
{
    return replies->bytes >= SHARD_REPLIES_BYTES_MAX;
}

void shard_replies_clear(struct shard_replies *replies, const struct base_allocator *allocator)
{
    for (size_t i = 0; i < replies->count; i++) {
        struct shard_reply *reply = &replies->list[i];
        reply->answer_count = 0;
        reply->has_moved = reply->is_sent = false;
        reply->answers_size = reply->runs.count = 0;
        if (reply->answers_capacity <= SHARD_REPLY_KEPT_MAX)
            continue;
        base_array_free(allocator, reply->answers, &reply->answers_capacity, 1);
        reply->answers = NULL;
        shard_wait_runs_free(&reply->runs, allocator);
    }
    replies->count = 0;
    replies->bytes = 0;
}

void shard_replies_free(struct shard_replies *replies, const struct base_allocator *allocator)
{
    for (size_t i = 0; i < replies->used_capacity; i++) {
        base_array_free(allocator, replies->list[i].answers, &replies->list[i].answers_capacity, 1);
        shard_wait_runs_free(&replies->list[i].runs, allocator);
    }
    base_array_free(allocator, replies->list, &replies->capacity, sizeof(*replies->list));
    *replies = (struct shard_replies){0};
}

void shard_turn_add_work(struct shard_turn *turn, uint64_t work)
{
    turn->work += work;
    if (work > 0)
        turn->work_last = work;
}

bool shard_turn_is_full(const struct shard_turn *turn)
{
    return turn->work >= shard_work_max(turn->work_max) && !TORC_MUTANT(TURN_NEVER_FULL);
}
