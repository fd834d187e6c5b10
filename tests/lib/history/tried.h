/*
 * tests/lib/history/tried -- remembers the configurations that a search has tried. Stores them
 * completely, not only their hashes. Internal to check.c.
 *
 * The set refuses a configuration if it holds one with the same placed answered operations and the
 * same state, and with a subset of the placed unknown operations. Everything that could follow the
 * new one could have followed that one.
 */
#ifndef TORC_TESTS_LIB_HISTORY_TRIED_H
#define TORC_TESTS_LIB_HISTORY_TRIED_H

#include "tests/lib/history/model.h"

struct history_configuration {
    struct history_state state;
    /* The words [answered_begin, answered_end) of the set of placed answered operations. All words
     * before them are full, all words after them are empty. Both limits depend only on the set. */
    uint32_t answered_begin, answered_end;
    const uint64_t *answered_bits;
    const uint64_t *unknown_bits;
};

struct history_tried {
    const struct base_allocator *allocator;
    size_t unknown_words;
    uint64_t *words; /* Entries one after another: size, state, answered set, unknown set. */
    size_t word_count, word_capacity;
    /* Hash table with open addressing. The hash covers all but the unknown set. */
    struct history_tried_slot *slots;
    size_t slot_count, entry_count;
};

void history_tried_init(struct history_tried *tried, const struct base_allocator *allocator,
                        size_t unknown_words);
void history_tried_fini(struct history_tried *tried);
/* Returns false if the set already holds this configuration or one that allows at least as much. */
bool history_tried_add(struct history_tried *tried,
                       const struct history_configuration *configuration);
size_t history_tried_bytes(const struct history_tried *tried);

#endif /* TORC_TESTS_LIB_HISTORY_TRIED_H */
