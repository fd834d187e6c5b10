/*
 * A real atomic register with concurrent clients. Its histories are linearizable because they
 * happened. It shares no code with the model and stores values as plain C strings.
 */
#ifndef TORC_TESTS_UNIT_TESTS_LIB_HISTORY_REGISTER_H
#define TORC_TESTS_UNIT_TESTS_LIB_HISTORY_REGISTER_H

#include "lib/base/prng.h"
#include "tests/lib/history/history.h"

enum register_mix {
    REGISTER_SET_GET,   /* Unconditional puts of unique values, and gets. */
    REGISTER_INCREMENT, /* Adds and gets. */
    REGISTER_APPEND,    /* Appends of unique parts, and gets. */
    /* Gets and puts. Some puts require that the key is absent or has a certain value. */
    REGISTER_SWAP,
    REGISTER_EVERYTHING, /* All operations and conditions, with few values and without versions. */
    REGISTER_VERSIONED,  /* All operations and conditions. Every answer contains the version. */
    REGISTER_MIX_COUNT,
};

struct register_options {
    uint64_t seed;
    enum register_mix mix;
    size_t op_count;
    uint32_t client_count;
    /* Per mille of the operations that get no answer. Half of these take effect later. */
    uint32_t unknown_permille;
    uint32_t value_count; /* For SWAP, EVERYTHING and VERSIONED: the number of different values. */
};

/* Adds op_count operations to an empty history. */
void register_run(const struct register_options *options, struct history *history);

#endif /* TORC_TESTS_UNIT_TESTS_LIB_HISTORY_REGISTER_H */
