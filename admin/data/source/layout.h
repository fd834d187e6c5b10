/*
 * admin/data/source/layout -- asks a server which primaries the source has, and which slots each primary owns. A single
 * Redis is one primary that owns all slots.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_LAYOUT_H
#define TORC_ADMIN_DATA_SOURCE_LAYOUT_H

#include "admin/data/source/link.h"
#include "admin/data/source/position.h"

enum {
    ADMIN_SOURCE_PRIMARIES_MAX = 512,
    ADMIN_SOURCE_SLOT_COUNT = 16384,
    ADMIN_SOURCE_NO_OWNER = UINT16_MAX,
};

struct admin_source_layout {
    /* In the order of their lowest slots. So a promoted replica gets the index of its former primary. */
    struct admin_source_peer primaries[ADMIN_SOURCE_PRIMARIES_MAX];
    size_t count;
    uint16_t owners[ADMIN_SOURCE_SLOT_COUNT]; /* Indexes of primaries. */
    uint64_t checksum; /* Covers the owners, and no address. It is 0 for one primary. */
    bool is_cluster, is_sentinel;
    bool is_migrating; /* Only the two nodes of a migration say so. */
};

/* Returns the source's own address. */
struct admin_source_peer admin_source_peer_of(const struct admin_source *source);

/* Makes the layout of a single Redis. */
void admin_source_layout_single(const struct admin_source_peer *server,
                                struct admin_source_layout *ret_layout);

/* `server` is the other end of the link. After a failure, the link has the error, and the layout is of no use. */
enum torc_status admin_source_layout_ask(struct admin_source_link *link,
                                         const struct admin_source_peer *server,
                                         struct admin_source_layout *layout) TORC_MUST_CHECK;
/* The same over a new connection, with the login of the source. */
enum torc_status admin_source_layout_get(const struct admin_source *source,
                                         const struct admin_source_peer *server,
                                         struct admin_error *error,
                                         struct admin_source_layout *layout) TORC_MUST_CHECK;

/* Whether the same servers own the same slots. */
bool admin_source_layout_equal(const struct admin_source_layout *a,
                               const struct admin_source_layout *b);
/* Whether a reply to CLUSTER NODES shows a slot that migrates from or to the server. */
bool admin_source_shows_migration(struct base_bytes nodes);

#endif /* TORC_ADMIN_DATA_SOURCE_LAYOUT_H */
