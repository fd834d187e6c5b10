#include "admin/change/recover/print.h"

#include "admin/cli/table.h"
#include "lib/access/record.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"

enum { RANGES_SHOWN_MAX = 48, RANGES_IN_A_LINE = 8 };

#define TIMES_HELP                                                                                 \
    admin_text(                                                                                    \
        "A shard's time is 2 s before the last write which its replica knows to be complete, or\n" \
        "before its oldest lock. A shard that was idle has an early time, and may have lost "      \
        "nothing.\n"                                                                               \
        "* A later write may be missing although it was acknowledged, or be there although it "    \
        "failed.\n"                                                                                \
        "* A later transaction over several shards may be half applied, in any of its shards.\n"   \
        "* Routers commit transactions and pipelined commands together. So after the earliest "    \
        "time,\n"                                                                                  \
        "  such a write may be missing in any shard, also in one that has kept its majority.\n"    \
        "* %s names the vnode and the shard of a key. If vnodes were moving\n"                     \
        "  between shards, go by the earliest time.\n",                                            \
        ADMIN_COMMAND("explain KEY"))                                                              \
        .text

struct admin_text admin_recover_list(const uint32_t *ids, size_t count)
{
    struct admin_text list = {""};
    for (size_t i = 0; i < count; i++)
        admin_text_add(&list, "%s%u", i > 0 ? "," : "", ids[i]);
    return list;
}

static void list_print(const char *title, const uint32_t *ids, size_t count, FILE *out)
{
    for (size_t i = 0; i < count; i++)
        fprintf(out, "%s%u%s", i == 0 ? title : ", ", ids[i], i + 1 == count ? "\n" : "");
}

/* Ends a line of a table. The date leaves the milliseconds out, which only makes it earlier. */
static struct admin_text loss_text(uint64_t time_ms)
{
    const struct admin_text date = admin_date(time_ms, "");
    return date.text[0] == '\0' ? admin_text("writes of any age")
                                : admin_text("writes from %s (UTC) on", date.text);
}

static json_t *loss_json(uint32_t group, uint64_t time_ms)
{
    return ADMIN_JSON("group", group, "time_ms", admin_json_number(time_ms != 0, time_ms), "time",
                      admin_json_label(admin_date(time_ms, "").text));
}

/* ---- The plan ---- */

/* Returns whether a shard with keys is among the groups. */
static bool groups_print(const struct admin_recover_plan *plan, FILE *out)
{
    bool has_shard = false;
    fprintf(out, "\nThese shards have lost their majority. Each continues from one replica:\n");
    struct admin_table table = admin_table(">shard\t>on node\twhat may be lost");
    for (const struct admin_recover_group *group = plan->groups;
         group < plan->groups + plan->group_count; group++) {
        if (group->fate == ADMIN_RECOVER_KEEPS_MAJORITY)
            continue;
        has_shard |= group->id != CLUSTER_PLACEMENT_GROUP;
        admin_table_row(&table, "%u\t%u\t%s", group->id, group->node,
                        group->id == CLUSTER_PLACEMENT_GROUP
                            ? "the last changes of the cluster map, of access keys and of users"
                        : group->is_empty
                            ? "ALL ITS KEYS: no replica is left, so the shard begins empty"
                            : loss_text(group->time_ms).text);
    }
    admin_table_print(&table, out);
    return has_shard;
}

void admin_recover_plan_print(const struct admin_recover_plan *plan, FILE *out)
{
    uint32_t untouched[CLUSTER_GROUPS_MAX];
    size_t untouched_count = admin_recover_plan_list(plan, ADMIN_RECOVER_KEEPS_MAJORITY, untouched);
    fprintf(out, "Plan %08x %s\n", plan->id,
            plan->is_unfinished ? "finishes a recovery that an earlier run has begun."
                                : "recovers from a lost majority.");
    list_print("Lost nodes:      ", plan->lost, plan->lost_count, out);
    list_print("Surviving nodes: ", plan->survivors, plan->survivor_count, out);
    bool has_shard = untouched_count < plan->group_count && groups_print(plan, out);
    list_print("These shards keep their majority: ", untouched, untouched_count, out);
    if (plan->incomplete_count > 0)
        fprintf(
            out,
            "\nAbout %u of the %u vnodes have no whole copy left. They may lack KEYS OF ANY AGE,\n"
            "whatever the times above say. The report at the end lists them.\n",
            plan->incomplete_count, plan->vnode_count);
    if (has_shard)
        fprintf(out,
                "\n"
                "%s* The report at the end has the final times.\n",
                TIMES_HELP);
    fprintf(out, "\nTransactions over several shards wait during the recovery, and a rebalance is "
                 "cancelled.\n");
    if (!plan->is_unfinished)
        fprintf(out, "A recovery cannot be undone, and the lost nodes can never join again. If one "
                     "of them can still\nbe started with its data, do that instead: it loses "
                     "nothing.\n");
    fprintf(out, "The lost nodes must be switched off, and stay off. Together they could serve "
                 "old data.\n");
}

json_t *admin_recover_plan_json(const struct admin_recover_plan *plan)
{
    uint32_t untouched[CLUSTER_GROUPS_MAX];
    json_t *groups = json_array();
    for (const struct admin_recover_group *group = plan->groups;
         group < plan->groups + plan->group_count; group++) {
        if (group->fate == ADMIN_RECOVER_KEEPS_MAJORITY)
            continue;
        json_t *json = loss_json(group->id, group->time_ms);
        ADMIN_JSON_SET(json, "node", group->node, "empty", group->is_empty);
        json_array_append_new(groups, json);
    }
    return ADMIN_JSON(
        "outcome", "planned", "plan", json_sprintf("%08x", plan->id), "unfinished",
        plan->is_unfinished, "lost", admin_json_ids(plan->lost, plan->lost_count), "survivors",
        admin_json_ids(plan->survivors, plan->survivor_count), "groups", groups, "untouched",
        admin_json_ids(untouched,
                       admin_recover_plan_list(plan, ADMIN_RECOVER_KEEPS_MAJORITY, untouched)),
        "incomplete_vnodes", plan->incomplete_count);
}

/* ---- The report ---- */

/* Prints ascending vnodes as ranges, such as "3, 7-9". */
static void vnodes_print(const uint32_t *vnodes, size_t count, FILE *out)
{
    size_t at = 0;
    for (size_t shown = 0; at < count && shown < RANGES_SHOWN_MAX; shown++) {
        size_t first = at++;
        while (at < count && vnodes[at] == vnodes[at - 1] + 1)
            at++;
        fprintf(out, "%s%s%u", shown > 0 ? "," : "", shown % RANGES_IN_A_LINE == 0 ? "\n  " : " ",
                vnodes[first]);
        if (at - first > 1)
            fprintf(out, "-%u", vnodes[at - 1]);
    }
    if (at < count)
        fprintf(out,
                "\n"
                "  and %zu more: %s has all",
                count - at, ADMIN_COMMAND("recover --report --json"));
    fputc('\n', out);
}

static void times_print(const struct cluster_map_report *report, FILE *out)
{
    uint64_t earliest_ms = UINT64_MAX;
    struct admin_table table = admin_table(">shard\twhat may be lost");
    for (uint32_t i = 0; i < report->group_count; i++) {
        admin_table_row(&table, "%u\t%s", report->groups[i], loss_text(report->times_ms[i]).text);
        if (report->times_ms[i] < earliest_ms)
            earliest_ms = report->times_ms[i];
    }
    fputc('\n', out);
    admin_table_print(&table, out);
    struct admin_text date = admin_date(earliest_ms, "");
    if (date.text[0] != '\0')
        fprintf(out, "\nEvery write that was acknowledged before %s (UTC) is kept%s.", date.text,
                report->listed_count > 0 ? ",\nexcept in the vnodes below" : "");
    fprintf(out,
            "\n"
            "%s",
            TIMES_HELP);
}

void admin_recover_report_print(const struct cluster_map *map, FILE *out)
{
    const struct cluster_map_report *report = &map->recovery.report;
    TORC_ASSERT(map->recovery.ended > 0);
    fprintf(out, "Recovery %u ended at %s (UTC).\n", map->recovery.ended,
            admin_date(report->ended_ms, "an unknown time").text);
    list_print("Lost nodes: ", report->lost, report->lost_count, out);
    if (report->group_count > 0)
        times_print(report, out);
    else
        fprintf(out, "\nAll shards with keys have kept their majority.\n");
    if (report->listed_count == 0) {
        fprintf(out, "\nEach vnode had a whole copy, so no %s.\n",
                report->group_count > 0 ? "vnode is listed as incomplete" : "write is lost");
        return;
    }
    fprintf(out,
            "\nListed vnodes (%u of %zu). No whole copy of their newest state was left, so they "
            "may lack\nkeys of any age, or have older values:",
            report->listed_count, (size_t)1 << map->vnode_bits);
    vnodes_print(report->listed, report->listed_count, out);
}

json_t *admin_recover_report_json(const struct cluster_map *map)
{
    const struct cluster_map_report *report = &map->recovery.report;
    json_t *groups = json_array();
    for (uint32_t i = 0; i < report->group_count; i++)
        json_array_append_new(groups, loss_json(report->groups[i], report->times_ms[i]));
    return ADMIN_JSON("outcome", "recovered", "recovery", map->recovery.ended, "ended_ms",
                      report->ended_ms, "lost", admin_json_ids(report->lost, report->lost_count),
                      "groups", groups, "listed_vnodes",
                      admin_json_ids(report->listed, report->listed_count));
}

/* ---- What to do next ---- */

static void access_print(const struct access_record *access, FILE *out)
{
    fprintf(out,
            "* Revoked access keys and old passwords may be back. Check these with\n"
            "  %s and %s:\n",
            ADMIN_COMMAND("access list"), ADMIN_COMMAND("user list"));
    for (size_t i = 0; i < access->key_count; i++)
        fprintf(out, "    key  %s (%s)\n", access->keys[i].name,
                access_role_name(access->keys[i].role));
    for (size_t i = 0; i < access->user_count; i++) {
        json_t *name = admin_json_escaped(access->users[i].name);
        fprintf(out, "    user %s\n", json_string_value(name));
        json_decref(name);
    }
}

void admin_recover_advice_print(const struct cluster_map *map,
                                const struct admin_recover_plan *plan,
                                const struct access_record *access, FILE *out)
{
    size_t places = 0, active = 0;
    bool lacks_nodes = false;
    for (uint32_t i = 0; i < map->node_count; i++)
        active += map->nodes[i].state == CLUSTER_NODE_ACTIVE;
    for (uint32_t g = 0; g < map->group_count; g++) {
        lacks_nodes |= map->groups[g].replica_count > active;
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            places += cluster_map_find_node(map, map->groups[g].replicas[i].node)->lost;
    }
    fprintf(out, "\nThe cluster serves again. What to do now:\n");
    if (places > 0 && !lacks_nodes)
        fprintf(out, "* Shards lack replicas, and grow back on the surviving nodes where hosts "
                     "and zones allow.\n  Stop no node meanwhile.\n");
    if (places > 0 && lacks_nodes)
        fprintf(out,
                "* Shards lack replicas, and may have only one. Start new, empty nodes, and run\n"
                "  %s for each. The shards then grow back.\n",
                ADMIN_COMMAND("node add ADDRESS"));
    fprintf(
        out,
        "* Keep the lost nodes off: together they could serve old data. Their disks may have the\n"
        "  lost writes, so copy them if you need those. Wipe each disk before its machine\n"
        "  joins the network again.\n"
        "* Take a backup. %s shows when the cluster is healthy, and\n"
        "  %s prints this report again.\n",
        ADMIN_COMMAND("status"), ADMIN_COMMAND("recover --report"));
    fprintf(out,
            "* The next new shard gets the number %u, since lost nodes may have used lower ones.\n",
            map->next_group);
    if (map->settings.history.id != 0)
        fprintf(out, "* The history may have the lost writes, and so may a standby, which now "
                     "waits for you.\n");
    if (plan->groups[0].fate == ADMIN_RECOVER_KEEPS_MAJORITY)
        return;
    if (map->settings.history.id == 0)
        fprintf(out, "* The recovered map has no history. If the cluster had one, make sure that "
                     "its recorder\n"
                     "  runs: the recorder turns the history on again.\n");
    if (access->key_count + access->user_count > 0)
        access_print(access, out);
    fprintf(out, "* Repeat the changes of limits, nodes, keys and users that you made shortly "
                 "before the loss.\n");
}
