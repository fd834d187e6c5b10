/* The commands `config set` and `config unset`. */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/view.h"
#include "admin/configure/config/catalog.h"
#include "admin/configure/config/commands.h"
#include "admin/configure/config/risk.h"
#include "admin/configure/config/survey.h"

enum {
    TRIES_MAX = 20, /* Each failed one means that another command has succeeded. */
    LOOK_INTERVAL_MS = 100,
    PATIENCE_MS = 20000,
    TRY_AGAIN = -1,
};

struct run {
    struct admin_view view;
    struct admin_config_plan plan;
    struct admin_config_processes processes;
    FILE *out;
    json_t *changes; /* For --json. */
};

static void look(struct run *run)
{
    admin_config_processes_free(&run->processes);
    admin_config_processes_find(&run->view.status, &run->processes);
}

/* ---- The plan ---- */

static const char *stored_value(const struct run *run, const struct admin_config_edit *edit)
{
    return cluster_config_get(&run->view.map.config.lists[edit->program], edit->setting.name);
}

static bool is_done(const struct run *run, const struct admin_config_edit *edit)
{
    const char *stored = stored_value(run, edit);
    return edit->unsets ? stored == NULL
                        : stored != NULL && strcmp(stored, edit->setting.value) == 0;
}

static void print_value(FILE *out, const struct admin_config_edit *edit, const char *stored)
{
    if (stored != NULL)
        fputs(stored, out);
    else if (admin_config_is_storable(edit->program, edit->setting.name))
        fprintf(out, "%s (default)", admin_config_item(edit->program, edit->setting.name)->preset);
    else
        fputs("not stored", out);
}

static enum admin_trait kind_of(const struct admin_config_edit *edit, enum admin_config_harm harm)
{
    if (strcmp(edit->setting.name, "replace_after") == 0 ||
        strcmp(edit->setting.name, "rebuild_rate_max") == 0)
        return ADMIN_ENDS_PROTECTION;
    return harm == ADMIN_CONFIG_HARMFUL ? ADMIN_INTERRUPTS_CLIENTS : ADMIN_IS_DOUBTFUL;
}

static void print_plan(struct run *run)
{
    json_array_clear(run->changes);
    for (size_t i = 0; i < run->plan.count; i++) {
        const struct admin_config_edit *edit = &run->plan.edits[i];
        const char *after = edit->unsets ? NULL : edit->setting.value;
        const char *applies = admin_config_applies(edit->program, edit->setting.name);
        fprintf(run->out, "%s of %s: ", edit->setting.name, admin_config_all(edit->program));
        print_value(run->out, edit, stored_value(run, edit));
        if (is_done(run, edit)) {
            fputs(", unchanged\n", run->out);
            continue;
        }
        fputs(" -> ", run->out);
        print_value(run->out, edit, after);
        fprintf(run->out, ", applies %s\n",
                admin_config_is_storable(edit->program, edit->setting.name)
                    ? applies
                    : "as the process decides");
        ADMIN_JSON_APPEND(run->changes, "name", edit->setting.name, "for",
                          admin_config_all(edit->program), "before", stored_value(run, edit),
                          "after", after, "applies", applies);
        struct admin_config_risk risk = admin_config_risk_of(&run->plan, edit, &run->processes);
        if (risk.harm != ADMIN_CONFIG_SAFE)
            admin_harm(kind_of(edit, risk.harm), "With this value of %s, %s.", edit->setting.name,
                       risk.why.text);
    }
    fflush(run->out);
}

/* ---- Storing ---- */

/* Also sends a plan that changes nothing, since only the leader knows that the map is the newest. */
static int try_plan(struct run *run)
{
    if (run->view.status.map == NULL)
        return admin_fail("%s", ADMIN_NO_MORE_ANSWERS);
    look(run);
    int code = admin_config_plan_check(&run->plan, &run->view.map.config);
    if (code != 0)
        return code;
    print_plan(run);
    if (admin_is_dry_run)
        return 0;
    if (!admin_agree("Store these settings?"))
        return 1;
    const struct admin_outcome outcome = admin_change_send(
        run->view.status.map,
        admin_change_config(run->plan.edits, run->plan.count, run->view.map.config.version));
    if (outcome.status != TORC_STALE)
        return admin_outcome_check(outcome);
    fputs("Another command has changed the stored settings meanwhile. Checking again.\n", run->out);
    admin_view_refresh(&run->view);
    return TRY_AGAIN;
}

/* ---- The outcome ---- */

/* Returns a process that has not taken the stored settings yet, or NULL. */
static const struct admin_config_process *process_behind(const struct run *run)
{
    for (size_t i = 0; i < run->processes.count; i++) {
        const struct admin_config_process *process = &run->processes.list[i];
        if (process->report != NULL && !admin_config_is_current(&run->processes, process))
            return process;
    }
    return NULL;
}

/* Waits until the map has at least this version of the settings, and the processes have it too. */
static int await_processes(struct run *run, uint64_t version)
{
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, LOOK_INTERVAL_MS);
    for (;;) {
        admin_view_refresh(&run->view);
        look(run);
        const struct admin_config_process *behind = process_behind(run);
        if (behind == NULL && run->processes.stored.version >= version)
            return 0;
        if (!admin_wait_next(&wait))
            return admin_fail(
                "the settings are stored, but %s %s has not confirmed them; %s may say why",
                behind != NULL ? admin_config_one(behind->program) : "shard",
                behind != NULL ? behind->name : "0", ADMIN_COMMAND("status"));
    }
}

static bool is_edited(const struct run *run, const char *name)
{
    for (size_t i = 0; i < run->plan.count; i++) {
        if (strcmp(run->plan.edits[i].setting.name, name) == 0)
            return true;
    }
    return false;
}

/* Fails if a process cannot use a new value. A local value that wins is the operator's own choice. */
static int check_refusals(const struct run *run)
{
    for (size_t i = 0; i < run->processes.count; i++) {
        const struct admin_config_process *process = &run->processes.list[i];
        for (size_t j = 0; j < run->plan.count; j++) {
            const struct admin_config_edit *edit = &run->plan.edits[j];
            const struct admin_setting_report *row = admin_config_row(process, edit->setting.name);
            if (edit->program != process->program || edit->unsets)
                continue;
            if (process->report == NULL || (row != NULL && row->refusal[0] != '\0'))
                return admin_fail("%s is stored, but %s %s runs without it: %s", edit->setting.name,
                                  admin_config_one(process->program), process->name,
                                  row != NULL ? row->refusal : "it takes part in nothing");
        }
    }
    return 0;
}

static void print_outcome(const struct run *run)
{
    static struct admin_config_notes notes;
    size_t counts[CLUSTER_PROGRAMS] = {0};
    for (size_t i = 0; i < run->processes.count; i++)
        counts[run->processes.list[i].program] += run->processes.list[i].report != NULL;
    fprintf(run->out, "Stored. %zu of %u nodes and %zu router%s have the settings%s.\n",
            counts[CLUSTER_FOR_NODES], run->view.map.node_count, counts[CLUSTER_FOR_ROUTERS],
            counts[CLUSTER_FOR_ROUTERS] == 1 ? "" : "s",
            counts[CLUSTER_FOR_NODES] < run->view.map.node_count
                ? "; the other nodes get them when they are back"
                : "");
    admin_config_notes_find(&run->view.status, &notes);
    for (size_t i = 0; i < notes.count; i++) {
        if (is_edited(run, notes.names[i]))
            fprintf(run->out, "%s\n", notes.texts[i].text);
    }
    fflush(run->out);
}

static int store(struct run *run)
{
    int code = TRY_AGAIN;
    for (size_t i = 0; code == TRY_AGAIN && i < TRIES_MAX; i++)
        code = try_plan(run);
    if (code == TRY_AGAIN)
        return admin_fail("other commands keep changing the stored settings; nothing was stored");
    if (code != 0 || admin_is_dry_run)
        return code;
    code = await_processes(run, run->view.map.config.version + (json_array_size(run->changes) > 0));
    if (code != 0)
        return code;
    print_outcome(run);
    return check_refusals(run);
}

/* ---- The command line ---- */

/* Takes NAME=VALUE..., and also NAME VALUE as CONFIG SET does. */
static int read_assignments(struct run *run, unsigned programs, char **words, size_t count)
{
    if (count == 2 && strchr(words[0], '=') == NULL && strchr(words[1], '=') == NULL)
        return admin_config_plan_set(&run->plan, programs, words[0], words[1]);
    int code = 0;
    for (size_t i = 0; code == 0 && i < count; i++) {
        const char *equals = strchr(words[i], '=');
        if (equals == NULL)
            return admin_refuse("'%s' has no value; write NAME=VALUE, such as log.level=debug",
                                words[i]);
        struct admin_text name = admin_text("%.*s", (int)(equals - words[i]), words[i]);
        code = admin_config_plan_set(&run->plan, programs, name.text, equals + 1);
    }
    return code;
}

static int run_command(const struct admin_usage *usage, bool unsets, int argc, char **argv)
{
    static struct run run;
    struct admin_target_options where = {0};
    const char *whom = NULL;
    const struct admin_option options[] = {
        ADMIN_CONFIG_FOR_OPTION(whom),
        ADMIN_TARGET_OPTIONS(where),
    };
    size_t count;
    unsigned programs = 0;
    int code = admin_options_read(usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    code = admin_config_programs_read(whom, &programs);
    if (code == 0 && !unsets)
        code = read_assignments(&run, programs, argv + 1, count);
    if (code != 0)
        return code;
    run.out = admin_out();
    run.changes = json_array();
    code = admin_view_open(&run.view, &where);
    for (size_t i = 0; code == 0 && unsets && i < count; i++)
        code = admin_config_plan_unset(&run.plan, programs, argv[1 + i], &run.view.map.config);
    if (code == 0)
        code = store(&run);
    if (admin_is_json && (code == 0 || json_array_size(run.changes) > 0))
        admin_json_print(ADMIN_JSON("changes", json_incref(run.changes), "dry_run",
                                    admin_is_dry_run, "config", admin_config_json(&run.view.status),
                                    "error", admin_json_error(code)));
    json_decref(run.changes);
    admin_config_processes_free(&run.processes);
    admin_view_close(&run.view);
    return code;
}

#define CHANGE_HELP                                                                                \
    "It makes all changes or none, and waits until the processes have them. It asks only if a\n"   \
    "value may do harm. A settings file and --set win over a stored value.\n"                      \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  the change is stored, and no process refuses it; some may await a restart\n"             \
    "  1  something did not work, a process runs without a value, or the answer was not yes\n"     \
    "  2  the command line or a value is wrong, and nothing was done\n"                            \
    "\n"                                                                                           \
    "Fields of --json: changes[] (name, for, before, after, applies), dry_run, error, and "        \
    "config,\n"                                                                                    \
    "which `torc-admin config get --help` describes.\n"

int admin_config_set_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin config set NAME=VALUE... [OPTIONS]",
        "Checks settings, and stores them in the cluster for all nodes or all "
        "routers.\n" CHANGE_HELP,
        "  torc-admin config set metrics=on\n"
        "  torc-admin config set log.level=debug --for routers\n"
        "  torc-admin config set request_timeout_ms=10s slowlog-max-len=1024\n",
        1, ADMIN_CONFIG_ARGUMENTS_MAX};
    return run_command(&usage, false /* unsets */, argc, argv);
}

int admin_config_unset_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin config unset NAME... [OPTIONS]",
        "Removes stored settings, so that nodes and routers return to the defaults.\n" CHANGE_HELP,
        "  torc-admin config unset log.level\n", 1, ADMIN_CONFIG_ARGUMENTS_MAX};
    return run_command(&usage, true /* unsets */, argc, argv);
}
