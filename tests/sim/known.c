#include "tests/sim/known.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/arguments.h"
#include "tests/sim/failures.h"

enum { KNOWN_MAX = 10, KNOWN_TEXT_SIZE = 1024, KNOWN_CHECKER_SIZE = 32 };

static char built_in[] = {
#include "tests/sim/known_failures.inc"
};

static struct known {
    char line[KNOWN_TEXT_SIZE], run[KNOWN_TEXT_SIZE], checker[KNOWN_CHECKER_SIZE];
} list[KNOWN_MAX];
static size_t count;

[[noreturn]] static void refuse(const char *what, const char *why)
{
    fprintf(stderr, "sim: known failures: '%s': %s\n", what, why);
    exit(2);
}

/* The same run gets the same text, in whatever order its options were given. */
static void describe(const struct sim_narrowing *narrowing, uint64_t seed,
                     char ret_run[KNOWN_TEXT_SIZE])
{
    FILE *out = fmemopen(ret_run, KNOWN_TEXT_SIZE, "w");
    TORC_ASSERT(out != NULL);
    fprintf(out, "%llu", (unsigned long long)seed);
    sim_narrowing_print(narrowing, out);
    fclose(out);
}

static void add(const char *line)
{
    char options[KNOWN_TEXT_SIZE], cause;
    if (count == KNOWN_MAX)
        refuse(line, "the list is full: fix a failure first");
    struct known *known = &list[count];
    if (sscanf(line, "%1023[^|]| %31[a-z] | %c", options, known->checker, &cause) != 3)
        refuse(line, "an entry is OPTIONS --seed N | CHECKER | CAUSE");
    if (sim_failure_class_of(known->checker) != FAILURE_EFFICIENCY)
        refuse(line, "only a checker of efficiency may be listed, none of safety or liveness");
    const struct sim_arguments arguments = sim_arguments_read_line(options);
    if (!arguments.one)
        refuse(line, "an entry names one run, with --seed N");
    if (sim_known_checker(&arguments.narrowing, arguments.first) != NULL)
        refuse(line, "this run is listed already");
    describe(&arguments.narrowing, arguments.first, known->run);
    snprintf(known->line, sizeof(known->line), "%s", line);
    count++;
}

void sim_known_load(const char *path)
{
    char line[KNOWN_TEXT_SIZE];
    FILE *file = path == NULL ? fmemopen(built_in, sizeof(built_in), "r") : fopen(path, "r");
    if (file == NULL)
        refuse(path == NULL ? "built in" : path, strerror(errno));
    while (fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '#' && line[0] != '\0')
            add(line);
    }
    fclose(file);
    printf("known failures of the simulator:%s\n", count == 0 ? " none" : "");
    for (size_t i = 0; i < count; i++)
        printf("  %s\n", list[i].line);
}

const char *sim_known_checker(const struct sim_narrowing *narrowing, uint64_t seed)
{
    char run[KNOWN_TEXT_SIZE];
    describe(narrowing, seed, run);
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].run, run) == 0)
            return list[i].checker;
    }
    return NULL;
}
