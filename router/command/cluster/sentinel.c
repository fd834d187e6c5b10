/*
 * router/command/cluster/sentinel -- SENTINEL names the ordinary port of the oldest live router as the master.
 */
#include <stdio.h>
#include <string.h>

#include "router/command/cluster/port.h"
#include "router/command/local/pubsub.h"
#include "router/resp/reply.h"

/* Any router will do as the master. So one that hears no voter names itself, and not a router that may have died. */
static const struct router_member *master_of(const struct router *router)
{
    const struct router_roster *roster = router->roster;
    struct router_members members = router_roster_members(roster);
    return members.count > 0 && router_roster_is_current(roster) ? &members.list[0]
                                                                 : router_roster_self(roster);
}

static bool is_other(const struct router *router, const struct router_member *member)
{
    return strcmp(member->address, router_roster_self(router->roster)->address) != 0;
}

static size_t other_count(const struct router *router)
{
    struct router_members members = router_roster_members(router->roster);
    size_t count = 0;
    for (size_t i = 0; i < members.count; i++)
        count += is_other(router, &members.list[i]);
    return count;
}

static bool names_master(const struct router_local *local)
{
    return base_bytes_equal(local->args[2], base_bytes_text(router_master_name(local->router)));
}

/* False: the error was replied. */
static bool check_name(struct router_local *local)
{
    if (!names_master(local))
        router_local_fail(local, "ERR No such master with that name");
    return names_master(local);
}

/* Sentinels send numbers as text. */
static void reply_number(struct base_builder *out, size_t number)
{
    char text[24];
    (void)snprintf(text, sizeof(text), "%zu", number);
    router_reply_bulk_text(out, text);
}

/* Begins the map of a master or a Sentinel. The caller adds `more` pairs. */
static void reply_instance(struct router_local *local, const struct router_member *member,
                           bool is_master, size_t more)
{
    static const struct {
        const char *name, *value;
    } fixed[] = {{"link-pending-commands", "0"},
                 {"link-refcount", "1"},
                 {"last-ping-sent", "0"},
                 {"last-ok-ping-reply", "0"},
                 {"last-ping-reply", "0"}};
    const size_t fixed_count = sizeof(fixed) / sizeof(fixed[0]);
    struct base_builder *out = local->out;
    struct wire_router_address address =
        wire_router_address_of(is_master ? member->master_address : member->address);
    char id[ROUTER_MEMBER_ID_SIZE];
    (void)router_member_id(member, id);
    router_reply_map(out, local->connection->protocol, 6 + fixed_count + more);
    router_reply_bulk_text(out, "name");
    router_reply_bulk_text(out, is_master ? router_master_name(local->router) : id);
    router_reply_bulk_text(out, "ip");
    router_reply_bulk(out, address.host);
    router_reply_bulk_text(out, "port");
    reply_number(out, address.port);
    router_reply_bulk_text(out, "runid");
    router_reply_bulk_text(out, id);
    router_reply_bulk_text(out, "flags");
    router_reply_bulk_text(out, is_master ? "master" : "sentinel");
    for (size_t i = 0; i < fixed_count; i++) {
        router_reply_bulk_text(out, fixed[i].name);
        router_reply_bulk_text(out, fixed[i].value);
    }
    router_reply_bulk_text(out, "down-after-milliseconds");
    reply_number(out, WIRE_ROSTER_SILENT_MS);
}

static void reply_master_state(struct router_local *local)
{
    struct base_builder *out = local->out;
    reply_instance(local, master_of(local->router), true /* is_master */, 5);
    router_reply_bulk_text(out, "role-reported");
    router_reply_bulk_text(out, "master");
    router_reply_bulk_text(out, "config-epoch");
    reply_number(out, 0);
    router_reply_bulk_text(out, "num-slaves");
    reply_number(out, 0);
    router_reply_bulk_text(out, "num-other-sentinels");
    reply_number(out, other_count(local->router));
    router_reply_bulk_text(out, "quorum");
    reply_number(out, 1);
}

static void reply_master(struct router_local *local)
{
    if (check_name(local))
        reply_master_state(local);
}

static void reply_masters(struct router_local *local)
{
    router_reply_array(local->out, 1);
    reply_master_state(local);
}

static void reply_master_address(struct router_local *local)
{
    if (!names_master(local)) {
        router_reply_null_array(local->out, local->connection->protocol);
        return;
    }
    struct wire_router_address address =
        wire_router_address_of(master_of(local->router)->master_address);
    router_reply_array(local->out, 2);
    router_reply_bulk(local->out, address.host);
    reply_number(local->out, address.port);
}

static void reply_replicas(struct router_local *local)
{
    if (check_name(local))
        router_reply_array(local->out, 0);
}

static void reply_sentinels(struct router_local *local)
{
    struct router_members members = router_roster_members(local->router->roster);
    if (!check_name(local))
        return;
    router_reply_array(local->out, other_count(local->router));
    for (size_t i = 0; i < members.count; i++) {
        if (is_other(local->router, &members.list[i]))
            reply_instance(local, &members.list[i], false /* is_master */, 0);
    }
}

static void reply_myid(struct router_local *local)
{
    const struct router_member *self = router_roster_self(local->router->roster);
    char id[ROUTER_MEMBER_ID_SIZE];
    router_reply_bulk_text(local->out, router_member_id(self, id));
}

static void reply_quorum(struct router_local *local)
{
    if (check_name(local))
        router_reply_simple(local->out, "OK one live router is enough");
}

void router_sentinel(struct router_local *local)
{
    static const struct router_subcommand rows[] = {
        {"ckquorum", 3, reply_quorum, "CKQUORUM <name> -- Say OK: a failover needs no quorum."},
        {"get-master-addr-by-name", 3, reply_master_address,
         "GET-MASTER-ADDR-BY-NAME <name> -- Tell the host and port of the master."},
        {"get-primary-addr-by-name", 3, reply_master_address, NULL},
        {"master", 3, reply_master,
         "MASTER <name> -- Describe the master: the oldest live router."},
        {"primary", 3, reply_master, NULL},
        {"masters", 2, reply_masters, "MASTERS -- The same as a list of one."},
        {"primaries", 2, reply_masters, NULL},
        {"myid", 2, reply_myid, "MYID -- Tell the id of this router."},
        {"replicas", 3, reply_replicas,
         "REPLICAS <name> -- List nothing: routers have no replicas."},
        {"slaves", 3, reply_replicas, NULL},
        {"sentinels", 3, reply_sentinels, "SENTINELS <name> -- List the other live routers."},
        {NULL, 0, NULL, NULL},
    };
    router_subcommand_run(local, "SENTINEL", rows);
}

static void append_address(struct base_builder *text, const char *whole)
{
    struct wire_router_address address = wire_router_address_of(whole);
    base_builder_format(text, " %.*s %u", (int)address.host.size, (const char *)address.host.data,
                        (unsigned)address.port);
}

/* Each router tells only its own subscribers, as each Sentinel does. */
void router_sentinel_follow(struct router *router)
{
    struct router_cluster_port *port = router->cluster_port;
    const char *address = master_of(router)->master_address;
    if (strcmp(address, port->master_address) == 0)
        return;
    struct base_builder text = base_builder_empty(router->allocator);
    base_builder_text(&text, router_master_name(router));
    append_address(&text, port->master_address);
    append_address(&text, address);
    (void)snprintf(port->master_address, sizeof(port->master_address), "%s", address);
    const struct wire_published message = {.channel = base_bytes_text("+switch-master"),
                                           .text = base_builder_bytes(&text)};
    router->tells_of_master = true;
    router_pubsub_tell(router, &message);
    router->tells_of_master = false;
    base_builder_fini(&text);
}
