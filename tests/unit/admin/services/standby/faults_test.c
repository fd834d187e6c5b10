/*
 * Loads a changing source into a standby of another size, while loaders are killed, messages are lost, delayed and
 * repeated, and nodes die. Whenever the standby lets clients in, all its replicas must have the rows of its point.
 *
 *     faults_test [FIRST_SEED [COUNT]]
 *
 * The build with planted bugs switches each one on instead, and requires that a seed shows it to the right check.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "tests/unit/admin/services/standby/world.h"

enum { ROUNDS = 24, SEEDS = 16, AHEAD_MAX_MS = 10000, BEHIND_MAX_MS = 2000 };

static struct {
    unsigned kills, gaps, pauses, refusals, spools;
} seen;

struct run {
    struct world *world;
    int64_t skew_ms; /* The source's clock is so far ahead. */
    bool has_gaps, was_whole;
};

static uint64_t draw(const struct run *run, uint64_t min, uint64_t max)
{
    return base_prng_range(&run->world->prng, min, max);
}

static uint32_t some_vnodes(const struct run *run)
{
    uint64_t some = draw(run, 0, SOURCE_ALL_VNODES);
    return (uint32_t)(some & draw(run, 0, SOURCE_ALL_VNODES));
}

static void record(struct run *run, bool is_complete)
{
    struct source *source = &run->world->source;
    uint32_t gaps = run->has_gaps && draw(run, 0, 7) == 0 ? some_vnodes(run) : 0;
    uint32_t images = is_complete || draw(run, 0, 3) == 0 ? SOURCE_ALL_VNODES : some_vnodes(run);
    source_work(source, (unsigned)draw(run, 0, 40),
                trio_wall_ms(run->world->trio) + (uint64_t)run->skew_ms);
    (void)source_record(source, gaps, images);
    seen.gaps += gaps != 0;
}

/* False: the loader was killed, and a new one has begun. */
static bool survives(struct run *run, enum admin_loader_status status)
{
    struct world *world = run->world;
    if (trio_now_ms(world->trio) >= world->kill_at_ms) {
        world_restart_loader(world);
        seen.kills++;
        return false;
    }
    if (status != ADMIN_LOADER_OK && status != ADMIN_LOADER_IDLE)
        world_fail(WORLD_PROGRESS, "%s", admin_loader_failure(world->loader));
    run->was_whole |= world->standby->is_whole;
    return true;
}

static void take(struct run *run)
{
    run->world->kill_at_ms = BASE_NEVER;
    if (!admin_loader_has_taken(run->world->loader))
        (void)survives(run, admin_loader_take(run->world->loader));
}

static void follow(struct run *run)
{
    struct world *world = run->world;
    take(run);
    if (draw(run, 0, 1) == 0)
        world->kill_at_ms =
            trio_now_ms(world->trio) + draw(run, 1, draw(run, 0, 3) == 0 ? 1000 : 60);
    (void)survives(run, admin_loader_step(world->loader, &world->input, UINT64_MAX));
}

/* Without gaps, a standby that has had a point can always reach one, even if the archive is lost. */
static void finish_without_archive(struct run *run)
{
    struct world *world = run->world;
    const struct admin_loader_input input = {.earlier_spool = world->input.spool};
    take(run);
    if (world->standby->is_whole || run->has_gaps || !run->was_whole)
        return;
    (void)survives(run, admin_loader_step(world->loader, &input, 0 /* any point */));
    seen.spools++;
}

static void pause_and_read(struct run *run)
{
    struct world *world = run->world;
    if (draw(run, 0, 1) == 0)
        finish_without_archive(run);
    take(run);
    if (admin_loader_pause(world->loader) != ADMIN_LOADER_OK) {
        seen.refusals++;
        return;
    }
    world_run(world, draw(run, 0, 100));
    world_check_rows(world);
    world_mark(world);
    seen.pauses++;
}

static void promote(struct run *run)
{
    struct world *world = run->world;
    finish_without_archive(run);
    record(run, true /* is_complete */);
    do {
        take(run);
        (void)survives(run, admin_loader_step(world->loader, &world->input, UINT64_MAX));
    } while (!world->standby->is_whole ||
             world->standby->position.target.number < world->source.state.head.number);
    (void)survives(run, admin_loader_pause(world->loader));
    world_check_rows(world);
    take(run);
    (void)survives(run, admin_loader_open(world->loader));
    world_check_use(world);
}

static void seed_run(uint64_t seed)
{
    struct run run = {.world = world_new(seed, 2 + (uint32_t)(seed % 3))};
    run.skew_ms = seed % 4 == 0 ? (int64_t)draw(&run, 0, AHEAD_MAX_MS)
                                : -(int64_t)draw(&run, 0, BEHIND_MAX_MS);
    run.has_gaps = draw(&run, 0, 1) == 0;
    run.world->has_faults = true;
    for (int round = 0; round < ROUNDS; round++) {
        for (uint64_t points = draw(&run, 0, 3); points > 0; points--)
            record(&run, false /* is_complete */);
        follow(&run);
        if (draw(&run, 0, 2) == 0)
            pause_and_read(&run);
    }
    promote(&run);
    world_free(run.world);
}

#ifdef TORC_MUTANTS

static bool is_found(const char *name, enum torc_mutant bug, enum world_check check)
{
    for (uint64_t seed = 1; seed <= 4 * SEEDS; seed++) {
        int status;
        fflush(stdout);
        pid_t child = fork();
        TORC_ASSERT(child >= 0);
        if (child == 0) {
            torc_mutant = bug;
            seed_run(seed);
            _exit(0);
        }
        TORC_ASSERT(waitpid(child, &status, 0) == child);
        if (WIFEXITED(status) && WEXITSTATUS(status) == (int)check) {
            printf("%s: found with seed %" PRIu64 "\n", name, seed);
            return true;
        }
    }
    printf("%s: not found\n", name);
    return false;
}

#define IS_FOUND(bug, check) is_found(#bug, TORC_MUTANT_##bug, check)

int main(void)
{
    bool are_found = IS_FOUND(STANDBY_LATE_LOAD_COUNTS, WORLD_ROWS);
    are_found &= IS_FOUND(STANDBY_REMOVES_EXPIRED, WORLD_ROWS);
    are_found &= IS_FOUND(STANDBY_PROMOTED_MID_LOAD, WORLD_ROWS);
    are_found &= IS_FOUND(STANDBY_ID_REUSED, WORLD_IDS);
    are_found &= IS_FOUND(STANDBY_VERSION_REUSED, WORLD_VERSIONS);
    return !are_found;
}

#else

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : argc > 1 ? 1 : SEEDS;
    for (uint64_t seed = first; seed < first + count; seed++) {
        printf("seed %" PRIu64 "\n", seed);
        fflush(stdout);
        seed_run(seed);
    }
    printf(
        "%u kills, %u gaps, %u pauses, %u refused pauses, %u targets reached from a spool alone\n",
        seen.kills, seen.gaps, seen.pauses, seen.refusals, seen.spools);
    return count >= SEEDS && (seen.kills == 0 || seen.gaps == 0 || seen.pauses == 0 ||
                              seen.refusals == 0 || seen.spools == 0);
}

#endif
