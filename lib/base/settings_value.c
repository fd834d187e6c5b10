#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/settings_int.h"

struct unit {
    const char *name;
    uint64_t factor;
};

/* Largest unit first, so that a value is printed in the largest unit that divides it. */
static const struct unit size_units[] = {{"TiB", UINT64_C(1) << 40},
                                         {"GiB", UINT64_C(1) << 30},
                                         {"MiB", UINT64_C(1) << 20},
                                         {"KiB", UINT64_C(1) << 10},
                                         {"B", 1},
                                         {"", 1}};
static const struct unit duration_units[] = {{"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};

enum { SIZE_UNITS = 6, DURATION_UNITS = 4 };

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

/* Reads digits: no sign, no spaces, no overflow. Returns the text after them, or NULL if there are
 * none. */
static const char *digits_read(const char *text, uint64_t *ret_value)
{
    uint64_t value = 0;
    const char *at = text;
    for (; *at >= '0' && *at <= '9'; at++) {
        uint64_t digit = (uint64_t)(*at - '0');
        if (value > (UINT64_MAX - digit) / 10)
            return NULL;
        value = value * 10 + digit;
    }
    if (at == text)
        return NULL;
    *ret_value = value;
    return at;
}

/* Reads "64MiB" or "64 mib". Case does not matter, since no two units differ only by case. */
static bool number_read(const char *text, const struct unit *units, size_t unit_count,
                        uint64_t *ret_value)
{
    uint64_t value;
    const char *rest = digits_read(text, &value);
    if (rest == NULL)
        return false;
    if (*rest == ' ' && rest[1] != '\0')
        rest++;
    for (size_t i = 0; i < unit_count; i++) {
        if (strcasecmp(rest, units[i].name) == 0 && value <= UINT64_MAX / units[i].factor) {
            *ret_value = value * units[i].factor;
            return true;
        }
    }
    return false;
}

static void number_write(uint64_t value, const struct unit *units, size_t unit_count, char *buffer,
                         size_t buffer_size)
{
    size_t i = 0;
    while (i + 1 < unit_count && (value % units[i].factor != 0 || value == 0))
        i++;
    snprintf(buffer, buffer_size, "%" PRIu64 "%s", value / units[i].factor, units[i].name);
}

bool base_settings_size_read(const char *text, uint64_t *ret_size)
{
    return number_read(text, size_units, SIZE_UNITS, ret_size);
}

bool base_settings_duration_read(const char *text, uint64_t *ret_ms)
{
    return number_read(text, duration_units, DURATION_UNITS, ret_ms);
}

const char *base_settings_size(uint64_t size, char buffer[BASE_SETTINGS_NUMBER_SIZE])
{
    number_write(size, size_units, SIZE_UNITS - 1, buffer, BASE_SETTINGS_NUMBER_SIZE);
    return buffer;
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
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

static bool id_read(const char *text, uint8_t *ret_id)
{
    uint8_t id[BASE_SETTINGS_ID_SIZE];
    if (strlen(text) != 2 * sizeof(id))
        return false;
    for (size_t i = 0; i < sizeof(id); i++) {
        int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        id[i] = (uint8_t)(high << 4 | low);
    }
    memcpy(ret_id, id, sizeof(id));
    return true;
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
    char min[32], max[32];
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        return "true or false";
    case BASE_SETTINGS_INTEGER:
        snprintf(buffer, buffer_size, "a whole number from %" PRIu64 " to %" PRIu64, item->min,
                 item->max);
        return buffer;
    case BASE_SETTINGS_SIZE:
        number_write(item->min, size_units, SIZE_UNITS - 1, min, sizeof(min));
        number_write(item->max, size_units, SIZE_UNITS - 1, max, sizeof(max));
        snprintf(buffer, buffer_size,
                 "%sa size from %s to %s, such as %s (units: B, KiB, MiB, GiB, TiB)",
                 settings_value_takes_auto(item) ? "auto or " : "", min, max,
                 item->min > 64 << 20 ? min : "64MiB");
        return buffer;
    case BASE_SETTINGS_DURATION:
        number_write(item->min, duration_units, DURATION_UNITS, min, sizeof(min));
        number_write(item->max, duration_units, DURATION_UNITS, max, sizeof(max));
        snprintf(buffer, buffer_size,
                 "a duration from %s to %s, such as 300ms or 10s (units: ms, s, m, h)", min, max);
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

static bool number_set(const struct base_settings_item *item, void *at, const char *text)
{
    static const struct unit plain[] = {{"", 1}};
    if (settings_value_takes_auto(item) && strcmp(text, "auto") == 0) {
        *(uint64_t *)at = 0;
        return true;
    }
    uint64_t value;
    bool read = item->type == BASE_SETTINGS_SIZE ? number_read(text, size_units, SIZE_UNITS, &value)
                : item->type == BASE_SETTINGS_DURATION
                    ? number_read(text, duration_units, DURATION_UNITS, &value) ||
                          (names_milliseconds(item->name) && number_read(text, plain, 1, &value))
                    : number_read(text, plain, 1, &value);
    if (!read || value < item->min || value > item->max)
        return false;
    if (item->size == sizeof(uint32_t))
        *(uint32_t *)at = (uint32_t)value;
    else
        *(uint64_t *)at = value;
    return true;
}

/* Sets a value of any type but a list. Returns NULL, or what is expected. */
static const char *scalar_set(const struct base_settings_item *item, void *at, const char *text,
                              char *buffer, size_t buffer_size)
{
    const char *problem;
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        if (!bool_read(text, at))
            break;
        return NULL;
    case BASE_SETTINGS_INTEGER:
    case BASE_SETTINGS_SIZE:
    case BASE_SETTINGS_DURATION:
        if (!number_set(item, at, text))
            break;
        return NULL;
    case BASE_SETTINGS_STRING:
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
        if (!id_read(text, at))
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
    char *copy = text_copy(text, size);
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
    buffer[0] = '\0';
    switch (item->type) {
    case BASE_SETTINGS_BOOL:
        append(buffer, buffer_size, *(const bool *)at ? "true" : "false");
        break;
    case BASE_SETTINGS_INTEGER:
        snprintf(buffer, buffer_size, "%" PRIu64, number_get(item, at));
        break;
    case BASE_SETTINGS_SIZE:
        if (settings_value_takes_auto(item) && number_get(item, at) == 0)
            append(buffer, buffer_size, "auto");
        else
            number_write(number_get(item, at), size_units, SIZE_UNITS - 1, buffer, buffer_size);
        break;
    case BASE_SETTINGS_DURATION:
        number_write(number_get(item, at), duration_units, DURATION_UNITS, buffer, buffer_size);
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
        for (size_t j = 0; j < BASE_SETTINGS_ID_SIZE && 2 * j + 2 < buffer_size; j++)
            snprintf(buffer + 2 * j, buffer_size - 2 * j, "%02x", ((const uint8_t *)at)[j]);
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
