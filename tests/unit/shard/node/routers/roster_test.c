#include "shard/node/routers/roster.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

static struct counting counting;
static struct node_roster roster;
static uint64_t known_hash;

static void set_up(void)
{
    roster.allocator = counting_init(&counting);
}

static void tear_down(void)
{
    node_roster_fini(&roster);
    counting_fini(&counting);
}

TestSuite(node_roster, .init = set_up, .fini = tear_down);

static bool hear(uint32_t instance, uint64_t rank, uint64_t now_ms)
{
    static char address[] = "a:1";
    Torc__Wire__RosterEntry entry = TORC__WIRE__ROSTER_ENTRY__INIT;
    entry.rank = rank;
    entry.address = entry.master_address = address;
    return node_roster_hear(&roster, instance, instance /* route */, &entry, now_ms);
}

/* Returns the number of entries in the next answer. -1: the router has them already. */
static int sent(void)
{
    Torc__Wire__RosterRequest request = TORC__WIRE__ROSTER_REQUEST__INIT;
    request.known_hash = known_hash;
    Torc__Wire__Roster *answer = node_roster_answer_new(&roster, &request);
    int count = answer->has_entries ? (int)answer->n_entries : -1;
    cr_assert(answer->has_entries || answer->n_entries == 0);
    known_hash = answer->hash;
    node_roster_answer_free(&roster, answer);
    return count;
}

/* Whole lists in each answer would cost the square of the number of routers. */
Test(node_roster, entries_are_sent_only_after_a_change)
{
    cr_assert_eq(sent(), 0);
    hear(1, 10, 0);
    hear(2, 11, 0);
    cr_assert_eq(sent(), 2);
    hear(1, 10, 1000);
    cr_assert_eq(sent(), -1);
    hear(1, 12, 2000);
    cr_assert_eq(sent(), 2);
    hear(1, 12, WIRE_ROSTER_SILENT_MS);
    cr_assert_eq(sent(), 1);
    cr_assert(hear(1, 0, WIRE_ROSTER_SILENT_MS));
    cr_assert_not(hear(1, 0, WIRE_ROSTER_SILENT_MS));
    cr_assert_eq(sent(), 0);
}

/* The limit bounds the node's memory. */
Test(node_roster, a_full_roster_takes_no_further_router)
{
    for (uint32_t instance = 1; instance <= WIRE_ROUTERS_MAX + 1; instance++)
        hear(instance, instance, 0);
    cr_assert_eq(sent(), WIRE_ROUTERS_MAX);
}
