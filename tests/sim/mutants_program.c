/* mutants_program [OPTIONS] [NAME...] -- the program behind ./dev sim --mutants. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/mutants.h"

static const char usage[] =
    "usage: ./dev sim --mutants [OPTIONS] [NAME[=CHECKERS]...]\n"
    "Plants bugs in the cores, all or those named, and says which checker notices each.\n"
    "  --consensus paxos|raft   the protocol of all groups (paxos)\n"
    "  --jobs J     J bugs at once (1)\n"
    "  --seeds N    tries the first N seeds, at most 4000 (4000)\n"
    "  --runs N     gives up on a bug after N runs (4000)\n"
    "  --known      only the bugs that ./dev test --long searches for\n"
    "  --quick      only those that ./dev test --all searches for\n"
    "  --list       prints each bug, which tests search for it, its checkers and its options\n"
    "NAME=CHECKERS: only these checkers count, with spaces between them. lib/base/mutant.h and\n"
    "paxos/mutant.h list the names, docs/change/simulator.md the checkers.\n";

[[noreturn]] static void refuse(const char *text, const char *word)
{
    fprintf(stderr, "sim --mutants: %s, not '%s'; --help tells more\n", text, word);
    exit(2);
}

static uint32_t number_of(const char *name, const char *text, uint32_t most)
{
    static char sentence[80];
    char *end = NULL;
    unsigned long number = text == NULL ? 0 : strtoul(text, &end, 10);
    snprintf(sentence, sizeof(sentence), "%s takes a number from 1 to %u", name, most);
    if (number == 0 || number > most || *end != '\0')
        refuse(sentence, text == NULL ? "" : text);
    return (uint32_t)number;
}

int main(int argc, char **argv)
{
    struct sim_mutants mutants = {.jobs = 1, .seeds = 4000, .runs_max = 4000};
    const char **names = calloc((size_t)argc, sizeof(*names));
    TORC_ASSERT(names != NULL);
    mutants.names = names;
    for (int at = 1; at < argc; at++) {
        if (argv[at][0] != '-') {
            names[mutants.name_count++] = argv[at];
        } else if (strcmp(argv[at], "--help") == 0 || strcmp(argv[at], "-h") == 0) {
            fputs(usage, stdout);
            free(names);
            return 0;
        } else if (strcmp(argv[at], "--list") == 0) {
            sim_mutants_list();
            free(names);
            return 0;
        } else if (strcmp(argv[at], "--quick") == 0) {
            mutants.quick = true;
        } else if (strcmp(argv[at], "--known") == 0) {
            mutants.known = true;
        } else if (strcmp(argv[at], "--runs") == 0) {
            at++;
            mutants.runs_max = number_of("--runs", argv[at], 4000);
        } else if (strcmp(argv[at], "--consensus") == 0) {
            const char *name = ++at < argc ? argv[at] : "";
            if (!sim_consensus_parse(name, &mutants.consensus) || mutants.consensus == SIM_MIXED)
                refuse("--consensus takes paxos or raft", name);
        } else if (strcmp(argv[at], "--jobs") == 0) {
            at++;
            mutants.jobs = number_of("--jobs", argv[at], 64);
        } else if (strcmp(argv[at], "--seeds") == 0) {
            at++;
            mutants.seeds = number_of("--seeds", argv[at], 4000);
        } else if (strcmp(argv[at], "--mutants") != 0) {
            refuse("takes --consensus NAME, --jobs J, --seeds N, --runs N, --known, --quick, "
                   "--list, and names of mutants",
                   argv[at]);
        }
    }
    int status = sim_mutants_main(&mutants);
    free(names);
    return status;
}
