/*
 * lib/collection/words -- lists of byte strings, each as u32 size and bytes; and scores as text and as keys.
 */
#ifndef TORC_LIB_COLLECTION_WORDS_H
#define TORC_LIB_COLLECTION_WORDS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"

enum { COLLECTION_WORD_HEAD_SIZE = 4, COLLECTION_SCORE_SIZE = 8 };

void collection_word_append(struct base_builder *words, struct base_bytes word);

/* Walks over a list, from *cursor = 0 on. False: the end, or the rest is no word. */
bool collection_word_next(struct base_bytes words, size_t *cursor, struct base_bytes *ret_word);

/* Reads a number as strtod does. False: the text has more or less than that, or is NaN. If `is_strict`,
 * it also may not be empty, begin with a blank, or be out of range. Redis is strict with scores, and not
 * with the bounds of ranges. */
bool collection_score_parse(struct base_bytes text, bool is_strict, double *ret_score);

/* The bytes of scores have the order of the scores. -0 is written as 0. */
void collection_score_write(uint8_t at[COLLECTION_SCORE_SIZE], double score);
double collection_score_read(const uint8_t at[COLLECTION_SCORE_SIZE]);

#endif /* TORC_LIB_COLLECTION_WORDS_H */
