#include "admin/inspect/status/problems.h"

#include <string.h>

#include "admin/cli/command.h"
#include "lib/base/assert.h"

static_assert((int)ADMIN_CODE_COUNT <= (int)ADMIN_PROBLEMS_MAX, "a full list shows every code");

/* The tables have texts in pieces: plain text and the words of a command take turns, and NULL ends them. */
#define COMMAND(words) "", words, ""
#define PIECES(...)    ((const char *const[]){__VA_ARGS__, NULL})

static const struct admin_code_row rows[] = {
#define CASE(...)
#define CAUSE(name, condition) {ADMIN_##name, ADMIN_IF_##condition},
#define PROBLEM(name, code, severity, subject, title, meaning, advice, page, link, ...)            \
    {#code,                                                                                        \
     (title),                                                                                      \
     "docs/reference/problems.md#" #code,                                                          \
     PIECES(advice),                                                                               \
     ADMIN_SEVERITY_##severity,                                                                    \
     ADMIN_OF_##subject,                                                                           \
     {__VA_ARGS__}},
#include "admin/inspect/status/problems.def"
};

static const struct case_row {
    const char *finding, *gap, *const *whole;
} cases[] = {
#define CASE(name, finding, gap, advice) {(finding), (gap), PIECES(finding gap advice)},
#include "admin/inspect/status/problems.def"
};

static enum admin_code code_of(enum admin_case variant)
{
    switch (variant) {
#define CASE(name, ...) case ADMIN_CASE_##name:
#define PROBLEM(name, code, severity, subject, title, meaning, advice, page, link, ...)            \
    __VA_ARGS__ return ADMIN_##name;
#include "admin/inspect/status/problems.def"
    default:
        return ADMIN_CODE_COUNT;
    }
}

const struct admin_code_row *admin_code_row(enum admin_code code)
{
    TORC_ASSERT(code < ADMIN_CODE_COUNT);
    return &rows[code];
}

struct admin_text admin_code_advice(enum admin_code code)
{
    const char *const *pieces = admin_code_row(code)->advice;
    struct admin_text text = {""};
    for (size_t i = 0; pieces[i] != NULL; i++)
        admin_text_add(&text, "%s", i % 2 == 0 ? pieces[i] : ADMIN_COMMAND("%s", pieces[i]));
    return text;
}

struct admin_problem admin_problem_of(enum admin_case variant, const char *, ...)
{
    TORC_ASSERT(variant < ADMIN_CASE_QUOTED);
    const struct case_row *row = &cases[variant];
    struct admin_problem problem = {.code = code_of(variant), .variant = variant};
    va_list arguments;
    va_start(arguments);
    ADMIN_STORE(problem.text, "%s", admin_pieces_text(row->whole, arguments).text);
    if (row->gap[0] != '\0') {
        problem.finding_size = strlen(admin_pieces_text(PIECES(row->finding), arguments).text);
        problem.advice_at = strnlen(problem.text, problem.finding_size + strlen(row->gap));
    }
    va_end(arguments);
    return problem;
}

struct admin_problem admin_problem_quoted(enum admin_code code, bool has_advice, const char *text)
{
    struct admin_problem problem = {.code = code, .variant = ADMIN_CASE_QUOTED};
    ADMIN_STORE(problem.text, "%s", text);
    problem.finding_size = problem.advice_at = has_advice ? strlen(problem.text) : 0;
    return problem;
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

struct admin_about admin_about_cluster(void)
{
    return admin_about_node(ADMIN_NO_NODE);
}

struct admin_about admin_about_node(uint32_t node)
{
    return (struct admin_about){.node = node, .group = ADMIN_NO_GROUP};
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
                                          struct admin_problem *problem)
{
    struct admin_problem_kind *alike = NULL;
    for (problem->kind = 0; problem->kind < health->kind_count; problem->kind++) {
        struct admin_problem_kind *kind = &health->kinds[problem->kind];
        if (kind->first.code != problem->code)
            continue;
        if (kind->first.state == problem->state && kind->first.lacks_node == problem->lacks_node &&
            kind->first.variant == problem->variant &&
            (kind->first.group == ADMIN_NO_GROUP) == (problem->group == ADMIN_NO_GROUP))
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
    kind->count = kind->node_count = kind->group_count = 0;
    return kind;
}

void admin_health_add(struct admin_health *health, struct admin_about about,
                      struct admin_problem problem)
{
    problem.state = about.is_outage ? ADMIN_UNAVAILABLE : ADMIN_DEGRADED;
    problem.node = about.node;
    problem.group = about.group;
    problem.lacks_node = about.lacks_node;
    ADMIN_STORE(problem.machine, "%s", about.machine != NULL ? about.machine : "");
    if (health->state != ADMIN_UNAVAILABLE)
        health->state = problem.state;
    struct admin_problem_kind *kind = kind_of(health, &problem);
    admin_problems_add(health->problems, &health->count, &health->left_out, &problem);
    kind->count++;
    if (about.node != ADMIN_NO_NODE)
        add_distinct(kind->nodes, &kind->node_count, ADMIN_KIND_NODES_MAX, about.node);
    if (about.group != ADMIN_NO_GROUP)
        add_distinct(kind->groups, &kind->group_count, ADMIN_KIND_GROUPS_MAX, about.group);
}

void admin_health_note(struct admin_health *health, unsigned code, const char *text)
{
    if (health->note_count == ADMIN_NOTES_MAX)
        return;
    health->notes[health->note_count] = admin_text("%s", text);
    health->note_codes[health->note_count++] = code;
}
