#include "router/connection/errors.h"

#include <string.h>

static bool is_of_code(uint8_t byte)
{
    return (byte >= 'A' && byte <= 'Z') || (byte >= 'a' && byte <= 'z') ||
           (byte >= '0' && byte <= '9') || byte == '_';
}

static struct base_bytes code_of(struct base_bytes text)
{
    size_t first = text.size > 0 && text.data[0] == '-', end = first;
    while (end < text.size && end - first < ROUTER_ERROR_CODE_SIZE - 1 &&
           is_of_code(text.data[end]))
        end++;
    bool is_word = end == text.size || text.data[end] == ' ' || text.data[end] == '\r';
    return end > first && is_word ? base_bytes_of(text.data + first, end - first)
                                  : base_bytes_text("ERR");
}

/* errors->count: the code has no row. */
static size_t row_of(const struct router_errors *errors, struct base_bytes code)
{
    size_t row = 0;
    while (row < errors->count && (errors->codes[row].name[code.size] != '\0' ||
                                   memcmp(errors->codes[row].name, code.data, code.size) != 0))
        row++;
    return row;
}

void router_errors_add(struct router_errors *errors, struct base_bytes text)
{
    struct base_bytes code = code_of(text);
    size_t row = row_of(errors, code);
    if (row == errors->count && row >= ROUTER_ERROR_CODES_MAX - 1) {
        code = base_bytes_text("OTHER");
        row = row_of(errors, code);
    }
    if (row == errors->count)
        memcpy(errors->codes[errors->count++].name, code.data, code.size);
    errors->codes[row].count++;
}
