/*
 * The start-up handshake: a node asks each peer which batch of its log that peer last saw durable (seen.c), and exits
 * if its log lacks that batch (docs/adr/0003-greeting.md). It asks until the peer answers, however long that takes.
 */
#include <string.h>

#include "lib/base/advice.h"
#include "lib/base/mutant.h"
#include "lib/base/version.h"
#include "shard/node/core/core.h"

enum {
    NODE_GREETING_INTERVAL_MS = 100,
    NODE_TAKEN_INCARNATION_MAX = INT32_MAX, /* No answer may bring the count near its overflow. */
};

void node_greet(struct node_core *node)
{
    if (!TORC_MUTANT(NO_GREETING))
        node->greeting = true;
    node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node_greet_now(node);
}

void node_greet_now(struct node_core *node)
{
    node->greet_at_ms = node->now_ms;
}

static bool owes_welcome(const struct node_core *node, const struct node_peer *peer)
{
    return !peer->welcomed && !node_shuts_out(node, peer->id, &peer->storage);
}

/* Ends the waits of a start once all peers have answered, or the time is up. */
static void end_waits(struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count && node->now_ms < node->greeting_until_ms; i++) {
        if (owes_welcome(node, &node->peers[i]))
            return;
    }
    node->greeting = false;
    node->works_with_peers = node->has_welcome;
    node->greeting_until_ms = BASE_NEVER;
    node_wake_replicas(node);
}

static struct node_start own_start(const struct node_core *node)
{
    const struct shard_node_config *config = &node->config;
    return (struct node_start){
        .incarnation = config->incarnation,
        .id = shard_lineage_writer(config->lineage, config->recovered_batch + 1),
        .recovered_batch = config->recovered_batch,
        .recovered_writer = shard_lineage_writer(config->lineage, config->recovered_batch)};
}

Torc__Wire__Hello node_hello(const struct node_core *node)
{
    const struct node_start own = own_start(node);
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.start_id = own.id;
    hello.recovered_batch = own.recovered_batch;
    hello.recovered_writer = own.recovered_writer;
    hello.map_version = node->map.version;
    hello.level_min = TORC_LEVEL_MIN;
    hello.level_max = TORC_LEVEL_MAX;
    hello.forwards = true;
    return hello;
}

static void send_hellos(struct node_core *node)
{
    const Torc__Wire__Hello hello = node_hello(node);
    node->greet_at_ms = BASE_NEVER;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].welcomed)
            continue;
        node_send(node, node->peers[i].id, 0, WIRE_TYPE_HELLO, &hello.base, base_bytes_of(NULL, 0));
        node->greet_at_ms = node->now_ms + NODE_GREETING_INTERVAL_MS;
    }
}

void node_greeting_turn(struct node_core *node)
{
    if (node->greeting_until_ms != BASE_NEVER)
        end_waits(node);
    if (node->now_ms >= node->greet_at_ms)
        send_hellos(node);
}

uint64_t node_greeting_wake_at(const struct node_core *node)
{
    return base_earlier(node->greet_at_ms, node->greeting_until_ms);
}

void node_answer_hello(struct node_core *node, struct node_peer *peer,
                       const struct wire_envelope *envelope, const Torc__Wire__Hello *hello,
                       Torc__Wire__Welcome *welcome)
{
    const struct node_start own = own_start(node);
    welcome->start_id = own.id;
    welcome->recovered_batch = own.recovered_batch;
    welcome->recovered_writer = own.recovered_writer;
    if (peer == NULL)
        return;
    if (memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) != 0) {
        welcome->status = TORC_FOREIGN;
        return;
    }
    node_seen_start(peer, (struct node_start){.incarnation = envelope->incarnation,
                                              .id = hello->start_id,
                                              .recovered_batch = hello->recovered_batch,
                                              .recovered_writer = hello->recovered_writer});
    welcome->seen_batch = peer->seen.durable_batch;
    welcome->seen_written_batch = peer->seen.written_batch;
    welcome->seen_writer = peer->seen.writer;
    bool knows_start = peer->start.incarnation >= peer->incarnation;
    welcome->seen_incarnation = knows_start ? peer->start.incarnation : peer->incarnation;
    welcome->seen_start_id = knows_start ? peer->start.id : 0;
}

/* Returns a batch that the peer has seen and this log lacks, or 0. This process has told the peer no batch yet (seen.c).
 * So the peer's memory is about earlier starts, and has to lie in the log as this start found it. */
static uint64_t missing_batch(const struct node_core *node, const Torc__Wire__Welcome *welcome)
{
    if (welcome->seen_batch > node->config.recovered_batch)
        return welcome->seen_batch;
    uint64_t writer = shard_lineage_writer(node->config.lineage, welcome->seen_written_batch);
    if (writer != 0 && writer != welcome->seen_writer && !TORC_MUTANT(LINEAGE_UNCHECKED))
        return welcome->seen_written_batch;
    return 0;
}

static void take_first_answer(struct node_core *node, struct node_peer *peer,
                              const Torc__Wire__Welcome *welcome)
{
    uint64_t missing = missing_batch(node, welcome);
    if (missing != 0) {
        node->fatal = SHARD_OLDER_COPY_TEXT;
        node->fatal_expected = missing;
        node->fatal_found = node->config.recovered_batch;
        return;
    }
    peer->welcomed = true;
    /* The network may have come up only now. The fastest peer may know least, so the others get their full time. */
    if (!node->has_welcome)
        node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node->has_welcome = true;
}

/* The starts of a copy count incarnations too. When the newest directory is put back, the peer would refuse its
 * messages as those of an earlier process. So the node starts again, above the incarnations that the copy has used. */
static void check_incarnation(struct node_core *node, const Torc__Wire__Welcome *welcome)
{
    uint32_t seen = welcome->seen_incarnation;
    bool is_other_start =
        welcome->seen_start_id != 0 && welcome->seen_start_id != own_start(node).id;
    bool is_taken =
        seen > node->config.incarnation || (seen == node->config.incarnation && is_other_start);
    if (is_taken && seen > node->taken_incarnation && seen <= NODE_TAKEN_INCARNATION_MAX)
        node->taken_incarnation = seen;
}

void node_handle_welcome(struct node_core *node, struct node_peer *peer, uint32_t incarnation,
                         const Torc__Wire__Welcome *welcome)
{
    if (welcome->status == TORC_FOREIGN) {
        node->fatal = "the cluster's map names another storage id for this node: this data "
                      "directory is not the one that was added to the cluster; name the right one "
                      "in `dir`; where that is gone: " BASE_ADVICE_LOST;
        return;
    }
    if (welcome->lost_in != 0) {
        node_told_lost(node, welcome->lost_in);
        return;
    }
    node_seen_start(peer, (struct node_start){.incarnation = incarnation,
                                              .id = welcome->start_id,
                                              .recovered_batch = welcome->recovered_batch,
                                              .recovered_writer = welcome->recovered_writer});
    if (!peer->welcomed)
        take_first_answer(node, peer, welcome);
    check_incarnation(node, welcome);
}
