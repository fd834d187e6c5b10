/*
 * admin/data/source/visit -- a short connection to the source or one of its replicas, with one time limit for all its
 * waits. A replica's address often does not work from the tool's machine, and the application may be waiting.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_VISIT_H
#define TORC_ADMIN_DATA_SOURCE_VISIT_H

#include "admin/data/source/link.h"
#include "admin/data/source/position.h"

enum { ADMIN_SOURCE_VISIT_MS = 2000 }; /* Enough for TLS, the login and a few commands. */

struct admin_source_visit {
    struct admin_source_link *link;
    struct base_bytes info; /* The server's INFO. Valid until the link's next call. */
    int timer_fd;
};

/* Logs in as at the source, and reads INFO. `peer` NULL: the source itself. False: that has failed, and there is
 * nothing to end. */
bool admin_source_visit_begin(const struct admin_source *source,
                              const struct admin_source_peer *peer, unsigned limit_ms,
                              struct admin_source_visit *ret_visit);
void admin_source_visit_end(struct admin_source_visit *visit);

#endif /* TORC_ADMIN_DATA_SOURCE_VISIT_H */
