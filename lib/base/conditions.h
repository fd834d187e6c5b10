/*
 * lib/base/conditions -- decides when the log tells of a condition: when it has held for a while, again each
 * minute, and when it has ended.
 *
 * One struct is for one kind of condition, such as "a node is silent", and for any number of subjects with
 * ids. Subjects whose news is due together share a line, so an incident of 1,000 shards is as short as one
 * of three. About once a second the owner notes all subjects, and then takes the news:
 *
 *     for (each node) base_conditions_note(&silent, id, is_silent, silence_ms, now_ms);
 *     for (struct base_news news; base_conditions_news(&silent, now_ms, &news);) base_log(...);
 */
#ifndef TORC_LIB_BASE_CONDITIONS_H
#define TORC_LIB_BASE_CONDITIONS_H

#include <stddef.h>
#include <stdint.h>

enum {
    BASE_REMINDER_MS = 60000,
    BASE_NEWS_IDS_MAX = 16,
    BASE_NEWS_IDS_SIZE = BASE_NEWS_IDS_MAX * sizeof("4294967295") + sizeof("..."),
};

struct base_conditions { /* Starts as all zero, but for `delay_ms`. */
    uint32_t delay_ms;   /* A condition that ends sooner is never told. */
    /* The subjects for which it holds, ascending by id. Only conditions.c uses these fields. */
    struct base_condition *list;
    size_t count, capacity;
};

struct base_news {
    bool has_ended;
    unsigned seconds; /* The longest time for which the condition has held. */
    unsigned count;   /* Subjects. */
    uint32_t first_id;
    char ids[BASE_NEWS_IDS_SIZE]; /* Such as "1,2,5". It ends with "..." if there are more. */
};

void base_conditions_fini(struct base_conditions *conditions);
/* Tells whether the condition holds for a subject. If it is new, it began `age_ms` ago. A subject that is
 * not noted no longer exists, and is forgotten without news. */
void base_conditions_note(struct base_conditions *conditions, uint32_t id, bool holds,
                          uint64_t age_ms, uint64_t now_ms);
/* Whether the condition held when the subject was last noted. */
bool base_conditions_hold(const struct base_conditions *conditions, uint32_t id);
/* Takes the next news. Call it until it returns false, which ends the round. */
bool base_conditions_news(struct base_conditions *conditions, uint64_t now_ms,
                          struct base_news *ret_news);

#endif /* TORC_LIB_BASE_CONDITIONS_H */
