#include "router/resp/reply.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"

static void line_end(struct base_builder *out)
{
    base_builder_append(out, base_bytes_of("\r\n", 2));
}

/* Writes a type byte, a number and a line end. That is an integer, or the beginning of most other
 * replies. */
static void head(struct base_builder *out, char type, int64_t number)
{
    char text[1 + BASE_NUMBER_SIZE_MAX + 2];
    text[0] = type;
    size_t size = 1 + base_number_write(number, text + 1);
    text[size++] = '\r';
    text[size++] = '\n';
    base_builder_append(out, base_bytes_of(text, size));
}

void router_reply_simple(struct base_builder *out, const char *text)
{
    struct base_bytes line = base_bytes_text(text);
    uint8_t *at = base_builder_grow(out, 1 + line.size + 2);
    at[0] = '+';
    memcpy(at + 1, line.data, line.size);
    at[1 + line.size] = '\r';
    at[2 + line.size] = '\n';
}

void router_reply_error_bytes(struct base_builder *out, struct base_bytes text)
{
    TORC_ASSERT(text.size > 0);
    base_builder_text(out, "-");
    uint8_t *at = base_builder_grow(out, text.size);
    memcpy(at, text.data, text.size);
    for (size_t i = 0; i < text.size; i++) {
        if (at[i] == '\r' || at[i] == '\n')
            at[i] = ' ';
    }
    line_end(out);
}

void router_reply_error(struct base_builder *out, const char *text)
{
    router_reply_error_bytes(out, base_bytes_text(text));
}

void router_reply_integer(struct base_builder *out, int64_t number)
{
    head(out, ':', number);
}

void router_reply_bulk(struct base_builder *out, struct base_bytes bytes)
{
    head(out, '$', (int64_t)bytes.size);
    uint8_t *at = base_builder_grow(out, bytes.size + 2);
    if (bytes.size > 0)
        memcpy(at, bytes.data, bytes.size);
    at[bytes.size] = '\r';
    at[bytes.size + 1] = '\n';
}

void router_reply_bulk_text(struct base_builder *out, const char *text)
{
    router_reply_bulk(out, base_bytes_text(text));
}

void router_reply_null(struct base_builder *out, unsigned protocol)
{
    base_builder_text(out, protocol == ROUTER_PROTOCOL_3 ? "_\r\n" : "$-1\r\n");
}

void router_reply_null_array(struct base_builder *out, unsigned protocol)
{
    base_builder_text(out, protocol == ROUTER_PROTOCOL_3 ? "_\r\n" : "*-1\r\n");
}

void router_reply_array(struct base_builder *out, size_t count)
{
    head(out, '*', (int64_t)count);
}

void router_reply_set(struct base_builder *out, unsigned protocol, size_t count)
{
    head(out, protocol == ROUTER_PROTOCOL_3 ? '~' : '*', (int64_t)count);
}

void router_reply_push(struct base_builder *out, unsigned protocol, size_t count)
{
    head(out, protocol == ROUTER_PROTOCOL_3 ? '>' : '*', (int64_t)count);
}

void router_reply_map(struct base_builder *out, unsigned protocol, size_t pair_count)
{
    if (protocol == ROUTER_PROTOCOL_3)
        head(out, '%', (int64_t)pair_count);
    else
        head(out, '*', (int64_t)(2 * pair_count));
}

void router_reply_verbatim(struct base_builder *out, unsigned protocol, struct base_bytes text)
{
    if (protocol != ROUTER_PROTOCOL_3) {
        router_reply_bulk(out, text);
        return;
    }
    head(out, '=', (int64_t)(text.size + 4));
    base_builder_text(out, "txt:");
    base_builder_append(out, text);
    line_end(out);
}
