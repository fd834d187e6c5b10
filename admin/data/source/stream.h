/*
 * admin/data/source/stream -- splits a source's stream of writes into commands, and counts their offsets. Pure.
 * It holds at most one command and the last piece that it was given.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_STREAM_H
#define TORC_ADMIN_DATA_SOURCE_STREAM_H

#include "admin/data/source/reply.h"
#include "router/resp/resp.h"

struct admin_source_command {
    const struct base_bytes *words; /* At least one. Valid until the next read or seek. */
    size_t count;
    uint64_t end_offset; /* The next command begins here. */
};

/* The caller reads `offset` and `flaw`. */
struct admin_source_stream {
    struct router_resp resp;
    struct base_builder input;
    size_t used;
    uint64_t offset;  /* The next command begins here. */
    const char *flaw; /* After MALFORMED. */
};

void admin_source_stream_init(struct admin_source_stream *stream,
                              const struct base_allocator *allocator, uint64_t offset,
                              size_t command_size_max);
void admin_source_stream_fini(struct admin_source_stream *stream);

/* Copies the next bytes. Call it at first, and after PARTIAL. */
void admin_source_stream_add(struct admin_source_stream *stream, struct base_bytes piece);
/* The command is valid until the stream's next call. After MALFORMED, the result stays the same. */
enum router_token_result admin_source_stream_next(struct admin_source_stream *stream,
                                                  struct admin_source_command *ret_command);

#endif /* TORC_ADMIN_DATA_SOURCE_STREAM_H */
