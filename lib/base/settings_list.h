/*
 * lib/base/settings_list -- makes fields, a table and copies from one list of a program's settings. A core
 * includes the list for the fields of its configuration, and so needs neither lib/base/settings nor a
 * line of its own for each setting.
 *
 * A list is a macro whose rows are
 *
 *     READER(type, field, "name", KIND, min, max, "default", "help")
 *
 *   READER  a parameter of the list, which says which code reads the setting
 *   type    the C type of the field. A number has 32 or 64 bits
 *   KIND    an enum base_settings_type without its prefix: INTEGER, SIZE, DURATION, BOOL ...
 *
 * The other columns are those of struct base_settings_item. More of its members may follow the help,
 * as in `.check = check_address`. BASE_STORED_AT_ONCE and BASE_STORED_AT_RESTART let the cluster
 * store the setting. Pass one of the macros below for each READER.
 */
#ifndef TORC_LIB_BASE_SETTINGS_LIST_H
#define TORC_LIB_BASE_SETTINGS_LIST_H

#define BASE_STORED_AT_ONCE    .storage = BASE_SETTINGS_AT_ONCE
#define BASE_STORED_AT_RESTART .storage = BASE_SETTINGS_AT_RESTART

/* Leaves the rows out. */
#define BASE_SETTING_SKIP(...)

/* Declares the fields of a struct. */
#define BASE_SETTING_FIELD(type, field, ...) typeof(type) field;

/* Copies the fields from the struct at the pointer `from` to the struct at the pointer `to`. */
#define BASE_SETTING_COPY(type, field, ...) to->field = from->field;

/* Makes the elements of a table for base_settings_new. The caller defines BASE_SETTING_TARGET as the
 * struct that has the fields. */
#define BASE_SETTING_ITEM(field_type, field, setting_name, kind, least, most, default_text, ...)   \
    {.name = (setting_name),                                                                       \
     .type = BASE_SETTINGS_##kind,                                                                 \
     .min = (least),                                                                               \
     .max = (most),                                                                                \
     .preset = (default_text),                                                                     \
     .offset = offsetof(BASE_SETTING_TARGET, field),                                               \
     .size = sizeof(field_type),                                                                   \
     .help = __VA_ARGS__},

#endif /* TORC_LIB_BASE_SETTINGS_LIST_H */
