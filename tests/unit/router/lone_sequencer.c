#include "tests/unit/router/lone_sequencer.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"

static void send_by_relay(void *context, struct shard_publisher_address to,
                          const Torc__Wire__Relay *body, struct base_bytes payload)
{
    const struct shard_relay *relay = context;
    relay->send(relay->context, to.route, body, payload);
}

void lone_sequencer_init(struct lone_sequencer *node, uint32_t incarnation)
{
    static const struct cluster_map no_shards;
    shard_relay_init(&node->relay, 0 /* seed */, incarnation);
    node->sequencer = (struct shard_sequencer){.relay = &node->relay,
                                               .map = &no_shards,
                                               .send = send_by_relay,
                                               .context = &node->relay,
                                               .prng = base_prng_seeded(incarnation)};
    shard_sequencer_clear(&node->sequencer);
}

void lone_sequencer_fini(struct lone_sequencer *node)
{
    shard_sequencer_clear(&node->sequencer);
    shard_relay_fini(&node->relay);
}

void lone_sequencer_receive(struct lone_sequencer *node, uint64_t route, struct base_bytes body,
                            struct base_bytes payload, uint64_t now_ms)
{
    const struct shard_publisher_address from = {.route = route};
    Torc__Wire__Relay *message = torc__wire__relay__unpack(NULL, body.size, body.data);
    if (message->step != TORC__WIRE__RELAY__STEP__SUBMIT)
        cr_assert_eq(shard_relay_receive(&node->relay, route, message, payload, now_ms), TORC_OK);
    else if (node->leader != 0)
        shard_sequencer_redirect(&node->sequencer, from, message->submit, node->leader);
    else
        shard_sequencer_submit(&node->sequencer, from, message, payload, now_ms, BASE_NEVER);
    torc__wire__relay__free_unpacked(message, NULL);
    shard_sequencer_turn(&node->sequencer, now_ms);
}
