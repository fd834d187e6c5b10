/* The command line of ./dev demo. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/program.h"
#include "tools/demo/demo.h"

static const char help[] =
    "./dev demo paxos|raft|2pc|3pc [OPTIONS]\n"
    "\n"
    "Plays one run of torc's real code, with a simulated network and disks, and explains each "
    "step.\n"
    "\n"
    "  paxos, raft          three replicas elect a leader, and replicate one write\n"
    "  2pc, 3pc             two shards commit one transaction, in two or in three phases\n"
    "\n"
    "On a terminal, Enter goes on, k kills the leader, p cuts the network between the shards, c "
    "plays\n"
    "to the end, and q ends.\n"
    "\n"
    "  --play               play to the end without waiting for keys, as without a terminal\n"
    "  --kill-at STEP       kill the leader after this step\n"
    "\n"
    "Only for 2pc and 3pc:\n"
    "  --partition          cut the network between the shards when the vote has arrived: that\n"
    "                       blocks two-phase commit, and splits three-phase commit\n"
    "  --partition-at STEP  cut it after this step\n"
    "  --shard A|B          kill the leader of the coordinator (A, the default) or of the "
    "participant\n"
    "  --consensus NAME     run the shards with paxos (the default) or raft\n"
    "  --all                also show the messages and syncs inside the shards\n"
    "\n"
    "NO_COLOR=1 turns colours off. docs/understand/protocols.md explains and compares the "
    "protocols.\n"
    "Exit status: 0 after a run, 1 if the output cannot be written, 2 if the command line is "
    "wrong.\n";

enum option { PLAY, KILL_AT, PARTITION, PARTITION_AT, SHARD, CONSENSUS, ALL };
static const char *const options[] = {"--play",  "--kill-at",   "--partition", "--partition-at",
                                      "--shard", "--consensus", "--all",       NULL};
static const char *const protocols[] = {"paxos", "raft", "2pc", "3pc", NULL};

void demo_refuse(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("demo: ", stderr);
    vfprintf(stderr, format, arguments);
    fputs(" (./dev demo --help)\n", stderr);
    va_end(arguments);
    exit(BASE_EXIT_USAGE);
}

/* Returns the position of a word among the names, or refuses it. `rule` says what is right. */
static uint32_t choose(const char *word, const char *const *names, const char *rule)
{
    struct base_nearest nearest = {.word = word};
    for (uint32_t i = 0; names[i] != NULL; i++) {
        if (strcasecmp(word, names[i]) == 0)
            return i;
        base_nearest_offer(&nearest, names[i]);
    }
    if (nearest.name != NULL && names == options)
        demo_refuse("there is no option %s; did you mean %s?", word, nearest.name);
    if (names == options)
        demo_refuse("there is no option %s", word);
    demo_refuse("%s, not '%s'", rule, word);
}

static uint32_t read_step(const char *option, const char *word)
{
    char *end;
    errno = 0;
    long long step = strtoll(word, &end, 10);
    if (errno != 0 || *end != '\0' || step < 1 || step > UINT32_MAX)
        demo_refuse("%s needs the number of a step, from 1, not '%s'", option, word);
    return (uint32_t)step;
}

static void set_fault(struct lockstep_plan *plan, enum lockstep_fault fault, uint32_t step)
{
    if (plan->fault != LOCKSTEP_NO_FAULT)
        demo_refuse("a run has one fault: give one of --kill-at, --partition and --partition-at");
    plan->fault = fault;
    plan->at = step;
}

/* Reads the option at argv[*at], and moves *at to its value if that is a word of its own. */
static enum option read_option(struct demo *demo, char **argv, int *at)
{
    struct lockstep_plan *plan = &demo->plan;
    char *value = strchr(argv[*at], '=');
    if (value != NULL)
        *value++ = '\0';
    enum option option = (enum option)choose(argv[*at], options, NULL);
    const char *name = options[option];
    bool takes_value = option != PLAY && option != PARTITION && option != ALL;
    if (!takes_value && value != NULL)
        demo_refuse("%s takes no value", name);
    if (takes_value && value == NULL && (value = argv[++*at]) == NULL)
        demo_refuse("%s needs a value", name);
    switch (option) {
    case PLAY:
        demo->pauses = false;
        break;
    case KILL_AT:
    case PARTITION_AT:
        set_fault(plan, option == KILL_AT ? LOCKSTEP_KILL : LOCKSTEP_PARTITION,
                  read_step(name, value));
        break;
    case PARTITION:
        set_fault(plan, LOCKSTEP_PARTITION, 0);
        break;
    case SHARD:
        plan->victim = choose(value, (const char *const[]){"A", "B", NULL}, "--shard is A or B");
        break;
    case CONSENSUS:
        plan->consensus = (enum lockstep_consensus)choose(
            value, (const char *const[]){"paxos", "raft", NULL}, "--consensus is paxos or raft");
        break;
    case ALL:
        plan->hides_consensus = false;
        break;
    }
    return option;
}

static bool wants_colour(void)
{
    const char *no_colour = getenv("NO_COLOR"), *terminal = getenv("TERM");
    return isatty(STDOUT_FILENO) && (no_colour == NULL || no_colour[0] == '\0') &&
           (terminal == NULL || strcmp(terminal, "dumb") != 0);
}

struct demo demo_read_arguments(int argc, char **argv)
{
    struct demo demo = {.plan.hides_consensus = true,
                        .pauses = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO),
                        .has_colour = wants_colour()};
    const char *protocol = NULL, *needs_shards = NULL;
    for (int i = 1; i < argc; i++) {
        if (base_program_asks_help(argv[i]))
            exit(fputs(help, stdout) == EOF);
        if (base_program_asks_version(argv[i]))
            exit(base_program_print_version("demo"));
    }
    for (int i = 1; i < argc; i++) {
        if (argv[i][0] != '-' && protocol != NULL)
            demo_refuse("a run has one protocol, not '%s' and '%s'", protocol, argv[i]);
        if (argv[i][0] != '-') {
            protocol = argv[i];
            continue;
        }
        enum option option = read_option(&demo, argv, &i);
        needs_shards = option >= PARTITION ? options[option] : needs_shards;
    }
    if (protocol == NULL)
        demo_refuse("name a protocol: paxos, raft, 2pc or 3pc");
    uint32_t chosen = choose(protocol, protocols, "the protocol is paxos, raft, 2pc or 3pc");
    if (chosen > LOCKSTEP_RAFT) {
        demo.plan.commit = (enum lockstep_commit)(chosen - LOCKSTEP_RAFT);
        return demo;
    }
    if (needs_shards != NULL)
        demo_refuse("%s is for 2pc and 3pc: a run of %s has one shard", needs_shards, protocol);
    demo.plan.consensus = (enum lockstep_consensus)chosen;
    demo.plan.elects_first = true;
    demo.plan.hides_consensus = false;
    return demo;
}
