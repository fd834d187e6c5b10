#include "tests/sim/mutants.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "paxos/mutant.h"
#include "tests/sim/batch.h"

enum {
    MUTANTS_SEEDS_MAX = 4000,
    MUTANTS_TEXT_SIZE = 160,
    MUTANTS_CHECKER_SIZE = 32,
    MUTANTS_RUN_SECONDS_MAX = 60, /* A run that takes longer is ended, and proves nothing. */
};

/* ---- The list ---- */

struct mutant {
    const char *name;
    int other, consensus;  /* enum torc_mutant, or enum paxos_mutant. The other one is 0. */
    enum sim_consensus in; /* The protocol that has the bug. SIM_MIXED: both. */
    bool of_changes;       /* It shows only when members change or snapshots are installed. */
};

#define ABOVE(name, text)         {#name, TORC_MUTANT_##name, 0, SIM_MIXED, false},
#define BOTH(name, text)          {#name, 0, PAXOS_MUTANT_##name, SIM_MIXED, false},
#define BOTH_CHANGES(name, text)  {#name, 0, PAXOS_MUTANT_##name, SIM_MIXED, true},
#define PAXOS(name, text)         {#name, 0, PAXOS_MUTANT_##name, SIM_PAXOS, false},
#define PAXOS_CHANGES(name, text) {#name, 0, PAXOS_MUTANT_##name, SIM_PAXOS, true},
#define RAFT(name, text)          {#name, 0, PAXOS_MUTANT_##name, SIM_RAFT, false},
#define RAFT_CHANGES(name, text)  {#name, 0, PAXOS_MUTANT_##name, SIM_RAFT, true},
/* clang-format off */
static const struct mutant mutants[] = {
    {"NONE", 0, 0, SIM_MIXED, false},
    TORC_MUTANT_LIST(ABOVE)
    MUTANTS_OF_BOTH(BOTH) MUTANTS_OF_CHANGES(BOTH_CHANGES)
    MUTANTS_OF_MULTIPAXOS(PAXOS) MUTANTS_OF_MULTIPAXOS_CHANGES(PAXOS_CHANGES)
    MUTANTS_OF_RAFT(RAFT) MUTANTS_OF_RAFT_CHANGES(RAFT_CHANGES)
};
/* clang-format on */
enum { MUTANT_COUNT = sizeof(mutants) / sizeof(mutants[0]) };

static_assert(MUTANT_COUNT == TORC_MUTANT_COUNT + PAXOS_MUTANT_COUNT - 1, "all lists are here");

/* Which checkers may notice a bug, and a seed at which one of them once did. */
struct known_bug {
    const char *name, *checkers;
    uint64_t seed; /* 0: CI does not search for the bug. */
};

static const struct known_bug known[] = {
#include "tests/sim/mutants.inc"
};

static const struct known_bug known_in_raft[] = {
#include "tests/sim/mutants_raft.inc"
};

/* All checkers but `setup`, which reports mistakes of the simulator itself. */
static const char all_checkers[] =
    "absent agreement amnesiac answers assertion ballots bandwidth birth bounds chosen clock codec "
    "confirm copies counters "
    "coverage credit deadline delivery durable effects expiry handover idle lease library "
    "linearizability liveness log map members order own ownership promises reads recovery resp "
    "orders room routes scan snapshots pieces spread sums survival trimming words work "
    "points pages queues trees types wakes stages backup walks cursors bulk staleness tracking "
    "goodput rebound unknown debt reader deleter copy outcomes "
    "served prompt flapping verdict readiness kept repaired pubsub "
    "bank expiring flushes hot indexes journal listing model progress ranges recover serial skew "
    "rounds swaps watch fields removal levels migrations";

static const struct known_bug *find(const struct known_bug *bugs, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(bugs[i].name, name) == 0)
            return &bugs[i];
    }
    return NULL;
}

#define FIND(bugs, name) find(bugs, sizeof(bugs) / sizeof((bugs)[0]), name)

/* Returns what is known of a bug under the chosen protocol. A bug in no list has no checkers. */
static struct known_bug known_of(const struct sim_mutants *options, const char *name)
{
    const struct known_bug *row = FIND(known, name), *in_raft = FIND(known_in_raft, name);
    struct known_bug bug = row != NULL ? *row : (struct known_bug){name, "", 0};
    if (options->consensus == SIM_PAXOS)
        return bug;
    bug.seed = in_raft == NULL ? 0 : in_raft->seed;
    if (in_raft != NULL && (in_raft->checkers == NULL || in_raft->checkers[0] != '\0'))
        bug.checkers = in_raft->checkers;
    return bug;
}

/* Returns true if the list of words has this checker. */
static bool is_named(const char *words, const char *checker)
{
    size_t size = strlen(checker);
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        size_t word = strcspn(at, " ");
        if (word == size && strncmp(at, checker, size) == 0)
            return true;
        at += word;
    }
    return false;
}

/* Returns true if a word of the command line, NAME or NAME=CHECKERS, is about this bug. */
static bool names_bug(const char *word, const char *name)
{
    size_t size = strlen(name);
    return strncmp(word, name, size) == 0 && (word[size] == '\0' || word[size] == '=');
}

/* Returns the checkers that count for a bug: those of the command line, or else those of
 * mutants.inc. */
static const char *checkers_of(const struct sim_mutants *options, const char *name)
{
    for (uint32_t i = 0; i < options->name_count; i++) {
        const char *given = strchr(options->names[i], '=');
        if (given != NULL && names_bug(options->names[i], name))
            return given + 1;
    }
    const char *checkers = known_of(options, name).checkers;
    return checkers == NULL ? "" : checkers;
}

/* ---- One bug, tried by a process of its own. The result is in shared memory ---- */

struct verdict {
    bool done, caught;
    uint64_t at, end; /* The next place in the order of seeds (seed_at), and the end. */
    uint64_t seed;    /* The last one that ran. */
    uint64_t runs;
    uint32_t others; /* Failures by checkers that do not count. */
    double seconds;
    char checker[MUTANTS_CHECKER_SIZE], text[MUTANTS_TEXT_SIZE];
    uint64_t
        /* The hash of each run that passed. 0: it failed, or there was none. */
        hashes[MUTANTS_SEEDS_MAX + 1];
};

static void *share(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TORC_ASSERT(memory != MAP_FAILED);
    return memory;
}

/* These bugs show only in runs with --zones. */
static bool is_of_zones(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_HOSTS_UNCOUNTED &&
           mutant->other <= TORC_MUTANT_HEIR_TAKES_ALL;
}

/* These show only in runs with --recover. */
static bool is_of_recovery(const struct mutant *mutant)
{
    return (mutant->other >= TORC_MUTANT_RECOVER_NOTE_FORGOTTEN &&
            mutant->other <= TORC_MUTANT_RECOVER_TABLES_DIFFER) ||
           mutant->other == TORC_MUTANT_HISTORY_NO_GAP_AFTER_RECOVER;
}

/* These are sought in runs with --collections and --long. */
static bool is_of_long(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_STAGE_COMMIT_UNCHECKED &&
           mutant->other <= TORC_MUTANT_NULL_AMID_POP;
}

/* These show only in runs with --collections. FETCH_MISSES_WRITE needs their many reads from the disk, and
 * HISTORY_OVERFLOW_IGNORED their many writes. */
static bool is_of_collections(const struct mutant *mutant)
{
    return mutant->other == TORC_MUTANT_FETCH_MISSES_WRITE ||
           mutant->other == TORC_MUTANT_HISTORY_OVERFLOW_IGNORED || is_of_long(mutant) ||
           strncmp(mutant->name, "FIELD_", strlen("FIELD_")) == 0 ||
           (mutant->other >= TORC_MUTANT_CUT_MAKES_NO_GARBAGE &&
            mutant->other <= TORC_MUTANT_LISTEN_IGNORES_VERSION);
}

static bool is_of_caches(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_REPORT_GAP_IGNORED &&
           mutant->other <= TORC_MUTANT_SCRIPT_TRACKS_LATE;
}

static bool is_of_messages(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_TICKET_NOT_AWAITED &&
           mutant->other <= TORC_MUTANT_EXPIRY_LEFT_TO_SUCCESSOR;
}

static bool is_of_bandwidth(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_QUEUED_ENTRY_REPEATED &&
           mutant->other <= TORC_MUTANT_QUEUED_CHUNK_REPEATED;
}

static bool is_of_confirm(const struct mutant *mutant)
{
    return strncmp(mutant->name, "CONFIRM_", strlen("CONFIRM_")) == 0;
}

static bool is_of_rounds(const struct mutant *mutant)
{
    return strncmp(mutant->name, "ROUND_", strlen("ROUND_")) == 0;
}

static bool is_of_overload(const struct mutant *mutant)
{
    return strncmp(mutant->name, "OVERLOAD_", strlen("OVERLOAD_")) == 0;
}

static bool is_of_partial(const struct mutant *mutant)
{
    return strncmp(mutant->name, "PARTIAL_", strlen("PARTIAL_")) == 0;
}

static bool is_of_orders(const struct mutant *mutant)
{
    return mutant->other >= TORC_MUTANT_ORDER_CANCEL_KEEPS_SHARDS &&
           mutant->other <= TORC_MUTANT_ORDER_IGNORES_DEAD;
}

static bool is_of_old_logs(const struct mutant *mutant)
{
    return strncmp(mutant->name, "OLD_LOGS_", strlen("OLD_LOGS_")) == 0;
}

static bool is_of_history(const struct mutant *mutant)
{
    return strncmp(mutant->name, "HISTORY_", strlen("HISTORY_")) == 0;
}

/* Returns true if a seed belongs to the first half of the search. For bugs of repairs and of moves these
 * are the runs that have them, and for bugs of transactions those with several groups.
 * For other bugs they are the runs with neither, which change less often. */
static bool is_tried_first(const struct mutant *mutant, uint64_t seed)
{
    struct sim_options options;
    sim_options_draw(&options, seed);
    bool moves = (options.faults >> SIM_FAULT_moves & 1) != 0;
    bool repairs = (options.faults >> SIM_FAULT_repairs & 1) != 0;
    const struct known_bug *bug = FIND(known, mutant->name);
    if (is_of_bandwidth(mutant))
        return seed % 2 == 0; /* The calm runs. */
    if (is_of_zones(mutant) || is_of_recovery(mutant) || is_of_collections(mutant) ||
        is_of_caches(mutant) || is_of_confirm(mutant) || is_of_history(mutant) ||
        is_of_overload(mutant) || is_of_partial(mutant) || is_of_orders(mutant) ||
        is_of_rounds(mutant) || is_of_old_logs(mutant) || is_of_messages(mutant))
        return true;
    if (mutant->other >= TORC_MUTANT_SWAP_NOT_MOVED &&
        mutant->other <= TORC_MUTANT_DATABASE_IGNORED)
        return mutant->other == TORC_MUTANT_SWAP_NOT_MOVED ? moves : options.groups > 1;
    if (mutant->of_changes || (bug != NULL && bug >= FIND(known, FIRST_OF_REPAIRS)))
        return repairs;
    return strncmp(mutant->name, "MOVE_", strlen("MOVE_")) == 0 ? moves : !moves && !repairs;
}

/* The order of the search: first the seeds that is_for chooses, then the others, then all again.
 * Returns 0 if there is no seed at this place. */
static uint64_t seed_at(const struct mutant *mutant, uint64_t at, uint64_t seeds)
{
    uint64_t seed = at % seeds + 1;
    bool first = at / seeds % 2 == 0;
    return is_tried_first(mutant, seed) == first ? seed : 0;
}

/* Returns the place where the search begins: at the known seed, or else at the first one. */
static uint64_t search_start(const struct mutant *mutant, uint64_t seed, uint64_t seeds)
{
    if (seed == 0 || seed > seeds)
        return 0;
    return is_tried_first(mutant, seed) ? seed - 1 : seeds + seed - 1;
}

/* Runs seeds until one fails. A failure ends the process. */
[[noreturn]] static void run_seeds(const struct mutant *mutant, struct verdict *verdict,
                                   const struct sim_mutants *options, FILE *errors)
{
    static struct sim_tally tally;
    /* One bug of overload or of partial failures breaks several bounds, and the first would hide the others. */
    const char *sought =
        is_of_overload(mutant) || is_of_partial(mutant) ? checkers_of(options, mutant->name) : NULL;
    uint32_t seconds = is_of_partial(mutant) ? 20 : 0; /* As in //tests/sim:partial_test. */
    const struct sim_arguments arguments = {.commit = "a mutant",
                                            .sought_checkers = sought,
                                            .narrowing.consensus = options->consensus,
                                            .narrowing.zones = is_of_zones(mutant),
                                            .narrowing.recover = is_of_recovery(mutant),
                                            .narrowing.collections = is_of_collections(mutant),
                                            .narrowing.caches = is_of_caches(mutant),
                                            .narrowing.messages = is_of_messages(mutant),
                                            .narrowing.rounds = is_of_rounds(mutant),
                                            .narrowing.confirm = is_of_confirm(mutant),
                                            .narrowing.history = is_of_history(mutant),
                                            .narrowing.overload = is_of_overload(mutant),
                                            .narrowing.partial = is_of_partial(mutant),
                                            .narrowing.orders = is_of_orders(mutant),
                                            .narrowing.old_logs = is_of_old_logs(mutant),
                                            .narrowing.seconds = seconds,
                                            .narrowing.bandwidth = is_of_bandwidth(mutant),
                                            .narrowing.long_transactions = is_of_long(mutant)};
    dup2(fileno(errors), STDERR_FILENO);
    torc_mutant = (enum torc_mutant)mutant->other;
    paxos_mutant = (enum paxos_mutant)mutant->consensus;
    while (verdict->at < verdict->end && verdict->runs < options->runs_max) {
        uint64_t seed = seed_at(mutant, verdict->at++, options->seeds);
        if (seed == 0)
            continue;
        verdict->seed = seed;
        verdict->runs++;
        alarm(MUTANTS_RUN_SECONDS_MAX);
        verdict->hashes[seed] = sim_batch_run(&arguments, seed, &tally);
    }
    _exit(0);
}

/* Reads which checker failed, and its sentence. Returns false if the process printed no failure. */
static bool read_failure(FILE *errors, struct verdict *verdict)
{
    char line[512];
    rewind(errors);
    while (fgets(line, sizeof(line), errors) != NULL) {
        int at = 0;
        if (sscanf(line, "FAILED: seed %*u: %31[a-z]: %n", verdict->checker, &at) < 1 || at == 0)
            continue;
        snprintf(verdict->text, sizeof(verdict->text), "%.*s", (int)strcspn(line + at, "\n"),
                 line + at);
        return true;
    }
    return false;
}

/* Runs each seed once, beginning with `first`. 0: any. */
static void run_until_caught(const struct mutant *mutant, const char *checkers, uint64_t first,
                             const struct sim_mutants *options, struct verdict *verdict)
{
    verdict->at = search_start(mutant, first, options->seeds);
    verdict->end = verdict->at + 2 * options->seeds;
    while (verdict->at < verdict->end && verdict->runs < options->runs_max && !verdict->caught) {
        FILE *errors = tmpfile();
        TORC_ASSERT(errors != NULL);
        pid_t child = fork();
        TORC_ASSERT(child >= 0);
        if (child == 0)
            run_seeds(mutant, verdict, options, errors);
        int status;
        TORC_ASSERT(waitpid(child, &status, 0) == child);
        bool failed = !WIFEXITED(status) || WEXITSTATUS(status) != 0;
        verdict->caught =
            failed && read_failure(errors, verdict) && is_named(checkers, verdict->checker);
        verdict->others += failed && !verdict->caught;
        fclose(errors);
    }
}

static double seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

[[noreturn]] static void run_bug(const struct mutant *mutant, const struct sim_mutants *options,
                                 struct verdict *verdict)
{
    double began = seconds();
    uint64_t first = options->known ? known_of(options, mutant->name).seed : 0;
    run_until_caught(mutant, checkers_of(options, mutant->name), first, options, verdict);
    verdict->seconds = seconds() - began;
    verdict->done = true;
    _exit(0);
}

/* ---- All bugs ---- */

/* Returns true if every run did the same as without the bug, to the byte. */
static bool is_equal(const struct verdict *verdict, const struct verdict *sound, uint64_t seeds)
{
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        if (verdict->hashes[seed] != sound->hashes[seed])
            return false;
    }
    return verdict->others == 0;
}

static void print(const struct mutant *mutant, const struct verdict *verdict, const char *word)
{
    printf("%-26s %-8s ", mutant->name, word);
    if (verdict->caught)
        printf("by %-16s seed %4llu, %3llu runs, %5.1f s", verdict->checker,
               (unsigned long long)verdict->seed, (unsigned long long)verdict->runs,
               verdict->seconds);
    else
        printf("%llu runs, %.1f s", (unsigned long long)verdict->runs, verdict->seconds);
    if (verdict->others > 0)
        printf(" (%u by others)", verdict->others);
    printf("%s%.100s\n", verdict->caught ? ": " : "", verdict->caught ? verdict->text : "");
    fflush(stdout);
}

static bool applies(const struct sim_mutants *options, const struct mutant *mutant)
{
    return mutant->in == SIM_MIXED || mutant->in == options->consensus;
}

/* Returns true for a run with Raft of a bug outside of consensus. */
static bool is_variant(const struct sim_mutants *options, const struct mutant *mutant)
{
    return options->consensus == SIM_RAFT && mutant->other != 0;
}

static bool is_wanted(const struct sim_mutants *options, const struct mutant *mutant)
{
    struct known_bug bug = known_of(options, mutant->name);
    if (!applies(options, mutant) || (options->known && bug.seed == 0))
        return false;
    for (uint32_t i = 0; i < options->name_count; i++) {
        if (names_bug(options->names[i], mutant->name))
            return true;
    }
    return options->name_count == 0 && bug.checkers != NULL &&
           !(options->quick && is_variant(options, mutant));
}

/* Returns false if the command line names an unknown bug, or one of the other protocol. */
static bool check_names(const struct sim_mutants *options)
{
    for (uint32_t n = 0; n < options->name_count; n++) {
        uint32_t i = 1;
        while (i < MUTANT_COUNT && !names_bug(options->names[n], mutants[i].name))
            i++;
        if (i == MUTANT_COUNT) {
            fprintf(stderr,
                    "sim: there is no mutant '%s'; lib/base/mutant.h and paxos/mutant.h list "
                    "them\n",
                    options->names[n]);
            return false;
        }
        if (!applies(options, &mutants[i])) {
            fprintf(stderr, "sim: the mutant %s needs --consensus %s\n", mutants[i].name,
                    sim_consensus_name(mutants[i].in));
            return false;
        }
    }
    return true;
}

/* Copies the word that begins at `words`. */
static void copy_word(const char *words, char ret_word[MUTANTS_CHECKER_SIZE])
{
    size_t size = strcspn(words, " ");
    size = size < MUTANTS_CHECKER_SIZE ? size : MUTANTS_CHECKER_SIZE - 1;
    memcpy(ret_word, words, size);
    ret_word[size] = '\0';
}

/* Finds the first word that is no checker. Returns false if there is none. */
static bool find_unknown_checker(const char *words, char ret_word[MUTANTS_CHECKER_SIZE])
{
    for (const char *at = words + strspn(words, " "); *at != '\0'; at += strspn(at, " ")) {
        copy_word(at, ret_word);
        if (!is_named(all_checkers, ret_word))
            return true;
        at += strcspn(at, " ");
    }
    return false;
}

/* Returns false if the command line names an unknown checker. */
static bool check_checkers(const struct sim_mutants *options)
{
    char word[MUTANTS_CHECKER_SIZE] = "";
    for (uint32_t i = 1; i < MUTANT_COUNT; i++) {
        const char *checkers = known_of(options, mutants[i].name).checkers;
        TORC_ASSERT(checkers == NULL || !find_unknown_checker(checkers, word));
    }
    for (uint32_t n = 0; n < options->name_count; n++) {
        const char *given = strchr(options->names[n], '=');
        if (given == NULL)
            continue;
        bool none = given[1 + strspn(given + 1, " ")] == '\0';
        if (!none && !find_unknown_checker(given + 1, word))
            continue;
        fprintf(stderr, "sim: there is no checker '%s'; there are: %s\n", none ? "" : word,
                all_checkers);
        return false;
    }
    return true;
}

static void run_all(const struct sim_mutants *options, struct verdict *verdicts)
{
    uint32_t running = 0, shown = 1;
    for (uint32_t i = 1; i < MUTANT_COUNT; i++) {
        if (!is_wanted(options, &mutants[i]))
            continue;
        if (running == options->jobs && wait(NULL) > 0)
            running--;
        for (; shown < i && (verdicts[shown].done || !is_wanted(options, &mutants[shown]));
             shown++) {
            if (verdicts[shown].caught)
                print(&mutants[shown], &verdicts[shown], "caught");
        }
        fflush(stdout);
        pid_t child = fork();
        TORC_ASSERT(child >= 0);
        if (child == 0)
            run_bug(&mutants[i], options, &verdicts[i]);
        running++;
    }
    while (wait(NULL) > 0)
        continue;
    for (; shown < MUTANT_COUNT; shown++) {
        if (verdicts[shown].caught)
            print(&mutants[shown], &verdicts[shown], "caught");
    }
}

int sim_mutants_main(const struct sim_mutants *options)
{
    if (options->seeds > MUTANTS_SEEDS_MAX || !check_names(options) || !check_checkers(options))
        return 2;
    struct verdict *verdicts = share(MUTANT_COUNT * sizeof(*verdicts));
    run_all(options, verdicts);
    uint32_t caught = 0, wanted = 0;
    for (uint32_t i = 1; i < MUTANT_COUNT; i++) {
        if (!is_wanted(options, &mutants[i]))
            continue;
        wanted++;
        caught += verdicts[i].caught;
        if (verdicts[i].caught)
            continue;
        if (options->known) { /* Runs without the bug would have other seeds. */
            print(&mutants[i], &verdicts[i], "SURVIVES");
            continue;
        }
        if (verdicts[0].runs == 0)
            run_until_caught(&mutants[0], "", 0, options, &verdicts[0]);
        print(&mutants[i], &verdicts[i],
              is_equal(&verdicts[i], &verdicts[0], options->seeds) ? "EQUAL" : "SURVIVES");
    }
    printf("%u of %u caught\n", caught, wanted);
    return wanted > 0 && caught == wanted ? 0 : 1;
}

static void list_in(enum sim_consensus consensus)
{
    const struct sim_mutants quick = {.consensus = consensus, .known = true, .quick = true};
    for (const struct mutant *mutant = mutants + 1; mutant < mutants + MUTANT_COUNT; mutant++) {
        if (!applies(&quick, mutant) || is_variant(&quick, mutant))
            continue;
        uint64_t seed = is_wanted(&quick, mutant) ? known_of(&quick, mutant->name).seed : 0;
        fputs(mutant->name, stdout);
        if (mutant->consensus != 0)
            printf("/%s", sim_consensus_name(consensus));
        printf(" %llu\n", (unsigned long long)seed);
    }
}

void sim_mutants_list(void)
{
    list_in(SIM_PAXOS);
    list_in(SIM_RAFT);
}
