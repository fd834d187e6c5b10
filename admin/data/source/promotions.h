/*
 * admin/data/source/promotions -- notices that a replica has become a primary while the source is still one. The source
 * then only seems quiet, since its clients may write to the other server. It forgets a replica that leaves, so only
 * the follower can know whom to ask.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_PROMOTIONS_H
#define TORC_ADMIN_DATA_SOURCE_PROMOTIONS_H

#include "admin/data/source/position.h"

enum { ADMIN_SOURCE_WATCHED_MAX = 32 };

struct admin_source_watched {
    struct admin_source_peer peer; /* Port 0: the place is free. */
    uint64_t listed_ms, visit_at_ms;
    bool is_promoted;
};

struct admin_source_promotions { /* Starts as all zero. */
    char id[ADMIN_SOURCE_ID_SIZE];
    struct admin_source_watched replicas[ADMIN_SOURCE_WATCHED_MAX];
};

/* Takes the primary's INFO, and visits at most one replica that it no longer lists. Returns a promoted replica,
 * which is valid until the next call, or NULL. */
const struct admin_source_peer *
admin_source_promotions_look(struct admin_source_promotions *promotions,
                             const struct admin_source *source, struct base_bytes info,
                             uint64_t now_ms);

#endif /* TORC_ADMIN_DATA_SOURCE_PROMOTIONS_H */
