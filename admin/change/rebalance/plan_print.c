#include <jansson.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/figures_show.h"
#include "admin/change/rebalance/plan.h"
#include "ring/cluster/decision.h"

/* ---- For people ---- */

/* Rounds an estimate to two digits, since the others mean nothing. */
static struct admin_text about_count(uint64_t count)
{
    uint64_t unit = 1;
    while (count / unit >= 100)
        unit *= 10;
    return admin_count((count + unit / 2) / unit * unit);
}

static void shard_row(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                      struct admin_table *table)
{
    admin_table_row(table, "%u\t%u\t%u\t", shard->id, shard->owns,
                    shard->owns - shard->gives + shard->gets);
    if (shard->gives > 0)
        admin_table_add(table, "gives %u", shard->gives);
    else if (shard->gets > 0)
        admin_table_add(table, "gets  %u", shard->gets);
    admin_table_add(table, "\t");
    if (shard->knows_size)
        admin_table_add(table, "about %s keys, %s", about_count(shard->now.keys).text,
                        admin_bytes(shard->now.bytes).text);
    if (plan->knows_bytes && shard->gives + shard->gets > 0)
        admin_table_add(table, ", then %s", admin_bytes(admin_plan_then(shard).bytes).text);
}

static struct admin_text ratio_text(uint32_t per_mille)
{
    if (per_mille == UINT32_MAX)
        return admin_text("-");
    return admin_text("%.2f", per_mille / 1000.0);
}

/* A row of the table of a plan by size or load. */
static void amounts_row(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                        struct admin_table *table)
{
    struct admin_plan_data after = admin_plan_then(shard);
    admin_table_row(table, "%u\t%u\t%u\t%u\t%s\t%s", shard->id, shard->weight, shard->owns,
                    shard->owns - shard->gives + shard->gets, admin_bytes(shard->now.bytes).text,
                    admin_bytes(after.bytes).text);
    if (plan->by == CLUSTER_BY_LOAD)
        admin_table_add(table, "\t%s\t%s", admin_figure_rate(shard->now.load).text,
                        admin_figure_rate(after.load).text);
    admin_table_add(table, "\t%s\t%s",
                    ratio_text(admin_plan_per_mille(plan, shard, false /* is_after */)).text,
                    ratio_text(admin_plan_per_mille(plan, shard, true /* is_after */)).text);
}

static void table_print(const struct admin_plan *plan, FILE *out)
{
    struct admin_table table = admin_table(">shard\t");
    if (plan->by == CLUSTER_BY_VNODES)
        admin_table_add(&table, ">vnodes\t>then\t\tdata now\t");
    else
        admin_table_add(&table, ">weight\t>vnodes\t>then\t>data\t>then%s\t>shares\t>then\t",
                        plan->by == CLUSTER_BY_LOAD ? "\t>load/s\t>then" : "");
    for (size_t i = 0; i < plan->shard_count; i++) {
        (plan->by == CLUSTER_BY_VNODES ? shard_row : amounts_row)(plan, &plan->shards[i], &table);
        admin_table_add(&table, "\t%s", plan->shards[i].emptied ? "(it is being emptied)" : "");
    }
    admin_table_print(&table, out);
}

static uint32_t oversized_listed(const struct admin_plan *plan)
{
    uint32_t count = plan->balance.oversized_count;
    return count < RING_OVERSIZED_MAX ? count : RING_OVERSIZED_MAX;
}

static void oversized_print(const struct admin_plan *plan, uint32_t at, FILE *out)
{
    const char *name = plan->oversized_names[at].text;
    uint32_t vnode = plan->balance.oversized[at];
    const struct admin_plan_shard *shard = admin_plan_shard(plan, plan->targets[vnode]);
    struct admin_plan_data data = plan->data[vnode], then = admin_plan_then(shard);
    bool by_load = plan->by == CLUSTER_BY_LOAD;
    uint64_t own = by_load ? data.load : data.bytes, all = by_load ? then.load : then.bytes;
    fprintf(out, "Vnode %u", vnode);
    if (name[0] != '\0')
        fprintf(out, name[0] == '{' ? " (hash tag %s)" : " (key \"%s\")", name);
    if (by_load)
        fprintf(out, " alone has a load of %s/s", admin_figure_rate(own).text);
    else
        fprintf(out, " alone has %s", admin_bytes(own).text);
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
        fprintf(out,
                "WARNING: some vnodes stay, because a disk has too little room for them; %s shows "
                "the free space\n",
                ADMIN_COMMAND("node list"));
}

static struct admin_text about_duration(uint64_t ms)
{
    return admin_duration(ms < 100 ? 100 : ms);
}

void admin_plan_print(const struct admin_plan *plan, const struct admin_plan_forecast *forecast,
                      FILE *out)
{
    table_print(plan, out);
    limits_print(plan, out);
    fprintf(out, "\n%s of %s vnodes %s", admin_count(plan->moves).text,
            admin_count(plan->vnode_count).text, plan->moves == 1 ? "moves" : "move");
    if (plan->moves > 0 && forecast->size_known)
        fprintf(out, ": about %s keys, %s", about_count(forecast->keys).text,
                admin_bytes(forecast->bytes).text);
    if (plan->moves > 0 && forecast->time_known) {
        fprintf(out, ", in about %s.\nWith --throttle", about_duration(forecast->ms).text);
        for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
            fprintf(out, "%s %s: %s", i == 0 ? "" : ";", admin_throttles[i].name,
                    about_duration(forecast->throttle_ms[i]).text);
    }
    fprintf(out, ".\n");
}

void admin_plan_print_outcome(const struct admin_plan_forecast *expected,
                              const struct admin_plan_forecast *measured, FILE *out)
{
    const struct admin_plan_forecast *both[2] = {expected, measured};
    struct admin_text keys = {"keys"}, bytes = {"data"}, time = {"time"};
    for (size_t i = 0; i < 2; i++) {
        admin_text_add(&keys, "\t%s",
                       both[i]->size_counted ? admin_count(both[i]->keys).text
                       : both[i]->size_known ? about_count(both[i]->keys).text
                                             : "?");
        admin_text_add(&bytes, "\t%s",
                       both[i]->size_known ? admin_bytes(both[i]->bytes).text : "?");
        admin_text_add(&time, "\t%s", both[i]->time_known ? admin_duration(both[i]->ms).text : "?");
    }
    struct admin_table table = admin_table("about\t>expected\t>measured");
    admin_table_row(&table, "%s", keys.text);
    admin_table_row(&table, "%s", bytes.text);
    admin_table_row(&table, "%s", time.text);
    admin_table_print(&table, out);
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
        ADMIN_JSON_APPEND(shards, "shard", shard->id, "weight", shard->weight, "vnodes",
                          shard->owns, "gives", shard->gives, "gets", shard->gets, "emptied",
                          json_boolean(shard->emptied), "keys",
                          admin_json_number(shard->knows_size, shard->now.keys), "bytes",
                          admin_json_number(shard->knows_size, shard->now.bytes), "bytes_then",
                          admin_json_number(plan->knows_bytes, then.bytes), "load",
                          admin_json_number(plan->knows_load, shard->now.load), "load_then",
                          admin_json_number(plan->knows_load, then.load));
    }
    return shards;
}

static json_t *vnodes_json(const struct admin_plan *plan)
{
    json_t *vnodes = json_array();
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (plan->targets[v] != plan->places[v].owner)
            ADMIN_JSON_APPEND(vnodes, "vnode", v, "from", plan->places[v].owner, "to",
                              plan->targets[v], "bytes",
                              admin_json_number(plan->knows_bytes, plan->data[v].bytes));
    }
    return vnodes;
}

static json_t *oversized_json(const struct admin_plan *plan)
{
    json_t *vnodes = json_array();
    for (uint32_t i = 0; i < oversized_listed(plan); i++) {
        uint32_t v = plan->balance.oversized[i];
        const char *name = plan->oversized_names[i].text;
        ADMIN_JSON_APPEND(vnodes, "vnode", v, "shard", plan->targets[v], "bytes",
                          plan->data[v].bytes, "load",
                          admin_json_number(plan->knows_load, plan->data[v].load), "name",
                          name[0] == '\0' ? NULL : name);
    }
    return vnodes;
}

static json_t *throttles_json(const struct admin_plan_forecast *forecast)
{
    json_t *json = json_object();
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
        ADMIN_JSON_SET(json, admin_throttles[i].name,
                       admin_json_number(forecast->time_known, forecast->throttle_ms[i]));
    return json;
}

json_t *admin_plan_json(const struct admin_plan *plan, const struct admin_plan_forecast *forecast)
{
    return ADMIN_JSON(
        "map_version", plan->map_version, "vnodes", plan->vnode_count, "moves", plan->moves,
        "changes", plan->changes, "keys", admin_json_number(forecast->size_known, forecast->keys),
        "bytes", admin_json_number(forecast->size_known, forecast->bytes), "ms",
        admin_json_number(forecast->time_known, forecast->ms), "ms_by_throttle",
        throttles_json(forecast), "shards", shards_json(plan), "by", cluster_measure_name(plan->by),
        "oversized", oversized_json(plan), "lacks_room", json_boolean(plan->balance.lacks_room),
        "moving", vnodes_json(plan));
}
