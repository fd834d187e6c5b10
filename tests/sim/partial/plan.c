#include "tests/sim/partial/plan.h"

#include "lib/base/prng.h"
#include "tests/lib/presets/courier.h"
#include "tests/lib/presets/node.h"
#include "tests/sim/options.h"
#include "tests/sim/partial/repair.h"

enum {
    /* Leader balancing resumes after 30 s of calm, and a node counts as slow for 60 s before that. */
    SHORT_FAULT_US = 50000000,
    LONG_FAULT_US = 120000000,
};

static uint32_t draw(struct base_prng *prng, uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(prng, min, max);
}

/* Each round of seeds has every kind. The first round has all traffic, and three rounds have every direction. */
static struct partial_plan draw_plan(struct base_prng *prng, uint64_t seed)
{
    uint64_t round = (seed - 1) / PARTIAL_KIND_LAST;
    struct partial_plan plan = {.kind = 1 + (seed - 1) % PARTIAL_KIND_LAST, .direction = round % 3};
    if (plan.kind == PARTIAL_ROUTER_LINK || plan.kind == PARTIAL_ROUTER_LINKS)
        plan.far_end = PARTIAL_ONE_ROUTER;
    if (plan.kind == PARTIAL_MTU)
        plan.far_end = PARTIAL_ALL_NODES - round / 3 % 3;
    if (plan.kind == PARTIAL_LOSS) {
        plan.far_end = round % 2;
        plan.loss = draw(prng, 10, 200);
    }
    if (plan.kind == PARTIAL_REPAIR) {
        plan.drains = round % 2 == 1;
        plan.far_end = round / 2 % 2 == 0 ? PARTIAL_ALL_NODES : PARTIAL_ONE_NODE;
    }
    if (plan.kind == PARTIAL_STUTTER)
        plan.disk_us = draw(prng, 700000, 1500000);
    if (plan.kind == PARTIAL_SLOW_SYNCS || plan.kind == PARTIAL_SLOW_READS)
        plan.disk_us = round % 2 == 0 ? UINT32_MAX : draw(prng, 600000, 3000000);
    if (plan.kind == PARTIAL_ALL_SYNCS)
        plan.disk_us = UINT32_MAX;
    plan.has_writes = round % 5 != 4;
    plan.has_moves = plan.has_writes && (round == 0 || draw(prng, 0, 1) == 0);
    plan.has_subscriptions = plan.has_writes && (round == 0 || draw(prng, 0, 1) == 0);
    return plan;
}

static void draw_cluster(struct base_prng *prng, struct sim_options *options)
{
    options->groups =
        draw(prng, options->partial.kind == PARTIAL_NODE_LINK ? 3 : 2, SIM_BORN_GROUPS_MAX);
    bool is_large =
        options->partial.kind == PARTIAL_LOST_SHARD || options->partial.kind == PARTIAL_REPAIR;
    if (is_large) {
        options->nodes = SIM_NODES_MAX;
        options->groups = SIM_BORN_GROUPS_MAX;
    }
    if (is_large || options->partial.kind == PARTIAL_ZONES_APART)
        options->replicas = PARTIAL_ZONES;
    options->routers = SIM_ROUTERS_MAX;
    options->vnode_bits = 4;
    options->delay_us_max = options->delay_us_min + draw(prng, 0, 2000);
    options->sync_us_max = options->sync_us_min + draw(prng, 0, 4000);
    options->turn_us_max = draw(prng, 0, 1000);
}

/* The bounds are in seconds, so all times and queues are those of production. */
static void set_limits(struct sim_options *options)
{
    const struct router_courier_config courier = presets_courier();
    struct shard_node_config *node = &options->node;
    options->request_timeout_ms = courier.request_timeout_ms;
    options->silence_ms = courier.silence_ms;
    options->inflight_max = 1024;
    options->router_message_max = options->output_pause = 1 << 20;
    options->lease_ms = options->lease_ms == 0 ? 0 : 200;
    options->limits.value_size_max = 32 << 10;
    options->limits.request_size_max = 64 << 10;
    options->sector_size = 512;
    options->batch_size_max = 128 << 10;
    options->segment_size = UINT64_C(2) * options->batch_size_max;
    options->small_log_size = 0;
    *node = presets_node(PRESETS_MEMORY_SIZE);
    node->leader_balance = true;
    if (options->partial.kind == PARTIAL_REPAIR)
        node->replace_after_ms = PARTIAL_REPLACE_AFTER_MS;
    node->entry_bytes_max = options->batch_size_max - STORE_RECORD_HEADER_SIZE;
    node->flush_bytes = options->segment_size;
    node->log_size_max = 1024 * options->segment_size;
}

void partial_plan_draw(struct sim_options *options)
{
    struct base_prng prng = base_prng_seeded(options->seed ^ UINT64_C(0x7061727469616C));
    options->partial = draw_plan(&prng, options->seed);
    draw_cluster(&prng, options);
    set_limits(options);
    if (draw(&prng, 0, 1) == 0)
        options->node.restless_groups_max = 0; /* Idle shards rest, as in a large cluster. */
    options->chaos_us = draw(&prng, 0, 2) == 0 ? LONG_FAULT_US : SHORT_FAULT_US;
    options->faults = options->partial.has_moves ? UINT64_C(1) << SIM_FAULT_moves : 0;
    options->wrong_clock_node = 0;
    options->crowd_count = 1; /* The canaries are too slow to make a crowd. */
    options->clients = 3;     /* The usual clients bring their checkers of safety. */
    options->think_us_mean = 600000;
    options->value_size_max = 100;
    options->operations_max = options->partial.has_writes ? 0 : 1;
}

uint32_t partial_plan_node_in(const struct sim_options *options, uint32_t zone, uint32_t group)
{
    bool takes_second = group % 2 == 1 && zone + PARTIAL_ZONES < options->nodes;
    return 1 + zone + (takes_second ? PARTIAL_ZONES : 0);
}

const char *partial_plan_name(const struct partial_plan *plan)
{
    static const char *const names[PARTIAL_KIND_LAST + 1] = {
        "none",     "node_link",   "router_link", "router_links", "loss",
        "mtu",      "zones_apart", "slow_syncs",  "slow_reads",   "stutter",
        "minority", "lost_shard",  "all_syncs",   "repair"};
    return names[plan->kind];
}

void partial_plan_print(const struct partial_plan *plan, FILE *out)
{
    static const char *const directions[] = {"both", "outbound", "inbound"};
    static const char *const ends[] = {"node", "router", "all_nodes"};
    fprintf(out, " fault=%s direction=%s far_end=%s packet_loss=%u disk_us=%llu",
            partial_plan_name(plan), directions[plan->direction], ends[plan->far_end], plan->loss,
            (unsigned long long)plan->disk_us);
    fprintf(out, " writes=%d subscriptions=%d drains=%d", plan->has_writes, plan->has_subscriptions,
            plan->drains);
}
