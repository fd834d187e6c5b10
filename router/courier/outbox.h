/*
 * router/courier/outbox -- makes the messages of a turn.
 *
 * The requests for all groups that a node leads share a message (lib/wire/bundle.h). So
 * requests wait in the outbox of their peer until the turn ends.
 */
#ifndef TORC_ROUTER_COURIER_OUTBOX_H
#define TORC_ROUTER_COURIER_OUTBOX_H

#include "router/courier/courier_int.h"

/* Adds requests for the group's leader. `part` needs the fields up to `takes_claim`. */
void router_outbox_add(struct router_courier *courier, struct router_part part);
/* Whether the peer gets a message in this turn that has not left yet. */
static inline bool router_outbox_is_open(const struct router_courier *courier, uint32_t peer)
{
    const struct router_outbox *outbox = &courier->peers[peer].outbox;
    return outbox->part_count + outbox->asked_count > 0;
}
bool router_outbox_takes_question(const struct router_courier *courier,
                                  const struct router_replica *replica);
/* Adds courier->question about the group's replica, after all requests of the turn. The outbox must take it. */
void router_outbox_ask(struct router_courier *courier, uint32_t group,
                       const struct router_replica *replica);

/* Sends the last `size` bytes of courier->payloads as a REQUEST of their own. */
void router_outbox_send_requests(struct router_courier *courier, const struct router_replica *to,
                                 const Torc__Wire__Request *head, size_t size);
/* Like router_courier_send, but takes the direct link even while the path has a proxy. */
struct router_message *router_outbox_send_directly(struct router_courier *courier, uint32_t node,
                                                   enum wire_type type,
                                                   const ProtobufCMessage *body);
/* Sends the HELLO on the probe's path, which need not be the present one. */
void router_outbox_send_probe(struct router_courier *courier, const struct wire_probe *probe,
                              const Torc__Wire__Hello *hello);

/* Sends what waits for the peer now, so that the next message to it comes behind that. May move courier->peers. */
void router_outbox_flush(struct router_courier *courier, uint32_t peer);
/* Sends what waits for any peer, and sets the pointers of all messages of the turn. */
void router_outbox_finish(struct router_courier *courier);

/* The body of a REQUEST. */
Torc__Wire__Request router_outbox_head(const struct router_courier *courier, uint32_t group,
                                       uint64_t sequence);

#endif /* TORC_ROUTER_COURIER_OUTBOX_H */
