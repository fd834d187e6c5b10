/*
 * tests/unit/admin/services/mishaps/day -- a bad day of a history, in memory and in simulated time. A seed decides all.
 *
 *   day.c      runs the source with its recorder (record/rig.h), pruner and scrubber, and the standby (standby/world.h)
 *   mishaps.c  makes things go wrong
 *   claims.c   reads the status, and demands what it claims
 *   planted.c  has the planted bugs
 */
#ifndef TORC_TESTS_UNIT_ADMIN_SERVICES_MISHAPS_DAY_H
#define TORC_TESTS_UNIT_ADMIN_SERVICES_MISHAPS_DAY_H

#include "admin/data/history/check/scrub.h"
#include "admin/data/history/prune/prune.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "tests/unit/admin/services/record/rig.h"
#include "tests/unit/admin/services/standby/world.h"

enum {
    DAY_ROUND_MS =
        700, /* Within this time, a round of verification begins, ends and is reported. */
    DAY_CUTS_MAX = 4096,
};

enum day_right { DAY_PUT = 1, DAY_GET = 2, DAY_LIST = 4, DAY_DELETE = 8 };

struct day_truth { /* The keys that clients had written at a cut. */
    uint64_t cut, time_ms;
    uint64_t digest; /* The sum of day_digest over all strings. */
    bool has_unfinished_key;
    uint64_t checksum; /* That of its point. 0: none was stored. */
};

extern struct day {
    struct base_prng prng;
    struct admin_objects
        store; /* The archive as all tools see it: rig.objects, less the refused rights. */
    unsigned refused;
    struct world *world;
    /* These belong to the recorder's process. */
    struct admin_scrubber *scrubber;
    struct admin_history_pruner *pruner;
    struct admin_history_retention retention;
    struct admin_history_kept kept;
    uint64_t started_ms, until_ms;

    uint64_t keep_ms; /* That of the first recorder. Later ones are given less. */
    bool has_unfinished_key, has_recovered, has_gone_back;
    struct day_truth truths[DAY_CUTS_MAX];
    size_t truth_count;
    char story[2048];  /* The mishaps so far. */
    char breach[2048]; /* The first claim that was false. "": none. */
} day;

extern struct day_counts { /* Over all seeds. They show that the checks had work. */
    unsigned restores, partial_restores, promotions, switches, denials, narrowed_claims;
} day_counts;

/* day.c */
/* Returns the breach, or NULL. */
const char *day_live(uint64_t seed);
uint64_t day_draw(uint64_t min, uint64_t max);
uint64_t day_digest(struct base_bytes key, struct base_bytes value);
void day_run(uint64_t ms); /* Clients write meanwhile. */
/* Returns when the history and the standby have a new point. The mishaps must have ended. */
void day_heal(void);
void day_restart_recorder(uint64_t keep_ms);
void day_breach(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* mishaps.c */
void mishap_happen(void);
void mishap_switch(void);
void mishaps_end(void); /* Ends those that last. */

/* claims.c */
void claims_demand_history(void);
void claims_demand_standby(bool opens);
/* The source is closed, and has recorded its last point. */
void claims_demand_switch(void);
/* Whether the status has a restorable point, and a standby that can be promoted, both from this point on. */
bool claims_reach(uint64_t number);

/* planted.c */
extern enum planted {
    PLANTED_NONE,
    PLANTED_CHECKSUMS_UNVERIFIED,
    PLANTED_OLD_POINTS_UNVERIFIED,
    PLANTED_REFUSAL_UNTOLD,
    PLANTED_NO_NEW_IMAGES,
    PLANTED_OWN_KEEP,
    PLANTED_ONE_KEY_SPOILS_ALL,
    PLANTED_ALWAYS_PROMOTABLE,
    PLANTED_REWIND_UNNOTICED,
    PLANTED_SLIP_BELIEVED,
} planted;

#endif /* TORC_TESTS_UNIT_ADMIN_SERVICES_MISHAPS_DAY_H */
