#include "admin/change/rebalance/ring_plan.h"

#include <stdio.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/change/rebalance/measure.h"
#include "admin/change/rebalance/oversized.h"
#include "admin/change/rebalance/pace.h"
#include "ring/cluster/decision.h"
#include "ring/cluster/map.h"

/* A new leader needs two seconds to know the load, and some to count its bytes. */
enum { USAGE_WAIT_MS = 20000 };

int admin_wish_read(const char *by, const struct admin_texts *weights,
                    struct admin_plan_wish *ret_wish)
{
    ret_wish->has_by = false;
    ret_wish->weights.count = 0;
    for (uint32_t measure = CLUSTER_BY_VNODES; by != NULL && measure <= CLUSTER_BY_LOAD;
         measure++) {
        if (strcmp(by, cluster_measure_name(measure)) == 0) {
            ret_wish->has_by = true;
            ret_wish->by = (enum cluster_measure)measure;
        }
    }
    if (by != NULL && !ret_wish->has_by)
        return admin_refuse("--by is '%s'; it must be size, load or vnodes", by);
    for (size_t i = 0; weights != NULL && i < weights->count; i++) {
        if (!admin_weights_add(&ret_wish->weights, weights->items[i]))
            return admin_refuse("--weight is '%s'; it must be SHARD=N, such as 3=2 for twice the "
                                "share of a shard with weight 1",
                                weights->items[i]);
    }
    return 0;
}

int admin_plan_usage_ask(const struct admin_status *status, enum cluster_measure by,
                         struct admin_ring_usage *ret_usage)
{
    if (by == CLUSTER_BY_VNODES) {
        admin_usage_ask(status, ret_usage);
        return 0;
    }
    if (admin_usage_wait(status, by == CLUSTER_BY_LOAD, USAGE_WAIT_MS, ret_usage))
        return 0;
    return admin_fail("a plan by %s needs figures of every vnode, but %s. Nothing was changed; "
                      "`torc-admin status` says what is wrong",
                      cluster_measure_name(by),
                      ret_usage->knows_bytes ? ret_usage->why_no_load : ret_usage->why_no_bytes);
}

void admin_choice_remark(const struct admin_plan *plan, const struct admin_plan_wish *wish,
                         FILE *out)
{
    const char *by = cluster_measure_name(plan->by);
    if (plan->changes_choice)
        fprintf(out,
                "Once this is ordered, the cluster keeps the measure (%s) and the weights for "
                "later plans.\n",
                by);
    else if (plan->chooses && !wish->has_by)
        fprintf(out,
                "The plan is by %s, with the weights that were chosen; --by and --weight change "
                "that.\n",
                by);
    else if (!plan->chooses && wish->weights.count > 0)
        fprintf(out, "Weights are not kept: give the same --weight whenever you rebalance, or all "
                     "shards get equal\nshares again. With --by, the cluster keeps them.\n");
}

void admin_throttle_remark(const struct cluster_map *map, FILE *out)
{
    if (map->moves.bytes_max != MOVE_PACE_AUTO)
        admin_print(out,
                    "An earlier --throttle still holds: %s.\n"
                    "`torc-admin rebalance --watch --throttle auto` ends that.\n",
                    admin_rate_text(map->moves.bytes_max).text);
}

int admin_plan_refuse(const char *flaw)
{
    return flaw == admin_plan_no_room ? admin_fail("%s", flaw) : admin_refuse("%s", flaw);
}

int admin_ring_plan(const struct admin_target *target, const struct admin_status *status,
                    const struct admin_plan_wish *wish, struct admin_ring_usage *ret_usage,
                    struct admin_plan *ret_plan, struct admin_plan_forecast *ret_forecast)
{
    char text[ADMIN_PLAN_TEXT_SIZE];
    int code = admin_plan_usage_ask(status, admin_plan_measure(status->map, wish), ret_usage);
    if (code != 0)
        return code;
    struct admin_plan_facts facts = {.usage = ret_usage, .status = status};
    const char *flaw = admin_plan_make(status->map, wish, facts, ret_plan, text);
    if (flaw != NULL)
        return admin_plan_refuse(flaw);
    admin_oversized_name(status, ret_plan);
    admin_measure(target, ret_plan);
    *ret_forecast = admin_plan_forecast(ret_plan, status->map->moves.bytes_max);
    return 0;
}

int admin_ring_plan_main(int argc, char **argv)
{
    bool json = false;
    const char *by = NULL;
    struct admin_texts weight_texts = {.count = 0};
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_BY_OPTION(by),
        ADMIN_WEIGHT_OPTION(weight_texts),
        ADMIN_FLAG_OPTION("--json", "for programs, with every vnode that would move", &json),
    };
    static const struct admin_usage usage = {
        "torc-admin ring plan [--by MEASURE] [--weight SHARD=N]... [OPTIONS]",
        "Shows what `torc-admin rebalance` would do now, and changes nothing: what each shard has\n"
        "and would have, and how much data would move.\n"
        "\n"
        "Fields of --json:\n" ADMIN_PLAN_FIELDS,
        "  torc-admin ring plan\n"
        "  torc-admin ring plan --by size\n"
        "  torc-admin ring plan --weight 4=2\n"
        "  torc-admin ring plan --json | jq .moves\n",
        0, 0};
    static struct admin_target target;
    static struct admin_status status;
    static struct admin_plan_wish wish;
    struct admin_ring_usage used;
    struct admin_plan plan;
    struct admin_plan_forecast forecast;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_wish_read(by, &weight_texts, &wish);
    if (code == 0)
        code = admin_look(&where, &target, &status);
    if (code != 0)
        return code;
    code = admin_ring_plan(&target, &status, &wish, &used, &plan, &forecast);
    if (code == 0) {
        if (json)
            admin_json_print(admin_plan_json(&plan, &forecast));
        else
            admin_plan_print(&plan, &forecast, stdout);
        if (!json && plan.moves > 0)
            admin_throttle_remark(status.map, stdout);
        if (!json)
            admin_choice_remark(&plan, &wish, stdout);
        admin_plan_free(&plan);
    }
    admin_usage_free(&used);
    admin_status_free(&status);
    return code;
}
