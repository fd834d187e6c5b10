/*
 * Tells the placement group which vnodes the groups of this node own, because the map lags behind the
 * groups' logs. Also has the map pause all moves when the copy of a moved vnode differs from the
 * original.
 */
#include "shard/leader/moves.h"
#include "shard/node/lifecycle/lifecycle_int.h"
#include "shard/machine/vnodes/vnodes.h"

enum {
    NODE_PUBLISH_INTERVAL_MS = 300,
    NODE_PUBLISH_MAX = 4096, /* Vnodes in one message to the placement group. */
};

static const struct move_vnode *vnode_of(const struct node_replica *replica, uint32_t vnode)
{
    return shard_vnode_at(shard_service_machine(replica->service), vnode);
}

struct unpublished { /* Vnodes whose owner the map does not know yet. */
    Torc__Wire__VnodeOwner *owners;
    size_t count;
    size_t awaited; /* Vnodes that the compared groups are still to get. */
    bool is_news;   /* A group's vnodes have changed since the last message. */
};

static void compare_group(const struct node_core *node, const struct node_replica *replica,
                          struct unpublished *unpublished)
{
    uint32_t vnode_count = UINT32_C(1) << node->map.vnode_bits;
    for (uint32_t v = 0; v < vnode_count && unpublished->count < NODE_PUBLISH_MAX; v++) {
        const struct move_vnode *log = vnode_of(replica, v);
        unpublished->awaited += log->state != MOVE_OWNED && node->map.targets[v] == replica->group;
        if (log->state != MOVE_OWNED || log->epoch <= node->map.epochs[v])
            continue;
        if (unpublished->owners == NULL)
            unpublished->owners =
                base_alloc(node->allocator, NODE_PUBLISH_MAX * sizeof(*unpublished->owners));
        Torc__Wire__VnodeOwner *owner = &unpublished->owners[unpublished->count++];
        torc__wire__vnode_owner__init(owner);
        owner->vnode = v;
        owner->group = replica->group;
        owner->epoch = log->epoch;
    }
}

/* Whether the map has the group. The placement group refuses a whole message if it names a group
 * that the map does not have. */
static bool is_placed(const struct node_core *node, const struct node_replica *replica)
{
    return replica->birth.vnode_bits == node->map.vnode_bits &&
           cluster_map_find_group(&node->map, replica->group) != NULL;
}

/* Compares the map with what the groups own. A group is compared again only when its vnodes or the
 * map have changed. */
static void compare(struct node_lifecycle *lifecycle, struct unpublished *unpublished)
{
    struct node_core *node = lifecycle->node;
    bool again =
        lifecycle->published_map != node->map.version || lifecycle->publish_at_ms != BASE_NEVER;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL ||
            !is_placed(node, replica))
            continue;
        struct node_replica_lifecycle *state = node_replica_lifecycle(node, replica);
        bool leads = shard_service_leads(replica->service);
        uint64_t version = 1 + shard_vnodes_version(shard_service_machine(replica->service));
        if (!leads)
            state->published = 0;
        if (leads && (again || state->published != version)) {
            unpublished->is_news |= state->published != version;
            state->published = version;
            compare_group(node, replica, unpublished);
        }
    }
    lifecycle->published_map = node->map.version;
}

static void publish(struct node_core *node, const struct unpublished *unpublished)
{
    Torc__Wire__VnodeOwner **owners =
        base_alloc(node->allocator, unpublished->count * sizeof(Torc__Wire__VnodeOwner *));
    for (size_t i = 0; i < unpublished->count; i++)
        owners[i] = &unpublished->owners[i];
    Torc__Wire__Publish published = TORC__WIRE__PUBLISH__INIT;
    published.owners = owners;
    published.n_owners = unpublished->count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_PUBLISH;
    place.publish = &published;
    /* A follower refuses the message, and a rebalance would wait for the next one. So the known leader
     * always gets it too. */
    uint32_t leader = node_place_leader(node), to = node_place_target(node);
    if (leader != 0 && leader != to)
        node_place(node, leader, &place);
    node_place(node, to, &place);
    base_free(node->allocator, owners, unpublished->count * sizeof(Torc__Wire__VnodeOwner *));
}

static bool pause_is_wanted(const struct node_core *node)
{
    bool wanted = false;
    for (size_t i = 0; i < node->replica_count && !node->map.moves.paused; i++) {
        const struct node_replica *replica = node->replicas[i];
        wanted |= replica->state == NODE_REPLICA_RUNNING && replica->service != NULL &&
                  shard_moves_want_pause(shard_service_moves(replica->service));
    }
    return wanted;
}

static void pause(struct node_core *node)
{
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    settings.paused = true;
    settings.bytes_max = node->map.moves.bytes_max;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &settings;
    node_place(node, node_place_target(node), &place);
}

/* Returns the time until the next message. Each one changes the map on all nodes and routers, so it
 * collects many vnodes. But a rebalance ends only when the map has its last vnodes, so those wait
 * less. A message without effect is repeated soon, and then less and less often. */
static uint64_t wait_ms(const struct unpublished *unpublished, uint64_t last_wait_ms)
{
    enum { LEAST_MS = 40, VNODE_MS = 4 };
    uint64_t ms = LEAST_MS + VNODE_MS * unpublished->awaited;
    if (!unpublished->is_news && ms < 2 * last_wait_ms)
        ms = 2 * last_wait_ms;
    return ms < NODE_PUBLISH_INTERVAL_MS ? ms : NODE_PUBLISH_INTERVAL_MS;
}

void node_publish_turn(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    struct unpublished unpublished = {0};
    bool waits = lifecycle->publish_at_ms != BASE_NEVER && node->now_ms < lifecycle->publish_at_ms;
    if (waits)
        return;
    compare(lifecycle, &unpublished);
    bool pauses = pause_is_wanted(node);
    bool again = unpublished.count > 0 || pauses;
    if (again)
        lifecycle->publish_wait_ms = wait_ms(&unpublished, lifecycle->publish_wait_ms);
    lifecycle->publish_at_ms = again ? node->now_ms + lifecycle->publish_wait_ms : BASE_NEVER;
    if (unpublished.count > 0)
        publish(node, &unpublished);
    if (pauses)
        pause(node);
    base_free(node->allocator, unpublished.owners, NODE_PUBLISH_MAX * sizeof(*unpublished.owners));
}

void node_publish_forget(struct node_replica *replica)
{
    if (replica->lifecycle != NULL)
        replica->lifecycle->published = 0;
}
