#include "lib/wire/host_lists.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

enum { HOST = 7 };

static struct counting counting;
static struct wire_host_lists *tables[2];
static uint64_t known[2];

static void set_up(void)
{
    const struct base_allocator *allocator = counting_init(&counting);
    tables[0] = wire_host_lists_new(allocator);
    tables[1] = wire_host_lists_new(allocator);
}

static void tear_down(void)
{
    wire_host_lists_free(tables[0]);
    wire_host_lists_free(tables[1]);
    counting_fini(&counting);
}

TestSuite(wire_host_lists, .init = set_up, .fini = tear_down);

static bool fetch(size_t table, uint64_t host, uint64_t hash, uint64_t unix_us)
{
    return wire_host_lists_note_fetch(tables[table], host, (struct wire_router_list){.hash = hash},
                                      unix_us);
}

/* Returns the number of records. */
static size_t send_from(size_t table)
{
    Torc__Wire__HostLists message;
    wire_host_lists_write(tables[table], known[table], &message);
    wire_host_lists_merge(tables[1 - table], &message);
    known[table] = message.version;
    return message.records.len / WIRE_HOST_LIST_SIZE;
}

static void expect_on_both(uint64_t hash, uint64_t warned_rank)
{
    for (size_t turn = 0; turn < 4; turn++)
        send_from(turn % 2);
    for (size_t i = 0; i < 2; i++) {
        cr_assert_eq(send_from(i), 0);
        cr_assert_eq(wire_host_lists_find(tables[i], HOST)->list.hash, hash);
        cr_assert_eq(wire_host_lists_find(tables[i], HOST)->warned_rank, warned_rank);
    }
}

Test(wire_host_lists, a_repeated_fetch_is_sent_to_overrule_another_list_or_after_a_minute)
{
    cr_assert(fetch(0, HOST, 'a', 10));
    expect_on_both('a', 0);
    cr_assert(fetch(1, HOST, 'b', 20));
    cr_assert_not(fetch(0, HOST, 'a', 30));
    cr_assert_eq(send_from(0), 0);
    expect_on_both('a', 0);
    cr_assert(fetch(0, HOST, 'a', 60000030));
}

Test(wire_host_lists, a_later_fetch_wins_against_a_clock_that_is_ahead_and_keeps_the_warning)
{
    fetch(0, HOST, 'b', 1000);
    expect_on_both('b', 0);
    fetch(1, HOST, 'a', 10);
    wire_host_lists_note_warning(tables[0], HOST, 5);
    expect_on_both('a', 5);
}

Test(wire_host_lists, a_full_table_forgets_the_oldest_fetch)
{
    for (uint64_t host = 0; host <= WIRE_HOST_LISTS_MAX; host++)
        fetch(0, host, 'a', 10 + host);
    cr_assert_eq(send_from(0), WIRE_HOST_LISTS_MAX);
    for (uint64_t host = 0; host <= WIRE_HOST_LISTS_MAX; host++)
        cr_assert_eq(wire_host_lists_find(tables[1], host) != NULL, host > 0);
}
