/*
 * lib/net/fields -- reads the little of YAML that key files and cluster.yaml need, so that libtorc does without
 * libyaml: lines of `name: value`, lists in brackets or with dashes, quotes without escapes, and comments.
 *
 * No error quotes the text, which may hold a secret.
 */
#ifndef TORC_LIB_NET_FIELDS_H
#define TORC_LIB_NET_FIELDS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

enum { NET_FIELD_SIZE = 256 }; /* Names and values are shorter. */

/* Gets a value, or one element of a list. Returns NULL, or what is wrong (static memory). */
typedef const char *net_field_taker(void *context, const char *name, const char *value);

/* Returns NULL, or what is wrong in line *ret_line. */
const char *net_fields_read(struct base_bytes text, net_field_taker *take, void *context,
                            size_t *ret_line);

#endif /* TORC_LIB_NET_FIELDS_H */
