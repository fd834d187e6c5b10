/*
 * router/command/keyspace -- the setting of keyspace notifications, and a router's events (docs/use/pubsub.md#keyspace-notifications).
 *
 * The cluster map has the classes that are on. router/transaction/state/events makes the events of commands.
 */
#ifndef TORC_ROUTER_COMMAND_KEYSPACE_H
#define TORC_ROUTER_COMMAND_KEYSPACE_H

#include "router/connection/connection.h"
#include "router/courier/notifications.h"

#define ROUTER_KEYSPACE_SETTING "notify-keyspace-events"

enum { ROUTER_KEYSPACE_TEXT_SIZE = 16 }; /* With its NUL. */

/* False: the text has an unknown letter. */
bool router_keyspace_read(struct base_bytes text, uint32_t *ret_classes);
/* Writes the setting as CONFIG GET shows it. */
void router_keyspace_text(const struct router *router, char text[ROUTER_KEYSPACE_TEXT_SIZE]);

/* Whether events of one of these classes are published. */
static inline bool router_keyspace_wants(const struct router *router, uint32_t classes)
{
    return router_notifications_are_on(router_courier_map(router->courier), classes);
}

/* The key that a notification is about, borrowed from the message. False: the message is no notification. */
bool router_keyspace_key_of(const struct wire_published *message, struct base_bytes *ret_key);

#endif /* TORC_ROUTER_COMMAND_KEYSPACE_H */
