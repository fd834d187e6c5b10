#include "shard/node/repair/member_step.h"

#include <string.h>

#include "lib/base/mutant.h"

static bool stays(const struct shard_member_facts *facts, const struct consensus_member *member)
{
    const struct cluster_map_replica *wanted = cluster_map_replica_on(facts->wanted, member->node);
    return wanted != NULL && wanted->id == member->replica && wanted->fate == CLUSTER_STAYS;
}

static void remove_member(struct shard_member_step *step, uint32_t at)
{
    struct consensus_members *members = &step->members;
    members->count--;
    memmove(&members->list[at], &members->list[at + 1],
            (members->count - at) * sizeof(members->list[0]));
    step->action = SHARD_MEMBERS_CHANGE;
}

static void add_learner(struct shard_member_step *step, const struct cluster_map_replica *replica)
{
    struct consensus_members *members = &step->members;
    uint32_t at = members->count++;
    for (; at > 0 && members->list[at - 1].replica > replica->id; at--)
        members->list[at] = members->list[at - 1];
    members->list[at] = (struct consensus_member){.replica = replica->id, .node = replica->node};
    step->action = SHARD_MEMBERS_CHANGE;
}

static const char *learner_obstacle(const struct shard_member_facts *facts,
                                    const struct consensus_progress *learner)
{
    if (learner->amnesiac)
        return "the log of a new replica is damaged";
    if (!learner->answers)
        return "a new replica does not answer";
    if (learner->installing)
        return "a new replica gets its snapshot";
    return learner->decided < facts->caught_up_slot ? "a new replica catches up" : NULL;
}

/* Takes a replica of the map one step towards its vote, or notes what it waits for. */
static void advance(const struct shard_member_facts *facts,
                    const struct cluster_map_replica *replica, struct shard_member_step *step)
{
    const struct consensus_member *member = consensus_members_find(facts->members, replica->id);
    if (replica->fate != CLUSTER_STAYS) {
        /* The map may answer with a successor, which has to vote before another voter leaves. */
        if (member == NULL)
            step->obstacle = "the placement group has not taken the last change yet";
    } else if (member == NULL) {
        if (replica->used && facts->members->count < CONSENSUS_MEMBERS_MAX)
            add_learner(step, replica);
        else
            step->obstacle = "the node of a new replica has not built it yet";
    } else if (!member->voter) {
        ptrdiff_t at = member - facts->members->list;
        step->obstacle = learner_obstacle(facts, &facts->progress[at]);
        if (step->obstacle == NULL) {
            step->members.list[at].voter = true;
            step->action = SHARD_MEMBERS_CHANGE;
        }
    }
}

/* Removes a voter that leaves: first those that are of no use to a majority, and the leader last. */
static void remove_voter(const struct shard_member_facts *facts, struct shard_member_step *step)
{
    uint32_t count = facts->members->count, best = count;
    for (uint32_t i = 0; i < count; i++) {
        const struct consensus_member *member = &facts->members->list[i];
        if (stays(facts, member))
            continue;
        if (member->replica == facts->leader)
            step->action = SHARD_MEMBERS_HAND_OVER;
        else if (best == count || !facts->progress[i].answers || facts->progress[i].amnesiac)
            best = i;
    }
    if (best < count)
        remove_member(step, best);
}

struct shard_member_step shard_member_step(const struct shard_member_facts *facts)
{
    const struct consensus_members *members = facts->members;
    struct shard_member_step step = {.members = *members};
    /* An older map may want a replica that its node has deleted since. */
    if (facts->wanted->order < members->order && !TORC_MUTANT(MEMBERS_OF_OLD_MAP)) {
        step.obstacle = "the leader waits for a newer map";
        return step;
    }
    step.members.order = facts->wanted->order;
    for (uint32_t i = 0; i < members->count && step.action == SHARD_MEMBERS_STAY; i++) {
        if (!members->list[i].voter && !stays(facts, &members->list[i]))
            remove_member(&step, i);
    }
    for (uint32_t i = 0; i < facts->wanted->replica_count && step.action == SHARD_MEMBERS_STAY; i++)
        advance(facts, &facts->wanted->replicas[i], &step);
    if (step.action == SHARD_MEMBERS_STAY && step.obstacle == NULL)
        remove_voter(facts, &step);
    /* The map drops a replica only when the log has the order that made it leave. */
    if (step.action == SHARD_MEMBERS_STAY && members->order != step.members.order &&
        shard_members_are_news(&step.members, facts->wanted))
        step.action = SHARD_MEMBERS_CHANGE;
    return step;
}

bool shard_members_are_news(const struct consensus_members *members,
                            const struct cluster_map_group *wanted)
{
    for (uint32_t i = 0; i < wanted->replica_count; i++) {
        const struct cluster_map_replica *replica = &wanted->replicas[i];
        const struct consensus_member *member = consensus_members_find(members, replica->id);
        if (replica->voter != (member != NULL && member->voter) ||
            (member == NULL && replica->fate != CLUSTER_STAYS && members->order == wanted->order))
            return true;
    }
    return false;
}
