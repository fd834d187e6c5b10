/*
 * devcluster/data/encoding -- turns the bytes of a file, as editors and spreadsheets save it, into plain lines.
 */
#ifndef TORC_DEVCLUSTER_DATA_ENCODING_H
#define TORC_DEVCLUSTER_DATA_ENCODING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/*
 * Replaces UTF-16 or UTF-32 by UTF-8, and leaves other text as it is. *text is from malloc, before
 * and after. Returns NULL, or why the file cannot be read as text.
 */
const char *admin_encoding_decode(uint8_t **text, size_t *size);

/* Removes, in place, byte order marks of UTF-8 at the beginning of lines, and each CR before an LF.
 * If all lines end in CR alone, turns each CR into LF. Returns the new size. */
size_t admin_encoding_tidy(uint8_t *text, size_t size);

bool admin_encoding_is_utf8(struct base_bytes text);

#endif /* TORC_DEVCLUSTER_DATA_ENCODING_H */
