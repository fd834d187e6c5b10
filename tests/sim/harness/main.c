/*
 * harness [--consensus paxos|raft] [--seed N | --seeds A..B] [--trace] [--replay FILE] [--twice]
 *
 * --seed prints the options of one seed and runs it. --seeds runs a range and prints how often each
 * rare path was taken; if a thousand seeds or more never take one, the run fails. --replay runs the
 * seeds in a file, one a line. --twice runs each seed again and compares the results. The last line
 * has a hash of all runs, which shows whether a change has altered any behaviour.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "tests/sim/harness/harness.h"

enum { COVERAGE_SEEDS_MIN = 1000 }; /* So many seeds must take every path. */

struct arguments {
    enum consensus_protocol protocol;
    uint64_t first, last;
    const char *replay;
    bool one, trace, twice;
};

static uint64_t running_seed;
static enum consensus_protocol running_protocol;

/* An assertion of the core failed. Name the seed before the process ends. */
static void on_abort(int signal_number)
{
    (void)signal_number;
    char text[96];
    int length =
        snprintf(text, sizeof(text), "FAILED: replay with --consensus %s --seed %llu --trace\n",
                 consensus_protocol_type(running_protocol)->name, (unsigned long long)running_seed);
    ssize_t written = write(STDERR_FILENO, text, (size_t)length);
    _exit(written == length ? 1 : 2);
}

static uint64_t run_seed(uint64_t seed, bool trace, struct harness_coverage *coverage)
{
    struct harness_options options;
    harness_options_draw(&options, seed);
    options.protocol = running_protocol;
    running_seed = seed;
    struct harness harness;
    harness_init(&harness, &options, coverage);
    harness.trace = trace;
    uint64_t hash = harness_run(&harness);
    harness_fini(&harness);
    return hash;
}

static bool coverage_print(const struct harness_coverage *coverage)
{
    bool whole = true;
#define COVERAGE_PRINT(name)                                                                       \
    printf("%-24s %12llu%s\n", #name, (unsigned long long)coverage->name,                          \
           coverage->name == 0 ? "  NEVER" : "");                                                  \
    whole = whole && coverage->name > 0;
    HARNESS_COVERAGE_LIST(COVERAGE_PRINT)
    if (running_protocol == CONSENSUS_RAFT) {
        HARNESS_COVERAGE_OF_RAFT(COVERAGE_PRINT)
    } else {
        HARNESS_COVERAGE_OF_PAXOS(COVERAGE_PRINT)
    }
#undef COVERAGE_PRINT
    return whole;
}

static uint64_t run_checked(uint64_t seed, const struct arguments *arguments,
                            struct harness_coverage *coverage)
{
    uint64_t hash = run_seed(seed, arguments->trace, coverage);
    if (arguments->twice && run_seed(seed, false, coverage) != hash) {
        fprintf(stderr, "seed %llu: the second run differs from the first\n",
                (unsigned long long)seed);
        exit(1);
    }
    return hash;
}

static void run_file(const struct arguments *arguments, struct harness_coverage *coverage)
{
    FILE *file = fopen(arguments->replay, "r");
    if (file == NULL) {
        perror(arguments->replay);
        exit(2);
    }
    char line[256];
    while (fgets(line, sizeof(line), file) != NULL) {
        char *end;
        unsigned long long seed = strtoull(line, &end, 10);
        if (end != line)
            run_checked(seed, arguments, coverage);
    }
    fclose(file);
}

static struct arguments parse(int argc, char **argv)
{
    struct arguments arguments = {.first = 1, .last = 100};
    for (int i = 1; i < argc; i++) {
        const char *value = i + 1 < argc ? argv[i + 1] : "";
        char *end = NULL;
        if (strcmp(argv[i], "--trace") == 0) {
            arguments.trace = true;
        } else if (strcmp(argv[i], "--twice") == 0) {
            arguments.twice = true;
        } else if (strcmp(argv[i], "--consensus") == 0 &&
                   consensus_protocol_parse(value, &arguments.protocol) == TORC_OK) {
            i++;
        } else if (strcmp(argv[i], "--replay") == 0) {
            arguments.replay = argv[++i];
        } else if (strcmp(argv[i], "--seed") == 0) {
            arguments.first = arguments.last = strtoull(value, &end, 0);
            arguments.one = true;
            i++;
        } else if (strcmp(argv[i], "--seeds") == 0) {
            arguments.first = strtoull(value, &end, 0);
            arguments.last = strncmp(end, "..", 2) == 0 ? strtoull(end + 2, &end, 0) : 0;
            i++;
        } else {
            fprintf(stderr,
                    "usage: %s [--consensus paxos|raft] [--seed N | --seeds A..B | --replay FILE] "
                    "[--trace] [--twice]\n",
                    argv[0]);
            exit(2);
        }
    }
    return arguments;
}

int main(int argc, char **argv)
{
    struct arguments arguments = parse(argc, argv);
    struct harness_coverage coverage = {0};
    running_protocol = arguments.protocol;
    signal(SIGABRT, on_abort);
    if (arguments.replay != NULL) {
        run_file(&arguments, &coverage);
        return 0;
    }
    if (arguments.one) {
        /* Print the options first, so that a crash cannot hide them. */
        struct harness_options options;
        harness_options_draw(&options, arguments.first);
        harness_options_print(&options, stdout);
        fflush(stdout);
    } else {
        printf("seeds %llu..%llu\n", (unsigned long long)arguments.first,
               (unsigned long long)arguments.last);
    }
    uint64_t hash = 0;
    for (uint64_t seed = arguments.first; seed <= arguments.last; seed++)
        hash = hash * 31 + run_checked(seed, &arguments, &coverage);
    bool whole = coverage_print(&coverage);
    printf("hash %016llx\n", (unsigned long long)hash);
    if (arguments.last - arguments.first >= COVERAGE_SEEDS_MIN && !whole) {
        fprintf(stderr, "at least one path was never taken (marked NEVER above)\n");
        return 1;
    }
    return 0;
}
