/*
 * lib/base/text -- turns a file, as editors and shells of any system save it, into lines that end with LF.
 * Every text file that comes from a user passes through here before its parser sees it. Pure.
 *
 * UTF-16 and UTF-32 become UTF-8. The bytes of other encodings stay as they are. The caller gives the memory,
 * and can wipe it if the file has a secret.
 */
#ifndef TORC_LIB_BASE_TEXT_H
#define TORC_LIB_BASE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

enum base_text_kind {
    /* Settings, keys and rules. Each CR ends a line. Blanks at the end of a line go, and so does a final Ctrl-Z. */
    BASE_TEXT_WORDS,
    /* Passwords and data, where a blank or a CR may be meant. CR alone ends lines only in a file without LF. */
    BASE_TEXT_VALUES,
};

/* The most bytes that the text of a file may have. Two bytes of UTF-16 become at most three. */
#define BASE_TEXT_ROOM(file_size) ((file_size) + (file_size) / 2 + 1)

/* Writes the text to `out`, which has BASE_TEXT_ROOM(file.size) bytes. Returns NULL, or what is wrong. */
const char *base_text_read(struct base_bytes file, enum base_text_kind kind, uint8_t *out,
                           size_t *ret_size);

/* Whether the file is in UTF-16 or UTF-32. */
bool base_text_is_wide(struct base_bytes file);
/* Whether it begins with the byte order mark of UTF-8. */
bool base_text_has_mark(struct base_bytes file);
/* Does the work of base_text_read in place, for a file that is not wide. Returns the new size. */
size_t base_text_tidy(uint8_t *text, size_t size, enum base_text_kind kind);

#endif /* TORC_LIB_BASE_TEXT_H */
