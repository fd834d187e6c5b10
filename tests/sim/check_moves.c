/*
 * Checks vnodes that move: no vnode ever has two owners, and at rest each is where the cluster map
 * wants it, the map knows, and no other group has rows of it left. With two owners a client reads
 * old values. shard/move/vnode.c decides who owns a vnode; shard/machine/vnodes/move.c executes that.
 *
 * The state of a group is that of its replica which has applied most. A leader acts only on stored
 * state, and this checker looks at it before the leader's messages leave. So it always sees that a
 * vnode was given away before it sees a new owner.
 */
#include <stddef.h>

#include "lib/base/assert.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

static uint32_t vnode_count(const struct sim *sim)
{
    return 1u << sim->options.vnode_bits;
}

void check_moves_begin(struct sim *sim)
{
    for (uint32_t vnode = 0; vnode < vnode_count(sim); vnode++) {
        uint32_t owner = sim->map.owners[vnode];
        sim->moves.owners[vnode] = owner;
        sim->moves.vnodes[owner][vnode] = (struct move_vnode){.state = MOVE_OWNED, .epoch = 1};
    }
}

uint32_t check_moves_owner(const struct sim *sim, struct base_bytes key)
{
    uint64_t token = ring_token(key, sim->options.vnode_bits);
    return sim->moves.owners[ring_vnode(token, sim->options.vnode_bits)];
}

uint64_t check_moves_clock(const struct sim *sim, struct base_bytes key)
{
    uint64_t token = ring_token(key, sim->options.vnode_bits);
    uint32_t vnode = ring_vnode(token, sim->options.vnode_bits);
    uint32_t owner = sim->moves.owners[vnode];
    /* While nobody owns the vnode, the clock of the last owner goes on, but the next owner starts
     * from the clock at the seal. */
    bool owned = sim->moves.vnodes[owner][vnode].state == MOVE_OWNED;
    return owned ? sim->clocks[owner] : sim->moves.clocks[vnode];
}

/* ---- Changes ---- */

struct move_vnode check_moves_read(struct sim *sim, const struct sim_host *host, uint32_t group,
                                   uint32_t vnode)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    struct shard_vnode_state state = {0};
    struct store_value value;
    shard_key_vnode_write(key, group, vnode);
    if (store_kv_get(host->gather, NULL, base_bytes_of(key, sizeof(key)), &value) != TORC_OK)
        return state.move;
    if (shard_vnode_state_read(value.bytes, &state) != TORC_OK)
        sim_fail(sim, "codec", "group %u: what node %u has stored of vnode %u does not decode",
                 group, host->id, vnode);
    store_value_release(&value);
    return state.move;
}

static const char *const change_names[] = {"vnode away", "vnode received", "vnode owned",
                                           "vnode sealed", "vnode leaves"};

static void count_change(struct sim *sim, enum move_state before, enum move_state now)
{
    struct sim_coverage *coverage = sim->coverage;
    coverage->copies_begun += before != MOVE_RECEIVING && now == MOVE_RECEIVING;
    coverage->copies_given_up += before == MOVE_RECEIVING && now == MOVE_LEAVING;
    coverage->copies_sealed += before == MOVE_OWNED && now == MOVE_SEALED;
    coverage->copies_refused += before == MOVE_SEALED && now == MOVE_OWNED;
    if (before != MOVE_RECEIVING || now != MOVE_OWNED)
        return;
    coverage->copies_activated++;
    sim_happened(sim, SIM_FAULT_moves);
}

static void note_owner(struct sim *sim, uint32_t group, uint32_t vnode)
{
    for (uint32_t g = 1; g < SIM_GROUPS_MAX && !recover_is_under_way(sim); g++) {
        if (g != group && sim->moves.vnodes[g][vnode].state == MOVE_OWNED)
            sim_fail(sim, "ownership", "S15: vnode %u is owned by group %u and by group %u", vnode,
                     group, g);
    }
    sim->moves.owners[vnode] = group;
}

static void note_activation(struct sim *sim, struct sim_activation activation)
{
    struct sim_moves *moves = &sim->moves;
    moves->activations =
        base_array_reserve(sim->allocator, moves->activations, &moves->activations_capacity,
                           moves->activation_count + 1, sizeof(*moves->activations));
    moves->activations[moves->activation_count++] = activation;
}

/* Routers that know an epoch believe only higher ones. So a group that owns a vnode again needs a
 * higher epoch than any that was announced. */
static void check_epoch(struct sim *sim, uint32_t group, uint32_t vnode,
                        const struct move_vnode *before, const struct move_vnode *now)
{
    uint64_t *highest = &sim->moves.epochs[vnode];
    if (now->state == MOVE_OWNED && before->state == MOVE_SEALED && now->epoch <= *highest)
        sim_fail(sim, "ownership", "S15: group %u owns vnode %u again at epoch %llu, after %llu",
                 group, vnode, (unsigned long long)now->epoch, (unsigned long long)*highest);
    /* The group needs both to say, even much later, whether a copy has arrived. */
    if (now->epoch < before->epoch || move_copy_compare(&now->copy, &before->copy) < 0)
        sim_fail(sim, "ownership", "group %u forgets its last epoch or copy of vnode %u", group,
                 vnode);
    uint64_t epoch = now->state == MOVE_SEALED ? now->sealed.order : now->epoch;
    *highest = epoch > *highest ? epoch : *highest;
}

void check_moves_applied(struct sim *sim, struct sim_host *host, uint32_t group, uint64_t slot,
                         bool alone, uint64_t clock)
{
    const struct ledger_group *in = &sim->ledger->groups[group];
    uint64_t *looked = &sim->moves.seen[group];
    /* The ledger does not know which entries of a recovery change vnodes. */
    bool is_news =
        sim->recovery.forced != 0 ? slot > *looked : slot >= in->effects && in->moved > *looked;
    bool is_judged = !recover_is_under_way(sim);
    if (host->identity != SIM_GENUINE || !is_news)
        return;
    *looked = slot;
    for (uint32_t vnode = 0; vnode < vnode_count(sim); vnode++) {
        struct move_vnode *known = &sim->moves.vnodes[group][vnode];
        struct move_vnode now = check_moves_read(sim, host, group, vnode), before = *known;
        struct sim_move move;
        *known = now;
        if (before.epoch < now.copy.order && now.epoch >= now.copy.order)
            note_activation(sim, (struct sim_activation){group, vnode, now.copy});
        if (now.state != before.state) {
            sim_trace(sim, change_names[now.state], host->index, group, vnode, now.epoch);
            count_change(sim, before.state, now.state);
            if (is_judged)
                check_epoch(sim, group, vnode, &before, &now);
            if (before.state == MOVE_OWNED)
                sim->moves.clocks[vnode] = clock;
            if (now.state == MOVE_RECEIVING)
                sim->moves.known_copies[group][vnode] =
                    (struct sim_known_copy){now.copy, host->id, host->life};
            if (now.state == MOVE_SEALED)
                check_sealed(sim, host, group, vnode);
            if (before.state == MOVE_RECEIVING && now.state == MOVE_OWNED && alone && is_judged)
                check_handover(sim, host, group, vnode, &now.copy);
        }
        if (now.state == MOVE_OWNED)
            note_owner(sim, group, vnode);
        if (now.state != before.state || now.chunks != before.chunks || now.finals != before.finals)
            if (check_moves_find(sim, group, vnode, &move))
                handovers_at_step(sim, &move);
    }
}

/* ---- Vnodes on their way ---- */

/* Returns the group that owns the vnode of this copy, or sealed it for this copy. 0: none. */
static uint32_t source_of(const struct sim *sim, uint32_t vnode, const struct move_copy *copy)
{
    for (uint32_t g = 1; g < SIM_GROUPS_MAX; g++) {
        const struct move_vnode *log = &sim->moves.vnodes[g][vnode];
        if ((log->state == MOVE_OWNED && log->epoch == copy->epoch) ||
            (log->state == MOVE_SEALED && move_copy_equal(&log->sealed, copy)))
            return g;
    }
    return 0;
}

static enum sim_step step_of(const struct move_vnode *from, const struct move_vnode *to)
{
    if (from->state == MOVE_OWNED)
        return to->chunks > 1 ? SIM_STEP_COPYING : SIM_STEP_RECEIVING;
    return to->finals > 0 ? SIM_STEP_FINISHING : SIM_STEP_SEALED;
}

/* A group deletes rows either of a copy that it gave up, or of a vnode that has left it. */
static bool leaving_move(const struct sim *sim, uint32_t group, struct sim_move *move)
{
    const struct move_vnode *log = &sim->moves.vnodes[group][move->vnode];
    bool came = log->copy.order > log->epoch;
    uint32_t other = came ? sim->moves.owners[move->vnode] : log->to;
    move->step = SIM_STEP_LEAVING;
    move->from = came ? other : group;
    move->to = came ? group : other;
    return other != 0 && other != group;
}

bool check_moves_find(const struct sim *sim, uint32_t group, uint32_t vnode,
                      struct sim_move *ret_move)
{
    const struct move_vnode *log = &sim->moves.vnodes[group][vnode], *other;
    struct sim_move move = {.vnode = vnode, .from = group, .to = log->to};
    switch (log->state) {
    case MOVE_AWAY:
    case MOVE_OWNED:
        return false;
    case MOVE_RECEIVING:
        move.from = source_of(sim, vnode, &log->copy);
        move.to = group;
        if (move.from == 0)
            return false;
        move.step = step_of(&sim->moves.vnodes[move.from][vnode], log);
        break;
    case MOVE_SEALED:
        other = &sim->moves.vnodes[move.to][vnode];
        if (other->state == MOVE_RECEIVING && move_copy_equal(&other->copy, &log->sealed))
            move.step = step_of(log, other);
        else
            move.step = other->epoch >= log->sealed.order ? SIM_STEP_ACTIVATED : SIM_STEP_REFUSED;
        break;
    case MOVE_LEAVING:
        if (!leaving_move(sim, group, &move))
            return false;
        break;
    }
    *ret_move = move;
    return true;
}

static bool leads(const struct sim_host *host, uint32_t group)
{
    struct consensus_info info;
    return shard_node_replica_info(host->node, group, &info) && info.serving;
}

static bool follows(const struct sim_host *host, uint32_t group)
{
    struct consensus_info info;
    return shard_node_replica_info(host->node, group, &info) && !info.serving;
}

void check_moves_died(struct sim *sim, const struct sim_host *host)
{
    enum { ROLES = 3 };
    uint64_t *const deaths = &sim->coverage->source_died_receiving;
    static_assert(offsetof(struct sim_coverage, follower_died_leaving) ==
                      offsetof(struct sim_coverage, source_died_receiving) +
                          (ROLES * (SIM_STEP_LEAVING + 1) - 1) * sizeof(uint64_t),
                  "one step after the other");
    struct sim_move move;
    for (uint32_t i = 0; i < (uint32_t)SIM_GROUPS_MAX << sim->options.vnode_bits; i++) {
        uint32_t group = i % SIM_GROUPS_MAX, vnode = i / SIM_GROUPS_MAX;
        /* Both groups know a sealed vnode. Count it once. */
        if (!check_moves_find(sim, group, vnode, &move) ||
            (move.from != group && sim->moves.vnodes[move.from][vnode].state == MOVE_SEALED))
            continue;
        deaths[ROLES * move.step] += leads(host, move.from);
        deaths[ROLES * move.step + 1] += leads(host, move.to);
        deaths[ROLES * move.step + 2] += follows(host, move.from) || follows(host, move.to);
    }
}

/* Returns true if another group takes a copy of a vnode that this group still owns. */
static bool is_copied(const struct sim *sim, uint32_t group, uint32_t vnode)
{
    bool copied = false;
    for (uint32_t g = 1; g < SIM_GROUPS_MAX; g++)
        copied |= g != group && sim->moves.vnodes[g][vnode].state == MOVE_RECEIVING;
    return copied && sim->moves.vnodes[group][vnode].state == MOVE_OWNED;
}

void check_moves_leader(struct sim *sim, uint32_t group)
{
    struct sim_coverage *coverage = sim->coverage;
    bool copying = false, sealed = false, taking = false, finishing = false, deleting = false;
    for (uint32_t vnode = 0; vnode < vnode_count(sim); vnode++) {
        const struct move_vnode *log = &sim->moves.vnodes[group][vnode];
        copying |= is_copied(sim, group, vnode);
        sealed |= log->state == MOVE_SEALED;
        taking |= log->state == MOVE_RECEIVING && log->finals == 0;
        finishing |= log->state == MOVE_RECEIVING && log->finals > 0;
        deleting |= log->state == MOVE_LEAVING;
    }
    coverage->leaders_lost_copying += copying;
    coverage->leaders_lost_sealed += sealed;
    coverage->leaders_lost_taking += taking;
    coverage->leaders_lost_finishing += finishing;
    coverage->leaders_lost_deleting += deleting;
}

/* ---- At rest ---- */

static bool vnode_at_rest(const struct sim *sim, const struct cluster_map *map, uint32_t vnode)
{
    uint32_t owner = map->owners[vnode];
    for (uint32_t g = 1; g < SIM_GROUPS_MAX; g++) {
        enum move_state state = sim->moves.vnodes[g][vnode].state;
        if (state != (g == owner ? MOVE_OWNED : MOVE_AWAY))
            return false;
    }
    return owner == map->targets[vnode] &&
           map->epochs[vnode] == sim->moves.vnodes[owner][vnode].epoch;
}

bool check_moves_at_rest(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    if (!sim_has(sim, SIM_FAULT_moves))
        return true;
    if (map == NULL || map->moves.paused)
        return false;
    for (uint32_t vnode = 0; vnode < vnode_count(sim); vnode++) {
        if (!vnode_at_rest(sim, map, vnode))
            return false;
    }
    return true;
}

void check_moves_report(const struct sim *sim)
{
    static const char *const names[] = {"away", "receiving", "owned", "sealed", "leaving"};
    const struct cluster_map *map = moves_map(sim);
    if (!sim_has(sim, SIM_FAULT_moves) || map == NULL)
        return;
    fprintf(stderr, "map %llu%s\n", (unsigned long long)map->version,
            map->moves.paused ? ": moves are paused" : "");
    for (uint32_t vnode = 0; vnode < vnode_count(sim); vnode++) {
        if (vnode_at_rest(sim, map, vnode))
            continue;
        fprintf(stderr, "vnode %u: map: group %u at epoch %llu, target %u by order %llu;", vnode,
                map->owners[vnode], (unsigned long long)map->epochs[vnode], map->targets[vnode],
                (unsigned long long)map->orders[vnode]);
        for (uint32_t g = 1; g < SIM_GROUPS_MAX; g++) {
            const struct move_vnode *log = &sim->moves.vnodes[g][vnode];
            if (log->state != MOVE_AWAY)
                fprintf(stderr, " group %u: %s, epoch %llu", g, names[log->state],
                        (unsigned long long)log->epoch);
        }
        fputc('\n', stderr);
    }
}

/* A group must have no rows of vnodes that it does not own. */
static void check_leftovers(struct sim *sim, const struct sim_host *host, char letter,
                            uint32_t group)
{
    struct store_iterator *rows = check_rows_iterate(host, letter, group);
    struct base_bytes row, value, key;
    while (store_iterator_next(rows, &row, &value) == TORC_OK) {
        uint64_t token;
        if (shard_key_data_read(row, &token, &key) != TORC_OK)
            sim_fail(sim, "ownership", "group %u: node %u has a row whose key does not decode",
                     group, host->id);
        uint32_t vnode = ring_vnode(token, sim->options.vnode_bits);
        if (sim->moves.owners[vnode] != group)
            sim_fail(sim, "ownership",
                     "group %u: node %u still has key %.*s of vnode %u, which is "
                     "group %u's",
                     group, host->id, (int)key.size, (const char *)key.data, vnode,
                     sim->moves.owners[vnode]);
    }
    store_iterator_free(rows);
}

void check_moves(struct sim *sim)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        const struct sim_host *leader = host_leader(sim, g);
        if (leader == NULL)
            continue;
        check_leftovers(sim, leader, 'd', g);
        check_leftovers(sim, leader, SHARD_PAGE_SPACE, g);
    }
}
