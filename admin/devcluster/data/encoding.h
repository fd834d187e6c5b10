/*
 * admin/devcluster/data/encoding -- recognises the encoding of a file to load, and files that are no text.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_DATA_ENCODING_H
#define TORC_ADMIN_DEVCLUSTER_DATA_ENCODING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/*
 * Replaces UTF-16 or UTF-32 by UTF-8, and leaves other text as it is. *text is from malloc, before
 * and after. Returns NULL, or why the file cannot be read as text.
 */
const char *admin_encoding_decode(uint8_t **text, size_t *size);

bool admin_encoding_is_utf8(struct base_bytes text);

#endif /* TORC_ADMIN_DEVCLUSTER_DATA_ENCODING_H */
