/*
 * The command `recover`: reads what the operator wishes, has the plan made, asks, and has it carried out.
 */
#include <stdlib.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/name_wait.h"
#include "admin/client/names.h"
#include "admin/client/view.h"
#include "admin/change/recover/commands.h"
#include "admin/client/recovery/drive.h"
#include "admin/change/recover/print.h"

enum {
    EXIT_REFUSED = 3,
    PLAN_ID_SIZE = 8,
    LOOK_MS = 5000,
    SILENCE_MS = CLUSTER_LEASE_MS_MAX,
    SILENCE_MS_MIN = 3000, /* A node that lives may be silent for a second. */
};

struct command {
    struct admin_target_options where;
    struct admin_texts lost_names, empty_names;
    const char *plan_id; /* NULL: only print the plan. */
    uint64_t silence_ms, timeout_ms;
    bool reports;

    struct admin_view view;
    bool is_lost[CLUSTER_MAP_NODES_MAX]; /* In the order of the map's nodes. */
    uint32_t lost[CLUSTER_MAP_NODES_MAX], empty[CLUSTER_GROUPS_MAX];
    struct admin_recover_wish wish;
    struct admin_recover_driver driver;
};

/* ---- The wish ---- */

/* A lost node leaves the map with its last replica. The same command must work after that too. */
static int add_lost(struct command *command, const char *name)
{
    return admin_names_former_node(&command->view.map, name)
               ? 0
               : admin_names_mark_with_zones(&command->view.map, name, command->is_lost);
}

/* The map may have lost a shard of which a survivor has an unusable replica. So any number will do. */
static int add_empty(struct command *command, const char *name)
{
    unsigned long long id = strtoull(name, NULL, 10);
    if (name[0] == '\0' || name[strspn(name, "0123456789")] != '\0' || id > UINT32_MAX)
        return admin_refuse("--empty takes the numbers of shards, such as 3 or 3,5; not '%s'",
                            name);
    if (command->wish.empty_count == CLUSTER_GROUPS_MAX)
        return admin_refuse("--empty takes at most %d shards", CLUSTER_GROUPS_MAX);
    command->empty[command->wish.empty_count++] = (uint32_t)id;
    return 0;
}

/* Calls `add` for each name. Commas separate the names. */
static int add_each(struct command *command, const struct admin_texts *texts,
                    int (*add)(struct command *command, const char *name))
{
    int code = 0;
    for (size_t i = 0; i < texts->count; i++) {
        for (const char *rest = texts->items[i]; rest != NULL && code == 0;) {
            size_t size = strcspn(rest, ",");
            struct admin_text name = admin_text("%.*s", (int)size, rest);
            code = add(command, name.text);
            rest = rest[size] == '\0' ? NULL : rest + size + 1;
        }
    }
    return code;
}

static int read_wish(struct command *command)
{
    const struct cluster_map *map = &command->view.map;
    struct admin_recover_wish *wish = &command->wish;
    *wish = (struct admin_recover_wish){
        .lost = command->lost, .empty = command->empty, .silence_ms = command->silence_ms};
    int code = add_each(command, &command->lost_names, add_lost);
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (command->is_lost[at])
            command->lost[wish->lost_count++] = map->nodes[at].id;
    }
    return code != 0 ? code : add_each(command, &command->empty_names, add_empty);
}

/* Prints the command that carries the plan out. */
static void print_next(const struct command *command, const struct admin_recover_plan *plan)
{
    struct admin_text silence = {""};
    if (command->silence_ms != SILENCE_MS)
        silence = admin_text(" --silence %s", admin_duration_word(command->silence_ms).text);
    printf("\n"
           "Nothing has been changed. To carry this plan out, run\n"
           "  %s\n",
           ADMIN_COMMAND("recover --lost %s%s%s%s --apply %08x",
                         plan->lost_count > 0
                             ? admin_recover_list(plan->lost, plan->lost_count).text
                             : command->lost_names.items[0],
                         command->wish.empty_count > 0 ? " --empty " : "",
                         admin_recover_list(command->empty, command->wish.empty_count).text,
                         silence.text, plan->id));
}

/* ---- The plan ---- */

/* Call it after admin_fail has said why. */
static int refused(enum admin_recover_refusal refusal)
{
    if (admin_is_json)
        admin_json_print(
            ADMIN_JSON("outcome", "refused", "reason", admin_recover_refusal_code(refusal), "error",
                       admin_json_error(EXIT_REFUSED), "exit_status", json_integer(EXIT_REFUSED)));
    return EXIT_REFUSED;
}

/* The survivors do not hear a node that is only cut off from them, but this machine may. */
static int check_silence(const struct command *command)
{
    for (size_t i = 0; i < command->wish.lost_count; i++) {
        if (admin_view_node(&command->view, command->lost[i]) == NULL)
            continue;
        admin_fail("node %u answers, and has its data, so it is not lost. If it is cut off from "
                   "the others, fix the network. To give it up, switch it off first",
                   command->lost[i]);
        return refused(ADMIN_RECOVER_ANSWERS);
    }
    return 0;
}

static int print_report(const struct cluster_map *map)
{
    if (admin_is_json)
        admin_json_print(admin_recover_report_json(map));
    else
        admin_recover_report_print(map, stdout);
    return 0;
}

/* Returns -1 if there is a plan, with the id of --apply if that was given. Otherwise returns the exit
 * status. */
static int make_plan(struct command *command)
{
    struct admin_recover_driver *driver = &command->driver;
    if (check_silence(command) != 0)
        return EXIT_REFUSED;
    admin_recover_driver_fini(driver);
    admin_recover_driver_init(driver, &command->view.map, &command->wish);
    const struct admin_recover_plan *plan = admin_recover_run_plan(driver->run);
    if (!admin_recover_drive(driver, LOOK_MS, admin_out())) {
        admin_fail("%s. All nodes that are not lost must take part: start the node with its data, "
                   "or switch it off and add it to --lost%s",
                   admin_recover_run_text(driver->run),
                   admin_status_has_unfinished_recovery(&command->view.status)
                       ? ". A node that the unfinished recovery has left out must be in --lost"
                       : "");
        return refused(ADMIN_RECOVER_SILENT_SURVIVOR);
    }
    enum admin_recover_step step = admin_recover_run_step(driver->run);
    if (plan->refusal.kind == ADMIN_RECOVER_ENDED && command->plan_id != NULL) {
        fprintf(admin_out(), "The recovery has ended already, so nothing was changed.\n\n");
        return print_report(admin_recover_run_map(driver->run));
    }
    if (step != ADMIN_RECOVER_PLANNED) {
        admin_fail("%s", admin_recover_run_text(driver->run));
        return step == ADMIN_RECOVER_REFUSED ? refused(plan->refusal.kind) : 1;
    }
    if (command->plan_id == NULL || strtoul(command->plan_id, NULL, 16) == plan->id)
        return -1;
    admin_fail("the plan is not %s: it has other survivors or other shards now. Nothing was "
               "changed. Run the command without --apply, and read the new plan",
               command->plan_id);
    return refused(ADMIN_RECOVER_PLAN_CHANGED);
}

/* ---- Carrying it out ---- */

static int carry_out(struct command *command)
{
    struct admin_recover_run *run = command->driver.run;
    FILE *out = admin_out();
    fputc('\n', out);
    admin_recover_run_apply(run);
    bool is_in_time = admin_recover_drive(&command->driver, command->timeout_ms, out);
    enum admin_recover_step step = admin_recover_run_step(run);
    if (step == ADMIN_RECOVER_FAILED)
        return admin_fail("the recovery has not ended: %s. Unless another run is under way, "
                          "repeat the command; that does no harm",
                          admin_recover_run_text(run));
    if (!is_in_time && step != ADMIN_RECOVER_SPREAD)
        return admin_fail("the recovery has not ended, since one step has waited for %s: %s. "
                          "Repeat the command; that does no harm. If another node is lost "
                          "now, add it to --lost, and make a new plan",
                          admin_duration(command->timeout_ms).text, admin_recover_run_text(run));
    if (!is_in_time)
        fprintf(out, "  the recovery has ended, but %s\n", admin_recover_run_text(run));
    fputc('\n', out);
    print_report(admin_recover_run_map(run));
    struct access_record access;
    access_record_init(&access, base_allocator_system());
    admin_recover_run_access(run, &access);
    admin_recover_advice_print(admin_recover_run_map(run), admin_recover_run_plan(run), &access,
                               out);
    access_record_fini(&access);
    return 0;
}

static int recover(struct command *command)
{
    int code = make_plan(command);
    if (code >= 0)
        return code;
    const struct admin_recover_plan *plan = admin_recover_run_plan(command->driver.run);
    bool prints_json = admin_is_json && (command->plan_id == NULL || admin_is_dry_run);
    if (!prints_json)
        admin_recover_plan_print(plan, admin_out());
    if (command->plan_id != NULL || admin_is_dry_run)
        admin_harm(
            ADMIN_DELETES_DATA,
            "The lost nodes can never come back, so the writes that only they have are lost.");
    if (prints_json) {
        admin_json_print(admin_recover_plan_json(plan));
        return 0;
    }
    if (command->plan_id == NULL) {
        print_next(command, plan);
        return 0;
    }
    if (!admin_agree("Are the lost nodes switched off for good, and do you accept the loss?"))
        return 1;
    if (admin_has_yes)
        return carry_out(command);
    /* The operator may have taken long, and a lost node may be back. */
    admin_view_refresh(&command->view);
    code = make_plan(command);
    return code >= 0 ? code : carry_out(command);
}

static int report(const struct command *command)
{
    const struct admin_view *view = &command->view;
    bool is_unfinished = admin_status_has_unfinished_recovery(&view->status);
    if (view->map.recovery.ended == 0)
        return admin_fail("there is no report, since %s",
                          is_unfinished
                              ? admin_text("the recovery has not ended; %s says how to finish it",
                                           ADMIN_COMMAND("status"))
                                    .text
                              : "this cluster has had no recovery");
    if (is_unfinished)
        fprintf(stderr,
                "A later recovery has not ended. This is the report of the one before.\n\n");
    return print_report(&view->map);
}

/* ---- The command line ---- */

static const struct admin_usage usage = {
    "torc-admin recover --lost NODES [--empty SHARDS] [--apply PLAN_ID] [--yes] [--json]\n"
    "       torc-admin recover --report [--json]",
    "Lets shards serve again that have lost their majority for good. Each continues from its best\n"
    "surviving replica, so acknowledged writes may be lost. If a lost node can still be started\n"
    "with its data, do that instead.\n"
    "\n"
    "Without --apply it changes nothing: it prints a plan, which says what may be lost. --apply\n"
    "carries that plan out, and cannot be undone. The lost nodes must be switched off, and all\n"
    "other nodes must run. If the command is interrupted, repeat it. It refuses if every shard\n"
    "has a majority. docs/run/recover.md says more.\n"
    "\n"
    "Exit status:\n"
    "  0  the plan or the report is printed, or the recovery has ended\n"
    "  1  the recovery has not ended, you did not agree, no node answers, or there is no report\n"
    "  2  the command line is wrong\n"
    "  3  the recovery is refused, and nothing was changed\n"
    "\n"
    "Fields of --json:\n"
    "  outcome     planned, recovered or refused\n"
    "  lost[]      the lost nodes\n"
    "  groups[]    the shards that continue from one replica: group, and time_ms and time (UTC), "
    "from\n"
    "              which on writes may be lost; null: writes of any age, or it is shard 0\n"
    "  planned:    plan (its id), unfinished (an earlier run has begun), survivors[], untouched[]\n"
    "              (shards that keep their majority); incomplete_vnodes (how many have no whole\n"
    "              copy left); groups[] also have node and empty\n"
    "  recovered:  recovery (its number), ended_ms, listed_vnodes[] (may lack keys of any age)\n"
    "  refused:    error, and reason: not_needed, ended, answers, heard, silent_survivor,\n"
    "              unfit_survivor, no_survivor, link_down, left_out, needs_empty,\n"
    "              plan_changed or limit\n",
    "  torc-admin recover --lost 2,3 --nodes tcp://10.0.0.1:7380\n"
    "  torc-admin recover --lost 2,3 --apply 5e1f09ac --nodes tcp://10.0.0.1:7380\n"
    "  torc-admin recover --lost zone:eu-1b,zone:eu-1c --empty 7\n"
    "  torc-admin recover --report\n",
    0, 0};

static int check_options(const struct command *command)
{
    const char *id = command->plan_id;
    if (command->reports &&
        (command->lost_names.count + command->empty_names.count > 0 || id != NULL))
        return admin_refuse("--report only prints the last report; give it without --lost, --empty "
                            "and --apply");
    if (!command->reports && command->lost_names.count == 0)
        return admin_refuse("say which nodes are lost for good, such as --lost 2,3; %s shows those "
                            "that do not answer",
                            ADMIN_COMMAND("status"));
    if (id != NULL &&
        (strlen(id) != PLAN_ID_SIZE || id[strspn(id, "0123456789abcdefABCDEF")] != '\0'))
        return admin_refuse("'%s' is no id of a plan, which has %d hexadecimal digits; the command "
                            "without --apply prints the plan and its id",
                            id, PLAN_ID_SIZE);
    return 0;
}

int admin_recover_main(int argc, char **argv)
{
    static struct command command;
    memset(&command, 0, sizeof(command));
    command.silence_ms = SILENCE_MS;
    command.timeout_ms = 2 * BASE_MINUTE_MS;
    const struct admin_option options[] = {
        ADMIN_TEXTS_OPTION("--lost", "NODES",
                           "the lost nodes: numbers, addresses, hosts or zones, with commas",
                           &command.lost_names),
        ADMIN_TEXTS_OPTION("--empty", "SHARDS", "these shards begin empty if no replica is left",
                           &command.empty_names),
        ADMIN_TEXT_OPTION("--apply", "PLAN_ID", "carry out the plan with this id",
                          &command.plan_id),
        {"--silence", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long the lost nodes must have been unreachable; at least a lease (60s)",
         &command.silence_ms, SILENCE_MS_MIN, BASE_DAY_MS},
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait for one step (2m)", &command.timeout_ms, 1, BASE_DAY_MS},
        ADMIN_FLAG_OPTION("--report", "print what the last recovery may have lost",
                          &command.reports),
        ADMIN_TARGET_OPTIONS(command.where),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (check_options(&command) != 0)
        return 2;
    admin_name_wait_allow(command.reports ? 0 : command.timeout_ms);
    code = admin_view_open(&command.view, &command.where);
    if (code == 0 && !command.reports)
        code = read_wish(&command);
    if (code == 0)
        code = command.reports ? report(&command) : recover(&command);
    admin_recover_driver_fini(&command.driver);
    admin_view_close(&command.view);
    return code;
}
