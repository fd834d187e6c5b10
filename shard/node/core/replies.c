/*
 * Sends the answers of a turn to the requesters. A requester that asked the wrong group learns which
 * group owns the vnode.
 */
#include "base/assert.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/core/core.h"

enum { NODE_MOVED_MAX = 64 }; /* Vnodes whose owner one message to a requester names. */

/* Finds the present owner of a vnode that the group gave away. The group's log and the map may both
 * name one; the higher epoch is right. False: neither names another group. */
static bool find_owner(const struct node_core *node, uint32_t group, uint32_t vnode,
                       Torc__Wire__VnodeOwner *owner)
{
    const struct node_replica *replica = node_find_replica(node, group);
    torc__wire__vnode_owner__init(owner);
    owner->vnode = vnode;
    if (node->map.version > 0 && vnode < UINT32_C(1) << node->map.vnode_bits) {
        owner->group = node->map.owners[vnode];
        owner->epoch = node->map.epochs[vnode];
    }
    if (vnode < UINT32_C(1) << replica->birth.vnode_bits) {
        const struct move_vnode *log =
            shard_vnode_at(shard_service_machine(replica->service), vnode);
        if (log->to != 0 && log->to_epoch > owner->epoch) {
            owner->group = log->to;
            owner->epoch = log->to_epoch;
        }
    }
    return owner->group != 0 && owner->group != group;
}

/* Finds the owners of the vnodes in those answers that say "moved", so that the requester can ask
 * there at once. Returns how many; each vnode is there once. */
static size_t find_moved(const struct node_core *node, const struct shard_reply *reply,
                         Torc__Wire__VnodeOwner owners[NODE_MOVED_MAX])
{
    struct base_bytes rest = base_bytes_of(reply->answers, reply->answers_size);
    size_t count = 0;
    while (reply->has_moved && rest.size > 0 && count < NODE_MOVED_MAX) {
        struct wire_answer answer;
        enum torc_status status = wire_answer_read(rest, &answer);
        TORC_ASSERT(status == TORC_OK);
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
        uint32_t vnode = (uint32_t)(answer.detail >> 32);
        size_t i = 0;
        while (i < count && owners[i].vnode != vnode)
            i++;
        if (answer.status == WIRE_MOVED && i == count)
            count += find_owner(node, reply->group, vnode, &owners[count]);
    }
    return count;
}

void node_send_replies(struct node_core *node)
{
    Torc__Wire__VnodeOwner owners[NODE_MOVED_MAX];
    Torc__Wire__VnodeOwner *moved[NODE_MOVED_MAX];
    for (size_t i = 0; i < NODE_MOVED_MAX; i++)
        moved[i] = &owners[i];

    for (size_t i = 0; i < node->turn.replies.count; i++) {
        const struct shard_reply *reply = &node->turn.replies.list[i];
        const struct node_replica *replica = node_find_replica(node, reply->group);
        TORC_ASSERT(replica != NULL && replica->service != NULL);
        Torc__Wire__Reply body = TORC__WIRE__REPLY__INIT;
        body.group = reply->group;
        body.answer_count = reply->answer_count;
        struct shard_machine_info info;
        shard_machine_info(shard_service_machine(replica->service), &info);
        body.clock = info.clock;
        body.stamp = shard_service_stamp(replica->service, &node->clocks, node->now_ms);
        body.clock_ahead_ms =
            shard_service_clock_ahead_ms(replica->service, &node->clocks, node->now_ms);
        body.no_time = node->no_time;
        body.credit = shard_service_credit(replica->service, reply->route);
        body.map_version = node->map.version;
        body.leader_node = shard_service_leader_node(replica->service);
        const struct shard_shortage *shortage = shard_service_shortage(replica->service);
        body.disk_node = shortage->node;
        body.disk_free_bytes = shortage->free_bytes;
        body.disk_needed_bytes = shortage->needed_bytes;
        body.moved = moved;
        body.n_moved = find_moved(node, reply, owners);
        node_send(node, 0, reply->route, WIRE_TYPE_REPLY, &body.base,
                  base_bytes_of(reply->answers, reply->answers_size));
    }
    shard_replies_clear(&node->turn.replies, node->allocator);
}

void node_send_collected(struct node_core *node)
{
    node_send_outboxes(node);
    node_send_replies(node);
    /* Only now: the answers may have had clocks from before the node found the time. */
    shard_clocks_explain(&node->clocks, node->now_ms, node->no_time);
}
