#include "router/command/share.h"

#include <stdlib.h>

#include "tests/unit/router/command/cluster/listed.h"

/* A set of the keys "k0" to "k39" has a bit for each. */
enum { KEY_COUNT = 40, ORDINARY = 2 };
#define ALL ((UINT64_C(1) << KEY_COUNT) - 1)

static unsigned long long cursor;

TestSuite(router_share, .fini = listed_end);

static void for_each_key(const char *before, const char *after)
{
    for (unsigned i = 0; i < KEY_COUNT; i++) {
        char line[64];
        (void)snprintf(line, sizeof(line), "%sk%u%s", before, i, after);
        cr_assert_neq(listed_ask(ORDINARY, line)[0], '-');
    }
}

static void fill(const char *letters)
{
    listed_begin(letters);
    for_each_key("SET ", " 1");
}

static uint64_t own_keys(void)
{
    uint64_t keys = 0;
    for (unsigned i = 0; i < KEY_COUNT; i++)
        keys |= (uint64_t)(listed_owner(i) == 's') << i;
    cr_assert(keys != 0 && keys != ALL);
    return keys;
}

static uint64_t keys_in(const char *reply)
{
    uint64_t keys = 0;
    cr_assert_eq(reply[0], '*', "%s", reply);
    for (; (reply = strchr(reply, 'k')) != NULL; reply++)
        keys |= (uint64_t)(reply[1] != 'e') << strtoul(reply + 1, NULL, 10);
    return keys;
}

static uint64_t page(uint32_t client)
{
    char line[64];
    (void)snprintf(line, sizeof(line), "SCAN %llu COUNT 1", cursor);
    const char *reply = listed_ask(client, line);
    uint64_t keys = keys_in(reply);
    cursor = strtoull(strchr(reply + strlen("*2\r\n"), '\n'), NULL, 10);
    return keys;
}

static uint64_t scan(uint32_t client)
{
    uint64_t keys = page(client);
    while (cursor != 0)
        keys |= page(client);
    return keys;
}

Test(router_share, a_router_answers_for_the_keys_of_its_slots)
{
    fill("asb");
    cr_assert_eq(scan(0), own_keys());
    cr_assert_eq(keys_in(listed_ask(0, "KEYS *")), own_keys());
    cr_assert_eq(strtol(listed_ask(0, "DBSIZE") + 1, NULL, 10), __builtin_popcountll(own_keys()));
    cr_assert_eq(scan(ORDINARY), ALL);
    listed_ask(0, "PSUBSCRIBE *");
    for_each_key("PUBLISH __keyspace@0__:", " set");
    cr_assert_eq(keys_in(routed_await(0)), own_keys());
    for_each_key("PUBLISH __keyevent@0__:set ", "");
    cr_assert_eq(keys_in(routed_await(0)), own_keys());
    for_each_key("PUBLISH news ", "");
    cr_assert_eq(keys_in(routed_await(0)), ALL);
}

/* A cluster client with an old list sends keys of other routers too, and still adds up the replies of all masters. */
Test(router_share, a_client_that_sends_every_key_here_gets_only_the_share)
{
    fill("asb");
    for (unsigned i = 0; i < KEY_COUNT; i++) {
        char line[32];
        (void)snprintf(line, sizeof(line), "GET k%u", i);
        listed_ask(0, line);
    }
    cr_assert(scan(0) == own_keys() && keys_in(listed_ask(0, "KEYS *")) == own_keys());
}

/* Client 1 may have its list from a router that has not heard of the new one yet. */
Test(router_share, a_client_that_may_miss_a_router_gets_more_keys_or_an_error)
{
    fill("as");
    uint64_t before = own_keys();
    listed_set("asb");
    listed_connect(1);
    cr_assert_neq(own_keys(), before);
    for (int i = 0; i < 2; i++)
        cr_assert_not_null(strstr(listed_ask(1, "DBSIZE"), "-CLUSTERDOWN"));
    listed_pass(2);
    cr_assert_not_null(strstr(listed_ask(0, "KEYS *"), "-CLUSTERDOWN"));
    cr_assert_eq(keys_in(listed_ask(0, "KEYS *")), own_keys());
    cr_assert(scan(0) == before && scan(1) == before);
    listed_ask(0, "CLUSTER NODES");
    cr_assert_eq(scan(0), own_keys());
}

/* Before the router takes a host's list for old, it waits for news of a fetch at another router. */
static const char *ask_slowly(const char *line)
{
    routed_send(1, line);
    routed_run(150);
    listed_set(listed_now);
    return routed_await(1);
}

/* Returns the reply on a new connection, which the client opens well after the list has changed. */
static const char *ask_anew(const char *letters, const char *line)
{
    routed_run(1);
    listed_set(letters);
    listed_pass(3);
    listed_connect(1);
    return ask_slowly(line);
}

Test(router_share, a_new_connection_with_an_old_list_gets_all_keys_or_an_error)
{
    static const char *const lines[] = {"KEYS *", "DBSIZE"};
    fill("s");
    for (size_t i = 0; i < 2; i++) {
        listed_set("s");
        listed_ask(0, "CLUSTER SLOTS");
        cr_assert_not_null(strstr(ask_anew(i == 0 ? "sa" : "s-a", lines[i]), "-CLUSTERDOWN"), "%s",
                           lines[i]);
        cr_assert_eq(keys_in(ask_slowly("SCAN 0 COUNT 1000")), ALL);
        cr_assert_eq(keys_in(listed_ask(1, "KEYS *")), own_keys());
    }
    listed_ask(0, "CLUSTER SLOTS");
    cr_assert_eq(keys_in(ask_anew("s--a", "KEYS *")), own_keys(),
                 "a restart leaves the list valid");
    cr_assert_eq(keys_in(ask_anew("s", "KEYS *")), ALL);
}

Test(router_share, a_cursor_keeps_its_slots_on_another_connection)
{
    fill("as");
    uint64_t before = own_keys(), first = page(0);
    cr_assert_neq(cursor, 0);
    listed_set("asb");
    listed_pass(2);
    listed_connect(1);
    uint64_t rest = scan(1);
    cr_assert(((first | rest) & before) == before && (first & rest) == 0);
}

/* The client may have learnt from another router that "a" is dead. */
Test(router_share, a_share_needs_a_list_that_is_newer_than_the_command)
{
    fill("as");
    routed_send(0, "KEYS *");
    routed_run(50);
    listed_set("-s");
    cr_assert_eq(keys_in(routed_await(0)), ALL);
    listed_set("-sb");
    listed_ask(0, "CLUSTER NODES");
    routed_run(2500);
    cr_assert_not_null(strstr(routed_ask(0, "KEYS *"), "-TRYAGAIN"));
    cr_assert_eq(keys_in(routed_ask(0, "SCAN 0 COUNT 1000")), ALL);
}
