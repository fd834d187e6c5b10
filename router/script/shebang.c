/* Reads a first line such as "#!lua flags=no-writes,allow-stale", or "#!lua name=mine". */
#include <ctype.h>

#include "lib/base/slice.h"
#include "lib/base/word.h"
#include "router/script/script_int.h"

static struct base_bytes take_word(struct base_bytes *line)
{
    size_t size = 0;
    while (size < line->size && !isspace(line->data[size]))
        size++;
    struct base_bytes word = base_slice_take(line, size);
    while (line->size > 0 && isspace(line->data[0]))
        base_slice_take(line, 1);
    return word;
}

static bool refuse(struct base_builder *error, const char *text, struct base_bytes word)
{
    base_builder_format(error, "ERR %s%.*s", text, (int)word.size, (const char *)word.data);
    return false;
}

static bool read_flags(struct base_bytes flags, struct base_builder *error,
                       enum router_script_access *access)
{
    for (;;) {
        const uint8_t *comma = memchr(flags.data, ',', flags.size);
        struct base_bytes flag =
            base_slice_take(&flags, comma ? (size_t)(comma - flags.data) : flags.size);
        if (base_slice_is(flag, "no-writes"))
            *access = ROUTER_SCRIPT_NO_WRITES;
        else if (!base_slice_is(flag, "allow-oom") && !base_slice_is(flag, "allow-stale") &&
                 !base_slice_is(flag, "no-cluster") &&
                 !base_slice_is(flag, "allow-cross-slot-keys"))
            return refuse(error, "Unexpected flag in script shebang: ", flag);
        if (comma == NULL)
            return true;
        base_slice_take(&flags, 1);
    }
}

bool router_script_read_shebang(struct base_bytes *text, struct base_builder *error,
                                enum router_script_access *ret_access)
{
    if (text->size < 2 || memcmp(text->data, "#!", 2) != 0) {
        *ret_access = ROUTER_SCRIPT_UNDECLARED;
        return true;
    }
    const uint8_t *end = memchr(text->data, '\n', text->size);
    if (end == NULL)
        return refuse(error, "Invalid script shebang", base_bytes_text(""));
    struct base_bytes line = base_slice_take(text, (size_t)(end - text->data));
    struct base_bytes engine = take_word(&line);
    if (!base_slice_is(engine, "#!lua"))
        return refuse(error, "Unexpected engine in script shebang: ", engine);

    enum router_script_access access = ROUTER_SCRIPT_WRITES;
    while (line.size > 0) {
        struct base_bytes option = take_word(&line), flags = option;
        if (!base_slice_skip(&flags, "flags="))
            return refuse(error, "Unknown lua shebang option: ", option);
        if (flags.size > 0 && !read_flags(flags, error, &access))
            return false;
    }
    *ret_access = access;
    return true;
}

static struct base_bytes unquoted(struct base_bytes word)
{
    bool is_quoted = word.size >= 2 && (word.data[0] == '"' || word.data[0] == '\'') &&
                     word.data[word.size - 1] == word.data[0];
    return is_quoted ? base_bytes_of(word.data + 1, word.size - 2) : word;
}

bool router_library_read_shebang(struct base_bytes *text, struct base_builder *error,
                                 struct base_builder *name)
{
    const struct base_bytes nothing = base_bytes_text("");
    if (text->size < 2 || memcmp(text->data, "#!", 2) != 0)
        return refuse(error, "Missing library metadata", nothing);
    const uint8_t *end = memchr(text->data, '\n', text->size);
    if (end == NULL)
        return refuse(error, "Invalid library metadata", nothing);
    struct base_bytes line = base_slice_take(text, (size_t)(end - text->data));
    base_slice_take(&line, strlen("#!"));
    struct base_bytes engine = take_word(&line);
    bool has_name = false;
    while (line.size > 0) {
        struct base_bytes option = unquoted(take_word(&line)), value = option;
        if (value.size < strlen("name=") ||
            !base_word_is(base_slice_take(&value, strlen("name=")), "name="))
            return refuse(error, "Invalid metadata value given: ", option);
        if (has_name)
            return refuse(error, "Invalid metadata value, name argument was given multiple times",
                          nothing);
        has_name = true;
        base_builder_append(name, unquoted(value));
    }
    if (!has_name)
        return refuse(error, "Library name was not given", nothing);
    if (!router_library_name_is_valid(base_builder_bytes(name)))
        base_builder_text(error, ROUTER_LIBRARY_BAD_NAME);
    else if (!base_word_is(engine, "lua"))
        base_builder_format(error, "ERR Engine '%.*s' not found", (int)engine.size,
                            (const char *)engine.data);
    return error->size == 0;
}
