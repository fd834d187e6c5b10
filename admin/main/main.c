/* torc-admin: the operator's command line. */
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/configure/access/commands.h"
#include "admin/data/backup/commands.h"
#include "admin/change/balance/commands.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/keys.h"
#include "admin/install/cluster/commands.h"
#include "admin/configure/config/commands.h"
#include "admin/services/console/console.h"
#include "admin/services/follow/command.h"
#include "admin/change/grow/commands.h"
#include "admin/data/history/commands/commands.h"
#include "admin/services/record/commands.h"
#include "admin/inspect/hot/commands.h"
#include "admin/install/init/init.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/rebalance/explain.h"
#include "admin/change/rebalance/move_compare.h"
#include "admin/change/rebalance/move_list.h"
#include "admin/change/rebalance/rebalance.h"
#include "admin/change/rebalance/ring_plan.h"
#include "admin/change/recover/commands.h"
#include "admin/data/redis/commands.h"
#include "admin/inspect/rehearse/commands.h"
#include "admin/inspect/report/commands.h"
#include "admin/install/rotate/commands.h"
#include "admin/change/routers/commands.h"
#include "admin/configure/settings/commands.h"
#include "admin/configure/settings/upgrade.h"
#include "admin/change/shards/shard.h"
#include "admin/services/standby/commands.h"
#include "admin/inspect/status/inspect.h"
#include "admin/inspect/status/show.h"
#include "admin/inspect/stop/commands.h"
#include "admin/inspect/txn/commands.h"
#include "admin/configure/user/commands.h"
#include "admin/inspect/verify/verify.h"
#include "lib/base/program.h"
#include "admin/devcluster/dev.h"

static int dev_admin_main(int argc, char **argv);

enum task { TRY, INSTALL, INSPECT, GROW, REPAIR, CONFIGURE, SECURE, COPY, STAND_BY };

static const char *const tasks[] = {
    [TRY] = "try torc on this machine",
    [INSTALL] = "set up a cluster",
    [INSPECT] = "inspect a cluster",
    [GROW] = "grow, shrink and balance",
    [REPAIR] = "maintain and repair nodes",
    [CONFIGURE] = "configure and upgrade",
    [SECURE] = "manage users, keys and certificates",
    [COPY] = "back up, restore and import",
    [STAND_BY] = "run a standby",
};

struct command {
    enum task task;    /* Keep the rows of a task together: --help lists them under one heading. */
    const char *words; /* "ring show" */
    const char *summary;
    int (*run)(int argc, char **argv);
    bool finds_cluster; /* Takes --nodes or --dir, so `dev admin` can run it. */
};

static const struct command commands[] = {
    {TRY, "dev up", "start a cluster on this machine", admin_dev_up_main, false},
    {TRY, "dev ps", "its processes", admin_dev_ps_main, false},
    {TRY, "dev status", "its id, nodes, routers and problems", admin_status_main, false},
    {TRY, "dev console", "a web page about it", admin_console_main, false},
    {TRY, "dev restart", "stop and start one of its processes", admin_dev_restart_main, false},
    {TRY, "dev replace", "replace one of its nodes by an empty one", admin_dev_replace_main, false},
    {TRY, "dev down", "stop all of it", admin_dev_down_main, false},
    {TRY, "dev admin", "-- COMMAND: another command (below) about it", dev_admin_main, false},

    {INSTALL, "cluster new", "DIR: make the profile and the invites of a new cluster",
     admin_cluster_new_main, false},
    {INSTALL, "cluster invite", "write a profile's invites anew", admin_cluster_invite_main, false},
    {INSTALL, "format", "make a node's data directory", admin_format_main, false},
    {INSTALL, "init", "make a new, empty cluster of formatted nodes", admin_init_main, false},

    {INSPECT, "status", "nodes, routers, problems and what to do", admin_status_main, true},
    {INSPECT, "console", "a web page: ring, nodes, rates, problems, timeline", admin_console_main,
     true},
    {INSPECT, "hot", "the busiest keys and shards", admin_hot_main, true},
    {INSPECT, "key", "where a key lives, its type, size, version and expiry", admin_key_main, true},
    {INSPECT, "explain", "KEY: which shard has it, and whether it moves", admin_explain_main, true},
    {INSPECT, "txn list", "transactions over several shards that are under way",
     admin_txn_list_main, true},
    {INSPECT, "txn show", "ID: one of them, with its locks", admin_txn_show_main, true},
    {INSPECT, "verify", "walk over all keys: each in the one right shard", admin_verify_main, true},
    {INSPECT, "rehearse", "foretell the effects of losing a node, host or zone",
     admin_rehearse_main, true},
    {INSPECT, "report", "[FILE]: collect what a bug report needs", admin_report_main, true},

    {GROW, "grow", "MACHINE...: add machines, and give them their share", admin_grow_main, true},
    {GROW, "shrink", "NODE...: move all data off nodes, and take them out", admin_shrink_main,
     true},
    {GROW, "shard list", "the shards: vnodes, leaders, replicas", admin_shard_list_main, true},
    {GROW, "shard add", "add shards to a running cluster", admin_shard_add_main, true},
    {GROW, "shard remove", "remove a shard that owns nothing", admin_shard_remove_main, true},
    {GROW, "rebalance", "move vnodes until each shard has its share", admin_rebalance_main, true},
    {GROW, "balance", "[on|recommend|off]: automatic balancing, and its decisions",
     admin_balance_main, true},
    {GROW, "ring show", "vnodes per shard", admin_ring_main, true},
    {GROW, "ring plan", "vnodes that a rebalance would move", admin_ring_plan_main, true},
    {GROW, "move list", "vnodes that move now", admin_move_list_main, true},
    {GROW, "move compare", "keys that a move has lost or changed", admin_move_compare_main, true},

    {REPAIR, "ok-to-stop", "HOST...: whether a machine may stop now, or wait until it may",
     admin_ok_to_stop_main, true},
    {REPAIR, "node list", "the nodes: state, replicas, leaders, free space", admin_node_list_main,
     true},
    {REPAIR, "node add", "add a node, and give it its share of the replicas", admin_node_add_main,
     true},
    {REPAIR, "node drain", "move all replicas off a node", admin_node_drain_main, true},
    {REPAIR, "node remove", "drain a node, and take it out of the cluster", admin_node_remove_main,
     true},
    {REPAIR, "node replace", "put a new node in the place of a dead or wiped one",
     admin_node_replace_main, true},
    {REPAIR, "node address", "tell the cluster a node's new address", admin_node_address_main,
     true},
    {REPAIR, "node zone", "ID NAME: put a node into a zone", admin_node_zone_main, true},
    {REPAIR, "replica list", "the replicas: voters, learners, copies under way",
     admin_replica_list_main, true},
    {REPAIR, "replica replace", "rebuild one replica, or move it", admin_replica_replace_main,
     true},
    {REPAIR, "replica balance", "spread the replicas over hosts, zones and nodes",
     admin_replica_balance_main, true},
    {REPAIR, "leader transfer", "let another node lead a shard", admin_leader_transfer_main, true},
    {REPAIR, "leader balance", "spread the leaders evenly", admin_leader_balance_main, true},
    {REPAIR, "leader prefer", "ZONE: let the nodes of one zone lead", admin_leader_prefer_main,
     true},
    {REPAIR, "router forget", "drop routers that are gone for good from status",
     admin_router_forget_main, true},
    {REPAIR, "recover", "serve again after a majority is lost for good", admin_recover_main, true},

    {CONFIGURE, "config get", "[NAME...]: show the settings that the cluster stores",
     admin_config_get_main, true},
    {CONFIGURE, "config set", "NAME=VALUE...: store settings for all nodes or routers",
     admin_config_set_main, true},
    {CONFIGURE, "config unset", "NAME...: remove stored settings", admin_config_unset_main, true},
    {CONFIGURE, "limits", "show or change the largest key, value and request", admin_limits_main,
     true},
    {CONFIGURE, "upgrade", "raise the feature level after a new version was installed",
     admin_upgrade_main, true},

    {SECURE, "user list", "the users of Redis clients", admin_user_list_main, true},
    {SECURE, "user set", "NAME RULE...: create or change a user", admin_user_set_main, true},
    {SECURE, "user delete", "NAME: delete a user", admin_user_delete_main, true},
    {SECURE, "user load", "FILE: replace the users by those of an ACL file", admin_user_load_main,
     true},
    {SECURE, "access list", "the access keys, and which nodes have them", admin_access_list_main,
     true},
    {SECURE, "access add", "NAME: admit an access key with a role", admin_access_add_main, true},
    {SECURE, "access revoke", "NAME: refuse an access key from now on", admin_access_revoke_main,
     true},
    {SECURE, "cluster cert", "renew the routers' certificate, or add hosts to it",
     admin_cluster_cert_main, false},
    {SECURE, "cluster rotate", "keys|clients: replace the secrets of a profile",
     admin_cluster_rotate_main, false},
    {SECURE, "cluster adopt", "make and add the keys of a running cluster",
     admin_cluster_adopt_main, true},
    {SECURE, "cluster keys", "make the key files of a new cluster", admin_cluster_keys_main, false},
    {SECURE, "cluster keygen", "make one key file, such as the next cluster key",
     admin_cluster_keygen_main, false},

    {COPY, "backup", "copy one instant of all keys into a directory", admin_backup_main, true},
    {COPY, "restore", "fill a cluster from a backup, or bring lost keys back",
     admin_history_restore_main, true},
    {COPY, "history record", "ARCHIVE: record points to which the cluster can be restored",
     admin_history_record_main, true},
    {COPY, "history stop", "end the cluster's history", admin_history_stop_main, true},
    {COPY, "history list", "ARCHIVE: the times that can be restored, and mass deletions",
     admin_history_list_main, true},
    {COPY, "history extract", "ARCHIVE DIRECTORY: write one time as a backup",
     admin_history_extract_main, true},
    {COPY, "history check", "ARCHIVE: read all of it, and name what is damaged",
     admin_history_check_main, true},
    {COPY, "history feed", "ARCHIVE: print the changed keys as lines of JSON",
     admin_history_feed_main, true},
    {COPY, "import", "fill an empty cluster from a running Redis, or from RDB files",
     admin_import_main, true},
    {COPY, "export", "BACKUP FILE: write a backup as an RDB file for Redis", admin_export_main,
     false},
    {COPY, "loading end", "give up an unfinished restore or import", admin_loading_end_main, true},

    {STAND_BY, "standby follow", "ARCHIVE: keep this cluster a copy of another one",
     admin_standby_follow_main, true},
    {STAND_BY, "standby pause", "stop a standby at a point, and let clients read",
     admin_standby_pause_main, true},
    {STAND_BY, "standby resume", "let a paused standby follow again", admin_standby_resume_main,
     true},
    {STAND_BY, "standby verify", "compare a standby with the archive", admin_standby_verify_main,
     true},
    {STAND_BY, "standby promote", "open a standby whose source is lost", admin_standby_promote_main,
     true},
    {STAND_BY, "standby switch", "exchange a cluster and its standby, without a loss",
     admin_standby_switch_main, false},
};
enum {
    COMMAND_COUNT = sizeof(commands) / sizeof(commands[0]),
    ARGUMENTS_MAX = 64,
    NAMES_SIZE = 1024
};

/* Prints all commands, or those of two words that begin with `first`. Returns false if there are
 * none. */
static bool help_print(const char *first, FILE *out)
{
    size_t size = strlen(first);
    const struct command *last = NULL;
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const char *words = commands[i].words;
        if (size > 0 && (strncmp(words, first, size) != 0 || words[size] != ' '))
            continue;
        if (last == NULL)
            fprintf(out, "Usage: torc-admin COMMAND [OPTIONS]\n"
                         "       torc-admin --help | --version\n\n"
                         "Each command has --help, with examples.\n");
        if (last == NULL || last->task != commands[i].task)
            fprintf(out, "\nCommands to %s:\n", tasks[commands[i].task]);
        last = &commands[i];
        fprintf(out, "  %-16s %s\n", words, commands[i].summary);
    }
    return last != NULL;
}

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

/* Refuses an unknown command or option, and suggests the most similar one. */
static int unknown_refuse(int argc, char **argv)
{
    if (argv[0][0] == '-') {
        struct base_nearest option = {.word = argv[0]};
        base_nearest_offer(&option, "--help");
        base_nearest_offer(&option, "--version");
        return admin_refuse("there is no option %s%s%s; usage: torc-admin COMMAND [OPTIONS]",
                            argv[0], option.name == NULL ? "" : "; did you mean ",
                            option.name == NULL ? "" : option.name);
    }
    char typed[BASE_NEAREST_SIZE_MAX + 1];
    struct base_nearest nearest = {.word = typed}, first = {.word = argv[0]};
    bool two = argc >= 2 && argv[1][0] != '-';
    snprintf(typed, sizeof(typed), "%s%s%s", argv[0], two ? " " : "", two ? argv[1] : "");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        base_nearest_offer(&nearest, commands[i].words);
        if (strchr(commands[i].words, ' ') == NULL)
            base_nearest_offer(&first, commands[i].words);
    }
    const char *meant = nearest.name != NULL ? nearest.name : first.name;
    if (meant == NULL)
        return admin_refuse("there is no command '%s'; --help lists them", typed);
    return admin_refuse("there is no command '%s'; did you mean '%s'? (--help lists them)", typed,
                        meant);
}

static int command_run(int argc, char **argv);

static int help_run(int argc, char **argv)
{
    static char option[] = "--help";
    char *arguments[] = {argv[0], argc > 1 ? argv[1] : option, option};
    return command_run(argc > 1 ? 3 : 2, arguments);
}

static int command_run(int argc, char **argv)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        int words = words_match(commands[i].words, argc, argv);
        if (words > 0)
            return commands[i].run(argc - words + 1, argv + words - 1);
    }
    if (argc == 0) {
        help_print("", stderr);
        return BASE_EXIT_USAGE;
    }
    if (base_program_asks_version(argv[0]))
        return base_program_print_version("torc-admin");
    bool help = strcmp(argv[0], "help") == 0;
    if (help && argc > 1) /* "help ring show" is "ring show --help". */
        return help_run(argc - 1, argv + 1);
    if (help || base_program_asks_help(argv[0])) {
        help_print("", stdout);
        return 0;
    }
    if (argc == 2 && base_program_asks_help(argv[1]) && help_print(argv[0], stdout))
        return 0;
    return unknown_refuse(argc, argv);
}

/* Lists the commands that `dev admin` can run: "status, key, ...". */
static const char *dev_commands(char names[NAMES_SIZE])
{
    size_t used = 0;
    for (size_t i = 0; i < COMMAND_COUNT && used < NAMES_SIZE; i++) {
        if (commands[i].finds_cluster)
            used += (size_t)snprintf(names + used, NAMES_SIZE - used, "%s%s", used == 0 ? "" : ", ",
                                     commands[i].words);
    }
    return names;
}

/* Runs "dev admin [--dir DIR] -- ARGS": the command in ARGS, with the directory as its first
 * option. */
static int dev_admin_main(int argc, char **argv)
{
    static char *arguments[ARGUMENTS_MAX];
    static char dir_option[] = "--dir", dir_default[] = ".torc";
    static const struct admin_usage usage = {
        "torc-admin dev admin [--dir DIR] -- COMMAND",
        "Runs COMMAND, with its options, against a dev cluster. COMMAND is any that takes --dir,\n"
        "such as status, key NAME or shard add.\n",
        "  torc-admin dev admin -- key bash\n"
        "  torc-admin dev admin --dir ../cluster -- ring show --json\n",
        0, 0};
    char *dir = dir_default;
    const struct admin_option options[] = {
        {dir_option, ADMIN_OPTION_TEXT, "DIR", "the cluster's directory (.torc)", &dir, 0, 0}};
    size_t none;
    if (argc == 2 && base_program_asks_help(argv[1]))
        return admin_options_read(&usage, options, 1, argc, argv, &none);
    int i = 1;
    if (i < argc && strncmp(argv[i], "--dir=", 6) == 0) {
        dir = argv[i++] + 6;
    } else if (i + 1 < argc && strcmp(argv[i], dir_option) == 0) {
        dir = argv[i + 1];
        i += 2;
    }
    if (i < argc && strcmp(argv[i], "--") == 0)
        i++;
    else if (i < argc && argv[i][0] == '-')
        return admin_options_read(&usage, options, 1, argc - i + 1, argv + i - 1, &none);
    for (size_t c = 0; c < COMMAND_COUNT && argc - i + 2 <= ARGUMENTS_MAX; c++) {
        int words = words_match(commands[c].words, argc - i, argv + i);
        if (words == 0 || !commands[c].finds_cluster)
            continue;
        int count = 0;
        arguments[count++] = argv[0];
        arguments[count++] = dir_option;
        arguments[count++] = dir;
        for (int j = i + words; j < argc; j++)
            arguments[count++] = argv[j];
        return commands[c].run(count, arguments);
    }
    char names[NAMES_SIZE];
    return admin_refuse("%s%s%s; COMMAND must be one of these, with its options: %s",
                        i < argc ? "there is no command '" : "a command is missing",
                        i < argc ? argv[i] : "", i < argc ? "' for a dev cluster" : "",
                        dev_commands(names));
}

static int main_argc;
static char **main_argv;

/* No command can go on without an answer that its role does not get. Several threads may get here at once:
 * the first one ends the process, and the others wait for that. */
static void on_denied(const char *text)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&mutex);
    int code = admin_json_end(main_argc, main_argv, admin_fail("%s", text));
    fflush(stdout);
    _exit(code);
}

/* A script must not take a part of the output for all of it. But a pipe's reader, such as head, may leave early. */
static int output_end(int code)
{
    struct stat facts;
    if (code != 0 || (fflush(stdout) == 0 && !ferror(stdout)) ||
        fstat(STDOUT_FILENO, &facts) != 0 || S_ISFIFO(facts.st_mode) || S_ISSOCK(facts.st_mode))
        return code;
    return admin_fail(
        "the command has worked, but the output cannot be written. Is the disk full?");
}

int main(int argc, char **argv)
{
    /* Keeps lines in order when both streams go into one file or pipe. */
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc > 1 && strcmp(argv[1], "dev") == 0) /* They name another cluster. */
        admin_keys_ignore_environment();
    main_argc = argc;
    main_argv = argv;
    admin_caller_on_denied(on_denied);
    return admin_json_end(argc, argv, output_end(command_run(argc - 1, argv + 1)));
}
