#include "lib/base/settings_stored.h"

#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/settings_int.h"

void base_settings_store_with(struct base_settings *settings, size_t target_size,
                              void (*relate)(const struct base_settings *settings,
                                             const void *target, struct base_settings_error *flaws))
{
    settings->target_size = target_size;
    settings->relate = relate;
}

static void *field_of(const struct base_settings *settings, size_t i)
{
    return settings->target + settings->items[i].offset;
}

static bool is_local(const struct settings_origin *origin)
{
    return origin->kind == SETTINGS_ORIGIN_FILE || origin->kind == SETTINGS_ORIGIN_SET;
}

/* ---- Trying values on a copy ---- */

/* Other threads may read the target, so values are tried on a copy. Free it with trial_free. */
static struct base_settings *trial_new(const struct base_settings *settings)
{
    const struct base_allocator *system = base_allocator_system();
    size_t origins_size = settings->count * sizeof(*settings->origins);
    struct base_settings *trial = base_alloc(system, sizeof(*trial));
    *trial = *settings;
    trial->origins = memcpy(base_alloc(system, origins_size), settings->origins, origins_size);
    trial->target =
        memcpy(base_alloc(system, settings->target_size), settings->target, settings->target_size);
    for (size_t i = 0; i < trial->count; i++) {
        char **text = field_of(trial, i);
        if (trial->items[i].type == BASE_SETTINGS_LIST)
            *(struct base_settings_list *)field_of(trial, i) = (struct base_settings_list){NULL, 0};
        if (trial->items[i].type == BASE_SETTINGS_STRING && *text != NULL)
            *text = memcpy(base_alloc(system, strlen(*text) + 1), *text, strlen(*text) + 1);
    }
    return trial;
}

static void trial_free(struct base_settings *trial)
{
    char *target = trial->target;
    size_t size = trial->target_size;
    base_settings_free(trial);
    base_free(base_allocator_system(), target, size);
}

static void set_default(struct base_settings *trial, size_t i)
{
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    const char *wanted = settings_value_set(&trial->items[i], field_of(trial, i),
                                            trial->items[i].preset, buffer, sizeof(buffer));
    TORC_ASSERT(wanted == NULL);
    trial->origins[i] = (struct settings_origin){.kind = SETTINGS_ORIGIN_PRESET};
}

static void try_value(struct base_settings *trial, size_t i, const char *value,
                      char refusal[BASE_SETTINGS_REFUSAL_SIZE])
{
    const struct base_settings_item *item = &trial->items[i];
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    if (item->storage == BASE_SETTINGS_LOCAL && value != NULL)
        snprintf(refusal, BASE_SETTINGS_REFUSAL_SIZE, "only a settings file or --set can give it");
    if (item->storage == BASE_SETTINGS_LOCAL || is_local(&trial->origins[i]))
        return;
    set_default(trial, i);
    if (value == NULL)
        return;
    const char *wanted =
        settings_value_set(item, field_of(trial, i), value, buffer, sizeof(buffer));
    if (wanted == NULL)
        trial->origins[i].kind = SETTINGS_ORIGIN_STORED;
    else
        snprintf(refusal, BASE_SETTINGS_REFUSAL_SIZE, "it must be %.240s", wanted);
}

/* Drops the stored values that do not fit other settings. True: it has dropped one, which may cause
 * another flaw. Without any stored value there is none, since the start has checked the local ones. */
static bool drop_unrelated(struct base_settings *trial, struct base_settings_outcome *outcomes)
{
    struct base_settings_error flaws = {0};
    bool dropped = false;
    settings_derive(trial);
    if (trial->relate != NULL)
        trial->relate(trial, trial->target, &flaws);
    for (size_t i = 0; i < trial->count; i++) {
        if (!flaws.is_named[i] || trial->origins[i].kind != SETTINGS_ORIGIN_STORED)
            continue;
        const char *line = flaws.text + flaws.line_at[i];
        snprintf(outcomes[i].refusal, sizeof(outcomes[i].refusal), "%.*s", (int)strcspn(line, "\n"),
                 line);
        set_default(trial, i);
        dropped = true;
    }
    return dropped;
}

/* ---- Taking them ---- */

static void take_value(struct base_settings *settings, struct base_settings *trial, size_t i,
                       bool is_starting, struct base_settings_outcome *outcome)
{
    const struct base_settings_item *item = &settings->items[i];
    char before[BASE_SETTINGS_STORED_SIZE], after[BASE_SETTINGS_STORED_SIZE];
    bool differs = strcmp(base_settings_value(settings, i, before, sizeof(before)),
                          base_settings_value(trial, i, after, sizeof(after))) != 0;
    if (differs && !is_starting && item->storage == BASE_SETTINGS_AT_RESTART) {
        memcpy(outcome->pending, after, strlen(after) + 1);
        return;
    }
    outcome->changed = differs || settings->origins[i].kind != trial->origins[i].kind;
    settings->origins[i] = trial->origins[i];
    if (!differs)
        return;
    settings_value_free(item, field_of(settings, i));
    memcpy(field_of(settings, i), field_of(trial, i), item->size);
    memset(field_of(trial, i), 0, item->size); /* A string now belongs to the target. */
}

void base_settings_take_stored(struct base_settings *settings, const char *const *values,
                               bool is_starting, struct base_settings_outcome *ret_outcomes)
{
    TORC_ASSERT(settings->target_size > 0);
    struct base_settings *trial = trial_new(settings);
    memset(ret_outcomes, 0, settings->count * sizeof(*ret_outcomes));
    for (size_t i = 0; i < settings->count; i++)
        try_value(trial, i, values[i], ret_outcomes[i].refusal);
    while (drop_unrelated(trial, ret_outcomes))
        continue;
    for (size_t i = 0; i < settings->count; i++) {
        if (settings->items[i].storage != BASE_SETTINGS_LOCAL && !is_local(&settings->origins[i]))
            take_value(settings, trial, i, is_starting, &ret_outcomes[i]);
    }
    trial_free(trial);
}

/* ---- Looking ---- */

bool base_settings_spell(const struct base_settings *settings, size_t i, const char *text,
                         char ret_text[BASE_SETTINGS_STORED_SIZE])
{
    const struct base_settings_item *item = base_settings_item(settings, i);
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    union {
        uint64_t number;
        char *text;
        uint8_t id[BASE_SETTINGS_ID_SIZE];
    } field;
    TORC_ASSERT(item->storage != BASE_SETTINGS_LOCAL);
    memset(&field, 0, sizeof(field));
    if (settings_value_set(item, &field, text, buffer, sizeof(buffer)) != NULL)
        return false;
    settings_value_write(item, &field, ret_text, BASE_SETTINGS_STORED_SIZE);
    settings_value_free(item, &field);
    return true;
}

bool base_settings_has_default(const struct base_settings *settings, size_t i)
{
    const struct base_settings_item *item = base_settings_item(settings, i);
    char value[BASE_SETTINGS_STORED_SIZE], preset[BASE_SETTINGS_STORED_SIZE];
    if (settings->origins[i].kind == SETTINGS_ORIGIN_PRESET || settings->origins[i].derived)
        return true;
    return item->storage != BASE_SETTINGS_LOCAL &&
           base_settings_spell(settings, i, item->preset, preset) &&
           strcmp(base_settings_value(settings, i, value, sizeof(value)), preset) == 0;
}

const char *base_settings_source(const struct base_settings *settings, size_t i)
{
    static const char *const names[] = {[SETTINGS_ORIGIN_NONE] = "default",
                                        [SETTINGS_ORIGIN_PRESET] = "default",
                                        [SETTINGS_ORIGIN_FILE] = "file",
                                        [SETTINGS_ORIGIN_SET] = "--set",
                                        [SETTINGS_ORIGIN_STORED] = "cluster"};
    TORC_ASSERT(i < settings->count);
    return names[settings->origins[i].kind];
}

const char *base_settings_file(const struct base_settings *settings)
{
    return settings->file;
}

const char *base_settings_storage_name(enum base_settings_storage storage)
{
    return storage == BASE_SETTINGS_AT_ONCE      ? "at once"
           : storage == BASE_SETTINGS_AT_RESTART ? "at restart"
                                                 : "no";
}
