#include "tests/sim/weeks/run.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/lib/counting.h"
#include "tests/sim/weeks/operator.h"

struct run {
    const struct run_options *options;
    struct outcome *outcome;
    struct world world;
    struct operator_state operator_state;
    struct counting counting;
    struct balancer *balancer;
    uint64_t clock_offset_ms; /* Each leader has a monotonic clock of its own. */
    enum balancer_state state;
};

static void change_leader(struct run *run)
{
    balancer_free(run->balancer);
    run->balancer = balancer_new(&run->counting.allocator, REPORT_AGE_MS);
    run->clock_offset_ms = world_draw(&run->world, UINT32_MAX);
    run->outcome->checks.leader_since_ms = run->world.now_ms;
}

static void trace(struct run *run, const struct balancer_verdict *verdict)
{
    if (run->options->traces && verdict->state != run->state) {
        const struct shares shares = shares_of(&run->world, false /* is_present */);
        printf("day %5.2f  shard %.2f  node %.2f  %s: %s\n", (double)run->world.now_ms / DAY_MS,
               shares.shard, shares.node, balancer_state_name(verdict->state),
               balancer_verdict_reason(verdict).text);
    }
    run->state = verdict->state;
}

static void step(struct run *run)
{
    struct world *world = &run->world;
    struct checks *checks = &run->outcome->checks;
    struct hour *hour = &run->outcome->hours[world->now_ms / HOUR_MS];
    struct balancer_verdict verdict;
    world_inject_faults(world);
    operator_act(&run->operator_state, world);
    if ((world->scenario->traits & RESTARTS) && world_happens(world, 5 * DAY_MS)) {
        change_leader(run);
        hour->has_new_leader = true;
    }
    uint64_t clock_ms = world->now_ms + run->clock_offset_ms;
    world_report(world, run->balancer, clock_ms);
    if (world->now_ms % HOUR_MS == 0) {
        checks_hour(checks, world);
        hour->mean = shares_of(world, false /* is_present */);
        hour->present = shares_of(world, true /* is_present */);
        hour->is_forbidden = world_forbids_orders(world);
    }
    const Torc__Wire__Place *change =
        bug_step(run->options->bug, run->balancer, world, clock_ms, &verdict);
    trace(run, &verdict);
    /* An order gets lost if shard 0 has no majority for a moment. */
    if (change != NULL && world_draw(world, 20) != 0) {
        hour->moved_bytes += checks_order(checks, world, change);
        hour->order_count++;
    }
}

void run_scenario(const struct run_options *options, struct outcome *ret_outcome)
{
    static struct run run;
    TORC_ASSERT(options->scenario->days * 24 <= HOURS_MAX);
    memset(ret_outcome, 0, sizeof(*ret_outcome));
    run = (struct run){.options = options, .outcome = ret_outcome};
    counting_init(&run.counting);
    world_init(&run.world, options->scenario, options->seed,
               options->is_off ? CLUSTER_AUTO_OFF : CLUSTER_AUTO_ON);
    change_leader(&run);
    while (run.world.now_ms < options->scenario->days * DAY_MS &&
           (options->awaited == NULL || ret_outcome->checks.failed_ms[*options->awaited] == 0)) {
        step(&run);
        run.world.now_ms += STEP_MS;
        tenants_advance(&run.world.tenants, &run.world.map, run.world.now_ms);
        world_carry_out(&run.world);
    }
    checks_end(&ret_outcome->checks, &run.world);
    balancer_free(run.balancer);
    counting_fini(&run.counting);
    world_fini(&run.world);
}
