#include "admin/change/rebalance/move_list.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/change/rebalance/pace.h"
#include "admin/change/rebalance/past_moves.h"
#include "admin/client/map.h"
#include "admin/client/view.h"

/* ---- Reasons ---- */

struct causes { /* The decisions behind the listed moves, the oldest first. Unused entries are 0. */
    struct cluster_decision decisions[CLUSTER_DECISIONS_MAX];
    uint32_t left[CLUSTER_DECISIONS_MAX]; /* Vnodes that have not arrived yet. */
};

static void causes_find(const struct cluster_map *map, const struct admin_moves *moves,
                        struct causes *ret_causes)
{
    *ret_causes = (struct causes){0};
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct cluster_decision *decision = admin_map_decision(map, v);
        if (moves->items[v].step == ADMIN_MOVE_NONE || decision == NULL)
            continue;
        const ptrdiff_t at = decision - map->balancing.decisions;
        ret_causes->decisions[at] = *decision;
        ret_causes->left[at] += map->owners[v] != moves->items[v].to;
    }
}

/* ---- For people ---- */

/* Has --watch, since --throttle alone would also order a rebalance. */
static bool is_listed(const struct admin_move *move)
{
    return move->step == ADMIN_MOVE_COPIED || move->step == ADMIN_MOVE_SEALED ||
           move->obstacle != NULL;
}

static void move_row(const struct admin_move *move, uint64_t now_ms, struct admin_table *table)
{
    admin_table_row(table, "%u\t%u\t%u\t", move->vnode, move->from, move->to);
    if (move->since_ms == 0)
        admin_table_add(table, "-\t-\t-");
    else
        admin_table_add(table, "%s\t%s\t%s", admin_count(move->sent_rows).text,
                        admin_bytes(move->sent_bytes).text,
                        admin_duration(now_ms > move->since_ms ? now_ms - move->since_ms : 0).text);
    admin_table_add(table, "\t%s", admin_move_step_text(move));
    if (move->obstacle != NULL)
        admin_table_add(table, ": %s", move->obstacle);
}

static int pair_compare(const void *a, const void *b)
{
    const struct admin_move *x = a, *y = b;
    return x->from != y->from ? (x->from < y->from ? -1 : 1) : (x->to < y->to ? -1 : x->to > y->to);
}

/* Prints how many vnodes wait without an obstacle, for each pair of shards. */
static void waiting_print(const struct admin_moves *moves, FILE *out)
{
    struct admin_move *waiting = admin_array(moves->count, sizeof(*waiting));
    size_t count = 0;
    for (uint32_t v = 0; waiting != NULL && v < moves->count; v++) {
        if (moves->items[v].step == ADMIN_MOVE_WAITS && moves->items[v].obstacle == NULL)
            waiting[count++] = moves->items[v];
    }
    if (count > 0)
        qsort(waiting, count, sizeof(*waiting), pair_compare);
    for (size_t first = 0, i = 1; i <= count; i++) {
        if (i < count && pair_compare(&waiting[first], &waiting[i]) == 0)
            continue;
        fprintf(out, "%zu from shard %u to %u %s for %s turn\n", i - first, waiting[first].from,
                waiting[first].to, i - first == 1 ? "waits" : "wait",
                i - first == 1 ? "its" : "their");
        first = i;
    }
    free(waiting);
}

/* At full speed, thousands of old copies may wait for their deletion. */
static void cleaned_print(const struct admin_moves *moves, FILE *out)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < moves->count; v++)
        count += moves->items[v].step == ADMIN_MOVE_CLEANED && !is_listed(&moves->items[v]);
    if (count > 0)
        fprintf(out, "%s old %s still to be deleted\n", admin_count(count).text,
                count == 1 ? "copy of a moved vnode is" : "copies of moved vnodes are");
}

void admin_move_list_print(const struct admin_moves *moves, uint64_t now_ms, FILE *out)
{
    if (moves->left == 0)
        fprintf(out, moves->may_be_missing ? "the map shows no moves\n"
                                           : "every vnode is where it should be\n");
    else
        fprintf(
            out, "%s %s to move%s\n", admin_count(moves->left).text,
            moves->left == 1 ? "vnode is" : "vnodes are",
            !moves->paused ? ""
            : moves->differing > 0
                ? "; moves are paused"
                : admin_text("; moves are paused (%s)", ADMIN_COMMAND("rebalance --resume")).text);
    if (moves->bytes_max != MOVE_PACE_AUTO)
        fprintf(out, "%s; %s ends that\n", admin_rate_text(moves->bytes_max).text,
                ADMIN_COMMAND("%s --throttle auto",
                              moves->balancer_throttles ? "balance" : "rebalance --watch"));
    if (moves->window_wait_ms > 0)
        fprintf(out, "these moves are automatic, and their window opens in %s\n",
                admin_duration(moves->window_wait_ms).text);
    cleaned_print(moves, out);
    struct admin_table table = admin_table(">vnode\t>from\t>to\t>keys sent\t>bytes sent\t>since\t");
    for (uint32_t v = 0; v < moves->count; v++) {
        if (is_listed(&moves->items[v]))
            move_row(&moves->items[v], now_ms, &table);
    }
    if (table.row_count > 0)
        fputc('\n', out);
    admin_table_print(&table, out);
    if (moves->left > 0) {
        fprintf(out, "\n");
        waiting_print(moves, out);
    }
}

static void causes_print(const struct causes *causes, FILE *out)
{
    const char *head = "\nwhy they move:\n";
    for (size_t i = 0; i < CLUSTER_DECISIONS_MAX; i++) {
        if (causes->left[i] == 0)
            continue;
        fprintf(out, "%s  %s by %s\n", head, admin_counted(causes->left[i], "vnode").text,
                admin_decision_text(&causes->decisions[i]).text);
        head = "";
    }
}

static void faults_print(const struct admin_reasons *faults, uint32_t left, FILE *out)
{
    if (faults->count > 0 && left > 0)
        fprintf(out, "\nmoves are held up:\n");
    for (size_t i = 0; i < faults->count; i++)
        fprintf(out, "  %s\n", faults->items[i].text);
}

/* Prints nothing if no vnode has moved since the nodes started. */
static void past_print(const struct admin_status *status, FILE *out)
{
    static struct admin_past_moves past;
    struct admin_table table = admin_table(">shard\t>vnodes\t>median\t>worst");
    for (size_t i = 0; i < status->map->group_count; i++) {
        uint32_t shard = status->map->groups[i].id;
        admin_past_moves_read(status, NULL, shard, &past);
        if (shard != 0 && past.vnodes != 0)
            admin_table_row(&table, "%u\t%llu\t%u ms\t%u ms", shard,
                            (unsigned long long)past.vnodes, admin_past_moves_median_ms(&past),
                            admin_past_moves_worst_ms(&past));
    }
    if (table.row_count > 0)
        fputs("\nvnodes that moved away since the nodes started, and how long each was "
              "unavailable:\n",
              out);
    admin_table_print(&table, out);
    admin_past_moves_read(status, NULL, 0 /* all shards */, &past);
    if (past.uncompared > 0)
        fprintf(out, "\n%s old %s deleted without a comparison\n",
                admin_count(past.uncompared).text,
                past.uncompared == 1 ? "copy was" : "copies were");
}

/* ---- For programs ---- */

json_t *admin_move_json(const struct admin_move *move)
{
    static const char *const steps[] = {"none", "waits", "copied", "sealed", "cleaned"};
    return ADMIN_JSON("vnode", move->vnode, "from", move->from, "to", move->to, "step",
                      steps[move->step], "sent_rows", move->sent_rows, "sent_bytes",
                      move->sent_bytes, "since_ms", move->since_ms, "obstacle",
                      move->obstacle == NULL ? "" : move->obstacle);
}

json_t *admin_reasons_json(const struct admin_reasons *reasons)
{
    json_t *list = json_array();
    for (size_t i = 0; i < reasons->count; i++)
        json_array_append_new(list, json_string(reasons->items[i].text));
    return list;
}

json_t *admin_move_list_json(const struct admin_moves *moves)
{
    json_t *list = json_array();
    for (uint32_t v = 0; v < moves->count; v++) {
        if (moves->items[v].step != ADMIN_MOVE_NONE)
            json_array_append_new(list, admin_move_json(&moves->items[v]));
    }
    return ADMIN_JSON("map_version", moves->map_version, "left", moves->left, "paused",
                      json_boolean(moves->paused), "bytes_max", moves->bytes_max, "moves", list);
}

static json_t *past_json(const struct admin_status *status)
{
    static struct admin_past_moves past;
    json_t *shards = json_array();
    for (size_t i = 0; i < status->map->group_count; i++) {
        uint32_t shard = status->map->groups[i].id;
        admin_past_moves_read(status, NULL, shard, &past);
        if (shard == 0 || past.vnodes == 0)
            continue;
        json_t *json = admin_past_moves_json(&past);
        ADMIN_JSON_SET(json, "shard", shard);
        json_array_append_new(shards, json);
    }
    return shards;
}

static void causes_add(json_t *json, const struct cluster_map *map, const struct causes *causes)
{
    json_t *move, *decisions = json_array();
    size_t i;
    json_array_foreach(json_object_get(json, "moves"), i, move)
    {
        uint32_t vnode = (uint32_t)admin_json_get_number(move, "vnode");
        ADMIN_JSON_SET(
            move, "decided_by",
            admin_json_number(admin_map_decision(map, vnode) != NULL, map->decided_by[vnode]));
    }
    for (i = 0; i < CLUSTER_DECISIONS_MAX; i++) {
        if (causes->decisions[i].number != 0)
            json_array_append_new(decisions, admin_decision_json(&causes->decisions[i]));
    }
    ADMIN_JSON_SET(json, "decisions", decisions);
}

static void list_print_json(const struct admin_status *status, const struct admin_moves *moves,
                            const struct admin_reasons *faults, const struct causes *causes)
{
    static struct admin_past_moves past;
    json_t *json = admin_move_list_json(moves);
    admin_past_moves_read(status, NULL, 0 /* all shards */, &past);
    ADMIN_JSON_SET(json, "because", admin_reasons_json(faults), "unavailable", past_json(status),
                   "uncompared", past.uncompared);
    causes_add(json, status->map, causes);
    admin_json_print(json);
}

/* ---- The command ---- */

static const struct admin_usage usage = {
    "torc-admin move list [--nodes ADDRESSES | --dir DIR] [--json]",
    "Shows the vnodes that move between shards now: what was sent, since when, what one\n"
    "waits for, and why they move.\n" ADMIN_EXIT_HELP "\nFields of --json:\n"
    "  map_version  version of the cluster map\n"
    "  left         how many vnodes are not yet in the shard that should have them\n"
    "  paused       whether moves are paused\n"
    "  bytes_max    what a shard may send per second; 0: --throttle auto;\n"
    "               196609: gentle; 9223372036854775807: off\n"
    "  moves[]      each vnode that is to move, or has just moved:\n"
    "    vnode, from, to        the vnode, and its shards\n"
    "    step                   waits; copied; sealed: it is handed over, and requests wait;\n"
    "                           cleaned: it has moved, and the old copy is deleted\n"
    "    sent_rows, sent_bytes  what was copied so far\n"
    "    since_ms               Unix time when the copy began; 0: not yet\n"
    "    obstacle               why it does not continue; \"\": it does\n"
    "    decided_by             the number of the decision to move it, or null\n"
    "  decisions[]  these decisions:\n" ADMIN_DECISION_FIELDS_HELP
    "  because[]    what holds moves up in the cluster: missing leaders and full disks;\n"
    "               with left 0: why the map may lack orders\n"
    "  unavailable[]  vnodes that moved away since the nodes started, and how long they had\n"
    "                 no owner meanwhile. For each shard:\n"
    "    shard, vnodes          the shard, and how many vnodes left it\n"
    "    median_ms, worst_ms    half of them had no owner for at most so long, and all\n"
    "    times[]                ms and vnodes: so many vnodes for at most so long, and longer\n"
    "                           than in the entry before; these numbers only rise\n"
    "  uncompared   old copies that were deleted without a comparison since then\n",
    "  torc-admin move list\n"
    "  torc-admin move list --json | jq .left\n",
    0, 0};

static int list(struct admin_view *view, char **, bool json)
{
    const struct admin_status *status = &view->status;
    static struct admin_reasons faults;
    static struct causes causes;
    struct admin_moves moves;
    admin_moves_read(status, &moves);
    admin_moves_faults(status, &moves, NULL /* only */, &faults);
    causes_find(status->map, &moves, &causes);
    if (json) {
        list_print_json(status, &moves, &faults, &causes);
    } else {
        admin_move_list_print(&moves, admin_unix_ms(), stdout);
        causes_print(&causes, stdout);
        faults_print(&faults, moves.left, stdout);
        past_print(status, stdout);
    }
    admin_moves_free(&moves);
    return 0;
}

int admin_move_list_main(int argc, char **argv)
{
    return admin_view_main(
        &usage,
        &(struct admin_view_command){admin_view_open_to_read, .run = list,
                                     .json_help = "for programs, with those that only wait"},
        argc, argv);
}
