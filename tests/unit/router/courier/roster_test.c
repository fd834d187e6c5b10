#include "router/courier/roster.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/deadline.h"
#include "tests/lib/counting.h"

enum { SECOND_US = 1000000 };

static struct counting counting;
static struct router_roster *roster; /* It belongs to the router "s". */
static uint64_t now_us;

static void pass(uint64_t time_us)
{
    now_us += time_us;
    router_roster_turn(roster, now_us, 0 /* unix_us */);
}

static void set_up(void)
{
    roster = router_roster_new(counting_init(&counting), "s:1", "s:2");
    pass(SECOND_US);
}

static void tear_down(void)
{
    router_roster_free(roster);
    counting_fini(&counting);
}

TestSuite(router_roster, .init = set_up, .fini = tear_down);

/* The ranks that a router can take, from 1 on. Routers of the previous release look for these low bits. */
static uint64_t nth_rank(int n)
{
    return (uint64_t)(n - 1) * 0x10000 + 0x5107;
}

/* `routers` has a letter and a rank for each: "a1b2". The letter is also the instance. */
static bool answer(uint32_t node, const char *routers)
{
    Torc__Wire__RosterEntry entries[4], *pointers[4];
    Torc__Wire__Roster message = TORC__WIRE__ROSTER__INIT;
    char addresses[4][8];
    for (size_t i = 0; routers[2 * i] != '\0'; i++) {
        (void)snprintf(addresses[i], sizeof(addresses[i]), "%c:1", routers[2 * i]);
        torc__wire__roster_entry__init(&entries[i]);
        entries[i].instance = (uint32_t)routers[2 * i];
        entries[i].rank = nth_rank(routers[2 * i + 1] - '0');
        entries[i].address = entries[i].master_address = addresses[i];
        pointers[message.n_entries++] = &entries[i];
    }
    message.entries = pointers;
    message.has_entries = true;
    message.hash = 7;
    message.asked_us = now_us;
    return router_roster_take(roster, node, &message);
}

static const char *listed(void)
{
    static char letters[8];
    struct router_members members = router_roster_members(roster);
    for (size_t i = 0; i < members.count; i++)
        letters[i] = members.list[i].address[0];
    letters[members.count] = '\0';
    return letters;
}

static uint64_t rank(void)
{
    return router_roster_self(roster)->rank;
}

/* It asks again at once, so that the voters list it. */
Test(router_roster, a_router_joins_behind_all_others)
{
    cr_assert(rank() == 0 && router_roster_ask_at_us(roster) == BASE_NEVER);
    answer(1, "b5a3");
    cr_assert(rank() == nth_rank(6) && router_roster_ask_at_us(roster) <= now_us);
    cr_assert_not(router_roster_is_settled(roster));
    answer(1, "s6b5a3");
    cr_assert_str_eq(listed(), "abs");
    cr_assert(router_roster_is_settled(roster));
}

/* A voter that was paused knows only a part of the routers. */
Test(router_roster, a_router_is_live_while_any_recent_list_has_it)
{
    answer(1, "a1b2");
    pass(2 * SECOND_US);
    answer(2, "b2c3");
    cr_assert_str_eq(listed(), "abc");
    pass(SECOND_US);
    cr_assert_str_eq(listed(), "bc");
}

/* Clients may meanwhile have got lists without it. */
Test(router_roster, a_router_that_hears_no_voter_keeps_its_list_and_loses_its_rank)
{
    answer(1, "");
    answer(1, "s1b2");
    pass(3 * SECOND_US);
    cr_assert_str_eq(listed(), "sb");
    cr_assert(rank() == 0 && !router_roster_is_current(roster));
    answer(1, "b2");
    cr_assert_eq(rank(), nth_rank(3));
}

/* It may still hear a voter that is cut off together with it. */
Test(router_roster, a_router_that_is_not_ready_stays_out_and_returns_as_the_youngest)
{
    answer(1, "");
    answer(1, "s1b2");
    router_roster_set_ready(roster, false);
    answer(1, "b2");
    cr_assert_eq(rank(), 0);
    router_roster_set_ready(roster, true);
    answer(1, "b2");
    cr_assert_eq(rank(), nth_rank(3));
}

/* Other routers may still take the earlier process for the oldest router. */
Test(router_roster, a_quick_restart_replaces_the_earlier_process_and_settles_later)
{
    answer(1, "s1b2");
    answer(1, "s1b2s3");
    cr_assert_str_eq(listed(), "bs");
    for (int i = 0; i < 3; i++) {
        cr_assert_not(router_roster_is_settled(roster));
        pass(SECOND_US);
        answer(1, "b2s3");
    }
    cr_assert(router_roster_is_settled(roster));
}

/* One old list could still have a router that clients know to be dead. */
Test(router_roster, only_new_lists_of_all_voters_confirm)
{
    answer(1, "a1");
    answer(2, "a1");
    pass(1);
    answer(1, "a1");
    cr_assert_not(router_roster_is_confirmed(roster, now_us));
    answer(2, "a1");
    cr_assert(router_roster_is_confirmed(roster, now_us));
}

/* One voter's word is enough for a router that says that it stops. */
Test(router_roster, a_router_that_leaves_is_dropped_from_all_lists)
{
    Torc__Wire__Roster news = TORC__WIRE__ROSTER__INIT;
    answer(1, "a1b2");
    answer(2, "a1b2");
    news.left = 'a';
    cr_assert(router_roster_take(roster, 1, &news));
    cr_assert_str_eq(listed(), "b");
    router_roster_leave(roster);
    answer(1, "b2");
    cr_assert_eq(rank(), 0);
}

/* Addresses end up in replies whose parts are separated by blanks. */
Test(router_roster, a_list_with_a_bad_address_is_dropped)
{
    cr_assert_not(answer(1, "a1 2"));
    cr_assert_not(router_roster_is_current(roster));
}

/* Voter 1 answers that it has these versions of the hosts. Returns the hosts of the next request to it. */
static const Torc__Wire__HostLists *hosts_after(uint64_t asked_us, uint64_t version,
                                                uint64_t known_version)
{
    Torc__Wire__HostLists hosts = {.version = version, .known_version = known_version};
    const Torc__Wire__Roster message = {.asked_us = asked_us, .has_entries = true, .hosts = &hosts};
    Torc__Wire__RosterEntry self;
    Torc__Wire__RosterRequest request;
    cr_assert(router_roster_take(roster, 1 /* node */, &message));
    router_roster_request(roster, 1 /* node */, &self, &request);
    return request.hosts;
}

Test(router_roster, a_voter_that_may_have_restarted_exchanges_all_hosts_again)
{
    router_roster_note_fetch(roster, 7 /* host */);
    cr_assert_eq(hosts_after(now_us, 0, 0)->records.len, WIRE_HOST_LIST_SIZE);
    const Torc__Wire__HostLists *hosts = hosts_after(now_us, 9, 1);
    cr_assert(hosts->records.len == 0 && hosts->known_version == 9);
    pass((uint64_t)WIRE_ROSTER_SILENT_MS * 1000);
    for (int late = 0; late < 2; late++) {
        hosts = hosts_after(now_us - SECOND_US, 9, 1);
        cr_assert(hosts->records.len == WIRE_HOST_LIST_SIZE && hosts->known_version == 0);
    }
}

Test(router_roster, a_host_lacks_a_router_only_if_a_new_address_has_joined)
{
    answer(1, "a1b2c3");
    router_roster_note_fetch(roster, 7 /* host */);
    static const char *const lists[] = {"a1b2", "a1b2c4", "a1b2c3d3", "a1d5"};
    for (size_t i = 0; i < 4; i++) {
        answer(1, lists[i]);
        cr_assert_eq(router_roster_host_lacks(roster, 7, now_us), i >= 2, "%s", lists[i]);
        cr_assert_not(router_roster_host_lacks(roster, 8, now_us));
    }
}
