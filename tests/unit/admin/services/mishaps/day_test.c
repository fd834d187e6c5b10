/*
 * Mixes the mishaps of a history and its standby, and holds one property: whatever the status has claimed for longer
 * than one round of verification, a restore or a promotion delivers. After the mishaps, both claims must come back.
 *
 * TORC_SEEDS="FIRST COUNT" runs other seeds.
 */
#include "tests/unit/admin/services/mishaps/day.h"

#include <stdio.h>
#include <stdlib.h>

enum { SEEDS = 6, PLANTED_SEEDS = 60 };

/* A restore shows its progress and its warnings. One seed alone may be for debugging, so it keeps them. */
static void hush(void)
{
    cr_assert_not_null(freopen("/dev/null", "w", stderr));
}

Test(mishaps, the_claims_of_the_status_hold)
{
    char *text = getenv("TORC_SEEDS");
    unsigned long first = text != NULL ? strtoul(text, &text, 10) : 1;
    unsigned long count = text != NULL ? strtoul(text, NULL, 10) : SEEDS;
    if (count > 1)
        hush();
    for (unsigned long seed = first; seed < first + count; seed++) {
        printf("seed %lu\n", seed);
        fflush(stdout);
        cr_expect_null(day_live(seed), "seed %lu: %s\n%s", seed, day.breach, day.story);
    }
    const struct day_counts seen = day_counts;
    printf("%u restores, %u of them partial; %u promotions; %u switches; %u claims denied, %u "
           "narrowed\n",
           seen.restores, seen.partial_restores, seen.promotions, seen.switches, seen.denials,
           seen.narrowed_claims);
    cr_assert(count < SEEDS || (seen.partial_restores > 0 && seen.promotions > 0 &&
                                seen.switches > 0 && seen.denials > 0 && seen.narrowed_claims > 0));
}

/* On both days the archive loses all its points. Seed 322: a recorder then stores a point with its old number, while
 * another one begins at 1. Seed 332: a switch comes while the standby's point has a higher number than the new ones. */
Test(mishaps, numbers_of_a_lost_archive_mislead_nobody)
{
    hush();
    cr_expect_null(day_live(322), "%s\n%s", day.breach, day.story);
    cr_expect_null(day_live(332), "%s\n%s", day.breach, day.story);
}

static void find(enum planted bug, const char *words)
{
    hush();
    planted = bug;
    for (unsigned seed = 1; seed <= PLANTED_SEEDS; seed++) {
        if (day_live(seed) != NULL && strstr(day.breach, words) != NULL) {
            printf("bug %d, seed %u: %s\n", bug, seed, day.breach);
            return;
        }
    }
    cr_assert_fail("no seed finds the bug");
}

#define PLANT(bug, words)                                                                          \
    Test(planted, bug)                                                                             \
    {                                                                                              \
        find(PLANTED_##bug, words);                                                                \
    }

PLANT(CHECKSUMS_UNVERIFIED, "its checksum is wrong")
PLANT(OLD_POINTS_UNVERIFIED, "a restore of")
PLANT(REFUSAL_UNTOLD, "access denied")
PLANT(NO_NEW_IMAGES, "does not heal")
PLANT(OWN_KEEP, "is pruned")
PLANT(ONE_KEY_SPOILS_ALL, "a restore of")
PLANT(ALWAYS_PROMOTABLE, "a promotion fails")
PLANT(REWIND_UNNOTICED, "back in time")
PLANT(SLIP_BELIEVED, "in the future")
