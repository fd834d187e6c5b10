#include "tests/sim/lockstep/lockstep.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/lockstep/lockstep_int.h"

enum {
    RUN_MS_MAX = 20000,
    /* A run ends after so long without work. It is longer than every timer for a repetition. */
    QUIET_MS = 600,
    SHARD_A = ((1 << LOCKSTEP_REPLICAS) - 1) << 1,
};

static const int64_t deltas[LOCKSTEP_SHARDS_MAX] = {-LOCKSTEP_AMOUNT, LOCKSTEP_AMOUNT};

/* Returns the node that leads the shard, or 0. */
static uint32_t leader_of(const struct world *world, uint32_t shard, bool must_serve)
{
    for (uint32_t id = 1; id < world->node_count; id++) {
        struct consensus_info info;
        if (world_shard_of(id) == shard && world_replica(world, id, &info) &&
            info.role == CONSENSUS_LEADER && (info.serving || !must_serve))
            return id;
    }
    return 0;
}

/* Whether the client has its reply, no transaction is open, and all replicas have applied all. */
static bool is_idle(const struct world *world)
{
    for (uint32_t id = 1; id < world->node_count; id++) {
        uint32_t leader = leader_of(world, world_shard_of(id), true);
        struct consensus_info info;
        struct shard_machine_info state;
        if (world->hosts[id].node == NULL)
            continue;
        if (leader == 0 || !world_replica(world, leader, &info) ||
            !shard_node_machine_info(world->hosts[id].node, 1 + world_shard_of(id), &state) ||
            state.applied != info.last || state.txn_prepared + state.txn_unfinished > 0)
            return false;
    }
    return !world->client_waits && world->cut_off == 0;
}

/* ---- Before the operation ---- */

static void pass(struct world *world, uint64_t ms)
{
    TORC_ASSERT(world->now_ms < RUN_MS_MAX);
    for (uint64_t i = 0; i < ms; i++) {
        world_sync(world);
        world_turn(world);
    }
}

/* Makes the cluster and writes the balances. So all leaders and the client know each other. */
static void set_up(struct world *world)
{
    world_nodes_start(world);
    world_client_start(world);
    while (world_client_init(world))
        pass(world, 10);
    while (!is_idle(world) || router_courier_map(world->courier) == NULL)
        pass(world, 10);
    world_client_add(world, (const int64_t[]){LOCKSTEP_BALANCE, LOCKSTEP_BALANCE});
    do
        pass(world, WORLD_HEARTBEAT_MS);
    while (!is_idle(world));
    TORC_ASSERT(world->run->is_acknowledged);
    /* The operation begins just after a round of heartbeats. */
    pass(world, WORLD_HEARTBEAT_MS - world->now_ms % WORLD_HEARTBEAT_MS + 2);
}

/* Silences the network until the leader of shard A has stepped down. */
static void depose(struct world *world)
{
    uint32_t leader = leader_of(world, 0, false);
    world->is_silent = true;
    while (leader_of(world, 0, false) != 0)
        pass(world, 1);
    world->is_silent = false;
    world_client_disconnect(world, leader);
}

/* ---- Faults ---- */

static void kill_leader(struct world *world)
{
    uint32_t victim = leader_of(world, world->plan.victim, false);
    if (victim == 0) /* The run began with the candidate's first message. */
        victim = (uint32_t)__builtin_ctz(world->run->events[0].from);
    world_kill(world, victim);
    world_client_disconnect(world, victim);
    world_record(world, (struct lockstep_event){
                            .kind = LOCKSTEP_DIES, .from = 1u << victim, .text = "dies"});
}

static void cut_network(struct world *world)
{
    world->cut_off = SHARD_A;
    world_record(world, (struct lockstep_event){.kind = LOCKSTEP_NETWORK_CUT,
                                                .text = "separates shard A from shard B"});
}

static void heal_network(struct world *world)
{
    struct lockstep_event event = {
        .kind = LOCKSTEP_NETWORK_HEALS, .text = "heals; until now", .variant = ""};
    world->cut_off = 0;
    for (uint32_t shard = 0; shard < world->shard_count; shard++) {
        uint32_t leader = leader_of(world, shard, false);
        bool is_locked = world_has_locks(world, leader);
        lockstep_append(event.text, "%s %s = %lld%s", shard == 0 ? "" : ",", world_key(shard),
                        (long long)world_value(world, leader), is_locked ? " (locked)" : "");
        event.variant = is_locked ? "locked" : event.variant;
    }
    world_record(world, event);
}

/* Ends a step, and brings the plan's fault about if it is due. A fault is a step of its own. */
static void end_step(struct world *world)
{
    const struct lockstep_plan *plan = &world->plan;
    bool is_due = world_end_step(world) && world->run->step_count == plan->at;
    if (is_due && plan->fault == LOCKSTEP_KILL)
        kill_leader(world);
    else if (is_due && plan->fault == LOCKSTEP_PARTITION)
        cut_network(world);
    else if (world->cut_off != 0 &&
             world_elapsed_ms(world) >=
                 lockstep_find(world->run, LOCKSTEP_NETWORK_CUT, NULL)->ms + LOCKSTEP_PARTITION_MS)
        heal_network(world);
    (void)world_end_step(world);
}

/* ---- The operation ---- */

static uint64_t entries_decided(const struct world *world)
{
    uint64_t sum = 0;
    for (uint32_t shard = 0; shard < world->shard_count; shard++)
        sum += world->hosts[leader_of(world, shard, false)].applied;
    return sum;
}

static void play(struct world *world)
{
    uint64_t limit_ms = world->now_ms + RUN_MS_MAX, quiet_ms = 0, entries_before = 0;
    world->records = true;
    while (world->now_ms < limit_ms && quiet_ms < QUIET_MS) {
        if (!world->counts && leader_of(world, 0, true) != 0) {
            world->counts = true;
            entries_before = entries_decided(world);
            world_client_add(world, deltas);
        }
        world_sync(world);
        end_step(world);
        world_turn(world);
        end_step(world);
        quiet_ms = world->counts && is_idle(world) ? quiet_ms + 1 : 0;
    }
    world->run->has_ended = quiet_ms == QUIET_MS;
    world->run->costs.entries = (uint32_t)(entries_decided(world) - entries_before);
}

static struct lockstep_key read_key(const struct world *world, uint32_t shard)
{
    struct lockstep_key key = {.name = world_key(shard)};
    bool is_first = true, agree = true;
    for (uint32_t id = 1; id < world->node_count; id++) {
        if (world_shard_of(id) != shard || world->hosts[id].node == NULL)
            continue;
        int64_t value = world_value(world, id);
        agree = agree && (is_first || value == key.value);
        key.value = value;
        is_first = false;
    }
    int64_t changes = (key.value - LOCKSTEP_BALANCE) / deltas[shard];
    bool explains = changes >= 0 && key.value == LOCKSTEP_BALANCE + changes * deltas[shard];
    key.changes = agree && explains ? (int)changes : -1;
    return key;
}

void lockstep_run(const struct lockstep_plan *plan, struct lockstep_run *ret_run)
{
    struct world *world = base_alloc_zero(base_allocator_system(), sizeof(*world));
    *ret_run = (struct lockstep_run){0};
    world->plan = *plan;
    world->run = ret_run;
    world->allocator = counting_init(&world->counting);
    world->arena = wire_arena_new(world->allocator, 1 << 20);
    world->shard_count = plan->commit == LOCKSTEP_ONE_SHARD ? 1 : LOCKSTEP_SHARDS_MAX;
    world->node_count = world->shard_count * LOCKSTEP_REPLICAS + 1;
    world->now_ms = 1000;
    TORC_ASSERT(plan->victim < world->shard_count);
    set_up(world);
    if (plan->elects_first)
        depose(world);
    *ret_run = (struct lockstep_run){.key_count = world->shard_count};
    play(world);
    for (uint32_t shard = 0; shard < world->shard_count; shard++)
        ret_run->keys[shard] = read_key(world, shard);
    router_courier_free(world->courier);
    world_nodes_free(world);
    wire_arena_free(world->arena);
    counting_fini(&world->counting);
    base_free(base_allocator_system(), world, sizeof(*world));
}

void lockstep_run_fini(struct lockstep_run *run)
{
    base_array_free(base_allocator_system(), run->events, &run->event_capacity,
                    sizeof(*run->events));
}

/* ---- Reading a run ---- */

const char *lockstep_flaw(const struct lockstep_run *run)
{
    int least = run->keys[0].changes, most = least;
    for (uint32_t i = 1; i < run->key_count; i++) {
        least = run->keys[i].changes < least ? run->keys[i].changes : least;
        most = run->keys[i].changes > most ? run->keys[i].changes : most;
    }
    if (least < 0)
        return "The replicas of a shard differ, or have a value that no request wrote.";
    if (most > 1)
        return "The request took effect more than once.";
    if (least != most)
        return "The transaction is split: one shard committed it, and the other did not.";
    if (run->is_acknowledged && most == 0)
        return "An acknowledged write is lost.";
    return run->has_ended ? NULL : "The run did not come to an end.";
}

const struct lockstep_event *lockstep_find(const struct lockstep_run *run, enum lockstep_kind kind,
                                           const char *name)
{
    for (size_t i = 0; i < run->event_count; i++) {
        const struct lockstep_event *event = &run->events[i];
        if (event->kind == kind && (name == NULL || strcmp(event->name, name) == 0))
            return event;
    }
    return NULL;
}

void lockstep_append(char *text, const char *format, ...)
{
    size_t used = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + used, LOCKSTEP_TEXT_SIZE - used, format, arguments);
    va_end(arguments);
}

const char *lockstep_names(uint32_t places, char text[LOCKSTEP_TEXT_SIZE])
{
    text[0] = '\0';
    if ((places >> LOCKSTEP_CLIENT & 1) != 0)
        lockstep_append(text, "client");
    for (uint32_t id = 1; id < LOCKSTEP_PLACES; id++) {
        if ((places >> id & 1) != 0)
            lockstep_append(text, "%s%c%u", text[0] == '\0' ? "" : " ", 'A' + world_shard_of(id),
                            1 + (id - 1) % LOCKSTEP_REPLICAS);
    }
    return text;
}
