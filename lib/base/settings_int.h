/*
 * lib/base/settings_int -- what the source files of lib/base/settings share: settings.c (the table),
 * settings_value.c (converts values from and to text), settings_yaml.c (reads files),
 * settings_start.c (command line, --help), settings_stored.c (values of the cluster).
 */
#ifndef TORC_LIB_BASE_SETTINGS_INT_H
#define TORC_LIB_BASE_SETTINGS_INT_H

#include "lib/base/settings.h"

enum { SETTINGS_NAME_SIZE_MAX = 128, SETTINGS_TEXT_SIZE_MAX = 512, SETTINGS_LINE_SIZE_MAX = 1536 };

enum { SETTINGS_FILE_NAME_SIZE = 256 };

/* Where a value came from. `line` is 0 if it did not come from a file. */
struct settings_origin {
    enum {
        SETTINGS_ORIGIN_NONE,
        SETTINGS_ORIGIN_PRESET,
        SETTINGS_ORIGIN_FILE,
        SETTINGS_ORIGIN_SET,
        SETTINGS_ORIGIN_STORED
    } kind;
    size_t line;
    bool refused; /* The user gave an invalid value, which is not in the target. */
    bool derived; /* The value is "auto", and the target has what was computed for it. */
};

struct base_settings {
    const struct base_settings_item *items;
    size_t count;
    char *target;
    struct settings_origin *origins;    /* One per setting. */
    char file[SETTINGS_FILE_NAME_SIZE]; /* The file that the line numbers refer to. */
    /* The file could not be read to its end, so missing settings may be in the rest of it. */
    bool cut;
    void (*derive)(void *target);                                       /* May be NULL. */
    void (*supply)(struct base_settings *settings, const void *target); /* May be NULL. */
    /* See base_settings_store_with. */
    size_t target_size;
    void (*relate)(const struct base_settings *settings, const void *target,
                   struct base_settings_error *flaws);
};

/* ---- settings_value.c: `at` points to the value in the target ---- */

/* True if the setting is a size that may be "auto", which is 0 in the target. */
bool settings_value_takes_auto(const struct base_settings_item *item);
bool settings_value_has_units(const struct base_settings_item *item);
/* Sets a value and returns NULL. If the text is invalid, changes nothing and returns what is
 * expected, as the end of "it must be ...". The returned text is in buffer or static. */
const char *settings_value_set(const struct base_settings_item *item, void *at, const char *text,
                               char *buffer, size_t buffer_size);
/* Writes the value as text that settings_value_set accepts. Cuts it if buffer is too small. */
void settings_value_write(const struct base_settings_item *item, const void *at, char *buffer,
                          size_t buffer_size);
/* Describes the values that a setting accepts, as the end of "it must be ...". */
const char *settings_value_wanted(const struct base_settings_item *item, char *buffer,
                                  size_t buffer_size);
/* Frees the value if it is a string or a list. */
void settings_value_free(const struct base_settings_item *item, void *at);
/* Adds an element to a list and returns NULL, or returns what is expected. */
const char *settings_list_add(const struct base_settings_item *item,
                              struct base_settings_list *list, const char *text, size_t size);
/* Returns NULL if the list has enough elements, else a text that says what is expected. */
const char *settings_list_missing(const struct base_settings_item *item,
                                  const struct base_settings_list *list, char *buffer,
                                  size_t buffer_size);
void settings_list_free(struct base_settings_list *list);

/* ---- settings.c ---- */

/* Computes the sizes that are "auto" anew. */
void settings_derive(struct base_settings *settings);

/* Adds an error line. */
void settings_error_add(struct base_settings_error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds "WHERE: there is no setting NAME", with the most similar name. */
void settings_unknown_add(const struct base_settings *settings, const char *where, const char *name,
                          struct base_settings_error *error);
/* Adds "WHERE: NAME is TEXT; it must be RIGHT". */
void settings_wrong_add(const char *where, const char *name, const char *text, const char *right,
                        struct base_settings_error *error);

#endif /* TORC_LIB_BASE_SETTINGS_INT_H */
