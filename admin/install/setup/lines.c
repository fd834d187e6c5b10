#include "admin/install/setup/lines.h"

#include <string.h>

/* Returns the offset of the next line, or the size of the text. */
static size_t line_after(struct base_bytes text, size_t at)
{
    const uint8_t *end = memchr(text.data + at, '\n', text.size - at);
    return end != NULL ? (size_t)(end - text.data) + 1 : text.size;
}

static bool begins_setting(struct base_bytes text, size_t at, const char *name)
{
    size_t end = at + strlen(name);
    if (end >= text.size || memcmp(text.data + at, name, strlen(name)) != 0)
        return false;
    while (end < text.size && text.data[end] == ' ')
        end++;
    return end < text.size && text.data[end] == ':';
}

/* The value of a setting may stand in indented lines, or in a list of lines that begin with a dash. */
static bool continues(struct base_bytes text, size_t at)
{
    size_t first = at;
    while (first < text.size && text.data[first] == ' ')
        first++;
    if (first + 1 >= text.size || text.data[first] == '#' || text.data[first] == '\n')
        return false;
    return first > at || (text.data[at] == '-' && text.data[at + 1] == ' ');
}

struct base_bytes admin_setup_lines_find(struct base_bytes text, const char *name)
{
    for (size_t at = 0; at < text.size; at = line_after(text, at)) {
        if (!begins_setting(text, at, name))
            continue;
        size_t end = line_after(text, at);
        while (continues(text, end))
            end = line_after(text, end);
        return base_bytes_of(text.data + at, end - at);
    }
    return base_bytes_of(NULL, 0);
}

struct admin_text admin_setup_lines_value(struct base_bytes text, const char *name)
{
    struct admin_text value;
    struct base_bytes lines = admin_setup_lines_find(text, name);
    size_t at = lines.size > 0 ? strlen(name) : 0, size = 0;
    while (at < lines.size && lines.data[at++] != ':')
        continue;
    while (at < lines.size && (lines.data[at] == ' ' || lines.data[at] == '\n'))
        at++;
    uint8_t quote = 0;
    if (at < lines.size && (lines.data[at] == '\'' || lines.data[at] == '"'))
        quote = lines.data[at++];
    for (; at < lines.size && size + 1 < sizeof(value.text); at++) {
        uint8_t byte = lines.data[at];
        if (quote == '\'' && byte == quote && at + 1 < lines.size && lines.data[at + 1] == quote)
            at++; /* Two quotes stand for one. */
        else if (quote != 0 ? byte == quote : byte == '#' && lines.data[at - 1] == ' ')
            break;
        value.text[size++] = (char)byte;
    }
    while (quote == 0 && size > 0 && (value.text[size - 1] == ' ' || value.text[size - 1] == '\n'))
        size--;
    value.text[size] = '\0';
    return value;
}

bool admin_setup_lines_agree(struct base_bytes one, struct base_bytes other, const char *name)
{
    return strcmp(admin_setup_lines_value(one, name).text,
                  admin_setup_lines_value(other, name).text) == 0;
}

void admin_setup_lines_copy(struct base_builder *text, struct base_bytes source, const char *name)
{
    struct base_builder result = base_builder_empty(text->allocator);
    struct base_bytes old = admin_setup_lines_find(base_builder_bytes(text), name);
    size_t begin = old.size > 0 ? (size_t)(old.data - text->data) : text->size;
    size_t end = begin + old.size;
    base_builder_append(&result, base_bytes_of(text->data, begin));
    if (begin > 0 && text->data[begin - 1] != '\n')
        base_builder_text(&result, "\n");
    base_builder_append(&result, admin_setup_lines_find(source, name));
    if (end < text->size)
        base_builder_append(&result, base_bytes_of(text->data + end, text->size - end));
    base_builder_fini(text);
    *text = result;
}
