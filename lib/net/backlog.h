/*
 * lib/net/backlog -- counts the bytes that wait in ZeroMQ for one peer, or for one requester.
 *
 * ZeroMQ limits its queues only by the number of messages. But it calls a function when it no longer
 * needs a message. It may do so in any thread, and after the socket was closed.
 */
#ifndef TORC_LIB_NET_BACKLOG_H
#define TORC_LIB_NET_BACKLOG_H

#include <stddef.h>

#include <zmq.h>

struct net_backlog; /* Opaque. */

/* The messages also count in `total`, unless that is NULL. Release `total` after the last net_backlog_add. */
struct net_backlog *net_backlog_new(struct net_backlog *total);
/* The backlog is freed once its last message is closed too. */
void net_backlog_release(struct net_backlog *backlog);

/* Bytes of the messages that are not closed yet. */
size_t net_backlog_size(const struct net_backlog *backlog);
/* Makes a message of `memory`, which came from malloc and is freed with the message. `size` > 0. */
void net_backlog_add(struct net_backlog *backlog, void *memory, size_t size,
                     zmq_msg_t *ret_message);

#endif /* TORC_LIB_NET_BACKLOG_H */
