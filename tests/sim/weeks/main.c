/*
 * Runs automatic balancing through simulated weeks (README.md beside this file).
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/long.h"
#include "tests/sim/weeks/picture.h"
#include "tests/sim/weeks/run.h"

enum { LONG_SEEDS = 20, LONG_SEEDS_OF_LARGE = 2, LARGE_NODES = 48, BUG_SEEDS = 10 };

static const struct planted {
    const char *name, *scenario, *text;
    enum check check;
} bugs[BUG_COUNT] = {
#define BUG_ROW(name, scenario, check, text) [BUG_##name] = {#name, scenario, text, CHECK_##check},
    BUG_LIST(BUG_ROW)
#undef BUG_ROW
};

static struct outcome outcome;

/* Prints the figures of the run, and each checker that fails. Returns true if none does. */
static bool passes(const struct run_options *options)
{
    const struct checks *checks = &outcome.checks;
    bool has_passed = true;
    run_scenario(options, &outcome);
    const struct shares *last = &outcome.hours[options->scenario->days * 24 - 1].mean;
    printf("%-14s seed %2llu: %3u orders, the last on day %4.1f; moved %.2f of the data; beyond "
           "a bound for %2llu h; at the end shard %.2f, node %.2f\n",
           options->scenario->name, (unsigned long long)options->seed, checks->order_count,
           (double)checks->ordered_ms / DAY_MS, checks->moved,
           (unsigned long long)(checks->beyond_max_ms / HOUR_MS), last->shard, last->node);
    for (enum check check = 0; check < CHECK_COUNT; check++) {
        if (checks->failed_ms[check] == 0)
            continue;
        printf("FAILED on day %.2f: %s\n", (double)checks->failed_ms[check] / DAY_MS,
               check_text(check));
        has_passed = false;
    }
    return has_passed;
}

static bool all_pass(void)
{
    bool has_passed = true;
    for (const struct scenario *scenario = scenarios; scenario < scenarios + scenario_count;
         scenario++) {
        uint64_t seeds = !test_is_long()                  ? !scenario->is_long
                         : scenario->nodes >= LARGE_NODES ? LONG_SEEDS_OF_LARGE
                                                          : LONG_SEEDS;
        for (uint64_t seed = 1; seed <= seeds; seed++)
            has_passed &= passes(&(struct run_options){.scenario = scenario, .seed = seed});
    }
    return has_passed;
}

/* Any change of the balancer or the planners changes the runs, so a bug has several seeds to show. */
static bool is_caught(enum bug bug)
{
    struct run_options options = {
        .scenario = scenario_find(bugs[bug].scenario), .bug = bug, .awaited = &bugs[bug].check};
    for (options.seed = 1; options.seed <= BUG_SEEDS; options.seed++) {
        run_scenario(&options, &outcome);
        if (outcome.checks.failed_ms[bugs[bug].check] == 0)
            continue;
        printf("caught   %-17s in %s, seed %llu, %u orders: %s\n", bugs[bug].name,
               bugs[bug].scenario, (unsigned long long)options.seed, outcome.checks.order_count,
               check_text(bugs[bug].check));
        return true;
    }
    printf("SURVIVES %-17s (%s)\n", bugs[bug].name, bugs[bug].text);
    return false;
}

static bool all_are_caught(void)
{
    bool are_caught = true;
    for (enum bug bug = BUG_NONE + 1; bug < BUG_COUNT; bug++)
        are_caught &= is_caught(bug);
    return are_caught;
}

/* Reads SCENARIO SEED [BUG]. */
static bool read_run(int argc, char **argv, struct run_options *ret_options)
{
    char *end;
    if (argc != 3 && argc != 4)
        return false;
    errno = 0;
    *ret_options = (struct run_options){
        .scenario = scenario_find(argv[1]), .seed = strtoull(argv[2], &end, 10), .traces = true};
    for (enum bug bug = BUG_NONE + 1; argc == 4 && bug < BUG_COUNT; bug++)
        ret_options->bug = strcmp(argv[3], bugs[bug].name) == 0 ? bug : ret_options->bug;
    return ret_options->scenario != NULL && errno == 0 && end != argv[2] && *end == '\0' &&
           (argc == 3 || ret_options->bug != BUG_NONE);
}

int main(int argc, char **argv)
{
    struct run_options options;
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc == 1)
        return all_pass() ? 0 : 1;
    if (argc == 2 && strcmp(argv[1], "--bugs") == 0)
        return all_are_caught() ? 0 : 1;
    if (argc == 2 && strcmp(argv[1], "--picture") == 0) {
        picture_print();
        return 0;
    }
    if (read_run(argc, argv, &options))
        return passes(&options) ? 0 : 1;
    fprintf(stderr, "usage: weeks [--bugs | --picture | SCENARIO SEED [BUG]]\nscenarios:");
    for (size_t i = 0; i < scenario_count; i++)
        fprintf(stderr, " %s", scenarios[i].name);
    fprintf(stderr, "\n");
    return 2;
}
