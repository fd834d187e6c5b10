/*
 * Describes the node and its replicas to the tool, which plans the recovery from the answers of all survivors.
 */
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/recover/recover_int.h"
#include "shard/node/repair/repair.h"

/* ---- One replica ---- */

bool node_replica_is_usable(const struct node_replica *replica)
{
    return replica->state == NODE_REPLICA_RUNNING && !replica->trouble_stays;
}

/* The log gets the decided mark only with later records, so after a restart a replica may not know that its last
 * entries were decided. The entries of one generation that follow the decided ones without a gap are a prefix
 * of what that leader proposed. An entry of another generation may rely on a value that this replica lacks. */
uint64_t node_kept_slot(const struct node_core *node, const struct node_replica *replica)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    /* Group 0 gets the newest map of any survivor instead. Its undecided entries may be those of a deposed
     * leader, and would give a version of the map a second content. */
    if (replica->placement != NULL)
        return info.decided;
    /* After a crash, the kept entries of an earlier FORCE may look decided. */
    const struct node_stopped *stopped =
        replica->is_stopped ? node_stopped_of(node, replica) : NULL;
    uint64_t kept_max = stopped != NULL && stopped->kept != 0 ? stopped->kept : info.last;
    const struct consensus_entry *first =
        shard_group_entry_at(replica->consensus, info.decided + 1);
    uint64_t kept = info.decided;
    for (; first != NULL && kept < kept_max; kept++) {
        const struct consensus_entry *next = shard_group_entry_at(replica->consensus, kept + 1);
        if (next == NULL || next->kind == CONSENSUS_MEMBERS ||
            !base_generation_equal(next->generation, first->generation))
            break;
    }
    return kept;
}

uint64_t node_replica_time(const struct node_core *node, const struct node_replica *replica)
{
    const struct node_stopped *stopped = node_stopped_of(node, replica);
    if (stopped != NULL && stopped->has_time && node_holds(node))
        return stopped->time_ms;
    if (replica->service == NULL)
        return 0;
    const struct shard_machine *machine = shard_service_machine(replica->service);
    struct shard_machine_info info;
    shard_machine_info(machine, &info);
    /* A clock that is ahead of the wall would name too late a time. */
    if (base_hlc_to_ms(info.clock) > node->wall_ms + SHARD_CLOCK_ERROR_MS)
        return 0;
    uint64_t clock = shard_oldest_lock(machine, info.clock);
    /* The stamps of a leader may be ahead of the right time by so much. */
    uint64_t time_ms = base_hlc_to_ms(clock);
    return time_ms > SHARD_CLOCK_ERROR_MS ? time_ms - SHARD_CLOCK_ERROR_MS : 0;
}

/* A leader that has lost its majority steps down only after a timeout. */
static bool leads_majority(const struct node_replica *replica, const struct consensus_info *info)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    uint32_t answering = 0;
    if (!info->serving || info->changing || replica->is_stopped)
        return false;
    shard_group_progress(replica->consensus, progress);
    for (uint32_t i = 0; i < members->count; i++)
        answering |= (uint32_t)progress[i].answers << i;
    return consensus_members_have_quorum(members, answering);
}

struct replica_look {
    Torc__Wire__ReplicaLook look;
    Torc__Wire__Group group;
    struct node_members_message members;
    size_t whole_capacity;
};

/* Lists the vnodes of which the replica has all rows, so that a plan can count those that no replica has. */
static void list_whole(const struct node_core *node, const struct node_replica *replica,
                       struct replica_look *to)
{
    const struct shard_machine *machine = shard_service_machine(replica->service);
    Torc__Wire__ReplicaLook *look = &to->look;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << shard_machine_vnode_bits(machine); vnode++) {
        enum move_state state = shard_vnode_at(machine, vnode)->state;
        if (state != MOVE_OWNED && state != MOVE_SEALED)
            continue;
        look->whole = base_array_reserve(node->allocator, look->whole, &to->whole_capacity,
                                         look->n_whole + 1, sizeof(*look->whole));
        look->whole[look->n_whole++] = vnode;
    }
}

static void describe_log(const struct node_replica *replica, struct replica_look *to)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    node_members_message(members, &to->members);
    to->group.order = members->order;
    to->group.replicas = to->members.pointers;
    to->group.n_replicas = to->members.count;
    to->look.votes = !info.amnesiac && shard_group_trouble(replica->consensus) == TORC_OK;
    to->look.leads = leads_majority(replica, &info);
    to->look.decided = to->look.kept = info.decided;
    to->look.round = info.round_max;
}

static void describe_replica(const struct node_core *node, const struct node_replica *replica,
                             struct replica_look *to)
{
    torc__wire__replica_look__init(&to->look);
    torc__wire__group__init(&to->group);
    to->group.id = replica->group;
    to->group.consensus = replica->birth.group.consensus;
    to->look.group = &to->group;
    to->look.replica = replica->replica;
    to->look.stopped = replica->is_stopped;
    to->look.forced =
        node_holds(node) && !replica->is_stopped && node_stopped_of(node, replica) != NULL;
    if (replica->consensus != NULL)
        describe_log(replica, to);
    if (!node_replica_is_usable(replica))
        return;
    to->look.usable = true;
    to->look.kept = node_kept_slot(node, replica);
    to->look.time_ms = node_replica_time(node, replica);
    if (replica->service != NULL) {
        struct shard_machine_info info;
        shard_machine_info(shard_service_machine(replica->service), &info);
        to->group.closing = info.closed;
    }
}

/* ---- The node ---- */

struct node_look {
    Torc__Wire__RecoverLook look;
    ProtobufCBinaryData survivors[CLUSTER_MAP_NODES_MAX];
    Torc__Wire__SilentPeer peers[CLUSTER_MAP_NODES_MAX], *peer_list[CLUSTER_MAP_NODES_MAX];
};

static void describe_node(struct node_core *node, struct node_look *to)
{
    const struct node_note *note = &node->fence.note;
    Torc__Wire__RecoverLook *look = &to->look;
    torc__wire__recover_look__init(look);
    look->node = node->config.id;
    look->storage = (ProtobufCBinaryData){WIRE_ID_SIZE, node->config.storage.bytes};
    look->level = node->level.stored;
    look->map_version = node->map.version;
    look->access_version = node->access.record.version;
    look->number = note->number;
    look->hold = node->fence.hold;
    look->lease_ms = node->config.lease_max_ms > node->map.lease_ms ? node->config.lease_max_ms
                                                                    : node->map.lease_ms;
    look->survivors = to->survivors;
    look->n_survivors = note->survivor_count;
    TORC_ASSERT(note->survivor_count <= CLUSTER_MAP_NODES_MAX);
    for (size_t i = 0; i < note->survivor_count; i++)
        to->survivors[i] = (ProtobufCBinaryData){WIRE_ID_SIZE, note->survivors[i].bytes};
    look->peers = to->peer_list;
    look->n_peers = node->peer_count;
    for (size_t i = 0; i < node->peer_count; i++) {
        Torc__Wire__SilentPeer *peer = to->peer_list[i] = &to->peers[i];
        torc__wire__silent_peer__init(peer);
        peer->node = node->peers[i].id;
        peer->silent_ms = node->now_ms - node->peers[i].heard_ms;
    }
}

void node_send_look(struct node_core *node, uint64_t route, const Torc__Wire__Recover *request)
{
    size_t count = node->replica_count + 1; /* An allocation cannot be empty. */
    struct node_look *whole = base_alloc(node->allocator, sizeof(*whole));
    struct replica_look *replicas = base_alloc_zero(node->allocator, count * sizeof(*replicas));
    Torc__Wire__ReplicaLook **list =
        base_alloc(node->allocator, count * sizeof(Torc__Wire__ReplicaLook *));
    describe_node(node, whole);
    for (size_t i = 0; i < node->replica_count; i++) {
        describe_replica(node, node->replicas[i], &replicas[i]);
        list[i] = &replicas[i].look;
        if (request->number == 0 && list[i]->usable && node->replicas[i]->service != NULL)
            list_whole(node, node->replicas[i], &replicas[i]);
    }
    whole->look.replicas = list;
    whole->look.n_replicas = node->replica_count;
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    reply.look = &whole->look;
    node_send_recover_reply(node, route, request, &reply);
    for (size_t i = 0; i + 1 < count; i++)
        base_array_free(node->allocator, list[i]->whole, &replicas[i].whole_capacity,
                        sizeof(uint32_t));
    base_free(node->allocator, list, count * sizeof(Torc__Wire__ReplicaLook *));
    base_free(node->allocator, replicas, count * sizeof(*replicas));
    base_free(node->allocator, whole, sizeof(*whole));
}
