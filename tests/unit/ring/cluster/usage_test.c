#include "ring/cluster/usage.h"

#include <criterion/criterion.h>

static uint32_t steps[] = {0, 3, 4};
static uint64_t bytes[] = {10, 0, 30}, reads[] = {1, 2, 3}, spans[] = {5, 6, RING_USAGE_MAX};

static Torc__Wire__GroupUsage three_vnodes(void)
{
    Torc__Wire__GroupUsage message = TORC__WIRE__GROUP_USAGE__INIT;
    message.group = 2;
    message.knows_bytes = true;
    message.n_vnode_steps = message.n_bytes = message.n_reads = message.n_load_spans_ms = 3;
    message.vnode_steps = steps;
    message.bytes = bytes;
    message.reads = reads;
    message.load_spans_ms = spans;
    return message;
}

/* Steps add up to vnodes, and an empty column stands for zeroes. */
Test(cluster_usage, columns_become_vnodes)
{
    const Torc__Wire__GroupUsage message = three_vnodes();
    const uint32_t vnodes[] = {0, 3, 7}, spans_ms[] = {5, 6, UINT32_MAX};
    struct cluster_usage_cursor at = {0};
    struct cluster_vnode_usage told;
    cr_assert(cluster_usage_is_valid(&message, 8));
    for (size_t i = 0; i < 3; i++) {
        cr_assert(cluster_usage_next(&message, &at, &told));
        cr_assert(at.vnode == vnodes[i] && told.group == 2 && told.load_span_ms == spans_ms[i]);
        cr_assert(told.knows_bytes && told.usage.bytes == bytes[i] && told.usage.keys == 0);
        cr_assert(told.usage.traffic.reads == reads[i] && told.usage.traffic.writes == 0);
    }
    cr_assert_not(cluster_usage_next(&message, &at, &told));
}

/* No message from outside can make a reader leave its table or overflow a sum. */
Test(cluster_usage, flawed_messages_are_refused)
{
    uint32_t twice[] = {1, 0, 1}, wrapping[] = {1, UINT32_MAX, 1};
    uint64_t huge[] = {0, RING_USAGE_MAX + 1, 0};
    Torc__Wire__GroupUsage flawed[5];
    for (size_t i = 0; i < 5; i++)
        flawed[i] = three_vnodes();
    cr_assert_not(cluster_usage_is_valid(&flawed[0], 7 /* vnodes */));
    flawed[0].group = 0;
    flawed[1].n_reads = 2;
    flawed[2].vnode_steps = twice;
    flawed[3].vnode_steps = wrapping;
    flawed[4].bytes = huge;
    for (size_t i = 0; i < 5; i++)
        cr_assert_not(cluster_usage_is_valid(&flawed[i], 8), "%zu", i);
}
