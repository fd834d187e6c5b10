/*
 * A whole router with users. The test plays the only node, so it can delay and lose answers, and it owns the clock.
 */
#include "router/acl/user.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/access/change.h"
#include "lib/access/codec.h"
#include "lib/base/version.h"
#include "router/command/users/users.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/router/small_router.h"

enum { CLIENTS = 4, TEXT_SIZE = 4096, MS = 1000 };

static struct world {
    struct counting counting;
    struct router *router;
    uint64_t now_us, map_version;
    struct access_record record; /* The node's. */
    char replies[CLIENTS][TEXT_SIZE];
    bool has_old_map, has_leases, needs_upgrade;
    uint64_t asked_us;        /* The last request for a lease had it. */
    uint64_t unknown_version; /* The last request for keys had it. */
    bool closed[CLIENTS];
    size_t sent[WIRE_TYPE_DENIED + 1]; /* How many messages of each type. */
    Torc__Wire__Place *place;          /* The last one. */
} world;

static void begin(void)
{
    struct router_config config = small_config();
    config.courier.fetches_users = true;
    world.now_us = 1;
    world.router = router_new(counting_init(&world.counting), &config, world.now_us);
    access_record_init(&world.record, base_allocator_system());
}

static void end(void)
{
    router_free(world.router);
    counting_fini(&world.counting);
    access_record_fini(&world.record);
    torc__wire__place__free_unpacked(world.place, NULL);
}

TestSuite(router_users, .init = begin, .fini = end);

static void lease_note(const struct router_message *message)
{
    if (message->type == WIRE_TYPE_ACCESS_REQUEST) {
        Torc__Wire__AccessRequest *request =
            torc__wire__access_request__unpack(NULL, message->body.size, message->body.data);
        world.asked_us = request->asked_us != 0 ? request->asked_us : world.asked_us;
        torc__wire__access_request__free_unpacked(request, NULL);
    } else if (message->type == WIRE_TYPE_REQUEST) {
        Torc__Wire__Request *request =
            torc__wire__request__unpack(NULL, message->body.size, message->body.data);
        world.unknown_version = request->unknown_access_version;
        torc__wire__request__free_unpacked(request, NULL);
    }
}

/* Ends the turn, and begins the next one so much later. */
static void turn(uint64_t time_us)
{
    struct router_ready ready;
    router_ready(world.router, &ready);
    router_check(world.router);
    for (size_t i = 0; i < ready.message_count; i++) {
        const struct router_message *message = &ready.messages[i];
        world.sent[message->type]++;
        lease_note(message);
        if (message->type == WIRE_TYPE_PLACE) {
            torc__wire__place__free_unpacked(world.place, NULL);
            world.place = torc__wire__place__unpack(NULL, message->body.size, message->body.data);
        }
    }
    for (size_t i = 0; i < ready.action_count; i++) {
        struct router_action action = ready.actions[i];
        char *text = world.replies[action.connection];
        world.closed[action.connection] |= action.type == ROUTER_CLOSE;
        if (action.type != ROUTER_WRITE)
            continue;
        snprintf(text + strlen(text), TEXT_SIZE - strlen(text), "%.*s", (int)action.bytes.size,
                 (const char *)action.bytes.data);
        (void)router_connection_written(world.router, action.connection);
    }
    world.now_us += time_us;
    router_turn(world.router, world.now_us, 0);
}

static void pass(unsigned ms)
{
    for (unsigned i = 0; i < ms; i++)
        turn(MS);
}

static void say(uint32_t client, const char *lines)
{
    small_send(world.router, client, lines);
    turn(0);
}

/* The replies since the last call must begin so. "" stands for none. */
static void expect(uint32_t client, const char *beginning)
{
    char *text = world.replies[client];
    cr_assert(strncmp(text, beginning, strlen(beginning)) == 0 && (*beginning != 0 || *text == 0),
              "got '%s', expected '%s'", text, beginning);
    text[0] = '\0';
}

/* ---- The node ---- */

static void receive(enum wire_type type, const ProtobufCMessage *body, struct base_bytes payload)
{
    uint8_t packed[TEXT_SIZE];
    cr_assert_leq(protobuf_c_message_get_packed_size(body), sizeof(packed));
    const struct wire_envelope envelope = {
        .type = type,
        .cluster = {{7}},
        .storage = {{1}},
        .node = 1,
        .incarnation = 1,
        .body = base_bytes_of(packed, protobuf_c_message_pack(body, packed)),
        .payload = payload};
    router_receive(world.router, &envelope);
    turn(0);
}

static void send_map(void)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, 1 /* nodes */, 1 /* shards */, 1 /* vnode bits */);
    map.feature_level = world.needs_upgrade ? TORC_LEVEL_SERVED - 1
                        : world.has_leases  ? TORC_LEVEL_MAX
                                            : TORC_LEVEL_SERVED;
    map.access_version = world.has_old_map ? 0 : world.record.version;
    reply.access_version = world.record.version;
    map.version = reply.version = ++world.map_version;
    reply.map = simple_map_message(&map);
    receive(WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

static void send_record(const struct access_record *record)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    Torc__Wire__AccessReply reply = TORC__WIRE__ACCESS_REPLY__INIT;
    reply.version = record->version;
    access_record_encode(record, &bytes);
    receive(WIRE_TYPE_ACCESS, &reply.base, base_builder_bytes(&bytes));
    base_builder_fini(&bytes);
}

/* As another router would. */
static void store(const char *name, const char *text)
{
    Torc__Wire__AccessUser user =
        access_user_message(&(struct access_user){base_bytes_text(name), base_bytes_text(text)});
    Torc__Wire__AccessUser *list = &user;
    Torc__Wire__ChangeAccess change = TORC__WIRE__CHANGE_ACCESS__INIT;
    const char *why;
    change.version = world.record.version;
    change.set_users = &list;
    change.n_set_users = 1;
    cr_assert_eq(access_change_apply(&world.record, &change, &why), TORC_OK);
}

static enum torc_status apply_place(void)
{
    const char *why;
    return access_change_apply(&world.record, world.place->change_access, &why);
}

static void answer_place(void)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = world.place->id;
    result.status = apply_place();
    receive(WIRE_TYPE_RESULT, &result.base, base_bytes_of(NULL, 0));
    send_record(&world.record);
}

static void start(void)
{
    send_map();
    if (world.record.version > 0)
        send_record(&world.record);
}

/* ---- A router that starts ---- */

Test(router_users, without_a_record_no_message_asks_for_one)
{
    uint32_t client = small_open(world.router);
    say(client, "SET a b\r\nCONFIG SET slowlog-max-len 1\r\n");
    start();
    pass(500);
    cr_assert_eq(world.sent[WIRE_TYPE_ACCESS_REQUEST] + world.sent[WIRE_TYPE_PLACE], 0);
    cr_assert_eq(router_courier_inflight(router_courier(world.router)), 1);
    pass(501);
    cr_assert_not_null(strstr(world.replies[client], "\r\n+OK\r\n"));
}

/* The role of the router's key changes while the router runs, and then the cluster gets a password. */
Test(router_users, a_router_that_may_not_read_newer_users_serves_nobody)
{
    Torc__Wire__Result denial = TORC__WIRE__RESULT__INIT;
    denial.status = TORC_DENIED;
    start();
    uint32_t client = small_open(world.router);
    store("default", "off");
    send_map();
    receive(WIRE_TYPE_DENIED, &denial.base, base_bytes_of(NULL, 0));
    say(client, "GET a\r\n");
    expect(client, "-LOADING the access key");
    send_record(&world.record);
    client = small_open(world.router);
    say(client, "GET a\r\n");
    expect(client, "-NOAUTH");
}

Test(router_users, the_slow_log_hides_the_secrets_of_refused_parameters)
{
    start();
    uint32_t client = small_open(world.router);
    say(client, "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 8\r\nCONFIG SET masterauth "
                "secret\r\n");
    world.replies[client][0] = '\0';
    say(client, "SLOWLOG GET\r\n");
    cr_assert_not_null(strstr(world.replies[client], "masterauth\r\n$10\r\n(redacted)"), "%s",
                       world.replies[client]);
}

Test(router_users, without_a_map_nobody_administers)
{
    uint32_t client = small_open(world.router);
    say(client, "PING\r\nEVAL \"return redis.call('slowlog', 'len')\" 0\r\n");
    pass(5);
    expect(client, "+PONG\r\n-LOADING");
    say(client, "CLIENT LIST\r\nAUTH a\r\nPUBLISH a b\r\nHELLO 2\r\n");
    pass(990);
    expect(client, "");
    pass(50);
    const char *at = world.replies[client];
    for (int i = 0; i < 3; i++, at = strchr(at, '\n') + 1)
        cr_assert_eq(strncmp(at, "-LOADING", strlen("-LOADING")), 0, "%s", at);
    cr_assert_eq(at[0], '*');
}

Test(router_users, commands_from_before_the_users_were_known_reach_no_node)
{
    uint32_t clients[CLIENTS];
    for (size_t i = 0; i < CLIENTS; i++)
        clients[i] = small_open(world.router);
    say(clients[0], "SET a b\r\nMSET c d e f\r\n");
    say(clients[1], "FLUSHALL\r\nGET a\r\n");
    say(clients[2], "EVAL \"while true do end\" 0\r\n");
    say(clients[3], "AUTH u x\r\nACL WHOAMI\r\n");
    store("default", "off");
    store("u", "on nopass +acl");
    send_map();
    cr_assert_null(router_courier_map(router_courier(world.router)));
    send_record(&world.record);
    pass(10);
    cr_assert_not_null(router_courier_map(router_courier(world.router)));
    cr_assert_eq(router_courier_inflight(router_courier(world.router)), 0);
    cr_assert_not_null(strstr(world.replies[clients[1]], "\r\n-NOAUTH"));
    for (size_t i = 0; i < 3; i++)
        expect(clients[i], "-LOADING");
    expect(clients[3], "+OK\r\n$1\r\nu\r\n");
}

Test(router_users, a_map_from_before_the_users_opens_nothing)
{
    uint32_t client = small_open(world.router);
    store("default", "off");
    world.has_old_map = true;
    send_map();
    say(client, "ACL USERS\r\n");
    expect(client, "");
    send_record(&world.record);
    expect(client, "-NOAUTH");
}

Test(router_users, an_older_record_is_never_taken)
{
    const struct access_record older = {.version = 1};
    store("u", "on");
    store("default", "off");
    start();
    send_record(&older);
    uint32_t client = small_open(world.router);
    say(client, "PING\r\n");
    expect(client, "-NOAUTH");
}

/* ---- Logins ---- */

Test(router_users, a_failure_pauses_and_a_stranger_has_ten_seconds)
{
    store("default", "off");
    store("u", "on nopass +ping");
    start();
    uint32_t stranger = small_open(world.router), user = small_open(world.router);
    say(user, "AUTH v x\r\nAUTH u x\r\n");
    cr_assert_null(strstr(world.replies[user], "+OK"));
    expect(user, "-WRONGPASS");
    pass(99);
    expect(user, "");
    pass(2);
    expect(user, "+OK\r\n");
    pass(9800);
    say(stranger, "RESET\r\n");
    cr_assert_not(world.closed[stranger]);
    pass(200);
    cr_assert(world.closed[stranger] && !world.closed[user]);
}

Test(router_users, a_new_user_of_the_same_name_is_another_user)
{
    store("u", "born=1 on nopass +ping");
    start();
    uint32_t client = small_open(world.router);
    say(client, "AUTH u x\r\n");
    store("u", "born=1 off +ping");
    send_record(&world.record);
    cr_assert_not(world.closed[client]);
    store("u", "born=4 on nopass +ping");
    send_record(&world.record);
    cr_assert(world.closed[client]);
}

/* ---- Changes ---- */

static void expect_stored(const char *name, const char *text)
{
    const struct access_user *user = access_record_find_user(&world.record, base_bytes_text(name));
    cr_assert(user != NULL && base_bytes_equal(user->rules, base_bytes_text(text)));
}

Test(router_users, a_monitor_is_closed_when_its_user_loses_the_command)
{
    store("u", "born=1 on nopass +monitor +get");
    start();
    uint32_t monitor = small_open(world.router), other = small_open(world.router);
    say(other, "AUTH u x\r\n");
    say(monitor, "AUTH u x\r\nMONITOR\r\n");
    pass(10);
    expect(monitor, "+OK\r\n+OK\r\n");
    store("u", "born=1 on nopass +monitor");
    start();
    cr_assert_not(world.closed[monitor]);
    store("u", "born=1 on nopass +get");
    start();
    cr_assert(world.closed[monitor] && !world.closed[other]);
}

Test(router_users, a_change_starts_again_from_a_newer_record)
{
    start();
    uint32_t client = small_open(world.router);
    say(client, "ACL SETUSER u +get\r\nACL USERS\r\n");
    store("u", "born=1 on +set");
    answer_place();
    expect(client, "");
    answer_place();
    expect(client, "+OK\r\n*2\r\n");
    expect_stored("u", "born=1 on resetchannels -@all +set +get");
}

Test(router_users, a_change_whose_answer_is_lost_is_made_once)
{
    start();
    uint32_t client = small_open(world.router);
    say(client, "ACL SETUSER u (+get)\r\n");
    cr_assert_eq(apply_place(), TORC_OK);
    send_record(&world.record);
    pass(301);
    answer_place();
    expect(client, "+OK");
    expect_stored("u", "born=1 off resetchannels -@all (resetchannels -@all +get)");

    say(client, "ACL SETUSER u on\r\n");
    cr_assert_eq(apply_place(), TORC_OK);
    store("u", "born=1 off");
    pass(301);
    answer_place();
    expect(client, "-UNKNOWN");
    expect_stored("u", "born=1 off");
}

Test(router_users, a_change_without_an_answer_has_an_unknown_outcome)
{
    start();
    uint32_t client = small_open(world.router), gone = small_open(world.router);
    say(client, "ACL DELUSER u\r\n");
    say(gone, "CONFIG SET requirepass x\r\n");
    router_connection_closed(world.router, gone);
    pass(1001);
    expect(client, "-UNKNOWN");
    say(client, "ACL SETUSER u\r\n"); /* The router is freed with it. */
}

/* A stalled router must not let a client undo the loss of its own rights. */
Test(router_users, a_change_ends_when_its_client_loses_the_right)
{
    store("u", "born=1 on nopass +acl");
    start();
    uint32_t client = small_open(world.router);
    say(client, "AUTH u x\r\n");
    expect(client, "+OK");
    say(client, "ACL SETUSER u +@all\r\n");
    store("u", "born=1 on nopass +get");
    answer_place();
    expect(client, "-NOPERM");
    cr_assert_eq(world.sent[WIRE_TYPE_PLACE], 1);
}

Test(router_users, a_blocked_client_is_closed_when_its_user_loses_the_key)
{
    store("u", "born=1 on nopass ~* +@all");
    start();
    uint32_t loser = small_open(world.router), other = small_open(world.router);
    say(loser, "AUTH u x\r\nBLPOP a b 0\r\n");
    say(other, "AUTH u x\r\nBLPOP a 0\r\n");
    store("u", "born=1 on nopass ~a +@all");
    send_record(&world.record);
    cr_assert(world.closed[loser] && !world.closed[other]);
}

Test(router_users, the_previous_level_stores_no_limit_on_databases)
{
    start();
    uint32_t client = small_open(world.router);
    say(client, "ACL SETUSER u db=1\r\n");
    cr_assert_not_null(strstr(world.replies[client], "needs level 24 for rules on databases"));
    expect(client, "-ERR");
    cr_assert_eq(world.sent[WIRE_TYPE_PLACE], 0);
    say(client, "ACL SETUSER u alldbs +get\r\n");
    answer_place();
    expect(client, "+OK");
    expect_stored("u", "born=1 off resetchannels -@all +get");
}

/* ---- Leases ---- */

#define HASH_OF_X "#2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"

static void grant(void)
{
    Torc__Wire__AccessReply reply = TORC__WIRE__ACCESS_REPLY__INIT;
    reply.version = world.record.version;
    reply.granted_us = world.asked_us;
    receive(WIRE_TYPE_ACCESS, &reply.base, base_bytes_of(NULL, 0));
}

static void welcome(void)
{
    Torc__Wire__Welcome body = TORC__WIRE__WELCOME__INIT;
    body.group = body.leader_node = 1;
    body.clock = body.stamp = UINT64_C(1) << 60;
    body.credit = 1000;
    body.request_time_max_ms = 60000;
    receive(WIRE_TYPE_WELCOME, &body.base, base_bytes_of(NULL, 0));
}

static uint32_t log_in(const char *line)
{
    uint32_t client = small_open(world.router);
    say(client, line);
    expect(client, "+OK");
    return client;
}

static void start_with_leases(void)
{
    world.has_leases = true;
    start();
    turn(0);
}

Test(router_users, a_login_without_a_lease_ends_with_its_password)
{
    store("u", "born=1 on " HASH_OF_X " +ping");
    store("v", "born=2 on " HASH_OF_X " +ping");
    start_with_leases();
    uint32_t open = small_open(world.router);
    say(open, "PING\r\n");
    pass(990);
    expect(open, "");
    pass(20);
    expect(open, "+PONG");
    uint32_t loser = log_in("AUTH u x\r\n"), other = log_in("AUTH v x\r\n");
    store("u", "born=1 on +ping");
    store("v", "born=2 on " HASH_OF_X " +ping +get");
    store("default", "on " HASH_OF_X " ~* +@all");
    send_record(&world.record);
    cr_assert(world.closed[open] && world.closed[loser] && !world.closed[other]);
}

Test(router_users, a_lease_confirms_earlier_logins_and_its_loss_makes_nobody_wait)
{
    store("u", "born=1 on " HASH_OF_X " +ping");
    start_with_leases();
    pass(1100);
    uint32_t early = log_in("AUTH u x\r\n");
    grant();
    pass(2100);
    uint32_t late = log_in("AUTH u x\r\n");
    store("u", "born=1 on +ping");
    send_record(&world.record);
    cr_assert(!world.closed[early] && world.closed[late]);
}

Test(router_users, a_stalled_router_asks_before_it_runs_a_command)
{
    store("u", "born=1 on nopass +ping");
    start_with_leases();
    grant();
    uint32_t client = log_in("AUTH u x\r\n");
    turn(UINT64_C(2000) * MS);
    store("u", "born=1 on nopass");
    say(client, "PING\r\n");
    send_record(&world.record);
    expect(client, "");
    grant();
    expect(client, "-NOPERM");
}

Test(router_users, a_router_that_returns_waits_for_the_record_that_it_has_missed)
{
    store("u", "born=1 on nopass +ping");
    start_with_leases();
    pass(1100);
    uint32_t client = log_in("AUTH u x\r\n");
    store("u", "born=1 on nopass");
    send_map();
    say(client, "PING\r\n");
    send_record(&world.record);
    grant();
    expect(client, "-NOPERM");
}

/* The write waits in a router that is cut off. It must not run when the nodes can be reached again. */
Test(router_users, nodes_are_to_refuse_a_write_that_was_admitted_too_late)
{
    store("u", "born=1 on nopass ~* +set");
    start_with_leases();
    pass(1100);
    uint32_t client = log_in("AUTH u x\r\n");
    say(client, "SET a b\r\n");
    store("u", "born=1 on nopass ~* +get");
    send_record(&world.record);
    grant();
    welcome();
    cr_assert(world.closed[client]);
    cr_assert_eq(world.unknown_version, world.record.version);
    pass(1100);
    say(small_open(world.router), "GET a\r\n");
    welcome();
    cr_assert_eq(world.unknown_version, 0);
}

/* ---- Old passwords ---- */

Test(router_users, the_report_names_the_clients_with_an_old_password)
{
    store("shop", "on >old ~* +@all");
    start();
    uint32_t early = small_open(world.router), late = small_open(world.router);
    say(early, "AUTH shop old\r\n");
    cr_assert_eq(router_logins_report(world.router)->connections, 0);
    store("shop", "on >old >new ~* +@all");
    start();
    say(late, "AUTH shop new\r\n");
    const Torc__Wire__OldLogins *report = router_logins_report(world.router);
    cr_assert(report->connections == 1 && report->users_version == world.record.version);
    cr_assert(strncmp(report->names, "shop@", 5) == 0 && report->last_name[0] == '\0');
    say(late, "AUTH shop old\r\nAUTH shop new\r\n");
    say(early, "AUTH shop new\r\n");
    pass(3);
    report = router_logins_report(world.router);
    cr_assert(report->connections == 0 && report->last_name[0] != '\0' && report->last_age_ms == 3);
}

/* ---- A cluster that needs `torc-admin upgrade` ---- */

#define NEEDS_UPGRADE "-LOADING " ROUTER_NEEDS_UPGRADE "\r\n"

/* Each of these waits for the first map in another way. */
Test(router_users, an_old_map_ends_every_wait_at_once)
{
    static const char *const lines[] = {
        "GET k\n",     "HELLO 3 AUTH a b\n",   "DBSIZE\n",
        "WATCH k\n",   "SUBSCRIBE c\n",        "BLPOP l 0\n",
        "FCALL f 0\n", "RENAME a b\n",         "ACL SETUSER u\n",
        "TIME\n",      "CLIENT TRACKING on\n", "EVAL \"return redis.call('get', 'k')\" 0\n"};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        uint32_t client = small_open(world.router);
        say(client, lines[i]);
        expect(client, "");
        world.needs_upgrade = true;
        send_map();
        pass(3);
        cr_expect_str_eq(world.replies[client], NEEDS_UPGRADE, "%s", lines[i]);
        cr_assert_eq(world.sent[WIRE_TYPE_HELLO] + world.sent[WIRE_TYPE_REQUEST], 0);
        end();
        world = (struct world){0};
        begin();
    }
}

Test(router_users, an_old_cluster_lets_nobody_in_until_it_is_raised)
{
    static const char *const lines[] = {"PING\n",          "INFO\n",        "AUTH secret\n",
                                        "HELLO 3\n",       "CLIENT LIST\n", "PUBLISH c m\n",
                                        "EVAL return 0\n", "SET k v\n",     "WATCH k\n"};
    uint32_t client = small_open(world.router);
    store("default",
          "on #2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b ~* &* +@all");
    world.needs_upgrade = true;
    send_map();
    send_record(&world.record);
    pass(2000);
    cr_assert_geq(world.sent[WIRE_TYPE_MAP_REQUEST], 10);
    cr_assert_str_eq(router_courier_trouble(router_courier(world.router)), ROUTER_NEEDS_UPGRADE);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        say(client, lines[i]);
        turn(0);
        expect(client, NEEDS_UPGRADE);
    }
    world.needs_upgrade = false;
    send_map();
    pass(2);
    cr_assert_null(router_courier_trouble(router_courier(world.router)));
    say(client, "PING\nAUTH secret\nPING\n");
    pass(200);
    expect(client, "-NOAUTH Authentication required.\r\n+OK\r\n+PONG\r\n");
}

/* Otherwise the rest of a pipeline would run in database 0, and outside of its transaction. */
Test(router_users, select_and_multi_take_effect_before_the_level_is_raised)
{
    uint32_t client = small_open(world.router);
    world.needs_upgrade = true;
    send_map();
    say(client, "SELECT 3\nMULTI\nSET a 1\n");
    expect(client, "+OK\r\n+OK\r\n" NEEDS_UPGRADE);
    world.needs_upgrade = false;
    send_map();
    say(client, "SET b 1\nEXEC\n");
    expect(client, "+QUEUED\r\n-EXECABORT");
    cr_assert_eq(router_connection_at(world.router, client)->database, 3);
}
