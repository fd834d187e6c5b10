#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/base/settings_int.h"
#include "lib/base/units.h"

static char *text_copy(const char *text, size_t size)
{
    char *copy = base_alloc(base_allocator_system(), size + 1);
    memcpy(copy, text, size);
    copy[size] = '\0';
    return copy;
}

static void text_free(char *text)
{
    if (text != NULL)
        base_free(base_allocator_system(), text, strlen(text) + 1);
}

void settings_list_free(struct base_settings_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        text_free(list->items[i]);
    base_free(base_allocator_system(), list->items, list->count * sizeof(char *));
    *list = (struct base_settings_list){NULL, 0};
}

/* Accepts the spellings of YAML 1.1 and 1.2. */
static bool bool_read(const char *text, bool *ret_value)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on"};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(text, words[i]) == 0) {
            *ret_value = i % 2 == 1;
            return true;
        }
    }
    return false;
}

/* Appends text to a string in buffer, cutting it at the buffer's end. */
static void append(char *buffer, size_t buffer_size, const char *text)
{
    size_t used = strlen(buffer);
    snprintf(buffer + used, buffer_size - used, "%s", text);
}

bool settings_value_takes_auto(const struct base_settings_item *item)
{
    return item->type == BASE_SETTINGS_SIZE && item->preset != NULL &&
           strcmp(item->preset, "auto") == 0;
}

const char *settings_value_wanted(const struct base_settings_item *item, char *buffer,
                                  size_t buffer_size)
{
    char min[BASE_UNITS_SIZE], max[BASE_UNITS_SIZE];
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        return "true or false";
    case BASE_SETTINGS_INTEGER:
        snprintf(buffer, buffer_size, "a whole number from %" PRIu64 " to %" PRIu64, item->min,
                 item->max);
        return buffer;
    case BASE_SETTINGS_SECONDS:
    case BASE_SETTINGS_MILLISECONDS:
    case BASE_SETTINGS_MICROSECONDS:
        snprintf(
            buffer, buffer_size,
            "a whole number from %" PRIu64 " to %" PRIu64
            " or a duration of so many %sseconds, with its unit (units: us, " BASE_DURATION_UNITS
            ")",
            item->min, item->max,
            item->type == BASE_SETTINGS_SECONDS        ? ""
            : item->type == BASE_SETTINGS_MILLISECONDS ? "milli"
                                                       : "micro");
        return buffer;
    case BASE_SETTINGS_SIZE:
    case BASE_SETTINGS_RATE:
        snprintf(buffer, buffer_size,
                 "%sa size from %s to %s, such as %s (units: " BASE_SIZE_UNITS ")",
                 settings_value_takes_auto(item) ? "auto or " : "", base_spell_size(item->min, min),
                 base_spell_size(item->max, max),
                 item->min > 64 << 20   ? min
                 : item->max < 64 << 20 ? max
                                        : "64MiB");
        return buffer;
    case BASE_SETTINGS_DURATION:
        snprintf(buffer, buffer_size,
                 "a duration from %s to %s, such as 300ms or 10s (units: " BASE_DURATION_UNITS ")",
                 base_spell_duration(item->min, min), base_spell_duration(item->max, max));
        return buffer;
    case BASE_SETTINGS_ENUM:
        buffer[0] = '\0';
        for (size_t i = 0; item->names[i] != NULL; i++) {
            append(buffer, buffer_size, i == 0 ? "one of " : ", ");
            append(buffer, buffer_size, item->names[i]);
        }
        return buffer;
    case BASE_SETTINGS_ID:
        return "32 hexadecimal digits (0-9, a-f)";
    case BASE_SETTINGS_LIST:
        return "a list of texts, such as [a, b]";
    case BASE_SETTINGS_STRING:
        break;
    }
    return "a text";
}

/* A number without a unit is accepted only if the name gives the unit: "election_timeout_ms: 300",
 * but not "pause: 300". */
static bool names_milliseconds(const char *name)
{
    size_t size = strlen(name);
    return size > 3 && strcmp(name + size - 3, "_ms") == 0;
}

bool settings_value_has_units(const struct base_settings_item *item)
{
    const enum base_settings_type type = item->type;
    return type == BASE_SETTINGS_SIZE || type == BASE_SETTINGS_RATE ||
           type == BASE_SETTINGS_DURATION || type == BASE_SETTINGS_SECONDS ||
           type == BASE_SETTINGS_MILLISECONDS || type == BASE_SETTINGS_MICROSECONDS;
}

static struct base_units_form form_of(const struct base_settings_item *item)
{
    switch (item->type) {
    case BASE_SETTINGS_DURATION:
        return (struct base_units_form){.quantity = BASE_MILLISECONDS,
                                        .bare = names_milliseconds(item->name) ? 1 : 0};
    case BASE_SETTINGS_SECONDS:
        return (struct base_units_form){
            .quantity = BASE_MILLISECONDS, .bare = BASE_SECOND_MS, .refuses_months = true};
    case BASE_SETTINGS_MILLISECONDS:
        return (struct base_units_form){.quantity = BASE_MILLISECONDS, .bare = 1};
    case BASE_SETTINGS_MICROSECONDS:
        return (struct base_units_form){.quantity = BASE_MICROSECONDS, .bare = 1};
    case BASE_SETTINGS_RATE:
        return (struct base_units_form){.quantity = BASE_BYTES_PER_SECOND, .bare = 1};
    default: /* The digits of an integer read as a size does. */
        return (struct base_units_form){.quantity = BASE_BYTES, .bare = 1};
    }
}

static bool number_read(const struct base_settings_item *item, const char *text,
                        uint64_t *ret_value)
{
    uint64_t value, step = item->type == BASE_SETTINGS_SECONDS ? BASE_SECOND_MS : 1;
    /* A number without a unit must be whole, since many countries write 120,000 as "120.000". */
    bool is_bare = text[strspn(text, "0123456789.")] == '\0';
    if ((is_bare || item->type == BASE_SETTINGS_INTEGER) &&
        text[strspn(text, "0123456789")] != '\0')
        return false;
    if (base_units_read(form_of(item), text, &value) != NULL || value % step != 0)
        return false;
    *ret_value = value / step;
    return true;
}

static bool number_set(const struct base_settings_item *item, void *at, const char *text)
{
    if (settings_value_takes_auto(item) && strcmp(text, "auto") == 0) {
        *(uint64_t *)at = 0;
        return true;
    }
    uint64_t value;
    if (!number_read(item, text, &value) || value < item->min || value > item->max)
        return false;
    if (item->size == sizeof(uint32_t))
        *(uint32_t *)at = (uint32_t)value;
    else
        *(uint64_t *)at = value;
    return true;
}

static const char *spelled(const struct base_settings_item *item, const char *text,
                           char buffer[SETTINGS_TEXT_SIZE_MAX])
{
    return item->spell == NULL ? text : item->spell(text, buffer, SETTINGS_TEXT_SIZE_MAX);
}

/* Sets a value of any type but a list. Returns NULL, or what is expected. */
static const char *scalar_set(const struct base_settings_item *item, void *at, const char *text,
                              char *buffer, size_t buffer_size)
{
    const char *problem;
    char spelling[SETTINGS_TEXT_SIZE_MAX];
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        if (!bool_read(text, at))
            break;
        return NULL;
    case BASE_SETTINGS_INTEGER:
    case BASE_SETTINGS_SECONDS:
    case BASE_SETTINGS_MILLISECONDS:
    case BASE_SETTINGS_MICROSECONDS:
    case BASE_SETTINGS_SIZE:
    case BASE_SETTINGS_RATE:
    case BASE_SETTINGS_DURATION:
        if (!number_set(item, at, text))
            break;
        return NULL;
    case BASE_SETTINGS_STRING:
        text = spelled(item, text, spelling);
        problem = item->check == NULL ? NULL : item->check(text);
        if (problem != NULL)
            return problem;
        text_free(*(char **)at);
        *(char **)at = text_copy(text, strlen(text));
        return NULL;
    case BASE_SETTINGS_ENUM:
        for (int i = 0; item->names[i] != NULL; i++) {
            if (strcasecmp(text, item->names[i]) == 0) {
                *(int *)at = i;
                return NULL;
            }
        }
        break;
    case BASE_SETTINGS_ID:
        if (!base_hex_read(base_bytes_text(text), BASE_SETTINGS_ID_SIZE, at))
            break;
        return NULL;
    case BASE_SETTINGS_LIST:
        TORC_ASSERT(item->type != BASE_SETTINGS_LIST);
        break;
    }
    return settings_value_wanted(item, buffer, buffer_size);
}

const char *settings_list_missing(const struct base_settings_item *item,
                                  const struct base_settings_list *list, char *buffer,
                                  size_t buffer_size)
{
    if (list->count >= item->min)
        return NULL;
    const char *element = item->check == NULL ? NULL : item->check("");
    snprintf(buffer, buffer_size, "a list of at least %" PRIu64 ": %s", item->min,
             element == NULL ? "texts" : element);
    return buffer;
}

const char *settings_list_add(const struct base_settings_item *item,
                              struct base_settings_list *list, const char *text, size_t size)
{
    char spelling[SETTINGS_TEXT_SIZE_MAX], *given = text_copy(text, size);
    text = spelled(item, given, spelling);
    size = strlen(text);
    char *copy = text_copy(text, size);
    text_free(given);
    const char *problem = item->check == NULL ? NULL : item->check(copy);
    if (problem == NULL && (strspn(copy, " ") == size || memchr(copy, ',', size) != NULL))
        problem = "a text that is not empty and has no comma";
    if (problem != NULL) {
        text_free(copy);
        return problem;
    }
    const struct base_allocator *system = base_allocator_system();
    list->items = system->resize(system->context, list->items, list->count * sizeof(char *),
                                 (list->count + 1) * sizeof(char *));
    list->items[list->count++] = copy;
    return NULL;
}

/* Replaces the list by the elements of "a,b" or "a, b" and returns NULL. If the text is invalid,
 * keeps the list and returns what is expected. */
static const char *list_set(const struct base_settings_item *item, struct base_settings_list *list,
                            const char *text, char *buffer, size_t buffer_size)
{
    struct base_settings_list fresh = {NULL, 0};
    while (*text != '\0') {
        size_t size = strcspn(text, ","), blanks = strspn(text, " "), end = size;
        while (end > blanks && text[end - 1] == ' ')
            end--;
        const char *problem = settings_list_add(item, &fresh, text + blanks, end - blanks);
        if (problem != NULL) {
            settings_list_free(&fresh);
            return problem;
        }
        text += size;
        if (*text == ',')
            text++;
    }
    const char *missing = settings_list_missing(item, &fresh, buffer, buffer_size);
    settings_list_free(missing == NULL ? list : &fresh);
    if (missing == NULL)
        *list = fresh;
    return missing;
}

const char *settings_value_set(const struct base_settings_item *item, void *at, const char *text,
                               char *buffer, size_t buffer_size)
{
    if (item->type == BASE_SETTINGS_LIST)
        return list_set(item, at, text, buffer, buffer_size);
    return scalar_set(item, at, text, buffer, buffer_size);
}

static uint64_t number_get(const struct base_settings_item *item, const void *at)
{
    return item->size == sizeof(uint32_t) ? *(const uint32_t *)at : *(const uint64_t *)at;
}

void settings_value_write(const struct base_settings_item *item, const void *at, char *buffer,
                          size_t buffer_size)
{
    char number[BASE_UNITS_SIZE];
    buffer[0] = '\0';
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        append(buffer, buffer_size, *(const bool *)at ? "true" : "false");
        break;
    case BASE_SETTINGS_INTEGER:
    case BASE_SETTINGS_SECONDS:
    case BASE_SETTINGS_MILLISECONDS:
    case BASE_SETTINGS_MICROSECONDS:
        snprintf(buffer, buffer_size, "%" PRIu64, number_get(item, at));
        break;
    case BASE_SETTINGS_SIZE:
    case BASE_SETTINGS_RATE:
        if (settings_value_takes_auto(item) && number_get(item, at) == 0)
            append(buffer, buffer_size, "auto");
        else
            append(buffer, buffer_size, base_spell_size(number_get(item, at), number));
        break;
    case BASE_SETTINGS_DURATION:
        append(buffer, buffer_size, base_spell_duration(number_get(item, at), number));
        break;
    case BASE_SETTINGS_STRING:
        append(buffer, buffer_size, *(char *const *)at);
        break;
    case BASE_SETTINGS_LIST:
        for (size_t j = 0; j < ((const struct base_settings_list *)at)->count; j++) {
            append(buffer, buffer_size, j == 0 ? "" : ",");
            append(buffer, buffer_size, ((const struct base_settings_list *)at)->items[j]);
        }
        break;
    case BASE_SETTINGS_ENUM:
        append(buffer, buffer_size, item->names[*(const int *)at]);
        break;
    case BASE_SETTINGS_ID:
        append(buffer, buffer_size,
               base_hex_write(at, BASE_SETTINGS_ID_SIZE, (char[2 * BASE_SETTINGS_ID_SIZE + 1]){0}));
        break;
    }
}

void settings_value_free(const struct base_settings_item *item, void *at)
{
    if (item->type == BASE_SETTINGS_STRING) {
        text_free(*(char **)at);
        *(char **)at = NULL;
    } else if (item->type == BASE_SETTINGS_LIST) {
        settings_list_free(at);
    }
}
