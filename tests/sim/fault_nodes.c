/* Faults of nodes: slow and suspended ones, wrong clocks, and disks that are not the node's own.
 * Faults of routers. */
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"
#include "shard/leader/clock.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    NODES_SLOW_US_MAX = 100000,
    NODES_WHILE_US_MAX = 3000000,
    NODES_ROUTER_PAUSE_US_MAX = 6000000, /* Longer than most timeouts of requests. */
    NODES_RATE_MIN = 500, /* Per mille of true time, beyond any limit that leases trust. */
    NODES_RATE_MAX = 2000,
    NODES_LONE_STARTS_MAX = 3,
};

/* A clock that stands still is a wrong clock, and the product promises to outvote one. So each run has one machine that
 * a hypervisor may pause. Nodes repair their time by node heartbeats, which need a map. */
static bool may_freeze(const struct sim *sim, const struct sim_host *host)
{
    uint32_t wrong = sim->options.wrong_clock_node;
    uint64_t chosen = wrong != 0 ? wrong : 1 + sim->options.seed / 3 % sim->options.nodes;
    return host->id == chosen && !recover_is_wanted(sim) && shard_node_map(host->node)->version > 0;
}

static struct sim_router *any_router(struct sim *sim)
{
    return &sim->routers[sim_driver_draw(sim, 0, sim->options.routers - 1)];
}

static void pause_router(struct sim *sim, uint64_t us)
{
    struct sim_router *router = any_router(sim);
    if (!router->is_whole)
        return;
    router->pause_us = us < NODES_ROUTER_PAUSE_US_MAX ? us : NODES_ROUTER_PAUSE_US_MAX;
    sim_trace(sim, "pause", SIM_NODES_MAX + router->index, router->life, router->pause_us, 0);
}

static void pause_for(struct sim *sim, struct sim_host *host, uint64_t us)
{
    if (sim_driver_chance(sim, 150))
        pause_router(sim, us);
    host->paused = true;
    if (may_freeze(sim, host) && sim_driver_chance(sim, 500))
        host->frozen_ms = host_now_ms(sim, host);
    sim_trace(sim, "pause", host->index, host->life, us, 0);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + us,
                                     .type = SIM_RESUME,
                                     .place = host->index,
                                     .life = host->life});
}

void fault_pause(struct sim *sim, struct sim_host *host, uint64_t us)
{
    if (host->node == NULL || host->paused)
        return;
    sim_happened(sim, SIM_FAULT_pauses);
    pause_for(sim, host, us);
}

void fault_pauses(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL || host->paused)
        return;
    sim_happened(sim, SIM_FAULT_pauses);
    pause_for(sim, host,
              sim_draw(sim, 1000, 2000ull * sim->options.node.timing.election_timeout_ms));
}

/* When it continues, others lead, requests were given up and leases have run out, and it has not
 * noticed. */
void fault_long_pauses(struct sim *sim)
{
    if (sim->options.narrowing.messages && sim_chance(sim, 500)) {
        /* The router's session may end meanwhile. */
        pause_router(sim, sim_draw(sim, 1000000, NODES_ROUTER_PAUSE_US_MAX));
        return;
    }
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL || host->paused)
        return;
    uint64_t least_ms = sim->options.request_timeout_ms;
    if (least_ms < 3 * sim->options.lease_ms)
        least_ms = 3 * sim->options.lease_ms;
    if (sim->options.wrong_clock_node != 0 && sim_has(sim, SIM_FAULT_clocks) &&
        sim_chance(sim, 300))
        least_ms = SHARD_CLOCK_AGE_MAX_MS; /* The other nodes forget its clock meanwhile. */
    sim_happened(sim, SIM_FAULT_long_pauses);
    pause_for(sim, host, sim_draw(sim, 1000 * least_ms, 2000 * least_ms));
}

void fault_slow_nodes(struct sim *sim)
{
    if (sim_driver_chance(sim, 300)) {
        struct sim_router *router = any_router(sim);
        router->slow_us = (uint32_t)sim_driver_draw(sim, 1000, NODES_SLOW_US_MAX);
        router->slow_until_us = sim->now_us + sim_driver_draw(sim, 10000, NODES_WHILE_US_MAX);
        sim_trace(sim, "slow router", SIM_NODES_MAX + router->index, router->life, router->slow_us,
                  0);
    }
    struct sim_host *host = fault_some_host(sim);
    host->slow_us = (uint32_t)sim_draw(sim, 1000, NODES_SLOW_US_MAX);
    host->slow_until_us = sim->now_us + sim_draw(sim, 10000, NODES_WHILE_US_MAX);
    sim_trace(sim, "slow node", host->index, host->life, host->slow_us, 0);
}

/* The pool keeps what it holds, and takes little more. */
void fault_memory(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL)
        return;
    host->low_memory_until_us = sim->now_us + sim_draw(sim, 10000, NODES_WHILE_US_MAX);
    host->pool.bytes_max = host->pool.bytes_used + sim_draw(sim, 0, 4000);
    sim_trace(sim, "little memory", host->index, host->life, host->pool.bytes_max, 0);
}

/* ---- Clocks ---- */

int64_t fault_wall_error_ms(struct sim *sim, const struct sim_host *host)
{
    uint64_t most_ms = sim->options.wall_error_ms_max;
    if (host->id != sim->options.wrong_clock_node)
        return (int64_t)sim_draw(sim, 0, 2 * most_ms) - (int64_t)most_ms;
    int64_t error_ms = (int64_t)sim_draw(sim, SIM_WRONG_CLOCK_MS_MIN, 100 * SIM_WRONG_CLOCK_MS_MIN);
    return sim_chance(sim, 600) ? -error_ms : error_ms;
}

/* The monotonic clock runs fast, jumps once, or takes many steps. The wall clock may jump with it, unless it is slow:
 * it could become nearly right, and the checker knows only right clocks and very wrong ones. */
static void gain_time(struct sim *sim, struct sim_host *host)
{
    uint64_t kind = sim_draw(sim, 0, 3);
    if (kind == 0) {
        host_clock_set(sim, host, 1000 + (100u << sim_draw(sim, 0, 8)));
        host->drift_until_us = sim->now_us + sim_draw(sim, 100000, NODES_WHILE_US_MAX);
    } else {
        struct sim_clock_steps *steps = &host->clock_steps;
        steps->count = kind == 1 ? (uint32_t)sim_draw(sim, 10, 300) : 1;
        steps->ms = kind == 1 ? 3u << sim_draw(sim, 0, 9) : 900u << sim_draw(sim, 0, 12);
        steps->moves_wall = host->wall_error_ms >= 0 && sim_chance(sim, 700);
        host_clock_step(host);
    }
    host->has_gained_time = true;
    sim->coverage->boot_clock_faults++;
    sim_trace(sim, "clock jump", host->index, host->life, 0, 0);
}

/* Leases trust the monotonic clocks, and nodes compare those by their pulses. */
static bool may_gain_time(const struct sim *sim, const struct sim_host *host)
{
    return sim->options.lease_ms == 0 && host->node != NULL && !fault_is_guarded(sim, host) &&
           shard_node_map(host->node)->version > 0;
}

void fault_jumps(struct sim *sim)
{
    uint32_t wrong = sim->options.wrong_clock_node;
    sim_happened(sim, SIM_FAULT_jumps);
    /* A router only displays its wall clock, so any error must be harmless. */
    struct sim_router *router = any_router(sim);
    router->wall_error_us = ((int64_t)sim_driver_draw(sim, 0, 200000) - 100000) * 1000000;
    if (wrong != 0 && may_gain_time(sim, &sim->hosts[wrong - 1]) && sim_chance(sim, 600)) {
        gain_time(sim, &sim->hosts[wrong - 1]);
        return;
    }
    struct sim_host *host = fault_any_host(sim);
    host->wall_error_ms = fault_wall_error_ms(sim, host);
    sim_trace(sim, "clock jump", host->index, host->life, 0, 0);
}

static void drift(struct sim *sim, struct sim_host *host, uint32_t rate_max)
{
    host_clock_set(sim, host, (uint32_t)sim_draw(sim, NODES_RATE_MIN, rate_max));
    host->drift_until_us = sim->now_us + sim_draw(sim, 100000, NODES_WHILE_US_MAX);
    sim_happened(sim, SIM_FAULT_drift);
    sim_trace(sim, "drift", host->index, host->life, host->clock_rate, 0);
}

/* Leases are only promised while clocks keep to a limit. Reads by quorum trust no clock. */
void fault_drift(struct sim *sim)
{
    if (sim->options.lease_ms == 0)
        drift(sim, fault_some_host(sim), NODES_RATE_MAX);
}

/* A leader whose clock is slow believes longer than all others that it leads. */
void fault_slow_leader(struct sim *sim, struct sim_host *leader)
{
    if (sim->options.lease_ms == 0 && sim_has(sim, SIM_FAULT_drift) && sim_chance(sim, 500))
        drift(sim, leader, NODES_RATE_MIN + 100);
}

/* ---- Wrong disks ---- */

/* A node asks the peers in the map that its state holds. Without a map it knows nobody to ask. */
static bool knows_peer(struct sim *sim, struct store_kv *kv, uint32_t peer)
{
    struct store_value stored;
    struct cluster_map map;
    if (store_kv_get(kv, NULL, base_bytes_of("mmap", 4), &stored) != TORC_OK)
        return false;
    cluster_map_init(&map, sim->allocator);
    bool knows = cluster_map_decode(stored.bytes, &map) == TORC_OK &&
                 cluster_map_find_node(&map, peer) != NULL;
    cluster_map_fini(&map);
    store_value_release(&stored);
    return knows;
}

struct sim_host *fault_witness(struct sim *sim, const struct sim_host *host, struct store_kv *kv,
                               uint64_t batch)
{
    if (repairs_may_leave(sim, host))
        return NULL; /* Its peers forget it when it leaves the map. */
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct sim_host *peer = &sim->hosts[i];
        if (peer->corrupt_groups != 0 || peer->log_harmed)
            continue; /* It may end at any moment, before it has told the node. */
        /* A peer without a map does not know the node. */
        if (i != host->index && peer->node != NULL && peer->identity == SIM_GENUINE &&
            shard_node_map(peer->node)->version > 0 && peer->seen[host->index].batch > batch &&
            knows_peer(sim, kv, peer->id) && !repairs_may_leave(sim, peer))
            return peer;
    }
    return NULL;
}

/* Returns true if the node's disk may be exchanged. Only one node at a time runs on another
 * disk. */
static bool is_replaceable(const struct sim *sim, const struct sim_host *host)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (sim->hosts[i].identity != SIM_GENUINE)
            return false;
    }
    return host->node != NULL;
}

void fault_quiet(struct sim *sim, uint64_t until_us)
{
    network_heal(sim);
    sim_trace(sim, "quiet", SIM_EVERYWHERE, until_us, 0, 0);
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        host_heal(sim, &sim->hosts[i]);
    sim->quiet_until_us = until_us;
}

/* Returns how long it may take until a starting node has been told what is wrong with its disk. */
static uint64_t notice_time_us(const struct sim *sim)
{
    return 2000ull * sim->options.node.greeting_timeout_ms + 500000;
}

static void restore_at(struct sim *sim, const struct sim_host *host, uint64_t at_us)
{
    sim_push(sim, (struct sim_event){.at_us = at_us, .type = SIM_RESTORE, .place = host->index});
}

void fault_stand_by(struct sim *sim, struct sim_host *host)
{
    fault_quiet(sim, sim->now_us + notice_time_us(sim));
    restore_at(sim, host, sim->quiet_until_us);
}

/* Shields a node and the peer that can tell it what is wrong; faults go on elsewhere. */
static void guard_node(struct sim *sim, struct sim_host *host, struct sim_host *witness)
{
    host_heal(sim, host);
    host_heal(sim, witness);
    sim->guard.host = host->index;
    sim->guard.witness = witness->index;
    sim->guard.until_us = sim->now_us + notice_time_us(sim);
    sim_trace(sim, "guard", host->index, witness->id, sim->guard.until_us, 0);
    restore_at(sim, host, sim->guard.until_us);
}

bool fault_is_guarded(const struct sim *sim, const struct sim_host *host)
{
    return sim->now_us < sim->guard.until_us &&
           (host->index == sim->guard.host || host->index == sim->guard.witness);
}

static void replace_disk(struct sim *sim, struct sim_host *host, enum sim_identity identity)
{
    host_crash(sim, host, false);
    host->own_disk =
        (struct sim_disk_copy){.device = host->device, .kv = host->kv, .files = host->files};
    host->identity = identity;
    host->taken_incarnation = 0;
    sim_trace(sim, identity == SIM_OLD_COPY ? "old copy" : "wiped", host->index, host->life, 0, 0);
}

void fault_wipe(struct sim *sim, struct sim_host *host)
{
    replace_disk(sim, host, SIM_WIPED);
    disk_format(sim, host);
}

void fault_wipes(struct sim *sim)
{
    struct sim_host *host = fault_any_host(sim);
    if (!is_replaceable(sim, host))
        return;
    fault_wipe(sim, host);
    sim_happened(sim, SIM_FAULT_wipes);
    /* Wait until older messages to the node have arrived: they prove nothing about the new disk. */
    fault_start_in(sim, host, 10000);
    if (sim_chance(sim, 500))
        fault_stand_by(sim, host);
    else
        restore_at(sim, host, sim->now_us + sim_draw(sim, 10000, 2 * notice_time_us(sim)));
}

/* In half of the cases the network comes up late. A group's only voter would serve meanwhile, and nobody could know. */
void fault_plan_handshake(struct sim *sim, struct sim_host *host, const struct sim_host *witness)
{
    bool is_late =
        sim->options.replicas > 1 && !sim->options.narrowing.recover && sim_chance(sim, 500);
    host->handshake.witness = witness->index;
    host->handshake.network_us =
        sim->now_us + (is_late ? sim_draw(sim, 0, 2 * notice_time_us(sim)) : 0);
}

static bool has_forgotten(const struct sim_host *host)
{
    return host->identity == SIM_OLD_COPY || host->identity == SIM_TAIL_LOST;
}

bool fault_delays_handshake(const struct sim *sim, const struct sim_head *head, uint8_t type)
{
    if (head->from >= SIM_NODES_MAX || head->to >= SIM_NODES_MAX)
        return false;
    const struct sim_host *from = &sim->hosts[head->from], *to = &sim->hosts[head->to];
    if ((has_forgotten(from) && sim->now_us < from->handshake.network_us) ||
        (has_forgotten(to) && sim->now_us < to->handshake.network_us))
        return true;
    /* A queue can hold the witness's answer for longer than greeting_timeout_ms. The node would then work with a peer
     * that remembers nothing, which is the exception to the promise (docs/adr/0003-greeting.md). */
    return sim->options.link_rate != 0 && type == WIRE_TYPE_WELCOME && has_forgotten(to) &&
           head->from != to->handshake.witness;
}

/* Whether the witness's answer may still be on its way: through a full queue in each direction, and a third one if the
 * first has dropped the question. */
static bool awaits_witness(const struct sim *sim, const struct sim_host *host)
{
    uint64_t queues_us = sim->options.link_rate == 0 ? 0 : 3 * (uint64_t)NETWORK_QUEUE_US_MAX;
    return host->fatal == NULL &&
           sim->now_us < host->handshake.network_us + notice_time_us(sim) + queues_us;
}

static void use_old_copy(struct sim *sim, struct sim_host *host, struct sim_host *witness)
{
    bool guard = sim->options.nodes > 2 && !witness->may_forget && sim_chance(sim, 500);
    /* Some copies outgrow the lost log before they meet a peer. Then only the writer of a batch gives them away. */
    bool grows =
        witness->seen[host->index].written_batch > host->old_disk.batch && sim_chance(sim, 600);
    host->handshake.lone_starts = grows ? (uint32_t)sim_draw(sim, 1, NODES_LONE_STARTS_MAX) : 0;
    host->has_run_on_copy = true;
    host->is_copy_harmed = host->old_disk.is_harmed;
    replace_disk(sim, host, SIM_OLD_COPY);
    host->device = host->old_disk.device;
    host->interface = store_sim_device_of(host->device);
    host->kv = host->old_disk.kv;
    host->files = host->old_disk.files;
    host->old_disk = (struct sim_disk_copy){0};
    sim_happened(sim, SIM_FAULT_old_copies);
    fault_plan_handshake(sim, host, witness);
    fault_start_in(sim, host, 10000);
    if (guard)
        guard_node(sim, host, witness);
    else
        fault_stand_by(sim, host);
}

/* The batches stand for writes to other shards, with peers that remember nothing. Real ones could break any promise, and
 * would make every checker fail. These only add and drop a replica of a group that does not exist. */
bool fault_runs_copy_alone(struct sim *sim, struct sim_host *host, uint64_t batch)
{
    if (host->identity != SIM_OLD_COPY || host->handshake.lone_starts == 0)
        return false;
    const struct store_record records[] = {
        {.kind = STORE_RECORD_REPLICA, .group = SIM_GROUPS_MAX, .replica = 1},
        {.kind = STORE_RECORD_DROP, .group = SIM_GROUPS_MAX, .replica = 1}};
    uint64_t end = batch + sim_draw(sim, 0, 1);
    if (end <= host->durable_batch && host->handshake.lone_starts == 1)
        end = host->durable_batch;
    while (batch < end) {
        enum torc_status status = store_log_append(host->log, records, 2, &batch);
        TORC_ASSERT(status == TORC_OK); /* The fault has healed the node. */
    }
    sim->coverage->old_copies_grown += --host->handshake.lone_starts == 0;
    shard_recovery_free(host->recovery);
    host->recovery = NULL;
    disk_crash(sim, host, false);
    fault_start_in(sim, host, 1000);
    return true;
}

/* Looks for any node that has an old copy and a peer that remembers more. Copies are made at
 * crashes, and here of a running node if no copy is old enough. */
void fault_old_copies(struct sim *sim)
{
    uint32_t first = fault_any_host(sim)->index;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct sim_host *host = &sim->hosts[(first + i) % sim->options.nodes];
        if (!is_replaceable(sim, host) || host->old_disk.device == NULL)
            continue;
        struct sim_host *witness =
            fault_witness(sim, host, host->old_disk.kv, host->old_disk.batch);
        if (witness == NULL)
            continue;
        use_old_copy(sim, host, witness);
        return;
    }
    struct sim_host *host = &sim->hosts[first];
    if (is_replaceable(sim, host) && host->old_disk.device == NULL && !host->may_forget)
        disk_copy(sim, host, &host->old_disk);
}

void faults_restore(struct sim *sim, struct sim_host *host)
{
    if (host->identity == SIM_GENUINE || host->lost)
        return;
    if (has_forgotten(host) && awaits_witness(sim, host)) {
        fault_stand_by(sim, host);
        return;
    }
    if (host->identity != SIM_WIPED && host->fatal == NULL)
        sim_fail(sim, "amnesiac", "node %u still runs on a disk that has lost something", host->id);
    if (host->identity == SIM_TAIL_LOST) {
        host->lost = true;
        sim->coverage->lost_tails_noticed++;
        return;
    }
    if (host->node != NULL)
        host_crash(sim, host, false);
    store_kv_close(host->kv);
    store_sim_device_free(host->device);
    disk_files_free(&host->files);
    host->files = host->own_disk.files;
    host->taken_incarnation = 0;
    host->device = host->own_disk.device;
    host->interface = store_sim_device_of(host->device);
    host->kv = host->own_disk.kv;
    host->own_disk = (struct sim_disk_copy){0};
    host->identity = SIM_GENUINE;
    host->fatal = NULL;
    sim_trace(sim, "own disk", host->index, host->life, 0, 0);
    fault_start_in(sim, host, 1000);
}

/* ---- Others ---- */

void fault_drain(struct sim *sim, struct sim_host *host)
{
    if (host->node == NULL || host->paused)
        return;
    sim_happened(sim, SIM_FAULT_drains);
    sim_trace(sim, "drain", host->index, host->life, 0, 0);
    uint32_t groups[SIM_GROUPS_MAX], any_voters[SIM_GROUPS_MAX] = {0};
    for (uint32_t g = 0; g <= sim->group_last; g++)
        groups[g] = g;
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    transfer.groups = groups;
    transfer.nodes = any_voters;
    transfer.n_groups = transfer.n_nodes = sim->group_last + 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.id = ++sim->tool_number;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    map_tool_send(sim, host->index, WIRE_TYPE_PLACE, &place.base);
}

/* An operator stops a node only while all others run, and all groups have leaders. */
static bool are_all_running(struct sim *sim)
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        if (sim->groups[g].replica_count > 0 && host_leader(sim, g) == NULL)
            return false;
    }
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if ((host->node == NULL && host->fatal == NULL) || host->stop.signal_ms != 0)
            return false;
    }
    return true;
}

void fault_drains(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (sim_driver_chance(sim, 500) && (!messages_are_planned(sim) || are_all_running(sim)))
        stops_begin(sim, host);
    else
        fault_drain(sim, host);
}

void fault_routers(struct sim *sim)
{
    sim_happened(sim, SIM_FAULT_routers);
    struct sim_router *router = &sim->routers[sim_draw(sim, 0, sim->options.routers - 1)];
    bool is_planned = messages_are_planned(sim);
    /* A program with libtorc would be killed, since the simulator does not let it wait for its events. */
    if (is_planned && (!router->is_whole || router->stop != SIM_ROUTER_SERVES))
        return;
    if (is_planned || sim_driver_chance(sim, 400))
        router_stop_begin(sim, router);
    else
        sim_router_kill(sim, router);
}
