#include "shard/leader/gate.h"

#include <criterion/criterion.h>

enum { SIZE_LIMIT = 64 << 10, COUNT_LIMIT = 128, LATER_MS = 1000 };

static struct shard_gate gate_new(void)
{
    return (struct shard_gate){
        .allocator = base_allocator_system(), .size_max = SIZE_LIMIT, .count_max = COUNT_LIMIT};
}

/* The first byte of the request names its sender. */
static bool add_until(struct shard_gate *gate, uint8_t sender, size_t size, uint64_t until_ms)
{
    static uint8_t bytes[1 << 20];
    bytes[0] = sender;
    const struct wire_request request = {.client = {1, sender}, .encoded = {bytes, size}};
    return shard_gate_add(gate, &request, size > 4096 ? SHARD_GATE_LARGE : SHARD_GATE_SMALL,
                          until_ms);
}

static bool add(struct shard_gate *gate, uint8_t sender, size_t size)
{
    return add_until(gate, sender, size, LATER_MS);
}

static bool fits(void *size_max, const struct shard_held *held)
{
    return held->size <= *(size_t *)size_max;
}

/* Returns the sender of the next write up to this size, or 0. */
static uint8_t take(struct shard_gate *gate, size_t size_max)
{
    struct shard_held *held = shard_gate_take(gate, fits, &size_max);
    if (held == NULL)
        return 0;
    uint8_t sender = held->request[0];
    cr_assert_null(shard_gate_release(gate, held));
    return sender;
}

/* A sender gains nothing from larger requests. */
Test(gate, senders_get_equal_bytes)
{
    struct shard_gate gate = gate_new();
    unsigned counts[3] = {0};
    for (int i = 0; i < 40; i++)
        cr_assert(add(&gate, 1, 100) && (i >= 20 || add(&gate, 2, 1000)));
    for (int i = 0; i < 33; i++)
        counts[take(&gate, SIZE_MAX)]++;
    cr_assert(counts[1] == 30 && counts[2] == 3);
    shard_gate_fini(&gate);
}

/* Many bulk writers have filled the gate. */
Test(gate, a_light_writer_gets_in_and_goes_first)
{
    struct shard_gate gate = gate_new();
    for (uint8_t sender = 1; sender <= 4; sender++) {
        while (add(&gate, sender, 100))
            cr_assert_leq(gate.count, 2 * COUNT_LIMIT);
    }
    cr_assert_eq(gate.count, 2 * COUNT_LIMIT);
    cr_assert(add(&gate, 8, 100));
    for (int i = 0; i < 20; i++)
        cr_assert_neq(take(&gate, SIZE_MAX), 0);
    cr_assert(add(&gate, 9, 100));
    cr_assert_eq(take(&gate, SIZE_MAX), 9);
    shard_gate_fini(&gate);
}

/* The value is larger than the whole gate. */
Test(gate, a_large_value_gets_in_and_holds_nobody_up)
{
    struct shard_gate gate = gate_new();
    cr_assert(add(&gate, 1, 1 << 20) && !add(&gate, 2, 1 << 20));
    cr_assert(add(&gate, 3, 100) && add(&gate, 3, 100));
    for (int i = 0; i < 3; i++)
        cr_assert_eq(take(&gate, 100), i < 2 ? 3 : 0);
    cr_assert_eq(take(&gate, SIZE_MAX), 1);
    shard_gate_fini(&gate);
}

/* A retry has less time than the writes before it. There are more senders than queues. */
Test(gate, overdue_writes_leave_from_anywhere)
{
    enum { SENDERS = SHARD_GATE_QUEUES_MAX + 10 };
    struct shard_gate gate = gate_new();
    gate.count_max = SIZE_LIMIT;
    for (uint8_t sender = 1; sender <= (uint8_t)SENDERS; sender++)
        cr_assert(add(&gate, sender, 10) && add_until(&gate, sender, 10, 5));
    cr_assert_null(shard_gate_take_overdue(&gate, 4));
    for (struct shard_held *held = shard_gate_take_overdue(&gate, 5); held != NULL;
         held = shard_gate_release(&gate, held))
        cr_assert_eq(held->until_ms, 5);
    cr_assert(add(&gate, 20, 10));
    for (int i = 0; i <= SENDERS; i++)
        cr_assert_neq(take(&gate, SIZE_MAX), 0);
    cr_assert_eq(gate.count, 0);
    shard_gate_fini(&gate);
}
