#include "tests/sim/arguments.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/program.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/sim.h"

enum { SMOKE_SEEDS = 200, MINUTES_MAX = 100000, SECONDS_MAX = 100000 };

static const char help[] =
    "Runs simulated clusters under faults, one for each seed, and reports what broke.\n"
    "\n"
    "usage: ./dev sim [OPTIONS]            without options: seeds 1..200\n"
    "\n"
    "which runs\n"
    "  --seed N              one run; prints its options first, and its hash last\n"
    "  --seeds A..B          the seeds from A to B\n"
    "  --schedule K          the seed's cluster, load and kinds of fault, with other random "
    "events\n"
    "  --minutes M           from the first seed on, until the time is up\n"
    "  --replay FILE         the seeds with which lines of the file begin, and their options\n"
    "  --jobs J              J runs at once (1)\n"
    "  --twice               each seed twice; both runs must do the same, to the byte\n"
    "  --keep-going          a batch continues after a failure, and a run after one of efficiency\n"
    "  --known-failures FILE replaces tests/sim/known_failures.txt\n"
    "protocols\n"
    "  --consensus NAME      paxos (the default), raft, or mixed: each group has one of the two\n"
    "  --commit NAME         2pc (the default), or 3pc, which some faults break\n"
    "scenarios\n"
    "  --zones               five nodes on hosts and in zones, with repairs\n"
    "  --recover             a majority is lost for good, and `torc-admin recover` follows\n"
    "  --collections         clients also use hashes, lists, sets, sorted sets and streams\n"
    "  --bitmaps             with --collections: and strings that grow beyond value_size_max\n"
    "  --caches              clients also use the routers' caches, and CLIENT TRACKING\n"
    "  --messages            clients publish and subscribe; goes only with --long and "
    "--collections\n"
    "  --long                routers commit tiny transactions in parts; goes with each of these\n"
    "  --hot-keys            routers hand the transactions of hot keys to each other, and die "
    "meanwhile\n"
    "  --rounds              many pipelines write the same keys in rounds; goes with each of "
    "these\n"
    "  --confirm             routers confirm all reads that they can; goes with each scenario\n"
    "  --history             a recorder writes points into an archive; goes with each of these\n"
    "  --old-logs            the disks come from an old release; goes only with --collections\n"
    "  --bandwidth           large values on slow links; goes with no other scenario\n"
    "  --overload            more writes than the disks take; goes with no other scenario\n"
    "  --random-faults       with --overload: random faults happen while the writers flood\n"
    "  --lost-disks          a second disk is lost after a rebuild; goes with no other scenario\n"
    "  --orders              grow, shrink and replace; goes with no other scenario\n"
    "  --partial             one lasting fault of a link or disk; goes with no other scenario\n"
    "smaller runs\n"
    "  --faults LIST         only these kinds, with commas between them; or none, or all\n"
    "  --workload NAME       mostly this kind of job: serial, bank, skew, hot, watch, model,\n"
    "                        swaps, expiring, flushes or listing; with --long also walks\n"
    "  --nodes N  --replicas R  --groups G  --routers R  --clients C\n"
    "  --seconds S           simulated time with faults\n"
    "  --operations N        operations of all clients together before the faults end\n"
    "output\n"
    "  --trace               with --seed: one line for each event\n"
    "  --shrink              with --seed: looks for the smallest run that the same checker fails\n"
    "  --report FILE         adds a line with the results of the batch to the file\n"
    "  --sum FILE            adds up the lines of such a file, and runs nothing\n"
    "  --mutants [NAME...]   plants bugs, and says which checker notices each\n"
    "\n"
    "kinds of fault:\n ";

[[noreturn]] static void usage(void)
{
    fputs(help, stdout);
    sim_faults_print(SIM_FAULTS_ALL, stdout);
    fputs("\n\ndocs/change/simulator.md explains how to find the cause of a failure.\n", stdout);
    exit(0);
}

[[noreturn]] __attribute__((format(printf, 1, 2))) static void refuse(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("sim: ", stderr);
    vfprintf(stderr, format, arguments);
    fputs(" (--help lists all options)\n", stderr);
    va_end(arguments);
    exit(2);
}

static uint64_t number_of(const char *name, const char *text, uint64_t min, uint64_t max)
{
    char *end;
    uint64_t number = strtoull(text, &end, 0);
    if (*end != '\0' || end == text || text[0] == '-' || number < min || number > max)
        refuse("%s takes a number from %llu to %llu, not '%s'", name, (unsigned long long)min,
               (unsigned long long)max, text);
    return number;
}

static void read_seeds(struct sim_arguments *arguments, const char *text)
{
    char *end;
    arguments->first = strtoull(text, &end, 0);
    if (end == text || strncmp(end, "..", 2) != 0)
        refuse("--seeds takes two numbers such as 1..500, not '%s'", text);
    arguments->last =
        number_of("--seeds, behind its dots,", end + 2, arguments->first, UINT64_MAX - 1);
}

struct option {
    const char *name;
    size_t offset; /* In struct sim_arguments. */
    uint64_t min, max;
};

#define AT(field) offsetof(struct sim_arguments, field)

static const struct option flags[] = {{"--trace", AT(trace), 0, 0},
                                      {"--zones", AT(narrowing.zones), 0, 0},
                                      {"--recover", AT(narrowing.recover), 0, 0},
                                      {"--collections", AT(narrowing.collections), 0, 0},
                                      {"--bitmaps", AT(narrowing.bitmaps), 0, 0},
                                      {"--caches", AT(narrowing.caches), 0, 0},
                                      {"--messages", AT(narrowing.messages), 0, 0},
                                      {"--rounds", AT(narrowing.rounds), 0, 0},
                                      {"--hot-keys", AT(narrowing.hot_keys), 0, 0},
                                      {"--confirm", AT(narrowing.confirm), 0, 0},
                                      {"--history", AT(narrowing.history), 0, 0},
                                      {"--bandwidth", AT(narrowing.bandwidth), 0, 0},
                                      {"--overload", AT(narrowing.overload), 0, 0},
                                      {"--random-faults", AT(narrowing.random_faults), 0, 0},
                                      {"--lost-disks", AT(narrowing.lost_disks), 0, 0},
                                      {"--orders", AT(narrowing.orders), 0, 0},
                                      {"--old-logs", AT(narrowing.old_logs), 0, 0},
                                      {"--partial", AT(narrowing.partial), 0, 0},
                                      {"--long", AT(narrowing.long_transactions), 0, 0},
                                      {"--twice", AT(twice), 0, 0},
                                      {"--shrink", AT(shrink), 0, 0},
                                      {"--keep-going", AT(keep_going), 0, 0}};

static const struct option numbers[] = {
    {"--jobs", AT(jobs), 1, SIM_JOBS_MAX},
    {"--minutes", AT(minutes), 1, MINUTES_MAX},
    {"--schedule", AT(narrowing.schedule), 1, UINT32_MAX - 1},
    {"--nodes", AT(narrowing.nodes), 3, SIM_NODES_MAX},
    {"--replicas", AT(narrowing.replicas), 1, SIM_NODES_MAX},
    {"--groups", AT(narrowing.groups), 1, SIM_BORN_GROUPS_MAX},
    {"--routers", AT(narrowing.routers), 1, SIM_ROUTERS_MAX},
    {"--clients", AT(narrowing.clients), 1, SIM_CLIENTS_MAX},
    {"--seconds", AT(narrowing.seconds), 1, SECONDS_MAX},
};

static const struct option texts[] = {{"--replay", AT(replay), 0, 0},
                                      {"--report", AT(report), 0, 0},
                                      {"--sum", AT(sum), 0, 0},
                                      {"--workload", AT(narrowing.workload), 0, 0},
                                      {"--known-failures", AT(known), 0, 0}};

/* read_option has a branch for each of these. */
static const struct option others[] = {{.name = "--seed"},      {.name = "--seeds"},
                                       {.name = "--faults"},    {.name = "--operations"},
                                       {.name = "--consensus"}, {.name = "--commit"}};

static const struct option *find(const struct option *options, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(options[i].name, name) == 0)
            return &options[i];
    }
    return NULL;
}

#define FIND(options, name) find(options, sizeof(options) / sizeof((options)[0]), name)

static void read_faults(struct sim_arguments *arguments, const char *value)
{
    if (!sim_faults_parse(value, &arguments->narrowing.faults))
        refuse("--faults takes none, all, or names with commas between them, not '%s'", value);
    arguments->narrowing.faults_given = true;
}

static void read_commit(struct sim_arguments *arguments, const char *value)
{
    if (strcmp(value, "2pc") != 0 && strcmp(value, "3pc") != 0)
        refuse("--commit takes 2pc or 3pc, not '%s'", value);
    arguments->narrowing.three_phase = strcmp(value, "3pc") == 0;
}

static bool is_option(const char *name)
{
    return FIND(others, name) != NULL || FIND(numbers, name) != NULL || FIND(texts, name) != NULL;
}

static void offer(struct base_nearest *nearest, const struct option *options, size_t count)
{
    for (size_t i = 0; i < count; i++)
        base_nearest_offer(nearest, options[i].name);
}

[[noreturn]] static void refuse_unknown(const char *word)
{
    struct base_nearest nearest = {.word = word};
    offer(&nearest, flags, sizeof(flags) / sizeof(flags[0]));
    offer(&nearest, numbers, sizeof(numbers) / sizeof(numbers[0]));
    offer(&nearest, texts, sizeof(texts) / sizeof(texts[0]));
    offer(&nearest, others, sizeof(others) / sizeof(others[0]));
    if (nearest.name != NULL)
        refuse("there is no option '%s'; did you mean %s?", word, nearest.name);
    refuse("there is no option '%s'", word);
}

static void read_option(struct sim_arguments *arguments, const char *name, const char *value)
{
    const struct option *number = FIND(numbers, name), *text = FIND(texts, name);
    if (strcmp(name, "--seed") == 0) {
        arguments->first = arguments->last = number_of(name, value, 0, UINT64_MAX - 1);
        arguments->one = true;
    } else if (strcmp(name, "--seeds") == 0) {
        read_seeds(arguments, value);
    } else if (strcmp(name, "--faults") == 0) {
        read_faults(arguments, value);
    } else if (strcmp(name, "--operations") == 0) {
        arguments->narrowing.operations = number_of(name, value, 1, UINT64_MAX - 1);
    } else if (strcmp(name, "--consensus") == 0) {
        if (!sim_consensus_parse(value, &arguments->narrowing.consensus))
            refuse("--consensus takes paxos, raft or mixed, not '%s'", value);
    } else if (strcmp(name, "--commit") == 0) {
        read_commit(arguments, value);
    } else if (number != NULL) {
        *(uint32_t *)((char *)arguments + number->offset) =
            (uint32_t)number_of(name, value, number->min, number->max);
    } else {
        TORC_ASSERT(text != NULL); /* is_option */
        *(const char **)((char *)arguments + text->offset) = value;
    }
}

static void check(const struct sim_arguments *arguments)
{
    if (arguments->one && arguments->report != NULL)
        refuse("--report is of a batch: give it with --seeds or --minutes");
    if (arguments->narrowing.zones && arguments->narrowing.recover)
        refuse("--zones and --recover are two scenarios: give one of them");
    if (arguments->narrowing.collections && arguments->narrowing.recover)
        refuse("--collections and --recover are two scenarios: give one of them");
    if (arguments->narrowing.bitmaps && !arguments->narrowing.collections)
        refuse("--bitmaps needs --collections");
    if (arguments->narrowing.caches && arguments->narrowing.recover)
        refuse("--caches and --recover are two scenarios: give one of them");
    const struct sim_narrowing *n = &arguments->narrowing;
    if (n->bandwidth && (n->zones || n->recover || n->collections || n->caches || n->rounds ||
                         n->long_transactions || n->history))
        refuse("--bandwidth goes with no other scenario: give one of them");
    if (n->overload && (n->zones || n->recover || n->collections || n->caches || n->bandwidth ||
                        n->rounds || n->long_transactions || n->history || n->confirm))
        refuse("--overload goes with no other scenario");
    if (n->workload != NULL && !jobs_has_workload(n))
        refuse("these options have no workload '%s'", n->workload);
    if (n->random_faults && !n->overload)
        refuse("--random-faults needs --overload");
    if (n->overload && !n->random_faults && n->faults != 0)
        refuse("--overload has faults only with --random-faults");
    if (n->overload && (n->faults & ~OVERLOAD_FAULTS) != 0)
        refuse("--overload has no faults that last beyond their phase, such as a damaged disk");
    if (n->old_logs &&
        (n->zones || n->recover || n->bitmaps || n->caches || n->bandwidth || n->overload ||
         n->long_transactions || n->history || n->confirm || n->three_phase))
        refuse("--old-logs goes with no other scenario than --collections");
    if (n->messages && (n->zones || n->recover || n->caches || n->bandwidth || n->overload ||
                        n->old_logs || n->history || n->confirm || n->rounds || n->hot_keys))
        refuse("--messages goes with no other scenario than --long and --collections");
    if (n->messages && n->routers == 1)
        refuse("--messages needs two routers");
    struct sim_narrowing rest = *n;
    rest.partial = false;
    rest.seconds = rest.clients = 0;
    rest.operations = 0;
    if (n->partial && (sim_narrowing_any(&rest) || arguments->shrink))
        refuse("--partial chooses its cluster and its fault: only --seconds, --clients and "
               "--operations make it smaller");
    rest.orders = false;
    if (n->orders && (sim_narrowing_any(&rest) || arguments->shrink))
        refuse("--orders chooses its cluster and its faults: only --seconds, --clients and "
               "--operations make it smaller");
    rest.lost_disks = rest.faults_given = false;
    rest.groups = rest.routers = 0;
    if (n->lost_disks && sim_narrowing_any(&rest))
        refuse("--lost-disks goes with no other scenario, and chooses its nodes and replicas");
    if (n->bandwidth && n->routers == 1)
        refuse("--bandwidth needs two routers: the second one writes the large values");
    if (arguments->shrink && !arguments->one)
        refuse("--shrink needs one failing run: give it with --seed N");
    if (arguments->trace && !arguments->one)
        refuse("--trace shows one run: give it with --seed N");
    if (arguments->narrowing.replicas > 0 && arguments->narrowing.nodes > 0 &&
        arguments->narrowing.replicas > arguments->narrowing.nodes)
        refuse("--replicas %u needs at least as many nodes: they lie on distinct ones",
               arguments->narrowing.replicas);
}

struct sim_arguments sim_arguments_read(int argc, char **argv)
{
    struct sim_arguments arguments = {.first = 1, .last = SMOKE_SEEDS, .jobs = 1};
    bool single = false, many = false;
    for (int i = 1; i < argc; i++) {
        const struct option *flag = FIND(flags, argv[i]);
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            usage();
        if (flag != NULL) {
            *((bool *)&arguments + flag->offset) = true;
            continue;
        }
        if (!is_option(argv[i]))
            refuse_unknown(argv[i]);
        if (i + 1 == argc)
            refuse("%s needs a value behind it", argv[i]);
        read_option(&arguments, argv[i], argv[i + 1]);
        single |= strcmp(argv[i], "--seed") == 0;
        many |= strcmp(argv[i], "--seeds") == 0;
        i++;
    }
    if (single && many)
        refuse("--seed is for one run and --seeds for many: give one of them");
    if (arguments.minutes > 0 && !single && !many)
        arguments.last = UINT64_MAX - 1;
    const char *commit = getenv("TORC_COMMIT");
    arguments.commit = commit == NULL || commit[0] == '\0' ? "unknown" : commit;
    check(&arguments);
    return arguments;
}

struct sim_arguments sim_arguments_read_line(char *line)
{
    enum { WORDS_MAX = 32 };
    char *words[WORDS_MAX] = {NULL}, *rest;
    int count = 1; /* The first word of a command line is the program. */
    for (char *word = strtok_r(line, " \n", &rest); word != NULL && count < WORDS_MAX;
         word = strtok_r(NULL, " \n", &rest))
        words[count++] = word;
    return sim_arguments_read(count, words);
}
