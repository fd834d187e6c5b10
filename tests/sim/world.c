#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/overload/load.h"
#include "tests/sim/overload/run.h"
#include "tests/sim/partial/run.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

enum {
    WORLD_BIRTH_US_MAX = 60000000, /* A new cluster must serve within this time. */
    WORLD_STEP_US = 10000,
    WORLD_ARENA_SIZE = 1 << 22,
    WORLD_SENTENCE_SIZE = 1 << 16,
    WORLD_EXTENSIONS_MAX = 40,
    WORLD_REPAIRS_US = 60000000, /* How long all repairs may take, at rest. */
    WORLD_INDEX_ROW_US = 50000,  /* A step of an index, with the leader's rest after it. */
    WORLD_MOVE_US = 1000000,     /* How long one vnode may take to move, at rest. */
};

__attribute__((format(printf, 3, 0))) static void
print_failure(const struct sim *sim, const char *checker, const char *format, va_list arguments)
{
    static char text[WORLD_SENTENCE_SIZE];
    vsnprintf(text, sizeof(text), format, arguments);
    fflush(stdout);
    fprintf(stderr, "FAILED: seed %llu: %s: %s (at %llu us)\n",
            (unsigned long long)sim->options.seed, checker, text, (unsigned long long)sim->now_us);
    sim_trace_print(sim, text, stderr);
    fprintf(stderr, "with ");
    sim_options_print(&sim->options, stderr);
    fprintf(stderr, "commit %s; replay: ./dev sim --seed %llu", sim->commit,
            (unsigned long long)sim->options.seed);
    sim_narrowing_print(&sim->options.narrowing, stderr);
    fprintf(stderr, "%s --trace\n", sim->has_missed ? " --keep-going" : "");
}

[[noreturn]] void sim_fail(const struct sim *sim, const char *checker, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_failure(sim, checker, format, arguments);
    va_end(arguments);
    exit(1);
}

void sim_miss(struct sim *sim, const char *checker, const char *format, ...)
{
    bool is_known = sim->known_checker != NULL && strcmp(checker, sim->known_checker) == 0;
    sim->has_missed_known |= is_known;
    bool counts = sim->sought_checkers == NULL || strstr(sim->sought_checkers, checker) != NULL;
    if (is_known || sim->has_missed || !counts)
        return;
    va_list arguments;
    va_start(arguments, format);
    print_failure(sim, checker, format, arguments);
    va_end(arguments);
    if (!sim->keeps_going)
        exit(1);
    sim->has_missed = true;
}

uint64_t sim_draw(struct sim *sim, uint64_t min, uint64_t max)
{
    return base_prng_range(&sim->prng, min, max);
}

bool sim_chance(struct sim *sim, uint32_t per_mille)
{
    return per_mille > 0 && base_prng_chance(&sim->prng, per_mille, 1000);
}

uint64_t sim_driver_draw(struct sim *sim, uint64_t min, uint64_t max)
{
    return base_prng_range(&sim->driver_prng, min, max);
}

bool sim_driver_chance(struct sim *sim, uint32_t per_mille)
{
    return base_prng_chance(&sim->driver_prng, per_mille, 1000);
}

bool sim_has(const struct sim *sim, enum sim_fault fault)
{
    return (sim->options.faults >> fault & 1) != 0;
}

void sim_note(struct sim *sim, uint64_t number)
{
    uint64_t hash = (sim->hash ^ number) * UINT64_C(0x9E3779B97F4A7C15);
    sim->hash = hash ^ hash >> 29;
}

/* ---- Events ---- */

static void handle_host(struct sim *sim, const struct sim_event *event)
{
    struct sim_host *host = &sim->hosts[event->place];
    if (event->type == SIM_RESTART) {
        if (host->node == NULL && host->fatal == NULL &&
            (!host->lost || host->identity == SIM_LEFT_OUT))
            host_start(sim, host);
        return;
    }
    if (event->type == SIM_RESTORE) {
        faults_restore(sim, host);
        return;
    }
    if (event->type == SIM_LYING_DISK_POWER) {
        fault_lying_disk_power(sim, host);
        return;
    }
    if (host->node == NULL || event->life != host->life)
        return;
    if (event->type == SIM_RESUME) {
        host_resume(sim, host);
        return;
    }
    if (host->paused) {
        host_defer(sim, host, event);
        return;
    }
    if (event->type == SIM_TURN && event->at_us == host->turn_us)
        host_turn(sim, host);
    else if (event->type == SIM_DISK)
        disk_done(sim, host);
    else if (event->type == SIM_FACTS)
        host_look(sim, host);
}

static void handle_router(struct sim *sim, const struct sim_event *event)
{
    struct sim_router *router = &sim->routers[event->place];
    if (event->type == SIM_ROUTER_DIES) {
        sim_router_kill(sim, router);
    } else if (event->life == router->life && event->type == SIM_ROUTER_STOPS) {
        router_stop_continue(sim, router);
    } else if (event->life == router->life && event->at_us == router->wake_us) {
        router->wake_us = BASE_NEVER;
        sim_router_turn(sim, router);
    }
}

static void handle_packet(struct sim *sim, const struct sim_event *event)
{
    struct sim_packet *packet = event->packet;
    if (packet->head.to < SIM_NODES_MAX && sim->hosts[packet->head.to].paused) {
        host_defer(sim, &sim->hosts[packet->head.to], event);
        return;
    }
    network_deliver(sim, packet);
    network_unref(sim, event->packet);
}

static void handle_operator(struct sim *sim, enum sim_event_type type)
{
    if (type == SIM_INIT)
        map_send(sim);
    else if (type == SIM_UPGRADE)
        upgrade_continue(sim);
    else if (type == SIM_MOVES)
        moves_continue(sim);
    else if (type == SIM_SETTINGS)
        settings_continue(sim);
    else if (type == SIM_INDEXES)
        indexes_continue(sim);
    else
        repairs_continue(sim);
}

static void handle(struct sim *sim, const struct sim_event *event)
{
    switch (event->type) {
    case SIM_PACKET:
        handle_packet(sim, event);
        return;
    case SIM_TURN:
    case SIM_DISK:
    case SIM_FACTS:
    case SIM_RESTART:
    case SIM_RESUME:
    case SIM_RESTORE:
    case SIM_LYING_DISK_POWER:
        handle_host(sim, event);
        return;
    case SIM_ROUTER:
    case SIM_ROUTER_DIES:
    case SIM_ROUTER_STOPS:
        handle_router(sim, event);
        return;
    case SIM_CLIENT:
        client_act(sim, &sim->clients[event->place]);
        return;
    case SIM_TO_ROUTER:
    case SIM_TO_CLIENT:
    case SIM_CLIENT_READS:
    case SIM_ROUTER_WRITES:
        stream_event(sim, event);
        return;
    case SIM_FAULT:
        faults_happen(sim);
        return;
    case SIM_CACHES:
        caches_step(sim);
        break;
    case SIM_MESSAGES:
        messages_step(sim, event->place);
        return;
    case SIM_BANDWIDTH:
        bandwidth_step(sim);
        return;
    case SIM_RECORDING:
        recording_step(sim);
        return;
    case SIM_FLAP:
        fault_flap(sim, event->place, event->life);
        return;
    case SIM_MEND:
        fault_mend(sim);
        return;
    case SIM_USURP:
        faults_usurp(sim);
        return;
    case SIM_CANDIDATE_DIES:
        faults_candidate_dies(sim);
        return;
    case SIM_ROUND_LEADER_DIES:
        rounds_kill_leader(sim, event->place);
        return;
    case SIM_SUCCESSION:
        faults_check_succession(sim);
        return;
    case SIM_INIT:
    case SIM_UPGRADE:
    case SIM_MOVES:
    case SIM_SETTINGS:
    case SIM_INDEXES:
    case SIM_REPAIRS:
        handle_operator(sim, event->type);
        return;
    case SIM_HANDOVER:
        handovers_continue(sim, event);
        return;
    }
}

void sim_run_until(struct sim *sim, uint64_t until_us)
{
    struct sim_event event;
    while (sim_pop(sim, until_us, &event)) {
        sim->now_us = event.at_us;
        if (!sim_router_defers(sim, &event))
            handle(sim, &event);
    }
    sim->now_us = until_us;
}

/* ---- The phases ---- */

void sim_init(struct sim *sim, const struct sim_options *options, struct sim_coverage *coverage,
              struct sim_histogram figures[SIM_FIGURE_COUNT])
{
    *sim = (struct sim){.options = *options, .coverage = coverage, .figures = figures};
    sim->prng = base_prng_seeded(options->seed ^ UINT64_C(0x73696D));
    sim->driver_prng = base_prng_seeded(options->seed ^ UINT64_C(0x647269766572));
    sim->allocator = base_allocator_system();
    sim->now_us = 1000000;
    sim->cluster.bytes[0] = 0xC1;
    sim->arena = wire_arena_new(sim->allocator, WORLD_ARENA_SIZE);
    history_set_init(&sim->histories, sim->allocator);
    zones_draw(sim);
    if (options->narrowing.orders)
        resize_draw(sim);
    for (uint32_t i = 0; i < options->nodes; i++) {
        snprintf(sim->addresses[i], CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7001 + i);
        sim->seeds[i] = sim->addresses[i];
        host_init(sim, i);
    }
    old_logs_draw(sim);
    map_make(sim);
    ledger_init(sim);
    rounds_init(sim);
    check_moves_begin(sim);
    for (uint32_t i = 0; i < options->nodes; i++) {
        if (faults_starts_late(sim, &sim->hosts[i]))
            continue;
        host_start(sim, &sim->hosts[i]);
        faults_at_birth(sim, &sim->hosts[i]);
    }
    client_init(sim);
    for (uint32_t i = 0; i < options->routers; i++)
        sim_router_start(sim, i);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us, .type = SIM_INIT});
}

void sim_fini(struct sim *sim)
{
    check_spread_fini(sim);
    for (uint32_t i = 0; i < sim->options.routers; i++)
        sim_router_free(sim, &sim->routers[i]);
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        host_fini(sim, &sim->hosts[i]);
    for (size_t i = 0; i < sim->heap_count; i++) {
        if (sim->heap[i].packet != NULL)
            network_unref(sim, sim->heap[i].packet);
    }
    client_fini(sim);
    load_free(sim);
    rounds_fini(sim);
    ledger_fini(sim);
    history_set_fini(&sim->histories);
    cluster_map_fini(&sim->map);
    wire_arena_free(sim->arena);
    for (uint32_t i = 0; i < SIM_GROUPS_MAX; i++)
        base_array_free(sim->allocator, sim->states[i], &sim->states_capacity[i],
                        sizeof(*sim->states[i]));
    base_array_free(sim->allocator, sim->moves.activations, &sim->moves.activations_capacity,
                    sizeof(*sim->moves.activations));
    base_array_free(sim->allocator, sim->bandwidth.payloads, &sim->bandwidth.payloads_capacity,
                    sizeof(*sim->bandwidth.payloads));
    base_array_free(sim->allocator, sim->message, &sim->message_capacity, 1);
    base_array_free(sim->allocator, sim->heap, &sim->heap_capacity, sizeof(*sim->heap));
}

/* Returns true if every replica of the map runs, apart from those on a node that starts late or has
 * lost its disk, and every group has a leader that serves. */
static bool is_born(struct sim *sim)
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        const struct cluster_map_group *group = &sim->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct consensus_info info;
            struct sim_host *host = &sim->hosts[group->replicas[i].node - 1];
            bool stands = host->node != NULL && shard_node_replica_info(host->node, g, &info);
            if (!stands && !host->starts_late && !host->lost)
                return false;
        }
        if (host_leader(sim, g) == NULL)
            return false;
    }
    return true;
}

/* Starts the late node at once if another one has lost its disk: a group may have replicas on both,
 * and has no majority without them. */
static void replace_lost(struct sim *sim)
{
    bool lost = false;
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        lost |= sim->hosts[i].lost;
    for (uint32_t i = 0; lost && i < sim->options.nodes; i++) {
        if (sim->hosts[i].starts_late)
            fault_start_in(sim, &sim->hosts[i], 0);
        sim->hosts[i].starts_late = false;
    }
}

static void create_cluster(struct sim *sim)
{
    uint64_t deadline_us = sim->now_us + WORLD_BIRTH_US_MAX;
    while (!is_born(sim)) {
        if (sim->now_us > deadline_us)
            sim_fail(sim, "liveness", "the new cluster does not serve within %d us",
                     WORLD_BIRTH_US_MAX);
        sim_run_until(sim, sim->now_us + WORLD_STEP_US);
        replace_lost(sim);
    }
    sim->born = true;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        host_heal(sim, &sim->hosts[i]);
        if (sim->hosts[i].starts_late)
            faults_start_late(sim, &sim->hosts[i]);
    }
    for (uint32_t i = 0; i < sim->options.clients; i++)
        sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim_draw(sim, 0, 50000),
                                         .type = SIM_CLIENT,
                                         .place = i});
    if (sim->options.narrowing.partial)
        return; /* Random faults would also repair links, and the random operator would pause moves. */
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + 1, .type = SIM_FAULT});
    upgrade_begin(sim);
    moves_begin(sim);
    if (!sim->options.narrowing.overload) { /* Both would change the capacity. */
        settings_begin(sim);
        indexes_begin(sim);
    }
    repairs_continue(sim);
}

/* Returns how many slots the slowest replicas still have to apply, over all groups. A node that is
 * down may have to apply all again. */
static uint64_t slots_missed(const struct sim *sim)
{
    uint64_t missed = 0;
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        uint64_t most = 0, least = UINT64_MAX;
        for (uint32_t i = 0; i < sim->groups[g].replica_count; i++) {
            const struct sim_host *host = &sim->hosts[sim->groups[g].replicas[i].node - 1];
            uint64_t applied = host->node == NULL ? 0 : host->applied[g];
            most = applied > most ? applied : most;
            least = applied < least ? applied : least;
        }
        missed += most - (least > sim_base_of(most) ? least : sim_base_of(most));
    }
    return missed;
}

/* Returns how long the cluster may take to come to rest: some elections and greetings, the timeouts
 * of requests under way, a round trip for each missing slot, the last reads of all keys, and time for vnodes that still
 * move. */
static uint64_t rest_limit_us(const struct sim *sim)
{
    const struct sim_options *options = &sim->options;
    const struct shard_timing *timing = &options->node.timing;
    uint64_t trip_us = 2 * (options->delay_us_max + options->sync_us_max + options->turn_us_max);
    uint64_t moving_us =
        sim_has(sim, SIM_FAULT_moves) ? (20ull + (1u << options->vnode_bits)) * WORLD_MOVE_US : 0;
    if (repairs_are_wanted(sim))
        moving_us += WORLD_REPAIRS_US;
    /* These runs write thousands of keys, and a tiny limit of work leaves a step of an index only a few of them. */
    if (options->narrowing.rounds && options->narrowing.recover && options->node.work_max != 0 &&
        sim->indexes.are_used)
        moving_us += sim->operations_asked * WORLD_INDEX_ROW_US;
    if (options->link_rate != 0) /* A replica may need all entries, and from one link. */
        moving_us += sim->ledger->decided_size * 1000000 / options->link_rate;
    return moving_us + 5000000 + 20000ull * timing->election_timeout_ms +
           3000ull * options->request_timeout_ms + slots_missed(sim) * trip_us +
           (uint64_t)options->keys * SIM_KEY_KINDS * (200000 + 3 * options->think_us_mean);
}

/* Faults under load. A run that would prove little goes on for longer, until enough kinds of fault
 * have happened and a leader has changed. */
static void run_faults(struct sim *sim)
{
    bool narrowed = sim_narrowing_any(&sim->options.narrowing);
    sim_run_until(sim, sim->now_us + sim->options.chaos_us);
    for (uint32_t i = 0; i < WORLD_EXTENSIONS_MAX && !narrowed; i++) {
        if (sim_kinds(sim) >= SIM_KINDS_MIN && sim->leader_changed)
            return;
        if (!sim->leader_changed)
            faults_hand_over(sim, i % (sim->group_last + 1));
        sim_run_until(sim, sim->now_us + sim->options.chaos_us / 4);
    }
}

static uint32_t shards_on(const struct sim *sim, uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        for (uint32_t i = 0; i < sim->groups[g].replica_count; i++)
            count += sim->groups[g].replicas[i].node == node;
    }
    return count;
}

/* Only equally slow nodes must keep their shards (docs/understand/replicas.md). A node with more shards than a peer
 * logs more bytes, whoever leads. Its log can be full while the peer's has room, so one handover to that peer helps.
 * A peer without shards proves nothing, since any busy disk is slower than an idle one. */
static uint64_t count_handovers_to_less_work(const struct sim *sim, const uint32_t *first_leaders)
{
    uint64_t count = 0;
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        uint32_t shards = shards_on(sim, sim->leaders[g]);
        count += shards > 0 && shards < shards_on(sim, first_leaders[g]);
    }
    return count;
}

/* Work waits on every node of an overloaded cluster. Without a fault, that is no reason for another leader. */
static void run_overload(struct sim *sim)
{
    const struct overload_plan *plan = &sim->options.overload;
    bool has_fault = sim->options.narrowing.random_faults || plan->limit == OVERLOAD_FOLLOWER ||
                     (plan->event != OVERLOAD_NOTHING && plan->event != OVERLOAD_MOVE);
    uint64_t before = sim->coverage->leader_changes;
    uint32_t first_leaders[SIM_GROUPS_MAX];
    memcpy(first_leaders, sim->leaders, sizeof(first_leaders));
    overload_run(sim);
    uint64_t changes = sim->coverage->leader_changes - before;
    if (!has_fault && changes > count_handovers_to_less_work(sim, first_leaders))
        sim_miss(sim, "flapping", "overload without a fault has changed leaders %llu times",
                 (unsigned long long)changes);
}

static void reach_rest(struct sim *sim)
{
    uint64_t most_us = rest_limit_us(sim), deadline_us = sim->now_us + most_us;
    while (!check_at_rest(sim) || access_find_behind(sim) != NULL) {
        if (sim->now_us >= deadline_us) {
            if (check_at_rest(sim))
                sim_fail(sim, "access", "node %u never stores the newest access record",
                         access_find_behind(sim)->id);
            check_live_report(sim);
            sim_fail(sim, "liveness", "not at rest %llu us after the last fault",
                     (unsigned long long)most_us);
        }
        sim_run_until(sim, sim->now_us + WORLD_STEP_US);
    }
}

/* A stage whose router has died, or whose abort was lost, outlasts all requests. */
static void reach_rest_without_stages(struct sim *sim)
{
    reach_rest(sim);
    check_stages_go(sim);
    reach_rest(sim);
}

uint64_t sim_run(struct sim *sim)
{
    create_cluster(sim);
    if (sim->options.narrowing.old_logs)
        old_logs_run(sim);
    if (sim->options.narrowing.history)
        recording_begin(sim);
    if (recover_is_wanted(sim))
        recover_run(sim);
    if (sim->options.narrowing.caches)
        caches_begin(sim);
    if (sim->options.narrowing.messages)
        messages_begin(sim);
    if (sim->options.narrowing.bandwidth)
        bandwidth_step(sim);
    if (sim->options.narrowing.overload)
        run_overload(sim);
    else if (sim->options.narrowing.partial)
        partial_run(sim);
    else if (sim->options.narrowing.lost_disks)
        lost_disks_run(sim);
    else
        run_faults(sim);
    if (sim->now_us < sim->stages.stall.until_us)
        sim_run_until(sim, sim->stages.stall.until_us);
    if (sim->options.narrowing.history)
        recording_await_overflow(sim);
    if (sim->options.narrowing.messages)
        messages_stop(sim);
    faults_heal(sim);
    for (uint32_t i = 0; i < sim->options.routers; i++) {
        if (sim->now_us < sim->routers[i].busy_until_us) /* A router's pause cannot be cut short. */
            sim_run_until(sim, sim->routers[i].busy_until_us);
    }
    if (sim->options.narrowing.caches)
        caches_end(sim);
    if (sim->options.narrowing.history)
        recording_end(sim);
    reach_rest_without_stages(sim);
    if (sim->options.narrowing.messages)
        messages_end(sim);
    if (sim->options.narrowing.old_logs)
        check_migrations_end(sim);
    if (sim->options.narrowing.collections) {
        jobs_run_collections(sim);
        check_expired_fields_go(sim);
        check_garbage_goes(sim);
        reach_rest(sim);
    }
    jobs_ask_final(sim);
    reach_rest_without_stages(sim);
    sim->coverage->nodes_left += moves_map(sim)->former_node_count;
    if (zones_are_wanted(sim) || sim->options.narrowing.orders)
        check_spread_end(sim);
    if (bandwidth_is_calm(&sim->options))
        check_bandwidth(sim);
    if (sim->options.narrowing.overload)
        load_check(sim);
    check_owners(sim);
    check_moves(sim);
    check_rows(sim);
    rounds_check_end(sim);
    check_effects(sim);
    check_keys(sim);
    check_histories(sim);
    jobs_check(sim);
    if (recover_is_wanted(sim))
        check_recover_end(sim);
    else if (sim->options.narrowing.old_logs)
        check_lost_mark_returns(sim);
    else
        second_init_refused(sim);
    return sim->hash;
}
