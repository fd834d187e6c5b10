/*
 * router/command/cluster/cluster -- CLUSTER shows the live routers as masters without replicas.
 */
#include <string.h>

#include "lib/base/word.h"
#include "router/command/cluster/port.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

static struct router_members members_of(const struct router_local *local)
{
    return router_roster_members(local->router->roster);
}

/* NULL: the router knows no live router, and the error was replied. */
static const struct router_slots *slots_of(struct router_local *local)
{
    struct router_cluster_port *port = local->router->cluster_port;
    struct router_members members = members_of(local);
    if (members.count == 0) {
        router_local_fail(local, "CLUSTERDOWN this router has no list of the live routers: the "
                                 "nodes of shard 0 are down, or older than version 0.18");
        return NULL;
    }
    router_redirect_note_fetch(local->router, local->connection);
    return &router_layout_of(&port->layout, local->router->roster)->slots;
}

/* Returns the next range of this member from *slot on. */
static bool range_next(const struct router_slots *slots, size_t owner, uint32_t *slot,
                       struct router_slot_range *ret_range)
{
    while (router_slots_next(slots, slot, ret_range)) {
        if (ret_range->owner == owner)
            return true;
    }
    return false;
}

static void reply_slots(struct router_local *local)
{
    const struct router_slots *slots = slots_of(local);
    struct router_slot_range range;
    size_t count = 0;
    if (slots == NULL)
        return;
    for (uint32_t slot = 0; router_slots_next(slots, &slot, &range);)
        count++;
    router_reply_array(local->out, count);
    for (uint32_t slot = 0; router_slots_next(slots, &slot, &range);) {
        const struct router_member *member = &members_of(local).list[range.owner];
        struct wire_router_address address = wire_router_address_of(member->address);
        char id[ROUTER_MEMBER_ID_SIZE];
        router_reply_array(local->out, 3);
        router_reply_integer(local->out, range.first);
        router_reply_integer(local->out, range.last);
        router_reply_array(local->out, 4);
        router_reply_bulk(local->out, address.host);
        router_reply_integer(local->out, address.port);
        router_reply_bulk_text(local->out, router_member_id(member, id));
        router_reply_map(local->out, local->connection->protocol, 0);
    }
}

static void reply_shard_node(struct router_local *local, const struct router_member *member)
{
    struct base_builder *out = local->out;
    struct wire_router_address address = wire_router_address_of(member->address);
    char id[ROUTER_MEMBER_ID_SIZE];
    bool has_tls = local->router->config.cluster_port_has_tls;
    router_reply_map(out, local->connection->protocol, has_tls ? 8 : 7);
    router_reply_bulk_text(out, "id");
    router_reply_bulk_text(out, router_member_id(member, id));
    router_reply_bulk_text(out, "port");
    router_reply_integer(out, address.port);
    if (has_tls) { /* Some clients read only one of the two ports. */
        router_reply_bulk_text(out, "tls-port");
        router_reply_integer(out, address.port);
    }
    router_reply_bulk_text(out, "ip");
    router_reply_bulk(out, address.host);
    router_reply_bulk_text(out, "endpoint");
    router_reply_bulk(out, address.host);
    router_reply_bulk_text(out, "role");
    router_reply_bulk_text(out, "master");
    router_reply_bulk_text(out, "replication-offset");
    router_reply_integer(out, 0);
    router_reply_bulk_text(out, "health");
    router_reply_bulk_text(out, "online");
}

static void reply_shards(struct router_local *local)
{
    const struct router_slots *slots = slots_of(local);
    struct router_members members = members_of(local);
    if (slots == NULL)
        return;
    router_reply_array(local->out, members.count);
    for (size_t i = 0; i < members.count; i++) {
        struct router_slot_range range;
        size_t count = 0;
        for (uint32_t slot = 0; range_next(slots, i, &slot, &range);)
            count++;
        router_reply_map(local->out, local->connection->protocol, 2);
        router_reply_bulk_text(local->out, "slots");
        router_reply_array(local->out, 2 * count);
        for (uint32_t slot = 0; range_next(slots, i, &slot, &range);) {
            router_reply_integer(local->out, range.first);
            router_reply_integer(local->out, range.last);
        }
        router_reply_bulk_text(local->out, "nodes");
        router_reply_array(local->out, 1);
        reply_shard_node(local, &members.list[i]);
    }
}

static bool is_self(const struct router_local *local, const struct router_member *member)
{
    return strcmp(member->address, router_roster_self(local->router->roster)->address) == 0;
}

static const struct router_stopped *stopped_of(const struct router_local *local)
{
    struct router *router = local->router;
    router_stopped_follow(&router->cluster_port->stopped, router->allocator, router->roster,
                          router->now_us);
    return &router->cluster_port->stopped;
}

/* Routers have no bus, so its port is shown as 0. */
static void node_line_begin(struct base_builder *text, const struct router_member *member)
{
    struct wire_router_address address = wire_router_address_of(member->address);
    char id[ROUTER_MEMBER_ID_SIZE];
    base_builder_format(text, "%s %.*s:%u@0 ", router_member_id(member, id), (int)address.host.size,
                        (const char *)address.host.data, (unsigned)address.port);
}

/* The epoch of a member is its place, since tools want them to differ. */
static void reply_nodes(struct router_local *local)
{
    const struct router_slots *slots = slots_of(local);
    struct router_members members = members_of(local);
    if (slots == NULL)
        return;
    struct base_builder text = base_builder_empty(local->router->allocator);
    for (size_t i = 0; i < members.count; i++) {
        const struct router_member *member = &members.list[i];
        struct router_slot_range range;
        node_line_begin(&text, member);
        base_builder_format(&text, "%smaster - 0 0 %zu connected",
                            is_self(local, member) ? "myself," : "", i + 1);
        for (uint32_t slot = 0; range_next(slots, i, &slot, &range);)
            base_builder_format(&text, " %u-%u", (unsigned)range.first, (unsigned)range.last);
        base_builder_text(&text, "\n");
    }
    const struct router_stopped *stopped = stopped_of(local);
    for (size_t i = 0; i < stopped->count; i++) {
        node_line_begin(&text, &stopped->list[i].member);
        base_builder_text(&text, "master,fail - 0 0 0 disconnected\n");
    }
    router_reply_verbatim(local->out, local->connection->protocol, base_builder_bytes(&text));
    base_builder_fini(&text);
}

static void reply_info(struct router_local *local)
{
    struct router_members members = members_of(local);
    struct base_builder *text = &local->router->scratch;
    unsigned slots = members.count > 0 ? ROUTER_SLOT_COUNT : 0;
    size_t epoch = 0;
    for (size_t i = 0; i < members.count; i++)
        epoch = is_self(local, &members.list[i]) ? i + 1 : epoch;
    text->size = 0;
    base_builder_format(text,
                        "cluster_state:%s\r\ncluster_slots_assigned:%u\r\ncluster_slots_ok:%u\r\n"
                        "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\n",
                        members.count > 0 ? "ok" : "fail", slots, slots);
    base_builder_format(text,
                        "cluster_known_nodes:%zu\r\ncluster_size:%zu\r\n"
                        "cluster_current_epoch:%zu\r\ncluster_my_epoch:%zu\r\n",
                        members.count + stopped_of(local)->count, members.count, members.count,
                        epoch);
    router_reply_verbatim(local->out, local->connection->protocol, base_builder_bytes(text));
}

static void reply_myid(struct router_local *local)
{
    const struct router_member *self = router_roster_self(local->router->roster);
    char id[ROUTER_MEMBER_ID_SIZE];
    router_reply_bulk_text(local->out, router_member_id(self, id));
}

static void reply_keyslot(struct router_local *local)
{
    router_reply_integer(local->out, router_slot_of(local->args[2]));
}

static void reply_replicas(struct router_local *local)
{
    router_reply_array(local->out, 0);
}

bool router_cluster_needs_members(const struct base_bytes *args, size_t arg_count)
{
    return arg_count == 2 && (base_word_is(args[1], "slots") || base_word_is(args[1], "shards") ||
                              base_word_is(args[1], "nodes"));
}

void router_cluster_command(struct router_local *local)
{
    static const struct router_subcommand rows[] = {
        {"info", 2, reply_info, "INFO -- Count the live routers."},
        {"keyslot", 3, reply_keyslot, "KEYSLOT <key> -- Tell the slot of a key."},
        {"myid", 2, reply_myid, "MYID -- Tell the id of this router."},
        {"myshardid", 2, reply_myid, NULL},
        {"nodes", 2, reply_nodes, "NODES -- Show the live and the lately stopped routers."},
        {"replicas", 3, reply_replicas, "REPLICAS <id> -- List nothing: routers have no replicas."},
        {"slaves", 3, reply_replicas, NULL},
        {"shards", 2, reply_shards, "SHARDS -- List the live routers, each with its slots."},
        {"slots", 2, reply_slots, "SLOTS -- List the ranges of slots, each with its router."},
        {NULL, 0, NULL, NULL},
    };
    local->connection->asks_sentinel = base_word_is(local->args[0], "sentinel");
    if (local->connection->asks_sentinel)
        router_sentinel(local);
    else
        router_subcommand_run(local, "CLUSTER", rows);
}
