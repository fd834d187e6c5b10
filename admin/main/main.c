/* torc-admin: the operator's command line. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/array.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/keys.h"
#include "admin/client/target.h"
#include "admin/main/main_int.h"
#include "lib/base/program.h"

static char dir_option[] = "--dir", help_option[] = "--help";

static int dev_admin_main(int argc, char **argv);

/* Counts the words before the command. Only these options may stand there: whether another option takes the next
 * word as its value depends on the command. */
static int leading_count(int argc, char **argv)
{
    struct admin_target_options where;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {.name = "--dry-run", .type = ADMIN_OPTION_FLAG},
        {.name = "--yes", .type = ADMIN_OPTION_FLAG},
        {.name = "--json", .type = ADMIN_OPTION_FLAG},
    };
    return admin_options_span(options, sizeof(options) / sizeof(options[0]), argc, argv);
}

/* Runs the command in `argv`. The command gets `dev_dir` as --dir unless that is NULL, then the options that stand
 * before its name, and then the rest. */
static int command_run(int argc, char **argv, char *dev_dir)
{
    int leading = leading_count(argc, argv), word_count = 0, count = 0;
    bool explains = leading < argc &&
                    (strcmp(argv[leading], "help") == 0 || base_program_asks_help(argv[leading]));
    int first = leading + explains;
    const struct admin_main_command *command =
        admin_main_find(argc - first, argv + first, &word_count);
    if (command == NULL)
        return admin_main_help(argc - leading, argv + leading);
    int (*run)(int, char **) = command->run != NULL ? command->run : dev_admin_main;
    int rest = first + word_count;
    admin_frame_begin(command->traits);
    if (explains || (rest < argc && base_program_asks_help(argv[rest])))
        return run(2, (char *[]){argv[first], help_option, NULL});
    if (dev_dir != NULL && !command->finds_cluster)
        return admin_refuse(
            "`dev admin` runs only commands that ask one running cluster; run '%s' without it",
            command->words);
    if (strcmp(argv[leading], "dev") == 0) /* The variables name another cluster. */
        admin_keys_ignore_environment();
    char **arguments = admin_array((size_t)argc + 3, sizeof(char *));
    arguments[count++] = argv[rest - 1];
    if (dev_dir != NULL) {
        arguments[count++] = dir_option;
        arguments[count++] = dev_dir;
    }
    for (int i = 0; i < argc; i++) {
        if (i < leading || i >= rest)
            arguments[count++] = argv[i];
    }
    int code = run(count, arguments);
    free(arguments);
    return code;
}

/* Runs "dev admin [--dir DIR] -- ARGS": the command in ARGS, with the directory as its first
 * option. */
static int dev_admin_main(int argc, char **argv)
{
    static char dir_default[] = ".torc";
    static const struct admin_usage usage = {
        "torc-admin dev admin [--dir DIR] -- COMMAND",
        "Runs COMMAND, with its options, against a dev cluster. COMMAND is any that takes --dir,\n"
        "such as status, key NAME or shard add. The command `help` lists more.\n",
        "  torc-admin dev admin -- key bash\n"
        "  torc-admin dev admin --dir ../cluster -- ring show --json\n",
        0, 0};
    char *dir = dir_default;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION(dir_option, "DIR", "the cluster's directory (.torc)", &dir)};
    if (argc == 2 && base_program_asks_help(argv[1]))
        return admin_options_read(&usage, options, 1, argc, argv, NULL);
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
        return admin_options_read(&usage, options, 1, argc - i + 1, argv + i - 1, NULL);
    return command_run(argc - i, argv + i, dir);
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
    main_argc = argc;
    main_argv = argv;
    admin_caller_on_denied(on_denied);
    int code = admin_frame_end(command_run(argc - 1, argv + 1, NULL /* dev_dir */));
    return admin_json_end(argc, argv, output_end(code));
}
