/*
 * admin/data/source/watcher -- a thread that reads a server's INFO while the tool is attached to it as a replica. FAILOVER
 * and SHUTDOWN pause the server's writers until replicas have caught up. The watcher sees to it that neither waits for
 * the tool. It prints a warning if it meets such a FAILOVER.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_WATCHER_H
#define TORC_ADMIN_DATA_SOURCE_WATCHER_H

#include "admin/data/source/position.h"

struct admin_source_watcher; /* Opaque. */

/* Gets each INFO, in the watcher's thread. Returns whether the tool still waits for bytes of that server. */
typedef bool (*admin_source_on_info)(void *context, struct base_bytes info);

/* Borrows the source. Without `on_info`, the tool never stays with a server that shuts down. NULL: see errno. */
struct admin_source_watcher *admin_source_watcher_start(const struct admin_source *source,
                                                        admin_source_on_info on_info,
                                                        void *context);
/* NULL is a no-op. */
void admin_source_watcher_stop(struct admin_source_watcher *watcher);

/* Names the server that gets a PSYNC next. NULL: the tool is attached to none. */
void admin_source_watcher_attach(struct admin_source_watcher *watcher,
                                 const struct admin_source_peer *peer);
/* Returns an eventfd that becomes readable when the tool shall disconnect: the `cancel_fd` for its link. */
int admin_source_watcher_detach_fd(const struct admin_source_watcher *watcher);

#endif /* TORC_ADMIN_DATA_SOURCE_WATCHER_H */
