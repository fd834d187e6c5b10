#include "admin/inspect/status/causes.h"

#include <ctype.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/inspect/status/health.h"

/* ---- What follows from what ---- */

enum condition {
    ALWAYS,
    SAME_NODES, /* Each node that has the effect has the cause too. */
    LACKS_NODE, /* The judge of the effect has found that it is due to an unreachable node. */
    NO_MAP,     /* The cluster waits for `init`. */
};

/* The first row that holds counts. A cause may be an effect itself, but no chain of rows may return to its code. */
static const struct rule {
    enum admin_code effect, cause;
    enum condition condition;
} rules[] = {
    {ADMIN_NODE_SILENT, ADMIN_CLUSTER_UNREACHABLE, ALWAYS},
    {ADMIN_GROUP_LEADERLESS, ADMIN_RECOVERY_UNFINISHED, ALWAYS},
    {ADMIN_GROUP_LEADERLESS, ADMIN_NODE_SILENT, LACKS_NODE},
    {ADMIN_GROUP_LEADERLESS, ADMIN_NODE_MAPLESS, NO_MAP},
    {ADMIN_ROUTER_UNREACHABLE, ADMIN_NODE_SILENT, LACKS_NODE},
    {ADMIN_REPLACEMENT_BLOCKED, ADMIN_NODE_SILENT, SAME_NODES},
    {ADMIN_GROUP_MISPLACED, ADMIN_REPLACEMENT_BLOCKED, SAME_NODES},
    {ADMIN_ORDER_BLOCKED, ADMIN_NODE_SILENT, SAME_NODES},
    {ADMIN_ORDER_BLOCKED, ADMIN_DISK_FULL, SAME_NODES},
    {ADMIN_NO_ROUTER, ADMIN_ROUTER_REFUSED, ALWAYS},
    {ADMIN_NO_ROUTER, ADMIN_ROUTER_UNREACHABLE, ALWAYS},
    {ADMIN_TRANSACTION_OLD, ADMIN_GROUP_LEADERLESS, ALWAYS},
    {ADMIN_WRITES_REFUSED, ADMIN_DISK_FULL, ALWAYS},
    {ADMIN_TIME_UNKNOWN, ADMIN_CLOCK_WRONG, ALWAYS},
    {ADMIN_REPLICA_BEHIND, ADMIN_NODE_SLOW, SAME_NODES},
    {ADMIN_JOURNAL_FULL, ADMIN_RECORDER_MISSING, ALWAYS},
    {ADMIN_JOURNAL_FULL, ADMIN_RECORDER_STUCK, ALWAYS},
};

static bool has_problem_at(const struct admin_health *health, enum admin_code code, uint32_t node)
{
    for (size_t i = 0; i < health->kind_count; i++) {
        if (health->kinds[i].first.code == code &&
            admin_problem_kind_has_node(&health->kinds[i], node))
            return true;
    }
    return false;
}

static bool holds(const struct admin_causes *causes, const struct rule *rule,
                  const struct admin_problem_kind *effect)
{
    switch (rule->condition) {
    case ALWAYS:
        return true;
    case LACKS_NODE:
        return effect->first.lacks_node;
    case NO_MAP:
        return causes->machines->status->map == NULL;
    case SAME_NODES:
        break;
    }
    for (size_t i = 0; i < effect->node_count; i++) {
        if (!has_problem_at(causes->health, rule->cause, effect->nodes[i]))
            return false;
    }
    return effect->node_count > 0;
}

/* Returns the kind from which this one follows, or NULL. */
static const struct admin_problem_kind *parent_of(const struct admin_causes *causes,
                                                  const struct admin_problem_kind *kind)
{
    const struct admin_health *health = causes->health;
    for (const struct rule *rule = rules; rule < rules + sizeof(rules) / sizeof(rules[0]); rule++) {
        if (rule->effect != kind->first.code || !holds(causes, rule, kind))
            continue;
        for (size_t i = 0; i < health->kind_count; i++) {
            if (health->kinds[i].first.code == rule->cause)
                return &health->kinds[i];
        }
    }
    return NULL;
}

static enum admin_code root_of(const struct admin_causes *causes,
                               const struct admin_problem_kind *kind)
{
    for (const struct admin_problem_kind *parent; (parent = parent_of(causes, kind)) != NULL;)
        kind = parent;
    return kind->first.code;
}

/* ---- The list ---- */

enum rank { OUTAGE, DATA_AT_RISK, PART_MISSING, OTHER, PASSING };

static enum rank rank_of(const struct admin_cause *cause)
{
    if (cause->state == ADMIN_UNAVAILABLE)
        return OUTAGE;
    switch (cause->code) {
    case ADMIN_CLUSTER_ID_SHARED:
    case ADMIN_COPY_DIFFERS:
    case ADMIN_LOG_CONTRADICTED:
    case ADMIN_REPLICA_DIFFERS:
    case ADMIN_STATE_DAMAGED:
        return DATA_AT_RISK;
    case ADMIN_DISK_FULL:
    case ADMIN_NODE_ADDRESS_WRONG:
    case ADMIN_NODE_SILENT:
    case ADMIN_REPLICA_LOST:
    case ADMIN_ROUTER_CUT_OFF:
    case ADMIN_ROUTER_REFUSED:
    case ADMIN_ROUTER_UNREACHABLE:
        return PART_MISSING;
    case ADMIN_GROUP_MISPLACED:
    case ADMIN_HISTORY_INCOMPLETE:
    case ADMIN_NODE_COPYING:
        return PASSING;
    default:
        return OTHER;
    }
}

/* Appends the sentence about those problems of a cause that have this code. */
static void sentence_add(const struct admin_causes *causes, enum admin_code code,
                         struct admin_cause *cause)
{
    static struct admin_problem_kind whole;
    whole.count = 0;
    for (size_t i = 0; i < causes->health->kind_count; i++) {
        if (causes->of_kind[i] == cause->code && causes->health->kinds[i].first.code == code)
            admin_problem_kind_merge(&whole, &causes->health->kinds[i]);
    }
    admin_title_add(&whole, causes->machines, cause->title);
}

static struct admin_cause cause_of(const struct admin_causes *causes, enum admin_code code)
{
    struct admin_cause cause = {.code = code, .state = ADMIN_DEGRADED};
    enum admin_code outage = code;
    for (size_t i = 0; i < causes->health->kind_count && cause.state != ADMIN_UNAVAILABLE; i++) {
        const struct admin_problem *first = &causes->health->kinds[i].first;
        if (causes->of_kind[i] == code && first->state == ADMIN_UNAVAILABLE) {
            cause.state = ADMIN_UNAVAILABLE;
            outage = first->code;
        }
    }
    sentence_add(causes, code, &cause);
    if (outage != code) {
        ADMIN_APPEND(cause.title, ", so ");
        sentence_add(causes, outage, &cause);
    }
    cause.title[0] = (char)toupper((unsigned char)cause.title[0]);
    return cause;
}

void admin_causes_find(const struct admin_health *health, const struct admin_machines *machines,
                       struct admin_causes *ret_causes)
{
    struct admin_causes *causes = ret_causes;
    bool is_listed[ADMIN_CODE_COUNT] = {false};
    *causes = (struct admin_causes){.health = health, .machines = machines};
    for (size_t i = 0; i < health->kind_count; i++)
        causes->of_kind[i] = root_of(causes, &health->kinds[i]);
    for (size_t i = 0; i < health->kind_count; i++) {
        if (is_listed[causes->of_kind[i]])
            continue;
        is_listed[causes->of_kind[i]] = true;
        const struct admin_cause cause = cause_of(causes, causes->of_kind[i]);
        size_t at = causes->count++;
        for (; at > 0 && rank_of(&causes->list[at - 1]) > rank_of(&cause); at--)
            causes->list[at] = causes->list[at - 1];
        causes->list[at] = cause;
    }
}

enum admin_code admin_causes_of(const struct admin_causes *causes,
                                const struct admin_problem *problem)
{
    return causes->of_kind[problem->kind];
}

const char *admin_causes_machine(const struct admin_causes *causes,
                                 const struct admin_problem *problem)
{
    const struct admin_machine *machine = admin_machines_of(causes->machines, problem->node);
    return machine != NULL ? machine->name : problem->machine;
}

/* ---- For programs ---- */

/* The kinds also have the nodes of the problems for which the list has no room. */
static bool is_at(const struct admin_causes *causes, enum admin_code code,
                  const struct admin_machine *machine)
{
    const struct admin_health *health = causes->health;
    const struct admin_status *status = causes->machines->status;
    for (size_t i = 0; i < health->count; i++) {
        const struct admin_problem *problem = &health->problems[i];
        if (problem->code == code && admin_causes_of(causes, problem) == code &&
            strcmp(problem->machine, machine->name) == 0)
            return true;
    }
    for (size_t n = 0; n < status->count; n++) {
        for (size_t i = 0; causes->machines->of_node[n] == machine && i < health->kind_count; i++) {
            if (health->kinds[i].first.code == code && causes->of_kind[i] == code &&
                admin_problem_kind_has_node(&health->kinds[i],
                                            admin_status_node_id(&status->nodes[n])))
                return true;
        }
    }
    return false;
}

static json_t *cause_json(const struct admin_causes *causes, const struct admin_cause *cause)
{
    json_t *machines = json_array(), *problems = json_array(), *effects = json_array();
    for (size_t i = 0; i < causes->machines->count; i++) {
        if (is_at(causes, cause->code, &causes->machines->list[i]))
            json_array_append_new(machines, json_string(causes->machines->list[i].name));
    }
    for (size_t i = 0; i < causes->health->count; i++) {
        const struct admin_problem *problem = &causes->health->problems[i];
        if (admin_causes_of(causes, problem) == cause->code)
            json_array_append_new(problem->code == cause->code ? problems : effects,
                                  json_integer((json_int_t)i));
    }
    return ADMIN_JSON("code", admin_code_row(cause->code)->code, "title",
                      admin_json_label(cause->title), "health", admin_health_name(cause->state),
                      "machines", machines, "problems", problems, "effects", effects);
}

json_t *admin_causes_json(const struct admin_causes *causes)
{
    json_t *list = json_array();
    for (size_t i = 0; i < causes->count; i++)
        json_array_append_new(list, cause_json(causes, &causes->list[i]));
    return list;
}
