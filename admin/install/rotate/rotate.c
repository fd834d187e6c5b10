/*
 * The command `cluster rotate`: reads the command line, waits until the next step is safe, and takes it.
 */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/name_wait.h"
#include "admin/install/rotate/commands.h"
#include "admin/install/rotate/rotation.h"

enum { PATIENCE_MS = 20000, PAUSE_MS = 200, OBSTACLES_SHOWN_MAX = 12 };

struct command {
    const struct admin_rotate_kind *kind;
    struct admin_rotate rotation;
    uint64_t patience_ms;
};

static void print_next(const struct command *command)
{
    const struct admin_rotate *rotation = &command->rotation;
    const struct admin_rotate_kind *kind = command->kind;
    unsigned taken = rotation->folder.taken;
    kind->steps[taken - 1].advise(rotation);
    if (taken == kind->step_count)
        return;
    struct admin_text without = {""};
    for (size_t i = 0; i < rotation->without.count; i++)
        admin_text_add(&without, " --without %s", rotation->without.items[i]);
    fprintf(rotation->out, "Then run %s.\n",
            ADMIN_COMMAND("cluster rotate %s%s%s", kind->name,
                          kind->steps[taken].show != NULL ? " --finish" : "", without.text));
}

static int refuse_unsafe(const struct command *command)
{
    const struct admin_rotate *rotation = &command->rotation;
    size_t count = json_array_size(rotation->obstacles);
    admin_fail("step %u of %u is not safe yet, so nothing was changed:", rotation->folder.taken + 1,
               command->kind->step_count);
    for (size_t i = 0; i < count && i < OBSTACLES_SHOWN_MAX; i++)
        fprintf(stderr, "  %s\n", json_string_value(json_array_get(rotation->obstacles, i)));
    if (count > OBSTACLES_SHOWN_MAX)
        fprintf(stderr, "  and %zu more\n", count - OBSTACLES_SHOWN_MAX);
    fputs("To lock out a machine or a program instead, add --without HOST, or --without KEY with "
          "the name of its key.\n",
          stderr);
    if (rotation->folder.taken > 0)
        print_next(command);
    return ADMIN_ROTATE_WAITS;
}

/* Processes need some seconds to follow a new invite. */
static int await_safe(struct command *command, const struct admin_rotate_step *step)
{
    struct admin_rotate *rotation = &command->rotation;
    struct admin_wait wait = admin_wait_for(command->patience_ms, PAUSE_MS);
    for (;;) {
        int code = admin_rotate_look(rotation);
        if (code == 0 && step->check != NULL)
            code = step->check(rotation);
        if (code != 0 || json_array_size(rotation->obstacles) == 0)
            return code;
        if (!admin_wait_next(&wait))
            return refuse_unsafe(command);
    }
}

static int take_next(struct command *command)
{
    struct admin_rotate *rotation = &command->rotation;
    const struct admin_rotate_kind *kind = command->kind;
    unsigned number = rotation->folder.taken + 1;
    if (number > kind->step_count)
        return admin_refuse("%s is of a newer torc-admin; continue with that one",
                            rotation->folder.own);
    if (rotation->finishes && number == 1)
        return admin_refuse("no rotation is under way; %s begins one",
                            ADMIN_COMMAND("cluster rotate %s", kind->name));
    const struct admin_rotate_step *step = &kind->steps[number - 1];
    int code = await_safe(command, step);
    if (code != 0)
        return code;
    if (step->show != NULL && !rotation->finishes) {
        fprintf(rotation->out, "Step %u of %u was done before, and nothing was changed.\n",
                number - 1, kind->step_count);
        step->show(rotation);
        print_next(command);
        return 0;
    }
    fprintf(rotation->out, "Step %u of %u: %s.\n", number, kind->step_count, step->what);
    code = !step->asks && admin_dry_run_stops() ? 1 : step->take(rotation);
    if (admin_dry_run_has_stopped()) {
        fputs("The step can be taken now.\n", rotation->out);
        return 0;
    }
    if (code == 0)
        code = admin_rotate_folder_advance(&rotation->folder, number == kind->step_count);
    if (code == 0)
        print_next(command);
    return code;
}

static int run(struct command *command, const struct admin_target_options *where)
{
    struct admin_rotate *rotation = &command->rotation;
    /* The profile's files are changed, so no variable may name other keys. */
    admin_key_options.profile = admin_keys_profile();
    if (admin_key_options.profile == NULL)
        return admin_refuse("--profile (or TORC_PROFILE) is missing: the directory of the cluster");
    int code =
        admin_rotate_folder_open(&rotation->folder, admin_key_options.profile, command->kind->name);
    if (code != 0)
        return code;
    rotation->out = admin_out();
    admin_keys_need_cluster_key();
    admin_name_wait_allow(command->patience_ms);
    code = admin_users_open(&rotation->users, where);
    if (code == 0)
        code = take_next(command);
    if (admin_is_json && (code == 0 || code == ADMIN_ROTATE_WAITS))
        admin_json_print(
            ADMIN_JSON("step", rotation->folder.taken, "steps", command->kind->step_count, "done",
                       json_boolean(rotation->folder.taken == command->kind->step_count),
                       "waiting_for", json_incref(rotation->obstacles)));
    admin_rotate_close(rotation);
    admin_users_close(&rotation->users);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin cluster rotate keys|clients --profile DIR [OPTIONS]",
    "Replaces a cluster's secrets while it serves. After a lost profile or a lost machine, rotate\n"
    "both (docs/run/keys.md).\n"
    "\n"
    "  keys     the cluster key, the routers' key and the profile's admin key; 4 steps\n"
    "  clients  the CA, the routers' TLS key and the passwords of all users; 3 steps\n"
    "\n"
    "Each run checks that the cluster has followed the last step, takes the next one, and prints\n"
    "what you do then. So you can repeat it at any time, also after Ctrl-C. It asks before it\n"
    "begins, and before it locks anybody out. `keys` waits for each node, router, service and\n"
    "libtorc program that still needs an old key. `clients` names the clients with old passwords.\n"
    "\n"
    "Exit status:\n"
    "  0  the step is done; the output says whether it was the last one\n"
    "  1  something did not work, or the answer was not yes\n"
    "  2  the command line or the profile is wrong, and nothing was done\n"
    "  3  the next step is not safe yet, and nothing was done\n"
    "\n"
    "Fields of --json: step (the last that is done), steps, done, waiting_for[] (texts)\n",
    "  torc-admin cluster rotate keys --profile prod\n"
    "  torc-admin cluster rotate keys --profile prod --without db3\n"
    "  torc-admin cluster rotate clients --profile prod\n"
    "  torc-admin cluster rotate clients --profile prod --finish\n",
    1, 1};

int admin_cluster_rotate_main(int argc, char **argv)
{
    static struct command command = {.patience_ms = PATIENCE_MS};
    struct admin_rotate *rotation = &command.rotation;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_CLUSTER_OPTION("--profile", "DIR", "the cluster's profile (TORC_PROFILE)",
                             &admin_key_options.profile),
        ADMIN_CLUSTER_OPTION("--nodes", "ADDRESSES", "nodes to ask (the profile's seeds)",
                             &where.nodes),
        ADMIN_FLAG_OPTION("--finish",
                          "for `clients`: all of them have the new ca.crt and passwords",
                          &rotation->finishes),
        ADMIN_TEXTS_OPTION(
            "--without", "HOST",
            "do not wait for this host, node, router or access key; it is locked out",
            &rotation->without),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait until a step is safe (20s)", &command.patience_ms, 0, BASE_DAY_MS},
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    bool of_keys = strcmp(argv[1], admin_rotate_of_keys.name) == 0;
    command.kind = of_keys ? &admin_rotate_of_keys : &admin_rotate_of_clients;
    if (strcmp(argv[1], command.kind->name) != 0)
        return admin_refuse("'%s' cannot be rotated; it must be keys or clients", argv[1]);
    if (of_keys && rotation->finishes)
        return admin_refuse("--finish is for `cluster rotate clients`; leave it out");
    return run(&command, &where);
}
