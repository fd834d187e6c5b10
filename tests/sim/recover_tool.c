/* `torc-admin recover` on simulated time: does with admin/client/recovery/run.h what the command does. */
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    TICK_US = 50000,
    READING_US_MAX = 300000, /* The operator reads the plan. */
    STEP_US_MAX = 10000000,  /* The command gives up after so long in one step. */
    SILENCE_MS = 1200,       /* Longer than a greeting, during which a node shows no replicas. */
};

/* The operator allows every group to begin empty. Only one without a replica may. */
static const uint32_t all_groups[SIM_PLAIN_GROUPS_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};

uint32_t tool_lost_nodes(const struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    uint32_t lost = 0;
    for (uint32_t i = 0; map != NULL && i < map->node_count; i++)
        lost |= (uint32_t)sim->hosts[map->nodes[i].id - 1].lost << (map->nodes[i].id - 1);
    return lost;
}

static void send(void *context, uint32_t node, enum wire_type type, const ProtobufCMessage *body)
{
    struct sim_tool *tool = context;
    const Torc__Wire__Recover *recover = (const Torc__Wire__Recover *)body;
    if (type == WIRE_TYPE_RECOVER && recover->step == TORC__WIRE__RECOVER__STEP__FENCE)
        recover_note_fence(tool->sim, recover);
    map_tool_send_as(tool->sim, tool->life, node - 1, type, body);
}

void tool_start(struct sim *sim, struct sim_tool *tool)
{
    if (moves_map(sim) == NULL)
        return;
    *tool = (struct sim_tool){.sim = sim,
                              .life = MAP_TOOL_LIFE + ++sim->recovery.tool_lives,
                              .named = tool_lost_nodes(sim),
                              .step_us = sim->now_us};
    struct admin_recover_config config = {.allocator = sim->allocator,
                                          .map = moves_map(sim),
                                          .wish = {.lost = tool->lost,
                                                   .empty = all_groups,
                                                   .empty_count = SIM_PLAIN_GROUPS_MAX,
                                                   .silence_ms = SILENCE_MS},
                                          .id = sim_draw(sim, 1, UINT64_MAX - 1),
                                          .send = send,
                                          .context = tool};
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
        if ((tool->named >> i & 1) != 0)
            tool->lost[config.wish.lost_count++] = i + 1;
    }
    tool->run = admin_recover_run_new(&config);
    sim_trace(sim, "recover", SIM_TOOL, tool->life, tool->named, 0);
}

void tool_end(struct sim_tool *tool)
{
    admin_recover_run_free(tool->run);
    tool->run = NULL;
}

static void note_step(struct sim *sim, struct sim_tool *tool)
{
    tool->step = admin_recover_run_step(tool->run);
    tool->step_us = sim->now_us;
    sim_trace(sim, "recover step", SIM_TOOL, tool->life, tool->step, 0);
    if (sim->trace)
        printf("%12llu tool . %s\n", (unsigned long long)sim->now_us,
               admin_recover_run_text(tool->run));
    if (tool->step == ADMIN_RECOVER_PLANNED)
        tool->apply_us = sim->now_us + sim_draw(sim, 0, READING_US_MAX);
    sim->coverage->runs_done += tool->step == ADMIN_RECOVER_DONE;
    sim->coverage->runs_refused += tool->step == ADMIN_RECOVER_REFUSED;
    sim->coverage->runs_failed += tool->step == ADMIN_RECOVER_FAILED;
}

void tool_continue(struct sim *sim, struct sim_tool *tool)
{
    if (tool->run == NULL || sim->now_us < tool->tick_us)
        return;
    tool->tick_us = sim->now_us + TICK_US;
    if (tool->step == ADMIN_RECOVER_PLANNED && sim->now_us >= tool->apply_us)
        admin_recover_run_apply(tool->run);
    admin_recover_run_tick(tool->run, sim->now_us / 1000, host_true_ms(sim));
    if (admin_recover_run_step(tool->run) != tool->step)
        note_step(sim, tool);
    bool gives_up = sim->now_us > tool->step_us + STEP_US_MAX;
    sim->coverage->runs_given_up += gives_up;
    if (tool->step < ADMIN_RECOVER_DONE && !gives_up)
        return;
    snprintf(sim->recovery.last_words, sizeof(sim->recovery.last_words), "in step %d: %s",
             (int)tool->step, admin_recover_run_text(tool->run));
    tool_end(tool);
}

void tool_receive(struct sim *sim, const struct sim_head *head,
                  const struct wire_envelope *envelope)
{
    for (uint32_t i = 0; i < SIM_TOOLS_MAX; i++) {
        struct sim_tool *tool = &sim->recovery.tools[i];
        const ProtobufCMessage *body;
        if (tool->run == NULL || head->to_route != sim_route(SIM_TOOL, tool->life))
            continue;
        if (wire_body_read(sim->arena, envelope, &body) != TORC_OK)
            sim_fail(sim, "codec", "node %u sends the tool a body that does not decode",
                     envelope->node);
        admin_recover_run_receive(tool->run, envelope, body);
        tool->tick_us = sim->now_us;
    }
}
