/* Nodes store and pass on the access record, and check each message against it. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/access/codec.h"
#include "lib/access/lease.h"
#include "lib/base/prng.h"
#include "shard/node/node.h"
#include "lib/base/version.h"
#include "tests/lib/trio.h"
#include "tests/lib/trio_map.h"

static struct trio *trio;
/* By role. Each key's first byte is its role, and the record lacks the first key. */
static struct access_caller callers[ACCESS_ROLE_BACKUP + 1];
static const struct access_caller cluster_key = {.proof = ACCESS_PROOF_CLUSTER_KEY};

static uint64_t version_on(uint32_t id)
{
    return shard_node_access(trio_node(trio, id))->version;
}

/* Asks the leader, for the version that it has. TORC_TIMEOUT: no RESULT came. */
static enum torc_status ask_change(Torc__Wire__ChangeAccess *change)
{
    static uint64_t id = 1000;
    uint32_t leader = trio_leader(trio, 0);
    if (leader == 0)
        return TORC_NOT_LEADER;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.id = ++id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS;
    place.change_access = change;
    change->version = version_on(leader);
    trio_send(trio, leader, WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, 30);
    return trio_result(trio)->id == place.id ? trio_result(trio)->status : TORC_TIMEOUT;
}

static enum torc_status add_key(enum access_role role)
{
    struct access_key key = {.key = {(uint8_t)role}, .role = role};
    snprintf(key.name, sizeof(key.name), "%s", access_role_name(role));
    Torc__Wire__AccessKey message = access_key_message(&key), *list = &message;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.add_keys = &list;
    change.n_add_keys = 1;
    return ask_change(&change);
}

static enum torc_status revoke_key(enum access_role role)
{
    char *name = (char *)(uintptr_t)access_role_name(role);
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.revoke_keys = &name;
    change.n_revoke_keys = 1;
    return ask_change(&change);
}

static enum torc_status set_user(const char *name)
{
    const struct access_user user = {base_bytes_text(name), base_bytes_text("on #secret")};
    Torc__Wire__AccessUser message = access_user_message(&user), *list = &message;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    change.set_users = &list;
    change.n_set_users = 1;
    return ask_change(&change);
}

static void serve_at(uint32_t level)
{
    trio = trio_new_at(1, level);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    trio_run(trio,
             ACCESS_LEASE_HOLD_MS); /* A node that has started may have granted leases before. */
    for (unsigned role = 0; role <= ACCESS_ROLE_BACKUP; role++)
        callers[role] = (struct access_caller){ACCESS_PROOF_KEY, {(uint8_t)role}, "10.0.0.7"};
}

static void set_up(void)
{
    serve_at(TORC_LEVEL_MAX);
    for (enum access_role role = ACCESS_ROLE_CLIENT; role <= ACCESS_ROLE_ADMIN; role++)
        cr_assert_eq(add_key(role), TORC_OK);
}

static void tear_down(void)
{
    trio_free(trio);
}

TestSuite(node_access, .init = set_up, .fini = tear_down);

/* Hands the node a message in the name of node `from`. */
static enum torc_status give(uint32_t id, uint32_t from, enum wire_type type,
                             struct base_bytes body)
{
    return trio_receive(trio, id, false,
                        (struct wire_envelope){.type = type, .node = from, .body = body});
}

/* ---- Roles ---- */

/* clang-format off */
#define BODY(text) {(const uint8_t *)(text), sizeof(text) - 1}
/* clang-format on */

/* The table of docs/run/keys.md#access-keys-and-roles. `roles` has the first letters of those that may send the message, and
 * 'o' for the router. Types without a row are for nodes only. */
static const struct row {
    enum wire_type type;
    struct base_bytes body;
    const char *roles;
} rows[] = {
    {WIRE_TYPE_MAP_REQUEST, BODY(""), "crovab"},
    {WIRE_TYPE_HELLO, BODY(""), "croa"},
    {WIRE_TYPE_REQUEST, BODY(""), "croa"},
    {WIRE_TYPE_REQUESTS, BODY(""), "croa"},
    {WIRE_TYPE_RELAY, BODY(""), "oa"},
    {WIRE_TYPE_ACCESS_REQUEST, BODY(""), "oab"},
    {WIRE_TYPE_ACCESS_REQUEST, BODY("\x10\x01"), "a"}, /* wants_keys */
    {WIRE_TYPE_STATUS_REQUEST, BODY(""), "ovab"},
    {WIRE_TYPE_STATUS_REQUEST, BODY("\x12\x00"), "ab"},    /* vnode_rows */
    {WIRE_TYPE_STATUS_REQUEST, BODY("\xb0\x09\x01"), "a"}, /* reserve_stop_ms */
    {WIRE_TYPE_STATUS_REQUEST, BODY("\xb8\x09\x01"), "a"}, /* withdraw_stop */
    {WIRE_TYPE_PLACE, BODY(""), "a"},
    {WIRE_TYPE_PLACE, BODY("\x42\x00"), "a"},                     /* set_moves */
    {WIRE_TYPE_PLACE, BODY("\xca\x01\x03\x2a\x01x"), "oa"},       /* delete_users */
    {WIRE_TYPE_PLACE, BODY("\xca\x01\x03\x12\x01x"), "a"},        /* revoke_keys */
    {WIRE_TYPE_PLACE, BODY("\xca\x01\x04\x1a\x00\x20\x01"), "a"}, /* add_keys, and users */
    {WIRE_TYPE_PLACE, BODY("\x92\x02\x00"), "ab"},                /* set_history */
    {WIRE_TYPE_PLACE, BODY("\x92\x02\x00\xa2\x02\x00"), "a"},     /* and order_step */
    {WIRE_TYPE_INIT, BODY(""), "a"},
    {WIRE_TYPE_BACKUP, BODY(""), "ab"},
    {WIRE_TYPE_BACKUP, BODY("\x18\x03"), "ab"},                    /* READ */
    {WIRE_TYPE_BACKUP, BODY("\x18\x08"), "a"},                     /* DROP, a step of verify */
    {WIRE_TYPE_BACKUP, BODY("\x18\x0b"), "ab"},                    /* TRIM */
    {WIRE_TYPE_BACKUP, BODY("\x18\x0c\xea\x0d\x00"), "ab"},        /* REPORT of a recorder */
    {WIRE_TYPE_BACKUP, BODY("\x18\x0c\xea\x0d\x02\x08\x01"), "a"}, /* REPORT of a standby */
    {WIRE_TYPE_RECOVER, BODY(""), "a"},
    {WIRE_TYPE_DIAGNOSE, BODY(""), "a"},
    {WIRE_TYPE_BEACON, BODY(""), ""},
    {WIRE_TYPE_FORWARD, BODY(""), "crovab"},
    {WIRE_TYPE_USAGE, BODY(""), ""},
};

/* `role` is the one that the node's record gives the caller's key. */
static void check_row(uint32_t id, const struct access_caller *caller, enum access_role role,
                      const struct row *row)
{
    bool may = strchr(row->roles, "-crovab"[role]) != NULL;
    trio_call_as(trio, caller);
    cr_assert_eq(give(id, 0, row->type, row->body) != TORC_DENIED, may, "%s of %s",
                 wire_type_name(row->type), access_role_name(role));
    cr_assert_eq(give(id, 1 + id % TRIO_NODES, row->type, row->body), TORC_DENIED);
    trio_call_as(trio, NULL);
}

static void check_all_types(uint32_t id, const struct access_caller *caller, enum access_role role)
{
    static const enum wire_type types[] = {
#define TYPE_VALUE(name, number) name,
        WIRE_TYPE_LIST(TYPE_VALUE)
#undef TYPE_VALUE
    };
    for (size_t t = 0; t < sizeof(types) / sizeof(types[0]); t++) {
        size_t found = 0;
        for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
            found += rows[i].type == types[t];
            if (rows[i].type == types[t])
                check_row(id, caller, role, &rows[i]);
        }
        if (found == 0)
            check_row(id, caller, role, &(struct row){.type = types[t], .roles = ""});
    }
}

/* Each role may send what the table says, and nothing in the name of a node. The cluster key may send all. */
Test(node_access, every_role_with_every_type)
{
    for (enum access_role role = ACCESS_ROLE_NONE; role <= ACCESS_ROLE_ADMIN; role++)
        check_all_types(1, &callers[role], role);
    trio_call_as(trio, &cluster_key);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        cr_assert_neq(give(1, 0, rows[i].type, rows[i].body), TORC_DENIED);
}

/* Routers of version 0.23.2 name an incarnation and a storage id in the fields 300 and 301. */
Test(node_access, no_hello_of_a_caller_restarts_a_node)
{
    uint8_t body[] = {0xe0, 0x12, 100, 0xe9, 0x12, 0, 0, 0, 0, 0, 0, 0, 0};
    memcpy(body + 5, trio_map(trio)->nodes[0].storage.bytes, 8);
    trio_run(trio, 2000);
    for (enum access_role role = ACCESS_ROLE_CLIENT; role <= ACCESS_ROLE_ROUTER; role++) {
        trio_call_as(trio, &callers[role]);
        cr_assert_eq(give(1, 0, WIRE_TYPE_HELLO, base_bytes_of(body, sizeof(body))), TORC_OK);
        trio_run(trio, 10);
        cr_assert_not(trio_skip_incarnations(trio, 1));
    }
}

/* A known key learns why it is refused. An unknown key gets nothing. */
Test(node_access, a_denial_is_answered_and_noted)
{
    struct shard_audit audit;
    trio_call_as(trio, &callers[ACCESS_ROLE_VIEWER]);
    cr_assert_eq(give(1, 0, WIRE_TYPE_BACKUP, base_bytes_text("")), TORC_DENIED);
    trio_run(trio, 2);
    cr_assert_eq(trio_take_message(trio)->type, WIRE_TYPE_DENIED);
    cr_assert_gt(trio_audits(trio, &audit), 0);
    cr_assert(audit.status == TORC_DENIED && strcmp(audit.key_name, "viewer") == 0);
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    cr_assert_eq(trio_hello(trio, 1, &hello)->status, TORC_DENIED);
    trio_call_as(trio, &callers[ACCESS_ROLE_NONE]);
    (void)trio_take_message(trio);
    cr_assert_null(trio_hello(trio, 1, &hello));
    cr_assert_null(trio_take_message(trio));
}

/* A reader's write is refused, and changes nothing. */
Test(node_access, a_reader_only_reads)
{
    struct wire_op put = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("k"), .value = base_bytes_text("1")};
    const struct wire_op get = {.type = WIRE_OP_GET, .key = put.key};
    struct trio_answer answer;
    uint32_t leader = trio_leader(trio, 1);
    trio_call_as(trio, &callers[ACCESS_ROLE_CLIENT]);
    cr_assert(trio_request(trio, leader, 1, &put, 100, &answer) && answer.status == WIRE_DONE);
    trio_call_as(trio, &callers[ACCESS_ROLE_READER]);
    put.value = base_bytes_text("2");
    cr_assert(trio_request(trio, leader, 2, &put, 100, &answer));
    cr_assert(answer.status == WIRE_REFUSED && answer.detail == TORC_DENIED);
    cr_assert(trio_request(trio, leader, 3, &get, 100, &answer) && answer.bytes[0] == '1');
}

/* Only an admin's requests may pass the loading mark. */
Test(node_access, only_an_admin_is_a_loader)
{
    uint8_t request[128];
    size_t size = wire_request_begin(request, sizeof(request),
                                     (struct wire_client_id){WIRE_LOADER_HIGH, 1}, 1, 1, 0);
    size += wire_op_write(request + size, sizeof(request) - size,
                          &(struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text("k")});
    wire_request_end(request, size, 1);
    const struct wire_envelope envelope = {.type = WIRE_TYPE_REQUEST,
                                           .body = BODY("\x08\x01\x10\x01\x20\x01"),
                                           .payload = base_bytes_of(request, size)};
    const enum access_role roles[] = {ACCESS_ROLE_ADMIN, ACCESS_ROLE_CLIENT, ACCESS_ROLE_ROUTER};
    for (size_t i = 0; i < 3; i++) {
        trio_call_as(trio, &callers[roles[i]]);
        cr_assert_eq(trio_receive(trio, 1, false, envelope), TORC_OK);
        cr_assert_eq(shard_node_counters(trio_node(trio, 1))->denied, i);
    }
}

/* A router changes users, and gets them without the keys. The audit names the user and not the rules. */
Test(node_access, a_router_reads_and_changes_users)
{
    struct shard_audit audit;
    trio_call_as(trio, &callers[ACCESS_ROLE_ROUTER]);
    uint64_t before = trio_audits(trio, &audit);
    cr_assert_eq(set_user("ann\n"), TORC_OK);
    cr_assert_eq(trio_audits(trio, &audit), before + 1);
    cr_assert_str_eq(audit.what, "change_access set_users ann?");
    cr_assert(audit.status == TORC_OK && audit.role == ACCESS_ROLE_ROUTER);
    cr_assert_str_eq(audit.address, "10.0.0.7");
    cr_assert_eq(revoke_key(ACCESS_ROLE_ADMIN), TORC_TIMEOUT);
    cr_assert_eq(give(2, 0, WIRE_TYPE_ACCESS_REQUEST, base_bytes_text("")), TORC_OK);
    trio_run(trio, 2);
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    cr_assert_eq(access_record_decode(trio_take_message(trio)->payload, &record), TORC_OK);
    cr_assert(record.version == 6 && record.user_count == 1 && record.key_count == 0);
    access_record_fini(&record);
}

/* With users, whatever may be a router must say that it knows them. */
Test(node_access, routers_that_ignore_users_are_refused)
{
    const struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_text("k")};
    const struct access_caller *who[] = {NULL, &callers[ACCESS_ROLE_ROUTER],
                                         &callers[ACCESS_ROLE_CLIENT]};
    uint32_t leader = trio_leader(trio, 1);
    struct trio_answer answer;
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    cr_assert_eq(trio_hello(trio, leader, &hello)->status, TORC_OK);
    cr_assert_eq(set_user("default"), TORC_OK);
    for (size_t i = 0; i < 3; i++) {
        trio_call_as(trio, who[i]);
        hello.knows_access = false;
        cr_assert_eq(trio_hello(trio, leader, &hello)->status, i < 2 ? TORC_UNSUPPORTED : TORC_OK);
        cr_assert(trio_request(trio, leader, i + 1, &get, 100, &answer));
        cr_assert_eq(answer.status == WIRE_DONE, i == 2);
        cr_assert_eq(give(leader, 0, WIRE_TYPE_RELAY, base_bytes_text("\x08\x01")), TORC_DENIED);
        hello.knows_access = true;
        cr_assert_eq(trio_hello(trio, leader, &hello)->status, TORC_OK);
    }
}

/* After a crash, a node's file may have users although its map names no record. */
Test(node_access_level, the_file_alone_keeps_old_routers_out, .fini = tear_down)
{
    serve_at(TORC_LEVEL_MAX);
    const struct access_user user = {base_bytes_text("default"), base_bytes_text("off")};
    shard_node_take_access(trio_node(trio, 1),
                           &(struct access_record){.version = 1, .users = &user, .user_count = 1});
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    cr_assert_eq(trio_hello(trio, 1, &hello)->status, TORC_UNSUPPORTED);
}

static enum torc_status greet(uint32_t node, bool is_router, uint32_t level_max)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    hello.knows_access = true;
    hello.sends_reports = is_router;
    hello.level_max = level_max;
    return (enum torc_status)trio_hello(trio, node, &hello)->status;
}

static bool takes_requests(uint32_t node)
{
    uint8_t body[32];
    uint64_t before = shard_node_counters(trio_node(trio, node))->request_messages;
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    request.group = 1;
    request.knows_access = true;
    size_t size = torc__wire__request__pack(&request, body);
    cr_assert_eq(give(node, 0, WIRE_TYPE_REQUEST, base_bytes_of(body, size)), TORC_OK);
    return shard_node_counters(trio_node(trio, node))->request_messages > before;
}

/* A router of the previous release names no level, and takes no leases. Users do not apply to libtorc. */
Test(node_access_level, a_router_below_the_level_is_refused_once_users_are_stored,
     .fini = tear_down)
{
    serve_at(TORC_LEVEL_MAX);
    cr_assert(greet(1, true /* router */, 0) == TORC_OK && takes_requests(1));
    cr_assert_eq(set_user("ann"), TORC_OK);
    cr_assert_not(takes_requests(1));
    cr_assert_eq(greet(1, true /* router */, 0), TORC_UNSUPPORTED);
    cr_assert(greet(1, false /* router */, 0) == TORC_OK && takes_requests(1));
    cr_assert(greet(1, true /* router */, TORC_LEVEL_MAX) == TORC_OK && takes_requests(1));
}

Test(node_access_level, a_router_of_the_previous_release_serves_users_at_its_level,
     .fini = tear_down)
{
    serve_at(TORC_LEVEL_SERVED);
    cr_assert_eq(set_user("ann"), TORC_OK);
    cr_assert(greet(1, true /* router */, 0) == TORC_OK && takes_requests(1));
}

/* ---- Leases ---- */

/* Returns whether the node grants a lease on this version. */
static bool ask_lease(uint32_t id, uint64_t version)
{
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = version;
    request.asked_us = 7;
    trio_send(trio, id, WIRE_TYPE_ACCESS_REQUEST, &request.base);
    trio_run(trio, 2);
    struct base_bytes body = trio_take_message(trio)->body;
    Torc__Wire__AccessReply *reply = torc__wire__access_reply__unpack(NULL, body.size, body.data);
    bool grants = reply->granted_us == request.asked_us;
    torc__wire__access_reply__free_unpacked(reply, NULL);
    return grants;
}

static void serve_with_leases(void)
{
    serve_at(TORC_LEVEL_MAX);
    trio_run(trio, 3000);
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        cr_assert(ask_lease(id, 0));
}

TestSuite(node_leases, .init = serve_with_leases, .fini = tear_down);

static bool is_answered_after(uint64_t ms)
{
    uint64_t id = trio_result(trio)->id;
    trio_run(trio, ms);
    return trio_result(trio)->id != id && trio_result(trio)->status == TORC_OK;
}

Test(node_leases, a_change_of_users_waits_until_the_router_has_told_a_majority)
{
    cr_assert_eq(set_user("ann"), TORC_TIMEOUT);
    cr_assert_not(ask_lease(1, 0));
    cr_assert(ask_lease(1, 1));
    cr_assert_not(is_answered_after(100));
    cr_assert(ask_lease(2, 1));
    trio_run(trio, 20);
    cr_assert(trio_result(trio)->id > 1000 && trio_result(trio)->status == TORC_OK);
}

Test(node_leases, a_silent_router_delays_a_change_until_its_lease_has_expired)
{
    cr_assert_eq(set_user("ann"), TORC_TIMEOUT);
    cr_assert_not(is_answered_after(ACCESS_LEASE_MS));
    cr_assert(is_answered_after(ACCESS_LEASE_HOLD_MS - ACCESS_LEASE_MS));
}

Test(node_leases, a_restart_ends_no_lease)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        if (id == trio_leader(trio, 0))
            continue;
        trio_kill(trio, id);
        trio_start(trio, id);
        trio_run(trio, 400);
    }
    cr_assert_eq(set_user("ann"), TORC_TIMEOUT);
    cr_assert_not(is_answered_after(ACCESS_LEASE_MS / 2));
    cr_assert(is_answered_after(ACCESS_LEASE_MS));
}

Test(node_leases, a_node_refuses_what_was_admitted_without_a_lease_on_older_users)
{
    cr_assert_eq(add_key(ACCESS_ROLE_ADMIN), TORC_OK);
    uint32_t leader = trio_leader(trio, 1);
    for (uint64_t unknown = 1; unknown <= 2; unknown++) {
        uint8_t body[32];
        Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
        request.group = 1;
        request.unknown_access_version = unknown;
        size_t size = torc__wire__request__pack(&request, body);
        cr_assert_eq(give(leader, 0, WIRE_TYPE_REQUEST, base_bytes_of(body, size)), TORC_OK);
        cr_assert_eq(shard_node_counters(trio_node(trio, leader))->request_messages, unknown - 1);
    }
}

/* ---- The record ---- */

Test(node_access_level, no_node_asks_for_a_record_that_does_not_exist, .fini = tear_down)
{
    serve_at(TORC_LEVEL_MAX);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_ACCESS_REQUEST), 0);
    cr_assert_eq(add_key(ACCESS_ROLE_ADMIN), TORC_OK);
    cr_assert_eq(trio_newest_map(trio)->access_version, 1);
}

Test(node_access, the_role_backup_may_send_only_its_messages)
{
    cr_assert_eq(add_key(ACCESS_ROLE_BACKUP), TORC_OK);
    check_all_types(1, &callers[ACCESS_ROLE_BACKUP], ACCESS_ROLE_BACKUP);
}

/* A node that has missed the entry and the leader's notice gets the record from a peer, after the next map. */
Test(node_access, a_record_travels_without_the_log)
{
    uint32_t late = 1 + trio_leader(trio, 0) % TRIO_NODES;
    trio_isolate(trio, late, true);
    cr_assert_eq(revoke_key(ACCESS_ROLE_VIEWER), TORC_OK);
    cr_assert_eq(version_on(late), 5);
    trio_lose(trio, WIRE_TYPE_CONSENSUS);
    trio_isolate(trio, late, false);
    trio_run(trio, 1500);
    cr_assert_eq(version_on(late), 6);
    check_all_types(late, &callers[ACCESS_ROLE_VIEWER], ACCESS_ROLE_NONE);
}

/* The placement group has the record in its state. Another first map would drop it, and is refused. */
Test(node_access, the_record_outlives_all_processes)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        store_kv_flush(trio_kv(trio, id));
        trio_kill(trio, id);
    }
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        trio_start(trio, id);
    cr_assert(trio_run_until_serving(trio, 10000));
    cr_assert_eq(revoke_key(ACCESS_ROLE_READER), TORC_OK);
    cr_assert(version_on(1) == 6 && shard_node_access(trio_node(trio, 1))->key_count == 4);
    trio_retire(trio, 1);
    trio_run(trio, 20);
    cr_assert(!trio_is_retired(trio, 1) && trio_result(trio)->status == TORC_EXISTS);
}

/* A new replica of the placement group gets the record with its snapshot, and can change it. */
Test(node_access, a_snapshot_has_the_record)
{
    uint32_t node = 1 + trio_leader(trio, 0) % TRIO_NODES;
    uint64_t old = cluster_map_replica_on(&trio_newest_map(trio)->groups[0], node)->id;
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = &old;
    replace.nodes = &node;
    replace.n_replicas = replace.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    trio_change(trio, &place);
    trio_run(trio, 15000);
    const struct cluster_map_replica *now =
        cluster_map_replica_on(&trio_newest_map(trio)->groups[0], node);
    cr_assert(now != NULL && now->id != old && now->voter);
    trio_lose(trio, WIRE_TYPE_ACCESS);
    cr_assert_eq(revoke_key(ACCESS_ROLE_READER), TORC_OK);
    trio_run(trio, 500);
    cr_assert(version_on(node) == 6 && shard_node_access(trio_node(trio, node))->key_count == 4);
}

/* A node lists the callers that it would refuse if it checked keys. */
Test(node_access, callers_without_a_known_key_are_listed)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    for (size_t i = 0; i < 3; i++) { /* No key, an unknown one, and one of the record. */
        if (i > 0)
            hello.key = (ProtobufCBinaryData){ACCESS_KEY_SIZE, callers[i - 1].key};
        cr_assert_not_null(trio_hello(trio, 1, &hello));
        cr_assert_eq(give(1, 0, WIRE_TYPE_ACCESS_REQUEST, base_bytes_text("\x10\x01\x18\x01")),
                     TORC_OK);
        trio_run(trio, 2);
        struct base_bytes body = trio_take_message(trio)->body;
        Torc__Wire__AccessReply *reply =
            torc__wire__access_reply__unpack(NULL, body.size, body.data);
        cr_assert_eq(reply->n_keyless, i < 2);
        cr_assert(i == 2 || reply->keyless[0]->key.len == i * ACCESS_KEY_SIZE);
        torc__wire__access_reply__free_unpacked(reply, NULL);
    }
}

static void take_random_step(struct base_prng *prng)
{
    static const enum wire_type losses[] = {0, 0, WIRE_TYPE_ACCESS, WIRE_TYPE_ACCESS_REQUEST,
                                            WIRE_TYPE_MAP};
    uint32_t id = (uint32_t)base_prng_range(prng, 1, TRIO_NODES);
    enum access_role role = (enum access_role)base_prng_range(prng, 1, ACCESS_ROLE_ADMIN);
    trio_lose(trio, losses[base_prng_range(prng, 0, 4)]);
    trio_isolate(trio, id, base_prng_range(prng, 0, 2) == 0);
    (void)(base_prng_range(prng, 0, 1) == 0 ? add_key(role) : revoke_key(role));
    if (base_prng_range(prng, 0, 3) == 0) {
        trio_power_loss(trio, id);
        trio_start(trio, id);
    }
    trio_run(trio, base_prng_range(prng, 0, 600));
    const struct access_key *key =
        access_record_find_key(shard_node_access(trio_node(trio, id)), callers[role].key);
    check_all_types(id, &callers[role], key == NULL ? ACCESS_ROLE_NONE : role);
    trio_run(trio, 5);
    trio_isolate(trio, id, false);
}

/* Keys come and go while nodes lose power, links and messages. Each node keeps the table of roles by its
 * own copy all the time, and in the end all copies are the same. */
Test(node_access, roles_hold_under_faults)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 200; i++)
        take_random_step(&prng);
    trio_lose(trio, 0);
    cr_assert(trio_run_until_serving(trio, 10000));
    trio_run(trio, 2000);
    struct base_builder bytes[TRIO_NODES];
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        bytes[i] = base_builder_empty(base_allocator_system());
        access_record_encode(shard_node_access(trio_node(trio, i + 1)), &bytes[i]);
        cr_assert(base_bytes_equal(base_builder_bytes(&bytes[i]), base_builder_bytes(&bytes[0])));
    }
    for (uint32_t i = 0; i < TRIO_NODES; i++)
        base_builder_fini(&bytes[i]);
    cr_assert_eq(version_on(1), trio_newest_map(trio)->access_version);
    cr_assert_gt(version_on(1), 30);
}
