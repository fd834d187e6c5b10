#include "tests/sim/overload/plan.h"

#include "lib/base/prng.h"
#include "tests/lib/presets/courier.h"
#include "tests/lib/presets/node.h"
#include "tests/sim/options.h"

static uint32_t draw(struct base_prng *prng, uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(prng, min, max);
}

/* The three counts have no common divisor. So 15 seeds in a row pair each limit with each event, and 60
 * have every combination. */
static struct overload_plan draw_plan(struct base_prng *prng, uint64_t seed)
{
    struct overload_plan plan = {.limit = (seed - 1) % OVERLOAD_LIMIT_COUNT,
                                 .event = (seed - 1) % OVERLOAD_EVENT_COUNT,
                                 .command = (seed - 1) % OVERLOAD_COMMAND_COUNT};
    plan.writers = draw(prng, 0, 2) == 0 ? draw(prng, 4, 16) : draw(prng, 40, OVERLOAD_WRITERS_MAX);
    plan.value_size = draw(prng, OVERLOAD_VALUE_SIZE_MAX / 2, OVERLOAD_VALUE_SIZE_MAX);
    plan.factor = draw(prng, 0, 3) == 0 ? 3 : 10;
    plan.has_library = draw(prng, 0, 1) == 0;
    plan.volume.disk_rate = draw(prng, 500, 900) << 10;
    if (plan.limit == OVERLOAD_COMPACTIONS || (plan.limit == OVERLOAD_FOLLOWER && seed % 9 != 0)) {
        plan.volume.disk_rate *= 4;
        plan.volume.amplification = draw(prng, 2, 4);
    }
    bool lacks_cpu = plan.limit == OVERLOAD_FOLLOWER || draw(prng, 0, 1) == 0;
    plan.volume.compaction_rate = plan.volume.disk_rate / (lacks_cpu ? 2 : 1);
    return plan;
}

static void draw_cluster(struct base_prng *prng, struct sim_options *options)
{
    const struct overload_plan *plan = &options->overload;
    options->replicas = 3;
    options->nodes = draw(prng, 0, 2) == 0 ? draw(prng, 4, SIM_NODES_MAX) : 3;
    options->groups = draw(prng, 1, plan->limit == OVERLOAD_FOLLOWER ? 2 : 3);
    if (plan->event == OVERLOAD_MOVE && options->groups == 1)
        options->groups = 2;
    /* These two would otherwise change which node has the most work, and with it the capacity. */
    if (plan->event == OVERLOAD_MOVE || plan->limit == OVERLOAD_FOLLOWER)
        options->nodes = 3;
    options->routers = plan->has_library ? SIM_ROUTERS_MAX : draw(prng, 1, SIM_ROUTERS_MAX);
    options->vnode_bits = 4;
    options->delay_us_min = draw(prng, 0, 3) == 0 ? 10000 : draw(prng, 500, 2000);
    options->delay_us_max = options->delay_us_min + 500;
    options->sync_us_min = 1000;
    options->sync_us_max = draw(prng, 1000, 4000);
    options->turn_us_max = 1000;
}

/* Times and queues are those of production. Sizes on the disk shrink with its rate. */
static void set_limits(struct sim_options *options)
{
    const struct router_courier_config courier = presets_courier();
    struct shard_node_config *node = &options->node;
    options->request_timeout_ms = courier.request_timeout_ms;
    options->silence_ms = courier.silence_ms;
    options->inflight_max = courier.inflight_max;
    options->router_message_max = options->output_pause = 1 << 20;
    options->lease_ms = options->lease_ms == 0 ? 0 : 200;
    options->limits.value_size_max = 8192;
    options->limits.request_size_max = 128 << 10;
    options->sector_size = 512;
    options->batch_size_max = 256 << 10;
    options->segment_size = UINT64_C(2) * options->batch_size_max;
    /* A slow follower falls out of this log, unless the leaders wait for it. */
    options->small_log_size =
        options->overload.limit == OVERLOAD_FOLLOWER ? 16 * options->segment_size : 0;
    *node = presets_node(PRESETS_MEMORY_SIZE);
    node->leader_balance = false;
    node->entry_bytes_max = options->batch_size_max - STORE_RECORD_HEADER_SIZE;
    node->apply_bytes_max = node->move_chunk_bytes = node->snapshot_chunk_bytes = 16 << 10;
    node->flush_bytes = VOLUME_FILE_SIZE;
    node->log_size_max = 1024 * options->segment_size;
    if (options->overload.event != OVERLOAD_REBUILD)
        return;
    /* The copy takes six seconds or more, in which the clients fill the log several times. A much longer
     * copy would reach the bound of the kept log, where leaders slow the writers on purpose. */
    options->small_log_size = 3 * options->segment_size;
    node->rebuild_rate_max = OVERLOAD_DATA_SIZE / options->groups / 6;
}

static void draw_faults(struct base_prng *prng, struct sim_options *options)
{
    struct overload_plan *plan = &options->overload;
    /* Without one of these, a run might only lose a few messages. */
    static const uint64_t grave[] = {OVERLOAD_FAULT(crashes), OVERLOAD_FAULT(partitions),
                                     OVERLOAD_FAULT(pauses), OVERLOAD_FAULT(power),
                                     OVERLOAD_FAULT(routers)};
    options->faults = (options->faults & OVERLOAD_FAULTS) |
                      grave[draw(prng, 0, sizeof(grave) / sizeof(grave[0]) - 1)];
    plan->onset_seconds = draw(prng, 1, 6);
    plan->fault_seconds = draw(prng, 4, 15);
    options->fault_us_mean = plan->fault_seconds * UINT64_C(1000000) / draw(prng, 8, 40);
}

void overload_plan_draw(struct sim_options *options)
{
    struct base_prng prng = base_prng_seeded(options->seed ^ UINT64_C(0x6F7665726C6F6164));
    options->overload = draw_plan(&prng, options->seed);
    draw_cluster(&prng, options);
    set_limits(options);
    if (options->narrowing.random_faults)
        draw_faults(&prng, options);
    else
        options->faults = 0;
    options->wrong_clock_node = 0;
    /* Level 0 fills and empties in a cycle, and a rate is only fair over a whole one. */
    options->chaos_us = options->overload.limit == OVERLOAD_LOG ? 10000000 : 30000000;
    options->clients = 3; /* The usual clients bring their checkers of safety, and little load. */
    options->think_us_mean = 300000;
    options->value_size_max = 100;
}

void overload_plan_print(const struct overload_plan *plan, FILE *out)
{
    static const char *const limits[] = {"log", "compactions", "follower"};
    static const char *const events[] = {"nothing", "failover", "slowdown", "move", "rebuild"};
    static const char *const commands[] = {"set", "script", "multi", "mixed"};
    fprintf(out, " limit=%s event=%s command=%s writers=%u write_size=%u factor=%u libtorc=%d",
            limits[plan->limit], events[plan->event], commands[plan->command], plan->writers,
            plan->value_size, plan->factor, plan->has_library);
    fprintf(out, " disk_rate=%llu compaction_rate=%llu amplification=%llu",
            (unsigned long long)plan->volume.disk_rate,
            (unsigned long long)plan->volume.compaction_rate,
            (unsigned long long)plan->volume.amplification);
}
