#include "lib/wire/dedup.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/prng.h"

/* Each number is accepted once, in any order. */
Test(wire, window_takes_each_number_once)
{
    struct wire_window window = {0};
    cr_assert(wire_window_take(&window, 1, 5));
    cr_assert_not(wire_window_take(&window, 1, 5));
    cr_assert(wire_window_take(&window, 1, 3));
    cr_assert(wire_window_take(&window, 1, 4));
    cr_assert_not(wire_window_take(&window, 1, 3));
    cr_assert(wire_window_take(&window, 1, 6));
    cr_assert_not(wire_window_take(&window, 1, 4));
}

/* Number 0 is invalid. */
Test(wire, window_refuses_number_zero)
{
    struct wire_window window = {0};
    cr_assert_not(wire_window_take(&window, 1, 0));
}

/* Numbers that are WIRE_WINDOW_SIZE or more below the highest count as seen, even if they were
 * not. */
Test(wire, window_counts_older_numbers_as_seen)
{
    struct wire_window window = {0};
    uint64_t highest = 10 * WIRE_WINDOW_SIZE;
    cr_assert(wire_window_take(&window, 1, highest));
    cr_assert_not(wire_window_take(&window, 1, highest - WIRE_WINDOW_SIZE));
    cr_assert(wire_window_take(&window, 1, highest - WIRE_WINDOW_SIZE + 1));
    cr_assert_not(wire_window_take(&window, 1, highest - WIRE_WINDOW_SIZE + 1));
}

/* A later incarnation of the sender starts again, and messages of the earlier one are dropped. */
Test(wire, window_follows_the_latest_incarnation)
{
    struct wire_window window = {0};
    cr_assert(wire_window_take(&window, 1, 100));
    cr_assert(wire_window_take(&window, 2, 1));
    cr_assert(wire_window_take(&window, 2, 100));
    cr_assert_not(wire_window_take(&window, 1, 101));
    cr_assert_not(wire_window_take(&window, 2, 1));
}

enum { NUMBERS = 20000 };

/* Compares the window with a table of all numbers, for random jumps, repetitions and late
 * messages. */
Test(wire, window_agrees_with_a_plain_table)
{
    static bool taken[NUMBERS + 4 * WIRE_WINDOW_SIZE];
    struct base_prng prng = base_prng_seeded(3);
    struct wire_window window = {0};
    uint64_t highest = 0;
    while (highest < NUMBERS) {
        uint64_t back = base_prng_range(&prng, 0, WIRE_WINDOW_SIZE + WIRE_WINDOW_SIZE / 4);
        uint64_t forward = base_prng_chance(&prng, 1, 100)
                               ? base_prng_range(&prng, 0, 2 * WIRE_WINDOW_SIZE)
                               : base_prng_range(&prng, 0, 2);
        uint64_t number = base_prng_chance(&prng, 1, 2) ? highest + forward
                          : back > highest              ? 0
                                                        : highest - back;
        bool old = number + WIRE_WINDOW_SIZE <= highest;
        bool expected = number != 0 && !old && !taken[number];
        cr_assert_eq(wire_window_take(&window, 7, number), expected);
        taken[number] = taken[number] || expected;
        highest = number > highest ? number : highest;
    }
}

static bool address_take(struct wire_address_window *window, uint32_t incarnation, uint64_t number)
{
    return wire_address_window_take(
        window, &(struct wire_envelope){.incarnation = incarnation, .number = number});
}

/* A copy of a node's directory has used later incarnations. Late messages of a dead process look different. */
Test(wire, address_window_returns_to_an_incarnation_that_keeps_sending)
{
    struct wire_address_window window = {0};
    uint64_t number = 0;
    for (uint64_t later = 1; later <= 3; later++) {
        cr_assert(address_take(&window, 8, later));
        for (int i = 1; i < WIRE_RETURN_COUNT; i++)
            cr_assert_not(address_take(&window, 6, ++number));
    }
    cr_assert_not(address_take(&window, 6, ++number));
    cr_assert_not(address_take(&window, 6, number) || address_take(&window, 6, 1));
    cr_assert(address_take(&window, 6, number + 1));
    cr_assert_not(address_take(&window, 8, 3));
    cr_assert(address_take(&window, 9, 1));
}

static bool storage_take(struct wire_address_window *window, uint8_t storage, uint64_t number)
{
    struct wire_envelope envelope = {.incarnation = 1, .number = number};
    memset(&envelope.storage, storage, sizeof(envelope.storage));
    return wire_address_window_take(window, &envelope);
}

Test(wire, address_window_knows_a_late_repeat_of_the_replaced_node)
{
    struct wire_address_window window = {0};
    cr_assert(storage_take(&window, 'A', 7));
    cr_assert(storage_take(&window, 'B', 7));
    cr_assert_not(storage_take(&window, 'A', 7));
    cr_assert_not(storage_take(&window, 'B', 7));
    cr_assert(storage_take(&window, 'A', 8));
    for (int i = 2; i < WIRE_STORAGES_MAX; i++)
        cr_assert(storage_take(&window, (uint8_t)('A' + i), 7));
    cr_assert_not(storage_take(&window, 'A', 8));
    cr_assert(storage_take(&window, 'Z', 7));
}

/* A message is accepted if it names this node and incarnation, or leaves them open. */
Test(wire, envelope_is_for_the_named_node_and_incarnation)
{
    struct wire_envelope envelope = {0};
    cr_assert(wire_envelope_is_for(&envelope, 1, 5));
    envelope.to_node = 1;
    cr_assert(wire_envelope_is_for(&envelope, 1, 5));
    cr_assert_not(wire_envelope_is_for(&envelope, 2, 5));
    envelope.to_incarnation = 5;
    cr_assert(wire_envelope_is_for(&envelope, 1, 5));
    cr_assert_not(wire_envelope_is_for(&envelope, 1, 6));
}
