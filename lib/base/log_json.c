#include "lib/base/log_json.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

enum {
    DIGITS_MAX = 15, /* Readers that keep numbers as doubles would change a longer one. */
    ESCAPE_SIZE_MAX = sizeof("\\\\xNN") - 1,
    CUT_SIZE = sizeof("...\"}") - 1,
};

struct field {
    const char *name, *value, *end; /* The value is without its quotes. */
    size_t name_size;
    bool is_quoted;
};

struct json {
    char *bytes;
    size_t size, capacity;
};

/* Returns the size of the name at `at`, or 0 if no name with "=" is there. */
static size_t name_size(const char *at, const char *end)
{
    const char *from = at;
    while (at < end && ((*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9') || *at == '_'))
        at++;
    return at < end && *at == '=' ? (size_t)(at - from) : 0;
}

static bool ends_field(const char *at, const char *end)
{
    return at == end || (*at == ' ' && (at + 1 == end || name_size(at + 1, end) > 0));
}

/* Paths and texts of libraries are logged as they are. So a space or a quote ends a value only if
 * another field follows. */
static bool field_next(const char **cursor, const char *end, struct field *ret_field)
{
    const char *at = *cursor;
    *ret_field = (struct field){.name = at, .name_size = name_size(at, end)};
    if (ret_field->name_size == 0)
        return false;
    at += ret_field->name_size + 1;
    ret_field->is_quoted = at < end && *at == '"';
    ret_field->value = at += ret_field->is_quoted;
    while (at < end &&
           !(ret_field->is_quoted ? *at == '"' && ends_field(at + 1, end) : ends_field(at, end)))
        at += ret_field->is_quoted && *at == '\\' && at + 1 < end ? 2 : 1;
    ret_field->end = at;
    at += ret_field->is_quoted && at < end;
    *cursor = at < end ? at + 1 : end;
    return true;
}

static bool is_number(const struct field *field)
{
    size_t size = (size_t)(field->end - field->value);
    size_t sign = size > 1 && field->value[0] == '-';
    for (size_t i = sign; i < size; i++) {
        if (field->value[i] < '0' || field->value[i] > '9')
            return false;
    }
    return !field->is_quoted && size > 0 && size - sign <= DIGITS_MAX &&
           (field->value[sign] != '0' || size == 1);
}

static void put(struct json *json, const char *text, size_t size)
{
    TORC_ASSERT(json->size + size <= json->capacity);
    memcpy(json->bytes + json->size, text, size);
    json->size += size;
}

/* False: the string was cut. */
static bool put_string(struct json *json, const struct field *field)
{
    put(json, "\"", 1);
    for (const char *at = field->value; at < field->end; at++) {
        char text[ESCAPE_SIZE_MAX + 1];
        if (json->size + ESCAPE_SIZE_MAX + CUT_SIZE > json->capacity) {
            put(json, "...\"", 4);
            return false;
        }
        if (field->is_quoted && *at == '\\' && at + 1 < field->end &&
            (at[1] == '"' || at[1] == '\\'))
            at++;
        unsigned char c = (unsigned char)*at;
        int size = c < ' ' || c >= 0x7f
                       ? snprintf(text, sizeof(text), "\\\\x%02x", (unsigned)c)
                       : snprintf(text, sizeof(text), "%s%c", c == '"' || c == '\\' ? "\\" : "", c);
        put(json, text, (size_t)size);
    }
    put(json, "\"", 1);
    return true;
}

size_t base_log_json(const char *line, size_t size, char *ret_json, size_t capacity)
{
    TORC_ASSERT(capacity >= BASE_LOG_JSON_SIZE_MIN);
    struct json json = {.bytes = ret_json, .size = 1, .capacity = capacity};
    struct field field;
    ret_json[0] = '{';
    for (const char *cursor = line; field_next(&cursor, line + size, &field);) {
        if (json.size + sizeof(",\"\":-") + field.name_size + DIGITS_MAX + CUT_SIZE > capacity)
            break;
        if (json.size > 1)
            put(&json, ",", 1);
        put(&json, "\"", 1);
        put(&json, field.name, field.name_size);
        put(&json, "\":", 2);
        if (is_number(&field))
            put(&json, field.value, (size_t)(field.end - field.value));
        else if (!put_string(&json, &field))
            break;
    }
    put(&json, "}", 1);
    return json.size;
}
