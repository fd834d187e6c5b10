/*
 * Sends the answers of a turn to the requesters, in bundles to those that take them. A requester that asked the
 * wrong group learns which group owns the vnode.
 */
#include "lib/base/assert.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/core/core.h"
#include "lib/wire/bundle.h"

static_assert((int)SHARD_CONFIRMATIONS == (int)CLUSTER_PLACEMENT_GROUP, "it has no replies");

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

struct reply_body { /* It points into itself. */
    Torc__Wire__Reply body;
    Torc__Wire__VnodeOwner owners[NODE_MOVED_MAX], *moved[NODE_MOVED_MAX];
};

static void describe(struct node_core *node, struct shard_reply *reply, struct reply_body *ret_body)
{
    const struct node_replica *replica = node_find_replica(node, reply->group);
    TORC_ASSERT(replica != NULL && replica->service != NULL);
    Torc__Wire__Reply *body = &ret_body->body;
    torc__wire__reply__init(body);
    body->group = reply->group;
    body->answer_count = reply->answer_count;
    const struct shard_machine *machine = shard_service_machine(replica->service);
    const struct shard_settled settled = shard_machine_settled(machine);
    body->clock = shard_machine_clock(machine);
    body->settled = settled.clock;
    body->unversioned_at = settled.unversioned_at;
    body->stamp = shard_service_stamp(replica->service, &node->clocks, node->now_ms);
    body->clock_ahead_ms =
        shard_service_clock_ahead_ms(replica->service, &node->clocks, node->now_ms);
    body->no_time = node->no_time.text;
    body->may_be_cut_off = node->no_time.code != WIRE_TROUBLE_NONE &&
                           shard_clocks_may_be_cut_off(&node->clocks, node->now_ms);
    body->credit = shard_service_credit(replica->service, reply->route);
    body->map_version = node->map.version;
    body->leader_node = shard_service_leader_node(replica->service);
    const struct shard_shortage *shortage = shard_service_shortage(replica->service);
    body->disk_node = shortage->node;
    body->disk_free_bytes = shortage->free_bytes;
    body->disk_needed_bytes = shortage->needed_bytes;
    if (reply->claim.size > 0) {
        body->claim = (ProtobufCBinaryData){reply->claim.size, reply->claim.bytes};
        body->question = reply->claim.question;
    }
    body->waits = node_explain_reply(node, reply, shard_group_history(replica->consensus));
    body->moved = ret_body->moved;
    body->n_moved = find_moved(node, reply, ret_body->owners);
    for (size_t i = 0; i < body->n_moved; i++)
        ret_body->moved[i] = &ret_body->owners[i];
}

static void send_alone(struct node_core *node, struct shard_reply *reply)
{
    struct reply_body described;
    describe(node, reply, &described);
    node_send(node, 0, reply->route, WIRE_TYPE_REPLY, &described.body.base,
              base_bytes_of(reply->answers, reply->answers_size));
}

static void send_bundle(struct node_core *node, struct shard_reply *const *replies, size_t count)
{
    struct base_builder *body = &node->sends.bundle_body, *payload = &node->sends.bundle_payload;
    Torc__Wire__Replies rest = TORC__WIRE__REPLIES__INIT;
    for (size_t i = 0; i < count; i++) {
        if (replies[i]->group == SHARD_CONFIRMATIONS) {
            /* Only a full reply has a successor, and no bundle has room for more beside it. */
            TORC_ASSERT(rest.confirmations.len == 0);
            rest.confirmations =
                (ProtobufCBinaryData){replies[i]->answers_size, replies[i]->answers};
            continue;
        }
        struct reply_body described;
        describe(node, replies[i], &described);
        described.body.payload_size = (uint32_t)replies[i]->answers_size;
        wire_bundle_add_part(body, &described.body.base);
        base_builder_append(payload, base_bytes_of(replies[i]->answers, replies[i]->answers_size));
    }
    if (rest.confirmations.len > 0)
        wire_bundle_append(body, &rest.base);
    node_send_packed(node, replies[0]->route, WIRE_TYPE_REPLIES, base_builder_bytes(body),
                     base_builder_bytes(payload));
    body->size = payload->size = 0;
}

/* Takes the reply at `first`, and the next ones to its requester that may share its message. It stops at a reply
 * that does not fit, so that a group's replies keep their order. Returns their number. */
static size_t gather(const struct node_core *node, size_t first,
                     struct shard_reply *ret_replies[WIRE_BUNDLE_PARTS_MAX])
{
    const struct shard_replies *all = &node->turn.replies;
    ret_replies[0] = &all->list[first];
    size_t count = 1, size = ret_replies[0]->answers_size;
    if (!node_requester_takes_bundles(node, ret_replies[0]->route))
        return count;
    for (size_t i = first + 1; i < all->count && count < WIRE_BUNDLE_PARTS_MAX; i++) {
        if (all->list[i].route != ret_replies[0]->route)
            continue;
        size += all->list[i].answers_size;
        if (size > WIRE_BUNDLE_SIZE_MAX)
            break;
        all->list[i].is_sent = true;
        ret_replies[count++] = &all->list[i];
    }
    return count;
}

void node_send_replies(struct node_core *node)
{
    struct shard_reply *replies[WIRE_BUNDLE_PARTS_MAX];
    for (size_t i = 0; i < node->turn.replies.count; i++) {
        if (node->turn.replies.list[i].is_sent)
            continue;
        size_t count = gather(node, i, replies);
        if (count == 1 && replies[0]->group != SHARD_CONFIRMATIONS)
            send_alone(node, replies[0]);
        else
            send_bundle(node, replies, count);
    }
    shard_replies_clear(&node->turn.replies, node->allocator);
}

void node_send_collected(struct node_core *node)
{
    node_send_outboxes(node);
    node_send_replies(node);
    /* Only now: the answers may have had clocks from before the node found the time. */
    if (node->no_time.code != WIRE_TROUBLE_NONE ||
        shard_clocks_lack_time(&node->clocks, node->now_ms))
        node->no_time = shard_clocks_explain(&node->clocks, node->now_ms);
}
