/*
 * The commands `shard add` and `shard remove`, which give orders of one step.
 */
#include <string.h>

#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/shards/shard.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "lib/base/number.h"
#include "ring/cluster/order_change.h"

enum {
    SAFE_REPLICAS = 3, /* With three replicas, the shard still has a majority after one is lost. */
    ADD_COUNT_MAX = 64,
    LOOK_INTERVAL_MS = 200,
    TIMEOUT_MS_DEFAULT = 60000,
};

#define TIMEOUT_OPTION(run)                                                                        \
    {                                                                                              \
        "--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",                                 \
            "how long to wait for the order (60s)", &(run).command.patience_ms, 1, BASE_HOUR_MS    \
    }

/* ---- shard add ---- */

static struct {
    uint64_t count, replicas;
    const char *consensus;
} adding;

static int check_add(struct admin_resize *run)
{
    if (!run->has_timeout)
        run->command.patience_ms = TIMEOUT_MS_DEFAULT;
    run->asked.wish.replicas = (uint32_t)adding.replicas;
    run->asked.wish.force = run->force && !run->cancel;
    run->force &= run->cancel;
    return admin_consensus_option(adding.consensus, &run->asked.wish.consensus);
}

static void print_obstacles(const struct admin_view *view)
{
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct cluster_map_node *node = &view->map.nodes[at];
        const struct admin_status_node *listed = admin_status_listed(&view->status, node->id);
        const char *obstacle = node->lost                           ? "was left out by a recovery"
                               : node->state != CLUSTER_NODE_ACTIVE ? "is drained"
                               : listed == NULL                     ? "is not known"
                               : listed->report == NULL             ? listed->reason
                               : view->reports[at] == NULL          ? "takes part in nothing"
                               : listed->report->disk_full          ? "has a full disk"
                                                                    : NULL;
        if (obstacle != NULL)
            fprintf(stderr, "  node %u takes no replica: it %s\n", node->id, obstacle);
    }
}

static void show_additions(struct admin_resize *run)
{
    const struct order_plan *plan = &run->plan;
    const struct cluster_map_group *end = plan->later.groups + plan->later.group_count;
    const uint32_t size = end[-1].replica_count;
    FILE *out = admin_out();
    fprintf(out, "To be added, %s:\n", admin_counted(plan->added_count, "shard").text);
    for (const struct cluster_map_group *group = end - plan->added_count; group < end; group++) {
        fprintf(out, "  shard %u, with replicas on nodes", group->id);
        for (uint32_t i = 0; i < size; i++)
            fprintf(out, " %u", group->replicas[i].node);
        fprintf(out, " (%s)\n", admin_consensus_name(group->consensus));
    }
    admin_resize_explain_number(run->asked.first_new_shard);
    if (plan->is_crowded)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "That is too many replicas on one host or in one zone. %s moves them once all "
                   "nodes are back.",
                   ADMIN_COMMAND("replica balance"));
    if (plan->roomless != 0)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "Node %u has too little room on its disk for a new shard's share of the data.",
                   plan->roomless);
    if (size < SAFE_REPLICAS)
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "With %s a shard stops serving when one node stops, and the loss of a disk can "
                   "lose its data; with %d or more it continues.",
                   admin_counted(size, "replica").text, SAFE_REPLICAS);
    json_t *added =
        admin_resize_shards_json(&plan->later, run->asked.first_new_shard, plan->added_count);
    run->plan_json = ADMIN_JSON("added", added, "crowded", plan->is_crowded);
}

/* The order ends when all replicas have begun. Their election may take a moment longer. */
static int wait_until_serving(struct admin_resize *run, uint32_t shard)
{
    struct admin_wait wait =
        admin_wait_until(run->command.began_ms + run->command.patience_ms, LOOK_INTERVAL_MS);
    wait.is_interruptible = true;
    for (;; admin_view_refresh(&run->command.view)) {
        const struct admin_text lack = admin_shard_lack(&run->command.view.status, shard);
        if (lack.text[0] == '\0')
            return 0;
        if (admin_wait_next(&wait))
            continue;
        admin_fail("shard %u: %s. The shard is added, and will serve by itself when nothing "
                   "prevents it; %s says what is wrong",
                   shard, lack.text, ADMIN_COMMAND("status"));
        return ADMIN_EXIT_BLOCKED; /* After a failure, a script would add further shards. */
    }
}

static int add(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const uint32_t first = map->next_group, count = (uint32_t)adding.count;
    run->asked.first_new_shard = first;
    run->asked.shards = cluster_order_count_shards(map, run->asked.kind) + count;
    int code = admin_resize_plan_step(run);
    if (code != 0) {
        if (run->plan.added_count < count && run->plan.shards_then > run->plan.shards_now)
            print_obstacles(&run->command.view);
        return code;
    }
    show_additions(run);
    code = admin_agree("Add them?") ? admin_resize_give_step(run) : 1;
    if (code == 0)
        code = admin_resize_follow(run);
    for (uint32_t i = 0; i < count && code == 0 && !run->command.detach; i++)
        code = wait_until_serving(run, first + i);
    if (code == 0)
        fprintf(admin_out(), "Added. The new shards own no keys yet: %s gives them their share.\n",
                ADMIN_COMMAND("rebalance"));
    return code;
}

static void add_fields(const struct admin_resize *run, int code, json_t *result)
{
    const struct cluster_order *order = &run->order;
    if (code != 0 || admin_is_dry_run || run->cancel || order->kind != CLUSTER_ORDER_ADD_SHARDS)
        return;
    json_t *added = admin_resize_shards_json(&run->command.view.map, order->first_new_shard,
                                             order->shards - order->shards_before);
    ADMIN_JSON_SET(result, "added", added, "serving",
                   json_boolean(!run->command.detach && !run->watch));
}

int admin_shard_add_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        {"--count", ADMIN_OPTION_NUMBER, "N", "how many shards (1)", &adding.count, 1,
         ADD_COUNT_MAX},
        {"--replicas", ADMIN_OPTION_NUMBER, "R", "replicas of each (as the newest shard has)",
         &adding.replicas, 1, CLUSTER_NEW_REPLICAS_MAX},
        ADMIN_TEXT_OPTION("--consensus", "NAME", "paxos or raft, for ever (as `init` chose)",
                          &adding.consensus),
        ADMIN_FLAG_OPTION("--force",
                          "even if too few hosts or zones are up, or disks lack room; with "
                          "--cancel: end the order as it stands",
                          &run.force),
        TIMEOUT_OPTION(run),
    };
    static const struct admin_resize_way way = {
        .name = "shard add",
        .kind = CLUSTER_ORDER_ADD_SHARDS,
        .check = check_add,
        .give = add,
        .add_fields = add_fields,
        .usage = {
            "torc-admin shard add [--count N] [--replicas R] [--consensus NAME] [OPTIONS]",
            "Adds shards to a running cluster, on the nodes that have the fewest replicas, and "
            "waits\n"
            "until they serve. A new shard owns no keys: `torc-admin rebalance` gives it its "
            "share.\n"
            "Called again, it adds more. Of two commands that plan the same shard at once, one "
            "adds\n"
            "it and the other fails.\n" ADMIN_RESIZE_HELP
            "  added[]              shard (its id), nodes (with its replicas) and consensus\n"
            "  serving              true: they were seen to serve; false with --detach\n"
            "  plan                 added[], and crowded (whether hosts or zones need --force)\n",
            "  torc-admin shard add\n"
            "  torc-admin shard add --count 3 --yes --json\n"
            "  torc-admin shard add --consensus raft\n"
            "  torc-admin shard add --nodes tcp://10.0.0.1:7380 --replicas 5 --detach\n",
            0, 0}};
    adding = (typeof(adding)){.count = 1};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

/* ---- shard remove ---- */

static int check_remove(struct admin_resize *run)
{
    if (!run->has_timeout)
        run->command.patience_ms = TIMEOUT_MS_DEFAULT;
    if (run->command.argument_count == 0)
        return 0;
    const char *text = run->command.arguments[0];
    uint64_t shard;
    if (!base_number_read_unsigned(base_bytes_of(text, strlen(text)), &shard) || shard == 0 ||
        shard > UINT32_MAX)
        return admin_refuse(
            "'%s' is not a shard; it must be a number from 1 on, such as 4. %s shows them", text,
            ADMIN_COMMAND("shard list"));
    run->asked.wish.removed = (uint32_t)shard;
    return 0;
}

static int remove_shard(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const uint32_t shard = run->asked.wish.removed;
    const struct cluster_map_group *group = cluster_map_find_group(map, shard);
    const bool is_due = group != NULL && !group->closing;
    if (shard >= map->next_group)
        return admin_fail("there is no shard %u; %s shows them", shard,
                          ADMIN_COMMAND("shard list"));
    run->is_local = !is_due; /* A command that is repeated only waits. */
    int code = admin_resize_plan_step(run);
    if (code != 0)
        return code;
    run->plan_json = ADMIN_JSON("removed", admin_json_ids(&shard, is_due));
    if (admin_dry_run_stops()) {
        fprintf(stderr, "Shard %u %s.\n", shard,
                is_due          ? "owns nothing, and can be removed"
                : group == NULL ? "is removed already"
                                : "is being removed already");
        return 1;
    }
    code = admin_resize_give_step(run);
    if (code == 0)
        code = admin_resize_follow(run);
    if (code == 0)
        fprintf(admin_out(), "Shard %u is %s.\n", shard,
                run->is_done ? "removed" : "being removed");
    return code;
}

static void remove_fields(const struct admin_resize *run, int code, json_t *result)
{
    if (code == 0 && !admin_is_dry_run && !run->cancel &&
        run->order.kind == CLUSTER_ORDER_REMOVE_SHARD)
        ADMIN_JSON_SET(result, "removed", run->order.wish.removed);
}

int admin_shard_remove_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {TIMEOUT_OPTION(run)};
    static const struct admin_resize_way way = {
        .name = "shard remove",
        .kind = CLUSTER_ORDER_REMOVE_SHARD,
        .argument = "the shard's ID",
        .check = check_remove,
        .give = remove_shard,
        .add_fields = remove_fields,
        .usage = {
            "torc-admin shard remove ID [OPTIONS]",
            "Removes a shard that owns nothing from a running cluster. `torc-admin rebalance "
            "--weight\n"
            "ID=0` empties it before. The shard itself is asked whether it owns anything, and "
            "goes\n"
            "when it does not; then its nodes delete what they have of it. Its id is never used\n"
            "again. Called again, it only waits. A shard that has begun to close cannot "
            "return.\n" ADMIN_RESIZE_HELP "  removed              the shard's id\n"
            "  plan                 removed[], which has the id unless the removal is ordered "
            "already\n",
            "  torc-admin shard remove 4\n"
            "  torc-admin shard remove 4 --nodes tcp://10.0.0.1:7380\n",
            0, 1}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}
