#include "shard/node/routers/routers.h"

#include <stdio.h>

#include "shard/node/routers/roster.h"

/* After a node's start, a router needs a moment to connect again, and then up to a second to report. */
enum { SETTLE_MS = 5000 };

static_assert((int)SETTLE_MS >= (int)WIRE_ROSTER_SILENT_MS, "the roster is complete first");

/* The row exists while the node expects routers. */
static const uint8_t expected_key[] = {'m', 'r', 'o', 'u', 't'};

struct node_routers {
    struct node_core *node;
    struct node_router_table table;
    struct node_roster roster;
    bool takes_reports;      /* The map has a replica of the placement group here. */
    uint64_t complete_at_ms; /* BASE_NEVER: that replica does not vote, so no router reports. */
    bool expects, row_expects;
    uint64_t full_until_ms, refused_until_ms; /* Until then the status tells of both. */
    char refused_peer[SHARD_CALLER_ADDRESS_SIZE];
    struct monitor_clients libtorc;
};

/* ---- Start, end and the stored row ---- */

struct node_routers *node_routers_new(struct node_core *node)
{
    struct node_routers *routers = base_alloc(node->allocator, sizeof(*routers));
    *routers = (struct node_routers){.node = node,
                                     .table.allocator = node->allocator,
                                     .roster.allocator = node->allocator,
                                     .complete_at_ms = BASE_NEVER};
    struct store_value row;
    if (store_kv_get(node->kv, NULL, base_bytes_of(expected_key, sizeof(expected_key)), &row) ==
        TORC_OK) {
        routers->expects = routers->row_expects = true;
        store_value_release(&row);
    }
    node_routers_map_changed(routers);
    return routers;
}

void node_routers_free(struct node_routers *routers)
{
    node_router_table_fini(&routers->table);
    node_roster_fini(&routers->roster);
    base_free(routers->node->allocator, routers, sizeof(*routers));
}

/* The state has no write-ahead log, so only a flush makes the row survive a crash. */
void node_routers_turn(struct node_routers *routers)
{
    struct node_core *node = routers->node;
    if (routers->expects == routers->row_expects)
        return;
    const struct base_bytes key = base_bytes_of(expected_key, sizeof(expected_key));
    struct store_batch *batch = store_batch_new(node->allocator);
    if (routers->expects)
        store_batch_put(batch, key, base_bytes_text("1"));
    else
        store_batch_delete(batch, key);
    if (store_kv_write(node->kv, batch) == TORC_OK) { /* Otherwise a later turn tries again. */
        routers->row_expects = routers->expects;
        store_kv_flush(node->kv);
    }
    store_batch_free(batch);
}

void node_routers_map_changed(struct node_routers *routers)
{
    const struct node_core *node = routers->node;
    if (node->map.version == 0)
        return;
    const struct cluster_map_replica *replica = cluster_map_replica_on(
        cluster_map_find_group(&node->map, CLUSTER_PLACEMENT_GROUP), node->config.id);
    if (replica == NULL || !replica->voter)
        routers->complete_at_ms = BASE_NEVER;
    else if (routers->complete_at_ms == BASE_NEVER)
        routers->complete_at_ms = node->now_ms + SETTLE_MS;
    /* The reports go to other nodes from now on, so all routers would soon look unreachable here. */
    if (replica == NULL && routers->takes_reports) {
        node_router_table_fini(&routers->table);
        routers->expects = false;
    }
    routers->takes_reports = replica != NULL;
}

/* ---- Messages ---- */

static struct node_router_origin origin_of(const struct node_core *node,
                                           const struct access_caller *caller, uint32_t instance)
{
    return (struct node_router_origin){
        .instance = instance,
        .peer = caller->address == NULL ? "" : caller->address,
        .key = caller->proof == ACCESS_PROOF_KEY
                   ? access_record_find_key(&node->access.record, caller->key)
                   : NULL};
}

/* Every role may ask for the map. But a reader or a viewer must not make the cluster look degraded. */
static bool may_be_router(const struct node_core *node, const struct access_caller *caller)
{
    return access_role_routes(access_caller_role(caller, &node->access.record));
}

static void calls_add(struct node_routers *routers, const struct access_caller *caller,
                      const Torc__Wire__ClientCounts *calls)
{
    const struct node_core *node = routers->node;
    const struct monitor_client_counts counts = monitor_client_counts_read(calls);
    /* A viewer may ask for the map, but can make no calls. */
    if (access_caller_role(caller, &node->access.record) != ACCESS_ROLE_VIEWER)
        monitor_clients_add(&routers->libtorc, &counts, node->now_ms);
}

void node_routers_map_request(struct node_routers *routers, const struct access_caller *caller,
                              uint32_t instance, const Torc__Wire__MapRequest *request)
{
    struct node_core *node = routers->node;
    if (request->calls != NULL)
        calls_add(routers, caller, request->calls);
    if (request->report == NULL || !routers->takes_reports || !may_be_router(node, caller))
        return;
    if (!wire_router_report_fits(request->report)) {
        node->counters.refused_malformed++;
        return;
    }
    routers->expects = true;
    if (!node_router_table_report(&routers->table, origin_of(node, caller, instance),
                                  request->report, node->now_ms))
        routers->full_until_ms = node->now_ms + WIRE_ROUTER_SILENT_MS;
}

static void tell_departure(struct node_routers *routers, uint32_t instance)
{
    Torc__Wire__Roster news = TORC__WIRE__ROSTER__INIT;
    news.left = instance;
    for (size_t i = 0; i < routers->roster.count; i++)
        node_send_map_with(routers->node, routers->roster.members[i].route,
                           UINT64_MAX /* known version */, &news);
}

/* A new voter sends no roster until each live router has had the time to ask it, or to give up its rank. */
static bool has_complete_roster(const struct node_routers *routers)
{
    return routers->node->now_ms + (SETTLE_MS - WIRE_ROSTER_SILENT_MS) >= routers->complete_at_ms;
}

void node_routers_answer(struct node_routers *routers, const struct access_caller *caller,
                         uint64_t route, uint32_t instance, const Torc__Wire__MapRequest *request)
{
    struct node_core *node = routers->node;
    Torc__Wire__Roster *answer = NULL;
    bool asks = request->roster != NULL && routers->takes_reports && may_be_router(node, caller);
    if (asks && !(wire_roster_entry_fits(request->roster->self) &&
                  wire_host_lists_fit(request->roster->hosts))) {
        node->counters.refused_malformed++;
    } else if (asks) {
        if (node_roster_hear(&routers->roster, instance, route, request->roster->self,
                             node->now_ms))
            tell_departure(routers, instance);
        if (has_complete_roster(routers))
            answer = node_roster_answer_new(&routers->roster, request->roster);
    }
    node_send_map_with(node, route, request->known_version, answer);
    if (answer != NULL)
        node_roster_answer_free(&routers->roster, answer);
}

void node_routers_key_refused(struct node_routers *routers, const uint8_t key[ACCESS_KEY_SIZE],
                              const char *peer)
{
    uint64_t now_ms = routers->node->now_ms;
    node_router_table_refuse(&routers->table, key, peer, now_ms);
    snprintf(routers->refused_peer, sizeof(routers->refused_peer), "%s", peer);
    routers->refused_until_ms = now_ms + WIRE_ROUTER_SILENT_MS;
}

void node_routers_forget(struct node_routers *routers, uint64_t route,
                         const Torc__Wire__Place *place)
{
    const Torc__Wire__ForgetRouters *forget = place->forget_routers;
    if (forget->n_instances > WIRE_ROUTERS_MAX) {
        node_send_result(routers->node, route, place->id, TORC_TOO_LARGE,
                         "the list has more routers than a node knows", 0);
        return;
    }
    for (size_t i = 0; i < forget->n_instances; i++)
        node_router_table_forget(&routers->table, forget->instances[i]);
    if (forget->expects_none)
        routers->expects = false;
    node_send_result(routers->node, route, place->id, TORC_OK, "", 0);
}

/* ---- Looking ---- */

void node_routers_refresh(struct node_routers *routers)
{
    node_router_table_prune(&routers->table, routers->node->now_ms);
}

const struct node_router_table *node_routers_table(const struct node_routers *routers)
{
    return &routers->table;
}

static bool is_complete(const struct node_routers *routers)
{
    return routers->node->now_ms >= routers->complete_at_ms;
}

bool node_routers_are_expected(const struct node_routers *routers)
{
    return routers->expects && is_complete(routers);
}

Torc__Wire__ClientReport *node_routers_libtorc(struct node_routers *routers,
                                               struct monitor_clients_message *room)
{
    return monitor_clients_report(&routers->libtorc, routers->node->now_ms, room);
}

/* The message, its rows and the pointers to them share one allocation. */
static size_t message_size(size_t count)
{
    return sizeof(Torc__Wire__RouterTable) +
           count * (sizeof(Torc__Wire__KnownRouter) + sizeof(Torc__Wire__KnownRouter *));
}

Torc__Wire__RouterTable *node_routers_message_new(struct node_routers *routers)
{
    const struct node_core *node = routers->node;
    node_routers_refresh(routers);
    size_t count = routers->table.count;
    if (!routers->takes_reports)
        return NULL;
    Torc__Wire__RouterTable *message = base_alloc(node->allocator, message_size(count));
    Torc__Wire__KnownRouter *rows = (Torc__Wire__KnownRouter *)(message + 1);
    torc__wire__router_table__init(message);
    message->routers = (Torc__Wire__KnownRouter **)(rows + count);
    message->n_routers = count;
    message->is_complete = is_complete(routers);
    message->expects_routers = routers->expects;
    message->is_full = node->now_ms < routers->full_until_ms;
    if (node->now_ms < routers->refused_until_ms)
        message->refused_peer = routers->refused_peer;
    for (size_t i = 0; i < count; i++) {
        struct node_router *router = &routers->table.list[i];
        torc__wire__known_router__init(&rows[i]);
        rows[i].instance = router->instance;
        rows[i].state = node_router_state(router, node->now_ms);
        rows[i].silent_ms = node_router_silent_ms(router, node->now_ms);
        rows[i].peer = router->peer;
        rows[i].key = router->key.name;
        rows[i].report = (ProtobufCBinaryData){.len = router->report_size, .data = router->report};
        message->routers[i] = &rows[i];
    }
    return message;
}

void node_routers_message_free(const struct node_routers *routers, Torc__Wire__RouterTable *message)
{
    if (message != NULL)
        base_free(routers->node->allocator, message, message_size(message->n_routers));
}
