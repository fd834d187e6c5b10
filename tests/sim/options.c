#include "tests/sim/options.h"

#include "lib/base/prng.h"
#include "router/courier/courier.h"
#include "tests/lib/presets/node.h"
#include "tests/sim/bandwidth.h"

enum {
    WAITING_SCARCE_SEEDS = 10, /* One seed in so many. */
    /* Drawn kinds that happen in every run: one more than a run needs. */
    FAULT_KINDS_MIN = 6,
    REPAIRS_PER_MILLE = 400, /* Runs in which members change. */
    REPAIRS_CHAOS_US_MAX = 40000000,
    BACKLOG_PER_MILLE = 250,
    MOVES_PER_MILLE = 350,     /* Runs with moves. */
    HANDOVERS_PER_MILLE = 800, /* Runs with faults during handovers, among those with moves. */
    /* The limit on values exceeds the largest written value by at least this. */
    LIMITS_VALUE_ROOM = 300,
    LIMITS_REQUEST_SIZE_MAX = 13000,
    COLLECTIONS_CHAOS_US_MAX = 16000000,
};

/* Kinds that may not happen although they were drawn: they need luck or another fault. A torn
 * sector needs a power loss, and an old copy needs an earlier crash and a peer. */
#define FAULT_BIT(name) (UINT64_C(1) << SIM_FAULT_##name)
static const uint64_t unsure_faults =
    FAULT_BIT(reorder) | FAULT_BIT(shapes) | FAULT_BIT(ambush) | FAULT_BIT(recovery) |
    FAULT_BIT(birth) | FAULT_BIT(torn) | FAULT_BIT(rot) | FAULT_BIT(state_rot) |
    FAULT_BIT(misdirected) | FAULT_BIT(lost_writes) | FAULT_BIT(lying) | FAULT_BIT(write_errors) |
    FAULT_BIT(sync_errors) | FAULT_BIT(log_full) | FAULT_BIT(drift) | FAULT_BIT(wipes) |
    FAULT_BIT(old_copies) | FAULT_BIT(quitters) | FAULT_BIT(slow_readers) | FAULT_BIT(garbage) |
    FAULT_BIT(late_copies) | FAULT_BIT(deposed) | FAULT_BIT(late_transfers) |
    FAULT_BIT(candidates) | FAULT_BIT(usurpers) | FAULT_BIT(latecomers);
/* After these, the run is quiet for a while. They get a low weight, so that they leave time for the
 * others. */
static const uint64_t quiet_faults = FAULT_BIT(wipes) | FAULT_BIT(old_copies);
/* Runs with a recovery leave these out. Most of them damage a disk unnoticed, which the only replica of a
 * forced group would not survive. The others expect a majority. */
static const uint64_t faults_needing_majority =
    FAULT_BIT(rot) | FAULT_BIT(state_rot) | FAULT_BIT(misdirected) | FAULT_BIT(lost_writes) |
    FAULT_BIT(lying) | FAULT_BIT(wipes) | FAULT_BIT(old_copies) | FAULT_BIT(candidates) |
    FAULT_BIT(usurpers) | FAULT_BIT(latecomers);
#undef FAULT_BIT

static uint64_t draw(struct base_prng *prng, uint64_t min, uint64_t max)
{
    return base_prng_range(prng, min, max);
}

static bool chance(struct base_prng *prng, uint32_t per_mille)
{
    return base_prng_chance(prng, per_mille, 1000);
}

static struct shard_node_config node_before_draws(void)
{
    struct shard_node_config config = presets_node(PRESETS_MEMORY_SIZE);
    /* Only runs with --partial balance leaders. No drawn run has a memory budget that its shards share. */
    config.leader_balance = false;
    config.memory = (struct shard_memory){0};
    /* Only runs with repairs draw these two times. */
    config.replace_after_ms = 0;
    config.timing.rest_interval_ms = 0;
    /* A run has too few shards to reach the product's threshold. */
    config.restless_groups_max = 0;
    return config;
}

static void draw_timing(struct base_prng *prng, struct sim_options *options)
{
    struct shard_timing *timing = &options->node.timing;
    bool leased = chance(prng, 500);
    /* Leases trust clocks up to clock_drift_per_mille; reads by quorum trust no clock. */
    uint32_t drift = leased ? 24 : 100;
    options->rate_min = 1000 - (uint32_t)draw(prng, 0, drift);
    options->rate_max = 1000 + (uint32_t)draw(prng, 0, drift);
    /* An election takes two writes and four messages. With a shorter timeout none would ever
     * end. */
    uint64_t election_us =
        2 * (2 * options->sync_us_max + 2 * options->delay_us_max + 2 * options->turn_us_max);
    uint64_t least_ms = election_us * options->rate_max / 1000000 + 50;
    timing->election_timeout_ms = (uint32_t)draw(prng, least_ms, 3 * least_ms);
    if (leased)
        options->lease_ms = (uint32_t)draw(prng, 10, timing->election_timeout_ms);
    timing->heartbeat_interval_ms = timing->election_timeout_ms / (uint32_t)draw(prng, 3, 6);
    timing->retransmit_timeout_ms = (uint32_t)draw(prng, 20, 100);
    timing->window_entries_max = (uint32_t)draw(prng, 1, chance(prng, 300) ? 4 : 256);
    timing->window_bytes_max = draw(prng, 1024, 1 << 20);
    timing->cache_bytes_max = chance(prng, 500) ? 0 : draw(prng, 100, 20000);
    timing->message_bytes_max = draw(prng, 400, 100000);
    timing->reads_max = (uint32_t)draw(prng, 1, 64);
}

static void draw_node(struct base_prng *prng, struct sim_options *options)
{
    struct shard_node_config *node = &options->node;
    draw_timing(prng, options);
    node->apply_bytes_max = draw(prng, 64, 1 << 16);
    node->credit = (uint32_t)draw(prng, 2, chance(prng, 300) ? 6 : 128);
    node->pending_max = node->credit * 8;
    node->read_batches_max = (uint32_t)draw(prng, 2, 64);
    node->flush_bytes = draw(prng, 1000, 100000);
    node->greeting_timeout_ms = (uint32_t)draw(prng, 200, 1000);
    options->sector_size = 128u << draw(prng, 0, 2);
    options->batch_size_max = 1u << draw(prng, 14, 16);
    options->segment_size = 4u * options->batch_size_max;
    /* No run fills it. Some with repairs take small_log_size instead. */
    node->log_size_max = 1024 * options->segment_size + 4 * node->flush_bytes;
    /* Nodes run with 1 in production. With more, a deposed leader leaves more entries behind. */
    static const uint32_t entries[] = {1, 2, 8, 64};
    node->entries_max = entries[options->seed / 4 % (sizeof(entries) / sizeof(entries[0]))];
    node->entry_bytes_max = options->batch_size_max - STORE_RECORD_HEADER_SIZE;
    /* Clients write little, so some runs have small chunks: then copies of vnodes have many. */
    node->move_chunk_bytes = options->seed / 16 % 4 == 0 ? 0 : 64u << options->seed / 16 % 4;
    /* Clients' values are small, so in some runs entries and turns are full after a few of them. */
    node->work_max = options->seed % 3 == 1 ? 128u << options->seed / 3 % 6 : 0;
    /* Values are split in those runs. In half of them, routers fetch even tiny ones by ranges. */
    options->whole_size_max = options->seed % 6 == 4 ? 3 : 0;
    /* In some runs, writes are often refused because too many others wait for an entry. */
    node->waiting_bytes_max = options->seed % WAITING_SCARCE_SEEDS == 8 ? 300 : 0;
}

static uint32_t count_of(uint64_t faults)
{
    return (uint32_t)__builtin_popcountll(faults);
}

/* Chooses what clients ask for, and the limits of routers. */
static void draw_workload(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x776F726B));
    struct base_prng *prng = &drawn;
    options->read_share = chance(prng, 500) ? 300 : (uint32_t)draw(prng, 50, 950);
    /* The checker of histories cannot decide about registers that many clients write at once, so
     * these get the lowest weight. */
    options->kinds[SIM_KEY_REGISTER] = 1;
    for (uint32_t i = SIM_KEY_REGISTER + 1; i < SIM_KEY_KINDS; i++)
        options->kinds[i] = chance(prng, 600) ? 1 : (uint32_t)draw(prng, 1, 20);
    options->hot_share = chance(prng, 600) ? 0 : (uint32_t)draw(prng, 1, 900);
    if (chance(prng, 100))
        options->value_size_max = (uint32_t)draw(prng, 200, SIM_VALUE_SIZE_MAX - 32);
    options->inflight_max = (uint32_t)draw(prng, 1, chance(prng, 500) ? 32 : 1024);
    options->output_pause = (uint32_t)draw(prng, 1, chance(prng, 500) ? 100 : 4096);
    options->router_message_max = (uint32_t)draw(prng, 400, chance(prng, 500) ? 1000 : 65536);
    options->confirm_reads = (int)draw(prng, ROUTER_CONFIRM_NEVER, ROUTER_CONFIRM_ALWAYS);
    options->crowd_count = (uint32_t)draw(prng, 0, 2);
}

/* Chooses the limits of the map and of request records. A value and a list of some words must fit.
 * Longer lists are refused. */
static void draw_limits(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6C696D697473));
    struct base_prng *prng = &drawn;
    struct wire_limits *limits = &options->limits;
    bool small = chance(prng, 400);
    limits->key_size_max =
        (uint32_t)draw(prng, SIM_KEY_SIZE_MAX, small ? 80 : SIM_LIMIT_KEY_SIZE_MAX);
    uint32_t least = options->value_size_max + LIMITS_VALUE_ROOM;
    limits->value_size_max = (uint32_t)draw(prng, least, small ? least + 200 : 8192);
    least = limits->key_size_max + limits->value_size_max + WIRE_REQUEST_HEADER_SIZE +
            WIRE_OP_HEADER_SIZE;
    limits->request_size_max =
        (uint32_t)draw(prng, least, small ? least + 100 : LIMITS_REQUEST_SIZE_MAX);
    options->node.records_bytes_max = chance(prng, 200) ? draw(prng, 2000, 200000) : 4 << 20;
    options->node.memory.memory_records =
        options->node.records_bytes_max; /* For expired records. */
    options->node.request_time_max_ms =
        chance(prng, 500) ? draw(prng, options->request_timeout_ms / 2, 10000) : 60000;
}

/* Draws all kinds, or some of them. One or two may get a weight far above the others. */
static void draw_faults(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6661756C74));
    struct base_prng *prng = &drawn;
    uint32_t share = chance(prng, 100) ? 1000 : (uint32_t)draw(prng, 0, 900);
    for (uint32_t i = 0; i < SIM_FAULT_DRAWN; i++) {
        options->faults |= (uint64_t)chance(prng, share) << i;
        options->weights[i] = (uint32_t)draw(prng, 1, 10);
    }
    while (count_of(options->faults & ~unsure_faults) < FAULT_KINDS_MIN)
        options->faults |= UINT64_C(1) << draw(prng, 0, SIM_FAULT_DRAWN - 1);
    for (uint64_t i = draw(prng, 0, 2); i > 0; i--)
        options->weights[draw(prng, 0, SIM_FAULT_DRAWN - 1)] = 100;
    for (uint32_t i = 0; i < SIM_FAULT_DRAWN; i++)
        options->weights[i] = (quiet_faults >> i & 1) != 0 ? 3 : options->weights[i];
    options->fault_us_mean = options->chaos_us / draw(prng, 20, 120);
}

static void draw_moves(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6D6F766573));
    if (chance(&drawn, MOVES_PER_MILLE))
        options->faults |= UINT64_C(1) << SIM_FAULT_moves;
    if ((options->faults >> SIM_FAULT_moves & 1) != 0 && chance(&drawn, HANDOVERS_PER_MILLE))
        options->faults |= UINT64_C(1) << SIM_FAULT_handovers;
}

static void draw_backlog(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6261636B6C6F67));
    if (chance(&drawn, BACKLOG_PER_MILLE))
        options->faults |= UINT64_C(1) << SIM_FAULT_backlog;
}

void sim_options_draw_repairs(struct sim_options *options, bool always)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x726570616972));
    struct base_prng *prng = &drawn;
    struct shard_node_config *node = &options->node;
    if (!chance(prng, REPAIRS_PER_MILLE) && !always)
        return;
    options->faults |= UINT64_C(1) << SIM_FAULT_repairs;
    options->nodes = SIM_NODES_MAX;
    options->replicas = 3;
    while (options->chaos_us > REPAIRS_CHAOS_US_MAX)
        options->chaos_us /= 2; /* Five nodes cost more. */
    options->small_log_size = draw(prng, 0, 3) * options->segment_size;
    node->snapshot_chunk_bytes = (size_t)256 << draw(prng, 0, 8);
    node->rebuild_rate_max = chance(prng, 300) ? draw(prng, 200000, 2000000) : 0;
    node->replace_after_ms = draw(prng, 1000, 15000);
    if (chance(prng, 600))
        node->timing.rest_interval_ms =
            node->timing.election_timeout_ms * (uint32_t)draw(prng, 1, 10);
}

void sim_options_draw_recovery(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x7265636F766572));
    sim_options_draw_repairs(options, true /* always */);
    options->faults = (options->faults & ~faults_needing_majority) | UINT64_C(1) << SIM_FAULT_moves;
    options->groups = (uint32_t)draw(&drawn, 2, SIM_BORN_GROUPS_MAX);
    options->vnode_bits = (uint32_t)draw(&drawn, 3, 4);
    options->chaos_us = draw(&drawn, 1000000, 5000000); /* After the recovery. */
    options->think_us_mean = options->clients * draw(&drawn, 5000, 20000);
    options->node.replace_after_ms = draw(&drawn, 1000, 5000);
    /* The journal compares the times in a report with the true time. */
    options->wrong_clock_node = 0;
    options->wall_error_ms_max = 50;
    options->rate_min = options->rate_max = 1000;
}

void sim_options_draw_orders(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x726573697A65));
    sim_options_draw_repairs(options, true /* always */);
    /* A machine dies for good, so no other one may lose data. */
    options->faults &= ~(UINT64_C(1) << SIM_FAULT_torn);
    options->faults = (options->faults & ~faults_needing_majority) | UINT64_C(1) << SIM_FAULT_moves;
    options->vnode_bits = 4;
    options->chaos_us = draw(&drawn, 8000000, 20000000);
    options->think_us_mean *= 3;
    /* Most steps wait for all nodes, so frequent faults would keep each order at its first step. */
    options->fault_us_mean = options->chaos_us / draw(&drawn, 1, 20);
    options->loss = 1 + (options->loss >> draw(&drawn, 1, 6));
    options->stragglers = 1 + (options->stragglers >> draw(&drawn, 1, 6));
    if (chance(&drawn, 300))
        options->node.replace_after_ms =
            600000; /* No repair helps an order that waits for a dead node. */
}

void sim_options_draw_lost_disks(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6C6F7374));
    sim_options_draw_repairs(options, true /* always */);
    options->chaos_us = draw(&drawn, 1000000, 6000000); /* After the second loss. */
    options->node.replace_after_ms = draw(&drawn, 1000, 3000);
    options->sector_size = 128; /* Then most entries fill a block: see fault_rot_entry. */
}

void sim_options_draw_collections(struct sim_options *options)
{
    enum { TINY_PAGES_WORK_MAX = 2 << 20 }; /* Up to this limit, shards make pages of 128 bytes. */
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x7061676573));
    options->collections_share = 900;
    if (chance(&drawn, 900)) {
        options->page_size = (uint32_t)draw(&drawn, 64, 256);
        if (options->node.work_max == 0)
            options->node.work_max = TINY_PAGES_WORK_MAX >> draw(&drawn, 0, 6);
    }
    /* A commit has all pages that it changes, so small requests would refuse most transactions. */
    if (chance(&drawn, 850))
        options->limits.request_size_max = LIMITS_REQUEST_SIZE_MAX;
    /* Few collections are in use at a time. With few vnodes, moves meet them. */
    if (chance(&drawn, 400))
        options->faults |= UINT64_C(1) << SIM_FAULT_moves;
    options->vnode_bits = (uint32_t)draw(&drawn, 3, 4);
    options->node.move_chunk_bytes = (size_t)128 << draw(&drawn, 0, 5);
    /* A tree needs many commands to grow, and each fault holds clients up. */
    options->think_us_mean /= 8;
    options->fault_us_mean <<= draw(&drawn, 0, 3);
    options->loss = 1 + (options->loss >> draw(&drawn, 0, 6));
    options->stragglers = 1 + (options->stragglers >> draw(&drawn, 0, 6));
    while (options->chaos_us > COLLECTIONS_CHAOS_US_MAX)
        options->chaos_us /= 2;
}

/* Below the default of value_size_max no string becomes long, and a log must have room for such a value. */
void sim_options_draw_bitmaps(struct sim_options *options)
{
    options->limits.value_size_max = WIRE_VALUE_SIZE_DEFAULT;
    options->limits.request_size_max = WIRE_VALUE_SIZE_DEFAULT + (64 << 10);
    options->batch_size_max = WIRE_VALUE_SIZE_DEFAULT + (128 << 10);
    options->segment_size = UINT64_C(2) * options->batch_size_max;
    options->small_log_size = 0;
    options->node.entry_bytes_max = options->batch_size_max - STORE_RECORD_HEADER_SIZE;
    options->node.log_size_max = 1024 * options->segment_size;
}

void sim_options_draw_caches(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6361636865));
    options->routers = SIM_ROUTERS_MAX;
    if (chance(&drawn, 400))
        options->faults |= UINT64_C(1) << SIM_FAULT_moves;
    options->vnode_bits = (uint32_t)draw(&drawn, 3, 4);
    options->think_us_mean *= 4; /* The other clients only have to be there. */
    while (options->chaos_us > COLLECTIONS_CHAOS_US_MAX)
        options->chaos_us /= 2;
}

/* A cut needs all leaders, and an answer of each to its first question. So faults are rarer than in other runs. */
void sim_options_draw_history(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x686973746F7279));
    if (chance(&drawn, 600))
        options->faults |= UINT64_C(1) << SIM_FAULT_moves;
    if (options->groups == 1 && chance(&drawn, 800))
        options->groups = 2;
    options->vnode_bits = (uint32_t)draw(&drawn, 3, 4);
    options->loss = 1 + (options->loss >> draw(&drawn, 1, 6));
    options->stragglers = 1 + (options->stragglers >> draw(&drawn, 1, 6));
    options->fault_us_mean <<= draw(&drawn, 0, 3);
    options->chaos_us = draw(&drawn, 6000000, COLLECTIONS_CHAOS_US_MAX);
}

/* The old release and the raise come before the usual time with faults, which can therefore be short. */
void sim_options_draw_old_logs(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6F6C64));
    if (chance(&drawn, 400))
        options->faults |= UINT64_C(1) << SIM_FAULT_moves;
    if (options->groups == 1 && chance(&drawn, 700))
        options->groups = 2;
    options->chaos_us = draw(&drawn, 1000000, 8000000);
}

/* A confirmation can be wrong where a leader is deposed, voters change, or a log is damaged. */
void sim_options_draw_confirm(struct sim_options *options)
{
    enum { OFTEN = 60 };
    static const enum sim_fault kinds[] = {SIM_FAULT_singled, SIM_FAULT_deposed, SIM_FAULT_rot};
    const struct sim_narrowing *n = &options->narrowing;
    options->confirm_reads = ROUTER_CONFIRM_ALWAYS;
    options->lease_ms = 0;
    if (n->recover || n->bandwidth)
        return; /* These choose their faults themselves. */
    if (options->seed % 2 == 0)
        sim_options_draw_repairs(options, true /* always */);
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        options->faults |= UINT64_C(1) << kinds[i];
    options->weights[kinds[options->seed % 3]] = OFTEN;
    options->sector_size = 128; /* Then most entries fill a block: see fault_rot_entry. */
    while (options->chaos_us > COLLECTIONS_CHAOS_US_MAX)
        options->chaos_us /= 2;
}

/* Timeouts and windows are those of production. Values and rates are about a thirtieth of 8 MiB and 100 Mbit/s. */
void sim_options_draw_bandwidth(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x72617465));
    struct shard_node_config *node = &options->node;
    struct shard_timing *timing = &node->timing;
    options->link_rate = draw(&drawn, 200 << 10, 600 << 10);
    options->routers = SIM_ROUTERS_MAX;
    options->groups = (uint32_t)draw(&drawn, 2, SIM_BORN_GROUPS_MAX);
    options->vnode_bits = 3;
    options->chaos_us = draw(&drawn, 25000000, 35000000);
    options->switch_us = options->seed / 4 % 2 == 0 ? 0 : draw(&drawn, 100000, 600000);
    options->think_us_mean *= 8; /* The other clients only have to be there. */
    options->request_timeout_ms = 20000;
    options->silence_ms = 150;
    options->lease_ms = options->lease_ms == 0 ? 0 : 200;
    options->batch_size_max = 1 << 20;
    options->segment_size = UINT64_C(2) * options->batch_size_max;
    options->small_log_size = 0;
    options->limits.value_size_max = SIM_BANDWIDTH_VALUE_SIZE_MAX;
    options->limits.request_size_max = SIM_BANDWIDTH_VALUE_SIZE_MAX + (64 << 10);
    timing->election_timeout_ms = 300;
    timing->heartbeat_interval_ms = 50;
    timing->retransmit_timeout_ms = 200;
    timing->window_entries_max = 1024;
    timing->window_bytes_max = 16 << 20;
    node->entry_bytes_max = options->batch_size_max - STORE_RECORD_HEADER_SIZE;
    node->flush_bytes = options->segment_size;
    node->log_size_max = 1024 * options->segment_size;
    node->records_bytes_max = 4 << 20;
    node->request_time_max_ms = 60000;
    node->work_max = node->waiting_bytes_max = node->move_chunk_bytes = 0;
    node->snapshot_chunk_bytes = 32 << 10;
    if (!bandwidth_is_calm(options))
        return;
    options->faults = options->seed % 4 == 0 ? UINT64_C(1) << SIM_FAULT_moves : 0;
    options->wrong_clock_node = 0;
    options->nodes = options->seed % 3 == 0 ? SIM_NODES_MAX : 3;
    options->replicas = 3;
}

void sim_options_draw_long(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x6C6F6E67));
    struct base_prng *prng = &drawn;
    bool are_rare = chance(prng, 200);
    for (uint32_t i = 0; i < SIM_ROUTERS_MAX; i++)
        options->long_key_counts[i] = (uint32_t)(are_rare ? draw(prng, 4, 8) : draw(prng, 1, 3));
    if (chance(prng, 300))
        options->long_key_counts[1] = 0;
    options->part_size = (uint32_t)draw(prng, 64, chance(prng, 500) ? 256 : 1024);
    if (chance(prng, 100)) {
        options->stall = chance(prng, 500) ? SIM_STALL_OPEN : SIM_STALL_VOTED;
        options->faults |= UINT64_C(1) << SIM_FAULT_lossy_links;
    }
    if (options->stall == SIM_STALL_OPEN) { /* Requests have to outlast the stall. */
        options->request_timeout_ms = 8000;
        options->node.request_time_max_ms = 60000;
    }
    options->long_timeout_ms = options->request_timeout_ms * (uint32_t)draw(prng, 1, 3);
    /* Only the workloads on strings swap databases and watch keys. */
    if (chance(prng, 300))
        options->collections_share /= 3;
    /* A stage lives for a moment, so many short runs with frequent faults find more than a few long ones. */
    options->chaos_us = draw(prng, 1500000, chance(prng, 50) ? 12000000 : 4000000);
    options->fault_us_mean = options->chaos_us / draw(prng, 3, 30);
    if (chance(prng, 800)) /* The quiet time after one of these would fill the run. */
        options->faults &= ~(quiet_faults | UINT64_C(1) << SIM_FAULT_candidates);
}

/* Rounds meet each other only while requests succeed. So these runs are short and busy, and have fewer random faults. */
void sim_options_draw_rounds(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x726F756E6473));
    struct base_prng *prng = &drawn;
    static const enum sim_fault aimed[] = {SIM_FAULT_routers,    SIM_FAULT_pauses,
                                           SIM_FAULT_stragglers, SIM_FAULT_partitions,
                                           SIM_FAULT_crashes,    SIM_FAULT_moves};
    options->crowd_count = chance(prng, 800) ? 1 : 2;
    options->round_faults = 2u << draw(prng, 0, 3);
    /* Other transactions make the shards refuse the operations of rounds, so most runs have few. */
    options->other_jobs_share = options->narrowing.collections ? 700 : 10u << draw(prng, 0, 5);
    options->several_keys_share = 20u << draw(prng, 0, 4);
    if (options->node.work_max != 0 && chance(prng, 500))
        options->node.work_max = 128; /* Then most parts take several entries. */
    /* Heartbeats cost as much as before, and a second has room for more rounds. */
    uint64_t *times[] = {&options->delay_us_min, &options->delay_us_max, &options->sync_us_min,
                         &options->sync_us_max, &options->turn_us_max};
    uint64_t haste = draw(prng, 2, 4);
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++)
        *times[i] = 10 + (*times[i] >> haste);
    options->routers = SIM_ROUTERS_MAX;
    options->clients = (uint32_t)draw(prng, SIM_CLIENTS_MAX / 2, SIM_CLIENTS_MAX);
    options->groups = (uint32_t)draw(prng, 2, SIM_BORN_GROUPS_MAX);
    options->vnode_bits = (uint32_t)draw(prng, 3, 4);
    options->think_us_mean = draw(prng, 500, 4000);
    if (chance(prng, 900)) { /* With less room, few commands are under way at once. */
        options->inflight_max += 64;
        options->node.credit += 32;
        options->node.pending_max = options->node.credit * 8;
        options->node.records_bytes_max = options->node.memory.memory_records = 4 << 20;
    }
    if (chance(prng, 600)) /* The faults that aim at rounds are then nearly the only ones. */
        options->faults &= UINT64_C(1) << SIM_FAULT_duplicates | UINT64_C(1) << SIM_FAULT_reorder |
                           UINT64_C(1) << SIM_FAULT_repairs;
    options->loss = 1 + (options->loss >> draw(prng, 1, 6));
    options->stragglers = 1 + (options->stragglers >> draw(prng, 1, 6));
    for (size_t i = 0; i < sizeof(aimed) / sizeof(aimed[0]); i++)
        options->faults |= (uint64_t)chance(prng, 500) << aimed[i];
    if (options->narrowing.recover || options->narrowing.history)
        return; /* These have chosen the length of the run. */
    options->chaos_us = draw(prng, 3000000, 5000000);
    options->fault_us_mean = options->chaos_us / draw(prng, 1, 8);
    if (chance(prng, 800)) /* The quiet time after one of these would fill the run. */
        options->faults &= ~(quiet_faults | UINT64_C(1) << SIM_FAULT_candidates);
}

/* Handovers need what rounds need: two busy routers, quick messages, and few faults beside those that aim at them. */
void sim_options_draw_hot_keys(struct sim_options *options)
{
    uint32_t crowd_count = options->crowd_count;
    sim_options_draw_rounds(options);
    options->crowd_count = crowd_count;
    options->faults |= UINT64_C(1) << SIM_FAULT_routers;
}

/* A fault that closes a subscriber hides what it has missed before. So the runs are short, and many have few faults. */
void sim_options_draw_messages(struct sim_options *options)
{
    enum { ELECTION_MS = 300, LEASE_MS = 100, DRIFT = 24 };
    static const enum sim_fault aimed[] = {
        SIM_FAULT_routers,     SIM_FAULT_pauses,     SIM_FAULT_long_pauses, SIM_FAULT_stragglers,
        SIM_FAULT_partitions,  SIM_FAULT_singled,    SIM_FAULT_crashes,     SIM_FAULT_deposed,
        SIM_FAULT_lossy_links, SIM_FAULT_slow_links, SIM_FAULT_drains,      SIM_FAULT_moves};
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x707562737562));
    struct base_prng *prng = &drawn;
    struct shard_timing *timing = &options->node.timing;
    options->has_events = chance(prng, 500);
    options->has_library = options->has_events && chance(prng, 250);
    options->has_homes = !options->has_library && chance(prng, 400);
    options->routers = SIM_ROUTERS_MAX;
    options->groups = (uint32_t)draw(prng, 2, SIM_BORN_GROUPS_MAX);
    options->vnode_bits = (uint32_t)draw(prng, 3, 4);
    options->clients = 2; /* The other clients only have to be there. */
    options->think_us_mean = draw(prng, 50000, 200000);
    options->inflight_max += 16;
    options->chaos_us = draw(prng, 2000000, chance(prng, 200) ? 12000000 : 5000000);
    options->fault_us_mean = options->chaos_us / draw(prng, 2, 20);
    options->loss = 1 + (options->loss >> draw(prng, 0, 6));
    options->stragglers = 1 + (options->stragglers >> draw(prng, 0, 6));
    uint64_t repairs = options->faults & UINT64_C(1) << SIM_FAULT_repairs;
    if (options->seed % 4 == 0) {
        options->faults = (SIM_FAULTS_PLANNED & ~(UINT64_C(1) << SIM_FAULT_repairs)) | repairs;
        options->weights[SIM_FAULT_drains] = 10;
        options->weights[SIM_FAULT_routers] = 3;
    } else if (chance(prng, 700)) {
        options->faults = UINT64_C(1) << SIM_FAULT_duplicates | (chance(prng, 500) ? repairs : 0);
        for (size_t i = 0; i < sizeof(aimed) / sizeof(aimed[0]); i++)
            options->faults |= (uint64_t)chance(prng, 250) << aimed[i];
        options->faults |= (uint64_t)options->has_homes << SIM_FAULT_pauses;
    }
    /* A write that times out closes subscribers. So planned work needs the timeout and the room of production.
     * So do the commits that must outlive their tickets. */
    if (options->seed % 4 == 0 || options->seed % 8 == 5 || options->narrowing.faults_given) {
        options->request_timeout_ms = 5000;
        options->node.waiting_bytes_max = 0;
        options->node.records_bytes_max = options->node.memory.memory_records = 4 << 20;
        options->node.request_time_max_ms = 60000;
    }
    /* The sequencer's times are constants, which are made for the election timeout of production. */
    if (timing->election_timeout_ms < ELECTION_MS) {
        timing->election_timeout_ms = ELECTION_MS;
        timing->heartbeat_interval_ms = ELECTION_MS / 4;
        if (options->node.timing.rest_interval_ms != 0)
            timing->rest_interval_ms = ELECTION_MS * (uint32_t)draw(prng, 1, 10);
    }
    /* Its term trusts the clocks as leases do, and only runs with leases have such clocks. */
    if (options->lease_ms == 0) {
        options->lease_ms = LEASE_MS;
        options->rate_min = options->rate_min < 1000 - DRIFT ? 1000 - DRIFT : options->rate_min;
        options->rate_max = options->rate_max > 1000 + DRIFT ? 1000 + DRIFT : options->rate_max;
    }
}

/* In some runs with wrong clocks only one clock is wrong, by more than the run lasts. The others
 * are right, so checkers can compare the clocks of groups with the true time. */
static void draw_wrong_clock(struct sim_options *options)
{
    struct base_prng drawn = base_prng_seeded(options->seed ^ UINT64_C(0x636C6F636B));
    if (!chance(&drawn, 500))
        return;
    options->wrong_clock_node = (uint32_t)draw(&drawn, 1, options->nodes);
    options->wall_error_ms_max = 10;
    options->rate_min = options->rate_max = 1000;
}

void sim_options_draw(struct sim_options *options, uint64_t seed)
{
    struct base_prng drawn = base_prng_seeded(seed);
    struct base_prng *prng = &drawn;
    *options = (struct sim_options){.seed = seed, .node = node_before_draws()};
    options->nodes = chance(prng, 600) ? 3 : (uint32_t)draw(prng, 4, SIM_NODES_MAX);
    options->replicas = options->nodes == 5 && chance(prng, 400) ? 5 : 3;
    options->groups = (uint32_t)draw(prng, 1, SIM_BORN_GROUPS_MAX);
    options->routers = chance(prng, 100) ? 1 : SIM_ROUTERS_MAX;
    options->clients = (uint32_t)draw(prng, 2, SIM_CLIENTS_MAX);
    options->vnode_bits = (uint32_t)draw(prng, 3, SIM_VNODE_BITS_MAX);
    options->loss = (uint32_t)draw(prng, 1, 100);
    options->duplicates = (uint32_t)draw(prng, 1, 100);
    options->stragglers = (uint32_t)draw(prng, 1, 50);
    /* These runs have the product's entries_max, so only their long rounds let entries overlap. */
    bool is_far = options->seed % 16 == 2;
    options->delay_us_min = draw(prng, 20, 500) + (is_far ? 4000 : 0);
    options->delay_us_max = options->delay_us_min + draw(prng, 0, 10000);
    options->sync_us_min = draw(prng, 50, 1000);
    options->sync_us_max = options->sync_us_min + draw(prng, 0, 10000);
    options->turn_us_max = draw(prng, 0, 2000);
    options->chaos_us =
        chance(prng, 800) ? draw(prng, 10000000, 60000000) : draw(prng, 60000000, 120000000);
    options->wall_error_ms_max = chance(prng, 500) ? 100 : 5000;
    options->busy = (uint32_t)draw(prng, 1, 100);
    options->keys = (uint32_t)draw(prng, 1, 6);
    options->value_size_max = (uint32_t)draw(prng, 8, 200);
    /* About as many messages then carry operations as keep leaders alive. */
    options->think_us_mean = options->clients * draw(prng, 2500, 20000);
    options->request_timeout_ms = (uint32_t)draw(prng, 1000, 4000);
    options->silence_ms = (uint32_t)draw(prng, 100, 600);
    draw_node(prng, options);
    draw_workload(options);
    draw_limits(options);
    draw_faults(options);
    draw_moves(options);
    draw_backlog(options);
    sim_options_draw_repairs(options, false /* always */);
    draw_wrong_clock(options);
}

/* Prints the weights of the kinds that the run has. */
static void print_weights(const struct sim_options *options, FILE *out)
{
    fprintf(out, " weights=");
    const char *comma = "";
    for (uint32_t i = 0; i < SIM_FAULT_COUNT; i++) {
        if ((options->faults >> i & 1) == 0)
            continue;
        fprintf(out, "%s%u", comma, options->weights[i]);
        comma = ",";
    }
}

void sim_options_print(const struct sim_options *o, FILE *out)
{
    const struct shard_node_config *n = &o->node;
    const struct shard_timing *t = &n->timing;
    fprintf(out, "seed=%llu nodes=%u groups=%u replicas=%u routers=%u clients=%u vnode_bits=%u",
            (unsigned long long)o->seed, o->nodes, o->groups, o->replicas, o->routers, o->clients,
            o->vnode_bits);
    fprintf(out, " faults=");
    sim_faults_print(o->faults, out);
    print_weights(o, out);
    if (o->narrowing.overload)
        overload_plan_print(&o->overload, out);
    if (o->narrowing.partial)
        partial_plan_print(&o->partial, out);
    if (o->link_rate != 0)
        fprintf(out, " link_rate=%llu switch_us=%llu", (unsigned long long)o->link_rate,
                (unsigned long long)o->switch_us);
    if (o->narrowing.long_transactions)
        fprintf(out, " long_ms=%u long_keys=%u/%u part=%u stall=%d", o->long_timeout_ms,
                o->long_key_counts[0], o->long_key_counts[1], o->part_size, (int)o->stall);
    if (o->narrowing.messages)
        fprintf(out, " events=%d library=%d homes=%d", o->has_events, o->has_library, o->has_homes);
    fprintf(out, " crowd=%u round_faults=%u", o->crowd_count, o->round_faults);
    fprintf(out, " limits=%u/%u/%u records=%llu request_time_ms=%llu", o->limits.key_size_max,
            o->limits.value_size_max, o->limits.request_size_max,
            (unsigned long long)n->records_bytes_max, (unsigned long long)n->request_time_max_ms);
    fprintf(out,
            " loss=%u duplicates=%u stragglers=%u delay_us=%llu..%llu sync_us=%llu..%llu"
            " turn_us=%llu fault_us=%llu think_us=%llu chaos_us=%llu rate=%u..%u wall_ms=%llu"
            " wrong_clock=%u busy=%u",
            o->loss, o->duplicates, o->stragglers, (unsigned long long)o->delay_us_min,
            (unsigned long long)o->delay_us_max, (unsigned long long)o->sync_us_min,
            (unsigned long long)o->sync_us_max, (unsigned long long)o->turn_us_max,
            (unsigned long long)o->fault_us_mean, (unsigned long long)o->think_us_mean,
            (unsigned long long)o->chaos_us, o->rate_min, o->rate_max,
            (unsigned long long)o->wall_error_ms_max, o->wrong_clock_node, o->busy);
    fprintf(out,
            " reads=%u kinds=%u/%u/%u/%u/%u hot=%u inflight=%u output_pause=%u router_message=%u"
            " sector=%u segment=%llu batch=%u log_size_max=%llu flush_bytes=%llu keys=%u value=%u"
            " timeout_ms=%u silence_ms=%u lease_ms=%u heartbeat=%u election=%u retransmit=%u "
            "window=%u/%zu"
            " cache=%zu message=%zu reads_max=%u apply=%zu credit=%u read_batches=%u greeting=%u"
            " move_chunk=%zu work=%llu page=%u whole=%u confirm=%d\n",
            o->read_share, o->kinds[0], o->kinds[1], o->kinds[2], o->kinds[3], o->kinds[4],
            o->hot_share, o->inflight_max, o->output_pause, o->router_message_max, o->sector_size,
            (unsigned long long)o->segment_size, o->batch_size_max,
            (unsigned long long)n->log_size_max, (unsigned long long)n->flush_bytes, o->keys,
            o->value_size_max, o->request_timeout_ms, o->silence_ms, o->lease_ms,
            t->heartbeat_interval_ms, t->election_timeout_ms, t->retransmit_timeout_ms,
            t->window_entries_max, t->window_bytes_max, t->cache_bytes_max, t->message_bytes_max,
            t->reads_max, n->apply_bytes_max, n->credit, n->read_batches_max,
            n->greeting_timeout_ms, n->move_chunk_bytes, (unsigned long long)n->work_max,
            o->page_size, o->whole_size_max, o->confirm_reads);
}
