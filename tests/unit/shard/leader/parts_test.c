#include "shard/leader/parts.h"

#include <criterion/criterion.h>

enum { OPS_MAX = SHARD_PARTS_MAX + 1, ROOM = 64 << 10, NUMBER = 77 };

static const struct wire_limits limits = {64, ROOM, ROOM};
static const uint32_t mixed[] = {9, 2, 9, 5};
static uint8_t room[ROOM];
static struct txn_part parts[SHARD_PARTS_MAX];

/* Returns a request of GETs. The key of each is one byte, its index. */
static struct wire_request request_of(uint16_t count)
{
    static uint8_t bytes[ROOM];
    struct wire_request request;
    size_t size = wire_request_begin(bytes, ROOM, (struct wire_client_id){1, 2}, NUMBER, 1000, 0);
    for (uint16_t i = 0; i < count; i++) {
        uint8_t key = (uint8_t)i;
        const struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_of(&key, 1)};
        size += wire_op_write(bytes + size, ROOM - size, &get);
    }
    wire_request_end(bytes, size, count);
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &limits, &request), TORC_OK);
    cr_assert_leq(shard_parts_size_max(&request), (size_t)ROOM);
    return request;
}

/* Answers each operation of a part with its key. The clock is the number of the group. */
static struct shard_part_answer answer_of(const struct txn_part *part, uint8_t *at)
{
    struct shard_part_answer answer = {.group = part->group};
    struct wire_request request;
    struct wire_op op;
    cr_assert_eq(wire_request_read(part->request, &limits, &request), TORC_OK);
    size_t size = wire_answer_begin(at, ROOM, WIRE_DONE, request.number, part->group, 0);
    for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
        const struct wire_result result = {
            .kind = WIRE_RESULT_BYTES, .version = 1, .bytes = op.key};
        cr_assert_eq(mixed[op.key.data[0]], part->group);
        size += wire_result_write(at + size, ROOM - size, &result);
    }
    wire_answer_end(at, size, request.op_count);
    cr_assert_eq(wire_answer_read(base_bytes_of(at, size), &answer.answer), TORC_OK);
    return answer;
}

/* Each group gets its own operations, and the merged results have the order of the request. */
Test(parts, results_return_in_the_order_of_the_request)
{
    static uint8_t said[3][ROOM];
    struct shard_part_answer answers[3];
    struct wire_request request = request_of(4);
    cr_assert_eq(shard_parts_write(&request, mixed, room, parts), 3);
    cr_assert(parts[0].group == 2 && parts[1].group == 5 && parts[2].group == 9);
    cr_assert_eq(shard_parts_op_index(&request, mixed, 9 /* group */, 1), 2);
    for (size_t i = 0; i < 3; i++)
        answers[i] = answer_of(&parts[i], said[i]);
    struct wire_answer merged;
    size_t size = shard_parts_merge(&request, mixed, answers, 3, room), cursor = 0;
    cr_assert_eq(wire_answer_read(base_bytes_of(room, size), &merged), TORC_OK);
    cr_assert(merged.number == NUMBER && merged.clock == 9 && merged.result_count == 4);
    for (uint8_t i = 0; i < 4; i++) {
        struct wire_result result;
        cr_assert(wire_result_next(&merged, &cursor, &result));
        cr_assert_eq(result.bytes.data[0], i);
    }
}

/* A request may span SHARD_PARTS_MAX groups, and no more. */
Test(parts, the_number_of_groups_is_limited)
{
    uint32_t groups[OPS_MAX];
    for (uint32_t i = 0; i < OPS_MAX; i++)
        groups[i] = OPS_MAX - i;
    struct wire_request request = request_of(SHARD_PARTS_MAX);
    cr_assert_eq(shard_parts_write(&request, groups, room, parts), SHARD_PARTS_MAX);
    request = request_of(OPS_MAX);
    cr_assert_eq(shard_parts_write(&request, groups, room, parts), 0);
}
