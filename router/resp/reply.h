/*
 * router/resp/reply -- writes replies of RESP2 and RESP3.
 *
 * `protocol` is the version that the connection had chosen when the command was read: 2 or 3.
 */
#ifndef TORC_ROUTER_RESP_REPLY_H
#define TORC_ROUTER_RESP_REPLY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"

enum { ROUTER_PROTOCOL_2 = 2, ROUTER_PROTOCOL_3 = 3 };

void router_reply_simple(struct base_builder *out, const char *text);
/* `text` begins with the error's code ("ERR ..."). Line ends within it become spaces. */
void router_reply_error(struct base_builder *out, const char *text);
void router_reply_error_bytes(struct base_builder *out, struct base_bytes text);
/* For a text without line ends. */
#define ROUTER_REPLY_ERROR_FORMAT(out, ...)                                                        \
    (base_builder_text(out, "-"), base_builder_format(out, __VA_ARGS__),                           \
     base_builder_text(out, "\r\n"))
void router_reply_integer(struct base_builder *out, int64_t number);
void router_reply_bulk(struct base_builder *out, struct base_bytes bytes);
void router_reply_bulk_text(struct base_builder *out, const char *text);
void router_reply_null(struct base_builder *out, unsigned protocol);
void router_reply_null_array(struct base_builder *out, unsigned protocol);
/* These write the head of a list. The caller writes `count` items, or pairs of items, behind it. */
void router_reply_array(struct base_builder *out, size_t count);
void router_reply_set(struct base_builder *out, unsigned protocol, size_t count);
void router_reply_push(struct base_builder *out, unsigned protocol, size_t count);
void router_reply_map(struct base_builder *out, unsigned protocol, size_t pair_count);
/* Text for people: a verbatim string in RESP3, a bulk string in RESP2. */
void router_reply_verbatim(struct base_builder *out, unsigned protocol, struct base_bytes text);

#endif /* TORC_ROUTER_RESP_REPLY_H */
