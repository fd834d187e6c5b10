/*
 * lib/base/glob -- Redis's patterns for keys: * ? [abc] [^a-z] and backslash.
 */
#ifndef TORC_LIB_BASE_GLOB_H
#define TORC_LIB_BASE_GLOB_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/*
 * Whether all of `text` matches `pattern`, byte by byte. The work is at most the product of the
 * sizes, whatever the pattern: when the rest does not match, only the newest star takes one more
 * byte.
 */
bool base_glob_match(struct base_bytes pattern, struct base_bytes text);
/* The same, ignoring the case of ASCII letters. */
bool base_glob_match_nocase(struct base_bytes pattern, struct base_bytes text);

/* Writes the bytes with which every matching text begins to `at`, which has room for the pattern, and returns their
 * number. *ret_is_whole: the pattern has no wildcard, so only that text matches. */
size_t base_glob_prefix(struct base_bytes pattern, uint8_t *at, bool *ret_is_whole);

/* Hears how many bytes of the pattern were compared in vain. False: give up, as if nothing matched. */
typedef bool base_glob_progress(void *context, size_t size);
/* The same as base_glob_match, for sizes whose product may take long. */
bool base_glob_match_with_progress(struct base_bytes pattern, struct base_bytes text,
                                   base_glob_progress *progress, void *context);

#endif /* TORC_LIB_BASE_GLOB_H */
