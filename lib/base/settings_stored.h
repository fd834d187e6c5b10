/*
 * lib/base/settings_stored -- lays the values that the cluster stores between the defaults and the local values
 * of a file or --set. The values come from outside, so a wrong one is refused, and the others are used.
 */
#ifndef TORC_LIB_BASE_SETTINGS_STORED_H
#define TORC_LIB_BASE_SETTINGS_STORED_H

#include "lib/base/settings.h"

enum { BASE_SETTINGS_STORED_SIZE = 128, BASE_SETTINGS_REFUSAL_SIZE = 256 };

/* The outcome of base_settings_take_stored for one setting. */
struct base_settings_outcome {
    bool changed; /* The target has another value, or one of another source. */
    char pending[BASE_SETTINGS_STORED_SIZE];  /* The value after the next start. "": the same. */
    char refusal[BASE_SETTINGS_REFUSAL_SIZE]; /* Why the stored value is not used. "": it is. */
};

/* Allows base_settings_take_stored. `relate` adds the flaws that stored values can cause between
 * settings, with base_settings_flaw. It gets a copy of the target without lists, and may be NULL. */
void base_settings_store_with(struct base_settings *settings, size_t target_size,
                              void (*relate)(const struct base_settings *settings,
                                             const void *target,
                                             struct base_settings_error *flaws));

/*
 * Replaces all stored values. Both arrays have an element for each setting, and a NULL value means that
 * none is stored. A setting without a usable stored value returns to its default, and one with a local
 * value keeps that. Unless the process `is_starting`, only settings that apply at once change.
 * Strings of the target that change are freed.
 */
void base_settings_take_stored(struct base_settings *settings, const char *const *values,
                               bool is_starting, struct base_settings_outcome *ret_outcomes);

/* Writes a value of setting `i` in its one spelling, as "1s" for "1000ms". "auto" stays. False: the text is no
 * value of the setting, which must be one that can be stored. */
bool base_settings_spell(const struct base_settings *settings, size_t i, const char *text,
                         char ret_text[BASE_SETTINGS_STORED_SIZE]);
/* Whether setting `i` has its default value, wherever that came from. */
bool base_settings_has_default(const struct base_settings *settings, size_t i);
/* Where the value of setting `i` came from: "default", "cluster", "file" or "--set". */
const char *base_settings_source(const struct base_settings *settings, size_t i);
/* The settings file that was read last, or "". */
const char *base_settings_file(const struct base_settings *settings);
/* "no", "at restart" or "at once". */
const char *base_settings_storage_name(enum base_settings_storage storage);

#endif /* TORC_LIB_BASE_SETTINGS_STORED_H */
