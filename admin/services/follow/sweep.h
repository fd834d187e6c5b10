/*
 * admin/services/follow/sweep -- walks over the cluster's keys, and deletes those of some primaries and the excluded ones. The
 * cluster does not store keys by slot, so the time of a sweep grows with all keys.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_SWEEP_H
#define TORC_ADMIN_SERVICES_FOLLOW_SWEEP_H

#include "admin/data/source/layout.h"
#include "admin/services/follow/site.h"

/* Gets an array of names. Any other outcome than DONE ends the walk. */
typedef enum admin_follow_outcome admin_sweep_taker(void *context, const struct torc_value *names);

/* Lists all keys of a database, in pages. */
enum admin_follow_outcome admin_sweep_walk(struct admin_follow_site *site, uint32_t database,
                                           admin_sweep_taker *take, void *context) TORC_MUST_CHECK;

struct admin_sweep {
    const struct admin_source_layout *layout;
    bool drops[ADMIN_FOLLOW_PRIMARIES_MAX]; /* The keys of these primaries go. */
    bool has_database;                      /* Otherwise the sweep covers all databases. */
    uint32_t database;
};

/* Leaves the position as it is, and may be repeated. */
enum admin_follow_outcome admin_sweep_run(struct admin_follow_site *site,
                                          const struct admin_sweep *sweep) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_FOLLOW_SWEEP_H */
