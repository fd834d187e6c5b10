#include "router/resp/reply.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"

static void line_end(struct base_builder *out)
{
    base_builder_append(out, base_bytes_of("\r\n", 2));
}

/* Most counts and sizes are below this, and their digits need no loop and no copy. */
enum { SHORT_NUMBER_END = 1000 };

/* As `head`, for such a number. Appends `more` bytes too, and returns them for the caller to fill. */
static inline uint8_t *short_head(struct base_builder *out, char type, unsigned number, size_t more)
{
    size_t digits = number < 10 ? 1 : number < 100 ? 2 : 3;
    uint8_t *at = base_builder_grow(out, 1 + digits + 2 + more);
    *at++ = (uint8_t)type;
    if (digits > 2)
        *at++ = (uint8_t)('0' + number / 100);
    if (digits > 1)
        *at++ = (uint8_t)('0' + number / 10 % 10);
    *at++ = (uint8_t)('0' + number % 10);
    *at++ = '\r';
    *at++ = '\n';
    return at;
}

/* Writes a type byte, a number and a line end. That is an integer, or the beginning of most other
 * replies. */
static void head(struct base_builder *out, char type, int64_t number)
{
    if (number >= 0 && number < SHORT_NUMBER_END) {
        (void)short_head(out, type, (unsigned)number, 0 /* more */);
        return;
    }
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
    uint8_t *at;
    if (bytes.size < SHORT_NUMBER_END) {
        at = short_head(out, '$', (unsigned)bytes.size, bytes.size + 2);
    } else {
        head(out, '$', (int64_t)bytes.size);
        at = base_builder_grow(out, bytes.size + 2);
    }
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
