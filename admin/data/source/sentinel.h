/*
 * admin/data/source/sentinel -- learns of Sentinels from a server that they monitor. It connects to no Sentinel, since
 * these have their own passwords. Each Sentinel subscribes to one channel of the primary and of each replica, and
 * publishes the primary's address there every two seconds.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_SENTINEL_H
#define TORC_ADMIN_DATA_SOURCE_SENTINEL_H

#include "admin/data/source/visit.h"

#define ADMIN_SOURCE_SENTINEL_CHANNEL "__sentinel__:hello"

enum admin_source_sentinels {
    ADMIN_SOURCE_NO_SENTINEL,
    ADMIN_SOURCE_MAYBE_SENTINEL, /* The server has subscribers, and does not tell which. */
    ADMIN_SOURCE_HAS_SENTINEL,
};

/* Needs the visit's INFO, and makes it invalid. */
enum admin_source_sentinels admin_source_sentinels_find(const struct admin_source_visit *visit);

/* Waits until a Sentinel names its primary. The link is then of no more use. TORC_DENIED, TORC_UNSUPPORTED: the
 * server refuses the subscription. */
enum torc_status admin_source_sentinel_hear(struct admin_source_link *link,
                                            struct admin_source_peer *ret_primary) TORC_MUST_CHECK;

/* Whether a subscriber has reached the server at this address. */
bool admin_source_sentinel_reaches(struct admin_source_link *link,
                                   const struct admin_source_peer *address);

#endif /* TORC_ADMIN_DATA_SOURCE_SENTINEL_H */
