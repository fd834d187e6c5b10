#include "router/connection/backlog.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

enum { BACKLOG_SIZE = 3 * ROUTER_BACKLOG_PIECE_SIZE + 17, STEP = 1000 };

static uint8_t byte_at(size_t at)
{
    return (uint8_t)(at * 31 + at / 251);
}

Test(router_backlog, bytes_keep_their_order)
{
    struct counting counting;
    struct router_backlog backlog = {.allocator = counting_init(&counting)};
    struct base_builder out = base_builder_empty(&counting.allocator);
    static uint8_t bytes[BACKLOG_SIZE];
    for (size_t i = 0; i < BACKLOG_SIZE; i++)
        bytes[i] = byte_at(i);
    for (size_t at = 0; at < BACKLOG_SIZE; at += STEP)
        router_backlog_append(
            &backlog,
            base_bytes_of(bytes + at, BACKLOG_SIZE - at < STEP ? BACKLOG_SIZE - at : STEP));
    cr_assert_eq(backlog.size, BACKLOG_SIZE);
    while (backlog.size > 0) {
        size_t before = out.size;
        router_backlog_take(&backlog, &out);
        cr_assert_leq(out.size - before, ROUTER_BACKLOG_PIECE_SIZE);
        cr_assert_eq(out.size + backlog.size, BACKLOG_SIZE);
    }
    cr_assert(base_bytes_equal(base_builder_bytes(&out), base_bytes_of(bytes, BACKLOG_SIZE)));
    base_builder_fini(&out);
    counting_fini(&counting);
}

Test(router_backlog, an_empty_backlog_has_no_memory)
{
    struct counting counting;
    struct router_backlog backlog = {.allocator = counting_init(&counting)};
    static const uint8_t bytes[2 * ROUTER_BACKLOG_PIECE_SIZE];
    for (unsigned i = 0; i < 2; i++) {
        router_backlog_append(&backlog, base_bytes_of(bytes, sizeof(bytes)));
        router_backlog_clear(&backlog);
        cr_assert_eq(backlog.size, 0);
        cr_assert_eq(counting.bytes, 0);
    }
    counting_fini(&counting);
}
