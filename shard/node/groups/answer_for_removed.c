/*
 * Answers for groups that were removed. Leaders of other groups may still ask such a group about
 * transactions and moves of vnodes, and nobody has a replica of it any more. So the node of the
 * leader that asks gives the answer itself.
 *
 * It needs only the fact that the group has closed. A group closes when it has nothing of any vnode
 * and no prepared transaction, and when every participant has acknowledged the transactions that
 * the group committed. After that its log never changes. So the answers are:
 *
 *   - The outcome of a transaction that the group coordinated and that the asker still has
 *     prepared: aborted. Had it been committed, the asker would have acknowledged that.
 *   - A commit of a transaction in which the group took part: acknowledged. The group had applied
 *     it, or it would still have had it prepared.
 *   - A request to pre-commit: none. The group may have ended the attempt either way, and
 *     three-phase commit goes on without a silent group.
 *   - A request to prepare: refused, because the keys have moved.
 *   - A copy of a vnode that the group was to get: activated if the map has an epoch of the vnode
 *     that is as high as the copy's, since the map knew all epochs at which the group owned a vnode
 *     before it let go of the group. Otherwise refused, for ever.
 */
#include "lib/base/assert.h"
#include "ring/token.h"
#include "shard/node/groups/groups_int.h"

enum { ANSWERS_MAX = 1024 }; /* In one turn. A leader that gets none asks again. */

struct node_removed_answer {
    bool is_move;
    struct move_message move;
    struct txn_message transaction;
    uint8_t vote[WIRE_ANSWER_HEADER_SIZE]; /* The payload of TXN_SAYS_VOTE. */
};

/* Returns NULL if the turn has as many as it may. */
static struct node_removed_answer *add_answer(struct node_groups *groups)
{
    if (groups->removed_answer_count == ANSWERS_MAX)
        return NULL;
    groups->removed_answers = base_array_reserve(
        groups->node->allocator, groups->removed_answers, &groups->removed_answers_capacity,
        groups->removed_answer_count + 1, sizeof(*groups->removed_answers));
    struct node_removed_answer *answer = &groups->removed_answers[groups->removed_answer_count++];
    *answer = (struct node_removed_answer){0};
    return answer;
}

/* ---- Transactions ---- */

/* Returns the present owner of the first key in the part, encoded as the detail of WIRE_MOVED. */
static uint64_t owner_of_part(const struct node_core *node, struct base_bytes part)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct wire_request request;
    struct wire_op op;
    size_t cursor = 0;
    if (wire_request_read(part, &no_limits, &request) != TORC_OK ||
        !wire_op_next(&request, &cursor, &op))
        return 0;
    uint32_t vnode = ring_vnode(ring_token(op.key, node->map.vnode_bits), node->map.vnode_bits);
    return (uint64_t)vnode << 32 | node->map.owners[vnode];
}

static void answer_transaction(struct node_groups *groups, const struct txn_message *question)
{
    enum txn_message_type type = question->type == TXN_SAYS_PREPARE  ? TXN_SAYS_VOTE
                                 : question->type == TXN_SAYS_COMMIT ? TXN_SAYS_ACKNOWLEDGE
                                                                     : TXN_SAYS_ABORT;
    bool wants_answer = question->type == TXN_SAYS_PREPARE || question->type == TXN_SAYS_COMMIT ||
                        question->type == TXN_SAYS_ASK;
    struct node_removed_answer *answer = wants_answer ? add_answer(groups) : NULL;
    if (answer == NULL)
        return;
    answer->transaction = (struct txn_message){.type = type,
                                               .from = question->to,
                                               .to = question->from,
                                               .attempt = question->attempt,
                                               .mark = question->attempt};
    if (type != TXN_SAYS_VOTE)
        return;
    answer->transaction.vote = TXN_VOTE_NO;
    size_t size =
        wire_answer_begin(answer->vote, sizeof(answer->vote), WIRE_MOVED, question->age.number, 0,
                          owner_of_part(groups->node, question->payload));
    wire_answer_end(answer->vote, size, 0 /* results */);
}

/* ---- Vnodes that move ---- */

static void answer_move(struct node_groups *groups, const struct move_message *question)
{
    struct node_removed_answer *answer = question->is_answer ? NULL : add_answer(groups);
    if (answer == NULL)
        return;
    bool activated = groups->node->map.epochs[question->vnode] >= question->copy.order;
    answer->is_move = true;
    answer->move = (struct move_message){
        .from = question->to,
        .to = question->from,
        .vnode = question->vnode,
        .copy = question->copy,
        .is_answer = true,
        .answer = activated ? MOVE_ANSWER_ACTIVATED : MOVE_ANSWER_REFUSED,
    };
}

/* ---- Both ---- */

void node_answer_for_removed(struct node_groups *groups,
                             const struct shard_leader_message *question)
{
    TORC_ASSERT(cluster_map_has_closed(&groups->node->map, question->to));
    if (question->move != NULL)
        answer_move(groups, question->move);
    else
        answer_transaction(groups, question->transaction);
}

struct shard_leader_message node_removed_answer_at(struct node_groups *groups, size_t index)
{
    TORC_ASSERT(index < groups->removed_answer_count);
    struct node_removed_answer *answer = &groups->removed_answers[index];
    if (answer->is_move)
        return (struct shard_leader_message){.to = answer->move.to, .move = &answer->move};
    if (answer->transaction.type == TXN_SAYS_VOTE)
        answer->transaction.payload = base_bytes_of(answer->vote, sizeof(answer->vote));
    return (struct shard_leader_message){.to = answer->transaction.to,
                                         .transaction = &answer->transaction};
}

void node_removed_answers_free(struct node_groups *groups)
{
    base_array_free(groups->node->allocator, groups->removed_answers,
                    &groups->removed_answers_capacity, sizeof(*groups->removed_answers));
}
