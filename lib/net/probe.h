/*
 * lib/net/probe -- asks which node is at the other end of a connection.
 *
 * A node drops messages for another node or cluster without an answer, so a wrong node looks like a
 * silent one. But nodes of every version and cluster answer a MAP_REQUEST that names no receiver and no
 * cluster, and the head of the answer says who they are.
 */
#ifndef TORC_LIB_NET_PROBE_H
#define TORC_LIB_NET_PROBE_H

#include <stdint.h>

#include "lib/wire/envelope.h"

/* Sends the question on a DEALER, or drops it. The answer is a MAP without a map. */
void net_probe_send(void *socket);
bool net_probe_is(const struct wire_envelope *request);
/* Whether a message comes from this node (0: any) of this cluster. */
bool net_probe_is_from(const struct wire_envelope *envelope, const struct wire_id *cluster,
                       uint32_t node);

#endif /* TORC_LIB_NET_PROBE_H */
