/*
 * Makes the messages of a run's questions, anew for each try.
 */
#include "admin/client/recovery/run_int.h"
#include "lib/base/assert.h"
#include "ring/cluster/recovery.h"

static void send_to(const struct admin_recover_run *run,
                    const struct admin_recover_question *question, enum wire_type type,
                    const ProtobufCMessage *body)
{
    run->config.send(run->config.context, question->node, type, body);
}

static Torc__Wire__Recover recover_of(const struct admin_recover_run *run,
                                      const struct admin_recover_question *question,
                                      Torc__Wire__Recover__Step step)
{
    Torc__Wire__Recover message = TORC__WIRE__RECOVER__INIT;
    message.id = question->id;
    message.step = step;
    message.number = run->plan.number;
    message.run = run->config.id;
    message.group = question->group;
    return message;
}

static void send_fence(const struct admin_recover_run *run,
                       const struct admin_recover_question *question)
{
    ProtobufCBinaryData survivors[CLUSTER_MAP_NODES_MAX];
    uint32_t groups[CLUSTER_GROUPS_MAX];
    Torc__Wire__Recover message = recover_of(run, question, TORC__WIRE__RECOVER__STEP__FENCE);
    for (uint32_t at = 0; at < run->survey.count; at++)
        survivors[at] = run->survey.looks[at]->storage;
    message.n_survivors = run->survey.count;
    message.survivors = survivors;
    message.n_groups = admin_recover_plan_list(&run->plan, ADMIN_RECOVER_IS_FORCED, groups);
    message.groups = groups;
    send_to(run, question, WIRE_TYPE_RECOVER, &message.base);
}

struct empty_group {
    Torc__Wire__Group group;
    Torc__Wire__Replica replica, *replicas[1];
};

static Torc__Wire__Group *empty_group_of(const struct admin_recover_plan *plan, uint32_t at,
                                         struct empty_group *empty)
{
    torc__wire__group__init(&empty->group);
    torc__wire__replica__init(&empty->replica);
    empty->replica.id = cluster_recovery_base(plan->number) + at;
    empty->replica.node = plan->groups[at].node;
    empty->replica.voter = true;
    empty->replicas[0] = &empty->replica;
    empty->group.id = plan->groups[at].id;
    empty->group.consensus = plan->groups[at].consensus;
    empty->group.n_replicas = 1;
    empty->group.replicas = empty->replicas;
    return &empty->group;
}

static void send_force(const struct admin_recover_run *run,
                       const struct admin_recover_question *question)
{
    const struct admin_recover_plan *plan = &run->plan;
    uint32_t groups[CLUSTER_GROUPS_MAX];
    Torc__Wire__Group *list[CLUSTER_GROUPS_MAX];
    size_t size = plan->group_count * sizeof(struct empty_group);
    struct empty_group *empties = base_alloc(run->config.allocator, size);
    Torc__Wire__Recover message = recover_of(run, question, TORC__WIRE__RECOVER__STEP__FORCE);
    message.groups = groups;
    message.empty = list;
    for (uint32_t i = 0; i < plan->group_count; i++) {
        const struct admin_recover_group *group = &plan->groups[i];
        if (group->fate != ADMIN_RECOVER_IS_FORCED || group->node != question->node)
            continue;
        if (group->is_empty)
            list[message.n_empty++] = empty_group_of(plan, i, &empties[i]);
        else
            groups[message.n_groups++] = group->id;
        if (group->id == CLUSTER_PLACEMENT_GROUP) {
            message.map = run->map->map;
            message.access = run->access;
        }
    }
    send_to(run, question, WIRE_TYPE_RECOVER, &message.base);
    base_free(run->config.allocator, empties, size);
}

static void send_members(const struct admin_recover_run *run,
                         const struct admin_recover_question *question)
{
    uint32_t ids[CLUSTER_GROUPS_MAX];
    Torc__Wire__Group *groups[CLUSTER_GROUPS_MAX];
    Torc__Wire__RecoverMembers members = TORC__WIRE__RECOVER_MEMBERS__INIT;
    members.number = run->plan.number;
    members.n_survivors = run->plan.survivor_count;
    members.survivors = (uint32_t *)run->plan.survivors;
    members.n_groups = admin_recover_survey_groups(&run->survey, ids);
    members.groups = groups;
    for (size_t i = 0; i < members.n_groups; i++) {
        const Torc__Wire__ReplicaLook *leader =
            admin_recover_survey_judge(&run->survey, ids[i]).leader.look;
        TORC_ASSERT(leader != NULL); /* The step ELECT has waited for that. */
        groups[i] = leader->group;
    }
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.id = question->id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS;
    place.recover_members = &members;
    send_to(run, question, WIRE_TYPE_PLACE, &place.base);
}

static void send_settle(const struct admin_recover_run *run,
                        const struct admin_recover_question *question)
{
    const struct admin_recover_verdict *verdict = &run->verdict;
    size_t size = 2 * verdict->vnode_count * sizeof(uint32_t);
    Torc__Wire__Recover message = recover_of(run, question, TORC__WIRE__RECOVER__STEP__SETTLE);
    message.won = base_alloc(run->config.allocator, size);
    message.listed = message.won + verdict->vnode_count;
    for (uint32_t vnode = 0; vnode < verdict->vnode_count; vnode++) {
        if (verdict->owners[vnode] == question->group)
            message.won[message.n_won++] = vnode;
    }
    for (size_t i = 0; i < verdict->listed_count; i++) {
        if (verdict->owners[verdict->listed[i]] == question->group)
            message.listed[message.n_listed++] = verdict->listed[i];
    }
    message.table = verdict->table;
    message.clock = verdict->clock;
    send_to(run, question, WIRE_TYPE_RECOVER, &message.base);
    base_free(run->config.allocator, message.won, size);
}

/* The shards also report what unfinished earlier runs have forced. */
static void list_times(const struct admin_recover_run *run, Torc__Wire__RecoveryReport *report)
{
    const struct cluster_map *map = &run->survey.map;
    for (uint32_t i = 1; i < map->group_count; i++) {
        const Torc__Wire__ShardReport *shard = run->reports[i - 1]->report;
        if (!shard->was_forced)
            continue;
        report->groups[report->n_groups++] = map->groups[i].id;
        report->times_ms[report->n_times_ms++] = shard->time_ms;
    }
}

static void send_open(const struct admin_recover_run *run,
                      const struct admin_recover_question *question)
{
    uint32_t groups[CLUSTER_GROUPS_MAX];
    uint64_t times_ms[CLUSTER_GROUPS_MAX];
    Torc__Wire__RecoveryReport report = TORC__WIRE__RECOVERY_REPORT__INIT;
    report.ended_ms = run->unix_ms;
    report.groups = groups;
    report.times_ms = times_ms;
    list_times(run, &report);
    report.n_listed = run->verdict.listed_count;
    report.listed = run->verdict.listed;
    report.n_lost = run->plan.lost_count;
    report.lost = (uint32_t *)run->plan.lost;
    Torc__Wire__RecoverOpen open = TORC__WIRE__RECOVER_OPEN__INIT;
    open.number = run->plan.number;
    open.n_owners = run->verdict.vnode_count;
    open.owners = run->verdict.owners;
    open.report = &report;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.id = question->id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN;
    place.recover_open = &open;
    send_to(run, question, WIRE_TYPE_PLACE, &place.base);
}

static void send_step(const struct admin_recover_run *run,
                      const struct admin_recover_question *question)
{
    Torc__Wire__Recover report = recover_of(run, question, TORC__WIRE__RECOVER__STEP__REPORT);
    switch (run->step) {
    case ADMIN_RECOVER_FENCE:
        send_fence(run, question);
        return;
    case ADMIN_RECOVER_FORCE:
        send_force(run, question);
        return;
    case ADMIN_RECOVER_MEMBERS:
        send_members(run, question);
        return;
    case ADMIN_RECOVER_DRAIN:
        send_to(run, question, WIRE_TYPE_RECOVER, &report.base);
        return;
    case ADMIN_RECOVER_SETTLE:
        send_settle(run, question);
        return;
    default:
        TORC_ASSERT(run->step == ADMIN_RECOVER_OPEN);
        send_open(run, question);
    }
}

void admin_recover_question_send(const struct admin_recover_run *run,
                                 const struct admin_recover_question *question)
{
    Torc__Wire__Recover look = recover_of(run, question, TORC__WIRE__RECOVER__STEP__LOOK);
    Torc__Wire__MapRequest map = TORC__WIRE__MAP_REQUEST__INIT;
    Torc__Wire__AccessRequest access = TORC__WIRE__ACCESS_REQUEST__INIT;
    access.wants_keys = true;
    switch (run->topic) {
    case ADMIN_RECOVER_ASKS_LOOKS:
        send_to(run, question, WIRE_TYPE_RECOVER, &look.base);
        return;
    case ADMIN_RECOVER_ASKS_MAP:
        send_to(run, question, WIRE_TYPE_MAP_REQUEST, &map.base);
        return;
    case ADMIN_RECOVER_ASKS_ACCESS:
        send_to(run, question, WIRE_TYPE_ACCESS_REQUEST, &access.base);
        return;
    case ADMIN_RECOVER_ASKS_STEP:
        send_step(run, question);
        return;
    }
}
