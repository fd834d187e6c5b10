#include "shard/node/pubsub/relay.h"

#include <criterion/criterion.h>

#define STEP(name) TORC__WIRE__RELAY__STEP__##name

enum { PUBLISHER = 5000, NUMBER = 7, BATCH_SIZE = 1 << 20 };

static struct shard_relay relay;
static size_t sent[STEP(BUSY) + 1];
static uint64_t position, echoed, now_ms;

static void record(void *context, uint64_t route, const Torc__Wire__Relay *body,
                   struct base_bytes payload)
{
    (void)context;
    cr_assert(body->step == STEP(LISTENING) || (payload.size > 0) == (body->step == STEP(DELIVER)));
    sent[body->step]++;
    echoed = body->number;
    if (route != PUBLISHER)
        position = body->position;
}

static void begin(void)
{
    relay = (struct shard_relay){.allocator = base_allocator_system(), .send = record};
    shard_relay_init(&relay, 0 /* seed */, 1 /* incarnation */);
}

static void end(void)
{
    shard_relay_fini(&relay);
}

TestSuite(node_relay, .init = begin, .fini = end);

/* Returns how many routers get a batch because of this message. */
static size_t say(uint64_t route, Torc__Wire__Relay__Step step)
{
    static uint8_t batch[BATCH_SIZE];
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = step;
    body.position = position;
    body.publisher_high = route;
    body.number = NUMBER;
    base_put_le32(batch, BATCH_SIZE - WIRE_PUBLISHED_HEADER_SIZE);
    sent[STEP(DELIVER)] = 0;
    struct base_bytes payload = base_bytes_of(batch, step == STEP(PUBLISH) ? BATCH_SIZE : 0);
    struct base_builder sync = base_builder_empty(base_allocator_system());
    wire_sync_write((struct wire_sync){0}, (struct wire_sync_source){0}, &sync);
    payload = step == STEP(LISTEN) ? base_builder_bytes(&sync) : payload;
    cr_assert_eq(shard_relay_receive(&relay, route, &body, payload, now_ms), TORC_OK);
    base_builder_fini(&sync);
    return sent[STEP(DELIVER)];
}

/* Other routers get batches until they leave or their lease ends. */
Test(node_relay, listeners_come_and_go)
{
    say(1, STEP(LISTEN));
    say(2, STEP(LISTEN));
    say(PUBLISHER, STEP(LISTEN));
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 2);
    say(1, STEP(LEAVE));
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 1);
    now_ms = WIRE_RELAY_LEASE_MS;
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 0);
    cr_assert_eq(sent[STEP(PUBLISHED)], 3);
}

/* A batch is confirmed only if the router gets it. */
Test(node_relay, a_slow_router_slows_publishers)
{
    size_t count = 0;
    say(1, STEP(LISTEN));
    while (sent[STEP(BUSY)] == 0)
        count += say(PUBLISHER, STEP(PUBLISH));
    cr_assert_eq(count, SHARD_RELAY_UNREAD_PAUSE / BATCH_SIZE);
    cr_assert_eq(sent[STEP(PUBLISHED)], count);
    say(1, STEP(LISTEN));
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 1);
}

/* It gets batches again when it has confirmed the earlier ones. */
Test(node_relay, a_stalled_router_misses_batches)
{
    size_t count = 0;
    position = UINT64_MAX - 5;
    say(1, STEP(LISTEN));
    now_ms = SHARD_RELAY_STALL_MS;
    for (size_t i = 0; i < 100; i++)
        count += say(PUBLISHER, STEP(PUBLISH));
    cr_assert_eq(count, SHARD_RELAY_UNREAD_MAX / BATCH_SIZE - 1);
    say(1, STEP(LISTEN));
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 1);
}

/* Both the table and the bytes for all routers have a limit. */
Test(node_relay, many_routers_are_bounded)
{
    for (uint64_t route = 1; route <= SHARD_RELAY_LISTENERS_MAX + 1; route++)
        say(route, STEP(LISTEN));
    cr_assert_eq(sent[STEP(LISTENING)], SHARD_RELAY_LISTENERS_MAX);
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), SHARD_RELAY_ALL_UNREAD_MAX / BATCH_SIZE - 1);
}

/* Neither a batch that comes too early after a restart, nor a malformed one, is confirmed. */
Test(node_relay, refused_batches_get_no_answer)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = STEP(PUBLISH);
    cr_assert_eq(shard_relay_receive(&relay, 1, &body, base_bytes_text("x"), 0), TORC_MALFORMED);
    relay.serves_at_ms = 1;
    say(PUBLISHER, STEP(PUBLISH));
    cr_assert_eq(sent[STEP(PUBLISHED)], 0);
}

/* A router of the previous release waits for the answer with the number of its LISTEN. */
Test(node_relay, a_listen_has_topics_and_gets_its_number_back)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = STEP(LISTEN);
    cr_assert_eq(shard_relay_receive(&relay, 1, &body, base_bytes_text(""), 0), TORC_MALFORMED);
    say(1, STEP(LISTEN));
    cr_assert_eq(echoed, NUMBER);
}

/* Sends the whole table of the router with this id. */
static void listen_with(uint64_t route, uint64_t id, struct wire_topics *topics)
{
    struct wire_topics_sender sender = {0};
    struct base_builder payload = base_builder_empty(base_allocator_system());
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = STEP(LISTEN);
    body.publisher_low = id;
    for (; sender.got < topics->version; sender.got = sender.sent) {
        wire_sync_write((struct wire_sync){0},
                        (struct wire_sync_source){.sender = &sender, .topics = topics}, &payload);
        cr_assert_eq(
            shard_relay_receive(&relay, route, &body, base_builder_bytes(&payload), now_ms),
            TORC_OK);
    }
    base_builder_fini(&payload);
}

static struct base_bytes name_of(uint32_t number)
{
    static uint8_t name[WIRE_TOPIC_NAME_SIZE_MAX];
    base_put_le32(name, number);
    return base_bytes_of(name, sizeof(name));
}

/* Its subscribers count once, and both routes get its batches for a while. */
Test(node_relay, a_router_changes_its_route)
{
    struct wire_topics topics = wire_topics_empty(base_allocator_system(), 0, true);
    wire_topics_set(&topics, WIRE_TOPIC_PATTERN, base_bytes_text("*"), 1);
    listen_with(1 /* route */, 1 /* id */, &topics);
    now_ms = 1;
    listen_with(2 /* route */, 1 /* id */, &topics);
    cr_assert_eq(wire_topics_count(&relay.sum, WIRE_TOPIC_PATTERN, base_bytes_text("*")), 1);
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 2);
    now_ms = WIRE_RELAY_LEASE_MS;
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 1);
    wire_topics_fini(&topics);
}

/* A router whose topics do not fit gets all messages, and leaves a little room for the others. */
Test(node_relay, topics_are_bounded)
{
    struct wire_topics topics = wire_topics_empty(base_allocator_system(), 0, true);
    for (uint32_t i = 0; i < WIRE_TOPICS_SIZE_MAX / WIRE_TOPIC_NAME_SIZE_MAX; i++)
        wire_topics_set(&topics, WIRE_TOPIC_SHARD_CHANNEL, name_of(i), 1);
    listen_with(1 /* route */, 1 /* id */, &topics);
    cr_assert_leq(relay.sum.size, WIRE_TOPICS_SIZE_MAX);
    wire_topics_fini(&topics);
    wire_topics_set(&topics, WIRE_TOPIC_CHANNEL, base_bytes_text("a"), 1);
    listen_with(2 /* route */, 2 /* id */, &topics);
    cr_assert_eq(wire_topics_count(&relay.sum, WIRE_TOPIC_CHANNEL, base_bytes_text("a")), 1);
    cr_assert_eq(say(PUBLISHER, STEP(PUBLISH)), 1);
    wire_topics_fini(&topics);
}
