/*
 * With --recover, most voters of a group die for good, often during a move, a transaction, a snapshot or a
 * change of members. The operator runs `torc-admin recover` until the cluster is open again. Meanwhile
 * the tool and survivors die at chosen steps, a second tool starts, and one more survivor may be lost.
 * All other faults of the run go on. Later the lost nodes return.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"

enum {
    STEP_US = 1000,
    LOAD_US_MAX = 4000000, /* Before the loss. */
    AIM_US_MAX = 4000000,  /* The wait for the moment that the loss is to hit. */
    PAUSE_US_MAX = 500000, /* Before the operator repeats the command. */
    ROUGH_US_MAX = 10000000,
    RECOVERY_US_MAX = 40000000, /* Without faults. */
    BLOWS_MAX = 4,
};

bool recover_is_wanted(const struct sim *sim)
{
    return sim->options.narrowing.recover && repairs_are_wanted(sim);
}

bool recover_is_ahead(const struct sim *sim)
{
    return recover_is_wanted(sim) && sim->recovery.opened_us == 0;
}

bool recover_is_under_way(const struct sim *sim)
{
    return sim->recovery.survivors != 0 && sim->recovery.opened_us == 0;
}

/* ---- The loss ---- */

enum aim { AIM_MOVE, AIM_SEAL, AIM_TRANSACTION, AIM_SNAPSHOT, AIM_MEMBERS, AIM_COUNT };

/* Returns a bit for each enum aim that is under way in the group. */
static uint32_t aims_of(struct sim *sim, uint32_t group)
{
    uint32_t aims = 0;
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++) {
        const struct move_vnode *log = &sim->moves.vnodes[group][vnode];
        aims |= (uint32_t)(log->state == MOVE_RECEIVING) << AIM_MOVE;
        aims |= (uint32_t)(log->state == MOVE_SEALED) << AIM_SEAL;
    }
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        struct shard_machine_info info;
        if (host->node != NULL && shard_node_machine_info(host->node, group, &info))
            aims |= (uint32_t)(info.txn_prepared + info.txn_unfinished > 0) << AIM_TRANSACTION;
        aims |= (uint32_t)(host->stages[group] != SNAPSHOT_NO_STAGE) << AIM_SNAPSHOT;
        aims |= (uint32_t)(host->steps[group] != 0) << AIM_MEMBERS;
    }
    return aims;
}

/* Waits for a drawn aim, and returns a group that has it. If none comes, returns any group. */
static uint32_t wait_for_aim(struct sim *sim)
{
    uint64_t aim = sim_draw(sim, 0, AIM_COUNT - 1), until_us = sim->now_us + AIM_US_MAX;
    for (; sim->now_us < until_us; sim_run_until(sim, sim->now_us + STEP_US)) {
        uint32_t group = (uint32_t)sim_draw(sim, 0, sim->group_last);
        if ((aims_of(sim, group) >> aim & 1) != 0)
            return group;
    }
    return (uint32_t)sim_draw(sim, 0, sim->group_last);
}

/* Returns true if some node outside of `lost` is sure to stay in the cluster. */
static bool leaves_survivor(const struct sim *sim, uint32_t lost)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if ((lost >> host->index & 1) == 0 && !host->lost && !host->may_forget &&
            host->map_version > 0 && !repairs_may_leave(sim, host))
            return true;
    }
    return false;
}

/* Chooses so many voters of the group that the others are no majority, and sometimes one more. */
static uint32_t choose_victims(struct sim *sim, uint32_t group)
{
    const struct consensus_members *members =
        ledger_decided_members(sim->ledger, group, UINT64_MAX);
    uint32_t victims = 0, first = (uint32_t)sim_draw(sim, 0, members->count - 1);
    bool takes_all = sim_chance(sim, 150);
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t more = victims | 1u << (members->list[(first + i) % members->count].node - 1);
        if ((takes_all || ledger_quorum(members, ~victims)) && leaves_survivor(sim, more))
            victims = more;
    }
    return victims;
}

/* Cuts some survivors off from all nodes for a while, so that their replicas fall behind. */
static void leave_behind(struct sim *sim, uint32_t victims)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if ((victims >> i & 1) != 0 || !sim_chance(sim, 600))
            continue;
        for (uint32_t other = 0; other < sim->options.nodes; other++)
            sim->cut[other][i] = sim->cut[i][other] = true;
    }
    sim_trace(sim, "partition", SIM_EVERYWHERE, 0, 0, sim_cuts(sim));
    sim_run_until(sim, sim->now_us + fault_while_us(sim));
}

static void lose(struct sim *sim, struct sim_host *host)
{
    if (host->lost)
        return;
    if (host->node != NULL)
        host_crash(sim, host, false /* power */);
    host->lost = true;
    sim->recovery.victims |= (uint32_t)!host->log_harmed << host->index;
    sim->recovery.lost_us = sim->now_us;
    sim_trace(sim, "lost for good", host->index, host->life, 0, 0);
}

static void lose_majority(struct sim *sim)
{
    uint32_t group = wait_for_aim(sim), victims = choose_victims(sim, group);
    if (sim_chance(sim, 700))
        leave_behind(sim, victims);
    uint32_t aims = aims_of(sim, group);
    struct sim_coverage *rows = sim->coverage;
    rows->losses++;
    rows->lost_in_move += aims >> AIM_MOVE & 1;
    rows->lost_in_seal += aims >> AIM_SEAL & 1;
    rows->lost_in_transaction += aims >> AIM_TRANSACTION & 1;
    rows->lost_in_snapshot += aims >> AIM_SNAPSHOT & 1;
    rows->lost_in_change += aims >> AIM_MEMBERS & 1;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if ((victims >> i & 1) != 0 && leaves_survivor(sim, 1u << i))
            lose(sim, &sim->hosts[i]);
    }
    sim->recovery.lost_us = sim->now_us;
    network_heal(sim);
}

/* ---- Fences and notes ---- */

static uint32_t nodes_of(const struct sim *sim, const ProtobufCBinaryData *storages, size_t count)
{
    uint32_t nodes = 0;
    for (size_t i = 0; i < count * sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i / count];
        if (memcmp(storages[i % count].data, host->superblock.storage_id, WIRE_ID_SIZE) == 0)
            nodes |= 1u << host->index;
    }
    return nodes;
}

void recover_note_fence(struct sim *sim, const Torc__Wire__Recover *fence)
{
    sim->recovery.survivors = nodes_of(sim, fence->survivors, fence->n_survivors);
    for (size_t i = 0; i < fence->n_groups; i++) {
        TORC_ASSERT(fence->groups[i] < SIM_GROUPS_MAX);
        sim->recovery.forced |= 1u << fence->groups[i];
    }
}

static bool dies_at_note(struct sim *sim, struct sim_host *host)
{
    bool dies = !sim->healed && sim->now_us >= sim->quiet_until_us && sim_chance(sim, 40) &&
                fault_crash(sim, host, true /* power */);
    sim->coverage->crashes_at_a_note += dies;
    return dies;
}

bool recover_store_note(struct sim *sim, struct sim_host *host, struct base_bytes note)
{
    if (dies_at_note(sim, host))
        return false;
    Torc__Wire__RecoveryNote *read = torc__wire__recovery_note__unpack(NULL, note.size, note.data);
    if (read == NULL || note.size > sizeof(host->note.bytes))
        sim_fail(sim, "codec", "node %u stores a note that does not decode", host->id);
    memcpy(host->note.bytes, note.data, note.size);
    host->note.size = note.size;
    if (read->number != host->note.number)
        host->note.members = sim->recovery.members;
    host->note.number = read->number;
    host->note.survivors = nodes_of(sim, read->survivors, read->n_survivors);
    sim_trace(sim, "notes", host->index, read->number, host->note.survivors, read->lost_in);
    torc__wire__recovery_note__free_unpacked(read, NULL);
    return !dies_at_note(sim, host);
}

/* A run also leaves out a node that has left the map, that only a lost map has added, or that joins
 * while the run fences. The operator switches such a node off. */
static void lose_unknown(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct sim_host *noted = &sim->hosts[i];
        if (noted->note.number > sim->recovery.reported)
            noted->note.members = sim->recovery.members;
        for (uint32_t k = 0; k < sim->options.nodes && noted->note.number != 0 && !noted->lost;
             k++) {
            if (((noted->note.members & ~noted->note.survivors) >> k & 1) != 0)
                lose(sim, &sim->hosts[k]);
        }
    }
}

/* ---- The lost nodes return ---- */

/* Returns the lost nodes that all survivors have fenced. */
static uint32_t fenced_nodes(const struct sim *sim)
{
    uint32_t fenced = sim->recovery.survivors == 0 ? 0 : sim->recovery.victims;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if ((sim->recovery.survivors >> host->index & 1) != 0 && !host->lost)
            fenced &= host->note.number == 0 ? 0 : ~host->note.survivors;
    }
    return fenced & ~sim->recovery.survivors;
}

/* They come one by one, or together behind a partition, where they are a majority of their old groups. */
static void bring_back(struct sim *sim)
{
    uint32_t nodes = fenced_nodes(sim);
    bool together = sim_chance(sim, 500);
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if ((nodes >> host->index & 1) == 0)
            continue;
        host->identity = SIM_LEFT_OUT;
        fault_start_in(sim, host, together ? STEP_US : fault_while_us(sim));
        for (uint32_t i = 0; i < sim->options.nodes && together; i++)
            sim->cut[i][host->index] = sim->cut[host->index][i] = (nodes >> i & 1) == 0;
    }
    sim->coverage->returns_together += together && __builtin_popcount(nodes) > 1;
    sim->coverage->returns_in_recovery += nodes != 0 && recover_is_under_way(sim);
}

static void switch_off_returned(struct sim *sim)
{
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->identity == SIM_LEFT_OUT && host->node != NULL)
            host_crash(sim, host, true /* power */);
    }
}

void recover_heal(struct sim *sim)
{
    switch_off_returned(sim);
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->identity == SIM_LEFT_OUT)
            fault_start_in(sim, host, STEP_US);
    }
}

/* Lost nodes do serve a router that has not heard of the recovery. That is a limit of the design, so
 * only the other routers reach them. And a tool's messages do not outlive the operator's work. */
bool recover_drops(const struct sim *sim, const struct sim_head *head)
{
    const struct sim_recovery *recovery = &sim->recovery;
    uint32_t node = head->from < head->to ? head->from : head->to;
    uint32_t other = head->from < head->to ? head->to : head->from;
    if (recording_has_route(head->route)) /* They would serve a recorder too. */
        return sim->hosts[head->to].identity == SIM_LEFT_OUT;
    if (head->from == SIM_TOOL)
        return recovery->opened_us != 0 && head->route != sim_route(SIM_TOOL, MAP_TOOL_LIFE);
    /* A new node that gets its first map from a lost one is one of them, and rightly stops. */
    if (other < SIM_NODES_MAX && sim->hosts[head->from].identity == SIM_LEFT_OUT &&
        sim->hosts[head->to].map_version == 0)
        return true;
    if (sim->hosts[node].identity != SIM_LEFT_OUT || other < SIM_NODES_MAX || other == SIM_TOOL)
        return false;
    return recovery->opened_us == 0 ||
           sim->routers[other - SIM_NODES_MAX].map_version < recovery->opened_version;
}

/* ---- Blows at the steps of the recovery ---- */

struct course {
    uint32_t blows;               /* So many are still to come. */
    enum admin_recover_step step; /* The next blow comes in this step of the first tool, */
    uint64_t blow_us;             /* at this time. 0: the tool has not got there yet. */
    uint64_t start_us;            /* When the first tool starts again. */
    uint64_t calm_us;             /* When all other faults end. */
    uint64_t deadline_us;
};

static void plan_blow(struct sim *sim, struct course *course)
{
    course->step =
        (enum admin_recover_step)sim_draw(sim, ADMIN_RECOVER_FENCE, ADMIN_RECOVER_SPREAD);
    course->blow_us = 0;
}

static struct sim_host *any_survivor(struct sim *sim)
{
    struct sim_host *host = fault_any_host(sim);
    while (host->lost || host->map_version == 0)
        host = &sim->hosts[(host->index + 1) % sim->options.nodes];
    return host;
}

static void strike(struct sim *sim, struct sim_tool *tool)
{
    uint64_t *deaths = &sim->coverage->tool_died_fence + 2 * (tool->step - ADMIN_RECOVER_FENCE);
    static_assert(offsetof(struct sim_coverage, tool_died_spread) ==
                      offsetof(struct sim_coverage, tool_died_fence) +
                          2 * (ADMIN_RECOVER_SPREAD - ADMIN_RECOVER_FENCE) * sizeof(uint64_t),
                  "one step after the other");
    struct sim_host *host = any_survivor(sim);
    struct sim_tool *second = &sim->recovery.tools[1];
    uint64_t kind = sim_draw(sim, 0, 9);
    sim_trace(sim, "blow", host->index, tool->step, kind, 0);
    if (kind < 3) {
        deaths[0]++;
        tool_end(tool);
    } else if (kind < 7) {
        deaths[1] += fault_crash(sim, host, sim_chance(sim, 700));
    } else if (kind == 7 && second->run == NULL) {
        sim->coverage->second_tools++;
        tool_start(sim, second);
    } else if (kind == 8 && leaves_survivor(sim, 1u << host->index)) {
        sim->coverage->survivors_lost++;
        lose(sim, host);
    } else {
        bring_back(sim);
    }
}

static void disturb(struct sim *sim, struct course *course)
{
    const struct sim_options *options = &sim->options;
    struct sim_tool *tool = &sim->recovery.tools[0];
    if (course->blows == 0 || tool->run == NULL || tool->step < course->step)
        return;
    if (course->blow_us == 0)
        course->blow_us =
            sim->now_us + sim_draw(sim, 0, 2 * (options->delay_us_max + options->sync_us_max));
    if (sim->now_us < course->blow_us)
        return;
    strike(sim, tool);
    course->blows--;
    course->deadline_us += RECOVERY_US_MAX / BLOWS_MAX;
    plan_blow(sim, course);
}

/* ---- The operator ---- */

/* Survivors without replicas may have lost their maps in crashes. Then nothing is left to recover from, so the
 * loss is taken back. */
static void undo_total_loss(struct sim *sim)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (!host->lost && (host->node == NULL || host->map_version > 0))
            return;
    }
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if ((sim->recovery.victims >> host->index & 1) == 0)
            continue;
        host->lost = false;
        fault_start_in(sim, host, STEP_US);
    }
    sim->recovery.victims = 0;
}

/* Returns true when the cluster is open, and no tool runs. */
static bool operate(struct sim *sim, struct course *course)
{
    struct sim_tool *tools = sim->recovery.tools;
    for (uint32_t i = 0; i < SIM_TOOLS_MAX; i++) {
        /* The tool would wait for ever for a node that was lost meanwhile. */
        if ((tool_lost_nodes(sim) & ~tools[i].named) != 0)
            tool_end(&tools[i]);
        tool_continue(sim, &tools[i]);
    }
    disturb(sim, course);
    if (tools[0].run != NULL || tools[1].run != NULL) {
        course->start_us = 0;
        return false;
    }
    if (check_recover_is_open(sim))
        return true;
    if (course->start_us == 0)
        course->start_us = sim->now_us + sim_draw(sim, 0, PAUSE_US_MAX);
    if (sim->now_us >= course->start_us)
        tool_start(sim, &tools[0]);
    return false;
}

void recover_run(struct sim *sim)
{
    sim_run_until(sim, sim->now_us + sim_draw(sim, PAUSE_US_MAX, LOAD_US_MAX));
    lose_majority(sim);
    struct course course = {.blows = (uint32_t)sim_draw(sim, 0, BLOWS_MAX),
                            .calm_us = sim->now_us + sim_draw(sim, 0, ROUGH_US_MAX)};
    course.deadline_us = course.calm_us + RECOVERY_US_MAX;
    plan_blow(sim, &course);
    while (!operate(sim, &course)) {
        if (sim->now_us >= course.calm_us && sim->quiet_until_us != UINT64_MAX)
            fault_quiet(sim, UINT64_MAX);
        /* The tool refuses while a lost node answers. */
        if (sim->now_us >= course.calm_us && sim->recovery.tools[0].run == NULL)
            switch_off_returned(sim);
        if (sim->now_us >= course.deadline_us) {
            check_live_report(sim);
            sim_fail(sim, "recover", "the cluster does not open; the last run ended %s",
                     sim->recovery.last_words);
        }
        sim_run_until(sim, sim->now_us + STEP_US);
        lose_unknown(sim);
        undo_total_loss(sim);
    }
    sim->quiet_until_us = 0;
    sim->recovery.opened_us = sim->now_us;
    sim->recovery.opened_version = moves_map(sim)->version;
    sim_trace(sim, "open", SIM_EVERYWHERE, 0, 0, 0);
    check_recover_opened(sim);
    bring_back(sim);
}
