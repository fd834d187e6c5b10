#include "router/courier/covered.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

enum { VNODES = 8 };

static struct ring *ring_make(const struct base_allocator *allocator)
{
    struct ring_owner owners[VNODES];
    struct ring *ring;
    for (uint32_t i = 0; i < VNODES; i++)
        owners[i] = (struct ring_owner){.epoch = 1, .group = 1 + i % 2};
    cr_assert_eq(ring_new(allocator, 1, owners, VNODES, &ring), TORC_OK);
    return ring;
}

/* Writes an answer to COUNT that covers some of the vnodes from `from` on. A vnode has 10 times its
 * number of keys. */
static struct wire_result answer(const struct ring *ring, uint8_t *bytes, uint32_t from,
                                 uint32_t count, unsigned owned, uint64_t next)
{
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        if ((owned >> i & 1) == 0)
            continue;
        base_put_le32(bytes + size, (from + i) * 10);
        size += 4;
    }
    wire_cover_write(bytes + size, router_vnode_token(ring, from) + 6, count);
    for (uint32_t i = 0; i < count; i++) {
        if ((owned >> i & 1) != 0)
            wire_cover_add(bytes + size, i);
    }
    return (struct wire_result){.kind = WIRE_RESULT_KEYS,
                                .number = next,
                                .bytes = base_bytes_of(bytes, size + wire_cover_size(count))};
}

/* The answer has the number of keys in each vnode. It may begin and end within a vnode. The owners
 * in the ring do not matter. */
Test(covered, an_answer_names_its_vnodes)
{
    struct counting counting;
    struct ring *ring = ring_make(counting_init(&counting));
    uint8_t bytes[128];
    uint64_t next = router_vnode_token(ring, 5) + 100;
    struct wire_result result = answer(ring, bytes, 2, 4, 0xb /* 2, 3 and 5 */, next);
    struct router_covered covered = {.ring = ring, .type = WIRE_OP_COUNT};
    struct base_bytes rows;
    cr_assert_eq(router_covered_begin(&covered, &result, &rows), TORC_OK);
    cr_assert(router_covered_next(&covered) && covered.vnode == 2 && covered.keys == 20);
    cr_assert(covered.from == router_vnode_token(ring, 2) + 6 && covered.to == ROUTER_VNODE_END);
    cr_assert(router_covered_next(&covered) && covered.vnode == 3 && covered.keys == 30);
    cr_assert_eq(covered.from, router_vnode_token(ring, 3));
    cr_assert(router_covered_next(&covered) && covered.vnode == 5 && covered.keys == 50);
    cr_assert(covered.from == router_vnode_token(ring, 5) && covered.to == next);
    cr_assert_not(router_covered_next(&covered));
    ring_free(ring);
    counting_fini(&counting);
}

Test(covered, malformed_answers_are_refused)
{
    struct counting counting;
    struct ring *ring = ring_make(counting_init(&counting));
    uint8_t bytes[128];
    struct base_bytes rows;
    const struct router_covered begun = {.ring = ring, .type = WIRE_OP_COUNT};
    struct wire_result results[] = {
        answer(ring, bytes, 2, 4, 1, router_vnode_token(ring, 4)), /* Too many vnodes. */
        answer(ring, bytes, 2, 4, 1, 0),                           /* Too few vnodes. */
        answer(ring, bytes, 2, 4, 2,
               router_vnode_token(ring, 5) + 1),                   /* The first vnode is missing. */
        answer(ring, bytes, 2, 4, 1, router_vnode_token(ring, 2)), /* It covers nothing. */
    };
    for (size_t i = 0; i < sizeof(results) / sizeof(results[0]); i++) {
        static const unsigned owned[] = {1, 1, 2, 1};
        struct router_covered covered = begun;
        answer(ring, bytes, 2, 4, owned[i], 0);
        cr_assert_eq(router_covered_begin(&covered, &results[i], &rows), TORC_MALFORMED, "%zu", i);
    }
    struct wire_result result = answer(ring, bytes, 2, 4, 1, router_vnode_token(ring, 5) + 1);
    struct router_covered covered = begun;
    cr_assert_eq(router_covered_begin(&covered, &result, &rows), TORC_OK);
    covered = begun;
    result.bytes = base_bytes_of(bytes + 1, result.bytes.size - 1);
    cr_assert_eq(router_covered_begin(&covered, &result, &rows), TORC_MALFORMED,
                 "a number is incomplete");
    covered = begun;
    result.kind = WIRE_RESULT_OK;
    cr_assert_eq(router_covered_begin(&covered, &result, &rows), TORC_MALFORMED);
    ring_free(ring);
    counting_fini(&counting);
}
