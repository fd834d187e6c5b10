/*
 * lib/base/text -- checks that a file is UTF-8 text, and drops its byte order marks and the CRs at the ends of its
 * lines. Every text file that comes from a user passes through here before its parser sees it.
 *
 * The caller gives the memory, and can wipe it if the file has a secret.
 */
#ifndef TORC_LIB_BASE_TEXT_H
#define TORC_LIB_BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

enum base_text_kind {
    BASE_TEXT_WORDS,  /* Settings, keys and rules. Blanks at the end of a line go. */
    BASE_TEXT_VALUES, /* Passwords and data, where a blank may be meant. */
};

/* The size of a buffer for the text of a file. It is never 0. */
#define BASE_TEXT_ROOM(file_size) ((file_size) + 1)

/* Writes the text to `out`, which may be the file's own memory. Returns NULL, or what is wrong, which is valid
 * until the thread's next call. */
const char *base_text_read(struct base_bytes file, enum base_text_kind kind, uint8_t *out,
                           size_t *ret_size);

/* Whether the file begins with a byte order mark. */
bool base_text_has_mark(struct base_bytes file);

#endif /* TORC_LIB_BASE_TEXT_H */
