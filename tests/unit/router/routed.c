#include "tests/unit/router/routed.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/version.h"
#include "tests/lib/trio_map.h"
#include "tests/unit/router/small_router.h"

#define ADDRESS_PREFIX "tcp://127.0.0.1:700" /* The node's id follows. */

enum { OUTPUT_SIZE = 16 << 10 };

struct routed routed;

static struct {
    struct counting counting;
    struct base_builder requests, replies; /* Whole messages, each behind its size. */
    uint64_t number;
    char outputs[ROUTED_CLIENTS][OUTPUT_SIZE], taken[OUTPUT_SIZE];
} own;

/* ---- The network ---- */

static uint8_t *queue_add(struct base_builder *queue, size_t size)
{
    base_put_le32(base_builder_grow(queue, 4), (uint32_t)size);
    return base_builder_grow(queue, size);
}

static bool queue_next(const struct base_builder *queue, size_t *at, struct wire_envelope *ret)
{
    if (*at == queue->size)
        return false;
    struct base_bytes message =
        base_bytes_of(queue->data + *at + 4, base_get_le32(queue->data + *at));
    *at += 4 + message.size;
    cr_assert_eq(wire_envelope_read(message, ret), TORC_OK);
    return true;
}

static void take_reply(void *context, struct base_bytes message)
{
    (void)context;
    memcpy(queue_add(&own.replies, message.size), message.data, message.size);
}

static void count_explained(const struct wire_envelope *envelope)
{
    if (envelope->type == WIRE_TYPE_REPLIES) {
        Torc__Wire__Replies *all =
            torc__wire__replies__unpack(NULL, envelope->body.size, envelope->body.data);
        for (size_t i = 0; i < all->n_parts; i++)
            routed.explained_size += all->parts[i]->waits.len;
        torc__wire__replies__free_unpacked(all, NULL);
    }
    if (envelope->type != WIRE_TYPE_REPLY)
        return;
    Torc__Wire__Reply *reply =
        torc__wire__reply__unpack(NULL, envelope->body.size, envelope->body.data);
    routed.explained_size += reply->waits.len;
    torc__wire__reply__free_unpacked(reply, NULL);
}

static void post(const struct router_message *message)
{
    const char *address = router_courier_peer_address(router_courier(routed.router), message->peer);
    struct wire_envelope envelope = {.type = message->type,
                                     .incarnation = 1,
                                     .to_node = (uint32_t)(address[strlen(ADDRESS_PREFIX)] - '0'),
                                     .to_incarnation = message->incarnation,
                                     .body = message->body,
                                     .payload = message->payload};
    uint8_t older[128];
    if (message->type == WIRE_TYPE_HELLO && routed.hides_explain_ms) {
        Torc__Wire__Hello *hello =
            torc__wire__hello__unpack(NULL, message->body.size, message->body.data);
        hello->explain_ms = 0;
        envelope.body = base_bytes_of(older, torc__wire__hello__pack(hello, older));
        torc__wire__hello__free_unpacked(hello, NULL);
    }
    envelope.number = ++own.number;
    if (message->type == WIRE_TYPE_HELLO || !routed.loses_requests)
        wire_envelope_write(&envelope, queue_add(&own.requests, wire_envelope_size(&envelope)));
}

/* ---- Turns ---- */

static void begin_turn(void)
{
    uint64_t now_us = trio_now_ms(routed.trio) * 1000;
    router_turn(routed.router, now_us, now_us);
}

/* Returns true if the router has more to do. */
static bool end_turn(void)
{
    struct router_ready ready;
    bool again = false;
    router_ready(routed.router, &ready);
    for (size_t i = 0; i < ready.message_count; i++)
        post(&ready.messages[i]);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        if (action->type != ROUTER_WRITE)
            continue;
        char *output = own.outputs[action->connection];
        size_t size = strlen(output);
        cr_assert_lt(size + action->bytes.size, OUTPUT_SIZE);
        memcpy(output + size, action->bytes.data, action->bytes.size);
        output[size + action->bytes.size] = '\0';
        again |= router_connection_written(routed.router, action->connection);
    }
    router_check(routed.router);
    return again;
}

static void step(void)
{
    struct wire_envelope envelope;
    while (end_turn())
        begin_turn();
    for (size_t at = 0; !routed.holds_requests && queue_next(&own.requests, &at, &envelope);) {
        if (trio_node(routed.trio, envelope.to_node) != NULL)
            (void)trio_receive(routed.trio, envelope.to_node, false /* on_dealer */, envelope);
    }
    own.requests.size *= routed.holds_requests;
    trio_run(routed.trio, 1);
    begin_turn();
    for (size_t at = 0; !routed.holds_replies && queue_next(&own.replies, &at, &envelope);) {
        count_explained(&envelope);
        router_receive(routed.router, &envelope);
    }
    own.replies.size *= routed.holds_replies;
}

void routed_run(uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i++)
        step();
}

/* ---- Clients ---- */

void routed_send(uint32_t client, const char *line)
{
    char text[256] = "";
    for (size_t size = 0; *line != '\0'; line++, size = strlen(text)) {
        if (*line == '$')
            snprintf(text + size, sizeof(text) - size, "%s", routed.keys.names[*++line - '1']);
        else
            text[size] = *line;
    }
    small_send(routed.router, client, text);
    small_send(routed.router, client, "\r\n");
}

const char *routed_await(uint32_t client)
{
    for (int i = 0; i < 5 * ROUTED_TIMEOUT_MS && own.outputs[client][0] == '\0'; i++)
        step();
    memcpy(own.taken, own.outputs[client], OUTPUT_SIZE);
    own.outputs[client][0] = '\0';
    return own.taken;
}

const char *routed_ask(uint32_t client, const char *line)
{
    routed_send(client, line);
    return routed_await(client);
}

/* ---- SLOWLOG ---- */

static uint64_t read_number(const char **at, char kind)
{
    char *end;
    cr_assert_eq(**at, kind, "%s", *at);
    uint64_t number = strtoull(*at + 1, &end, 10);
    *at = end + 2;
    return number;
}

/* Reads a bulk string. Returns whether it is this text. */
static bool read_text(const char **at, const char *text)
{
    size_t size = read_number(at, '$');
    *at += size + 2;
    return size == strlen(text) && memcmp(*at - size - 2, text, size) == 0;
}

static enum wire_cause read_cause(const char **at)
{
    const char *first = *at;
    for (enum wire_cause cause = 0; cause < WIRE_CAUSE_COUNT; cause++) {
        *at = first;
        if (read_text(at, wire_cause_name(cause)))
            return cause;
    }
    cr_assert_fail("no cause: %s", first);
    return WIRE_CAUSE_COUNT;
}

/* Returns whether the entry has the command. */
static bool read_entry(const char **at, const char *command, struct routed_entry *entry)
{
    cr_assert_eq(read_number(at, '*'), 9);
    (void)read_number(at, ':');
    (void)read_number(at, ':');
    *entry = (struct routed_entry){.took_us = read_number(at, ':')};
    uint64_t words = read_number(at, '*');
    bool is_wanted = read_text(at, command);
    for (uint64_t i = 1; i < words + 2 /* address and name */; i++)
        (void)read_text(at, "");
    entry->waits.group = (uint32_t)read_number(at, ':');
    entry->waits.node = (uint32_t)read_number(at, ':');
    for (uint64_t left = read_number(at, '*'), before_us = UINT64_MAX; left > 0; left -= 2) {
        enum wire_cause cause = read_cause(at);
        uint64_t us = entry->waits.us[cause] = read_number(at, ':');
        cr_assert(us > 0 && us <= before_us);
        before_us = us;
    }
    cr_assert_eq(wire_waits_total_us(&entry->waits), entry->took_us);
    return is_wanted;
}

struct routed_entry routed_slow(const char *command)
{
    struct routed_entry entry = {0};
    const char *at = routed_ask(ROUTED_CLIENTS - 1, "SLOWLOG GET -1 WITHCAUSES");
    for (uint64_t left = read_number(&at, '*'); left > 0; left--) {
        if (read_entry(&at, command, &entry))
            return entry;
    }
    cr_assert_fail("SLOWLOG has no %s", command);
    return entry;
}

const char *routed_describe(const struct wire_waits *waits)
{
    static char text[512];
    size_t size = 0;
    for (enum wire_cause cause = 0; cause < WIRE_CAUSE_COUNT; cause++) {
        if (waits->us[cause] > 0)
            size += (size_t)snprintf(text + size, sizeof(text) - size, " %s=%llu",
                                     wire_cause_name(cause), (unsigned long long)waits->us[cause]);
    }
    return text;
}

struct wire_waits routed_expect_part(const char *command, enum wire_cause cause, uint64_t ms)
{
    struct wire_waits waits = routed_slow(command).waits;
    cr_assert(waits.us[cause] + SLACK_MS * 1000 >= ms * 1000 &&
                  waits.us[cause] <= (ms + SLACK_MS) * 1000,
              "%s:%s", command, routed_describe(&waits));
    return waits;
}

void routed_expect(const char *command, enum wire_cause cause, uint32_t shard)
{
    struct routed_entry entry = routed_slow(command);
    cr_assert_geq(entry.waits.us[cause] + SLACK_MS * 1000, entry.took_us, "%s:%s", command,
                  routed_describe(&entry.waits));
    cr_assert_eq(entry.waits.group, shard);
    cr_assert_eq(entry.waits.node, shard);
}

void routed_release_disk_after(uint32_t node, uint64_t ms)
{
    routed_run(ms);
    trio_disk_hold(routed.trio, node, false);
}

void routed_hold_disk(uint32_t node, uint64_t ms)
{
    trio_disk_hold(routed.trio, node, true);
    routed_release_disk_after(node, ms);
}

void routed_hold_network(bool *holds, uint64_t ms)
{
    *holds = true;
    routed_run(ms);
    *holds = false;
}

void routed_lock_key_2(void)
{
    trio_disk_hold(routed.trio, 3, true);
    routed_send(0, "MSET $1 1 $2 1 $3 1");
    routed_run(10);
}

/* ---- Life ---- */

static void begin(enum trio_txn_layout layout)
{
    static const char *const seeds[] = {ADDRESS_PREFIX "1"};
    struct trio *trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, layout);
    trio_settle(trio);
    routed = (struct routed){.trio = trio, .keys = trio_txn_keys(trio, "k")};
    trio_pass_messages(trio, take_reply, NULL);
    own.requests = own.replies = base_builder_empty(base_allocator_system());
    own.number = 1 << 20; /* The trio's own client shares the router's route. */
    struct router_config config = small_config();
    config.courier.cluster = trio_map(trio)->cluster;
    config.courier.seeds = seeds;
    config.courier.request_timeout_ms = ROUTED_TIMEOUT_MS;
    config.client_output_pause = config.client_output_max = OUTPUT_SIZE;
    config.slowlog_slower_than_us = 20000;
    config.slowlog_entries_max = 16;
    routed.router = router_new(counting_init(&own.counting), &config, trio_now_ms(trio) * 1000);
    for (uint32_t i = 0; i < ROUTED_CLIENTS; i++)
        cr_assert_eq(small_open(routed.router), i);
    routed_run(100);
    cr_assert_str_eq(routed_ask(0, "MSET $1 0 $2 0 $3 0"), "+OK\r\n");
    routed_run(100);
    cr_assert_str_eq(routed_ask(0, "SLOWLOG RESET"), "+OK\r\n");
    routed.explained_size = 0;
}

void routed_begin(void)
{
    begin(TRIO_TXN_REPLICATED);
}

void routed_begin_apart(void)
{
    begin(TRIO_TXN_APART);
}

void routed_end(void)
{
    router_free(routed.router);
    counting_fini(&own.counting);
    trio_free(routed.trio);
    base_builder_fini(&own.requests);
    base_builder_fini(&own.replies);
}
