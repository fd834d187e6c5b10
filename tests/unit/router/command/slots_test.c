#include "router/command/slots.h"

#include <criterion/criterion.h>
#include <stdio.h>

static struct router_member list[WIRE_ROUTERS_MAX];

static struct router_slots share(size_t first, size_t count)
{
    struct router_slots slots;
    for (size_t i = 0; i < WIRE_ROUTERS_MAX; i++)
        (void)snprintf(list[i].address, sizeof(list[i].address), "10.0.%zu.%zu:7380", i / 200,
                       i % 200);
    router_slots_share((struct router_members){list + first, count, 1}, &slots);
    return slots;
}

/* 0x31c3 is the check value of CRC-16/XMODEM. */
Test(router_slots, a_slot_is_the_checksum_of_the_tag)
{
    cr_assert_eq(router_slot_of(base_bytes_text("123456789")), 0x31c3);
    cr_assert_eq(router_slot_of(base_bytes_text("a{123456789}b")), 0x31c3);
    cr_assert_eq(router_slot_of(base_bytes_text("foo")), 12182);
    cr_assert_eq(router_slot_of(base_bytes_text("")), 0);
}

/* Clients refuse a cluster with a gap, and know only the masters that have slots. */
Test(router_slots, ranges_cover_all_slots_and_all_routers)
{
    const size_t counts[] = {1, 2, 3, 10, 500, WIRE_ROUTERS_MAX};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        struct router_slots slots = share(0, counts[i]);
        struct router_slot_range range;
        uint32_t sizes[WIRE_ROUTERS_MAX] = {0}, next = 0;
        for (uint32_t slot = 0; router_slots_next(&slots, &slot, &range); next = range.last + 1) {
            cr_assert(range.first == next && range.owner < counts[i]);
            sizes[range.owner] += range.last - range.first + 1;
        }
        cr_assert(next == ROUTER_SLOT_COUNT);
        for (size_t owner = 0; owner < counts[i]; owner++)
            cr_assert_geq(sizes[owner], counts[i] <= 10 ? ROUTER_SLOT_COUNT / counts[i] / 2 : 1);
    }
}

/* Otherwise two routers with different lists could send a client to each other, or both leave out a key. */
Test(router_slots, no_slot_moves_between_routers_that_stay)
{
    for (size_t first = 0; first < 19; first++) {
        struct router_slots before = share(first, 20 - first), after = share(first + 1, 19 - first);
        for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++)
            cr_assert(before.owners[block] == 0 || before.owners[block] == after.owners[block] + 1);
    }
}
