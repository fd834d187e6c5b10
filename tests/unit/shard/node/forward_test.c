/* Node n leads group n. Node 3 is the proxy, and node 1 the client's target. */
#include "lib/wire/forward.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { TARGET = 1, PROXY = 3 };

static struct trio *trio;

static void set_up(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
}

static void tear_down(void)
{
    trio_free(trio);
}

TestSuite(node_forward, .init = set_up, .fini = tear_down);

static struct node_core *core(uint32_t id)
{
    return &trio_node(trio, id)->core;
}

/* Returns the time that a transaction over groups 1 and 2 takes. */
static uint64_t transact(uint64_t number)
{
    const struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    uint64_t began_ms = trio_now_ms(trio);
    trio_txn_ask(trio, number, ops, 2, keys.names[0]);
    return trio_now_ms(trio) - began_ms;
}

Test(node_forward, transactions_pass_a_link_that_is_broken_in_either_direction)
{
    uint64_t number = 1;
    transact(number++);
    trio_run(trio, 1000);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_FORWARD), 0);
    for (uint32_t from = 1; from <= 2; from++) {
        trio_cut(trio, from, 3 - from, true);
        cr_assert_lt(transact(number++), 2500);
        trio_run(trio, 3000);
        cr_assert_lt(transact(number++), 50);
        cr_assert_gt(trio_now_ms(trio) - node_find_peer(core(3 - from), from)->heard_ms, 3000);
        trio_cut(trio, from, 3 - from, false);
        trio_run(trio, 7000);
        uint64_t forwarded = trio_sent(trio, WIRE_TYPE_FORWARD);
        transact(number++);
        cr_assert_eq(trio_sent(trio, WIRE_TYPE_FORWARD), forwarded);
    }
}

/* Without the other node's answer to its handshake, a node would send it no step of a move. */
Test(node_forward, a_node_that_starts_behind_a_broken_link_moves_vnodes_across_it)
{
    trio_cut(trio, 1, 2, true);
    trio_cut(trio, 2, 1, true);
    trio_kill(trio, 2);
    trio_start(trio, 2);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_order_all(trio, 2, 1);
    trio_run(trio, 8000);
    cr_assert_eq(trio_owned_by_map(trio, 2), 0);
}

/* Hands a node the FORWARD at once. `outer` needs only the sender. */
static enum torc_status give(uint32_t id, const Torc__Wire__Forward *body,
                             struct wire_envelope outer)
{
    uint8_t packed[256];
    outer.type = WIRE_TYPE_FORWARD;
    outer.body = base_bytes_of(packed, torc__wire__forward__pack(body, packed));
    return trio_receive(trio, id, false, outer);
}

static const struct wire_envelope hello = {.type = WIRE_TYPE_HELLO,
                                           .to_node = TARGET,
                                           .body = {(const uint8_t *)"\x08\x01", 2} /* group 1 */};

/* Sends through the proxy, and returns the type of the target's answer. 0: there is none. */
static enum wire_type ask(const struct wire_envelope *inner)
{
    Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, inner);
    body.proof = ACCESS_PROOF_CLUSTER_KEY; /* The proxy must ignore this claim. */
    (void)trio_take_message(trio);
    cr_assert_eq(give(PROXY, &body, (struct wire_envelope){.incarnation = 1}), TORC_OK);
    trio_run(trio, 10);
    const struct wire_envelope *outer = trio_take_message(trio);
    struct wire_forwarded answer;
    if (outer == NULL)
        return 0;
    cr_assert_eq(wire_forward_read(trio_node(trio, PROXY)->arena, outer, &answer), TORC_OK);
    cr_assert(answer.inner.node == TARGET && answer.inner.proxy == PROXY);
    return answer.inner.type;
}

/* Probes the target through the proxy. */
static uint32_t excused_ms(uint32_t incarnation)
{
    const struct wire_envelope probe = {.type = WIRE_TYPE_HELLO, .to_node = TARGET};
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, &probe);
    struct wire_forwarded answer;
    cr_assert_eq(give(PROXY, &body, (struct wire_envelope){.incarnation = incarnation}), TORC_OK);
    trio_run(trio, 10);
    cr_assert_eq(wire_forward_read(trio_node(trio, PROXY)->arena, trio_take_message(trio), &answer),
                 TORC_OK);
    Torc__Wire__Welcome *welcome =
        torc__wire__welcome__unpack(NULL, answer.inner.body.size, answer.inner.body.data);
    uint32_t ms = welcome->bulk_ms;
    torc__wire__welcome__free_unpacked(welcome, NULL);
    return ms;
}

Test(node_forward, a_large_answer_delays_the_proxy_of_its_own_requester_only)
{
    static const uint8_t value[256 << 10];
    const Torc__Wire__Welcome large = TORC__WIRE__WELCOME__INIT;
    transact(1);
    uint32_t incarnation = node_find_requester(core(TARGET), TRIO_CLIENT_ROUTE)->window.incarnation;
    node_send(core(TARGET), 0, TRIO_CLIENT_ROUTE, WIRE_TYPE_WELCOME, &large.base,
              base_bytes_of(value, sizeof(value)));
    trio_run(trio, 10);
    cr_assert_geq(excused_ms(incarnation), 500);
    cr_assert_eq(excused_ms(incarnation + 1), 0);
}

Test(node_forward, the_record_of_the_target_decides_what_the_origin_may_do)
{
    struct access_key key = {.key = {1}, .role = ACCESS_ROLE_READER, .name = "reader"};
    const struct access_record record = {.version = 1, .keys = &key, .key_count = 1};
    const struct access_caller reader = {ACCESS_PROOF_KEY, {1}, "10.0.0.7"};
    struct shard_audit audit;
    shard_node_take_access(trio_node(trio, TARGET), &record);
    shard_node_take_access(trio_node(trio, PROXY), &record);
    trio_call_as(trio, &reader);
    cr_assert_eq(ask(&hello), WIRE_TYPE_WELCOME);
    cr_assert_eq(ask(&(struct wire_envelope){.type = WIRE_TYPE_PLACE, .to_node = TARGET}),
                 WIRE_TYPE_DENIED);
    trio_audits(trio, &audit);
    cr_assert_str_eq(audit.key_name, "reader");
    cr_assert_str_eq(audit.address, "10.0.0.7");
    shard_node_take_access(trio_node(trio, TARGET), &(struct access_record){.version = 2});
    cr_assert_eq(ask(&hello), 0);
}

/* A node that has just joined gets messages through proxies before it has fetched the access record. */
Test(node_forward, an_unknown_key_is_reported_only_with_a_current_record)
{
    struct access_key key = {.key = {1}, .role = ACCESS_ROLE_READER, .name = "reader"};
    const struct access_record record = {.version = 2, .keys = &key, .key_count = 1};
    const struct access_caller reader = {ACCESS_PROOF_KEY, {1}, "10.0.0.7"};
    struct shard_audit audit;
    uint64_t before = trio_audits(trio, &audit);
    trio_lose(trio, WIRE_TYPE_ACCESS_REQUEST);
    shard_node_take_access(trio_node(trio, PROXY), &record);
    trio_call_as(trio, &reader);
    cr_assert_eq(ask(&hello), 0);
    shard_node_take_access(trio_node(trio, TARGET), &(struct access_record){.version = 1});
    core(TARGET)->map.access_version = 2;
    cr_assert_eq(ask(&hello), 0);
    cr_assert_eq(trio_audits(trio, &audit), before);
    shard_node_take_access(trio_node(trio, TARGET), &(struct access_record){.version = 3});
    cr_assert_eq(ask(&hello), 0);
    cr_assert_eq(trio_audits(trio, &audit), before + 1);
}

Test(node_forward, a_viewer_gets_the_status_and_nothing_more)
{
    struct access_key key = {.key = {1}, .role = ACCESS_ROLE_VIEWER, .name = "viewer"};
    const struct access_record record = {.version = 1, .keys = &key, .key_count = 1};
    const struct access_caller viewer = {ACCESS_PROOF_KEY, {1}, "10.0.0.7"};
    const struct wire_envelope backup = {.type = WIRE_TYPE_BACKUP, .to_node = TARGET};
    cr_assert_eq(ask(&backup), WIRE_TYPE_BACKUP_REPLY);
    shard_node_take_access(trio_node(trio, TARGET), &record);
    shard_node_take_access(trio_node(trio, PROXY), &record);
    trio_call_as(trio, &viewer);
    cr_assert_eq(ask(&(struct wire_envelope){.type = WIRE_TYPE_STATUS_REQUEST, .to_node = TARGET}),
                 WIRE_TYPE_STATUS);
    cr_assert_eq(ask(&(struct wire_envelope){.type = WIRE_TYPE_REQUEST, .to_node = TARGET}),
                 WIRE_TYPE_DENIED);
    cr_assert_eq(ask(&backup), WIRE_TYPE_DENIED);
}

Test(node_forward, a_node_that_checks_keys_takes_only_proven_origins_from_peers)
{
    static const struct access_caller cluster_key = {.proof = ACCESS_PROOF_CLUSTER_KEY};
    Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_TO_TARGET, &hello);
    const struct wire_envelope proxy = {
        .node = PROXY, .storage = core(PROXY)->config.storage, .incarnation = 100};
    trio_call_as(trio, &cluster_key);
    cr_assert_eq(give(TARGET, &body, proxy), TORC_DENIED);
    body.proof = ACCESS_PROOF_KEY;
    cr_assert_eq(give(TARGET, &body, proxy), TORC_MALFORMED);
    body.proof = ACCESS_PROOF_CLUSTER_KEY;
    cr_assert_eq(give(TARGET, &body, (struct wire_envelope){.node = 9}), TORC_FOREIGN);
    cr_assert_eq(give(TARGET, &body, proxy), TORC_OK);
}

Test(node_forward, a_target_of_an_earlier_version_gets_nothing)
{
    node_path_greeted(core(PROXY), &(struct wire_envelope){.node = TARGET, .incarnation = 100},
                      false);
    cr_assert_eq(ask(&hello), 0);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_FORWARD), 0);
}

Test(node_forward, a_proxy_drops_duplicates_and_what_exceeds_its_budget)
{
    enum { SIZE = 8 << 20 };
    void *value = calloc(1, SIZE);
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, &hello);
    struct wire_envelope outer = {.incarnation = 1, .payload = base_bytes_of(value, SIZE)};
    for (outer.number = 500; outer.number < 506; outer.number++) {
        cr_assert_eq(give(PROXY, &body, outer), TORC_OK);
        cr_assert_eq(give(PROXY, &body, outer), TORC_STALE);
    }
    free(value);
    cr_assert_eq(core(PROXY)->counters.forwarded_messages, 4);
    cr_assert_eq(core(PROXY)->counters.forwards_dropped, 2);
    trio_run(trio, 100);
    cr_assert_eq(ask(&hello), WIRE_TYPE_WELCOME);
}

/* The target would end the connection, which also carries the proxy's entries and heartbeats. */
Test(node_forward, a_proxy_drops_a_message_that_its_own_fields_would_make_too_large)
{
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, &hello);
    size_t size =
        WIRE_MESSAGE_SIZE_MAX - WIRE_ENVELOPE_SIZE - torc__wire__forward__get_packed_size(&body);
    void *value = calloc(1, size);
    const struct wire_envelope outer = {.incarnation = 1, .payload = base_bytes_of(value, size)};
    cr_assert_eq(give(PROXY, &body, outer), TORC_OK);
    trio_run(trio, 10);
    cr_assert_leq(trio_largest(trio), WIRE_MESSAGE_SIZE_MAX);
    cr_assert_eq(core(PROXY)->counters.forwards_dropped, 1);
    free(value);
}

/* Such a route would send the answer through a second proxy. */
Test(node_forward, a_proxy_passes_no_answer_to_an_origin_of_its_own)
{
    Torc__Wire__Forward body =
        wire_forward_wrap(WIRE_LEG_FROM_TARGET, &(struct wire_envelope){.type = WIRE_TYPE_WELCOME});
    uint8_t packed[256];
    body.route = NODE_ORIGIN_ROUTES + 1;
    const struct wire_envelope outer = {
        .type = WIRE_TYPE_FORWARD,
        .node = TARGET,
        .storage = core(TARGET)->config.storage,
        .incarnation = core(TARGET)->config.incarnation,
        .number = core(TARGET)->sends.number + 1,
        .body = base_bytes_of(packed, torc__wire__forward__pack(&body, packed))};
    size_t queued = core(PROXY)->sends.count;
    cr_assert_eq(trio_receive(trio, PROXY, true /* on_dealer */, outer), TORC_OK);
    cr_assert_eq(core(PROXY)->sends.count, queued);
}

Test(node_forward, a_silent_origin_loses_its_place)
{
    size_t count = core(TARGET)->requesters.count;
    cr_assert(ask(&hello) == WIRE_TYPE_WELCOME && ask(&hello) == WIRE_TYPE_WELCOME);
    trio_check_rarely(trio);
    trio_run(trio, 59000);
    cr_assert_eq(core(TARGET)->requesters.count, count + 1);
    trio_run(trio, 3000);
    cr_assert(core(TARGET)->requesters.count == count && core(TARGET)->origins.count == 0);
}

/* Heartbeats to the proxy may wait behind that answer. */
Test(node_forward, a_large_answer_through_a_proxy_starts_beacons)
{
    static const uint8_t value[SHARD_LINK_BULK_SIZE];
    trio_settle(trio);
    cr_assert_eq(ask(&hello), WIRE_TYPE_WELCOME);
    const struct shard_link *link = &node_find_peer(core(TARGET), PROXY)->link;
    uint64_t now_ms = trio_now_ms(trio);
    cr_assert_eq(shard_link_beacon_at(link, now_ms), BASE_NEVER);
    node_send_packed(core(TARGET), core(TARGET)->origins.list[0].route, WIRE_TYPE_REPLY,
                     base_bytes_of(NULL, 0), base_bytes_of(value, sizeof(value)));
    cr_assert_eq(shard_link_beacon_at(link, now_ms), now_ms);
    trio_run(trio, 2000);
    cr_assert_eq(shard_link_beacon_at(link, trio_now_ms(trio)), BASE_NEVER);
}
