#include "admin/status/show.h"

#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/status/health.h"
#include "admin/status/rebuilds.h"
#include "wire/status_counters.h"

#define COUNTER_HELP(field, name, kind, unit, help) "    " name ": " help "\n"
#define NODE_COUNTERS_HELP                          WIRE_NODE_COUNTERS(COUNTER_HELP) ADMIN_REBUILDS_COUNTERS(COUNTER_HELP)
#define REPLICA_COUNTERS_HELP                       WIRE_REPLICA_COUNTERS(COUNTER_HELP)

enum { WATCH_MS = 1000 };

/* Returns 1 if a group has no leader that serves, else 0. */
static int served_code(const struct admin_status *status)
{
    char flaw[1024];
    return admin_status_flaw(status, admin_status_group_max(status), flaw, sizeof(flaw)) != NULL;
}

static int health_code(const struct admin_status *status)
{
    static struct admin_health health;
    admin_health_judge(status, &health);
    return (int)health.state;
}

int admin_status_main(int argc, char **argv)
{
    bool json = false, watch = false, check = false;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs", &json, 0, 0},
        {"--check", ADMIN_OPTION_FLAG, NULL, "exit status 3 when the cluster is degraded", &check,
         0, 0},
        {"--watch", ADMIN_OPTION_FLAG, NULL, "again every second, until Ctrl-C", &watch, 0, 0},
    };
    static const struct admin_usage usage = {
        "torc-admin status [--nodes ADDRESSES | --dir DIR] [--json] [--check] [--watch]",
        "Shows the cluster's id, which clients of libtorc need, its nodes and its shards: "
        "leaders,\n"
        "what is chosen and applied, how far a replica is behind the leader, and what keeps one\n"
        "from voting or serving. The epoch is the version of the map, with the ring, that a node\n"
        "has. The last lines say whether the cluster is healthy, what is wrong and what to do.\n"
        "docs/run/problems.md explains the code in brackets that ends each problem.\n"
        "Shard 0 has no keys: it keeps the cluster map.\n"
        "\n"
        "Exit status:\n"
        "  0  every shard has a leader that serves; with --check: and nothing is wrong\n"
        "  1  some shard has none; with --check: or refuses writes (unavailable)\n"
        "  2  the command line or a file is wrong, and nothing was asked\n"
        "  3  only with --check: all shards are served, but something is wrong (degraded)\n"
        "\n"
        "Fields of --json:\n"
        "  cluster     its id, or null\n"
        "  health      healthy, degraded or unavailable\n"
        "  problems[]  what is wrong and what to do, a text each\n"
        "  problem_details[]   the same problems, in the same order (docs/run/problems.md):\n"
        "    code              names the kind of problem, and never changes its meaning\n"
        "    node, group       null where they do not apply\n"
        "    health            degraded or unavailable: the health with only this problem\n"
        "    text              as in problems[]\n"
        "    advice, manual    what to do about this code, and its section in the manual\n"
        "  problems_left_out   how many more there are; every code that applies is listed\n"
        "  notes[]     what is not wrong and may have been forgotten: moves that are paused, a\n"
        "              removed node that still runs, or a node that has no replicas\n"
        "  warnings[]  what is dangerous, and leaves the health as it is: three-phase commit,\n"
        "              users in a cluster without keys, or replicas that share a host or zone\n"
        "  hosts[], zones[]    host or zone (its name), nodes[], and loss_stops[]: the shards "
        "that\n"
        "              would have no majority without it (docs/run/zones.md)\n"
        "  preferred_zone      the zone for leaders, or null\n"
        "  crowded_groups[]    the shards that break the rule for hosts and zones\n"
        "  commit      2pc or 3pc, or null\n"
        "  feature_level       the cluster's (docs/run/upgrading.md), or null\n"
        "  balancer    automatic balancing, or null. `torc-admin balance --help` explains its\n"
        "              mode, by, tolerance_percent, after_ms, bytes_max, window, state, text,\n"
        "              left_ms, most and recommendation\n"
        "  nodes[]     address, node (its id), host and zone (as in the map, or null), answers;\n"
        "              reason, when it does not. Else storage,\n"
        "              incarnation, epoch and map_version (both: of its map), version,\n"
        "              initialised (it has a map), trouble (what keeps it from taking part),\n"
        "              scrub_interval_ms, scrubbed_ms (when it last had read all its files; 0:\n"
        "              never), disk_full, slow, memory_resident and memory_budget (bytes, or\n"
        "              null), and the counters of docs/run/counters.md, such "
        "as\n" NODE_COUNTERS_HELP
        "  groups[]    the shards: group (its number), leader (a node, or null),\n"
        "              keys and estimated_bytes (of keys and values; null: not known),\n"
        "              consensus (paxos, raft or null), missing[] (node, replica, reason) and "
        "replicas[]:\n"
        "    group, node, replica, role, serving, leader, ballot (round, node, incarnation)\n"
        "    state_hash                       equal where the same entries are applied\n"
        "    clock                            the shard's time of its newest entry\n"
        "    trouble, trouble_since_ms        why it does not vote or serve; \"\": it "
        "does\n" REPLICA_COUNTERS_HELP,
        "  torc-admin status\n"
        "  torc-admin status --nodes tcp://10.0.0.1:7380 --json\n"
        "  torc-admin status --check > /dev/null || echo 'look at the cluster'\n"
        "  torc-admin status --dir ../cluster --watch\n",
        0, 0};
    size_t none;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    static struct admin_target target;
    static struct admin_status status;
    code = admin_target_find(&where, &target);
    if (code != 0)
        return code;
    do {
        admin_status_discover(&target, &status);
        if (watch && isatty(STDOUT_FILENO))
            fputs("\033[H\033[2J", stdout);
        if (json)
            admin_status_print_json(&status, stdout);
        else
            admin_status_print(&status, stdout);
        fflush(stdout);
        code = check ? health_code(&status) : served_code(&status);
        admin_status_free(&status);
        if (watch)
            admin_sleep_ms(WATCH_MS);
    } while (watch);
    return code;
}
