#include "tests/unit/router/with_shard.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/version.h"
#include "lib/collection/words.h"
#include "router/command/command_int.h"
#include "router/command/keyspace.h"
#include "router/script/script.h"
#include "shard/leader/feed.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/locks/stages.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/router/lone_sequencer.h"
#include "tests/unit/router/small_router.h"
#include "lib/wire/body.h"
#include "lib/wire/statistics.h"

enum { CLIENTS = 4, SILENT_CLIENTS_MAX = 1000, PAGE_SIZE = 128, CREDIT = 1000 };

struct with_shard with_shard;
static struct fixture *const fixture = &with_shard.fixture;
static uint32_t keyspace_events;
static struct base_builder replies[CLIENTS];
static struct base_builder mail; /* For the router: words with type, body and payload. */
static struct shard_feed *feed;
static struct lone_sequencer sequencer;

/* ---- The node ---- */

static void post(enum wire_type type, const ProtobufCMessage *body, struct base_bytes payload)
{
    size_t size = protobuf_c_message_get_packed_size(body);
    uint8_t *at = base_builder_grow(&mail, 1 + COLLECTION_WORD_HEAD_SIZE + size);
    at[0] = (uint8_t)type;
    base_put_le32(at + 1, (uint32_t)size);
    protobuf_c_message_pack(body, at + 1 + COLLECTION_WORD_HEAD_SIZE);
    collection_word_append(&mail, payload);
}

static void relay_post(void *context, uint64_t route, const Torc__Wire__Relay *body,
                       struct base_bytes payload)
{
    (void)context;
    (void)route;
    post(WIRE_TYPE_RELAY, &body->base, payload);
}

static void map_post(void)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, 1 /* node */, 1 /* shard */, FIXTURE_VNODE_BITS);
    map.limits = fixture->config.limits;
    map.feature_level = fixture->level;
    map.keyspace_events = keyspace_events;
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    post(WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

void with_shard_finish_stages(uint64_t abandoned)
{
    uint8_t step[256];
    size_t size = shard_stage_step_write(abandoned, step, sizeof(step));
    while (shard_stage_to_finish(fixture->machine, abandoned) != NULL) {
        fixture_request_encoded(fixture, base_bytes_of(step, size));
        fixture_apply(fixture);
        fixture_write(fixture);
        (void)on_machine_free_garbage(fixture);
    }
}

/* Appends what the feed has to report, and its answer to a SUBSCRIBE unless that is NULL. Returns their number. */
static uint32_t reports_append(const struct wire_request *subscribe, struct base_builder *answers)
{
    struct shard_turn turn = {.allocator = fixture->allocator,
                              .now_ms = base_hlc_to_ms(fixture->stamp)};
    uint32_t count = 0;
    if (subscribe != NULL)
        shard_feed_subscribe(feed, subscribe, 1 /* route */, (struct base_generation){.round = 1},
                             &turn);
    shard_feed_report(feed, &turn);
    if (turn.replies.count > 0 && (subscribe != NULL || !with_shard.loses_reports)) {
        const struct shard_reply *reply = &turn.replies.list[0];
        base_builder_append(answers, base_bytes_of(reply->answers, reply->answers_size));
        count = reply->answer_count;
    }
    shard_replies_free(&turn.replies, fixture->allocator);
    return count;
}

void with_shard_write(struct wire_op op)
{
    struct base_builder answers = base_builder_empty(fixture->allocator);
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    fixture_do_op(fixture, op);
    reply.answer_count = reports_append(NULL, &answers);
    reply.group = reply.leader_node = 1;
    reply.clock = reply.stamp = fixture->stamp;
    struct base_builder overtaken = base_builder_empty(fixture->allocator);
    if (with_shard.reports_overtake) {
        base_builder_append(&overtaken, base_builder_bytes(&mail));
        mail.size = 0;
    }
    if (reply.answer_count > 0)
        post(WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answers));
    base_builder_append(&mail, base_builder_bytes(&overtaken));
    base_builder_fini(&overtaken);
    base_builder_fini(&answers);
}

/* Changes the answer to a LISTEN, which `answers` ends with, as a leader does. */
static void waits_tell(struct base_builder *answers, struct base_bytes bytes)
{
    struct wire_answer answer;
    struct wire_result result;
    cr_assert_eq(wire_answer_read(bytes, &answer), TORC_OK);
    uint8_t *at = answers->data + answers->size - answer.results.size;
    for (size_t cursor = 0; wire_result_next(&answer, &cursor, &result);) {
        result.number = result.kind == WIRE_RESULT_STAT ? with_shard.waited_ms : result.number;
        at += wire_result_write(at, wire_result_size(&result), &result);
    }
}

/* Appends the answer, and a wake for each written collection. Returns their number. */
static uint32_t request_answer(const struct wire_request *request, struct base_builder *answers)
{
    struct shard_outcome outcome;
    uint32_t count = 0;
    struct wire_op first = {0};
    if (wire_op_next(request, &(size_t){0}, &first) && first.type == WIRE_OP_SUBSCRIBE)
        return reports_append(request, answers);
    bool counts = !with_shard.hides_code || !base_key_is_code(first.key);
    with_shard.moved_size += counts ? request->encoded.size : 0;
    shard_outcomes_clear(fixture->outcomes);
    if (wire_request_writes(request)) {
        with_shard.writes += counts;
        if (with_shard.before_write != NULL && counts)
            with_shard.before_write(request);
        fixture_request_encoded(fixture, request->encoded);
        fixture_apply(fixture);
        fixture_write(fixture);
        count = reports_append(NULL, answers);
    } else {
        bool is_stale = with_shard.follower != NULL && (request->flags & WIRE_REQUEST_STALE) != 0;
        const struct fixture *state = is_stale ? with_shard.follower : fixture;
        with_shard.reads += counts;
        cr_assert_eq(
            shard_machine_read(state->machine, request, state->stamp, NULL, fixture->outcomes),
            TORC_OK);
    }
    for (size_t cursor = 0; shard_outcomes_next(fixture->outcomes, &cursor, &outcome); count++) {
        if (outcome.kind == SHARD_ANSWERED) {
            base_builder_append(answers, outcome.answer);
            with_shard.moved_size += counts ? outcome.answer.size : 0;
            if (first.type == WIRE_OP_LISTEN)
                waits_tell(answers, outcome.answer);
            /* The answer names the fixture's group, which the router knows as group 1. */
            if (first.type == WIRE_OP_COUNT && first.flags == WIRE_OP_TELL_EXPIRED)
                base_put_le32(
                    answers->data + answers->size - WIRE_TOLD_LONG_SIZE + WIRE_TOLD_GROUP_AT, 1);
            continue;
        }
        uint8_t *at = base_builder_grow(answers, WIRE_ANSWER_HEADER_SIZE);
        wire_answer_end(at,
                        wire_answer_begin(at, WIRE_ANSWER_HEADER_SIZE, WIRE_WAKE, 0,
                                          with_shard.waited_ms,
                                          with_shard.loses_wakes ? 0 : outcome.number),
                        0);
    }
    return count;
}

static void requests_take(const Torc__Wire__Request *message, struct base_bytes rest)
{
    struct base_builder answers = base_builder_empty(fixture->allocator);
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    struct wire_request request;
    for (uint32_t i = 0; i < message->request_count; i++) {
        cr_assert_eq(wire_request_read(rest, &fixture->config.limits, &request), TORC_OK);
        reply.answer_count += request_answer(&request, &answers);
        if (!with_shard.holds_steps)
            with_shard_finish_stages(0);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    reply.group = reply.leader_node = 1;
    reply.clock = reply.stamp = fixture->stamp;
    reply.credit = message->sequence + CREDIT;
    if (with_shard.lacks_time)
        reply.no_time = "the clocks disagree";
    post(WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&answers));
    base_builder_fini(&answers);
}

static void message_take(const struct router_message *message)
{
    struct wire_arena *arena = wire_arena_new(fixture->allocator, 1 << 20);
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    const ProtobufCMessage *body;
    cr_assert_eq(
        wire_body_read(arena, &(struct wire_envelope){message->type, .body = message->body}, &body),
        TORC_OK);
    if (message->type == WIRE_TYPE_MAP_REQUEST) {
        map_post();
    } else if (message->type == WIRE_TYPE_HELLO) {
        welcome.group = welcome.leader_node = 1;
        welcome.clock = welcome.stamp = fixture->stamp;
        welcome.credit = ((const Torc__Wire__Hello *)body)->sequence + CREDIT;
        post(WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    } else if (message->type == WIRE_TYPE_REQUEST) {
        requests_take((const Torc__Wire__Request *)body, message->payload);
    } else if (message->type == WIRE_TYPE_RELAY) {
        lone_sequencer_receive(&sequencer, 1 /* route */, message->body, message->payload,
                               base_hlc_to_ms(fixture->stamp));
    }
    wire_arena_free(arena);
}

/* ---- The router ---- */

static uint64_t now_us(void)
{
    return base_hlc_to_ms(fixture->stamp) * 1000;
}

bool with_shard_turn(void)
{
    struct wire_envelope envelope = {
        .cluster = {{7}}, .storage = {{1}}, .node = 1, .incarnation = 1};
    struct router_ready ready;
    bool is_written[CLIENTS] = {false}, is_due = false;
    router_turn(with_shard.router, now_us(), now_us() + (uint64_t)with_shard.wall_ahead_ms * 1000);
    for (size_t at = 0; at < mail.size && !with_shard.holds_answers;) {
        envelope.type = (enum wire_type)mail.data[at++];
        (void)collection_word_next(base_builder_bytes(&mail), &at, &envelope.body);
        (void)collection_word_next(base_builder_bytes(&mail), &at, &envelope.payload);
        router_receive(with_shard.router, &envelope);
    }
    if (!with_shard.holds_answers)
        mail.size = 0;
    router_ready(with_shard.router, &ready);
    router_check(with_shard.router);
    with_shard.turns++;
    with_shard.rounds += ready.message_count > 0;
    for (size_t i = 0; i < ready.message_count; i++)
        message_take(&ready.messages[i]);
    for (const struct router_action *action = ready.actions;
         action < ready.actions + ready.action_count; action++) {
        for (size_t i = 0; action->type == ROUTER_WRITE && i < action->bytes.size; i++) {
            uint8_t byte = action->bytes.data[i];
            if (byte != '\r')
                *base_builder_grow(&replies[action->connection], 1) = byte == '\n' ? '|' : byte;
        }
        if (action->type == ROUTER_WRITE)
            is_written[action->connection] = true;
    }
    for (uint32_t i = 0; i < CLIENTS; i++)
        is_due |= is_written[i] && router_connection_written(with_shard.router, i);
    return is_due || (mail.size > 0 && !with_shard.holds_answers) || ready.wake_at_us <= now_us();
}

void with_shard_wait(uint64_t ms)
{
    fixture_sleep(fixture, ms);
    for (int turns = 0; with_shard_turn(); turns++)
        cr_assert_lt(turns, 1000);
}

void with_shard_wait_days(uint64_t days)
{
    with_shard_wait(days * 24 * 3600 * 1000);
    fixture_do_op(fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
}

void with_shard_drop_scripts(void)
{
    router_scripts_flush(with_shard.router->command_state->scripts);
}

void with_shard_send(size_t client, const char *lines)
{
    with_shard.reads = with_shard.writes = with_shard.rounds = with_shard.turns = 0;
    with_shard.moved_size = 0;
    for (const char *at = lines; *at != '\0'; at++)
        router_connection_bytes(with_shard.router, (uint32_t)client,
                                base_bytes_of(*at == '|' ? "\n" : at, 1));
}

const char *with_shard_replies(size_t client)
{
    struct base_builder *got = &replies[client];
    with_shard.reply_size = got->size;
    *base_builder_grow(got, 1) = 0;
    got->size = 0;
    return (const char *)got->data;
}

const char *with_shard_ask(size_t client, const char *lines)
{
    with_shard_send(client, lines);
    with_shard_wait(0);
    return with_shard_replies(client);
}

void with_shard_expect(size_t client, const char *lines, const char *reply)
{
    const char *got = with_shard_ask(client, lines), *dots = strstr(reply, "...");
    cr_assert_eq(strncmp(got, reply, dots != NULL ? (size_t)(dots - reply) : strlen(got) + 1), 0,
                 "to %s: %s", lines, got);
}

void with_shard_add_silent_client(const char *lines)
{
    uint32_t client = small_open(with_shard.router);
    with_shard_send(client, "CLIENT REPLY OFF|");
    with_shard_send(client, lines);
    with_shard_wait(0);
}

static void router_start(const struct router_config *config)
{
    sequencer =
        (struct lone_sequencer){.relay = {.allocator = fixture->allocator, .send = relay_post}};
    lone_sequencer_init(&sequencer, 1 /* incarnation */);
    with_shard.router = router_new(fixture->allocator, config, now_us());
    mail.size = 0;
    for (uint32_t i = 0; i < CLIENTS; i++) {
        cr_assert_eq(small_open(with_shard.router), i);
        replies[i].size = 0;
    }
    with_shard_wait(0);
}

void with_shard_restart(void)
{
    struct router_config config = *router_config_of(with_shard.router);
    config.courier.client.low++;
    router_free(with_shard.router);
    lone_sequencer_fini(&sequencer);
    router_start(&config);
}

/* `limits` NULL: those of on_machine_init. */
static void begin_with(uint32_t level, const struct wire_limits *limits)
{
    struct router_config config = small_config();
    config.page_size = PAGE_SIZE;
    config.clients_max = CLIENTS + SILENT_CLIENTS_MAX;
    config.client_output_pause = config.client_output_max = 1 << 19;
    config.clients_size_max = 64 << 20;
    config.long_timeout_ms = WITH_SHARD_LONG_TIMEOUT_MS;
    config.long_key_count = 4;
    config.part_size = 512;
    config.cache_size_max = WITH_SHARD_CACHE_SIZE;
    config.tracked_keys_max = WITH_SHARD_TRACKED_MAX;
    on_machine_init(fixture, PAGE_SIZE);
    fixture->level = level;
    if (limits != NULL) {
        fixture->config.limits = *limits;
        fixture_reopen(fixture);
    }
    feed = shard_feed_new(fixture->allocator, fixture->machine, 1 /* group */);
    mail = base_builder_empty(fixture->allocator);
    for (uint32_t i = 0; i < CLIENTS; i++)
        replies[i] = mail;
    router_start(&config);
}

void with_shard_begin(void)
{
    begin_with(TORC_LEVEL_MAX, NULL /* limits */);
}

void with_shard_begin_long(void)
{
    with_shard_begin();
    with_shard.hides_code = true;
}

void with_shard_begin_short(void)
{
    with_shard_begin_long();
    with_shard.router->config.long_key_count = with_shard.router->config.part_size = 0;
}

void with_shard_begin_previous_release(void)
{
    begin_with(TORC_LEVEL_SERVED, NULL /* limits */);
}

void with_shard_begin_events(const char *classes)
{
    cr_assert(router_keyspace_read(base_bytes_text(classes), &keyspace_events));
    with_shard_begin();
}

void with_shard_begin_reported_events(const char *classes)
{
    cr_assert(router_keyspace_read(base_bytes_text(classes), &keyspace_events));
    with_shard_begin_previous_release();
}

void with_shard_begin_receipts(const char *classes)
{
    with_shard_begin_events(classes);
    with_shard.router->config.pop_receipts = true;
}

void with_shard_begin_ranges(uint32_t whole_size_max)
{
    with_shard_begin();
    with_shard.hides_code = true;
    with_shard.router->config.whole_size_max = whole_size_max;
}

void with_shard_begin_long_strings(void)
{
    begin_with(TORC_LEVEL_MAX, &(struct wire_limits){4096, WIRE_VALUE_SIZE_DEFAULT, 9 << 20});
    with_shard.hides_code = true;
}

void with_shard_reopen(void)
{
    shard_feed_free(feed);
    fixture_reopen(fixture);
    feed = shard_feed_new(fixture->allocator, fixture->machine, 1 /* group */);
    with_shard_restart();
}

void with_shard_end(void)
{
    router_free(with_shard.router);
    lone_sequencer_fini(&sequencer);
    shard_feed_free(feed);
    fixture_do_op(fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
    (void)on_machine_free_garbage(fixture);
    cr_assert_eq(fixture_space_count(fixture, SHARD_PAGE_SPACE), 0);
    for (size_t i = 0; i < CLIENTS; i++)
        base_builder_fini(&replies[i]);
    base_builder_fini(&mail);
    fixture_fini(fixture);
}
