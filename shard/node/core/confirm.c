/*
 * Answers a router that asks which leader a replica follows (docs/understand/reads.md#reads-in-one-round-trip). The answer counts
 * like one to the leader's heartbeat, and needs no sync either: a crash can only lose a promise that nobody has
 * been told of.
 */
#include "lib/base/mutant.h"
#include "shard/node/core/core.h"

/* A replica knows a leader only if it has heard that one since the node started. So a node that runs on an old copy
 * of its disk, and that only routers can reach, does not confirm a generation which it had left long ago. */
static bool may_confirm(const struct node_core *node, const struct node_replica *replica,
                        const struct consensus_info *info)
{
    return !node->greeting && !node_holds(node) && !replica->is_stopped && info->leader != 0 &&
           (!info->amnesiac || TORC_MUTANT(CONFIRM_AMNESIAC));
}

bool node_confirmed_generation(const struct node_core *node, uint32_t group,
                               struct base_generation *ret_generation)
{
    struct consensus_info info;
    if (!node_replica_info(node, group, &info) ||
        !may_confirm(node, node_find_replica(node, group), &info))
        return false;
    *ret_generation = info.generation;
    return true;
}

BASE_COUNTER(shard_node_counters, confirmations, "confirmations", TOTAL, "answers",
             "How often a replica here has told a router which leader it follows.");

void node_confirm(struct node_core *node, uint64_t route, uint64_t question, uint32_t group)
{
    struct wire_confirmation confirmation = {.question = question, .group = group};
    if (node_confirmed_generation(node, group, &confirmation.generation)) {
        confirmation.replica = node_find_replica(node, group)->replica;
        node->counters.confirmations++;
    }
    shard_replies_add_confirmation(&node->turn.replies, node->allocator, route, &confirmation);
}
