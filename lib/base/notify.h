/*
 * lib/base/notify -- tells systemd that a server has started (a unit with Type=notify).
 *
 * "Started" means that the process listens, not that it is ready as /readyz means it. A node is not
 * ready before `torc-admin init`, nor while the other nodes are down, and its machine's boot must not
 * wait for either.
 */
#ifndef TORC_LIB_BASE_NOTIFY_H
#define TORC_LIB_BASE_NOTIFY_H

/* Sends READY=1 to the socket that NOTIFY_SOCKET names, and logs a failure. Does nothing without that
 * variable. It may be called again: a node starts anew within its process after a rebuild. */
void base_notify_started(void);

#endif /* TORC_LIB_BASE_NOTIFY_H */
