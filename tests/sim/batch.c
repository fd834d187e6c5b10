#include "tests/sim/batch.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "tests/sim/failures.h"
#include "tests/sim/known.h"

enum {
    BATCH_TEXT_SIZE = 4096,
    BATCH_LINES_MAX = 4096,
    BATCH_RUN_SECONDS_MAX = 300, /* A run of a batch that takes longer counts as endless. */
    BATCH_STACK_SIZE = 64 * 1024,
    /* The exit status of programs that Ctrl-C ends, as shells report it. */
    BATCH_INTERRUPTED = 130,
};

/* ---- One run ---- */

static struct sim *running; /* The run that an assertion or signal interrupts. */

/* Reports an assertion or a crash like any other failure. */
static void on_signal(int number)
{
    signal(number, SIG_DFL);
    if (running != NULL && number == SIGPROF)
        sim_fail(running, "time", "the run takes more than %d s of CPU time",
                 BATCH_RUN_SECONDS_MAX);
    if (running != NULL)
        sim_fail(running, "assertion", "%s",
                 number == SIGABRT ? "see above" : "an invalid memory access");
    raise(number);
}

/* A run waits for nothing, so an endless one uses CPU time. A limit of real time would also fail the runs
 * of a batch that is paused, or has a low priority. 0 seconds: no limit. */
static void limit_cpu_time(int seconds)
{
    const struct itimerval limit = {.it_value.tv_sec = seconds};
    TORC_ASSERT(setitimer(ITIMER_PROF, &limit, NULL) == 0);
}

/* Signals get a stack of their own, since the normal one may be what overflowed. */
static void catch_signals(void)
{
    static uint8_t stack[BATCH_STACK_SIZE];
    const stack_t apart = {.ss_sp = stack, .ss_size = sizeof(stack)};
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_ONSTACK};
    TORC_ASSERT(sigaltstack(&apart, NULL) == 0);
    sigaction(SIGABRT, &action, NULL);
    sigaction(SIGSEGV, &action, NULL);
    sigaction(SIGBUS, &action, NULL);
}

/* A run with few faults proves little. The drawing of options has to prevent that. */
static void check_enough(struct sim *sim)
{
    if (sim_kinds(sim) < SIM_KINDS_MIN)
        sim_miss(sim, "coverage", "only %u kinds of fault happened", sim_kinds(sim));
    if (!sim->leader_changed)
        sim_miss(sim, "coverage", "no leader changed");
}

static void conclude_misses(const struct sim *sim)
{
    unsigned long long seed = sim->options.seed;
    if (sim->has_missed_known)
        printf("KNOWN: seed %llu: %s fails, as listed\n", seed, sim->known_checker);
    else if (sim->known_checker != NULL)
        printf("STALE: seed %llu passes %s: remove it from tests/sim/known_failures.txt\n", seed,
               sim->known_checker);
    if (!sim->has_missed)
        return;
    fprintf(stderr, "the run has ended; apart from efficiency, all other checkers have passed\n");
    exit(1);
}

uint64_t sim_batch_run(const struct sim_arguments *arguments, uint64_t seed,
                       struct sim_tally *tally)
{
    struct sim_options options;
    sim_options_draw(&options, seed);
    sim_narrowing_apply(&arguments->narrowing, &options);
    if (arguments->one) {
        sim_options_print(&options, stdout);
        fflush(stdout);
    }
    catch_signals();
    static struct sim sim;
    uint64_t answered = tally->coverage.answered;
    running = &sim;
    sim_init(&sim, &options, &tally->coverage, tally->figures);
    if (options.narrowing.schedule != 0) /* Only now, since sim_init draws the mix of jobs. */
        sim.prng = base_prng_seeded(seed ^ (uint64_t)options.narrowing.schedule << 32);
    sim.is_alone = arguments->one;
    sim.trace = arguments->trace;
    sim.commit = arguments->commit;
    sim.sought_checkers = arguments->sought_checkers;
    sim.keeps_going = arguments->keep_going;
    sim.known_checker = sim_known_checker(&arguments->narrowing, seed);
    uint64_t hash = sim_run(&sim);
    if (!sim_narrowing_any(&arguments->narrowing))
        check_enough(&sim);
    conclude_misses(&sim);
    sim_tally_run(tally, sim.now_us, tally->coverage.answered - answered);
    sim_fini(&sim);
    running = NULL;
    return hash;
}

static void run_checked(const struct sim_arguments *arguments, uint64_t seed,
                        struct sim_tally *tally)
{
    uint64_t hash = sim_batch_run(arguments, seed, tally);
    if (arguments->twice && sim_batch_run(arguments, seed, tally) != hash) {
        fprintf(stderr, "FAILED: seed %llu: determinism: two runs differ\n",
                (unsigned long long)seed);
        exit(1);
    }
    if (arguments->one)
        printf("seed=%llu hash=%016llx\n", (unsigned long long)seed, (unsigned long long)hash);
}

/* ---- Several runs at once. All seeds before a failed one were taken as well ---- */

struct worker {
    pid_t pid;
    int status;   /* Its exit status, as wait() gives it. */
    FILE *errors; /* Standard error. */
    uint64_t seed;
    struct sim_tally tally;
};

struct shared {
    atomic_uint_least64_t next;
    /* The first seed that must not be run: behind the last one, or a failed one. */
    atomic_uint_least64_t end;
    uint64_t deadline_us;
    struct worker workers[SIM_JOBS_MAX];
};

static uint64_t now_us(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

[[noreturn]] static void work(const struct sim_arguments *arguments, struct shared *shared,
                              struct worker *worker)
{
    dup2(fileno(worker->errors), STDERR_FILENO);
    signal(SIGINT, SIG_IGN);          /* Ctrl-C is for the waiting process. */
    prctl(PR_SET_PDEATHSIG, SIGTERM); /* End when that process ends. */
    signal(SIGPROF, on_signal);
    for (;;) {
        if (now_us(CLOCK_MONOTONIC) >= shared->deadline_us)
            break;
        uint64_t seed = atomic_fetch_add(&shared->next, 1);
        if (seed >= atomic_load(&shared->end)) {
            atomic_fetch_sub(&shared->next, 1);
            break;
        }
        worker->seed = seed;
        limit_cpu_time(BATCH_RUN_SECONDS_MAX);
        run_checked(arguments, seed, &worker->tally);
    }
    limit_cpu_time(0);
    worker->tally.cpu_us += now_us(CLOCK_PROCESS_CPUTIME_ID);
    fflush(stdout);
    _exit(0);
}

static void show(FILE *errors)
{
    char line[BATCH_TEXT_SIZE];
    rewind(errors);
    while (fgets(line, sizeof(line), errors) != NULL)
        fputs(line, stderr);
}

/* A process that was killed could not report its seed itself. */
static void show_failure(const struct sim_arguments *arguments, const struct worker *failed)
{
    show(failed->errors);
    if (!WIFSIGNALED(failed->status))
        return;
    fprintf(stderr,
            "FAILED: seed %llu: its process ended by signal %d (%s)\ncommit %s; replay: "
            "./dev sim --seed %llu",
            (unsigned long long)failed->seed, WTERMSIG(failed->status),
            strsignal(WTERMSIG(failed->status)), arguments->commit,
            (unsigned long long)failed->seed);
    sim_narrowing_print(&arguments->narrowing, stderr);
    fprintf(stderr, " --trace\n");
}

static struct shared *share(void)
{
    void *memory = mmap(NULL, sizeof(struct shared), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TORC_ASSERT(memory != MAP_FAILED);
    return memory;
}

static void start(const struct sim_arguments *arguments, struct shared *shared,
                  struct worker *worker)
{
    worker->errors = tmpfile();
    TORC_ASSERT(worker->errors != NULL);
    fflush(stdout);
    pid_t pid = fork();
    TORC_ASSERT(pid >= 0);
    if (pid == 0)
        work(arguments, shared, worker);
    worker->pid = pid;
}

static struct worker *wait_one(struct shared *shared)
{
    int status;
    pid_t pid = wait(&status);
    TORC_ASSERT(pid > 0);
    struct worker *worker = shared->workers;
    while (worker->pid != pid)
        worker++;
    worker->status = status;
    return worker;
}

/* Waits for all workers. Returns the failed one with the lowest seed, or NULL. With --keep-going, a
 * new process takes the place of each failed one. */
static struct worker *wait_all(const struct sim_arguments *arguments, struct shared *shared,
                               struct sim_failures *failures)
{
    struct worker *failed = NULL;
    for (uint32_t left = arguments->jobs; left > 0;) {
        struct worker *worker = wait_one(shared);
        if (WIFEXITED(worker->status) && WEXITSTATUS(worker->status) == 0) {
            left--;
        } else if (arguments->keep_going) {
            sim_failures_add(failures, worker->seed,
                             WIFSIGNALED(worker->status) ? NULL : worker->errors, stderr);
            fclose(worker->errors);
            start(arguments, shared, worker);
        } else {
            if (failed == NULL || worker->seed < failed->seed)
                failed = worker;
            atomic_store(&shared->end, failed->seed);
            left--;
        }
    }
    return failed;
}

/* Ctrl-C lets the runs under way finish, and then ends the batch. */
static struct shared *interruptible;
static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
    atomic_store(&interruptible->end, 0);
}

static void catch_interrupts(struct shared *shared)
{
    struct sigaction action = {.sa_handler = on_interrupt};
    action.sa_flags = SA_RESTART | (int)SA_RESETHAND; /* A second Ctrl-C ends the batch at once. */
    interruptible = shared;
    sigaction(SIGINT, &action, NULL);
}

/* Returns false if a seed failed; its report was printed. */
static bool run_all(const struct sim_arguments *arguments, struct sim_tally *ret_tally,
                    struct sim_failures *failures)
{
    struct shared *shared = share();
    uint64_t began_us = now_us(CLOCK_MONOTONIC);
    shared->deadline_us =
        arguments->minutes == 0 ? BASE_NEVER : began_us + arguments->minutes * UINT64_C(60000000);
    atomic_store(&shared->next, arguments->first);
    atomic_store(&shared->end, arguments->last + 1);
    for (uint32_t i = 0; i < arguments->jobs; i++)
        start(arguments, shared, &shared->workers[i]);
    catch_interrupts(shared);
    struct worker *failed = wait_all(arguments, shared, failures);
    if (failed != NULL)
        show_failure(arguments, failed);
    for (uint32_t i = 0; i < arguments->jobs; i++) {
        sim_tally_add(ret_tally, &shared->workers[i].tally);
        fclose(shared->workers[i].errors);
    }
    ret_tally->wall_us = now_us(CLOCK_MONOTONIC) - began_us;
    ret_tally->failed = failures->count;
    signal(SIGINT, SIG_DFL);
    munmap(shared, sizeof(*shared));
    return failed == NULL;
}

static int report(const struct sim_arguments *arguments, const struct sim_tally *tally)
{
    FILE *file = fopen(arguments->report, "a");
    if (file != NULL)
        sim_tally_write(tally, arguments->commit, arguments->first, file);
    if (file == NULL || fclose(file) != 0) {
        fprintf(stderr,
                "sim: --report %s: %s; its line is printed instead: append it to that file\n",
                arguments->report, strerror(errno));
        sim_tally_write(tally, arguments->commit, arguments->first, stdout);
        return 1;
    }
    return 0;
}

/* Finds out before hours of work that the report cannot be written. */
static bool may_report(const struct sim_arguments *arguments)
{
    if (arguments->report == NULL)
        return true;
    FILE *file = fopen(arguments->report, "a");
    if (file != NULL && fclose(file) == 0)
        return true;
    fprintf(stderr, "sim: --report %s: %s\n", arguments->report, strerror(errno));
    return false;
}

static void print_outcome(const struct sim_arguments *arguments, const struct sim_tally *tally,
                          const struct sim_failures *failures)
{
    uint64_t seeds = tally->seeds + tally->failed;
    if (seeds == 0)
        return;
    sim_tally_print(tally, stdout);
    sim_failures_print(failures, stdout);
    printf("seeds %llu..%llu ", (unsigned long long)arguments->first,
           (unsigned long long)(arguments->first + seeds - 1));
    if (tally->failed == 0)
        printf("passed\n");
    else
        printf("ran, and %llu failed: %u of safety, %u of liveness, %u of efficiency\n",
               (unsigned long long)tally->failed, failures->by_class[FAILURE_SAFETY],
               failures->by_class[FAILURE_LIVENESS], failures->by_class[FAILURE_EFFICIENCY]);
}

/* Prints the results. Returns the exit status. */
static int conclude(const struct sim_arguments *arguments, const struct sim_tally *tally,
                    const struct sim_failures *failures)
{
    print_outcome(arguments, tally, failures);
    int status = arguments->report == NULL || tally->seeds == 0 ? 0 : report(arguments, tally);
    if (interrupted != 0) {
        fprintf(stderr, "sim: interrupted after %llu seeds\n", (unsigned long long)tally->seeds);
        return BATCH_INTERRUPTED;
    }
    char missing[BATCH_TEXT_SIZE];
    struct sim_narrowing others = arguments->narrowing;
    /* The table has rows for such batches. */
    others.recover = others.collections = others.long_transactions = others.caches = false;
    others.history = others.orders = others.old_logs = others.messages = others.lost_disks = false;
    if (!sim_narrowing_any(&others) && sim_tally_missing(tally, missing, sizeof(missing)) > 0) {
        fprintf(stderr, "FAILED: never happened in %llu seeds:%s\n",
                (unsigned long long)tally->seeds, missing);
        return 1;
    }
    return tally->failed > 0 ? 1 : status;
}

int sim_batch_main(const struct sim_arguments *arguments)
{
    static struct sim_tally tally;
    static struct sim_failures failures;
    if (arguments->one) {
        run_checked(arguments, arguments->first, &tally);
        return 0;
    }
    tally.consensus = arguments->narrowing.consensus;
    if (!may_report(arguments))
        return 2;
    if (!run_all(arguments, &tally, &failures))
        return 1;
    return conclude(arguments, &tally, &failures);
}

/* Options behind a seed replace the protocols, the scenario and the sizes of the command line. */
static void replay_seed(struct sim_arguments arguments, uint64_t seed, char *options,
                        struct sim_tally *tally)
{
    if (strncmp(options, " --", strlen(" --")) == 0)
        arguments.narrowing = sim_arguments_read_line(options).narrowing;
    run_checked(&arguments, seed, tally);
}

int sim_batch_replay(const struct sim_arguments *arguments)
{
    FILE *file = fopen(arguments->replay, "r");
    if (file == NULL) {
        fprintf(stderr, "sim: --replay %s: %s\n", arguments->replay, strerror(errno));
        return 2;
    }
    static struct sim_tally tally;
    char line[BATCH_TEXT_SIZE];
    while (fgets(line, sizeof(line), file) != NULL) {
        char *end;
        uint64_t seed = strtoull(line, &end, 0);
        if (end != line)
            replay_seed(*arguments, seed, end, &tally);
    }
    fclose(file);
    if (tally.seeds == 0)
        fprintf(stderr, "sim: --replay %s: no line of it begins with a seed\n", arguments->replay);
    return tally.seeds == 0 ? 2 : 0;
}

/* ---- --sum ---- */

struct range {
    uint64_t first, end;
};

/* Returns why a line does not fit to those before it, or NULL. */
static const char *line_flaw(const struct sim_tally_line *line, const char *commit,
                             uint64_t consensus, const struct range *ranges, size_t count)
{
    if (line->tally.consensus != consensus)
        return "its --consensus is not that of the first line";
    if (strcmp(line->commit, commit) != 0)
        return "its commit is not that of the first line";
    for (size_t i = 0; i < count; i++) {
        if (line->first < ranges[i].end &&
            ranges[i].first < line->first + line->tally.seeds + line->tally.failed)
            return "its seeds were in an earlier line";
    }
    return count == BATCH_LINES_MAX ? "there are too many lines" : NULL;
}

static int by_first(const void *one, const void *other)
{
    const struct range *a = one, *b = other;
    return (a->first > b->first) - (a->first < b->first);
}

/* Returns why the lines do not make one complete batch, or NULL. They must cover an unbroken range
 * of seeds of one commit, without a failure, and every necessary path must have happened. */
static const char *sum_flaw(struct range *ranges, size_t count, const char *commit,
                            const struct sim_tally *sum)
{
    static char text[BATCH_TEXT_SIZE];
    char missing[BATCH_TEXT_SIZE / 2];
    if (count == 0)
        return "it has no line of a report";
    if (strcmp(commit, "unknown") == 0)
        return "its commit is not known: use ./dev sim, which names it";
    qsort(ranges, count, sizeof(*ranges), by_first);
    for (size_t i = 1; i < count; i++) {
        if (ranges[i].first == ranges[i - 1].end)
            continue;
        snprintf(text, sizeof(text),
                 "seeds %llu..%llu are in no line: a piece failed, or is missing",
                 (unsigned long long)ranges[i - 1].end, (unsigned long long)ranges[i].first - 1);
        return text;
    }
    if (sum->failed > 0) {
        snprintf(text, sizeof(text), "%llu seeds failed", (unsigned long long)sum->failed);
        return text;
    }
    if (sim_tally_missing(sum, missing, sizeof(missing)) == 0)
        return NULL;
    snprintf(text, sizeof(text), "never happened:%s", missing);
    return text;
}

int sim_batch_sum(const char *name)
{
    static struct range ranges[BATCH_LINES_MAX];
    static struct sim_tally_line line;
    static struct sim_tally sum;
    char commit[sizeof(line.commit)] = "", *text = NULL;
    size_t count = 0, size = 0;
    FILE *file = fopen(name, "r");
    if (file == NULL) {
        fprintf(stderr, "sim: --sum %s: %s\n", name, strerror(errno));
        return 2;
    }
    while (getline(&text, &size, file) > 0) {
        bool read = sim_tally_read(text, &line);
        if (count == 0) {
            memcpy(commit, line.commit, sizeof(commit));
            sum.consensus = line.tally.consensus;
        }
        const char *flaw = read ? line_flaw(&line, commit, sum.consensus, ranges, count)
                                : "it is not a line of a report";
        if (flaw != NULL) {
            fprintf(stderr, "sim: --sum %s:%zu: %s\n", name, count + 1, flaw);
            return 2;
        }
        ranges[count++] =
            (struct range){line.first, line.first + line.tally.seeds + line.tally.failed};
        sim_tally_add(&sum, &line.tally);
    }
    free(text);
    fclose(file);
    if (count > 0)
        sim_tally_print(&sum, stdout);
    const char *flaw = sum_flaw(ranges, count, commit, &sum);
    if (flaw != NULL) {
        fprintf(stderr, "sim: --sum %s: %s\n", name, flaw);
        return 1;
    }
    printf("commit %s, seeds %llu..%llu in %zu pieces, %.1f minutes\n", commit,
           (unsigned long long)ranges[0].first, (unsigned long long)ranges[count - 1].end - 1,
           count, (double)sum.wall_us / 6e7);
    return 0;
}
