#include "shard/node/node.h"

#include <string.h>

#include "base/advice.h"
#include "base/assert.h"
#include "base/mutant.h"
#include "base/version.h"
#include "cluster/codec.h"
#include "ring/token.h"
#include "shard/machine/keys.h"
#include "shard/machine/vnodes.h"
#include "shard/node/node_int.h"

enum { NODE_ARENA_SIZE_MAX = 32 * 1024 * 1024 };

/* ---- Log batches ---- */

static struct shard_log_batch *take_batch(struct shard_node *node)
{
    if (node->batch_count > 0)
        return node->batches[--node->batch_count];
    return base_alloc_zero(node->allocator, sizeof(struct shard_log_batch));
}

static void give_batch(struct shard_node *node, struct shard_log_batch *batch)
{
    shard_log_batch_clear(batch);
    if (node->batch_count < NODE_BATCHES_MAX) {
        node->batches[node->batch_count++] = batch;
        return;
    }
    shard_log_batch_free(batch, node->allocator);
    base_free(node->allocator, batch, sizeof(*batch));
}

/* ---- Start and end ---- */

struct node_peer *node_find_peer(struct shard_node *node, uint32_t id)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].id == id)
            return &node->peers[i];
    }
    return NULL;
}

/* Whether replicas can run with this timing. A node without replicas refuses it too. */
static bool timing_fits(const struct shard_node_config *config)
{
    const struct consensus_member self = {.replica = 1, .node = config->id, .voter = true};
    struct consensus_config consensus;
    shard_group_consensus_config(&(struct shard_group_config){.replica = 1,
                                                              .node = config->id,
                                                              .incarnation = config->incarnation,
                                                              .members = &self,
                                                              .member_count = 1,
                                                              .timing = config->timing},
                                 &consensus);
    /* Each entry counts against message_bytes_max with more than the size of its struct. So no
     * message has more entries than the codec takes. */
    return consensus_config_check(&consensus) == TORC_OK &&
           config->timing.message_bytes_max <=
               SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry);
}

enum torc_status shard_node_new(const struct shard_node_config *config,
                                const struct shard_recovery *recovery, struct store_kv *kv,
                                struct base_pool *pool, const struct base_allocator *allocator,
                                uint64_t now_ms, uint64_t wall_ms, const char **ret_text,
                                struct shard_node **ret_node)
{
    if (!timing_fits(config)) {
        *ret_text =
            "the timing settings do not fit: heartbeat_interval_ms must be at most a third of "
            "election_timeout_ms";
        return TORC_INVALID;
    }
    struct shard_node *node = base_alloc_zero(allocator, sizeof(*node));
    node->relay =
        (struct shard_relay){.allocator = allocator, .send = node_send_relayed, .context = node};
    if (config->incarnation > 1)
        node->relay.serves_at_ms = now_ms + SHARD_RELAY_WARM_UP_MS;
    node->allocator = allocator;
    node->pool = pool;
    node->kv = kv;
    node->config = *config;
    if (config->snapshot_chunk_bytes == 0)
        node->config.snapshot_chunk_bytes = NODE_SNAPSHOT_CHUNK_BYTES;
    node->repairs = (struct node_repairs){.followed_ms = now_ms, .whole_ms = now_ms};
    node->arena = wire_arena_new(allocator, NODE_ARENA_SIZE_MAX);
    node->now_ms = node->started_ms = now_ms;
    node->wall_ms = wall_ms;
    node->durable_batch = config->recovered_batch;
    node->entries = base_alloc(allocator, SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry));
    node->turn = (struct shard_turn){.allocator = allocator,
                                     .pool = pool,
                                     .now_ms = now_ms,
                                     .work_max = config->work_max,
                                     .outbox = node_turn_outbox,
                                     .message = node_leader_says,
                                     .context = node};
    node->turn.log = take_batch(node);
    cluster_map_init(&node->map, allocator);
    node_level_init(node);
    node_read_map_hint(node);
    node_addresses_init(node);
    node_greet(node);
    for (size_t i = 0; i < shard_recovery_count(recovery); i++) {
        const struct shard_recovered *recovered = shard_recovery_at(recovery, i);
        /* Without its REPLICA record a replica is lost, and the status says so. The others run. */
        if (recovered->damaged && recovered->birth.size == 0) {
            node_add_removal(node, recovered->group, recovered->replica);
            continue;
        }
        enum torc_status status = node_recover_replica(node, recovered);
        if (status != TORC_OK) {
            *ret_text = "a replica's birth record or state does not decode";
            shard_node_free(node);
            return TORC_DAMAGED;
        }
    }
    node_removals_init(node);
    *ret_node = node;
    return TORC_OK;
}

void shard_node_free(struct shard_node *node)
{
    if (node == NULL)
        return;
    const struct base_allocator *allocator = node->allocator;
    node_free_replicas(node);
    for (size_t i = 0; i < node->peer_count; i++)
        shard_codec_outbox_free(node->peers[i].outbox);
    base_free(allocator, node->peers, node->peer_count * sizeof(*node->peers));
    for (size_t i = 0; i < node->batch_count; i++) {
        shard_log_batch_free(node->batches[i], allocator);
        base_free(allocator, node->batches[i], sizeof(*node->batches[i]));
    }
    shard_log_batch_free(node->turn.log, allocator);
    base_free(allocator, node->turn.log, sizeof(*node->turn.log));
    shard_replies_free(&node->turn.replies, allocator);
    base_array_free(allocator, node->turn.loads, &node->turn.loads_capacity,
                    sizeof(*node->turn.loads));
    base_array_free(allocator, node->trims, &node->trims_capacity, sizeof(*node->trims));
    node_free_sends(node);
    base_free(allocator, node->entries, SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry));
    base_array_free(allocator, node->room_body, &node->room_body_capacity, 1);
    node_backups_free(node);
    node_removals_free(node);
    node_removed_answers_free(node);
    node_renewal_free(node);
    node_level_free(node);
    shard_relay_fini(&node->relay);
    cluster_addresses_fini(&node->addresses.known);
    cluster_map_fini(&node->map);
    wire_arena_free(node->arena);
    node_requesters_free(node);
    base_free(allocator, node, sizeof(*node));
}

/* ---- Durability ---- */

void shard_node_stored(struct shard_node *node, struct shard_log_batch *log, uint64_t batch,
                       uint64_t now_ms)
{
    TORC_ASSERT(batch >= node->durable_batch);
    node->now_ms = node->turn.now_ms = now_ms;
    node->durable_batch = batch;
    node_pulse_stored(node, log);
    for (size_t i = 0; i < log->part_count; i++) {
        struct node_replica *replica = node_find_replica(node, log->parts[i].group);
        if (replica == NULL || replica->replica != log->parts[i].replica) {
            node_removal_stored(node, &log->parts[i]);
            continue;
        }
        if (replica->state == NODE_REPLICA_BORN) {
            node_birth_stored(node, replica);
            continue;
        }
        node_tell_replica(node, replica,
                          (struct consensus_event){.type = CONSENSUS_PERSISTED,
                                                   .u.persisted_seq = log->parts[i].persist_seq});
    }
    give_batch(node, log);
}

void shard_node_loaded(struct shard_node *node, uint32_t group,
                       const struct consensus_entry *entries, uint32_t entry_count, uint64_t now_ms)
{
    node->now_ms = node->turn.now_ms = now_ms;
    struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->consensus == NULL)
        return; /* The replica ended after it asked. */
    node_tell_replica(
        node, replica,
        (struct consensus_event){.type = CONSENSUS_LOADED, .u.loaded = {entries, entry_count}});
}

/* ---- The turn ---- */

void node_greet(struct shard_node *node)
{
    node->greeting = !TORC_MUTANT(NO_GREETING);
    node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node->greet_at_ms = node->now_ms;
}

/* Greets peers that have not answered. Ends the greeting when all have, or after the timeout. */
static void greet(struct shard_node *node)
{
    bool waiting = false;
    for (size_t i = 0; i < node->peer_count; i++)
        waiting = waiting || !node->peers[i].welcomed;
    if (!waiting || node->now_ms >= node->greeting_until_ms) {
        node->greeting = false;
        for (size_t i = 0; i < node->replica_count; i++)
            node->replicas[i]->dirty = true;
        return;
    }
    if (node->now_ms < node->greet_at_ms)
        return;
    node->greet_at_ms = node->now_ms + NODE_GREETING_INTERVAL_MS;
    for (size_t i = 0; i < node->peer_count; i++) {
        Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
        hello.map_version = node->map.version;
        hello.level_min = TORC_LEVEL_MIN;
        hello.level_max = TORC_LEVEL_MAX;
        if (!node->peers[i].welcomed)
            node_send(node, node->peers[i].id, 0, WIRE_TYPE_HELLO, &hello.base,
                      base_bytes_of(NULL, 0));
    }
}

uint64_t node_next_tick(const struct shard_node *node, uint32_t interval_ms)
{
    return (node->now_ms / interval_ms + 1) * interval_ms;
}

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* Runs the parts that watch nodes and rebuild replicas. Returns when one is due again. */
static uint64_t turn_repair(struct shard_node *node)
{
    uint64_t at_ms = node_backups_turn(node);
    if (node->map.feature_level < CLUSTER_LEVEL_MEMBERS)
        return at_ms;
    at_ms = earlier(at_ms, node_pulse_turn(node));
    node_handover_turn(node);
    at_ms = earlier(at_ms, node_members_turn(node));
    at_ms = earlier(at_ms, node_repairs_turn(node));
    at_ms = earlier(at_ms, node_snapshots_in_turn(node));
    return earlier(at_ms, node_snapshots_out_turn(node));
}

static void turn_replicas(struct shard_node *node)
{
    /* A replica of the placement group may bring the first map, and with it nodes to greet. */
    for (size_t i = 0, first = node->replica_first; i < node->replica_count && !node->greeting;
         i++) {
        size_t at = (first + i) % node->replica_count;
        bool was_full = shard_turn_is_full(&node->turn);
        if (node_replica_wake_at(node, node->replicas[at]) <= node->now_ms)
            node_run_replica(node, node->replicas[at]);
        /* The replica that fills a turn comes last in the next one, so that no other one starves. */
        if (!was_full && shard_turn_is_full(&node->turn))
            node->replica_first = at + 1;
    }
}

static uint64_t node_wake_at(const struct shard_node *node)
{
    if (node->greeting)
        return node->greet_at_ms < node->greeting_until_ms ? node->greet_at_ms
                                                           : node->greeting_until_ms;
    uint64_t wake_at = earlier(node->trim_at_ms, node->repair_at_ms);
    if (node->place_at_ms < wake_at && node->place_at_ms != 0)
        wake_at = node->place_at_ms;
    if (node->map_at_ms < wake_at && node->map_at_ms != 0)
        wake_at = node->map_at_ms;
    if (node->publish_at_ms < wake_at && node->publish_at_ms != 0)
        wake_at = node->publish_at_ms;
    if (node->removals.at_ms < wake_at && node->removals.at_ms != 0)
        wake_at = node->removals.at_ms;
    if (node->closing_at_ms < wake_at && node->closing_at_ms != 0)
        wake_at = node->closing_at_ms;
    if (node->requesters.push_at_ms < wake_at && node->requesters.push_at_ms != 0)
        wake_at = node->requesters.push_at_ms;
    if (node->removed_answer_count > 0)
        wake_at = node->now_ms;
    for (size_t i = 0; i < node->replica_count; i++) {
        uint64_t at = node_replica_wake_at(node, node->replicas[i]);
        if (at < wake_at)
            wake_at = at;
    }
    return wake_at;
}

static void finish_ready(struct shard_node *node, struct shard_node_ready *ret_ready)
{
    *ret_ready = (struct shard_node_ready){.loads = node->turn.loads,
                                           .load_count = node->turn.load_count,
                                           .trims = node->trims,
                                           .trim_count = node->trim_count,
                                           .level = node_level_ask(node),
                                           .wake_at_ms = node_wake_at(node),
                                           .fatal = node->fatal,
                                           .fatal_expected = node->fatal_expected,
                                           .fatal_found = node->fatal_found};
    if (node->turn.log->record_count > 0) {
        node->logged_bytes += node->turn.log->bytes;
        node->unflushed_bytes += node->turn.log->bytes;
        node_pulse_submitted(node, node->turn.log);
        ret_ready->log = node->turn.log;
        node->turn.log = take_batch(node);
    }
    node_finish_sends(node, ret_ready);
    ret_ready->work = node->turn.work;
    ret_ready->work_last = node->turn.work_last;
    node->turn.work = 0;
    node->turn.load_count = 0;
    node->trim_count = 0;
}

void shard_node_turn(struct shard_node *node, uint64_t now_ms, uint64_t wall_ms,
                     struct shard_node_ready *ret_ready)
{
    TORC_ASSERT(now_ms >= node->now_ms);
    node->now_ms = node->turn.now_ms = now_ms;
    node->wall_ms = wall_ms;
    node->clocks.node_count = node->map.node_count;
    shard_clocks_heard(&node->clocks, node->config.id, wall_ms, now_ms);
    node->turn.work = 0; /* Reads that were answered on arrival must not use up every turn. */
    node_shrink_sends(node);
    if (node->fatal != NULL) {
        *ret_ready = (struct shard_node_ready){.fatal = node->fatal,
                                               .fatal_expected = node->fatal_expected,
                                               .fatal_found = node->fatal_found,
                                               .wake_at_ms = now_ms};
        return;
    }
    if (node_renewal_turn(node)) {
        *ret_ready =
            (struct shard_node_ready){.renewal = &node->renewal.given_up, .wake_at_ms = now_ms};
        return;
    }
    if (node->greeting)
        greet(node);
    if (!node->greeting) {
        node_map_turn(node);
        node_removed_answers_turn(node);
        node->repair_at_ms = turn_repair(node);
        turn_replicas(node);
        node_publish_turn(node);
        if (node->requesters.push_at_ms != 0 && node->requesters.push_at_ms <= now_ms)
            node_requesters_push_map(node);
        node_closing_turn(node);
        node_removals_turn(node);
        node_trim_turn(node);
    }
    node_send_collected(node);
    node_free_ended_replicas(node);
    finish_ready(node, ret_ready);
}

/* ---- Stopping and looking ---- */

void shard_node_clock_stood(struct shard_node *node, uint64_t now_ms)
{
    node->now_ms = node->turn.now_ms = now_ms;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (replica->consensus != NULL)
            node_tell_replica(node, replica,
                              (struct consensus_event){.type = CONSENSUS_CLOCK_STOOD});
    }
}

void shard_node_drain(struct shard_node *node, uint64_t now_ms)
{
    node->now_ms = node->turn.now_ms = now_ms;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING)
            node_hand_over_to(node, replica, 0 /* any voter */);
    }
}

bool shard_node_is_drained(const struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->state != NODE_REPLICA_RUNNING)
            continue;
        struct consensus_info info;
        shard_group_info(replica->consensus, &info);
        if (info.transferring)
            return false;
    }
    return true;
}

const struct cluster_map *shard_node_map(const struct shard_node *node)
{
    return &node->map;
}

bool shard_node_replica_info(const struct shard_node *node, uint32_t group,
                             struct consensus_info *ret_info)
{
    const struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->consensus == NULL)
        return false;
    shard_group_info(replica->consensus, ret_info);
    return true;
}

const struct consensus_counters *shard_node_replica_counters(const struct shard_node *node,
                                                             uint32_t group)
{
    const struct node_replica *replica = node_find_replica(node, group);
    return replica == NULL || replica->consensus == NULL ? NULL
                                                         : shard_group_counters(replica->consensus);
}

const struct consensus_members *shard_node_members(const struct shard_node *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(node, group);
    return replica == NULL || replica->consensus == NULL ? NULL
                                                         : shard_group_members(replica->consensus);
}

bool shard_node_machine_info(const struct shard_node *node, uint32_t group,
                             struct shard_machine_info *ret_info)
{
    const struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->service == NULL)
        return false;
    shard_machine_info(shard_service_machine(replica->service), ret_info);
    return true;
}

bool shard_node_lease_holds(const struct shard_node *node, uint32_t group, uint64_t now_ms)
{
    const struct node_replica *replica = node_find_replica(node, group);
    return replica != NULL && replica->state == NODE_REPLICA_RUNNING &&
           shard_group_lease_holds(replica->consensus, now_ms);
}

void shard_node_processors(struct shard_node *node, struct move_processors processors)
{
    node->turn.processors = processors;
}

bool shard_node_takes_bulk(const struct shard_node *node)
{
    const struct cluster_map *map = &node->map;
    for (uint32_t g = 1; g < map->group_count && !node->room.full; g++) {
        const struct cluster_map_replica *here =
            cluster_map_replica_on(&map->groups[g], node->config.id);
        if (here != NULL && !here->voter)
            return true;
    }
    if (map->moves.paused || map->moves.bytes_max != MOVE_PACE_UNLIMITED || node->room.full)
        return false;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        if (map->targets[v] != map->owners[v] && node_find_replica(node, map->targets[v]) != NULL)
            return true;
    }
    return false;
}

bool shard_node_serves_row(const struct shard_node *node, struct base_bytes state_key)
{
    uint32_t group;
    if (!shard_key_is_data(state_key, &group))
        return false;
    const struct node_replica *replica = node_find_replica(node, group);
    uint64_t token;
    struct base_bytes key;
    if (replica == NULL || replica->service == NULL || !shard_service_leads(replica->service) ||
        shard_key_data_read(state_key, &token, &key) != TORC_OK)
        return false;
    /* Rows of a vnode that is still arriving would push those that clients read out of the cache. */
    uint32_t vnode = ring_vnode(token, replica->birth.vnode_bits);
    return shard_vnode_at(shard_service_machine(replica->service), vnode)->state != MOVE_RECEIVING;
}

bool shard_node_is_held_up(const struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING && replica->service != NULL && !replica->dirty &&
            shard_service_is_held_up(replica->service))
            return true;
    }
    return false;
}

bool shard_node_is_full(const struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING &&
            shard_group_stall(replica->consensus) == TORC_FULL)
            return true;
    }
    return false;
}

const struct shard_node_counters *shard_node_counters(const struct shard_node *node)
{
    return &node->counters;
}

void shard_node_check(const struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        TORC_ASSERT(i == 0 || node->replicas[i - 1]->group < replica->group);
        bool runs = replica->state == NODE_REPLICA_RUNNING,
             installs = replica->state == NODE_REPLICA_INSTALLING;
        TORC_ASSERT((replica->consensus != NULL) == (runs || installs));
        TORC_ASSERT((replica->service != NULL || replica->placement != NULL) == runs);
        TORC_ASSERT(replica->rebuild.install == NULL || installs);
        if (replica->service != NULL && replica->consensus != NULL)
            shard_service_check(replica->service);
    }
}
