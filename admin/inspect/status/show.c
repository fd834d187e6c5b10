#include "admin/inspect/status/show.h"

#include <unistd.h>

#include "admin/cli/wait.h"
#include "admin/client/clients.h"
#include "admin/client/level.h"
#include "admin/client/pacing.h"
#include "admin/client/redundancy.h"
#include "admin/client/routers.h"
#include "admin/inspect/status/advice.h"
#include "admin/inspect/status/causes.h"
#include "admin/inspect/status/health.h"
#include "admin/inspect/status/history.h"
#include "admin/inspect/status/indexes.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/progress.h"
#include "admin/inspect/status/rebuilds.h"
#include "admin/inspect/status/summary.h"
#include "lib/wire/status_counters.h"

#define COUNTER_HELP(field, name, kind, unit, help) "    " name ": " help "\n"
#define NODE_COUNTERS_HELP                          WIRE_NODE_COUNTERS(COUNTER_HELP) ADMIN_REBUILDS_COUNTERS(COUNTER_HELP)
#define REPLICA_COUNTERS_HELP                       WIRE_REPLICA_COUNTERS(COUNTER_HELP)

enum { WATCH_MS = 1000 };

static int health_code(const struct admin_status *status)
{
    static struct admin_health health;
    admin_health_judge(status, &health);
    return (int)health.state;
}

/* Returns 1 if a group lacks a leader that serves, else 0. */
static int served_code(const struct admin_status *status)
{
    if (admin_level_is_old(status->map))
        return health_code(status) == ADMIN_UNAVAILABLE;
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);) {
        if (shard.leader == NULL && !admin_redundancy_group_starts(status, shard.id))
            return 1;
    }
    return 0;
}

int admin_status_main(int argc, char **argv)
{
    bool json = false, verbose = false, watch = false, check = false;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--verbose", "every node, router, replica and problem", &verbose),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
        ADMIN_FLAG_OPTION("--check", "exit status 3 when the cluster is degraded", &check),
        ADMIN_FLAG_OPTION("--watch", "again every second, until Ctrl-C", &watch),
    };
    static const struct admin_usage usage = {
        "torc-admin status [--nodes ADDRESSES | --dir DIR] [--verbose | --json] [--check] "
        "[--watch]",
        "Shows on one screen the cluster's id, its machines and routers, totals, running work, "
        "and\n"
        "settings that differ. The last lines say whether the cluster is healthy, what is wrong "
        "and\n"
        "what to do. A sentence heads the problems of each cause, and the worst come first.\n"
        "docs/reference/problems.md explains the code in brackets that ends each problem.\n"
        "\n"
        "--verbose lists every node, router, replica and problem: leaders, what is chosen and\n"
        "applied, how far a replica lags behind the leader, and what keeps one from voting or\n"
        "serving. The epoch is the version of the cluster map that a node has.\n"
        "Shard 0 has no keys: it keeps the cluster map.\n"
        "\n"
        "Exit status:\n"
        "  0  every shard has a leader that serves; with --check: and nothing is wrong\n"
        "  1  some shard has none, unless it is new and empty; with --check: unavailable\n"
        "  2  the command line or a file is wrong, and nothing was asked\n"
        "  3  only with --check: all shards are served, but something is wrong (degraded)\n"
        "\n"
        "Fields of --json:\n"
        "  cluster     its id, or null\n"
        "  health      healthy, degraded or unavailable\n"
        "  problems[]  what is wrong and what to do, a text each\n"
        "  problem_details[]   the same problems, in the same order (docs/reference/problems.md):\n"
        "    code              names the kind of problem, and never changes its meaning\n"
        "    node, group       null where they do not apply\n"
        "    health            degraded or unavailable: the health with only this problem\n"
        "    text              as in problems[]\n"
        "    advice, manual    what to do about this code, and its section in the manual\n"
        "    cause, machine    the code of its item in causes[]; a name in machines[], or null\n"
        "  problems_left_out   how many more there are; every code that applies is "
        "listed\n" ADMIN_CAUSES_JSON_HELP ADMIN_MACHINES_JSON_HELP
        "  notes[]     what is not wrong and may have been forgotten: moves that are paused, a\n"
        "              removed node that still runs, a node without replicas, an unused seed,\n"
        "              a feature level that could be raised; also the texts of "
        "pacing[]\n" ADMIN_PACING_JSON_HELP
        "  warnings[]  what is dangerous, and leaves the health as it is: three-phase commit,\n"
        "              users in a cluster without keys, users of whom none can log in, replicas\n"
        "              that share a host or zone, or too little room for the loss of a machine\n"
        "  hosts[], zones[]    host or zone (its name), nodes[], and loss_stops[]: the shards "
        "that\n"
        "              would have no majority without it (docs/run/sizing.md)\n"
        "  preferred_zone      the zone for leaders, or null\n"
        "  crowded_groups[]    the shards that break the rule for hosts and zones\n"
        "  commit      2pc or 3pc, or null\n"
        "  feature_level       the cluster's (docs/run/upgrading.md), or null\n"
        "  balancer    automatic balancing, or null. `torc-admin balance --help` explains its\n"
        "              mode, by, tolerance_percent, after_ms, bytes_max, window, state, text,\n"
        "              left_ms, most and recommendation\n" ADMIN_ORDER_JSON_HELP
            ADMIN_PROGRESS_JSON_HELP ADMIN_HISTORY_JSON_HELP ADMIN_INDEXES_JSON_HELP
        "  nodes[]     address, node (its id), host and zone (as in the map, or null), answers;\n"
        "              reason, when it does not. Else storage,\n"
        "              incarnation, epoch and map_version (both: of its map), version,\n"
        "              initialised (it has a map), trouble (what keeps it from taking part),\n"
        "              scrub_interval_ms, scrubbed_ms (when it last had read all its files; 0:\n"
        "              never), disk_full, slow, memory_resident and memory_budget (bytes, or\n"
        "              null), and the counters of docs/reference/counters.md, such "
        "as\n" NODE_COUNTERS_HELP ADMIN_ROUTERS_JSON_HELP ADMIN_CLIENTS_JSON_HELP
        "  config      version, stored, notes[], and processes[] with program, name, http\n"
        "              and settings (see `torc-admin config get --help`)\n"
        "  groups[]    the shards: group (its number), leader (a node, or null),\n"
        "              keys and estimated_bytes (of keys and values; null: not known),\n"
        "              consensus (paxos, raft or null), missing[] (node, replica, reason), "
        "and:\n" ADMIN_REDUNDANCY_JSON_HELP "              Each of their replicas[] has:\n"
        "    group, node, replica, role, serving, leader, ballot (round, node, incarnation)\n"
        "    state_hash                       equal where the same entries are applied\n"
        "    clock                            the shard's time of its newest entry\n"
        "    catch_up_ms                      how long it needs to catch up; null: not known\n"
        "    trouble, trouble_since_ms        why it does not vote or serve; \"\": it "
        "does\n" REPLICA_COUNTERS_HELP,
        "  torc-admin status\n"
        "  torc-admin status --verbose | less\n"
        "  torc-admin status --nodes tcp://10.0.0.1:7380 --json\n"
        "  torc-admin status --check > /dev/null || echo 'look at the cluster'\n"
        "  torc-admin status --dir ../cluster --watch\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    static struct admin_target target;
    static struct admin_status status;
    code = admin_target_find(&where, &target);
    if (code != 0)
        return code;
    admin_advice_set_target(&target);
    do {
        admin_status_discover(&target, &status);
        if (watch && isatty(STDOUT_FILENO))
            fputs("\033[H\033[2J", stdout);
        if (json)
            admin_status_print_json(&status, stdout);
        else if (verbose)
            admin_status_print(&status, stdout);
        else
            admin_summary_print(&status, admin_screen_of(stdout));
        fflush(stdout);
        code = check ? health_code(&status) : served_code(&status);
        admin_status_free(&status);
    } while (watch && admin_wait_delay(WATCH_MS));
    return code;
}
