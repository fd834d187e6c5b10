/*
 * admin/inspect/status/problems -- a cluster's problems (problems.def) and notes (admin/cli/notes.def), and the lists that collect them.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_PROBLEMS_H
#define TORC_ADMIN_INSPECT_STATUS_PROBLEMS_H

#include <stddef.h>
#include <stdint.h>

#include "admin/cli/notes.h"
#include "admin/client/births.h"
#include "admin/client/call.h"
#include "admin/client/level.h"
#include "admin/client/target.h"
#include "ring/cluster/map.h"

enum admin_code {
#define PROBLEM(name, ...) ADMIN_##name,
#include "admin/inspect/status/problems.def"
    ADMIN_CODE_COUNT
};

enum admin_case {
#define CASE(name, ...) ADMIN_CASE_##name,
#include "admin/inspect/status/problems.def"
    ADMIN_CASE_QUOTED /* A node has worded the finding. */
};

/* The texts of cases as arrays. Functions take them only so that the compiler checks the arguments. */
#define CASE(name, finding, gap, advice) static const char admin_case_##name[] = finding gap advice;
#define COMMAND(words)                   words
#include "admin/inspect/status/problems.def"
#undef COMMAND

/* The worst first. An outage comes before all of them. */
enum admin_severity {
    ADMIN_SEVERITY_DATA_AT_RISK,
    ADMIN_SEVERITY_PART_MISSING,
    ADMIN_SEVERITY_OTHER,
    ADMIN_SEVERITY_PASSING,
};

enum admin_subject {
    ADMIN_OF_CLUSTER,  /* The title is the whole sentence. */
    ADMIN_OF_NODES,    /* The processes, even if they are all on their machine. */
    ADMIN_OF_MACHINES, /* The machines, if all their nodes have the problem. Else the nodes. */
    ADMIN_OF_SHARDS,
    ADMIN_OF_ROUTERS,
};

enum admin_condition {
    ADMIN_IF_NEVER, /* Fills the unused places of a row. */
    ADMIN_IF_ALWAYS,
    ADMIN_IF_SAME_NODES, /* Each node that has the effect has the cause too. */
    ADMIN_IF_LACKS_NODE, /* The judge of the effect has found that it is due to an unreachable node. */
    ADMIN_IF_NO_MAP,     /* The cluster waits for `init`. */
};

enum { ADMIN_CODE_CAUSES_MAX = 3 };

struct admin_code_row {
    const char *code, *title;
    const char *manual;        /* The code's section in the manual, from the root of the tree. */
    const char *const *advice; /* In pieces, for admin_code_advice. */
    enum admin_severity severity;
    enum admin_subject subject;
    struct admin_code_cause {
        enum admin_code code;
        enum admin_condition condition;
    } causes[ADMIN_CODE_CAUSES_MAX];
};
const struct admin_code_row *admin_code_row(enum admin_code code);
/* Returns the advice of the row, with commands that reach the cluster of this run. */
struct admin_text admin_code_advice(enum admin_code code);

/* The values are exit statuses of `status --check`. 2 is left out: it means a wrong command
 * line. */
enum admin_health_state {
    ADMIN_HEALTHY = 0,
    ADMIN_UNAVAILABLE = 1, /* Some keys cannot be read or written. */
    ADMIN_DEGRADED = 3,    /* All keys can be used, but one more failure may change that. */
};

enum { ADMIN_PROBLEMS_MAX = 64 };
#define ADMIN_NO_NODE  UINT32_C(0)
#define ADMIN_NO_GROUP UINT32_MAX

struct admin_problem {
    enum admin_code code;
    enum admin_case variant;
    enum admin_health_state state; /* The health of a cluster that has only this problem. */
    uint32_t node, group;
    char text[ADMIN_TEXT_SIZE];
    /* The size of what is wrong, and where the advice begins. Both 0: the text has no advice, so readers need that of the code. */
    size_t finding_size, advice_at;
    size_t
        settings_at; /* Where sentences about settings begin, at the text's end. 0: it has none. */
    char machine[CLUSTER_HOST_SIZE]; /* These two are as in struct admin_about. "": no machine. */
    bool lacks_node;
    size_t kind; /* Its position in the kinds of the health. */
};

/* Returns the problem of a case, with the arguments of its format. */
#define ADMIN_PROBLEM(name, ...)                                                                   \
    admin_problem_of(ADMIN_CASE_##name, admin_case_##name __VA_OPT__(, ) __VA_ARGS__)
struct admin_problem admin_problem_of(enum admin_case variant, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns the problem of a trouble that a node has worded. `has_advice`: these words include what to do. */
struct admin_problem admin_problem_quoted(enum admin_code code, bool has_advice, const char *text);

/* Appends the text of a row of notes.def to a JSON array. */
#define ADMIN_WARN(warnings, ...)                                                                  \
    json_array_append_new(warnings, json_string(ADMIN_ROW_TEXT(__VA_ARGS__).text))

/* Appends the problem to the `*count` problems in `list`. If the list is full, the code with the most problems
 * loses its last one, and *left_out rises. So a thousand groups without a leader do not hide the two unreachable nodes
 * that are the cause. */
void admin_problems_add(struct admin_problem list[ADMIN_PROBLEMS_MAX], size_t *count,
                        size_t *left_out, const struct admin_problem *problem);

/* ---- The health of a cluster ---- */

enum {
    ADMIN_NOTES_MAX = 256 + 8, /* One for each node, and some for the cluster. */
    /* From the former number on, only a new code gets a new kind. So each problem has a kind. */
    ADMIN_KINDS_MANY = 64,
    ADMIN_KINDS_MAX = ADMIN_KINDS_MANY + ADMIN_CODE_COUNT,
    ADMIN_KIND_NODES_MAX = CLUSTER_MAP_NODES_MAX,
    ADMIN_KIND_GROUPS_MAX = CLUSTER_GROUPS_MAX,
};

/* Problems with the same code, state, `lacks_node` and case. They differ only in numbers and names, so
 * one of them can stand for all. A kind also counts the problems for which the list has no room. */
struct admin_problem_kind {
    struct admin_problem first;
    size_t count;
    /* Distinct nodes and groups. */
    uint32_t nodes[ADMIN_KIND_NODES_MAX], groups[ADMIN_KIND_GROUPS_MAX];
    size_t node_count, group_count;
};

bool admin_problem_kind_has_node(const struct admin_problem_kind *kind, uint32_t node);
/* Counts the problems of `kind` in `whole` too. A `whole` with the count 0 is empty. */
void admin_problem_kind_merge(struct admin_problem_kind *whole,
                              const struct admin_problem_kind *kind);

struct admin_health { /* It is large: keep it in static memory. */
    enum admin_health_state state;
    /* Problems of groups come before problems of single nodes. */
    struct admin_problem problems[ADMIN_PROBLEMS_MAX];
    size_t count, left_out; /* left_out: problems for which there was no room. */
    struct admin_problem_kind kinds[ADMIN_KINDS_MAX];
    size_t kind_count;
    /* Notes remind the operator of commands that may be forgotten, such as the end of a pause of moves, or
     * tell of pacing. They are no faults, so they do not change `state`. */
    struct admin_text notes[ADMIN_NOTES_MAX];
    unsigned note_codes[ADMIN_NOTES_MAX];
    size_t note_count;
    size_t pacing_note_count; /* These come last. */
};

/* The subject and the circumstances of a problem. */
struct admin_about {
    uint32_t node, group;
    bool is_outage;      /* Some keys cannot be read or written. */
    bool lacks_node;     /* The problem is due to a node that is unreachable (causes.h). */
    const char *machine; /* For a router, or a node without a number. May be NULL. */
};

struct admin_about admin_about_cluster(void);
struct admin_about admin_about_node(uint32_t node);
struct admin_about admin_about_outage(struct admin_about about);

void admin_health_clear(struct admin_health *health);
void admin_health_add(struct admin_health *health, struct admin_about about,
                      struct admin_problem problem);
#define ADMIN_HEALTH_ADD(health, about, ...)                                                       \
    admin_health_add(health, about, ADMIN_PROBLEM(__VA_ARGS__))
/* Adds the note of a row, with the arguments of its format. A note for which there is no room is dropped. */
#define ADMIN_HEALTH_NOTE(health, name, ...)                                                       \
    admin_health_note(health, ADMIN_NOTE_##name, ADMIN_ROW_TEXT(name, __VA_ARGS__).text)
void admin_health_note(struct admin_health *health, unsigned code, const char *text);

#endif /* TORC_ADMIN_INSPECT_STATUS_PROBLEMS_H */
