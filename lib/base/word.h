/*
 * lib/base/word -- compares words of clients with names of commands and options, which may be in
 * upper or lower case.
 */
#ifndef TORC_LIB_BASE_WORD_H
#define TORC_LIB_BASE_WORD_H

#include "lib/base/bytes.h"

/* Whether the word is `text`. The case of ASCII letters is ignored. */
bool base_word_is(struct base_bytes word, const char *text);

#endif /* TORC_LIB_BASE_WORD_H */
