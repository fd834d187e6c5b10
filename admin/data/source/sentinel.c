#include "admin/data/source/sentinel.h"

#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "lib/net/address.h"

/* Before the primary's host: the Sentinel's host, port, id and epoch, and the primary's name. */
enum { HELLO_FIELDS_SKIPPED = 5 };

static bool item_at(struct admin_source_reply array, int index, struct admin_source_reply *ret_item)
{
    while (index >= 0 && admin_source_reply_next(&array, ret_item))
        index--;
    return index < 0;
}

enum admin_source_sentinels admin_source_sentinels_find(const struct admin_source_visit *visit)
{
    struct admin_source_reply reply, count;
    if (admin_source_info_number(visit->info, "pubsub_channels", 1) == 0)
        return ADMIN_SOURCE_NO_SENTINEL;
    if (admin_source_ask(visit->link, &reply, "PUBSUB NUMSUB " ADMIN_SOURCE_SENTINEL_CHANNEL) !=
            TORC_OK ||
        !item_at(reply, 1, &count) || count.type != ADMIN_SOURCE_INTEGER)
        return ADMIN_SOURCE_MAYBE_SENTINEL;
    return count.number > 0 ? ADMIN_SOURCE_HAS_SENTINEL : ADMIN_SOURCE_NO_SENTINEL;
}

enum torc_status admin_source_sentinel_hear(struct admin_source_link *link,
                                            struct admin_source_peer *ret_primary)
{
    struct admin_source_reply reply, hello;
    uint64_t port;
    enum torc_status status =
        admin_source_ask(link, &reply, "SUBSCRIBE " ADMIN_SOURCE_SENTINEL_CHANNEL);
    if (status == TORC_OK)
        status = admin_source_receive(link, &reply);
    if (status != TORC_OK)
        return status;
    if (!item_at(reply, 2, &hello))
        return TORC_MALFORMED;
    for (int i = 0; i < HELLO_FIELDS_SKIPPED; i++)
        (void)base_slice_split(&hello.text, ',');
    const struct base_bytes host = base_slice_split(&hello.text, ',');
    return base_number_read_unsigned(base_slice_split(&hello.text, ','), &port) &&
                   admin_source_peer_make(host, port, ret_primary)
               ? TORC_OK
               : TORC_MALFORMED;
}

bool admin_source_sentinel_reaches(struct admin_source_link *link,
                                   const struct admin_source_peer *address)
{
    struct admin_source_reply reply;
    char joined[NET_ADDRESS_TEXT_SIZE];
    const struct admin_text field =
        admin_text(" laddr=%s ", net_address_join(address->host, address->port, joined));
    return admin_source_ask(link, &reply, "CLIENT LIST TYPE pubsub") == TORC_OK &&
           admin_source_text_has(reply.text, field.text);
}
