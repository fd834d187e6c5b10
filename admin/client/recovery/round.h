/*
 * admin/client/recovery/round -- a set of questions to nodes that must all be answered. It says when each question is
 * due again, and finds the question to which an answer belongs. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_ROUND_H
#define TORC_ADMIN_CLIENT_RECOVERY_ROUND_H

#include <stdint.h>

#include "lib/base/alloc.h"

enum {
    ADMIN_RECOVER_POLL_MS = 40,    /* After "ask again". FENCE and FORCE advance only when asked. */
    ADMIN_RECOVER_RESEND_MS = 400, /* After no answer. */
    ADMIN_RECOVER_OBSTACLE_SIZE = 256,
};

struct admin_recover_question {
    uint64_t id;
    uint32_t node;  /* It is asked next. */
    uint32_t group; /* The group that the question is about, if it is for a leader. */
    bool is_done;
    bool is_sent;
    uint64_t sent_ms;
    uint32_t silences;                          /* Tries since the last answer. */
    char obstacle[ADMIN_RECOVER_OBSTACLE_SIZE]; /* The text of the last "ask again". */
};

struct admin_recover_round { /* Set the allocator and any first id, and leave the rest zero. */
    const struct base_allocator *allocator;
    uint64_t first_id;
    struct admin_recover_question *questions;
    size_t count, capacity;
};

void admin_recover_round_fini(struct admin_recover_round *round);
/* Drops all questions. Answers to them belong to no later question. */
void admin_recover_round_clear(struct admin_recover_round *round);
void admin_recover_round_add(struct admin_recover_round *round, uint32_t node, uint32_t group);

/* Returns true if the caller must send the question now, and notes that it does. */
bool admin_recover_question_take(struct admin_recover_question *question, uint64_t now_ms);
/* Notes the answer "ask again". Copies the text. */
void admin_recover_question_defer(struct admin_recover_question *question, const char *obstacle);

/* These return only questions that are not done, or NULL. */
struct admin_recover_question *admin_recover_round_find(struct admin_recover_round *round,
                                                        uint64_t id);
struct admin_recover_question *admin_recover_round_first(struct admin_recover_round *round);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_ROUND_H */
