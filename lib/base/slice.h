/*
 * lib/base/slice -- compares borrowed bytes with texts, and takes pieces off their front. Copies nothing.
 */
#ifndef TORC_LIB_BASE_SLICE_H
#define TORC_LIB_BASE_SLICE_H

#include "lib/base/bytes.h"

static inline bool base_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool base_slice_is(struct base_bytes bytes, const char *text)
{
    return base_bytes_equal(bytes, base_bytes_text(text));
}

/* Returns the bytes from `at` on, which must not be behind their end. */
static inline struct base_bytes base_slice_from(struct base_bytes bytes, size_t at)
{
    return base_bytes_of(bytes.data + at, bytes.size - at);
}

/* Takes `size` bytes off *rest, which must have so many. */
static inline struct base_bytes base_slice_take(struct base_bytes *rest, size_t size)
{
    struct base_bytes taken = base_bytes_of(rest->data, size);
    if (size > 0) /* C allows no sum with NULL, not even of 0. */
        *rest = base_slice_from(*rest, size);
    return taken;
}

/* Takes the prefix off *rest. False: it begins otherwise, and stays as it is. */
static inline bool base_slice_skip(struct base_bytes *rest, const char *prefix)
{
    size_t size = strlen(prefix);
    if (rest->size < size || !base_slice_is(base_bytes_of(rest->data, size), prefix))
        return false;
    (void)base_slice_take(rest, size);
    return true;
}

/* Takes the bytes before the first separator off *rest, and drops that separator. Without one, takes all. */
static inline struct base_bytes base_slice_split(struct base_bytes *rest, char separator)
{
    const uint8_t *found = rest->size == 0 ? NULL : memchr(rest->data, separator, rest->size);
    if (found == NULL)
        return base_slice_take(rest, rest->size);
    struct base_bytes piece = base_bytes_of(rest->data, (size_t)(found - rest->data));
    *rest = base_slice_from(*rest, piece.size + 1);
    return piece;
}

#endif /* TORC_LIB_BASE_SLICE_H */
