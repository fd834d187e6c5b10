#include "admin/status/problems.h"

#include <string.h>

#include "base/assert.h"

_Static_assert((int)ADMIN_CODE_COUNT <= (int)ADMIN_PROBLEMS_MAX, "a full list shows every code");

static const struct admin_code_row rows[] = {
#define PROBLEM(name, code, meaning, advice, ...) {#code, (advice), "docs/run/problems.md#" #code},
#include "admin/status/problems.def"
#undef PROBLEM
};

const struct admin_code_row *admin_code_row(enum admin_code code)
{
    TORC_ASSERT(code < ADMIN_CODE_COUNT);
    return &rows[code];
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
