/*
 * admin/inspect/status/causes -- joins the problems that have one cause.
 *
 * One fault shows as several problems: a dead machine is an unreachable node, an unreachable router and perhaps a
 * shard without a leader. Scripts and alerts need each under its code, but an operator needs one thing to repair. So
 * problems.def says which code follows from which. The problems of a code that follow from no other are a cause, and
 * get a title. The problems that follow from them are its effects, and their advice would only distract.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_CAUSES_H
#define TORC_ADMIN_INSPECT_STATUS_CAUSES_H

#include <jansson.h>

#include "admin/inspect/status/titles.h"

struct admin_cause {
    enum admin_code code;
    enum admin_health_state state; /* The worst of its problems and effects. */
    struct admin_text title;       /* A sentence without a full stop. */
};

struct admin_causes {
    const struct admin_health *health;
    const struct admin_machines *machines;
    struct admin_cause list[ADMIN_CODE_COUNT]; /* The worst first. */
    size_t count;
    /* The code of the cause of each kind. It is the kind's own code unless the kind is an effect. */
    enum admin_code of_kind[ADMIN_KINDS_MAX];
};

/* The result borrows `health` and `machines`. */
void admin_causes_find(const struct admin_health *health, const struct admin_machines *machines,
                       struct admin_causes *ret_causes);
/* These two take a problem of that health. The machine is "" if the problem has none. */
enum admin_code admin_causes_of(const struct admin_causes *causes,
                                const struct admin_problem *problem);
const char *admin_causes_machine(const struct admin_causes *causes,
                                 const struct admin_problem *problem);

/* Returns the array `causes` of `status --json`. */
json_t *admin_causes_json(const struct admin_causes *causes);

#define ADMIN_CAUSES_JSON_HELP                                                                     \
    "  causes[]    the problems joined by their cause, the worst first: code, title, health,\n"    \
    "              machines[] (names), and positions in problem_details: problems[] have the\n"    \
    "              code, and effects[] follow from them\n"

#endif /* TORC_ADMIN_INSPECT_STATUS_CAUSES_H */
