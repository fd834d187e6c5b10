#include <inttypes.h>
#include <jansson.h>

#include "admin/cli/report.h"
#include "admin/rebalance/plan.h"

/* ---- For people ---- */

/* Rounds an estimate to two digits, since the others mean nothing. */
static const char *about_count(uint64_t count, char buffer[ADMIN_NUMBER_SIZE])
{
    uint64_t unit = 1;
    while (count / unit >= 100)
        unit *= 10;
    return admin_count((count + unit / 2) / unit * unit, buffer);
}

static void shard_print(const struct admin_plan_shard *shard, FILE *out)
{
    char keys[ADMIN_NUMBER_SIZE], bytes[ADMIN_NUMBER_SIZE];
    fprintf(out, "%5u  %6u  %6u", shard->id, shard->owns, shard->owns - shard->gives + shard->gets);
    if (shard->gives > 0)
        fprintf(out, "  gives %-6u", shard->gives);
    else if (shard->gets > 0)
        fprintf(out, "  gets  %-6u", shard->gets);
    else
        fprintf(out, "  %12s", "");
    if (shard->size.known)
        fprintf(out, "  about %s keys, %s", about_count(shard->size.keys, keys),
                admin_bytes(shard->size.bytes, bytes));
    fprintf(out, "%s\n", shard->emptied ? "  (it is being emptied)" : "");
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
    fprintf(out, "shard  vnodes    then  %-12s  data now\n", "");
    for (size_t i = 0; i < plan->shard_count; i++)
        shard_print(&plan->shards[i], out);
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
    if (measured->size_known && !measured->size_counted)
        fputs("the leaders have not counted exactly these moves, so keys and data are estimates\n",
              out);
}

/* ---- For programs ---- */

static json_t *known(bool is_known, uint64_t number)
{
    return is_known ? json_integer((json_int_t)number) : json_null();
}

static json_t *shards_json(const struct admin_plan *plan)
{
    json_t *shards = json_array();
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        json_array_append_new(
            shards,
            json_pack("{s:I, s:I, s:I, s:I, s:I, s:b, s:o, s:o}", "shard", (json_int_t)shard->id,
                      "weight", (json_int_t)shard->weight, "vnodes", (json_int_t)shard->owns,
                      "gives", (json_int_t)shard->gives, "gets", (json_int_t)shard->gets, "emptied",
                      (int)shard->emptied, "keys", known(shard->size.known, shard->size.keys),
                      "bytes", known(shard->size.known, shard->size.bytes)));
    }
    return shards;
}

static json_t *vnodes_json(const struct admin_plan *plan)
{
    json_t *vnodes = json_array();
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (plan->targets[v] != plan->places[v].owner)
            json_array_append_new(vnodes, json_pack("{s:I, s:I, s:I}", "vnode", (json_int_t)v,
                                                    "from", (json_int_t)plan->places[v].owner, "to",
                                                    (json_int_t)plan->targets[v]));
    }
    return vnodes;
}

static json_t *throttles_json(const struct admin_plan_forecast *forecast)
{
    json_t *json = json_object();
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
        json_object_set_new(json, admin_throttles[i].name,
                            known(forecast->time_known, forecast->throttle_ms[i]));
    return json;
}

json_t *admin_plan_json(const struct admin_plan *plan, const struct admin_plan_forecast *forecast)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o}", "map_version",
                     (json_int_t)plan->map_version, "vnodes", (json_int_t)plan->vnode_count,
                     "moves", (json_int_t)plan->moves, "changes", (json_int_t)plan->changes, "keys",
                     known(forecast->size_known, forecast->keys), "bytes",
                     known(forecast->size_known, forecast->bytes), "ms",
                     known(forecast->time_known, forecast->ms), "ms_by_throttle",
                     throttles_json(forecast), "shards", shards_json(plan), "moving",
                     vnodes_json(plan));
}
