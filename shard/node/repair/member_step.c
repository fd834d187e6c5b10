#include "shard/node/repair/member_step.h"

#include "lib/base/mutant.h"
#include "ring/cluster/spread.h"

static bool stays(const struct shard_member_facts *facts, const struct consensus_member *member)
{
    const struct cluster_map_replica *wanted = cluster_map_replica_on(facts->wanted, member->node);
    return wanted != NULL && wanted->id == member->replica && wanted->fate == CLUSTER_STAYS;
}

static const struct consensus_progress *progress_of(const struct shard_member_facts *facts,
                                                    const struct consensus_member *member)
{
    return &facts->progress[member - facts->members->list];
}

static bool can_vote(const struct consensus_progress *progress)
{
    return progress->answers && !progress->amnesiac && !progress->installing;
}

/* Returns how many more voters the group has than it should have in the end. Negative: it has fewer. */
static int surplus(const struct shard_member_facts *facts)
{
    int count = 0;
    for (uint32_t i = 0; i < facts->members->count; i++)
        count += facts->members->list[i].voter;
    for (uint32_t i = 0; i < facts->wanted->replica_count; i++)
        count -= facts->wanted->replicas[i].fate != CLUSTER_LEAVES;
    return count;
}

/* ---- The voter that leaves next ---- */

/* The map does not say which voter a successor replaces. So the successor takes the vote of the voter that is nearest to
 * it: otherwise their host or zone would have both votes until the next copy has ended. Without a successor, the voter
 * in the most crowded place leaves. */
static uint32_t nearness(const struct shard_member_facts *facts,
                         const struct consensus_member *voter,
                         const struct consensus_member *successor)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < facts->members->count && !TORC_MUTANT(JOINT_IGNORES_PLACES); i++) {
        const struct consensus_member *other = &facts->members->list[i];
        if (successor != NULL ? other == successor : other->voter && other != voter)
            sum += cluster_spread_nearness(facts->map, voter->node, other->node);
    }
    return sum;
}

/* Whether the other voters would be a majority that works. */
static bool is_dispensable(const struct shard_member_facts *facts,
                           const struct consensus_member *voter)
{
    uint32_t others = 0, working = 0;
    for (uint32_t i = 0; i < facts->members->count; i++) {
        bool remains = facts->members->list[i].voter && &facts->members->list[i] != voter;
        others += remains;
        working += remains && can_vote(&facts->progress[i]);
    }
    return 2 * working > others;
}

/* Among voters that are equally near, one that is of no use to a majority goes first, and the leader goes last.
 * `successor` may be NULL. Returns NULL if no voter can leave. */
static const struct consensus_member *next_to_leave(const struct shard_member_facts *facts,
                                                    const struct consensus_member *successor)
{
    enum { LEADS = 1, WORKS, IS_USELESS, RANKS };
    const struct consensus_member *best = NULL;
    uint32_t best_rank = 0;
    for (uint32_t i = 0; i < facts->members->count; i++) {
        const struct consensus_member *member = &facts->members->list[i];
        if (!member->voter || stays(facts, member) ||
            (successor == NULL && !is_dispensable(facts, member)))
            continue;
        uint32_t rank = member->replica == facts->leader ? LEADS
                        : can_vote(&facts->progress[i])  ? WORKS
                                                         : IS_USELESS;
        rank += RANKS * nearness(facts, member, successor);
        if (rank > best_rank) {
            best = member;
            best_rank = rank;
        }
    }
    return best;
}

static void remove_voter(const struct shard_member_facts *facts, struct shard_member_step *step)
{
    const struct consensus_member *voter = next_to_leave(facts, NULL /* successor */);
    if (voter == NULL)
        return;
    step->action = voter->replica == facts->leader ? SHARD_MEMBERS_HAND_OVER : SHARD_MEMBERS_CHANGE;
    if (step->action == SHARD_MEMBERS_CHANGE)
        consensus_members_remove(&step->members, voter->replica);
}

/* ---- New replicas ---- */

static void add_learner(struct shard_member_step *step, const struct cluster_map_replica *replica)
{
    struct consensus_members *members = &step->members;
    uint32_t at = members->count++;
    for (; at > 0 && members->list[at - 1].replica > replica->id; at--)
        members->list[at] = members->list[at - 1];
    members->list[at] = (struct consensus_member){.replica = replica->id, .node = replica->node};
    step->action = SHARD_MEMBERS_CHANGE;
}

static enum wire_trouble learner_obstacle(const struct shard_member_facts *facts,
                                          const struct consensus_progress *learner)
{
    if (learner->amnesiac)
        return WIRE_TROUBLE_LEARNER_DAMAGED;
    if (!learner->answers)
        return WIRE_TROUBLE_LEARNER_DOWN;
    if (learner->installing)
        return WIRE_TROUBLE_LEARNER_COPIES;
    if (learner->decided < facts->caught_up_slot)
        return WIRE_TROUBLE_LEARNER_BEHIND;
    /* A learner whose swap was undone must first store that. */
    return learner->durable < facts->caught_up_slot || !learner->has_members
               ? WIRE_TROUBLE_LEARNER_UNSYNCED
               : WIRE_TROUBLE_NONE;
}

/* A group that lacks voters gets one more, and keeps its predecessors for later successors. */
static void give_vote(const struct shard_member_facts *facts,
                      const struct consensus_member *learner, struct shard_member_step *step)
{
    bool swaps = surplus(facts) >= 0 && !TORC_MUTANT(JOINT_SKIPPED);
    const struct consensus_member *predecessor = swaps ? next_to_leave(facts, learner) : NULL;
    if (predecessor == NULL)
        step->members.list[learner - facts->members->list].voter = true;
    else
        consensus_members_swap_begin(
            &step->members,
            (struct consensus_swap){.joining = learner->replica, .leaving = predecessor->replica});
    step->action = SHARD_MEMBERS_CHANGE;
}

/* Takes a replica of the map one step towards its vote, or notes what it waits for. */
static void advance(const struct shard_member_facts *facts,
                    const struct cluster_map_replica *replica, struct shard_member_step *step)
{
    const struct consensus_member *member = consensus_members_find(facts->members, replica->id);
    if (replica->fate != CLUSTER_STAYS) {
        /* The map may answer with a successor, which has to vote before the group gives up another copy. */
        if (member == NULL)
            step->obstacle = WIRE_TROUBLE_MEMBERS_UNREPORTED;
    } else if (member == NULL) {
        if (replica->used && facts->members->count < CONSENSUS_MEMBERS_MAX)
            add_learner(step, replica);
        else
            step->obstacle = WIRE_TROUBLE_LEARNER_UNBUILT;
    } else if (!member->voter) {
        step->obstacle = learner_obstacle(facts, progress_of(facts, member));
        if (step->obstacle == WIRE_TROUBLE_NONE)
            give_vote(facts, member, step);
    }
}

/* ---- The steps ---- */

/* Joint members survive only what both sets survive. So the swap ends soon, one way or the other. */
static void end_swap(const struct shard_member_facts *facts, struct shard_member_step *step)
{
    const struct consensus_swap swap = facts->members->swap;
    const struct consensus_member *joining = consensus_members_find(facts->members, swap.joining),
                                  *leaving = consensus_members_find(facts->members, swap.leaving);
    const struct consensus_progress *progress = progress_of(facts, joining);
    bool is_wanted = stays(facts, joining) && !stays(facts, leaving) && can_vote(progress);
    bool is_proven = is_wanted && (progress->has_members || TORC_MUTANT(JOINT_ENDS_UNPROVEN));
    /* A leader cannot take its own vote away. If the map no longer wants that vote, later steps exchange it again. */
    if (swap.joining == facts->leader || (is_proven && swap.leaving != facts->leader)) {
        consensus_members_swap_finish(&step->members);
        step->action = SHARD_MEMBERS_CHANGE;
    } else if (!is_wanted || facts->swap_is_overdue) {
        consensus_members_swap_undo(&step->members);
        step->action = SHARD_MEMBERS_CHANGE;
    } else if (is_proven) {
        step->action = SHARD_MEMBERS_HAND_OVER;
    } else {
        step->obstacle = WIRE_TROUBLE_LEARNER_UNSYNCED;
    }
}

static void change_one(const struct shard_member_facts *facts, struct shard_member_step *step)
{
    const struct consensus_members *members = facts->members;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!members->list[i].voter && !stays(facts, &members->list[i])) {
            consensus_members_remove(&step->members, members->list[i].replica);
            step->action = SHARD_MEMBERS_CHANGE;
            return;
        }
    }
    if (surplus(facts) > 0) /* A predecessor does not wait for the copies of other replicas. */
        remove_voter(facts, step);
    for (uint32_t i = 0; i < facts->wanted->replica_count && step->action == SHARD_MEMBERS_STAY;
         i++)
        advance(facts, &facts->wanted->replicas[i], step);
    if (step->action != SHARD_MEMBERS_STAY || step->obstacle != WIRE_TROUBLE_NONE)
        return;
    /* All replicas that stay are voters. So a voter that is rebuilt on its own node can make room now. */
    remove_voter(facts, step);
    for (uint32_t i = 0; i < members->count && step->action == SHARD_MEMBERS_STAY; i++) {
        if (!stays(facts, &members->list[i]))
            step->obstacle = WIRE_TROUBLE_NO_QUORUM;
    }
}

struct shard_member_step shard_member_step(const struct shard_member_facts *facts)
{
    const struct consensus_members *members = facts->members;
    struct shard_member_step step = {.members = *members};
    /* An older map may want a replica that its node has deleted since. */
    if (facts->wanted->order < members->order && !TORC_MUTANT(MEMBERS_OF_OLD_MAP)) {
        step.obstacle = WIRE_TROUBLE_MAP_TOO_OLD;
        return step;
    }
    step.members.order = facts->wanted->order;
    if (consensus_members_are_joint(members))
        end_swap(facts, &step);
    else
        change_one(facts, &step);
    /* The map drops a replica only when the log has the order that made it leave. */
    if (step.action == SHARD_MEMBERS_STAY && members->order != step.members.order &&
        shard_members_are_news(&step.members, facts->wanted))
        step.action = SHARD_MEMBERS_CHANGE;
    return step;
}

bool shard_members_are_news(const struct consensus_members *members,
                            const struct cluster_map_group *wanted)
{
    if (consensus_members_are_joint(members))
        return false;
    for (uint32_t i = 0; i < wanted->replica_count; i++) {
        const struct cluster_map_replica *replica = &wanted->replicas[i];
        const struct consensus_member *member = consensus_members_find(members, replica->id);
        if (replica->voter != (member != NULL && member->voter) ||
            (member == NULL && replica->fate != CLUSTER_STAYS && members->order == wanted->order))
            return true;
    }
    return false;
}
