/* The command `replica list`. */
#include <inttypes.h>

#include "admin/change/nodes/commands.h"
#include "admin/cli/table.h"
#include "admin/client/view.h"

static void replica_add(const struct admin_view *view, const struct cluster_map_group *group,
                        const struct cluster_map_replica *replica, struct admin_listing *listing)
{
    const struct admin_replica_report *report = admin_view_report_of(view, replica);
    const bool leads = admin_view_shard(view, group->id).leader == report;
    const char *role = leads ? "leader" : replica->voter ? "voter" : "learner";
    const char *state = admin_view_replica_state(view, replica);
    const char *note = admin_view_replica_note(view, group, replica);
    const bool leaves = replica->fate != CLUSTER_STAYS, copies = report->rebuild != NULL;
    const uint32_t percent = copies ? report->rebuild->per_mille / 10 : 0;
    ADMIN_JSON_APPEND(listing->items, "group", group->id, "node", replica->node, "replica",
                      replica->id, "role", role, "state", state, "leaves", leaves, "copied_percent",
                      admin_json_number(copies, percent), "note", note);
    struct admin_table *table = &listing->table;
    admin_table_row(table, "%u\t%u\t%" PRIu64 "\t%s\t%s", group->id, replica->node, replica->id,
                    role, state);
    if (copies)
        admin_table_add(table, ", %u%%%s", percent,
                        report->rebuild->catches_up ? ", catches up" : "");
    admin_table_add(table, "%s%s%s", leaves ? ", leaves" : "", note[0] == '\0' ? "" : ": ", note);
}

static int list(struct admin_view *view, char **, bool json)
{
    struct admin_listing listing = admin_listing(">shard\t>node\t>replica\trole\tstate");
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        for (uint32_t i = 0; i < view->map.groups[g].replica_count; i++)
            replica_add(view, &view->map.groups[g], &view->map.groups[g].replicas[i], &listing);
    }
    return admin_listing_print(&listing, json, "replicas");
}

static const struct admin_usage usage = {
    "torc-admin replica list [OPTIONS]",
    "Lists the replicas of all shards. Shard 0 has no keys: it keeps the cluster "
    "map.\n" ADMIN_LIST_EXIT_HELP
    "Fields of --json, in replicas[]: group (the shard), node, replica (its id), and\n"
    "  role    leader, voter or learner\n"
    "  state   up, starting, queued (for a copy), copying (with copied_percent), lost or silent\n"
    "  leaves  it gets a replacement\n"
    "  note    what is wrong with it, or what a leader's change of members waits for\n",
    "  torc-admin replica list --nodes tcp://10.0.0.1:7380\n", 0, 0};

int admin_replica_list_main(int argc, char **argv)
{
    static const struct admin_view_command command = {admin_view_open, .run = list};
    return admin_view_main(&usage, &command, argc, argv);
}
