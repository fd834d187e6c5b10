#include "shard/leader/parts.h"

#include <string.h>

#include "lib/base/assert.h"
#include "shard/machine/machine.h"

/* ---- Splitting a request ---- */

/* Writes the part of one group: the request with only the operations on the group's keys. Returns
 * its size. */
static size_t write_part(const struct wire_request *request, const uint32_t *groups, uint32_t group,
                         uint8_t *at, size_t capacity)
{
    size_t size =
        wire_request_begin(at, capacity, request->client, request->number, request->last_time,
                           request->avoids_parts ? WIRE_REQUEST_AVOIDS_PARTS : 0);
    uint16_t count = 0;
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        if (groups[i] != group)
            continue;
        size += wire_op_write(at + size, capacity - size, &op);
        count++;
    }
    wire_request_end(at, size, count);
    return size;
}

/* Lists the groups of the operations in ascending order, each once. Returns their number, or max +
 * 1 if there are more than `max`. */
static uint32_t list_groups(const uint32_t *groups, uint16_t count, uint32_t *list, uint32_t max)
{
    uint32_t found = 0;
    for (uint16_t i = 0; i < count; i++) {
        uint32_t at = 0;
        while (at < found && list[at] < groups[i])
            at++;
        if (at < found && list[at] == groups[i])
            continue;
        if (found == max)
            return max + 1;
        memmove(&list[at + 1], &list[at], (found - at) * sizeof(*list));
        list[at] = groups[i];
        found++;
    }
    return found;
}

size_t shard_parts_size_max(const struct wire_request *request)
{
    return request->encoded.size + (size_t)request->op_count * WIRE_REQUEST_HEADER_SIZE;
}

uint32_t shard_parts_write(const struct wire_request *request, const uint32_t *groups, uint8_t *at,
                           struct txn_part ret_parts[SHARD_PARTS_MAX])
{
    uint32_t list[SHARD_PARTS_MAX + 1];
    uint32_t count = list_groups(groups, request->op_count, list, SHARD_PARTS_MAX);
    size_t room = shard_parts_size_max(request);
    if (count > SHARD_PARTS_MAX)
        return 0;
    for (uint32_t i = 0; i < count; i++) {
        size_t size = write_part(request, groups, list[i], at, room);
        ret_parts[i] = (struct txn_part){list[i], base_bytes_of(at, size)};
        at += size;
        room -= size;
    }
    return count;
}

uint64_t shard_parts_op_index(const struct wire_request *request, const uint32_t *groups,
                              uint32_t group, uint64_t index)
{
    for (uint16_t i = 0; i < request->op_count; i++) {
        if (groups[i] == group && index-- == 0)
            return i;
    }
    return 0;
}

/* ---- Merging the groups' answers ---- */

size_t shard_parts_merged_size_max(const struct shard_part_answer *answers, uint32_t count)
{
    size_t size = WIRE_ANSWER_HEADER_SIZE;
    for (uint32_t i = 0; i < count; i++)
        size += answers[i].is_open
                    ? answers[i].answer.result_count * (size_t)WIRE_RESULT_HEADER_SIZE
                    : answers[i].answer.results.size;
    return size;
}

size_t shard_parts_merge(const struct wire_request *request, const uint32_t *groups,
                         struct shard_part_answer *answers, uint32_t count, uint8_t *at)
{
    size_t capacity = shard_parts_merged_size_max(answers, count);
    uint64_t clock = 0;
    for (uint32_t i = 0; i < count; i++)
        clock = answers[i].answer.clock > clock ? answers[i].answer.clock : clock;
    size_t size = wire_answer_begin(at, capacity, WIRE_DONE, request->number, clock,
                                    answers[answers[0].is_open].answer.detail);
    for (uint16_t i = 0; i < request->op_count; i++) {
        struct shard_part_answer *part = answers;
        while (part < answers + count && part->group != groups[i])
            part++;
        TORC_ASSERT(part < answers + count); /* Every group of the request has answered. */
        struct wire_result result = {.kind = WIRE_RESULT_NIL, .version = SHARD_TXN_OWN_RESULT};
        if (!part->is_open && !wire_result_next(&part->answer, &part->cursor, &result))
            return 0;
        size += wire_result_write(at + size, capacity - size, &result);
    }
    wire_answer_end(at, size, request->op_count);
    return size;
}
