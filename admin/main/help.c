/* The help above single commands: the first screen, the topics, and the answer to an unknown command. */
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/main/main_int.h"
#include "lib/base/program.h"

/* With the usage lines, the options and the topics, these commands must fit 40 lines of 80 columns. */
static const char common_commands[] =
    "\n"
    "Look at a cluster:\n"
    "  status           nodes, routers, problems and what to do\n"
    "  console          a web page: ring, nodes, rates, problems, timeline\n"
    "  explain          KEY: which shard has it, and whether it moves\n"
    "\n"
    "Change its size:\n"
    "  grow             MACHINE...: add machines, and give them their share\n"
    "  shrink           MACHINE...: move all data off machines, and take them out\n"
    "  replace          OLD --with NEW: replace a running, dead or wiped machine\n"
    "  shard add        add shards on the present machines\n"
    "  rebalance        move keys until each shard has its share\n"
    "\n"
    "Protect its data:\n"
    "  backup           DIRECTORY: copy one instant of all keys\n"
    "  restore          DIRECTORY: fill a cluster, or bring lost keys back\n"
    "\n"
    "Configure it:\n"
    "  config           get, set or unset the settings of nodes and routers\n"
    "  user             list, set, delete or load the users of Redis clients\n"
    "  upgrade          raise the feature level after a new version was installed\n"
    "\n"
    "Make a cluster:\n"
    "  dev up           on this machine, to try torc\n"
    "  cluster new      DIR: on real machines\n";

static const char common_options[] =
    "\n"
    "Options of many commands, before or after the command:\n"
    "  --profile DIR    the cluster: the directory that `cluster new` made\n"
    "  --nodes HOSTS    or some of its nodes, such as db1,db2\n"
    "  --dry-run        show what would move or be deleted, and change nothing\n"
    "  -y, --yes        agree to any harm, and do not ask\n"
    "  --json           output for programs\n";

static const char *program_as_typed(void)
{
    static const char program[] = "torc-admin ";
    size_t replaced;
    const char *typed = admin_command_begin(program, &replaced);
    return replaced == 0 ? program : typed;
}

static void usage_print(FILE *out)
{
    const char *program = program_as_typed();
    fprintf(out,
            "Usage: %sCOMMAND [OPTIONS]\n"
            "       %shelp [COMMAND | TOPIC | --all]\n"
            "       %sversion\n",
            program, program, program);
}

static void overview_print(FILE *out)
{
    usage_print(out);
    fprintf(out, "%s%s\nMore commands are under `help TOPIC`. The topics are:\n", common_commands,
            common_options);
    for (size_t i = 0; i < admin_main_command_count; i++) {
        const struct admin_main_topic *topic = admin_main_commands[i].topic;
        if (i == 0 || topic != admin_main_commands[i - 1].topic)
            fprintf(out, "%s%s", i == 0 ? "  " : ", ", topic->name);
    }
    fputc('\n', out);
}

static bool belongs_to(const struct admin_main_command *command, const char *name)
{
    size_t size = strlen(name);
    return strcmp(command->topic->name, name) == 0 ||
           (strncmp(command->words, name, size) == 0 && command->words[size] == ' ');
}

/* Lists the commands whose topic or first word is `name`, or all commands for NULL. Returns false if there are none. */
static bool list_print(const char *name, FILE *out)
{
    const struct admin_main_topic *topic = NULL;
    for (size_t i = 0; i < admin_main_command_count; i++) {
        const struct admin_main_command *command = &admin_main_commands[i];
        if (name != NULL && !belongs_to(command, name))
            continue;
        if (topic == NULL) {
            usage_print(out);
            fputs("\nEach command has --help, with examples.\n", out);
        }
        if (topic != command->topic)
            fprintf(out, "\nCommands to %s:\n", command->topic->task);
        topic = command->topic;
        fprintf(out, "  %-16s %s\n", command->words, command->summary);
    }
    return topic != NULL;
}

static int option_refuse(const char *word)
{
    static const char *const names[] = {"--help", "--version", "--profile", "--nodes"};
    struct base_nearest option = {.word = word};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        base_nearest_offer(&option, names[i]);
    return admin_refuse("there is no option %s before a command%s%s; usage: %sCOMMAND [OPTIONS]",
                        word, option.name == NULL ? "" : "; did you mean ",
                        option.name == NULL ? "" : option.name, program_as_typed());
}

/* Refuses an unknown command or option, and suggests the most similar one. */
static int unknown_refuse(int argc, char **argv)
{
    if (argv[0][0] == '-')
        return option_refuse(argv[0]);
    struct admin_text typed;
    struct base_nearest nearest = {.word = typed.text}, first = {.word = argv[0]};
    const char *completed = NULL; /* "node drain" for "drain". */
    bool two = argc >= 2 && argv[1][0] != '-';
    if (!two && list_print(argv[0], stderr))
        return admin_refuse("'%s' names several commands; choose one of them", argv[0]);
    typed = admin_text("%s%s%s", argv[0], two ? " " : "", two ? argv[1] : "");
    for (size_t i = 0; i < admin_main_command_count; i++) {
        const char *words = admin_main_commands[i].words, *space = strchr(words, ' ');
        base_nearest_offer(&nearest, words);
        if (space == NULL)
            base_nearest_offer(&first, words);
        else if (completed == NULL && admin_main_commands[i].finds_cluster &&
                 strcmp(space + 1, argv[0]) == 0)
            completed = words;
    }
    const char *meant = nearest.name != NULL ? nearest.name : first.name;
    if (completed != NULL)
        meant = completed;
    if (meant == NULL)
        return admin_refuse("there is no command '%s'; `help --all` lists them", typed.text);
    return admin_refuse("there is no command '%s'; did you mean '%s'? (`help --all` lists them)",
                        typed.text, meant);
}

static bool asks_help(const char *word)
{
    return strcmp(word, "help") == 0 || base_program_asks_help(word);
}

/* Answers `help WORDS`. The option --help is lenient: it succeeds whatever follows, as it does after a command. */
static int explain(int argc, char **argv, bool is_lenient)
{
    if (argc > 0 && strcmp(argv[0], "--all") == 0) {
        list_print(NULL /* name */, stdout);
        fputs(common_options, stdout);
    } else if (argc == 0 || argv[0][0] == '-' || asks_help(argv[0]) ||
               strcmp(argv[0], "version") == 0) {
        overview_print(stdout);
    } else if ((argc > 1 && argv[1][0] != '-') || !list_print(argv[0], stdout)) {
        if (!is_lenient)
            return unknown_refuse(argc, argv);
        overview_print(stdout);
    }
    return 0;
}

int admin_main_help(int argc, char **argv)
{
    if (argc == 0) {
        overview_print(stderr);
        return admin_refuse("a command is missing");
    }
    if (strcmp(argv[0], "version") == 0 || base_program_asks_version(argv[0]))
        return base_program_print_version("torc-admin");
    if (asks_help(argv[0]))
        return explain(argc - 1, argv + 1, base_program_asks_help(argv[0]));
    return argc > 1 && asks_help(argv[1]) ? explain(1, argv, false /* is_lenient */)
                                          : unknown_refuse(argc, argv);
}
