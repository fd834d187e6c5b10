/*
 * admin/services/follow/applier -- applies the commands of one primary's spool to the cluster, one batch at a time.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_APPLIER_H
#define TORC_ADMIN_SERVICES_FOLLOW_APPLIER_H

#include "admin/services/follow/primaries.h"
#include "admin/services/follow/site.h"

/* The applier borrows all of this. */
struct admin_applier_config {
    struct admin_follow_site *site;
    struct admin_primaries *source;
    size_t primary;
    struct admin_excluded *excluded; /* Gets the first key of each write that is left out. */
};

struct admin_applier {
    struct admin_applier_config config;
    struct admin_source_replica *replica;
    struct base_builder batch;
    struct admin_error error; /* Why the last command is refused. */
    size_t weight_max;        /* The next batch ends when its commands name so many keys. */
    uint64_t read_offset; /* The reader of the spool stands here. UINT64_MAX: it has not begun. */
    uint64_t spool_id;    /* That offset belongs to this spool. */
    uint64_t refused_at;  /* The command at this offset has failed alone, */
    unsigned refusals;    /* so many times. */
    uint64_t write_count; /* Commands that this process has applied. */
    uint64_t key_size, value_size; /* The first command of the batch needs such limits. */
    struct admin_text last;        /* Names the first command of the batch, for messages. */
};

void admin_applier_init(struct admin_applier *applier, struct admin_applier_config config);
void admin_applier_fini(struct admin_applier *applier);

/*
 * Applies the next batch behind the site's position, where the primary must be in the stage APPLYING. Does not wait
 * for a command. `next` is that position with what else the batch is to record. Never returns REFUSED.
 */
enum admin_follow_outcome admin_applier_step(struct admin_applier *applier,
                                             struct admin_follow_position *next) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_FOLLOW_APPLIER_H */
