#include "lib/base/settings.h"

#include <stdarg.h>
#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/program.h"
#include "lib/base/settings_int.h"

static void error_add(struct base_settings_error *error, const char *format, va_list arguments)
{
    static const char more[] = "\n(there are more errors)";
    size_t used = strlen(error->text), room = sizeof(error->text) - sizeof(more) - used;
    error->count++;
    if (error->is_full)
        return;
    char line[SETTINGS_LINE_SIZE_MAX];
    vsnprintf(line, sizeof(line), format, arguments);
    error->is_full = strlen(line) + 1 >= room;
    if (!error->is_full)
        snprintf(error->text + used, room, "%s%s", used == 0 ? "" : "\n", line);
    else
        memcpy(error->text + used, more, sizeof(more));
}

void settings_error_add(struct base_settings_error *error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    error_add(error, format, arguments);
    va_end(arguments);
}

/* Whether the field can hold every value of the setting. */
static bool field_fits(const struct base_settings_item *item)
{
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        return item->size == sizeof(bool);
    case BASE_SETTINGS_STRING:
        return item->size == sizeof(char *);
    case BASE_SETTINGS_LIST:
        return item->size == sizeof(struct base_settings_list);
    case BASE_SETTINGS_ENUM:
        return item->size == sizeof(int);
    case BASE_SETTINGS_ID:
        return item->size == BASE_SETTINGS_ID_SIZE;
    case BASE_SETTINGS_INTEGER:
    case BASE_SETTINGS_SECONDS:
    case BASE_SETTINGS_MILLISECONDS:
    case BASE_SETTINGS_MICROSECONDS:
    case BASE_SETTINGS_SIZE:
    case BASE_SETTINGS_RATE:
    case BASE_SETTINGS_DURATION:
        break;
    }
    return item->size == sizeof(uint64_t) ||
           (item->size == sizeof(uint32_t) && item->max <= UINT32_MAX);
}

struct base_settings *base_settings_new(const struct base_settings_item *items, size_t count,
                                        void *target)
{
    TORC_ASSERT(count > 0 && count <= BASE_SETTINGS_COUNT_MAX);
    const struct base_allocator *system = base_allocator_system();
    struct base_settings *settings = base_alloc_zero(system, sizeof(*settings));
    settings->items = items;
    settings->count = count;
    settings->target = target;
    settings->origins = base_alloc_zero(system, count * sizeof(struct settings_origin));
    for (size_t i = 0; i < count; i++) {
        char buffer[SETTINGS_TEXT_SIZE_MAX];
        void *at = settings->target + items[i].offset;
        TORC_ASSERT(items[i].size == 0 || field_fits(&items[i]));
        TORC_ASSERT(!settings_value_takes_auto(&items[i]) ||
                    (items[i].min > 0 && items[i].size != sizeof(uint32_t)));
        TORC_ASSERT(
            items[i].storage == BASE_SETTINGS_LOCAL ||
            (items[i].size > 0 && items[i].preset != NULL && items[i].type != BASE_SETTINGS_LIST));
        if (items[i].type == BASE_SETTINGS_STRING)
            *(char **)at = NULL;
        if (items[i].type == BASE_SETTINGS_LIST)
            *(struct base_settings_list *)at = (struct base_settings_list){NULL, 0};
        if (items[i].preset == NULL)
            continue;
        TORC_ASSERT(settings_value_set(&items[i], at, items[i].preset, buffer, sizeof(buffer)) ==
                    NULL);
        settings->origins[i].kind = SETTINGS_ORIGIN_PRESET;
    }
    return settings;
}

void settings_derive(struct base_settings *settings)
{
    if (settings->derive == NULL)
        return;
    for (size_t i = 0; i < settings->count; i++) {
        if (!settings_value_takes_auto(&settings->items[i]))
            continue;
        uint64_t *size = (uint64_t *)(void *)(settings->target + settings->items[i].offset);
        settings->origins[i].derived |= *size == 0;
        if (settings->origins[i].derived)
            *size = 0;
    }
    settings->derive(settings->target);
}

void base_settings_derive_with(struct base_settings *settings, void (*derive)(void *target))
{
    settings->derive = derive;
    settings_derive(settings);
}

void base_settings_supply_with(struct base_settings *settings,
                               void (*supply)(struct base_settings *settings, const void *target))
{
    settings->supply = supply;
}

void base_settings_supply(struct base_settings *settings, const char *name, const char *text)
{
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    size_t i = base_settings_find(settings, name);
    if (i < settings->count && settings->origins[i].kind == SETTINGS_ORIGIN_NONE &&
        settings_value_set(&settings->items[i], settings->target + settings->items[i].offset, text,
                           buffer, sizeof(buffer)) == NULL)
        settings->origins[i].kind = SETTINGS_ORIGIN_PRESET;
}

void base_settings_free(struct base_settings *settings)
{
    if (settings == NULL)
        return;
    for (size_t i = 0; i < settings->count; i++)
        settings_value_free(&settings->items[i], settings->target + settings->items[i].offset);
    base_free(base_allocator_system(), settings->origins,
              settings->count * sizeof(struct settings_origin));
    base_free(base_allocator_system(), settings, sizeof(*settings));
}

size_t base_settings_count(const struct base_settings *settings)
{
    return settings->count;
}

const struct base_settings_item *base_settings_item(const struct base_settings *settings, size_t i)
{
    TORC_ASSERT(i < settings->count);
    return &settings->items[i];
}

const char *base_settings_name(const struct base_settings *settings, size_t i)
{
    TORC_ASSERT(i < settings->count);
    return settings->items[i].name;
}

const char *base_settings_value(const struct base_settings *settings, size_t i, char *buffer,
                                size_t buffer_size)
{
    TORC_ASSERT(i < settings->count);
    TORC_ASSERT(buffer_size > 0);
    const struct base_settings_item *item = &settings->items[i];
    buffer[0] = '\0';
    if (settings->origins[i].kind != SETTINGS_ORIGIN_NONE)
        settings_value_write(item, settings->target + item->offset, buffer, buffer_size);
    return buffer;
}

size_t base_settings_find(const struct base_settings *settings, const char *name)
{
    size_t i = 0;
    while (i < settings->count && strcmp(settings->items[i].name, name) != 0)
        i++;
    return i;
}

void settings_unknown_add(const struct base_settings *settings, const char *where, const char *name,
                          struct base_settings_error *error)
{
    char quoted[SETTINGS_NAME_SIZE_MAX];
    base_log_quote(quoted, sizeof(quoted), name, strlen(name));
    struct base_nearest nearest = {.word = name};
    for (size_t i = 0; i < settings->count; i++)
        base_nearest_offer(&nearest, settings->items[i].name);
    if (nearest.name != NULL)
        settings_error_add(error, "%s: there is no setting %s; did you mean %s?", where, quoted,
                           nearest.name);
    else
        settings_error_add(error, "%s: there is no setting %s; --help lists all", where, quoted);
}

void settings_wrong_add(const char *where, const char *name, const char *text, const char *right,
                        struct base_settings_error *error)
{
    char quoted[SETTINGS_NAME_SIZE_MAX];
    base_log_quote(quoted, sizeof(quoted), text, strlen(text));
    settings_error_add(error, "%s: %s is %s; it must be %s", where, name,
                       text[0] == '\0' ? "empty" : quoted, right);
}

enum torc_status base_settings_set(struct base_settings *settings, const char *assignment,
                                   struct base_settings_error *ret_error)
{
    char name[SETTINGS_NAME_SIZE_MAX], buffer[SETTINGS_TEXT_SIZE_MAX];
    size_t size = strcspn(assignment, "=");
    *ret_error = (struct base_settings_error){0};
    if (assignment[size] != '=' || size == 0 || size >= sizeof(name)) {
        base_log_quote(buffer, sizeof(buffer), assignment, strlen(assignment));
        settings_error_add(
            ret_error, "--set %s: it must be NAME=VALUE, such as --set log.level=debug", buffer);
        return TORC_MALFORMED;
    }
    memcpy(name, assignment, size);
    name[size] = '\0';
    size_t i = base_settings_find(settings, name);
    if (i == settings->count) {
        settings_unknown_add(settings, "--set", name, ret_error);
        return TORC_MALFORMED;
    }
    const char *text = assignment + size + 1;
    const char *right =
        settings_value_set(&settings->items[i], settings->target + settings->items[i].offset, text,
                           buffer, sizeof(buffer));
    if (right != NULL) {
        settings->origins[i].refused = true;
        settings_wrong_add("--set", name, text, right, ret_error);
        return TORC_MALFORMED;
    }
    settings->origins[i] = (struct settings_origin){.kind = SETTINGS_ORIGIN_SET};
    settings_derive(settings);
    return TORC_OK;
}

enum torc_status base_settings_complete(const struct base_settings *settings,
                                        struct base_settings_error *ret_error)
{
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    *ret_error = (struct base_settings_error){0};
    for (size_t i = 0; i < settings->count; i++) {
        const struct settings_origin *origin = &settings->origins[i];
        if (origin->kind == SETTINGS_ORIGIN_NONE && !origin->refused)
            settings_error_add(ret_error, "%s is missing; it must be %s (%s)",
                               settings->items[i].name,
                               settings_value_wanted(&settings->items[i], buffer, sizeof(buffer)),
                               settings->items[i].help);
    }
    return ret_error->count == 0 ? TORC_OK : TORC_INVALID;
}

/* Writes "FILE:LINE: ", "--set: ", or "" for a default value. */
static void origin_write(const struct base_settings *settings, size_t i, char *buffer,
                         size_t buffer_size)
{
    const struct settings_origin *origin = &settings->origins[i];
    buffer[0] = '\0';
    if (origin->kind == SETTINGS_ORIGIN_FILE)
        snprintf(buffer, buffer_size, "%s:%zu: ", settings->file, origin->line);
    else if (origin->kind == SETTINGS_ORIGIN_SET)
        snprintf(buffer, buffer_size, "--set: ");
}

void base_settings_flaw(const struct base_settings *settings, struct base_settings_error *error,
                        const char *name, const char *other, const char *format, ...)
{
    char place[SETTINGS_FILE_NAME_SIZE + 32], value[SETTINGS_TEXT_SIZE_MAX],
        problem[SETTINGS_LINE_SIZE_MAX / 2];
    size_t i = base_settings_find(settings, name);
    size_t j = other == NULL ? i : base_settings_find(settings, other);
    TORC_ASSERT(i < settings->count);
    TORC_ASSERT(j < settings->count);
    const struct settings_origin *origins = settings->origins;
    if (origins[i].refused || origins[j].refused || origins[i].kind == SETTINGS_ORIGIN_NONE ||
        origins[j].kind == SETTINGS_ORIGIN_NONE)
        return;
    const size_t used = strlen(error->text);
    const uint16_t line_at = (uint16_t)(error->is_full ? 0 : used + (used > 0));
    error->line_at[i] = error->is_named[i] ? error->line_at[i] : line_at;
    error->line_at[j] = error->is_named[j] ? error->line_at[j] : line_at;
    error->is_named[i] = error->is_named[j] = true;
    origin_write(settings, i, place, sizeof(place));
    if (place[0] == '\0')
        origin_write(settings, j, place, sizeof(place));
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(problem, sizeof(problem), format, arguments);
    va_end(arguments);
    base_settings_value(settings, i, value, sizeof(value));
    settings_error_add(error, "%s%s (%s) %s", place, name, value[0] == '\0' ? "empty" : value,
                       problem);
}
