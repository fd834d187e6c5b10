/*
 * admin/services/follow/follower_int -- what the start of `import --follow` (follow.c) shares with stages.c and copier.c.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_FOLLOWER_INT_H
#define TORC_ADMIN_SERVICES_FOLLOW_FOLLOWER_INT_H

#include "admin/services/follow/applier.h"
#include "admin/services/follow/primaries.h"
#include "admin/services/follow/reporter.h"
#include "admin/services/follow/wish.h"

struct follower_primary {
    struct admin_source_state spool; /* As of the beginning of the step. */
    struct admin_applier applier;
    bool has_begun; /* This process has seen the primary beyond the stage CLAIMED. */
    unsigned resync_count;
    uint64_t resynced_ms;
};

struct follower {
    struct admin_follow_wish *wish;
    FILE *out; /* For people. */
    struct admin_follow_site site;
    struct admin_primaries source;
    struct follower_primary primaries[ADMIN_FOLLOW_PRIMARIES_MAX];
    struct admin_reporter *reporter;
    enum admin_follow_phase phase;
    bool must_claim; /* --restart has not taken effect in the cluster yet. */
    uint64_t watch_at_ms;
    uint64_t heard_ms; /* When the position was last read or written. */
    size_t turn;       /* The index of the primary whose batch is next. */

    /* The snapshots that are loaded together. */
    size_t file_owners[ADMIN_FOLLOW_PRIMARIES_MAX];
    bool has_foreign_key;
    unsigned load_count;
    bool is_loaded; /* This process has written all of them, and they have so many keys. */
    uint64_t snapshot_keys;

    struct admin_excluded excluded;
    size_t excluded_printed;
    bool has_applied;
    int code; /* For STOPPED. */
};

/* Gives the reporter the phase and the offsets. */
void admin_follower_tell(struct follower *follower, enum admin_follow_phase phase,
                         const struct admin_error *trouble);
/* Stores the first position of an import. */
enum admin_follow_outcome admin_follower_claim(struct follower *follower) TORC_MUST_CHECK;
/* Prints the news, and the command that finishes the import. */
void admin_follower_next_step_print(const struct follower *follower, const char *news);
/* Returns OPEN or STOPPED. The cluster may be away for any time: the spools take the writes meanwhile. */
enum admin_follow_outcome admin_follower_run_stages(struct follower *follower);
/* Takes their place without PSYNC. If the wish is alone, it also compares and opens the cluster, and then returns DONE
 * with the exit status in `code`. */
enum admin_follow_outcome admin_copier_run(struct follower *follower);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_FOLLOWER_INT_H */
