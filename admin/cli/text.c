#include "admin/cli/text.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "lib/base/units.h"

thread_local char admin_why[ADMIN_TEXT_SIZE];

struct admin_text admin_text(const char *format, ...)
{
    struct admin_text text;
    ADMIN_FORMAT(text.text, format);
    return text;
}

void admin_text_add(struct admin_text *text, const char *format, ...)
{
    size_t used = strlen(text->text);
    ADMIN_FORMAT_SIZED(text->text + used, sizeof(text->text) - used, format);
}

void admin_store(char *field, size_t field_size, const char *format, ...)
{
    ADMIN_FORMAT_SIZED(field, field_size, format);
}

void admin_append(char *field, size_t field_size, const char *format, ...)
{
    size_t used = strlen(field);
    ADMIN_FORMAT_SIZED(field + used, field_size - used, format);
}

struct admin_text admin_path(const char *dir, const char *name)
{
    return strlen(dir) + 1 + strlen(name) < ADMIN_TEXT_SIZE ? admin_text("%s/%s", dir, name)
                                                            : admin_text("");
}

const char *admin_long_text(struct base_builder *lines)
{
    *base_builder_grow(lines, 1) = '\0';
    lines->size--;
    return (const char *)lines->data;
}

struct admin_text admin_text_of(struct base_bytes bytes)
{
    return admin_text("%.*s", (int)bytes.size, (const char *)bytes.data);
}

struct admin_text admin_escaped(struct base_bytes bytes)
{
    struct admin_text text = {""};
    for (size_t i = 0; i < bytes.size && i < ADMIN_ESCAPED_SIZE_MAX; i++) {
        uint8_t byte = bytes.data[i];
        bool plain = byte >= ' ' && byte <= '~' && byte != '\\' && byte != '"';
        admin_text_add(&text, plain ? "%c" : "\\x%02x", byte);
    }
    return text;
}

struct admin_text admin_count(uint64_t count)
{
    char buffer[BASE_UNITS_SIZE];
    return admin_text("%s", base_format_count(count, buffer));
}

struct admin_text admin_counted(uint64_t count, const char *noun)
{
    return admin_text("%s %s%s", admin_count(count).text, noun, count == 1 ? "" : "s");
}

struct admin_text admin_bytes(uint64_t bytes)
{
    char buffer[BASE_UNITS_SIZE];
    return admin_text("%s", base_format_bytes(bytes, buffer));
}

struct admin_text admin_duration(uint64_t ms)
{
    char buffer[BASE_UNITS_SIZE];
    return admin_text("%s", base_format_duration(ms, buffer));
}

struct admin_text admin_size_word(uint64_t bytes)
{
    struct admin_text text;
    base_spell_size(bytes, text.text);
    return text;
}

struct admin_text admin_duration_word(uint64_t ms)
{
    struct admin_text text;
    base_spell_duration(ms, text.text);
    return text;
}

struct admin_text admin_date(uint64_t unix_ms, const char *unknown)
{
    struct admin_text date;
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm utc;
    if (unix_ms == 0 || gmtime_r(&seconds, &utc) == NULL ||
        strftime(date.text, sizeof(date.text), "%Y-%m-%dT%H:%M:%SZ", &utc) == 0)
        return admin_text("%s", unknown);
    return date;
}

struct admin_text admin_printable(struct base_bytes bytes)
{
    struct admin_text shown = {""};
    const size_t size = bytes.size < ADMIN_TEXT_SIZE ? bytes.size : ADMIN_TEXT_SIZE - 1;
    if (size > 0)
        admin_make_printable(memcpy(shown.text, bytes.data, size), size);
    return shown;
}

struct admin_text admin_capitalised(const char *text)
{
    return admin_text("%c%s", toupper((unsigned char)text[0]), text + (text[0] != '\0'));
}

const char *admin_list_gap(size_t index, size_t count)
{
    return index == 0 ? " " : index + 1 == count ? " and " : ", ";
}
