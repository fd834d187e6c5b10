/*
 * admin/status/problems -- the codes of a cluster's problems (problems.def), and a list of problems with a limit.
 */
#ifndef TORC_ADMIN_STATUS_PROBLEMS_H
#define TORC_ADMIN_STATUS_PROBLEMS_H

#include <stddef.h>
#include <stdint.h>

enum admin_code {
#define PROBLEM(name, ...) ADMIN_##name,
#include "admin/status/problems.def"
#undef PROBLEM
    ADMIN_CODE_COUNT
};

struct admin_code_row {
    const char *code, *advice;
    const char *manual; /* The code's section in the manual, from the root of the tree. */
};
const struct admin_code_row *admin_code_row(enum admin_code code);

/* The values are exit statuses of `status --check`. 2 is left out: it means a wrong command
 * line. */
enum admin_health_state {
    ADMIN_HEALTHY = 0,
    ADMIN_UNAVAILABLE = 1, /* Some keys cannot be read or written. */
    ADMIN_DEGRADED = 3,    /* All keys can be used, but one more failure may change that. */
};

enum { ADMIN_PROBLEMS_MAX = 64, ADMIN_PROBLEM_SIZE = 2048 };
#define ADMIN_NO_NODE  UINT32_C(0)
#define ADMIN_NO_GROUP UINT32_MAX

struct admin_problem {
    enum admin_code code;
    enum admin_health_state state; /* The health of a cluster that has only this problem. */
    uint32_t node, group;
    char text[ADMIN_PROBLEM_SIZE];
};

/* Appends the problem to the `*count` problems in `list`. If the list is full, the code with the most problems
 * loses its last one, and *left_out rises. So a thousand groups without a leader do not hide the two silent nodes
 * that are the cause. */
void admin_problems_add(struct admin_problem list[ADMIN_PROBLEMS_MAX], size_t *count,
                        size_t *left_out, const struct admin_problem *problem);

#endif /* TORC_ADMIN_STATUS_PROBLEMS_H */
