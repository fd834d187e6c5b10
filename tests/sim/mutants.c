#include "tests/sim/mutants.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "paxos/mutant.h"
#include "tests/sim/batch.h"

enum {
    MUTANTS_SEEDS_MAX = 4000,
    MUTANTS_SCHEDULES = 12, /* A search tries so many before it leaves the seed of its row. */
    MUTANTS_TEXT_SIZE = 160,
    MUTANTS_CHECKER_SIZE = 32,
    MUTANTS_RUN_SECONDS_MAX = 60, /* A run that takes more CPU time is ended, and proves nothing. */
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

/* Which runs of the tests search for a bug. */
enum search { NEVER, IN_LONG, IN_ALL };

/* A row of mutants.inc. */
struct known_bug {
    const char *name, *checkers;
    enum search search;
    const char *options;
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
    struct known_bug bug = row != NULL ? *row : (struct known_bug){name, "", NEVER, ""};
    if (options->consensus == SIM_PAXOS)
        return bug;
    bug.search = in_raft == NULL ? NEVER : in_raft->search;
    if (in_raft != NULL && in_raft->options[0] != '\0')
        bug.options = in_raft->options;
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
    uint64_t at;   /* The next place in the order of seeds (seed_at). */
    uint64_t seed; /* The last one that ran. */
    uint32_t schedule;
    uint64_t runs;
    uint32_t others; /* Failures by checkers that do not count. */
    double seconds;
    char checker[MUTANTS_CHECKER_SIZE], text[MUTANTS_TEXT_SIZE];
    uint64_t
        /* The hash of each run that passed. 0: it failed, or there was none. */
        hashes[MUTANTS_SEEDS_MAX];
};

static void *share(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TORC_ASSERT(memory != MAP_FAILED);
    return memory;
}

/* The runs in which a search looks for a bug. */
struct search_plan {
    const struct mutant *mutant;
    const char *checkers; /* Only these count. */
    bool is_planted;      /* False: the same runs without the bug. */
    uint32_t schedules;   /* The search begins with so many runs of the first seed. */
    struct sim_arguments arguments;
    char words[MUTANTS_TEXT_SIZE]; /* `arguments` points into it. */
};

static void plan_search(const struct mutant *mutant, const struct sim_mutants *options,
                        struct search_plan *plan)
{
    *plan = (struct search_plan){
        .mutant = mutant, .checkers = checkers_of(options, mutant->name), .is_planted = true};
    int size =
        snprintf(plan->words, sizeof(plan->words), "--consensus %s %s",
                 sim_consensus_name(options->consensus), known_of(options, mutant->name).options);
    TORC_ASSERT(size < MUTANTS_TEXT_SIZE);
    struct sim_arguments *arguments = &plan->arguments;
    *arguments = sim_arguments_read_line(plan->words);
    plan->schedules = arguments->one ? MUTANTS_SCHEDULES : 0;
    arguments->one = false;
    arguments->commit = "a mutant";
    /* One bug of overload or of partial failures breaks several bounds, and the first would hide the others. */
    if (arguments->narrowing.overload || arguments->narrowing.partial)
        arguments->sought_checkers = plan->checkers;
}

/* Returns true if a seed belongs to the first half of the search. Without options, these are for bugs of repairs and
 * of moves the runs that have them. For other bugs they are the runs with neither, which cost less. */
static bool is_tried_first(const struct search_plan *plan, uint64_t seed)
{
    const struct mutant *mutant = plan->mutant;
    if (plan->arguments.narrowing.bandwidth)
        return seed % 2 == 0; /* The calm runs. */
    if (sim_narrowing_any(&plan->arguments.narrowing))
        return true;
    struct sim_options options;
    sim_options_draw(&options, seed);
    bool moves = (options.faults >> SIM_FAULT_moves & 1) != 0;
    bool repairs = (options.faults >> SIM_FAULT_repairs & 1) != 0;
    const struct known_bug *bug = FIND(known, mutant->name);
    if (mutant->of_changes || (bug != NULL && bug >= FIND(known, FIRST_OF_REPAIRS)))
        return repairs;
    return strncmp(mutant->name, "MOVE_", strlen("MOVE_")) == 0 ? moves : !moves && !repairs;
}

/* The order of the search: first the seeds that is_tried_first chooses, then the others.
 * Returns 0 if there is no seed at this place. */
static uint64_t seed_at(const struct search_plan *plan, uint64_t at, uint64_t seeds)
{
    uint64_t seed = at % seeds + 1;
    return is_tried_first(plan, seed) == (at < seeds) ? seed : 0;
}

static bool has_runs_left(const struct verdict *verdict, const struct sim_mutants *options)
{
    return verdict->at < 2 * options->seeds && verdict->runs < options->runs_max;
}

/* Runs seeds until one fails. A failure ends the process. */
[[noreturn]] static void run_seeds(const struct search_plan *plan, struct verdict *verdict,
                                   const struct sim_mutants *options, FILE *errors)
{
    static struct sim_tally tally;
    struct sim_arguments arguments = plan->arguments;
    dup2(fileno(errors), STDERR_FILENO);
    if (plan->is_planted) {
        torc_mutant = (enum torc_mutant)plan->mutant->other;
        paxos_mutant = (enum paxos_mutant)plan->mutant->consensus;
    }
    while (has_runs_left(verdict, options)) {
        bool is_schedule = verdict->runs < plan->schedules;
        uint64_t seed =
            is_schedule ? arguments.first : seed_at(plan, verdict->at++, options->seeds);
        if (seed == 0)
            continue;
        verdict->seed = seed;
        verdict->schedule = is_schedule ? (uint32_t)verdict->runs : 0;
        arguments.narrowing.schedule = verdict->schedule;
        uint64_t *hash = &verdict->hashes[verdict->runs++];
        setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = MUTANTS_RUN_SECONDS_MAX},
                  NULL);
        *hash = sim_batch_run(&arguments, seed, &tally);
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

static void run_until_caught(const struct search_plan *plan, const struct sim_mutants *options,
                             struct verdict *verdict)
{
    while (has_runs_left(verdict, options) && !verdict->caught) {
        FILE *errors = tmpfile();
        TORC_ASSERT(errors != NULL);
        pid_t child = fork();
        TORC_ASSERT(child >= 0);
        if (child == 0)
            run_seeds(plan, verdict, options, errors);
        int status;
        TORC_ASSERT(waitpid(child, &status, 0) == child);
        bool failed = !WIFEXITED(status) || WEXITSTATUS(status) != 0;
        verdict->caught =
            failed && read_failure(errors, verdict) && is_named(plan->checkers, verdict->checker);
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
    struct search_plan plan;
    plan_search(mutant, options, &plan);
    run_until_caught(&plan, options, verdict);
    verdict->seconds = seconds() - began;
    verdict->done = true;
    _exit(0);
}

/* ---- All bugs ---- */

/* Returns true if every run did the same as without the bug, to the byte. */
static bool is_equal(const struct mutant *mutant, const struct sim_mutants *options,
                     const struct verdict *verdict)
{
    if (verdict->others > 0)
        return false;
    struct search_plan plan;
    plan_search(mutant, options, &plan);
    plan.is_planted = false;
    struct verdict *sound = share(sizeof(*sound));
    run_until_caught(&plan, options, sound);
    bool same = memcmp(verdict->hashes, sound->hashes, sizeof(sound->hashes)) == 0;
    munmap(sound, sizeof(*sound));
    return same;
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
    if (verdict->caught && verdict->schedule > 0)
        printf(", --schedule %u", verdict->schedule);
    if (verdict->others > 0)
        printf(" (%u by others)", verdict->others);
    printf("%s%.100s\n", verdict->caught ? ": " : "", verdict->caught ? verdict->text : "");
    fflush(stdout);
}

static bool applies(const struct sim_mutants *options, const struct mutant *mutant)
{
    return mutant->in == SIM_MIXED || mutant->in == options->consensus;
}

static bool is_wanted(const struct sim_mutants *options, const struct mutant *mutant)
{
    struct known_bug bug = known_of(options, mutant->name);
    enum search least = options->quick ? IN_ALL : options->known ? IN_LONG : NEVER;
    if (!applies(options, mutant) || bug.search < least)
        return false;
    for (uint32_t i = 0; i < options->name_count; i++) {
        if (names_bug(options->names[i], mutant->name))
            return true;
    }
    return options->name_count == 0 && bug.checkers != NULL;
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
    if (options->seeds > MUTANTS_SEEDS_MAX || options->runs_max > MUTANTS_SEEDS_MAX ||
        !check_names(options) || !check_checkers(options))
        return 2;
    struct verdict *verdicts = share(MUTANT_COUNT * sizeof(*verdicts));
    run_all(options, verdicts);
    uint32_t caught = 0, wanted = 0;
    for (uint32_t i = 1; i < MUTANT_COUNT; i++) {
        if (!is_wanted(options, &mutants[i]))
            continue;
        wanted++;
        caught += verdicts[i].caught;
        if (!verdicts[i].caught)
            print(&mutants[i], &verdicts[i],
                  is_equal(&mutants[i], options, &verdicts[i]) ? "EQUAL" : "SURVIVES");
    }
    printf("%u of %u caught\n", caught, wanted);
    return wanted > 0 && caught == wanted ? 0 : 1;
}

static void list_in(enum sim_consensus consensus)
{
    static const char *const words[] = {[NEVER] = "never", [IN_LONG] = "long", [IN_ALL] = "all"};
    const struct sim_mutants options = {.consensus = consensus};
    for (const struct mutant *mutant = mutants + 1; mutant < mutants + MUTANT_COUNT; mutant++) {
        if (!applies(&options, mutant) || (consensus == SIM_RAFT && mutant->consensus == 0))
            continue;
        struct known_bug bug = known_of(&options, mutant->name);
        fputs(mutant->name, stdout);
        if (mutant->consensus != 0)
            printf("/%s", sim_consensus_name(consensus));
        printf("\t%s\t%s\t%s\n", words[bug.search], bug.checkers == NULL ? "" : bug.checkers,
               bug.options);
    }
}

void sim_mutants_list(void)
{
    list_in(SIM_PAXOS);
    list_in(SIM_RAFT);
}
