/* torc-setup: sets up one machine from an invite, and starts and stops its processes. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/install/setup/data.h"
#include "admin/install/setup/guard.h"
#include "admin/install/setup/install.h"
#include "admin/install/setup/run.h"
#include "admin/install/setup/trial.h"
#include "admin/inspect/stop/check.h"
#include "lib/base/program.h"

enum { EXIT_STOPPED = 3 };

static struct admin_setup_machine machine;

static int machine_find(const char *dir)
{
    if (dir != NULL && admin_setup_absolute("--dir", &dir) != 0)
        return 2;
    return admin_setup_machine_find(dir, &machine);
}

/* The lock lasts until this process has exited, and the `torc-shard format` that it may have started. So a run
 * that follows a killed one does not meet that child. */
static int lock(void)
{
    /* NOLINTNEXTLINE(android-cloexec-open): children inherit it on purpose. */
    int fd = open(machine.etc, O_RDONLY | O_DIRECTORY);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return 0;
    if (fd >= 0)
        printf("waiting for another torc-setup in %s\n", machine.etc);
    if (fd < 0 || flock(fd, LOCK_EX) != 0)
        return admin_fail("cannot lock %s: %s", machine.etc, strerror(errno));
    return 0;
}

/* ---- Setting up ---- */

/* `path` may be NULL. */
static int invite_read(const char *path, struct admin_invite *invite)
{
    bool is_input = path == NULL || strcmp(path, "-") == 0;
    FILE *in = is_input ? stdin : fopen(path, "re");
    if (in == NULL)
        return admin_refuse("cannot read the invite %s: %s (--help lists the commands)", path,
                            strerror(errno));
    if (isatty(fileno(in)))
        fprintf(stderr, "Paste the invite, or press Ctrl-C and see `torc-setup --help`.\n");
    struct admin_error error = {0};
    bool is_invite = admin_invite_read(in, &error, invite);
    if (!is_input)
        fclose(in);
    if (!is_invite)
        return admin_refuse("%s is no invite: %s. Give the whole file `invite` of the directory "
                            "that `torc-admin cluster new` made, as in `torc-setup <prod/invite`",
                            is_input ? "the standard input" : path, error.text);
    return 0;
}

static const struct admin_usage setup_usage = {
    "torc-setup [OPTIONS] [INVITE]\n"
    "       torc-setup status | start | stop | restart [PROCESS]... [OPTIONS]",
    "Sets up this machine for a torc cluster. It reads an invite of `torc-admin cluster new` from\n"
    "the file INVITE or from standard input, writes keys and settings, formats empty data\n"
    "directories, starts the nodes and routers, and waits until they listen. If systemd runs, "
    "they\n"
    "are its units.\n\n"
    "Run it again at any time: to finish a run that was cut off, to install a new invite, to add\n"
    "processes, or to repair a wiped disk. Options keep their last values, except --dir. It\n"
    "restarts no process that serves. In a file that you have edited, an option changes only its\n"
    "own lines. It refuses keys, certificates and options with which a process could not serve.\n\n"
    "Commands (each has --help):\n"
    "  status   which processes run\n"
    "  start    start those that do not run\n"
    "  stop     stop them\n"
    "  restart  check their settings, then stop and start one after the other\n\n"
    "Exit status: 0, it worked; 1, something did not work; 2, it refused, and changed nothing.\n",
    "  ssh a sudo torc-setup --nodes 4 --routers 2 <prod/invite\n"
    "  sudo torc-setup --size auto --data /disk1 --data /disk2 --dry-run <prod/invite\n"
    "  torc-setup --dir ~/torc prod/invite\n",
    0, 1};

static int setup_main(int argc, char **argv)
{
    static struct admin_invite invite;
    struct admin_setup_wishes wishes;
    struct admin_setup_writer writer = {.notes = machine.notes};
    const char *dir = NULL;
    struct admin_option options[ADMIN_SETUP_OPTIONS + 6] = {
        [ADMIN_SETUP_OPTIONS] = ADMIN_TEXT_OPTION("--dir", "DIR",
                                                  "keep all files in DIR, and run the processes as "
                                                  "yourself, without systemd; it needs no root",
                                                  &dir),
        ADMIN_TEXT_OPTION("--size", "HOW",
                          "for a first setup. auto: as many nodes and routers as suit the CPUs, "
                          "memory and disks; one: one of each (auto if the invite says so; "
                          "otherwise one, after a question on a terminal)",
                          &wishes.size),
        {"--cpus", ADMIN_OPTION_NUMBER, "N",
         "as --size auto, for so many CPUs (those that the affinity and the cgroup allow)",
         &wishes.cpus, 1, UINT16_MAX},
        ADMIN_FLAG_OPTION("--dry-run", "only print what would be done", &writer.dry_run),
        ADMIN_FLAG_OPTION("--force",
                          "replace edited files too (each stays as FILE.old), and accept an "
                          "outdated invite, another --host or --port, or nodes on loopback",
                          &writer.force),
        ADMIN_YES_OPTION};
    size_t count;
    admin_setup_wishes_init(&wishes, options);
    int code = admin_options_read(&setup_usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    if (machine_find(dir) != 0 || admin_setup_machine_check_user(&machine) != 0 ||
        invite_read(count == 1 ? argv[1] : NULL, &invite) != 0)
        return 2;
    admin_has_yes |= writer.dry_run; /* This dry run goes through all steps. */
    if (!writer.dry_run &&
        (admin_setup_make_dir(machine.etc, NULL /* owner */) != 0 || lock() != 0))
        return 1;
    return admin_setup_install(&machine, &writer, &wishes, &invite);
}

/* ---- status, start, stop, restart ---- */

enum verb { STATUS, START, STOP, RESTART, VERBS };
static const char *const verbs[] = {"status", "start", "stop", "restart"};

static struct admin_setup_process processes[ADMIN_SETUP_PROCESSES_MAX];
static size_t process_count;

static bool is_among(const char *name, char *const *names, size_t count)
{
    size_t i = 0;
    while (i < count && strcmp(names[i], name) != 0)
        i++;
    return i < count;
}

/* Finds the processes that have settings, nodes first. With names, it takes only those. */
static int processes_find(char *const *names, size_t name_count)
{
    static const struct admin_setup_wishes none;
    const unsigned most[] = {ADMIN_SETUP_NODES_MAX, ADMIN_SETUP_ROUTERS_MAX};
    struct admin_text all = {""};
    for (enum admin_setup_kind kind = 0; kind < ADMIN_SETUP_KINDS; kind++) {
        for (unsigned number = 1; number <= most[kind]; number++) {
            struct admin_setup_process *process = &processes[process_count];
            admin_setup_process_of(&machine, &none, kind, number, process);
            if (access(process->settings, F_OK) != 0)
                continue;
            admin_text_add(&all, " %s", process->name);
            process_count += name_count == 0 || is_among(process->name, names, name_count);
        }
    }
    if (all.text[0] == '\0')
        return admin_refuse("%s has no settings of a node or router; give the --dir of the setup, "
                            "or set up this machine with `torc-setup <INVITE`",
                            machine.etc);
    if (name_count > 0 && process_count != name_count)
        return admin_refuse("name some of these processes, each once, or none for all:%s",
                            all.text);
    return 0;
}

static int status_print(bool json)
{
    json_t *list = json_array();
    int code = 0;
    for (size_t i = 0; i < process_count; i++) {
        const struct admin_setup_process *process = &processes[i];
        bool runs = admin_setup_runs(&machine, process);
        bool awaits = runs && admin_setup_awaits_restart(&machine, process);
        code = runs ? code : EXIT_STOPPED;
        ADMIN_JSON_APPEND(list, "name", process->name, "runs", runs, "awaits_restart", awaits,
                          "unit", machine.systemd ? process->unit : NULL, "log",
                          machine.systemd ? NULL : process->log);
        if (!json)
            printf("%-10s %-8s %s%s%s\n", process->name, runs ? "runs" : "stopped",
                   machine.systemd ? "journalctl -u " : "",
                   machine.systemd ? process->unit : process->log,
                   awaits ? "  (its files have changed since its start)" : "");
    }
    if (json)
        admin_json_print(ADMIN_JSON("processes", list));
    else
        json_decref(list);
    return code;
}

static int try_all(void)
{
    struct admin_text text;
    int code = 0;
    for (size_t i = 0; i < process_count; i++) {
        if (processes[i].kind == ADMIN_SETUP_NODE &&
            admin_setup_data_check_level(admin_setup_setting(&processes[i], "dir").text) != 0)
            return 2;
        if (!admin_setup_trial(&machine, &processes[i], processes[i].settings, &text))
            code = admin_refuse("%s would not serve after a restart:\n%s", processes[i].name,
                                text.text);
    }
    return code == 0 ? 0
                     : admin_refuse("nothing was stopped; fix that, and run this command again");
}

/* Fails for a node whose disk is empty. The node's own message advises a format by hand, which is wrong here. */
static int check_disk(const struct admin_setup_process *process)
{
    const struct admin_text dir = admin_setup_setting(process, "dir");
    if (process->kind != ADMIN_SETUP_NODE || dir.text[0] != '/' ||
        !admin_setup_data_is_empty(dir.text))
        return 0;
    return admin_fail(
        "%s cannot start, because %s is empty or missing. If its disk is not "
        "mounted, mount it. If the data is lost, give this machine the invite again "
        "with `torc-setup%s%s <INVITE`, which makes a new node and prints the next step",
        process->name, dir.text, machine.own_dir ? " --dir " : "",
        machine.own_dir ? machine.etc : "");
}

static int change(enum verb verb, const struct admin_setup_process *process)
{
    static const char *const done[] = {NULL, "runs", "is stopped", "has restarted"};
    /* systemd may mount the disk when it starts the unit, so there the check follows a failure. */
    bool starts = verb == RESTART || (verb == START && !admin_setup_runs(&machine, process));
    if (starts && !machine.systemd && check_disk(process) != 0)
        return 1;
    int code = verb == START  ? admin_setup_start(&machine, process, false /* at_boot */)
               : verb == STOP ? admin_setup_stop(&machine, process)
                              : admin_setup_restart(&machine, process);
    if (code == 0)
        printf("%s %s\n", process->name, done[verb]);
    else if (starts && machine.systemd)
        (void)check_disk(process);
    return code;
}

static int change_all(enum verb verb, struct admin_setup_guard *guard)
{
    guard->question = verb == STOP ? "Stop them anyway?" : "Restart them anyway?";
    int code = verb != STOP ? admin_setup_machine_check_user(&machine) : 0;
    if (code == 0)
        code = lock();
    if (code == 0 && verb == RESTART)
        code = try_all();
    if (code == 0 && verb != START)
        code = admin_setup_guard(&machine, processes, process_count, guard);
    /* Routers stop first, while nodes still answer their last commands. A restart gives up at a failure,
     * since the same cause would keep the other processes down too. */
    for (size_t i = 0; i < process_count && (code == 0 || (verb != RESTART && i > 0)); i++)
        code |= change(verb, &processes[verb == STOP ? process_count - 1 - i : i]);
    return code;
}

#define GUARD_HELP                                                                                 \
    "If a shard would lose its majority, or clients their last router, it needs a yes: it asks\n"  \
    "on a terminal, and a script must give --yes. --wait waits until the stop is safe instead.\n"

static int verb_main(enum verb verb, int argc, char **argv)
{
    static const char *const descriptions[] = {
        "Lists the processes of this machine, or those named, with their logs.\n\n"
        "Exit status: 0, all run; 3, one does not; 2, the command line is wrong.\n",
        "Starts the processes of this machine, or those named, and waits until they listen.\n",
        "Stops the processes of this machine, or those named, and waits until they have "
        "exited.\n\n" GUARD_HELP,
        "Stops and starts the processes of this machine, or those named, one after the other. It\n"
        "first checks their settings, keys, certificate and feature level, and stops none if one\n"
        "would not serve again.\n\n" GUARD_HELP};
    const char *dir = NULL;
    bool json = false;
    struct admin_setup_guard guard = {.timeout_ms = ADMIN_STOP_TIMEOUT_MS};
    struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--dir", "DIR", "the directory of a setup with --dir", &dir),
        ADMIN_FLAG_OPTION("--wait", "wait until the stop is safe, or else stop nothing",
                          &guard.waits),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "with --wait; 0: no limit (10m)", &guard.timeout_ms, 0, BASE_DAY_MS},
        ADMIN_YES_OPTION};
    static const size_t option_counts[] = {2, 1, 4, 4};
    if (verb == STATUS)
        options[1] = (struct admin_option)ADMIN_FLAG_OPTION("--json", "for programs", &json);
    struct admin_text synopsis = admin_text("torc-setup %s [PROCESS]... [OPTIONS]", verbs[verb]);
    struct admin_text examples =
        admin_text("  sudo torc-setup %s%s\n  torc-setup %s node-2 --dir ~/torc\n", verbs[verb],
                   verb == RESTART ? " --wait" : "", verbs[verb]);
    const struct admin_usage usage = {synopsis.text, descriptions[verb], examples.text, 0,
                                      ADMIN_SETUP_PROCESSES_MAX};
    size_t count;
    int code = admin_options_read(&usage, options, option_counts[verb], argc, argv, &count);
    if (code >= 0)
        return code;
    if (machine_find(dir) != 0 || processes_find(argv + 1, count) != 0)
        return 2;
    return verb == STATUS ? status_print(json) : change_all(verb, &guard);
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    admin_program = "torc-setup";
    admin_frame_begin(ADMIN_INTERRUPTS_CLIENTS | ADMIN_IS_DOUBTFUL);
    umask(S_IWGRP | S_IWOTH); /* The servers' users must get through the directories. */
    signal(SIGCHLD, SIG_DFL); /* A parent that ignores it would hide how children end. */
    if (argc == 2 && base_program_asks_version(argv[1]))
        return base_program_print_version(admin_program);
    /* A command may follow --dir. */
    int at = argc > 3 && strcmp(argv[1], "--dir") == 0 ? 3 : 1;
    for (enum verb verb = 0; at < argc && verb < VERBS; verb++) {
        if (strcmp(argv[at], verbs[verb]) != 0)
            continue;
        memmove(argv + 2, argv + 1, (size_t)(at - 1) * sizeof(argv[0]));
        return admin_json_end(argc, argv, verb_main(verb, argc - 1, argv + 1));
    }
    return setup_main(argc, argv);
}
