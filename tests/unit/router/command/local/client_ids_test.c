/* Client N is connected to router N % 3. */
#include "router/command/local/client_ids.h"

#include <criterion/criterion.h>

#include "tests/unit/router/with_relays.h"

#define ID_0      "10000000000001"
#define ID_1      "20000000000001"
#define ID_2      "30000000000001"
#define ID_4      "20000000000002"
#define UNUSED_ID "20000000000009"

static void begin(void)
{
    with_relays_begin();
    with_relays_run(100);
}

TestSuite(client_ids, .fini = with_relays_end);

/* Further filters hold there too, and later commands wait. */
Test(client_ids, kill_takes_effect_on_other_routers, .init = begin)
{
    with_relays_expect(1, "CLIENT ID\r\nCLIENT SETNAME one", ":" ID_1 "|+OK|");
    with_relays_expect(0, "CLIENT KILL ID " ID_1 " NAME two", ":0|");
    with_relays_expect(0, "CLIENT KILL ID " ID_1 " NAME", "-ERR syntax error|");
    with_relays_expect(0, "CLIENT KILL ID " UNUSED_ID " 1 90000000000000", ":0|");
    cr_assert_not(with_relays.is_closed[1]);
    with_relays_expect(3, "CLIENT KILL TYPE normal ID " ID_0 " " ID_1 " " ID_2 " " ID_1 "\r\nPING",
                       ":3|+PONG|");
    for (size_t client = 0; client < WITH_RELAYS_CLIENTS; client++)
        cr_assert_eq(with_relays.is_closed[client], client < 3);
}

Test(client_ids, list_shows_clients_of_other_routers, .init = begin)
{
    with_relays_send(0, "CLIENT LIST ID " ID_1 " " ID_0 " " UNUSED_ID);
    const char *lines = with_relays_await(0);
    cr_assert(strstr(lines, "id=" ID_0) && strstr(lines, "id=" ID_1));
    cr_assert(!strstr(lines, ID_4) && !strstr(lines, UNUSED_ID));
    with_relays_expect(0, "CLIENT UNBLOCK " ID_1, ":0|");
}

/* A router that cannot know never replies 0. */
Test(client_ids, doubts_are_errors, .init = begin)
{
    with_relays.is_cut_off[1] = true;
    with_relays_send(0, "CLIENT KILL ID " ID_1);
    cr_assert(strstr(with_relays_await(0), "-ERR the router of that client has not answered"));
    with_relays_run(SHARD_RELAY_COUNTED_MS);
    with_relays_send(1, "CLIENT UNBLOCK " ID_0);
    cr_assert(strstr(with_relays_await(1), "-ERR that client id is not of this router"));
    with_relays_expect(1, "CLIENT UNBLOCK " UNUSED_ID "\r\nCLIENT UNBLOCK " ID_4,
                       "-ERR that client id is not of this router, which cannot reach the other "
                       "routers|:0|");
    with_relays_send(0, "MULTI\r\nCLIENT KILL ID " ID_2 "\r\nEXEC");
    with_relays_run(10);
    cr_assert(strstr(with_relays_take(0), "-ERR that client id belongs to another router"));
    cr_assert_not(with_relays.is_closed[2]);
}
