#include "admin/data/source/reply.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"

enum { LINE_SIZE_MAX = 64 * 1024 };

/* Reads one value at *at, but of an array only the head. Moves *at only if that is whole. */
static enum admin_source_parsed value_read(struct base_bytes input, size_t *at,
                                           struct admin_source_reply *value)
{
    size_t left = input.size - *at;
    if (left == 0)
        return ADMIN_SOURCE_PARTIAL;
    const uint8_t *line = input.data + *at;
    if (line[0] == '\0' || strchr("+-:$*", line[0]) == NULL)
        return ADMIN_SOURCE_MALFORMED;
    const uint8_t *feed = memchr(line, '\n', left < LINE_SIZE_MAX ? left : LINE_SIZE_MAX);
    if (feed == NULL)
        return left < LINE_SIZE_MAX ? ADMIN_SOURCE_PARTIAL : ADMIN_SOURCE_MALFORMED;
    if (feed[-1] != '\r')
        return ADMIN_SOURCE_MALFORMED;
    size_t size = (size_t)(feed - line) + 1;
    struct base_bytes text = base_bytes_of(line + 1, size - 3);
    int64_t number = 0;
    if (line[0] == '+' || line[0] == '-') {
        *value = (struct admin_source_reply){
            .type = line[0] == '+' ? ADMIN_SOURCE_STATUS : ADMIN_SOURCE_ERROR, .text = text};
    } else if (!base_number_read(text, &number) ||
               (line[0] != ':' && (number < -1 || number > UINT32_MAX))) {
        return ADMIN_SOURCE_MALFORMED;
    } else if (line[0] == ':') {
        *value = (struct admin_source_reply){.type = ADMIN_SOURCE_INTEGER, .number = number};
    } else if (number == -1) {
        *value = (struct admin_source_reply){.type = ADMIN_SOURCE_NULL};
    } else if (line[0] == '*') {
        *value = (struct admin_source_reply){.type = ADMIN_SOURCE_ARRAY, .number = number};
    } else {
        if (left - size < (uint64_t)number + 2)
            return ADMIN_SOURCE_PARTIAL;
        text = base_bytes_of(line + size, (size_t)number);
        size += text.size + 2;
        if (line[size - 2] != '\r' || line[size - 1] != '\n')
            return ADMIN_SOURCE_MALFORMED;
        *value = (struct admin_source_reply){.type = ADMIN_SOURCE_BULK, .text = text};
    }
    *at += size;
    return ADMIN_SOURCE_WHOLE;
}

enum admin_source_parsed admin_source_reply_read(struct admin_source_scan *scan,
                                                 struct base_bytes input,
                                                 struct admin_source_reply *ret_reply,
                                                 size_t *ret_used)
{
    struct admin_source_reply value;
    TORC_ASSERT(scan->at <= input.size);
    if (scan->at == 0)
        scan->values_left = 1;
    while (scan->values_left > 0) {
        enum admin_source_parsed parsed = value_read(input, &scan->at, &value);
        if (parsed != ADMIN_SOURCE_WHOLE)
            return parsed;
        scan->values_left--;
        if (value.type == ADMIN_SOURCE_ARRAY)
            scan->values_left += (uint64_t)value.number;
    }
    size_t head_size = 0;
    enum admin_source_parsed parsed = value_read(input, &head_size, ret_reply);
    TORC_ASSERT(parsed == ADMIN_SOURCE_WHOLE);
    ret_reply->items = base_bytes_of(input.data + head_size, scan->at - head_size);
    *ret_used = scan->at;
    scan->at = 0;
    return ADMIN_SOURCE_WHOLE;
}

bool admin_source_reply_next(struct admin_source_reply *array, struct admin_source_reply *ret_item)
{
    struct admin_source_scan scan = {0, 0};
    struct base_bytes items = array->items;
    size_t used = 0;
    if (array->type != ADMIN_SOURCE_ARRAY || array->number == 0)
        return false;
    enum admin_source_parsed parsed = admin_source_reply_read(&scan, items, ret_item, &used);
    TORC_ASSERT(parsed == ADMIN_SOURCE_WHOLE); /* The whole array was checked. */
    array->items = base_bytes_of(items.data + used, items.size - used);
    array->number--;
    return true;
}

/* ---- INFO ---- */

bool admin_source_info_next(struct base_bytes *info, struct base_bytes *ret_name,
                            struct base_bytes *ret_value)
{
    while (info->size > 0) {
        struct base_bytes line = admin_source_split(info, '\n');
        if (line.size > 0 && line.data[line.size - 1] == '\r')
            line.size--;
        if (line.size > 0 && line.data[0] != '#') {
            *ret_name = admin_source_split(&line, ':');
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
        if (admin_source_text_is(found, name))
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
        struct base_bytes part = admin_source_split(&value, ',');
        if (admin_source_text_is(admin_source_split(&part, '='), name))
            return part;
    }
    return base_bytes_text("");
}

/* ---- Texts ---- */

struct base_bytes admin_source_split(struct base_bytes *text, char separator)
{
    struct base_bytes all = *text;
    const uint8_t *found = all.size == 0 ? NULL : memchr(all.data, separator, all.size);
    if (found == NULL) {
        text->size = 0;
        return all;
    }
    size_t size = (size_t)(found - all.data);
    *text = base_bytes_of(found + 1, all.size - size - 1);
    return base_bytes_of(all.data, size);
}

bool admin_source_text_is(struct base_bytes text, const char *word)
{
    return base_bytes_equal(text, base_bytes_text(word));
}

bool admin_source_text_skip(struct base_bytes *text, const char *prefix)
{
    size_t size = strlen(prefix);
    if (text->size < size || !admin_source_text_is(base_bytes_of(text->data, size), prefix))
        return false;
    if (size > 0)
        *text = base_bytes_of(text->data + size, text->size - size);
    return true;
}

bool admin_source_text_has(struct base_bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

const char *admin_source_show(struct base_bytes text, char shown[ADMIN_SOURCE_SHOWN_SIZE])
{
    size_t size = text.size < ADMIN_SOURCE_SHOWN_SIZE ? text.size : ADMIN_SOURCE_SHOWN_SIZE - 1;
    for (size_t i = 0; i < size; i++)
        shown[i] = (char)(text.data[i] >= ' ' && text.data[i] <= '~' ? text.data[i] : '?');
    shown[size] = '\0';
    return shown;
}
