/* tests/unit/shard/node/core/access_test.c sends the whole table to nodes. */
#include <criterion/criterion.h>

#include "lib/access/roles.h"
#include "lib/wire/op.h"
#include "lib/wire/relay.h"
#include "lib/wire/superseded.h"

/* Only a key that the connection has proved is looked up. */
Test(access_roles, a_caller_has_the_role_of_its_key)
{
    const struct access_key key = {{7}, ACCESS_ROLE_READER, "r"};
    const struct access_record record = {.version = 1, .keys = &key, .key_count = 1};
    struct access_caller caller = {.proof = ACCESS_PROOF_KEY, .key = {7}};
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_READER);
    caller.key[ACCESS_KEY_SIZE - 1] = 1;
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_NONE);
    caller.proof = ACCESS_PROOF_CLUSTER_KEY;
    cr_assert_eq(access_caller_role(&caller, &record), ACCESS_ROLE_CLUSTER);
}

/* A type without a row is closed to every access key, and the check needs no body for it. */
Test(access_roles, a_new_type_is_closed)
{
    const struct wire_envelope envelope = {.type = (enum wire_type)200};
    cr_assert(!access_needs_body(envelope.type));
    for (enum access_role role = ACCESS_ROLE_NONE; role <= ACCESS_ROLE_ADMIN; role++)
        cr_assert_not_null(access_denial(role, &envelope, NULL));
    cr_assert_null(access_denial(ACCESS_ROLE_CLUSTER, &envelope, NULL));
}

Test(access_roles, a_recorder_closes_a_superseded_cluster_and_changes_no_other_mark)
{
    const struct wire_envelope envelope = {.type = WIRE_TYPE_PLACE};
    char superseded[] = WIRE_SUPERSEDED_SOURCE, standby[] = "standby";
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    for (int flaw = 0; flaw <= 4; flaw++) {
        change.source = flaw == 1 ? standby : superseded;
        change.begins = flaw != 2;
        change.renews = flaw == 3;
        change.mark = flaw == 4 ? WIRE_MARK_PAUSED : WIRE_MARK_STANDBY;
        cr_assert_eq(access_denial(ACCESS_ROLE_BACKUP, &envelope, &place.base) == NULL, flaw == 0);
        cr_assert_not_null(access_denial(ACCESS_ROLE_ROUTER, &envelope, &place.base));
    }
}

static bool may_relay(enum access_role role, Torc__Wire__Relay__Step step, const char *channel,
                      const char *text)
{
    const struct wire_published first = {.channel = base_bytes_text("__keyevent@0__:set"),
                                         .text = base_bytes_text("key")},
                                second = {.channel = base_bytes_text(channel),
                                          .text = base_bytes_text(text)};
    uint8_t batch[256];
    size_t at = wire_published_size(&first);
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = step;
    wire_published_write(&first, batch);
    wire_published_write(&second, batch + at);
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_RELAY,
        .payload = base_bytes_of(batch, at + wire_published_size(&second))};
    return access_denial(role, &envelope, &body.base) == NULL;
}

/* A client key publishes batches of notifications. It publishes nothing else, and hears nothing. */
Test(access_roles, a_client_publishes_only_notifications)
{
    const Torc__Wire__Relay__Step publish = TORC__WIRE__RELAY__STEP__PUBLISH;
    static const char *const others[][2] = {
        {"news", "set"},
        {"", ""},
        {"__keyspace@0__:key", "Any text"},
        {"__keyspace@0__:key", ""},
        {"__keyspace@__:key", "set"},
        {"__keyspace@0", "set"},
        {"__keyevent@0__:", "key"},
        {"__keyevent@0__:a.channel", "key"},
    };
    cr_assert(may_relay(ACCESS_ROLE_CLIENT, publish, "__keyspace@12__:Any key", "rename_to"));
    cr_assert(may_relay(ACCESS_ROLE_CLIENT, publish, "__keyevent@0__:xgroup-create", "Any key"));
    cr_assert(!may_relay(ACCESS_ROLE_READER, publish, "__keyspace@0__:key", "set"));
    cr_assert(!may_relay(ACCESS_ROLE_CLIENT, TORC__WIRE__RELAY__STEP__LISTEN, "__keyspace@0__:key",
                         "set"));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        cr_assert(!may_relay(ACCESS_ROLE_CLIENT, publish, others[i][0], others[i][1]), "%zu", i);
        cr_assert(may_relay(ACCESS_ROLE_ROUTER, publish, others[i][0], others[i][1]));
    }
}
