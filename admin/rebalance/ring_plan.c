#include "admin/rebalance/ring_plan.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/rebalance/measure.h"
#include "admin/rebalance/pace.h"
#include "base/assert.h"

int admin_weights_read(const struct admin_texts *texts, struct admin_weights *ret_weights)
{
    ret_weights->count = 0;
    for (size_t i = 0; i < texts->count; i++) {
        if (!admin_weights_add(ret_weights, texts->items[i]))
            return admin_refuse("--weight is '%s'; it must be SHARD=N, such as 3=2 for twice the "
                                "share of a shard with weight 1",
                                texts->items[i]);
    }
    return 0;
}

void admin_weights_remark(const struct admin_weights *weights, FILE *out)
{
    if (weights->count > 0)
        fprintf(out, "Weights are not kept: give the same --weight whenever you rebalance, or all "
                     "shards get equal\nshares again.\n");
}

void admin_throttle_remark(const Torc__Wire__Map *map, FILE *out)
{
    char text[ADMIN_RATE_TEXT_SIZE];
    if (map->moves != NULL && map->moves->bytes_max != MOVE_PACE_AUTO)
        admin_print(out,
                    "An earlier --throttle still holds: %s.\n"
                    "`torc-admin rebalance --watch --throttle auto` ends that.\n",
                    admin_rate_text(map->moves->bytes_max, text));
}

int admin_ring_plan(const struct admin_target *target, const struct admin_status *status,
                    const struct admin_weights *weights, struct admin_plan *ret_plan,
                    struct admin_plan_forecast *ret_forecast)
{
    char text[ADMIN_PLAN_TEXT_SIZE];
    const char *flaw = admin_plan_make(status->map, weights, ret_plan, text);
    if (flaw != NULL)
        return admin_refuse("%s", flaw);
    for (size_t i = 0; i < ret_plan->shard_count; i++)
        ret_plan->shards[i].size = admin_size_ask(status, ret_plan->shards[i].id);
    if (ret_plan->moves > 0)
        admin_measure(target, ret_plan);
    *ret_forecast = admin_plan_forecast(
        ret_plan, status->map->moves == NULL ? 0 : status->map->moves->bytes_max);
    return 0;
}

int admin_ring_plan_main(int argc, char **argv)
{
    bool json = false;
    struct admin_texts weight_texts = {.count = 0};
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_WEIGHT_OPTION(weight_texts),
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs, with every vnode that would move", &json,
         0, 0},
    };
    static const struct admin_usage usage = {
        "torc-admin ring plan [--weight SHARD=N]... [--nodes ADDRESSES | --dir DIR] [--json]",
        "Shows what `torc-admin rebalance` would do now, and changes nothing: how many vnodes "
        "each\n"
        "shard has and would have, and about how much data would move.\n"
        "\n"
        "Fields of --json:\n" ADMIN_PLAN_FIELDS,
        "  torc-admin ring plan\n"
        "  torc-admin ring plan --weight 4=2\n"
        "  torc-admin ring plan --json | jq .moves\n",
        0, 0};
    static struct admin_target target;
    static struct admin_status status;
    struct admin_weights weights;
    struct admin_plan plan;
    struct admin_plan_forecast forecast;
    size_t none;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    code = admin_weights_read(&weight_texts, &weights);
    if (code == 0)
        code = admin_look(&where, &target, &status);
    if (code != 0)
        return code;
    code = admin_ring_plan(&target, &status, &weights, &plan, &forecast);
    if (code == 0) {
        if (json)
            admin_json_print(admin_plan_json(&plan, &forecast));
        else
            admin_plan_print(&plan, &forecast, stdout);
        if (!json && plan.moves > 0)
            admin_throttle_remark(status.map, stdout);
        if (!json)
            admin_weights_remark(&weights, stdout);
        admin_plan_free(&plan);
    }
    admin_status_free(&status);
    return code;
}
