#include "admin/inspect/status/causes.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/inspect/status/health.h"

/* ---- What follows from what ---- */

static bool has_problem_at(const struct admin_health *health, enum admin_code code, uint32_t node)
{
    for (size_t i = 0; i < health->kind_count; i++) {
        if (health->kinds[i].first.code == code &&
            admin_problem_kind_has_node(&health->kinds[i], node))
            return true;
    }
    return false;
}

static bool holds(const struct admin_causes *causes, const struct admin_code_cause *rule,
                  const struct admin_problem_kind *effect)
{
    switch (rule->condition) {
    case ADMIN_IF_NEVER:
        return false;
    case ADMIN_IF_ALWAYS:
        return true;
    case ADMIN_IF_LACKS_NODE:
        return effect->first.lacks_node;
    case ADMIN_IF_NO_MAP:
        return causes->machines->status->map == NULL;
    case ADMIN_IF_SAME_NODES:
        break;
    }
    for (size_t i = 0; i < effect->node_count; i++) {
        if (!has_problem_at(causes->health, rule->code, effect->nodes[i]))
            return false;
    }
    return effect->node_count > 0;
}

/* Returns the kind from which this one follows, or NULL. */
static const struct admin_problem_kind *parent_of(const struct admin_causes *causes,
                                                  const struct admin_problem_kind *kind)
{
    const struct admin_health *health = causes->health;
    const struct admin_code_cause *rules = admin_code_row(kind->first.code)->causes;
    for (const struct admin_code_cause *rule = rules; rule < rules + ADMIN_CODE_CAUSES_MAX;
         rule++) {
        if (!holds(causes, rule, kind))
            continue;
        for (size_t i = 0; i < health->kind_count; i++) {
            if (health->kinds[i].first.code == rule->code)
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

/* The lowest rank comes first. */
static int rank_of(const struct admin_cause *cause)
{
    return cause->state == ADMIN_UNAVAILABLE ? -1 : (int)admin_code_row(cause->code)->severity;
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
    admin_title_add(&whole, causes->machines, &cause->title);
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
        admin_text_add(&cause.title, ", so ");
        sentence_add(causes, outage, &cause);
    }
    cause.title = admin_capitalised(cause.title.text);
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
                      admin_json_label(cause->title.text), "health",
                      admin_health_name(cause->state), "machines", machines, "problems", problems,
                      "effects", effects);
}

json_t *admin_causes_json(const struct admin_causes *causes)
{
    json_t *list = json_array();
    for (size_t i = 0; i < causes->count; i++)
        json_array_append_new(list, cause_json(causes, &causes->list[i]));
    return list;
}
