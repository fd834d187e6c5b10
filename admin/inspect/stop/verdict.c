#include "admin/inspect/stop/verdict.h"

#include "admin/client/lag.h"

enum {
    MEMBERS_MAX = 2 * CLUSTER_REPLICAS_MAX, /* The map and the log may have different ones. */
    ROUTER_SILENT_MS = 3000,                /* A router reports every second. */
};

struct member {
    uint64_t id;
    uint32_t node;
    bool votes, stays, stops;
    bool joins,
        leaves; /* The log has the voter only in the new or only in the old set of a swap. */
    bool votes_between; /* See BETWEEN. */
    const char *flaw; /* Why it does not count for a majority; follows "node 3". NULL: it counts. */
};

struct group {
    const struct admin_view *view;
    const struct admin_stop_subject *subject;
    uint32_t id;
    const struct admin_replica_report *leader; /* NULL: there is none. */
    struct member members[MEMBERS_MAX];
    size_t count;
};

/* While replicas are replaced, a group has these sets of voters in turn. It may move on at any moment. */
enum stage {
    NOW,
    SWAPPED, /* The new set of a swap that is under way. The group needs a majority of it now, too. */
    JOINED,  /* Only where successors are promoted without a swap. */
    BETWEEN, /* Only the successors that do not count have replaced their predecessors. */
    AT_LAST,
    STAGE_COUNT
};

bool admin_stop_has_node(const struct admin_stop_subject *subject, uint32_t node)
{
    size_t i = 0;
    while (i < subject->node_count && subject->nodes[i] != node)
        i++;
    return i < subject->node_count;
}

void admin_stop_mark(const struct admin_view *view, struct admin_stop_marks *ret_marks)
{
    ret_marks->count = 0;
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        const struct admin_replica_report *leader =
            admin_status_shard(&view->status, view->map.groups[g].id).leader;
        if (leader == NULL)
            continue;
        ret_marks->list[ret_marks->count].group = leader->group;
        ret_marks->list[ret_marks->count++].applied = leader->applied;
    }
}

static bool find_mark(const struct admin_stop_marks *marks, uint32_t group, uint64_t *ret_applied)
{
    for (size_t i = 0; i < marks->count; i++) {
        if (marks->list[i].group == group) {
            *ret_applied = marks->list[i].applied;
            return true;
        }
    }
    return false;
}

/* ---- Members ---- */

static struct member *member_of(struct group *group, uint64_t id, uint32_t node)
{
    size_t i = 0;
    while (i < group->count && group->members[i].id != id)
        i++;
    if (i == MEMBERS_MAX)
        return NULL;
    if (i == group->count)
        group->members[group->count++] = (struct member){
            .id = id, .node = node, .stops = admin_stop_has_node(group->subject, node)};
    return &group->members[i];
}

/* The map says which replicas stay. The log says which vote, and the map learns that only later. */
static void list_members(struct group *group, const struct cluster_map_group *mapped)
{
    const struct consensus_members *logged =
        &(group->leader != NULL ? group->leader : &admin_unreported)->members;
    for (uint32_t i = 0; i < mapped->replica_count; i++) {
        const struct cluster_map_replica *replica = &mapped->replicas[i];
        struct member *member = member_of(group, replica->id, replica->node);
        member->votes = logged->count == 0 && (replica->voter || mapped->order == 0);
        member->stays = replica->fate == CLUSTER_STAYS;
    }
    for (size_t i = 0; i < logged->count; i++) {
        const struct consensus_member *replica = &logged->list[i];
        struct member *member = member_of(group, replica->replica, replica->node);
        if (member == NULL)
            continue;
        member->votes = replica->voter;
        member->joins = replica->replica == logged->swap.joining;
        member->leaves = replica->replica == logged->swap.leaving;
    }
}

static const struct admin_replica_report *replica_of(const struct group *group,
                                                     const struct member *member)
{
    return admin_view_report_of(
        group->view, &(struct cluster_map_replica){.id = member->id, .node = member->node});
}

/* A node that does not answer may still serve, behind a fault of this machine's network. So only its own word
 * shows that its stop takes nothing from the group. */
static bool is_out_already(const struct group *group, const struct member *member)
{
    return admin_view_is_in_trouble(group->view, member->node) || replica_of(group, member)->lost;
}

static const char *flaw_of(const struct group *group, const struct member *member, uint64_t mark)
{
    const struct admin_node_report *node = admin_view_node(group->view, member->node);
    const struct admin_replica_report *replica = replica_of(group, member);
    if (is_out_already(group, member))
        return "has lost its replica, or is damaged";
    if (node == NULL)
        return "is unreachable";
    if (node->stopping)
        return "is stopping";
    if (node->stop_reserved)
        return "is about to stop (somebody has reserved that)";
    if (node->uptime_ms < group->subject->settle_ms)
        return "has only just started";
    if (node->disk_full)
        return "has a nearly full disk";
    if (!member->votes)
        return NULL; /* It becomes a voter only after it has caught up. */
    if (replica == &admin_unreported || replica->rebuild != NULL || replica->applied < mark ||
        replica->leader != group->leader->replica ||
        admin_lag_of(group->leader, member->id).is_behind)
        return "has not caught up";
    return replica != group->leader && replica->trouble[0] != '\0'
               ? "has a replica that cannot vote"
               : NULL;
}

static bool counts(const struct member *member)
{
    return !member->stops && member->flaw == NULL;
}

/* The replicas that are left must elect a leader among themselves. */
static void find_cut_links(struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (!counts(&group->members[i]))
            continue;
        const struct admin_node_report *node = admin_view_node(group->view, group->members[i].node);
        for (size_t j = 0; j < group->count; j++) {
            if (counts(&group->members[j]) &&
                admin_report_silence(node, group->members[j].node) != NULL)
                group->members[j].flaw = "is cut off from another node";
        }
    }
}

/* ---- Groups ---- */

/* A leader gives a successor the vote of the nearest voter that leaves (shard/node/repair/member_step.c). Among equally
 * near ones, this takes the worst case. Returns NULL if no voter leaves. */
static struct member *predecessor_of(struct group *group, const struct member *successor)
{
    struct member *best = NULL;
    uint32_t best_rank = 0;
    for (struct member *member = group->members; member < group->members + group->count; member++) {
        if (!member->votes_between || member->stays)
            continue;
        uint32_t rank =
            2 * cluster_spread_nearness(&group->view->map, member->node, successor->node) +
            counts(member);
        if (best == NULL || rank > best_rank) {
            best = member;
            best_rank = rank;
        }
    }
    return best;
}

static void find_voters_between(struct group *group)
{
    for (size_t i = 0; i < group->count; i++)
        group->members[i].votes_between = group->members[i].votes && !group->members[i].leaves;
    for (struct member *member = group->members; member < group->members + group->count; member++) {
        bool is_weak_successor = member->stays && !member->votes && !counts(member);
        struct member *predecessor = is_weak_successor ? predecessor_of(group, member) : NULL;
        if (predecessor != NULL) {
            predecessor->votes_between = false;
            member->votes_between = true;
        }
    }
}

/* Whether each successor gets its vote by a swap. A group that lacks voters promotes successors instead. */
static bool only_swaps(const struct group *group)
{
    uint32_t voters = 0, wanted = 0;
    for (size_t i = 0; i < group->count; i++) {
        voters += group->members[i].votes && !group->members[i].joins;
        wanted += group->members[i].stays;
    }
    return voters >= wanted;
}

static bool votes_at(const struct group *group, const struct member *member, enum stage stage)
{
    switch (stage) {
    case NOW:
        return member->votes && !member->joins;
    case SWAPPED:
        return member->votes && !member->leaves;
    case JOINED:
        return only_swaps(group) ? member->stays : member->votes || member->stays;
    case BETWEEN:
        return member->votes_between;
    default:
        return member->stays;
    }
}

struct tally {
    uint32_t voters, left, needed;
};

static struct tally tally_of(const struct group *group, enum stage stage)
{
    struct tally tally = {0};
    for (size_t i = 0; i < group->count; i++) {
        tally.voters += votes_at(group, &group->members[i], stage);
        tally.left += votes_at(group, &group->members[i], stage) && counts(&group->members[i]);
    }
    tally.needed = tally.voters / 2 + 1;
    return tally;
}

static bool is_affected(const struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->members[i].stops && !is_out_already(group, &group->members[i]))
            return true;
    }
    return false;
}

static bool is_changing(const struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->members[i].votes != group->members[i].stays)
            return true;
    }
    return false;
}

static struct admin_text minority_text(const struct group *group, enum stage stage)
{
    struct tally tally = tally_of(group, stage);
    struct admin_text text =
        admin_text("shard %u would have %u of %u voters%s, and needs %u", group->id, tally.left,
                   tally.voters, stage == NOW ? "" : " while it replaces a replica", tally.needed);
    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (!votes_at(group, member, stage) || member->stops || member->flaw == NULL)
            continue;
        const struct cluster_map_node *node =
            cluster_map_find_node(&group->view->map, member->node);
        admin_text_add(&text, "; node %u", member->node);
        if (node != NULL && node->host[0] != '\0')
            admin_text_add(&text, " on %s", node->host);
        admin_text_add(&text, " %s", member->flaw);
    }
    return text;
}

static const struct admin_stop_verdict allowed = {
    ADMIN_STOP_YES, "ok", .why = {"each of its shards keeps a majority that has caught up"}};

static struct admin_stop_verdict judge_group(struct group *group,
                                             const struct admin_stop_marks *marks)
{
    uint64_t mark;
    if (!is_affected(group))
        return allowed;
    struct tally at_best = tally_of(group, NOW); /* No member has a flaw yet. */
    if (at_best.left < at_best.needed && !is_changing(group))
        return (struct admin_stop_verdict){
            ADMIN_STOP_NEVER, "too_few_replicas",
            .why = admin_text(
                "shard %u would lose %u of its %s, and with that its majority. %s", group->id,
                at_best.voters - at_best.left, admin_counted(at_best.voters, "replica").text,
                at_best.voters >= 3 ? "Stop fewer nodes at a time"
                                    : "To stop without an outage, a shard needs three replicas on "
                                      "different machines")};
    if (group->leader == NULL || !find_mark(marks, group->id, &mark))
        return (struct admin_stop_verdict){
            ADMIN_STOP_NOT_NOW, "no_leader",
            .why = admin_text("shard %u has no leader, or had none a moment ago", group->id)};
    for (size_t i = 0; i < group->count; i++)
        group->members[i].flaw = flaw_of(group, &group->members[i], mark);
    find_cut_links(group);
    find_voters_between(group);
    for (enum stage stage = NOW; stage < STAGE_COUNT; stage++) {
        struct tally tally = tally_of(group, stage);
        if (tally.left < tally.needed)
            return (struct admin_stop_verdict){ADMIN_STOP_NOT_NOW, "no_majority",
                                               .why = minority_text(group, stage)};
    }
    return allowed;
}

/* ---- Routers ---- */

static const char *router_flaw(const struct admin_router *router, uint64_t settle_ms)
{
    if (!admin_router_is_ready(router) || router->silent_ms > ROUTER_SILENT_MS)
        return "does not serve";
    bool is_new = router->report->uptime_ms < settle_ms;
    return is_new ? "has only just started" : NULL;
}

static struct admin_stop_verdict judge_routers(const struct admin_routers *routers,
                                               const struct admin_stop_subject *subject)
{
    const struct admin_router *stopping = NULL, *other = NULL;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        bool serves = router->state == WIRE_ROUTER_SERVING;
        if (subject->has_router(subject->context, router))
            stopping = admin_router_is_ready(router) ? router : stopping;
        else if (router_flaw(router, subject->settle_ms) == NULL)
            return allowed;
        else if (other == NULL || serves)
            other = router;
    }
    bool is_only = other == NULL && routers->is_complete;
    if (stopping == NULL)
        return allowed;
    struct admin_text why =
        admin_text("without the router at %s, Redis clients would have none", stopping->address);
    if (other != NULL)
        admin_text_add(&why, "; the router at %s %s", other->address,
                       router_flaw(other, subject->settle_ms));
    else
        admin_text_add(&why, "%s",
                       is_only ? ". Start a router on another machine first"
                               : " that the nodes know yet");
    return (struct admin_stop_verdict){is_only ? ADMIN_STOP_NEVER : ADMIN_STOP_NOT_NOW,
                                       "last_router", .why = why};
}

void admin_stop_judge(const struct admin_view *view, const struct admin_routers *routers,
                      const struct admin_stop_marks *marks,
                      const struct admin_stop_subject *subject,
                      struct admin_stop_verdict *ret_verdict)
{
    struct admin_stop_verdict worst = allowed,
                              verdict; /* The first of the worst refusals counts. */
    uint32_t group_count = 0;
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        const struct cluster_map_group *mapped = &view->map.groups[g];
        struct group group = {view, subject, mapped->id,
                              admin_status_shard(&view->status, mapped->id).leader, .count = 0};
        list_members(&group, mapped);
        verdict = judge_group(&group, marks);
        group_count += verdict.answer != ADMIN_STOP_YES;
        if (verdict.answer > worst.answer)
            worst = verdict;
    }
    verdict = subject->has_router != NULL ? judge_routers(routers, subject) : allowed;
    *ret_verdict = verdict.answer > worst.answer ? verdict : worst;
    ret_verdict->group_count = group_count;
}
