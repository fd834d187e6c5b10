/*
 * mutants_test paxos|raft [NAME...] -- proves that the harness notices every broken rule of
 * paxos/mutant.h that needs no change of members. Each mutant runs in its own process, seed after
 * seed, until a check fails. A mutant that survives the last seed fails this test.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "paxos/mutant.h"
#include "tests/sim/harness/harness.h"

enum { SEEDS_MAX = 20000 };

static const char *const names[] = {"NONE",
#define MUTANT_NAME(name, text) #name,
                                    PAXOS_MUTANT_LIST(MUTANT_NAME)
#undef MUTANT_NAME
};

#define MUTANT_NUMBER(name, text) PAXOS_MUTANT_##name,
static const enum paxos_mutant mutants[CONSENSUS_PROTOCOL_COUNT][PAXOS_MUTANT_COUNT] = {
    [CONSENSUS_PAXOS] = {MUTANTS_OF_BOTH(MUTANT_NUMBER) MUTANTS_OF_MULTIPAXOS(MUTANT_NUMBER)},
    [CONSENSUS_RAFT] = {MUTANTS_OF_BOTH(MUTANT_NUMBER) MUTANTS_OF_RAFT(MUTANT_NUMBER)},
};
#undef MUTANT_NUMBER

static enum consensus_protocol protocol;

/* Runs the seeds. Exits with status 0 only if no seed failed. Writes the index of the current seed
 * to `seeds_fd`. */
[[noreturn]] static void run(enum paxos_mutant mutant, int seeds_fd)
{
    static struct harness_coverage coverage;
    paxos_mutant = mutant;
    for (uint32_t i = 0; i < SEEDS_MAX; i++) {
        struct harness_options options;
        harness_options_draw(&options, i + 1);
        options.protocol = protocol;
        options.same_incarnation = mutant == PAXOS_MUTANT_BALLOT_REUSED;
        if (pwrite(seeds_fd, &i, sizeof(i), 0) != (ssize_t)sizeof(i))
            _exit(0);
        struct harness harness;
        harness_init(&harness, &options, &coverage);
        harness_run(&harness);
        harness_fini(&harness);
    }
    _exit(0);
}

/* Reads the first line of the failure message. It says which check failed. */
static void first_line(FILE *file, char *line, size_t size)
{
    rewind(file);
    if (fgets(line, (int)size, file) == NULL)
        line[0] = '\0';
    line[strcspn(line, "\n")] = '\0';
}

static bool caught(enum paxos_mutant mutant)
{
    FILE *errors = tmpfile();
    FILE *seeds = tmpfile();
    TORC_ASSERT(errors != NULL && seeds != NULL);
    fflush(stdout);
    pid_t child = fork();
    TORC_ASSERT(child >= 0);
    if (child == 0) {
        dup2(fileno(errors), STDERR_FILENO);
        run(mutant, fileno(seeds));
    }
    int status;
    TORC_ASSERT(waitpid(child, &status, 0) == child);
    uint32_t seed = 0;
    if (pread(fileno(seeds), &seed, sizeof(seed), 0) != (ssize_t)sizeof(seed))
        seed = SEEDS_MAX;
    char line[160];
    first_line(errors, line, sizeof(line));
    bool failed = !WIFEXITED(status) || WEXITSTATUS(status) != 0;
    printf("%-26s %s %5u: %s\n", names[mutant], failed ? "seed" : "SURVIVES", seed + 1, line);
    fclose(errors);
    fclose(seeds);
    return failed;
}

int main(int argc, char **argv)
{
    if (argc < 2 || consensus_protocol_parse(argv[1], &protocol) != TORC_OK) {
        fprintf(stderr, "usage: %s paxos|raft [NAME...]\n", argv[0]);
        return 2;
    }
    bool all = true;
    for (const enum paxos_mutant *mutant = mutants[protocol]; *mutant != PAXOS_MUTANT_NONE;
         mutant++) {
        bool wanted = argc < 3;
        for (int i = 2; i < argc; i++)
            wanted |= strcmp(argv[i], names[*mutant]) == 0;
        if (wanted)
            all = caught(*mutant) && all;
    }
    return all ? 0 : 1;
}
