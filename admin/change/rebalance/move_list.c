#include "admin/change/rebalance/move_list.h"

#include <stdlib.h>

#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/change/rebalance/pace.h"
#include "admin/change/rebalance/past_moves.h"

/* ---- Reasons ---- */

struct causes { /* The decisions behind the listed moves, the oldest first. Unused entries are 0. */
    struct cluster_decision decisions[CLUSTER_DECISIONS_MAX];
    uint32_t left[CLUSTER_DECISIONS_MAX]; /* Vnodes that have not arrived yet. */
};

static void causes_find(const Torc__Wire__Map *map, const struct admin_moves *moves,
                        struct causes *ret_causes)
{
    struct cluster_decision decision;
    *ret_causes = (struct causes){0};
    for (uint32_t v = 0; v < moves->count; v++) {
        if (moves->items[v].step == ADMIN_MOVE_NONE || !admin_decision_of(map, v, &decision))
            continue;
        uint32_t at = decision.number - map->balancing->decisions[0]->number;
        if (at >= CLUSTER_DECISIONS_MAX)
            continue;
        ret_causes->decisions[at] = decision;
        ret_causes->left[at] += map->ring->owners[v] != moves->items[v].to;
    }
}

/* ---- For people ---- */

/* Has --watch, since --throttle alone would also order a rebalance. */
#define THROTTLE_HINT "`torc-admin rebalance --watch --throttle auto` ends that"

static bool is_listed(const struct admin_move *move)
{
    return move->step == ADMIN_MOVE_COPIED || move->step == ADMIN_MOVE_SEALED ||
           move->obstacle != NULL;
}

static void move_print(const struct admin_move *move, uint64_t now_ms, FILE *out)
{
    char sent[ADMIN_NUMBER_SIZE] = "-", keys[ADMIN_NUMBER_SIZE] = "-",
         since[ADMIN_NUMBER_SIZE] = "-";
    if (move->since_ms != 0) {
        admin_bytes(move->sent_bytes, sent);
        admin_count(move->sent_rows, keys);
        admin_duration(now_ms > move->since_ms ? now_ms - move->since_ms : 0, since);
    }
    admin_print(out, "%5u  %4u  %4u  %10s  %10s  %10s  %s%s%s\n", move->vnode, move->from, move->to,
                keys, sent, since, admin_move_step_text(move), move->obstacle == NULL ? "" : ": ",
                move->obstacle == NULL ? "" : move->obstacle);
}

static int pair_compare(const void *a, const void *b)
{
    const struct admin_move *x = a, *y = b;
    return x->from != y->from ? (x->from < y->from ? -1 : 1) : (x->to < y->to ? -1 : x->to > y->to);
}

/* Prints how many vnodes wait without an obstacle, for each pair of shards. */
static void waiting_print(const struct admin_moves *moves, FILE *out)
{
    struct admin_move *waiting = calloc(moves->count, sizeof(*waiting));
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
    char number[ADMIN_NUMBER_SIZE];
    uint32_t count = 0;
    for (uint32_t v = 0; v < moves->count; v++)
        count += moves->items[v].step == ADMIN_MOVE_CLEANED && !is_listed(&moves->items[v]);
    if (count > 0)
        fprintf(out, "%s old %s still to be deleted\n", admin_count(count, number),
                count == 1 ? "copy of a moved vnode is" : "copies of moved vnodes are");
}

void admin_move_list_print(const struct admin_moves *moves, uint64_t now_ms, FILE *out)
{
    char left[ADMIN_NUMBER_SIZE], rate[ADMIN_RATE_TEXT_SIZE];
    bool head = false;
    if (moves->left == 0)
        fprintf(out, moves->may_be_missing ? "the map shows no moves\n"
                                           : "every vnode is where it should be\n");
    else
        admin_print(out, "%s %s to move%s\n", admin_count(moves->left, left),
                    moves->left == 1 ? "vnode is" : "vnodes are",
                    !moves->paused ? ""
                    : moves->differing > 0
                        ? "; moves are paused"
                        : "; moves are paused (`torc-admin rebalance --resume`)");
    if (moves->bytes_max != MOVE_PACE_AUTO)
        admin_print(out, "%s; %s\n", admin_rate_text(moves->bytes_max, rate),
                    moves->balancer_throttles ? "`torc-admin balance --throttle auto` ends that"
                                              : THROTTLE_HINT);
    if (moves->window_wait_ms > 0)
        fprintf(out, "these moves are automatic, and their window opens in %s\n",
                admin_duration(moves->window_wait_ms, left));
    cleaned_print(moves, out);
    for (uint32_t v = 0; v < moves->count; v++) {
        if (!is_listed(&moves->items[v]))
            continue;
        if (!head)
            fprintf(out, "\nvnode  from    to   keys sent  bytes sent       since\n");
        head = true;
        move_print(&moves->items[v], now_ms, out);
    }
    if (moves->left > 0) {
        fprintf(out, "\n");
        waiting_print(moves, out);
    }
}

static void causes_print(const struct causes *causes, FILE *out)
{
    char count[ADMIN_NUMBER_SIZE], text[ADMIN_DECISION_TEXT_SIZE];
    const char *head = "\nwhy they move:\n";
    for (size_t i = 0; i < CLUSTER_DECISIONS_MAX; i++) {
        if (causes->left[i] == 0)
            continue;
        fprintf(out, "%s  %s vnode%s by %s\n", head, admin_count(causes->left[i], count),
                causes->left[i] == 1 ? "" : "s", admin_decision_text(&causes->decisions[i], text));
        head = "";
    }
}

static void faults_print(const struct admin_reasons *faults, uint32_t left, FILE *out)
{
    if (faults->count > 0 && left > 0)
        fprintf(out, "\nmoves are held up:\n");
    for (size_t i = 0; i < faults->count; i++)
        admin_print(out, "  %s\n", faults->items[i]);
}

/* Prints nothing if no vnode has moved since the nodes started. */
static void past_print(const struct admin_status *status, FILE *out)
{
    static struct admin_past_moves past;
    char number[ADMIN_NUMBER_SIZE];
    bool head = false;
    for (size_t i = 0; i < status->map->n_groups; i++) {
        uint32_t shard = status->map->groups[i]->id;
        admin_past_moves_read(status, NULL, shard, &past);
        if (shard == 0 || past.vnodes == 0)
            continue;
        if (!head)
            fprintf(out, "\nvnodes that moved away since the nodes started, and how long each was "
                         "unavailable:\n"
                         "shard  vnodes      median       worst\n");
        head = true;
        fprintf(out, "%5u  %6llu  %7u ms  %7u ms\n", shard, (unsigned long long)past.vnodes,
                admin_past_moves_median_ms(&past), admin_past_moves_worst_ms(&past));
    }
    admin_past_moves_read(status, NULL, 0 /* all shards */, &past);
    if (past.uncompared > 0)
        fprintf(out, "\n%s old %s deleted without a comparison\n",
                admin_count(past.uncompared, number),
                past.uncompared == 1 ? "copy was" : "copies were");
}

/* ---- For programs ---- */

json_t *admin_move_json(const struct admin_move *move)
{
    static const char *const steps[] = {"none", "waits", "copied", "sealed", "cleaned"};
    return json_pack("{s:I, s:I, s:I, s:s, s:I, s:I, s:I, s:s}", "vnode", (json_int_t)move->vnode,
                     "from", (json_int_t)move->from, "to", (json_int_t)move->to, "step",
                     steps[move->step], "sent_rows", (json_int_t)move->sent_rows, "sent_bytes",
                     (json_int_t)move->sent_bytes, "since_ms", (json_int_t)move->since_ms,
                     "obstacle", move->obstacle == NULL ? "" : move->obstacle);
}

json_t *admin_reasons_json(const struct admin_reasons *reasons)
{
    json_t *list = json_array();
    for (size_t i = 0; i < reasons->count; i++)
        json_array_append_new(list, json_string(reasons->items[i]));
    return list;
}

json_t *admin_move_list_json(const struct admin_moves *moves)
{
    json_t *list = json_array();
    for (uint32_t v = 0; v < moves->count; v++) {
        if (moves->items[v].step != ADMIN_MOVE_NONE)
            json_array_append_new(list, admin_move_json(&moves->items[v]));
    }
    return json_pack("{s:I, s:I, s:b, s:I, s:o}", "map_version", (json_int_t)moves->map_version,
                     "left", (json_int_t)moves->left, "paused", (int)moves->paused, "bytes_max",
                     (json_int_t)moves->bytes_max, "moves", list);
}

static json_t *past_json(const struct admin_status *status)
{
    static struct admin_past_moves past;
    json_t *shards = json_array();
    for (size_t i = 0; i < status->map->n_groups; i++) {
        uint32_t shard = status->map->groups[i]->id;
        admin_past_moves_read(status, NULL, shard, &past);
        if (shard == 0 || past.vnodes == 0)
            continue;
        json_t *json = admin_past_moves_json(&past);
        json_object_set_new(json, "shard", json_integer((json_int_t)shard));
        json_array_append_new(shards, json);
    }
    return shards;
}

static void causes_add(json_t *json, const Torc__Wire__Map *map, const struct causes *causes)
{
    struct cluster_decision decision;
    json_t *move, *decisions = json_array();
    size_t i;
    json_array_foreach(json_object_get(json, "moves"), i, move)
    {
        uint32_t vnode = (uint32_t)json_integer_value(json_object_get(move, "vnode"));
        json_object_set_new(move, "decided_by",
                            admin_decision_of(map, vnode, &decision) ? json_integer(decision.number)
                                                                     : json_null());
    }
    for (i = 0; i < CLUSTER_DECISIONS_MAX; i++) {
        if (causes->decisions[i].number != 0)
            json_array_append_new(decisions, admin_decision_json(&causes->decisions[i]));
    }
    json_object_set_new(json, "decisions", decisions);
}

static void list_print_json(const struct admin_status *status, const struct admin_moves *moves,
                            const struct admin_reasons *faults, const struct causes *causes)
{
    static struct admin_past_moves past;
    json_t *json = admin_move_list_json(moves);
    admin_past_moves_read(status, NULL, 0 /* all shards */, &past);
    json_object_set_new(json, "because", admin_reasons_json(faults));
    json_object_set_new(json, "unavailable", past_json(status));
    json_object_set_new(json, "uncompared", json_integer((json_int_t)past.uncompared));
    causes_add(json, status->map, causes);
    admin_json_print(json);
}

/* ---- The command ---- */

static const struct admin_usage usage = {
    "torc-admin move list [--nodes ADDRESSES | --dir DIR] [--json]",
    "Shows the vnodes that move between shards now: what was sent, since when, what one\n"
    "waits for, and why they move.\n"
    "\n"
    "Fields of --json:\n"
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

int admin_move_list_main(int argc, char **argv)
{
    static struct admin_target target;
    static struct admin_status status;
    static struct admin_reasons faults;
    static struct causes causes;
    struct admin_moves moves;
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, "for programs, with those that only wait", argc,
                                       argv, &line);
    if (code >= 0)
        return code;
    code = admin_look(&line.where, &target, &status);
    if (code != 0)
        return code;
    admin_moves_read(&status, &moves);
    admin_moves_faults(&status, &moves, NULL /* only */, &faults);
    causes_find(status.map, &moves, &causes);
    if (line.json) {
        list_print_json(&status, &moves, &faults, &causes);
    } else {
        admin_move_list_print(&moves, admin_unix_ms(), stdout);
        causes_print(&causes, stdout);
        faults_print(&faults, moves.left, stdout);
        past_print(&status, stdout);
    }
    admin_moves_free(&moves);
    admin_status_free(&status);
    return 0;
}
