/*
 * tests/sim/jobs/naive -- a model of Redis's collections on a few keys, with plain arrays. It shares no
 * code with lib/collection/, so a mistake there is not repeated here.
 *
 * The model reads commands as text. The last character of a key's name is its index. An element is a number
 * of four digits with some dots behind it, so elements have the order of their numbers.
 */
#ifndef TORC_TESTS_SIM_JOBS_NAIVE_H
#define TORC_TESTS_SIM_JOBS_NAIVE_H

#include <stdint.h>

enum { NAIVE_KEYS = 3, NAIVE_ELEMENTS_MAX = 512, NAIVE_NAME_FIRST = 1000, NAIVE_WORD_SIZE = 160 };

/* The first so many elements have different registers in a HyperLogLog, so PFCOUNT of them is exact. */
enum { NAIVE_LOG_NAMES = 64 };

enum naive_type {
    NAIVE_NONE,
    NAIVE_LIST,
    NAIVE_SET,
    NAIVE_HASH,
    NAIVE_ZSET,
    NAIVE_STREAM,
    NAIVE_LOG, /* A HyperLogLog. */
    NAIVE_STRING,
};

struct naive_element {
    int32_t name;    /* In a stream: the sequence number of the id. */
    int32_t value;   /* A score, a field's value, or an entry's element. */
    uint32_t ticket; /* The step that has set a field's expiry. 0: it has none. */
};

struct naive_key {
    int32_t type, count;
    uint32_t ticket; /* The step that has set the key's expiry. 0: it has none. */
    /* A stream has at most one group. */
    int32_t has_group, next_id, next_to_deliver;
    uint8_t consumers[NAIVE_ELEMENTS_MAX]; /* By id. 0: the entry is not pending. */
    struct naive_element elements[NAIVE_ELEMENTS_MAX];
};

/* All zero: no key exists. */
struct naive {
    struct naive_key keys[NAIVE_KEYS];
};

struct naive_step {
    const char *commands; /* As in struct job. NULL: the keys and fields with this ticket expire. */
    const char *reply;    /* As in struct job. NULL: nobody has heard it. */
    uint32_t ticket;
    uint32_t choice; /* Without a reply: the rank of the member that SPOP takes. */
};

/* Writes the element with this number. */
void naive_word(int32_t name, char ret_word[NAIVE_WORD_SIZE]);

/* Runs a step. Returns false if its reply is not the model's. */
bool naive_run(struct naive *model, const struct naive_step *step);

void naive_copy(struct naive *to, const struct naive *from);
uint64_t naive_hash(const struct naive *model);

#endif /* TORC_TESTS_SIM_JOBS_NAIVE_H */
