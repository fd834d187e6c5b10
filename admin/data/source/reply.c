#include "admin/data/source/reply.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"

enum { LINE_SIZE_MAX = 64 * 1024 };

/* Reads one value at *at, but of an array only the head. Moves *at only if that is whole. */
static enum router_token_result value_read(struct base_bytes input, size_t *at,
                                           struct admin_source_reply *value)
{
    static const char types[] = {
        [ADMIN_SOURCE_STATUS] = '+', [ADMIN_SOURCE_ERROR] = '-', [ADMIN_SOURCE_INTEGER] = ':',
        [ADMIN_SOURCE_BULK] = '$',   [ADMIN_SOURCE_NULL] = '$',  [ADMIN_SOURCE_ARRAY] = '*'};
    if (*at == input.size)
        return ROUTER_TOKEN_PARTIAL;
    struct base_bytes rest = base_slice_from(input, *at);
    struct router_token token;
    const char *type = memchr(types, rest.data[0], sizeof(types));
    enum router_token_result result =
        type == NULL ? ROUTER_TOKEN_MALFORMED : router_token_take(&rest, LINE_SIZE_MAX, &token);
    if (result != ROUTER_TOKEN_WHOLE)
        return result;
    if (token.type != ':' && token.number == -1)
        *value = (struct admin_source_reply){.type = ADMIN_SOURCE_NULL};
    else
        *value = (struct admin_source_reply){.type = (enum admin_source_reply_type)(type - types),
                                             .text = token.text,
                                             .number = token.type == '$' ? 0 : token.number};
    *at = input.size - rest.size;
    return ROUTER_TOKEN_WHOLE;
}

enum router_token_result admin_source_reply_read(struct admin_source_scan *scan,
                                                 struct base_bytes input,
                                                 struct admin_source_reply *ret_reply,
                                                 size_t *ret_used)
{
    struct admin_source_reply value;
    TORC_ASSERT(scan->at <= input.size);
    if (scan->at == 0)
        scan->values_left = 1;
    while (scan->values_left > 0) {
        enum router_token_result parsed = value_read(input, &scan->at, &value);
        if (parsed != ROUTER_TOKEN_WHOLE)
            return parsed;
        scan->values_left--;
        if (value.type == ADMIN_SOURCE_ARRAY)
            scan->values_left += (uint64_t)value.number;
    }
    size_t head_size = 0;
    enum router_token_result parsed = value_read(input, &head_size, ret_reply);
    TORC_ASSERT(parsed == ROUTER_TOKEN_WHOLE);
    ret_reply->items = base_bytes_of(input.data + head_size, scan->at - head_size);
    *ret_used = scan->at;
    scan->at = 0;
    return ROUTER_TOKEN_WHOLE;
}

bool admin_source_reply_next(struct admin_source_reply *array, struct admin_source_reply *ret_item)
{
    struct admin_source_scan scan = {0, 0};
    struct base_bytes items = array->items;
    size_t used = 0;
    if (array->type != ADMIN_SOURCE_ARRAY || array->number == 0)
        return false;
    enum router_token_result parsed = admin_source_reply_read(&scan, items, ret_item, &used);
    TORC_ASSERT(parsed == ROUTER_TOKEN_WHOLE); /* The whole array was checked. */
    array->items = base_bytes_of(items.data + used, items.size - used);
    array->number--;
    return true;
}

struct admin_source_reply admin_source_reply_field(struct admin_source_reply map, const char *field)
{
    struct admin_source_reply name, value;
    while (admin_source_reply_next(&map, &name) && admin_source_reply_next(&map, &value)) {
        if (base_slice_is(name.text, field))
            return value;
    }
    return (struct admin_source_reply){.type = ADMIN_SOURCE_NULL};
}

/* ---- INFO ---- */

bool admin_source_info_next(struct base_bytes *info, struct base_bytes *ret_name,
                            struct base_bytes *ret_value)
{
    while (info->size > 0) {
        struct base_bytes line = base_slice_split(info, '\n');
        if (line.size > 0 && line.data[line.size - 1] == '\r')
            line.size--;
        if (line.size > 0 && line.data[0] != '#') {
            *ret_name = base_slice_split(&line, ':');
            *ret_value = line;
            return true;
        }
    }
    return false;
}

struct base_bytes admin_source_info_text(struct base_bytes info, const char *name)
{
    struct base_bytes found, value;
    while (admin_source_info_next(&info, &found, &value)) {
        if (base_slice_is(found, name))
            return value;
    }
    return base_bytes_text("");
}

uint64_t admin_source_info_number(struct base_bytes info, const char *name, uint64_t otherwise)
{
    int64_t number;
    return base_number_read(admin_source_info_text(info, name), &number) && number >= 0
               ? (uint64_t)number
               : otherwise;
}

struct base_bytes admin_source_info_part(struct base_bytes value, const char *name)
{
    while (value.size > 0) {
        struct base_bytes part = base_slice_split(&value, ',');
        if (base_slice_is(base_slice_split(&part, '='), name))
            return part;
    }
    return base_bytes_text("");
}

uint64_t admin_source_info_part_number(struct base_bytes value, const char *name)
{
    uint64_t number;
    return base_number_read_unsigned(admin_source_info_part(value, name), &number) ? number : 0;
}

/* ---- Texts ---- */

bool admin_source_text_has(struct base_bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

enum admin_source_error admin_source_error_of(struct base_bytes text)
{
    static const char *const words[][2] = {
        [ADMIN_SOURCE_KEYS_DENIED] = {"to access"},
        [ADMIN_SOURCE_NO_COMMAND] = {"unknown command", "unknown subcommand"},
        [ADMIN_SOURCE_CLIENTS_FULL] = {"max number of clients"},
        [ADMIN_SOURCE_NO_PASSWORD] = {"without any password"},
        [ADMIN_SOURCE_FAILING_OVER] = {"while failing over"},
        [ADMIN_SOURCE_SAVE_FAILED] = {"ERR BGSAVE failed"},
        [ADMIN_SOURCE_BAD_ARGUMENTS] = {"not an integer", "number of arguments"},
        [ADMIN_SOURCE_NO_KEY] = {"ERR no such key"},
    };
    for (enum admin_source_error error = 0; error < sizeof(words) / sizeof(words[0]); error++) {
        for (size_t i = 0; i < 2 && words[error][i] != NULL; i++) {
            if (admin_source_text_has(text, words[error][i]))
                return error;
        }
    }
    return ADMIN_SOURCE_OTHER_ERROR;
}

struct admin_text admin_source_show(struct base_bytes text)
{
    text.size = text.size < ADMIN_SOURCE_SHOWN_SIZE ? text.size : ADMIN_SOURCE_SHOWN_SIZE - 1;
    return admin_printable(text);
}
