/*
 * The command `ok-to-stop`.
 */
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/discover.h"
#include "admin/client/name_wait.h"
#include "admin/inspect/stop/check.h"
#include "admin/inspect/stop/commands.h"
#include "admin/inspect/stop/machines.h"
#include "lib/base/deadline.h"

struct command {
    bool waits, reserves, ignores_routers, json;
    uint64_t timeout_ms, settle_ms;
    uint64_t began_ms;
    char *const *names;
    size_t name_count;
    struct admin_view view;
    struct admin_stop_machines machines;
    struct admin_stop_subject subject;
    struct admin_stop_verdict verdict;
};

static void print_json(const struct command *command)
{
    const struct admin_stop_verdict *verdict = &command->verdict;
    json_t *nodes = json_array();
    for (size_t i = 0; i < command->subject.node_count; i++)
        json_array_append_new(nodes, json_integer(command->subject.nodes[i]));
    admin_json_print(ADMIN_JSON("ok", json_boolean(verdict->answer == ADMIN_STOP_YES), "reason",
                                verdict->reason, "text", verdict->why.text, "nodes", nodes,
                                "groups", verdict->group_count));
}

static void print_text(const struct command *command)
{
    const struct admin_stop_verdict *verdict = &command->verdict;
    for (size_t i = 0; i < command->name_count; i++)
        printf("%s%s", i == 0 ? "" : ", ", command->names[i]);
    for (size_t i = 0; i < command->subject.node_count; i++)
        printf("%s%u%s",
               i > 0                             ? ", "
               : command->subject.node_count > 1 ? " (nodes "
                                                 : " (node ",
               command->subject.nodes[i], i + 1 == command->subject.node_count ? ")" : "");
    printf(" %s: %s.\n",
           verdict->answer == ADMIN_STOP_YES       ? "may stop"
           : verdict->answer == ADMIN_STOP_NOT_NOW ? "may not stop now"
                                                   : "cannot stop without an outage",
           verdict->why.text);
    if (verdict->group_count > 1)
        printf("%u shards forbid the stop.\n", verdict->group_count);
    if (verdict->answer == ADMIN_STOP_NOT_NOW)
        printf("%s%s says what is wrong.\n",
               command->waits ? "The time of --timeout is over. " : "--wait waits. ",
               ADMIN_COMMAND("status"));
}

/* A yes that rests on less than the operator expects must say so. */
static void print_notes(const struct command *command)
{
    struct admin_routers routers;
    admin_routers_join(&command->view.status, &routers);
    if (command->subject.has_router != NULL && routers.count == 0 && !routers.is_complete)
        (void)fputs("note: the nodes know no routers, so make sure that another one serves\n",
                    stderr);
    admin_routers_free(&routers);
}

/* The search for the cluster and the check share one --timeout, since a pod's grace period must cover both. */
static uint64_t time_left_ms(const struct command *command)
{
    if (!command->waits)
        return 0;
    if (command->timeout_ms == 0)
        return BASE_NEVER;
    return command->timeout_ms -
           base_earlier(command->timeout_ms, admin_now_ms() - command->began_ms);
}

/* Before `init`, the pods of other nodes may never start, and so never get a name. A node without a map serves
 * nothing, so its stop need not wait for those names. */
static bool names_mapless_node(const struct command *command)
{
    char address[CLUSTER_ADDRESS_SIZE];
    const char *name = command->names[0];
    if (command->name_count > 1 || strchr(name, ':') == NULL ||
        !admin_address_complete(name, strlen(name), address))
        return false;
    struct admin_caller *caller = admin_caller_new(&command->view.target.cluster);
    const struct admin_origin origin =
        admin_origin_ask(caller, address, ADMIN_STATUS_TIMEOUT_MS, NULL /* known */);
    admin_caller_free(caller);
    return origin.status == TORC_OK && origin.map_version == 0;
}

static int view_open(struct command *command, const struct admin_target_options *where)
{
    if (command->waits) {
        int code = admin_target_find(where, &command->view.target);
        if (code != 0)
            return code;
        admin_name_wait_allow(names_mapless_node(command) ? 0 : time_left_ms(command));
    }
    return admin_view_open(&command->view, where);
}

static int run(struct command *command)
{
    struct admin_routers routers;
    admin_routers_join(&command->view.status, &routers);
    int code = admin_stop_machines_find(&command->machines, &command->view.map, &routers,
                                        command->names, command->name_count, &command->subject);
    admin_routers_free(&routers);
    if (code != 0)
        return code;
    if (command->ignores_routers)
        command->subject.has_router = NULL;
    command->subject.settle_ms = command->settle_ms;
    const struct admin_stop_manner manner = {.wait_ms = time_left_ms(command),
                                             .reserves = command->reserves};
    admin_stop_check(&command->view, &command->subject, manner, &command->verdict);
    if (command->verdict.answer == ADMIN_STOP_YES)
        print_notes(command);
    if (command->json)
        print_json(command);
    else
        print_text(command);
    return (int)command->verdict.answer;
}

static const struct admin_usage usage = {
    "torc-admin ok-to-stop HOST|NODE|ZONE... [--wait] [--reserve] [OPTIONS]",
    "Says whether these machines may stop now without an outage, or else why not. Each of their\n"
    "shards must keep a majority of replicas that have caught up, and another router must serve.\n"
    "A host or zone stands for its nodes and routers; a number or address for one node.\n"
    "\n"
    "Two people who ask at once may both get a yes. --reserve prevents that: after its yes, all\n"
    "other checks count the nodes as stopped, until they restart or 60 s have passed.\n"
    "\n"
    "Exit status:\n"
    "  0  they may stop\n"
    "  1  no node answers, or there is no cluster yet. --wait waits for nodes with host names.\n"
    "     Or the cluster's feature level is too old for a rolling restart into this version\n"
    "  2  the command line is wrong, or the cluster has nothing of such a name\n"
    "  3  not now; with --wait, not within --timeout\n"
    "  4  waiting would not help: other machines have too few replicas, or no router\n"
    "\n"
    "Fields of --json: ok, text, nodes (those that would stop), groups (how many shards forbid\n"
    "it), and reason: ok, no_leader, no_majority, too_few_replicas, last_router or not_reserved\n",
    "  torc-admin ok-to-stop db2 --profile prod\n"
    "  torc-admin ok-to-stop db2 --wait --reserve --profile prod && ssh db2 sudo reboot\n"
    "  torc-admin ok-to-stop 4 5 --json\n",
    1, CLUSTER_MAP_NODES_MAX};

int admin_ok_to_stop_main(int argc, char **argv)
{
    static struct command command;
    command.timeout_ms = ADMIN_STOP_TIMEOUT_MS;
    command.settle_ms = ADMIN_STOP_SETTLE_MS;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--wait", "wait until they may stop", &command.waits),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "with --wait; 0: no limit (10m)", &command.timeout_ms, 0, BASE_DAY_MS},
        ADMIN_FLAG_OPTION("--reserve", "keep others from stopping a second machine",
                          &command.reserves),
        {"--settle", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "other nodes and routers count only after they have run for so long (10s)",
         &command.settle_ms, 0, BASE_DAY_MS},
        ADMIN_FLAG_OPTION("--ignore-routers", "let the last router stop too",
                          &command.ignores_routers),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &command.json),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &command.name_count);
    if (code >= 0)
        return code;
    command.names = argv + 1;
    command.began_ms = admin_now_ms();
    code = view_open(&command, &where);
    if (code == 0)
        code = run(&command);
    admin_view_close(&command.view);
    return code;
}
