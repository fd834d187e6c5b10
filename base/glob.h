/*
 * base/glob -- Redis's patterns for keys: * ? [abc] [^a-z] and backslash.
 */
#ifndef TORC_BASE_GLOB_H
#define TORC_BASE_GLOB_H

#include <stdbool.h>

#include "base/bytes.h"

/*
 * Whether all of `text` matches `pattern`, byte by byte. The work is at most the product of the
 * sizes, whatever the pattern: when the rest does not match, only the newest star takes one more
 * byte.
 */
bool base_glob_match(struct base_bytes pattern, struct base_bytes text);
/* The same, ignoring the case of ASCII letters. */
bool base_glob_match_nocase(struct base_bytes pattern, struct base_bytes text);

#endif /* TORC_BASE_GLOB_H */
