#include "tests/cost/traffic/kinds.h"

#include <stdio.h>

#include "lib/base/assert.h"

enum {
    CLIENTS_PER_ROUTER = 25, /* The first one only subscribes. */
    CLIENTS_MAX = CLUSTER_MAP_NODES_MAX / TRAFFIC_NODES_PER_ROUTER * CLIENTS_PER_ROUTER,
    STAGGER_MS = 6,
    PUSH_INTERVAL_MS = 30, /* The pop has blocked by then. */
    AFTER_MS = 30,         /* For the second phase of the last commits. */
    RELAY_START_MS = 1500,
    RUN_MS_MAX = 30000,
    KEY_SIZE = 24,
};

const char *const traffic_kind_names[] = {"multi", "mget", "script", "pop", "publish", "move"};

struct run {
    struct traffic_cluster *cluster;
    uint32_t key_count;
    struct client {
        uint32_t rounds, awaited_lines;
    } clients[CLIENTS_MAX];
};

static bool is_subscriber(uint32_t client)
{
    return client % CLIENTS_PER_ROUTER == 0;
}

static void take_replies(void *context, uint32_t index, struct base_bytes bytes)
{
    struct client *client = &((struct run *)context)->clients[index];
    for (size_t i = 0; i < bytes.size && !is_subscriber(index); i++) {
        TORC_ASSERT(client->awaited_lines > 0);
        TORC_ASSERT(bytes.data[i] != '-' || (i > 0 && bytes.data[i - 1] == '$')); /* No error. */
        client->awaited_lines -= bytes.data[i] == '\n';
    }
}

static void idle(struct run *run, uint32_t ms)
{
    while (ms-- > 0)
        traffic_cluster_step(run->cluster);
}

/* Returns the key's shard. */
static uint32_t new_key(struct run *run, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, "key%u", run->key_count++);
    return traffic_cluster_shard_of(run->cluster, base_bytes_text(key));
}

/* The first half of the clients pops. Each has a list, to which a client of the second half pushes. */
static uint32_t list_of(const struct run *run, uint32_t client)
{
    uint32_t partner = traffic_cluster_client_count(run->cluster) - client;
    return partner < client ? partner : client;
}

static void send_operation(struct run *run, enum traffic_kind kind, uint32_t client)
{
    char one[KEY_SIZE], other[KEY_SIZE], text[256];
    uint32_t lines = 1, shard = new_key(run, one);
    while (new_key(run, other) == shard) {
    }
    if (kind == TRAFFIC_MULTI) {
        snprintf(text, sizeof(text), "MULTI\r\nSET %s 1\r\nSET %s 2\r\nEXEC\r\n", one, other);
        lines = 6;
    } else if (kind == TRAFFIC_MGET) {
        snprintf(text, sizeof(text), "MGET %s %s\r\n", one, other);
        lines = 3;
    } else if (kind == TRAFFIC_SCRIPT) {
        snprintf(text, sizeof(text),
                 "EVAL \"return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]) or 0)\" "
                 "2 %s %s\r\n",
                 one, other);
    } else if (kind == TRAFFIC_PUBLISH) {
        snprintf(text, sizeof(text), "PUBLISH news %s\r\n", one);
    } else if (list_of(run, client) == client) {
        snprintf(text, sizeof(text), "BLPOP list%u 0\r\n", client);
        lines = 5;
    } else {
        snprintf(text, sizeof(text), "RPUSH list%u job\r\n", list_of(run, client));
    }
    run->clients[client].rounds++;
    run->clients[client].awaited_lines = lines;
    traffic_cluster_send(run->cluster, client, base_bytes_text(text));
}

/* Returns the number of operations. */
static uint64_t run_clients(struct run *run, enum traffic_kind kind, uint32_t rounds)
{
    uint32_t count = traffic_cluster_client_count(run->cluster);
    for (uint32_t i = 0; i < count; i++)
        run->clients[i].rounds = is_subscriber(i) ? rounds : 0;
    for (uint32_t ms = 0, done = 0; done < count; ms++) {
        TORC_ASSERT(ms < RUN_MS_MAX);
        done = 0;
        for (uint32_t i = 0; i < count; i++) {
            const struct client *client = &run->clients[i];
            bool pushes = kind == TRAFFIC_POP && list_of(run, i) != i;
            uint32_t due_ms =
                i % STAGGER_MS + (pushes ? (client->rounds + 1) * PUSH_INTERVAL_MS : 0);
            if (client->awaited_lines == 0 && client->rounds == rounds)
                done++;
            else if (client->awaited_lines == 0 && ms >= due_ms)
                send_operation(run, kind, i);
        }
        traffic_cluster_step(run->cluster);
    }
    idle(run, AFTER_MS);
    return (uint64_t)rounds * (count - count / CLIENTS_PER_ROUTER);
}

static void subscribe(struct run *run)
{
    for (uint32_t i = 0; i < traffic_cluster_client_count(run->cluster); i += CLIENTS_PER_ROUTER)
        traffic_cluster_send(run->cluster, i, base_bytes_text("SUBSCRIBE news\r\n"));
    idle(run, RELAY_START_MS);
}

/* Moves a vnode to a shard on the other side of the cluster. Returns the number of moves. */
static uint64_t run_move(struct run *run)
{
    const struct cluster_map *map = traffic_cluster_map(run->cluster);
    uint32_t vnode = 0, target = (map->owners[vnode] + map->node_count / 2) % map->node_count + 1;
    Torc__Wire__SetTargets targets = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    targets.map_version = map->version;
    targets.n_vnodes = targets.n_targets = 1;
    targets.vnodes = &vnode;
    targets.targets = &target;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &targets;
    traffic_cluster_ask(run->cluster, traffic_cluster_leader(run->cluster, 0 /* shard */),
                        WIRE_TYPE_PLACE, &place.base);
    for (uint32_t ms = 0; traffic_cluster_map(run->cluster)->owners[vnode] != target; ms++) {
        TORC_ASSERT(ms < RUN_MS_MAX);
        traffic_cluster_step(run->cluster);
    }
    return 1;
}

static struct traffic_work measure(struct run *run, enum traffic_kind kind, uint32_t rounds)
{
    struct traffic_work work;
    if (kind == TRAFFIC_PUBLISH)
        subscribe(run);
    if (kind != TRAFFIC_MOVE)
        (void)run_clients(run, kind, rounds);
    uint64_t commits = traffic_cluster_commits(run->cluster);
    uint64_t began_ms = traffic_cluster_now_ms(run->cluster);
    (void)traffic_cluster_take_counts(run->cluster);
    work.operations = kind == TRAFFIC_MOVE ? run_move(run) : run_clients(run, kind, rounds);
    work.counts = traffic_cluster_take_counts(run->cluster);
    work.commits = traffic_cluster_commits(run->cluster) - commits;
    work.ms = traffic_cluster_now_ms(run->cluster) - began_ms;
    return work;
}

void traffic_kinds_measure(uint32_t node_count, uint32_t rounds,
                           struct traffic_work ret_work[TRAFFIC_KIND_COUNT])
{
    struct run run = {0};
    run.cluster =
        traffic_cluster_new(&(struct traffic_setup){.node_count = node_count,
                                                    .shard_count = node_count,
                                                    .clients_per_router = CLIENTS_PER_ROUTER,
                                                    .spreads_leaders = true,
                                                    .sink = {take_replies, &run}});
    for (enum traffic_kind kind = 0; kind < TRAFFIC_KIND_COUNT; kind++)
        ret_work[kind] = measure(&run, kind, rounds);
    traffic_cluster_free(run.cluster);
}
