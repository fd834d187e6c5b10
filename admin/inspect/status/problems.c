#include "admin/inspect/status/problems.h"

#include <string.h>

#include "admin/cli/command.h"
#include "lib/base/assert.h"

static_assert((int)ADMIN_CODE_COUNT <= (int)ADMIN_PROBLEMS_MAX, "a full list shows every code");

static const struct admin_code_row rows[] = {
#define CAUSE(name, condition)                                                                     \
    {                                                                                              \
        ADMIN_##name, ADMIN_IF_##condition                                                         \
    }
#define PROBLEM(name, code, severity, subject, title, meaning, advice, page, link, ...)            \
    {#code,                                                                                        \
     (title),                                                                                      \
     "docs/reference/problems.md#" #code,                                                          \
     ADMIN_SEVERITY_##severity,                                                                    \
     ADMIN_OF_##subject,                                                                           \
     {__VA_ARGS__}},
#include "admin/inspect/status/problems.def"
#undef PROBLEM
#undef CAUSE
};

const struct admin_code_row *admin_code_row(enum admin_code code)
{
    TORC_ASSERT(code < ADMIN_CODE_COUNT);
    return &rows[code];
}

static struct admin_text joined(const char *const *pieces)
{
    struct admin_text text = {""};
    for (; *pieces != NULL; pieces++)
        admin_text_add(&text, "%s", *pieces);
    return text;
}

struct admin_text admin_code_advice(enum admin_code code)
{
#define COMMAND(words) , ADMIN_COMMAND(words),
#define PROBLEM(name, code_, severity, subject, title, meaning, advice, ...)                       \
    if (code == ADMIN_##name)                                                                      \
        return joined((const char *[]){advice, NULL});
#include "admin/inspect/status/problems.def"
#undef PROBLEM
    return admin_text("");
}

/* Returns the place of the problem that gives way to one more with this code. ADMIN_PROBLEMS_MAX: none does. */
static size_t least_needed(const struct admin_problem list[ADMIN_PROBLEMS_MAX],
                           enum admin_code code)
{
    size_t counts[ADMIN_CODE_COUNT] = {0}, place = 0;
    for (size_t i = 0; i < ADMIN_PROBLEMS_MAX; i++) {
        if (++counts[list[i].code] >= counts[list[place].code])
            place = i;
    }
    return counts[list[place].code] > counts[code] + 1 ? place : ADMIN_PROBLEMS_MAX;
}

void admin_problems_add(struct admin_problem list[ADMIN_PROBLEMS_MAX], size_t *count,
                        size_t *left_out, const struct admin_problem *problem)
{
    TORC_ASSERT(problem->code < ADMIN_CODE_COUNT);
    if (*count == ADMIN_PROBLEMS_MAX) {
        size_t place = least_needed(list, problem->code);
        ++*left_out;
        if (place == ADMIN_PROBLEMS_MAX)
            return;
        memmove(&list[place], &list[place + 1], (--*count - place) * sizeof(*list));
    }
    list[(*count)++] = *problem;
}

/* ---- The health of a cluster ---- */

struct admin_about admin_about_cluster(enum admin_code code)
{
    return admin_about_node(code, ADMIN_NO_NODE);
}

struct admin_about admin_about_node(enum admin_code code, uint32_t node)
{
    return (struct admin_about){.code = code, .node = node, .group = ADMIN_NO_GROUP};
}

struct admin_about admin_about_outage(struct admin_about about)
{
    about.is_outage = true;
    return about;
}

void admin_health_clear(struct admin_health *health)
{
    health->state = ADMIN_HEALTHY;
    health->count = health->left_out = health->kind_count = 0;
    health->note_count = health->pacing_note_count = 0;
}

static void add_distinct(uint32_t *list, size_t *count, size_t count_max, uint32_t number)
{
    for (size_t i = 0; i < *count; i++) {
        if (list[i] == number)
            return;
    }
    if (*count < count_max)
        list[(*count)++] = number;
}

bool admin_problem_kind_has_node(const struct admin_problem_kind *kind, uint32_t node)
{
    for (size_t i = 0; i < kind->node_count; i++) {
        if (kind->nodes[i] == node)
            return true;
    }
    return false;
}

void admin_problem_kind_merge(struct admin_problem_kind *whole,
                              const struct admin_problem_kind *kind)
{
    if (whole->count == 0) {
        *whole = *kind;
        return;
    }
    whole->count += kind->count;
    for (size_t i = 0; i < kind->node_count; i++)
        add_distinct(whole->nodes, &whole->node_count, ADMIN_KIND_NODES_MAX, kind->nodes[i]);
    for (size_t i = 0; i < kind->group_count; i++)
        add_distinct(whole->groups, &whole->group_count, ADMIN_KIND_GROUPS_MAX, kind->groups[i]);
}

/* Finds or adds the problem's kind, and stores its position in the problem. */
static struct admin_problem_kind *kind_of(struct admin_health *health,
                                          struct admin_problem *problem, const void *origin)
{
    struct admin_problem_kind *alike = NULL;
    for (problem->kind = 0; problem->kind < health->kind_count; problem->kind++) {
        struct admin_problem_kind *kind = &health->kinds[problem->kind];
        if (kind->first.code != problem->code)
            continue;
        if (kind->first.state == problem->state && kind->first.lacks_node == problem->lacks_node &&
            kind->origin == origin)
            return kind;
        alike = kind;
    }
    if (alike != NULL && health->kind_count >= ADMIN_KINDS_MANY) {
        problem->kind = alike->first.kind;
        return alike;
    }
    TORC_ASSERT(health->kind_count < ADMIN_KINDS_MAX);
    struct admin_problem_kind *kind = &health->kinds[health->kind_count++];
    kind->first = *problem;
    kind->origin = origin;
    kind->count = kind->node_count = kind->group_count = 0;
    return kind;
}

void admin_health_add(struct admin_health *health, const void *origin, struct admin_about about,
                      const char *finding, const char *gap, const char *advice)
{
    struct admin_problem problem = {.code = about.code,
                                    .state = about.is_outage ? ADMIN_UNAVAILABLE : ADMIN_DEGRADED,
                                    .node = about.node,
                                    .group = about.group,
                                    .lacks_node = about.lacks_node};
    if (about.machine != NULL)
        ADMIN_STORE(problem.machine, "%s", about.machine);
    ADMIN_STORE(problem.text, "%s", finding);
    if (about.has_advice || advice[0] != '\0') {
        problem.finding_size = strlen(problem.text);
        ADMIN_APPEND(problem.text, "%s", advice[0] != '\0' ? gap : "");
        problem.advice_at = strlen(problem.text);
        ADMIN_APPEND(problem.text, "%s", advice);
    }
    if (health->state != ADMIN_UNAVAILABLE)
        health->state = problem.state;
    struct admin_problem_kind *kind = kind_of(health, &problem, origin);
    admin_problems_add(health->problems, &health->count, &health->left_out, &problem);
    kind->count++;
    if (about.node != ADMIN_NO_NODE)
        add_distinct(kind->nodes, &kind->node_count, ADMIN_KIND_NODES_MAX, about.node);
    if (about.group != ADMIN_NO_GROUP)
        add_distinct(kind->groups, &kind->group_count, ADMIN_KIND_GROUPS_MAX, about.group);
}

void admin_health_note_of_kind(struct admin_health *health, const char *kind, const char *text)
{
    if (health->note_count == ADMIN_NOTES_MAX)
        return;
    admin_store(health->notes[health->note_count], ADMIN_NOTE_SIZE, "%s", text);
    health->note_formats[health->note_count++] = kind;
}

void admin_health_note(struct admin_health *health, const char *format, ...)
{
    char text[ADMIN_NOTE_SIZE];
    ADMIN_FORMAT(text, format);
    admin_health_note_of_kind(health, format, text);
}
