#include "admin/data/source/layout.h"

#include <string.h>

#include "lib/base/hash.h"

struct admin_source_peer admin_source_peer_of(const struct admin_source *source)
{
    struct admin_source_peer peer = {.port = source->port};
    memcpy(peer.host, source->host, sizeof(peer.host));
    return peer;
}

void admin_source_layout_single(const struct admin_source_peer *server,
                                struct admin_source_layout *ret_layout)
{
    memset(ret_layout, 0, sizeof(*ret_layout));
    ret_layout->primaries[ret_layout->count++] = *server;
}

/* Reads one item of CLUSTER SLOTS: the first slot, the last one, and then the host and port of their primary. */
static bool range_read(const struct admin_source_peer *server, struct admin_source_reply range,
                       struct admin_source_layout *layout)
{
    struct admin_source_reply first, last, node, host, port;
    struct admin_source_peer peer;
    size_t owner = 0;
    if (!admin_source_reply_next(&range, &first) || !admin_source_reply_next(&range, &last) ||
        first.number < 0 || first.number > last.number || last.number >= ADMIN_SOURCE_SLOT_COUNT ||
        !admin_source_reply_next(&range, &node) || !admin_source_reply_next(&node, &host) ||
        !admin_source_reply_next(&node, &port) ||
        /* Without a host, the primary has that of the server which has answered. */
        !admin_source_peer_make(host.text.size > 0 ? host.text : base_bytes_text(server->host),
                                (uint64_t)port.number, &peer))
        return false;
    while (owner < layout->count && !admin_source_peer_equal(&layout->primaries[owner], &peer))
        owner++;
    if (owner == ADMIN_SOURCE_PRIMARIES_MAX)
        return false;
    if (owner == layout->count)
        layout->primaries[layout->count++] = peer;
    for (int64_t slot = first.number; slot <= last.number; slot++) {
        if (layout->owners[slot] != ADMIN_SOURCE_NO_OWNER)
            return false;
        layout->owners[slot] = (uint16_t)owner;
    }
    return true;
}

/* CLUSTER SLOTS promises no order. */
static void primaries_sort(struct admin_source_layout *layout)
{
    uint16_t *owners = layout->owners, next = 0;
    for (size_t slot = 0; slot < ADMIN_SOURCE_SLOT_COUNT; slot++) {
        const uint16_t found = owners[slot];
        if (found == ADMIN_SOURCE_NO_OWNER || found < next)
            continue;
        const struct admin_source_peer peer = layout->primaries[found];
        layout->primaries[found] = layout->primaries[next];
        layout->primaries[next] = peer;
        for (size_t i = slot; found != next && i < ADMIN_SOURCE_SLOT_COUNT; i++)
            owners[i] = owners[i] == found ? next : owners[i] == next ? found : owners[i];
        next++;
    }
}

static uint64_t checksum_of(const struct admin_source_layout *layout)
{
    uint8_t bytes[sizeof(layout->owners)];
    for (size_t slot = 0; slot < ADMIN_SOURCE_SLOT_COUNT; slot++)
        base_put_le16(bytes + 2 * slot, layout->owners[slot]);
    return layout->count == 1 ? 0 : base_hash(base_bytes_of(bytes, sizeof(bytes))) | 1;
}

static enum torc_status slots_ask(struct admin_source_link *link,
                                  const struct admin_source_peer *server,
                                  struct admin_source_layout *layout)
{
    struct admin_source_reply reply, range;
    enum torc_status status = admin_source_ask(link, &reply, "CLUSTER SLOTS");
    if (status != TORC_OK)
        return status;
    layout->is_cluster = true;
    layout->count = 0;
    memset(layout->owners, 0xff, sizeof(layout->owners));
    while (admin_source_reply_next(&reply, &range)) {
        if (!range_read(server, range, layout))
            return ADMIN_FAIL_AS(TORC_MALFORMED, admin_source_link_failure(link),
                                 "answers CLUSTER SLOTS with an invalid address or range, "
                                 "or with more than %d primaries",
                                 ADMIN_SOURCE_PRIMARIES_MAX);
    }
    if (layout->count == 0)
        return ADMIN_FAIL_AS(TORC_NOT_FOUND, admin_source_link_failure(link),
                             "is a node of a Redis Cluster that has no slots");
    primaries_sort(layout);
    layout->checksum = checksum_of(layout);
    status = admin_source_ask(link, &reply, "CLUSTER NODES");
    layout->is_migrating = status == TORC_OK && admin_source_shows_migration(reply.text);
    return status;
}

enum torc_status admin_source_layout_ask(struct admin_source_link *link,
                                         const struct admin_source_peer *server,
                                         struct admin_source_layout *layout)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(link, &reply, "INFO");
    if (status != TORC_OK)
        return status;
    admin_source_layout_single(server, layout);
    layout->is_sentinel = admin_source_is_sentinel(reply.text);
    if (admin_source_info_number(reply.text, "cluster_enabled", 0) == 0)
        return TORC_OK;
    status = slots_ask(link, server, layout);
    if (status != TORC_DENIED)
        return status;
    /* The right +cluster|info is enough for a Redis Cluster of one primary. */
    if (admin_source_ask(link, &reply, "CLUSTER INFO") != TORC_OK ||
        admin_source_info_number(reply.text, "cluster_size", 0) != 1)
        return ADMIN_FAIL_AS(
            TORC_DENIED, admin_source_link_failure(link),
            "does not allow the user to list the slots. Grant the rights on each node: ACL SETUSER "
            "<user> +cluster|slots +cluster|nodes");
    admin_source_layout_single(server, layout);
    return TORC_OK;
}

enum torc_status admin_source_layout_get(const struct admin_source *source,
                                         const struct admin_source_peer *server,
                                         struct admin_error *error,
                                         struct admin_source_layout *layout)
{
    struct admin_source moved = *source;
    struct admin_source_link *link = NULL;
    enum torc_status status = TORC_MALFORMED;
    if (admin_source_move(&moved, server->host, server->port))
        status = admin_source_link_open(&moved, -1 /* cancel_fd */, error, &link);
    else
        ADMIN_FAIL_INTO(error, "%s names a primary without a valid host", source->name);
    explicit_bzero(&moved, sizeof(moved));
    if (status == TORC_OK && (status = admin_source_layout_ask(link, server, layout)) != TORC_OK)
        ADMIN_FAIL_INTO(error, "%s", admin_source_link_error(link).text);
    admin_source_link_close(link);
    return status;
}

bool admin_source_layout_equal(const struct admin_source_layout *a,
                               const struct admin_source_layout *b)
{
    bool is_equal = a->count == b->count && a->checksum == b->checksum;
    for (size_t i = 0; is_equal && i < a->count; i++)
        is_equal = admin_source_peer_equal(&a->primaries[i], &b->primaries[i]);
    return is_equal;
}

bool admin_source_shows_migration(struct base_bytes nodes)
{
    return admin_source_text_has(nodes, "->-") || admin_source_text_has(nodes, "-<-");
}
