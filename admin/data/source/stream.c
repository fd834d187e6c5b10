#include "admin/data/source/stream.h"

enum { INPUT_KEEP_MAX = 1 << 20 };

void admin_source_stream_init(struct admin_source_stream *stream,
                              const struct base_allocator *allocator, uint64_t offset,
                              size_t command_size_max)
{
    const struct router_resp_limits limits = {.args_max = ROUTER_RESP_ARGS_MAX,
                                              .bulk_size_max = command_size_max,
                                              .command_size_max = command_size_max};
    *stream =
        (struct admin_source_stream){.input = base_builder_empty(allocator), .offset = offset};
    router_resp_init(&stream->resp, allocator, &limits);
}

void admin_source_stream_fini(struct admin_source_stream *stream)
{
    router_resp_fini(&stream->resp);
    base_builder_fini(&stream->input);
}

void admin_source_stream_add(struct admin_source_stream *stream, struct base_bytes piece)
{
    if (stream->used == stream->input.size)
        base_builder_trim(&stream->input, INPUT_KEEP_MAX);
    else if (stream->used > 0)
        base_builder_consume(&stream->input, stream->used);
    stream->used = 0;
    base_builder_append(&stream->input, piece);
}

enum router_token_result admin_source_stream_next(struct admin_source_stream *stream,
                                                  struct admin_source_command *ret_command)
{
    size_t size = 0;
    if (stream->flaw != NULL)
        return ROUTER_TOKEN_MALFORMED;
    if (stream->used == stream->input.size)
        return ROUTER_TOKEN_PARTIAL;
    struct base_bytes input =
        base_bytes_of(stream->input.data + stream->used, stream->input.size - stream->used);
    /* A source sends only arrays. The parser would take any other bytes for an inline command. */
    enum router_resp_status status =
        input.data[0] == '*' ? router_resp_read(&stream->resp, input, &size) : ROUTER_RESP_ERROR;
    if (status == ROUTER_RESP_MORE)
        return ROUTER_TOKEN_PARTIAL;
    if (status == ROUTER_RESP_ERROR || stream->resp.arg_count == 0) {
        stream->flaw = stream->resp.error != NULL ? stream->resp.error : "no command begins there";
        return ROUTER_TOKEN_MALFORMED;
    }
    stream->used += size;
    stream->offset += size;
    *ret_command =
        (struct admin_source_command){stream->resp.args, stream->resp.arg_count, stream->offset};
    return ROUTER_TOKEN_WHOLE;
}
