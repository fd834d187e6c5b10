#include "lib/net/caller.h"

#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"

static struct endpoint server, client;

/* The notice reaches the table of callers, and not the owner. */
TEST_BODY(net_caller, a_dialer_tells_its_several_keys, endpoint_setup, endpoint_teardown)
{
    static struct net_keys server_keys, client_keys;
    server_keys = (struct net_keys){.own = net_key_pair_new()};
    server_keys.file.keys[server_keys.file.key_count++] = server_keys.own.public_half;
    client_keys = (struct net_keys){.own = net_key_pair_new(), .file = server_keys.file};
    client_keys.file.keys[client_keys.file.key_count++] = net_key_pair_new().public_half;
    server = (struct endpoint){.keys = &server_keys, .admitted = &client_keys.own.public_half};
    client = (struct endpoint){.keys = &client_keys};
    endpoint_open_pair(&server, &client);
    const struct net_caller *caller;
    size_t cursor;
    ENDPOINT_RUN_UNTIL((cursor = 0, caller = net_next_caller(server.net, &cursor),
                        caller != NULL && caller->trusted_count == 2));
    cr_assert(net_key_equal(&caller->key, &client_keys.own.public_half));
    cr_assert(net_key_equal(&caller->trusted[1], &client_keys.file.keys[1]));
    cr_assert_str_eq(caller->address, "127.0.0.1");
    cr_assert(server.last_size < NET_KEY_SIZE && net_counters(server.net)->malformed == 0);
    endpoint_close(&client);
    endpoint_close(&server);
}

Test(net_caller, a_malformed_notice_changes_nothing)
{
    static const uint8_t bytes[(NET_CLUSTER_KEYS_MAX + 1) * NET_KEY_SIZE];
    const size_t sizes[] = {0, NET_KEY_SIZE + 1, sizeof(bytes)};
    struct net_caller caller = {.trusted_count = 1};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        cr_assert_not(net_caller_take_notice(&caller, base_bytes_of(bytes, sizes[i])));
    cr_assert_eq(caller.trusted_count, 1);
}
