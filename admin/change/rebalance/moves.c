#include "admin/change/rebalance/moves.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "ring/balancer/moves.h"

enum { STATE_RECEIVING = 1, STATE_SEALED = 3, STATE_LEAVING }; /* enum move_state. */

const char *admin_move_step_text(const struct admin_move *move)
{
    switch (move->step) {
    case ADMIN_MOVE_NONE:
        break;
    case ADMIN_MOVE_WAITS:
        return "waits for its turn";
    case ADMIN_MOVE_COPIED:
        return move->sent_bytes == 0 && move->obstacle != NULL ? "has not begun" : "is copied";
    case ADMIN_MOVE_SEALED:
        return "is handed over";
    case ADMIN_MOVE_CLEANED: /* An obstacle keeps the old copy. */
        return move->obstacle == NULL ? "has moved; the old copy is deleted" : "has moved";
    }
    return "";
}

/* ---- Reading ---- */

static enum admin_move_step step_of(const struct admin_move_report *row)
{
    switch (row->state) {
    case STATE_SEALED:
        return ADMIN_MOVE_SEALED;
    case STATE_LEAVING:
        return ADMIN_MOVE_CLEANED;
    case STATE_RECEIVING: /* The destination keeps this state when the source's leader is lost. */
        return ADMIN_MOVE_NONE;
    default: /* The source owns the vnode until the seal. */
        return row->since_ms != 0 ? ADMIN_MOVE_COPIED : ADMIN_MOVE_WAITS;
    }
}

/* Both the source and the destination report a vnode. The source knows how much was sent, and
 * either of them may know an obstacle. The later step counts, because the other report is older. */
static void row_take(struct admin_move *move, const struct admin_move_report *row, uint32_t group)
{
    enum admin_move_step step = step_of(row);
    if (step > move->step) {
        move->step = step;
        move->from = row->from;
        move->to = row->to;
    }
    if (group == row->from) {
        move->sent_bytes = row->sent_bytes;
        move->sent_rows = row->sent_rows;
        move->since_ms = row->since_ms;
    }
    if (row->obstacle[0] != '\0')
        move->obstacle = row->obstacle;
    move->differs |= row->differs;
}

static void rows_take(const struct admin_status *status, struct admin_moves *moves)
{
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->move_count == 0 || !admin_status_is_leader(status, at.replica))
            continue;
        for (size_t i = 0; i < at.replica->move_count; i++) {
            const struct admin_move_report *row = &at.replica->moves[i];
            if (row->vnode < moves->count)
                row_take(&moves->items[row->vnode], row, at.replica->group);
        }
    }
}

/* Takes the throttle and the window of automatic balancing, if they hold for the present moves. */
static void automatic_take(const struct cluster_map *map, struct admin_moves *moves)
{
    if (moves->left == 0 || !balancer_moves_are_automatic(map))
        return;
    const struct cluster_auto_balance *automatic = &map->balancing.automatic;
    moves->bytes_max = balancer_moves_bytes_max(map);
    moves->balancer_throttles = moves->bytes_max != map->moves.bytes_max;
    moves->window_wait_ms = balancer_moves_wait_ms(map, admin_unix_ms());
    moves->has_window = automatic->window_from_minute != automatic->window_to_minute;
}

void admin_moves_read(const struct admin_status *status, struct admin_moves *ret_moves)
{
    const struct cluster_map *map = status->map;
    *ret_moves =
        (struct admin_moves){.map_version = map->version, .count = admin_map_vnode_count(map)};
    ret_moves->items = admin_array(admin_map_vnode_count(map), sizeof(*ret_moves->items));
    for (uint32_t v = 0; v < ret_moves->count; v++) {
        uint32_t from = map->owners[v], to = map->targets[v];
        ret_moves->items[v] = (struct admin_move){
            .vnode = v,
            .from = from,
            .to = to,
            .step = from == to ? ADMIN_MOVE_NONE : ADMIN_MOVE_WAITS,
        };
        ret_moves->left += from != to;
    }
    ret_moves->may_be_missing = admin_moves_may_be_missing(status);
    rows_take(status, ret_moves);
    for (uint32_t v = 0; v < ret_moves->count; v++) {
        const struct admin_move *move = &ret_moves->items[v];
        ret_moves->copied += move->step == ADMIN_MOVE_COPIED;
        ret_moves->sealed += move->step == ADMIN_MOVE_SEALED;
        ret_moves->differing += move->differs;
        if (move->step == ADMIN_MOVE_COPIED || move->step == ADMIN_MOVE_SEALED)
            ret_moves->sent_bytes += move->sent_bytes;
    }
    ret_moves->paused = map->moves.paused;
    ret_moves->bytes_max = map->moves.bytes_max;
    automatic_take(map, ret_moves);
}

void admin_moves_free(struct admin_moves *moves)
{
    free(moves->items);
    moves->items = NULL;
    moves->count = 0;
}

/* ---- Why nothing moves ---- */

__attribute__((format(printf, 2, 3))) static void reason_add(struct admin_reasons *reasons,
                                                             const char *format, ...)
{
    if (reasons->count < ADMIN_REASONS_MAX)
        ADMIN_FORMAT(reasons->items[reasons->count++].text, format);
}

struct obstacle { /* Vnodes with the same obstacle. */
    const struct admin_move *first;
    uint32_t count;
};

/* Adds the obstacles of the vnodes that leave shard `from`. 0: any shard. */
static void obstacles_add(const struct admin_moves *moves, uint32_t from,
                          struct admin_reasons *reasons)
{
    struct obstacle obstacles[ADMIN_REASONS_MAX] = {{NULL, 0}};
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        size_t i = 0;
        if (move->obstacle == NULL || (from != 0 && move->from != from))
            continue;
        while (i < ADMIN_REASONS_MAX && obstacles[i].first != NULL &&
               strcmp(obstacles[i].first->obstacle, move->obstacle) != 0)
            i++;
        if (i == ADMIN_REASONS_MAX)
            continue;
        if (obstacles[i].count++ == 0)
            obstacles[i].first = move;
    }
    for (size_t i = 0; i < ADMIN_REASONS_MAX && obstacles[i].first != NULL; i++) {
        const struct admin_move *first = obstacles[i].first;
        struct admin_text more = {""};
        if (obstacles[i].count > 1)
            more = admin_text(" (and %u more)", obstacles[i].count - 1);
        reason_add(reasons, "vnode %u from shard %u to %u%s: %s", first->vnode, first->from,
                   first->to, more.text, first->obstacle);
    }
}

/* Returns true if a vnode should move from or to the group. */
static bool group_moves(const struct admin_moves *moves, uint32_t group)
{
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        if (move->step != ADMIN_MOVE_NONE && (move->from == group || move->to == group))
            return true;
    }
    return false;
}

bool admin_moves_are_restrained(const struct admin_status *status)
{
    struct admin_moves moves;
    admin_moves_read(status, &moves);
    bool are_restrained = moves.balancer_throttles || moves.has_window;
    admin_moves_free(&moves);
    return are_restrained;
}

bool admin_moves_may_be_missing(const struct admin_status *status)
{
    return !admin_status_is_led(status, 0);
}

/* Gives one reason for all shards without a leader. If most nodes are down, that is every shard. */
static void leaders_add(const struct admin_status *status, const struct admin_moves *moves,
                        const struct admin_move *only, struct admin_reasons *reasons)
{
    struct admin_text shards = {""};
    size_t count = 0;
    if (admin_moves_may_be_missing(status))
        reason_add(reasons,
                   "shard 0 (which keeps the cluster map) has no leader, so nobody takes note of "
                   "what has moved; %s says what is wrong",
                   ADMIN_COMMAND("status"));
    for (size_t i = 0; i < status->map->group_count; i++) {
        uint32_t group = status->map->groups[i].id;
        if (group == 0 || admin_status_is_led(status, group))
            continue;
        bool is_needed =
            only == NULL ? group_moves(moves, group) : only->from == group || only->to == group;
        if (is_needed)
            admin_text_add(&shards, "%s%u", count++ == 0 ? "" : ", ", group);
    }
    if (count > 0)
        reason_add(reasons, "%s %s %s no leader that serves; %s says what is wrong",
                   count == 1 ? "shard" : "shards", shards.text, count == 1 ? "has" : "have",
                   ADMIN_COMMAND("status"));
}

/* Returns true if the node has a replica of a shard that is to get a vnode, or this vnode. */
static bool node_gets(const struct admin_node_report *node, const struct admin_moves *moves,
                      const struct admin_move *only)
{
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        bool is_to_come = move->step == ADMIN_MOVE_WAITS || move->step == ADMIN_MOVE_COPIED;
        if (is_to_come && (only == NULL || only == move) &&
            admin_report_replica(node, move->to) != NULL)
            return true;
    }
    return false;
}

static void disks_add(const struct admin_status *status, const struct admin_moves *moves,
                      const struct admin_move *only, struct admin_reasons *reasons)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        const struct admin_node_report *report = at.report;
        const uint64_t missing = report->moves_missing_bytes;
        if ((!report->disk_full && missing == 0) || !node_gets(report, moves, only))
            continue;
        if (!report->disk_full)
            reason_add(reasons,
                       "at least %s of room are missing on the disk of node %u, and shards with a "
                       "replica there take no more vnodes; make room on it",
                       admin_bytes(missing).text, report->node);
        else
            reason_add(reasons,
                       "the disk of node %u is full (%s free, %s needed), and shards with a "
                       "replica there take no more vnodes; make room on it",
                       report->node, admin_bytes(report->disk_free_bytes).text,
                       admin_bytes(report->disk_needed_bytes).text);
    }
}

void admin_moves_faults(const struct admin_status *status, const struct admin_moves *moves,
                        const struct admin_move *only, struct admin_reasons *ret_reasons)
{
    ret_reasons->count = 0;
    if (moves->left == 0 && admin_moves_may_be_missing(status))
        reason_add(ret_reasons, "%s", ADMIN_MOVES_MISSING_TEXT);
    if (moves->left == 0)
        return;
    leaders_add(status, moves, only, ret_reasons);
    disks_add(status, moves, only, ret_reasons);
}

void admin_moves_explain(const struct admin_status *status, const struct admin_moves *moves,
                         struct admin_reasons *ret_reasons)
{
    ret_reasons->count = 0;
    if (moves->window_wait_ms > 0)
        reason_add(ret_reasons,
                   "automatic balancing has ordered these moves, and its window opens in %s; %s "
                   "lets them continue now",
                   admin_duration(moves->window_wait_ms).text,
                   ADMIN_COMMAND("balance --window always"));
    /* If copies differ, resuming would delete the old ones, which are needed. */
    if (moves->paused && moves->differing == 0)
        reason_add(ret_reasons, "moves are paused; %s lets them continue",
                   ADMIN_COMMAND("rebalance --resume"));
    leaders_add(status, moves, NULL /* only */, ret_reasons);
    disks_add(status, moves, NULL /* only */, ret_reasons);
    obstacles_add(moves, 0 /* any shard */, ret_reasons);
    if (ret_reasons->count == 0)
        reason_add(ret_reasons,
                   "the shards' leaders name no reason; if this lasts, %s and the nodes' logs may "
                   "say more",
                   ADMIN_COMMAND("status"));
}

/* Returns true if the shard has begun to copy vnodes, and an obstacle holds up each of them. */
static bool is_held_up(const struct admin_moves *moves, uint32_t shard)
{
    bool any = false;
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        if (move->from != shard || move->step != ADMIN_MOVE_COPIED)
            continue;
        if (move->obstacle == NULL)
            return false;
        any = true;
    }
    return any;
}

void admin_moves_explain_one(const struct admin_status *status, const struct admin_moves *moves,
                             const struct admin_move *move, struct admin_reasons *ret_reasons)
{
    bool waits = move->step == ADMIN_MOVE_WAITS && move->obstacle == NULL;
    ret_reasons->count = 0;
    if (move->step == ADMIN_MOVE_NONE)
        return;
    if (waits && (moves->paused || moves->copied + moves->sealed == 0)) {
        admin_moves_explain(status, moves, ret_reasons);
        return;
    }
    admin_moves_faults(status, moves, move, ret_reasons);
    if (move->obstacle != NULL)
        reason_add(ret_reasons, "%s", move->obstacle);
    else if (waits && is_held_up(moves, move->from))
        obstacles_add(moves, move->from, ret_reasons);
}
