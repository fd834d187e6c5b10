#include <inttypes.h>
#include <jansson.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/figures_show.h"
#include "admin/change/rebalance/plan.h"
#include "ring/cluster/decision.h"

/* ---- For people ---- */

/* Rounds an estimate to two digits, since the others mean nothing. */
static const char *about_count(uint64_t count, char buffer[ADMIN_NUMBER_SIZE])
{
    uint64_t unit = 1;
    while (count / unit >= 100)
        unit *= 10;
    return admin_count((count + unit / 2) / unit * unit, buffer);
}

static void shard_print(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                        FILE *out)
{
    char keys[ADMIN_NUMBER_SIZE], bytes[ADMIN_NUMBER_SIZE];
    fprintf(out, "%5u  %6u  %6u", shard->id, shard->owns, shard->owns - shard->gives + shard->gets);
    if (shard->gives > 0)
        fprintf(out, "  gives %-6u", shard->gives);
    else if (shard->gets > 0)
        fprintf(out, "  gets  %-6u", shard->gets);
    else
        fprintf(out, "  %12s", "");
    if (shard->knows_size)
        fprintf(out, "  about %s keys, %s", about_count(shard->now.keys, keys),
                admin_bytes(shard->now.bytes, bytes));
    if (plan->knows_bytes && shard->gives + shard->gets > 0)
        fprintf(out, ", then %s", admin_bytes(admin_plan_then(shard).bytes, bytes));
    fprintf(out, "%s\n", shard->emptied ? "  (it is being emptied)" : "");
}

static const char *ratio_text(uint32_t per_mille, char buffer[ADMIN_NUMBER_SIZE])
{
    if (per_mille == UINT32_MAX)
        return "-";
    snprintf(buffer, ADMIN_NUMBER_SIZE, "%.2f", per_mille / 1000.0);
    return buffer;
}

/* A row of the table of a plan by size or load. */
static void amounts_print(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                          FILE *out)
{
    char now[ADMIN_NUMBER_SIZE], then[ADMIN_NUMBER_SIZE];
    struct admin_plan_data after = admin_plan_then(shard);
    fprintf(out, "%5u  %6u  %6u  %6u  %10s  %10s", shard->id, shard->weight, shard->owns,
            shard->owns - shard->gives + shard->gets, admin_bytes(shard->now.bytes, now),
            admin_bytes(after.bytes, then));
    if (plan->by == CLUSTER_BY_LOAD)
        fprintf(out, "  %9s  %9s", admin_figure_rate(shard->now.load, now),
                admin_figure_rate(after.load, then));
    fprintf(out, "  %6s  %6s%s\n",
            ratio_text(admin_plan_per_mille(plan, shard, false /* is_after */), now),
            ratio_text(admin_plan_per_mille(plan, shard, true /* is_after */), then),
            shard->emptied ? "  (it is being emptied)" : "");
}

static void table_print(const struct admin_plan *plan, FILE *out)
{
    if (plan->by == CLUSTER_BY_VNODES)
        fprintf(out, "shard  vnodes    then  %-12s  data now\n", "");
    else
        fprintf(out, "shard  weight  vnodes    then        data        then%s  shares    then\n",
                plan->by == CLUSTER_BY_LOAD ? "     load/s       then" : "");
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (plan->by == CLUSTER_BY_VNODES)
            shard_print(plan, &plan->shards[i], out);
        else
            amounts_print(plan, &plan->shards[i], out);
    }
}

static uint32_t oversized_listed(const struct admin_plan *plan)
{
    uint32_t count = plan->balance.oversized_count;
    return count < RING_OVERSIZED_MAX ? count : RING_OVERSIZED_MAX;
}

static void oversized_print(const struct admin_plan *plan, uint32_t at, FILE *out)
{
    char number[ADMIN_NUMBER_SIZE];
    const char *name = plan->oversized_names[at];
    uint32_t vnode = plan->balance.oversized[at];
    const struct admin_plan_shard *shard = admin_plan_shard(plan, plan->targets[vnode]);
    struct admin_plan_data data = plan->data[vnode], then = admin_plan_then(shard);
    bool by_load = plan->by == CLUSTER_BY_LOAD;
    uint64_t own = by_load ? data.load : data.bytes, all = by_load ? then.load : then.bytes;
    fprintf(out, "Vnode %u", vnode);
    if (name[0] != '\0')
        fprintf(out, name[0] == '{' ? " (hash tag %s)" : " (key \"%s\")", name);
    if (by_load)
        fprintf(out, " alone has a load of %s/s", admin_figure_rate(own, number));
    else
        fprintf(out, " alone has %s", admin_bytes(own, number));
    fprintf(out, ", more than a shard's share, and cannot be split.\n");
    if (own == all)
        fprintf(out, "  It is isolated: shard %u is left with no other %s.\n", shard->id,
                by_load ? "load" : "data");
    else
        fprintf(out, "  It is %.0f %% of the %s that shard %u is left with.\n",
                100.0 * (double)own / (double)all, by_load ? "load" : "data", shard->id);
}

/* Says why a plan by size or load is not more even. */
static void limits_print(const struct admin_plan *plan, FILE *out)
{
    const struct ring_balance_result *balance = &plan->balance;
    if (balance->oversized_count > 0 || balance->is_faint || balance->concedes ||
        balance->lacks_room)
        fputc('\n', out);
    for (uint32_t i = 0; i < oversized_listed(plan); i++)
        oversized_print(plan, i, out);
    if (balance->oversized_count > RING_OVERSIZED_MAX)
        fprintf(out, "%u more vnodes exceed a share.\n",
                balance->oversized_count - RING_OVERSIZED_MAX);
    if (balance->is_faint)
        fprintf(out,
                "There is too little %s to compare the shards. The plan only fills shards that "
                "have no data,\nevens out the numbers of vnodes, and empties shards with the "
                "weight 0.\n",
                plan->by == CLUSTER_BY_LOAD ? "load" : "data");
    if (balance->concedes)
        fputs("Large vnodes fill some shards. The plan leaves the shards a little less even, so "
              "that new keys\nspread over all of them.\n",
              out);
    if (balance->lacks_room)
        admin_print(out, "WARNING: some vnodes stay, because a disk has too little room for them; "
                         "`torc-admin node list` shows the free space\n");
}

static const char *about_duration(uint64_t ms, char buffer[ADMIN_NUMBER_SIZE])
{
    return admin_duration(ms < 100 ? 100 : ms, buffer);
}

void admin_plan_print(const struct admin_plan *plan, const struct admin_plan_forecast *forecast,
                      FILE *out)
{
    char moves[ADMIN_NUMBER_SIZE], all[ADMIN_NUMBER_SIZE], keys[ADMIN_NUMBER_SIZE],
        bytes[ADMIN_NUMBER_SIZE], time[ADMIN_NUMBER_SIZE];
    table_print(plan, out);
    limits_print(plan, out);
    fprintf(out, "\n%s of %s vnodes %s", admin_count(plan->moves, moves),
            admin_count(plan->vnode_count, all), plan->moves == 1 ? "moves" : "move");
    if (plan->moves > 0 && forecast->size_known)
        fprintf(out, ": about %s keys, %s", about_count(forecast->keys, keys),
                admin_bytes(forecast->bytes, bytes));
    if (plan->moves > 0 && forecast->time_known) {
        fprintf(out, ", in about %s.\nWith --throttle", about_duration(forecast->ms, time));
        for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
            fprintf(out, "%s %s: %s", i == 0 ? "" : ";", admin_throttles[i].name,
                    about_duration(forecast->throttle_ms[i], time));
    }
    fprintf(out, ".\n");
}

static void outcome_row(const char *name, const char *expected, const char *measured, FILE *out)
{
    fprintf(out, "%-5s  %12s  %12s\n", name, expected, measured);
}

void admin_plan_print_outcome(const struct admin_plan_forecast *expected,
                              const struct admin_plan_forecast *measured, FILE *out)
{
    const struct admin_plan_forecast *both[2] = {expected, measured};
    char keys[2][ADMIN_NUMBER_SIZE] = {"?", "?"}, bytes[2][ADMIN_NUMBER_SIZE] = {"?", "?"},
         time[2][ADMIN_NUMBER_SIZE] = {"?", "?"};
    for (size_t i = 0; i < 2; i++) {
        if (both[i]->size_counted)
            admin_count(both[i]->keys, keys[i]);
        else if (both[i]->size_known)
            about_count(both[i]->keys, keys[i]);
        if (both[i]->size_known)
            admin_bytes(both[i]->bytes, bytes[i]);
        if (both[i]->time_known)
            admin_duration(both[i]->ms, time[i]);
    }
    outcome_row("about", "expected", "measured", out);
    outcome_row("keys", keys[0], keys[1], out);
    outcome_row("data", bytes[0], bytes[1], out);
    outcome_row("time", time[0], time[1], out);
    if (measured->size_counted && measured->keys > expected->keys + expected->keys / 10)
        fputs("each page of a collection counts as a key in the measured number\n", out);
    if (measured->size_known && !measured->size_counted)
        fputs("the leaders have not counted exactly these moves, so keys and data are estimates\n",
              out);
}

/* ---- For programs ---- */

static json_t *shards_json(const struct admin_plan *plan)
{
    json_t *shards = json_array();
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        struct admin_plan_data then = admin_plan_then(shard);
        json_array_append_new(
            shards, json_pack("{s:I, s:I, s:I, s:I, s:I, s:b, s:o, s:o, s:o, s:o, s:o}", "shard",
                              (json_int_t)shard->id, "weight", (json_int_t)shard->weight, "vnodes",
                              (json_int_t)shard->owns, "gives", (json_int_t)shard->gives, "gets",
                              (json_int_t)shard->gets, "emptied", (int)shard->emptied, "keys",
                              admin_json_number(shard->knows_size, shard->now.keys), "bytes",
                              admin_json_number(shard->knows_size, shard->now.bytes), "bytes_then",
                              admin_json_number(plan->knows_bytes, then.bytes), "load",
                              admin_json_number(plan->knows_load, shard->now.load), "load_then",
                              admin_json_number(plan->knows_load, then.load)));
    }
    return shards;
}

static json_t *vnodes_json(const struct admin_plan *plan)
{
    json_t *vnodes = json_array();
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (plan->targets[v] != plan->places[v].owner)
            json_array_append_new(
                vnodes,
                json_pack("{s:I, s:I, s:I, s:o}", "vnode", (json_int_t)v, "from",
                          (json_int_t)plan->places[v].owner, "to", (json_int_t)plan->targets[v],
                          "bytes", admin_json_number(plan->knows_bytes, plan->data[v].bytes)));
    }
    return vnodes;
}

static json_t *oversized_json(const struct admin_plan *plan)
{
    json_t *vnodes = json_array();
    for (uint32_t i = 0; i < oversized_listed(plan); i++) {
        uint32_t v = plan->balance.oversized[i];
        const char *name = plan->oversized_names[i];
        json_array_append_new(vnodes,
                              json_pack("{s:I, s:I, s:I, s:o, s:s?}", "vnode", (json_int_t)v,
                                        "shard", (json_int_t)plan->targets[v], "bytes",
                                        (json_int_t)plan->data[v].bytes, "load",
                                        admin_json_number(plan->knows_load, plan->data[v].load),
                                        "name", name[0] == '\0' ? NULL : name));
    }
    return vnodes;
}

static json_t *throttles_json(const struct admin_plan_forecast *forecast)
{
    json_t *json = json_object();
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
        json_object_set_new(json, admin_throttles[i].name,
                            admin_json_number(forecast->time_known, forecast->throttle_ms[i]));
    return json;
}

json_t *admin_plan_json(const struct admin_plan *plan, const struct admin_plan_forecast *forecast)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:s, s:o, s:b, s:o}",
                     "map_version", (json_int_t)plan->map_version, "vnodes",
                     (json_int_t)plan->vnode_count, "moves", (json_int_t)plan->moves, "changes",
                     (json_int_t)plan->changes, "keys",
                     admin_json_number(forecast->size_known, forecast->keys), "bytes",
                     admin_json_number(forecast->size_known, forecast->bytes), "ms",
                     admin_json_number(forecast->time_known, forecast->ms), "ms_by_throttle",
                     throttles_json(forecast), "shards", shards_json(plan), "by",
                     cluster_measure_name(plan->by), "oversized", oversized_json(plan),
                     "lacks_room", (int)plan->balance.lacks_room, "moving", vnodes_json(plan));
}
