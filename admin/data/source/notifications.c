#include "admin/data/source/notifications.h"

#include "lib/base/number.h"
#include "lib/base/slice.h"

enum { FILLS_MAX = 64 }; /* A drain must end even if the server never falls silent. */

enum torc_status admin_notifications_subscribe(struct admin_source_link *link)
{
    struct admin_source_reply reply;
    return admin_source_ask(link, &reply, "PSUBSCRIBE __key*@*__:*");
}

/* The channel is __keyspace@DATABASE__:KEY with the event as the message, or __keyevent@DATABASE__:EVENT with the key.
 * False: the reply is no message. */
static bool message_take(struct admin_source_reply reply, admin_notification_taker *take,
                         void *context)
{
    struct admin_source_reply kind, pattern, channel, message;
    uint64_t database;
    if (!admin_source_reply_next(&reply, &kind) || !base_slice_is(kind.text, "pmessage") ||
        !admin_source_reply_next(&reply, &pattern) || !admin_source_reply_next(&reply, &channel) ||
        !admin_source_reply_next(&reply, &message))
        return false;
    struct base_bytes rest = channel.text;
    const bool names_key = base_slice_skip(&rest, "__keyspace@");
    if ((names_key || base_slice_skip(&rest, "__keyevent@")) &&
        base_number_read_unsigned(base_slice_split(&rest, '_'), &database) &&
        database <= UINT32_MAX && base_slice_skip(&rest, "_:"))
        take(context, (struct admin_set_key){(uint32_t)database, names_key ? rest : message.text},
             names_key ? message.text : rest);
    return true;
}

enum torc_status admin_notifications_drain(struct admin_source_link *link,
                                           admin_notification_taker *take, void *context)
{
    enum torc_status status = TORC_OK;
    for (int i = 0; i < FILLS_MAX && status == TORC_OK; i++) {
        struct admin_source_scan scan = {0, 0};
        struct admin_source_reply reply;
        size_t used;
        /* The next catch-up meets a reply that is malformed or too large. */
        while (admin_source_reply_read(&scan, admin_source_link_input(link), &reply, &used) ==
               ROUTER_TOKEN_WHOLE) {
            (void)message_take(reply, take, context);
            admin_source_link_consume(link, used);
        }
        if (admin_source_link_input(link).size > ADMIN_SOURCE_REPLY_SIZE_MAX)
            break;
        status = admin_source_link_fill(link, 0 /* timeout_ms */);
    }
    return status == TORC_TIMEOUT ? TORC_OK : status;
}

enum torc_status admin_notifications_catch_up(struct admin_source_link *link,
                                              admin_notification_taker *take, void *context)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(link, &reply, "PING");
    while (status == TORC_OK && message_take(reply, take, context))
        status = admin_source_receive(link, &reply);
    return status;
}
