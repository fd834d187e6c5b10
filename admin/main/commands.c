/* The table of the commands of torc-admin. */
#include <string.h>

#include "admin/change/balance/commands.h"
#include "admin/change/grow/commands.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/rebalance/explain.h"
#include "admin/change/rebalance/move_compare.h"
#include "admin/change/rebalance/move_list.h"
#include "admin/change/recover/commands.h"
#include "admin/change/routers/commands.h"
#include "admin/change/shards/shard.h"
#include "admin/cli/frame.h"
#include "admin/configure/access/commands.h"
#include "admin/configure/config/commands.h"
#include "admin/configure/settings/commands.h"
#include "admin/configure/settings/upgrade.h"
#include "admin/configure/user/commands.h"
#include "admin/data/backup/commands.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/redis/commands.h"
#include "admin/devcluster/dev.h"
#include "admin/inspect/hot/commands.h"
#include "admin/inspect/largest/commands.h"
#include "admin/inspect/rehearse/commands.h"
#include "admin/inspect/report/commands.h"
#include "admin/inspect/status/inspect.h"
#include "admin/inspect/status/show.h"
#include "admin/inspect/stop/commands.h"
#include "admin/inspect/txn/commands.h"
#include "admin/inspect/verify/verify.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/init/init.h"
#include "admin/install/kubernetes/commands.h"
#include "admin/install/rotate/commands.h"
#include "admin/main/main_int.h"
#include "admin/services/console/console.h"
#include "admin/services/follow/command.h"
#include "admin/services/record/commands.h"
#include "admin/services/standby/commands.h"

static const struct admin_main_topic dev = {"dev", "try torc on this machine"};
static const struct admin_main_topic setup = {"setup", "set up a cluster"};
static const struct admin_main_topic inspect = {"inspect", "inspect a cluster"};
static const struct admin_main_topic scaling = {"scaling", "grow, shrink and balance"};
static const struct admin_main_topic repair = {"repair", "maintain and repair nodes"};
static const struct admin_main_topic settings = {"settings", "configure and upgrade"};
static const struct admin_main_topic security = {"security", "manage users, keys and certificates"};
static const struct admin_main_topic backups = {"backups", "back up, restore and import"};
static const struct admin_main_topic standby = {"standby", "run a standby"};

/* The last column has the traits (admin/cli/frame.h). Each of them brings --dry-run, --yes and --json.
 * `dev replace` also needs the harms of the commands that it runs: `node add` and `node replace`. */
enum {
    HARMLESS =
        0, /* The command only reads, makes something new, or makes a change that is easy to undo. */
    PLANS = ADMIN_PLANS,
    DELETES = PLANS | ADMIN_DELETES_DATA,
    ENDS = PLANS | ADMIN_ENDS_PROTECTION,
    INTERRUPTS = PLANS | ADMIN_INTERRUPTS_CLIENTS,
    DOUBTFUL = PLANS | ADMIN_IS_DOUBTFUL,
    MOVES = PLANS | ADMIN_MOVES_DATA,
    ONLY_TEXT = PLANS | ADMIN_PRINTS_ONLY_TEXT,
};

const struct admin_main_command admin_main_commands[] = {
    {&dev, "dev up", "start a cluster on this machine", admin_dev_up_main, false, HARMLESS},
    {&dev, "dev ps", "its processes", admin_dev_ps_main, false, HARMLESS},
    {&dev, "dev status", "its id, nodes, routers and problems", admin_status_main, false, HARMLESS},
    {&dev, "dev console", "a web page about it", admin_console_main, false, HARMLESS},
    {&dev, "dev restart", "stop and start one of its processes", admin_dev_restart_main, false,
     HARMLESS},
    {&dev, "dev replace", "replace one of its nodes by an empty one", admin_dev_replace_main, false,
     ENDS},
    {&dev, "dev grow", "add nodes to it, and give them their share", admin_dev_grow_main, false,
     PLANS},
    {&dev, "dev down", "stop all of it", admin_dev_down_main, false, HARMLESS},
    {&dev, "dev admin", "-- COMMAND: another command about it", NULL, false, HARMLESS},

    {&setup, "cluster new", "DIR: make the profile and the invites of a new cluster",
     admin_cluster_new_main, false, HARMLESS},
    {&setup, "cluster invite", "write a profile's invites anew", admin_cluster_invite_main, false,
     INTERRUPTS | ONLY_TEXT},
    {&setup, "format", "make a node's data directory", admin_format_main, false, HARMLESS},
    {&setup, "init", "make a new, empty cluster of formatted nodes", admin_init_main, false,
     DELETES | ONLY_TEXT},
    {&setup, "kubernetes", "NAME: create and resize a cluster from a pod of the Helm chart",
     admin_kubernetes_main, false, ONLY_TEXT},

    {&inspect, "status", "nodes, routers, problems and what to do", admin_status_main, true,
     HARMLESS},
    {&inspect, "console", "a web page: ring, nodes, rates, problems, timeline", admin_console_main,
     true, HARMLESS},
    {&inspect, "hot", "the busiest keys and shards", admin_hot_main, true, HARMLESS},
    {&inspect, "largest", "the largest keys and prefixes", admin_largest_main, true, HARMLESS},
    {&inspect, "usage", "the bytes of each database, and the load of each user", admin_usage_main,
     true, HARMLESS},
    {&inspect, "key", "where a key lives, its type, size, version and expiry", admin_key_main, true,
     HARMLESS},
    {&inspect, "explain", "KEY: which shard has it, and whether it moves", admin_explain_main, true,
     HARMLESS},
    {&inspect, "txn list", "transactions over several shards that are under way",
     admin_txn_list_main, true, HARMLESS},
    {&inspect, "txn show", "ID: one of them, with its locks", admin_txn_show_main, true, HARMLESS},
    {&inspect, "verify", "walk over all keys: each in the one right shard", admin_verify_main, true,
     HARMLESS},
    {&inspect, "rehearse", "foretell the effects of losing a node, host or zone",
     admin_rehearse_main, true, HARMLESS},
    {&inspect, "report", "[FILE]: collect what a bug report needs", admin_report_main, true,
     HARMLESS},

    {&scaling, "grow", "MACHINE...: add machines, and give them their share", admin_grow_main, true,
     ENDS | MOVES},
    {&scaling, "shrink", "MACHINE...: move all data off machines, and take them out",
     admin_shrink_main, true, ENDS | MOVES},
    {&scaling, "replace", "OLD --with NEW: replace a running, dead or wiped machine",
     admin_replace_main, true, ENDS | MOVES},
    {&scaling, "shard list", "the shards: vnodes, leaders, replicas", admin_shard_list_main, true,
     HARMLESS},
    {&scaling, "shard add", "add shards to a running cluster", admin_shard_add_main, true,
     DOUBTFUL},
    {&scaling, "shard remove", "remove a shard that owns nothing", admin_shard_remove_main, true,
     PLANS},
    {&scaling, "rebalance", "move vnodes until each shard has its share", admin_rebalance_main,
     true, DELETES | MOVES},
    {&scaling, "balance", "[on|recommend|off]: automatic balancing, and its decisions",
     admin_balance_main, true, MOVES},
    {&scaling, "ring show", "vnodes per shard", admin_ring_main, true, HARMLESS},
    {&scaling, "ring plan", "vnodes that a rebalance would move", admin_ring_plan_main, true,
     HARMLESS},
    {&scaling, "move list", "vnodes that move now", admin_move_list_main, true, HARMLESS},
    {&scaling, "move compare", "keys that a move has lost or changed", admin_move_compare_main,
     true, HARMLESS},

    {&repair, "ok-to-stop", "HOST...: whether a machine may stop now, or wait until it may",
     admin_ok_to_stop_main, true, HARMLESS},
    {&repair, "node list", "the nodes: state, replicas, leaders, free space", admin_node_list_main,
     true, HARMLESS},
    {&repair, "node add", "add a node, and give it its share of the replicas", admin_node_add_main,
     true, ENDS | MOVES},
    {&repair, "node drain", "move all replicas off a node", admin_node_drain_main, true,
     ENDS | MOVES},
    {&repair, "node remove", "drain a node, and take it out of the cluster", admin_node_remove_main,
     true, ENDS | MOVES},
    {&repair, "node replace", "put a new node in the place of a dead or wiped one",
     admin_node_replace_main, true, ENDS | MOVES},
    {&repair, "node address", "tell the cluster a node's new address", admin_node_address_main,
     true, PLANS},
    {&repair, "node zone", "ID NAME: put a node into a zone", admin_node_zone_main, true, ENDS},
    {&repair, "replica list", "the replicas: voters, learners, copies under way",
     admin_replica_list_main, true, HARMLESS},
    {&repair, "replica replace", "rebuild one replica, or move it", admin_replica_replace_main,
     true, ENDS | MOVES},
    {&repair, "replica balance", "spread the replicas over hosts, zones and nodes",
     admin_replica_balance_main, true, MOVES},
    {&repair, "leader transfer", "let another node lead a shard", admin_leader_transfer_main, true,
     HARMLESS},
    {&repair, "leader balance", "spread the leaders evenly", admin_leader_balance_main, true,
     PLANS},
    {&repair, "leader prefer", "ZONE: let the nodes of one zone lead", admin_leader_prefer_main,
     true, HARMLESS},
    {&repair, "router forget", "drop routers that are gone for good from status",
     admin_router_forget_main, true, ENDS},
    {&repair, "recover", "serve again after a majority is lost for good", admin_recover_main, true,
     DELETES},

    {&settings, "config get", "[NAME...]: show the settings that the cluster stores",
     admin_config_get_main, true, HARMLESS},
    {&settings, "config set", "NAME=VALUE...: store settings for all nodes or routers",
     admin_config_set_main, true, ENDS | INTERRUPTS | DOUBTFUL},
    {&settings, "config unset", "NAME...: remove stored settings", admin_config_unset_main, true,
     INTERRUPTS | DOUBTFUL},
    {&settings, "limits", "show or change the largest key, value and request", admin_limits_main,
     true, INTERRUPTS},
    {&settings, "quota set", "DATABASE SIZE: limit the bytes of a database", admin_quota_set_main,
     true, INTERRUPTS | ONLY_TEXT},
    {&settings, "index add", "PREFIX: let SCAN and KEYS find its keys at any size",
     admin_index_add_main, true, DOUBTFUL},
    {&settings, "index list", "the indexes of names, and how far each is filled",
     admin_index_list_main, true, HARMLESS},
    {&settings, "index remove", "PREFIX: remove an index of names", admin_index_remove_main, true,
     INTERRUPTS},
    {&settings, "upgrade", "raise the feature level after a new version was installed",
     admin_upgrade_main, true, ENDS},

    {&security, "user list", "the users of Redis clients", admin_user_list_main, true, HARMLESS},
    {&security, "user set", "NAME RULE...: create or change a user", admin_user_set_main, true,
     ENDS | INTERRUPTS},
    {&security, "user delete", "NAME: delete a user", admin_user_delete_main, true, INTERRUPTS},
    {&security, "user load", "FILE: replace the users by those of an ACL file",
     admin_user_load_main, true, ENDS | INTERRUPTS},
    {&security, "access list", "the access keys, and which nodes have them", admin_access_list_main,
     true, HARMLESS},
    {&security, "access add", "NAME: admit an access key with a role", admin_access_add_main, true,
     PLANS},
    {&security, "access revoke", "NAME: refuse an access key from now on", admin_access_revoke_main,
     true, INTERRUPTS},
    {&security, "cluster cert", "renew the routers' certificate, or add hosts to it",
     admin_cluster_cert_main, false, INTERRUPTS | ONLY_TEXT},
    {&security, "cluster rotate", "keys|clients: replace the secrets of a profile",
     admin_cluster_rotate_main, false, ENDS | INTERRUPTS},
    {&security, "cluster adopt", "make and add the keys of a running cluster",
     admin_cluster_adopt_main, true, HARMLESS},
    {&security, "cluster keys", "make the key files of a new cluster", admin_cluster_keys_main,
     false, HARMLESS},
    {&security, "cluster keygen", "make one key file, such as the next cluster key",
     admin_cluster_keygen_main, false, HARMLESS},

    {&backups, "backup", "copy one instant of all keys into a directory", admin_backup_main, true,
     DELETES | DOUBTFUL},
    {&backups, "restore", "fill a cluster from a backup, or bring lost keys back",
     admin_history_restore_main, true, DELETES | INTERRUPTS | DOUBTFUL},
    {&backups, "history record", "ARCHIVE: record points to which the cluster can be restored",
     admin_history_record_main, true, DELETES | ONLY_TEXT},
    {&backups, "history stop", "end the cluster's history", admin_history_stop_main, true, ENDS},
    {&backups, "history list", "ARCHIVE: the times that can be restored, and mass deletions",
     admin_history_list_main, true, HARMLESS},
    {&backups, "history extract", "ARCHIVE DIRECTORY: write one time as a backup",
     admin_history_extract_main, true, HARMLESS},
    {&backups, "history check", "ARCHIVE: read all of it, and name what is damaged",
     admin_history_check_main, true, HARMLESS},
    {&backups, "history feed", "ARCHIVE: print the changed keys as lines of JSON",
     admin_history_feed_main, true, HARMLESS},
    {&backups, "import", "fill an empty cluster from a running Redis, or from RDB files",
     admin_import_main, true, DELETES | INTERRUPTS},
    {&backups, "export", "BACKUP FILE: write a backup as an RDB file for Redis", admin_export_main,
     false, DELETES | DOUBTFUL},
    {&backups, "loading end", "give up an unfinished restore or import", admin_loading_end_main,
     true, ENDS},

    {&standby, "standby follow", "ARCHIVE: keep this cluster a copy of another one",
     admin_standby_follow_main, true, DELETES | ENDS | INTERRUPTS},
    {&standby, "standby pause", "stop a standby at a point, and let clients read",
     admin_standby_pause_main, true, ENDS},
    {&standby, "standby resume", "let a paused standby follow again", admin_standby_resume_main,
     true, INTERRUPTS},
    {&standby, "standby verify", "compare a standby with the archive", admin_standby_verify_main,
     true, HARMLESS},
    {&standby, "standby promote", "open a standby whose source is lost", admin_standby_promote_main,
     true, DELETES | ENDS | INTERRUPTS},
    {&standby, "standby switch", "exchange a cluster and its standby, without a loss",
     admin_standby_switch_main, false, ENDS | INTERRUPTS},
};
const size_t admin_main_command_count =
    sizeof(admin_main_commands) / sizeof(admin_main_commands[0]);

/* Returns how many of the arguments name this command. 0: it is another command. */
static int words_match(const char *words, int argc, char **argv)
{
    const char *space = strchr(words, ' ');
    if (space == NULL)
        return argc >= 1 && strcmp(argv[0], words) == 0 ? 1 : 0;
    size_t size = (size_t)(space - words);
    return argc >= 2 && strlen(argv[0]) == size && strncmp(argv[0], words, size) == 0 &&
                   strcmp(argv[1], space + 1) == 0
               ? 2
               : 0;
}

const struct admin_main_command *admin_main_find(int argc, char **argv, int *ret_word_count)
{
    for (size_t i = 0; i < admin_main_command_count; i++) {
        int count = words_match(admin_main_commands[i].words, argc, argv);
        if (count > 0) {
            *ret_word_count = count;
            return &admin_main_commands[i];
        }
    }
    return NULL;
}
