/*
 * admin/client/cut/lines -- lasting connections to the nodes of a cluster, all served by the calling thread.
 *
 * admin/client/call dials anew for most questions, and waits for one answer at a time. A cut can afford neither
 * while nodes hold. Both use the same proxies (admin/client/proxies.h).
 */
#ifndef TORC_ADMIN_CLIENT_CUT_LINES_H
#define TORC_ADMIN_CLIENT_CUT_LINES_H

#include "admin/client/requests.h"
#include "ring/cluster/map.h"

struct admin_lines; /* Opaque. */

/* Borrows envelope and body. It may send. */
typedef void admin_lines_receiver(void *context, const struct wire_envelope *envelope,
                                  const void *body);

/* Dials with the keys of this process. NULL: it has printed what is wrong. */
struct admin_lines *admin_lines_new(const struct wire_id *cluster, admin_lines_receiver *receive,
                                    void *context);
/* Drops what is not sent yet. */
void admin_lines_free(struct admin_lines *lines);

/* An admin_sender. The first message for a node opens its connection. */
bool admin_lines_send(void *lines, const struct cluster_map_node *node,
                      struct admin_message message);
/* Returns "; the node at ADDRESS" and its reason, if a node refuses this process in the handshake. */
struct admin_text admin_lines_refusal(const struct admin_lines *lines);
/* Delivers the messages that have come. Without any, it waits for some for at most this time. */
void admin_lines_wait(struct admin_lines *lines, uint64_t wait_us);
/* Ends the present wait, or else the next one. Other threads and signal handlers may call it. */
void admin_lines_wake(struct admin_lines *lines);

#endif /* TORC_ADMIN_CLIENT_CUT_LINES_H */
