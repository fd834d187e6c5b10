/*
 * lib/base/settings -- handles all settings of a program from one table: it reads YAML files and --set,
 * checks values, and prints --check-config and --help. For drivers and tools only. Each call
 * reports all errors that it finds, not only the first. The servers make their tables from lists
 * (lib/base/settings_list.h).
 *
 *   static const struct base_settings_item items[] = {
 *       {"node", BASE_SETTINGS_INTEGER, 1, 1000000, NULL, offsetof(struct config, node), ...},
 *       {"log.level", BASE_SETTINGS_ENUM, .names = levels, .preset = "info", ...},
 *   };
 *   struct base_settings *settings = base_settings_new(items, count, &config);
 *   static const struct base_settings_program program = {"torc-shard", usage, NULL, check};
 *   int code = base_settings_start(settings, &program, argc, argv);
 *   if (code >= 0)
 *       return code;
 *
 * In a file, a dot in a name may be written as nesting: "log.level: info" or "log: {level: info}".
 */
#ifndef TORC_LIB_BASE_SETTINGS_H
#define TORC_LIB_BASE_SETTINGS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum {
    BASE_SETTINGS_ID_SIZE = 16,
    BASE_SETTINGS_FILE_SIZE_MAX = 1 << 20,
    BASE_SETTINGS_NUMBER_SIZE = 32,
    BASE_SETTINGS_COUNT_MAX = 128
};

/* The type of a setting: how its value is written, and the C type of its field in the target.
 * base_settings_free frees strings and lists. */
enum base_settings_type {
    BASE_SETTINGS_BOOL,     /* true, false, yes, no ... -> bool */
    BASE_SETTINGS_INTEGER,  /* 42                       -> uint64_t */
    BASE_SETTINGS_SIZE,     /* 64MiB, 512KiB, 100       -> uint64_t, bytes */
    BASE_SETTINGS_DURATION, /* 300ms, 10s, 5m, 2h       -> uint64_t, milliseconds; a setting whose
                               name ends in _ms also takes a number without a unit */
    BASE_SETTINGS_STRING,   /* any text                 -> char * */
    BASE_SETTINGS_LIST,     /* [a, b] or a,b            -> struct base_settings_list */
    BASE_SETTINGS_ENUM,     /* one of `names`           -> int, its index */
    BASE_SETTINGS_ID,       /* 32 hexadecimal digits    -> uint8_t[BASE_SETTINGS_ID_SIZE] */
    BASE_SETTINGS_RATE,     /* as a size, or 20MiB/s    -> uint64_t, bytes per second */
    /* Integers that count time. They take a duration too, but are written as bare numbers, since Redis clients
     * and older versions read only those. */
    BASE_SETTINGS_SECONDS,
    BASE_SETTINGS_MILLISECONDS,
    BASE_SETTINGS_MICROSECONDS,
};

struct base_settings_list {
    char **items;
    size_t count;
};

/* Whether the cluster may store a value for a setting (lib/base/settings_stored.h). */
enum base_settings_storage {
    BASE_SETTINGS_LOCAL,      /* No: only a file and --set give it. */
    BASE_SETTINGS_AT_RESTART, /* A process takes a new value when it starts. */
    BASE_SETTINGS_AT_ONCE,
};

struct base_settings_item {
    const char *name; /* Words of a-z 0-9 _ -, joined by dots. */
    enum base_settings_type type;
    /* Allowed range of a number, size or duration. A list has at least `min` elements. */
    uint64_t min, max;
    /* The default value, written as in a file. NULL: the setting is required. Only a size whose
     * default is "auto" takes that word: see base_settings_derive_with. */
    const char *preset;
    size_t offset;            /* Offset of the value in the target. */
    const char *help;         /* One sentence. For an integer, it names the unit. */
    const char *const *names; /* For BASE_SETTINGS_ENUM: the allowed words, ending with NULL. */
    /* For strings and elements of lists; may be NULL. Returns NULL if the text is valid. Otherwise
     * returns what is expected, such as "an address such as tcp://127.0.0.1:7401". */
    const char *(*check)(const char *text);
    /* Bytes of the field. 0: those of the type that enum base_settings_type names. A number may also
     * be a uint32_t, if `max` fits. */
    size_t size;
    enum base_settings_storage storage; /* Unless it is local, `size` and `preset` are needed. */
    /* For strings and elements of lists that have several spellings; may be NULL. Returns the spelling that is checked
     * and stored: `text` itself, or `buffer`. */
    const char *(*spell)(const char *text, char *buffer, size_t buffer_size);
};

/* The errors that one call found. */
struct base_settings_error {
    size_t count; /* Number of errors. */
    /* One line per error: where it is, what was found, and what is expected. Lines are separated by
     * "\n". If the text is full, its last line says that there are more errors. */
    char text[4096];
    bool is_full;
    /* By setting: whether base_settings_flaw has named it, and where the first such line begins. */
    bool is_named[BASE_SETTINGS_COUNT_MAX];
    uint16_t line_at[BASE_SETTINGS_COUNT_MAX];
};

struct base_settings; /* Opaque: the table, the target, and where each value came from. */

/* Writes all default values into `target` and clears the other fields. Asserts that the defaults
 * are valid. Borrows `items` and `target` until base_settings_free. */
struct base_settings *base_settings_new(const struct base_settings_item *items, size_t count,
                                        void *target);
/* Has `derive` compute the sizes that are "auto": now, and after each later change of a setting.
 * When it is called they are 0 in the target. It may leave one at 0, which is then shown as "auto". */
void base_settings_derive_with(struct base_settings *settings, void (*derive)(void *target));
/* Has base_settings_start call `supply` when all given values are read. It may call base_settings_supply. */
void base_settings_supply_with(struct base_settings *settings,
                               void (*supply)(struct base_settings *settings, const void *target));
/* Gives a required setting a default. Does nothing if the setting has a value, if there is no such setting,
 * or if the text is invalid. */
void base_settings_supply(struct base_settings *settings, const char *name, const char *text);
/* Also frees the strings and lists in the target. NULL is a no-op. */
void base_settings_free(struct base_settings *settings);

/*
 * Reads values from YAML text. `file` is the name for error messages. A setting may appear once.
 * TORC_MALFORMED: *ret_error describes the errors, and the target has the values that were valid.
 */
enum torc_status base_settings_parse(struct base_settings *settings, const char *file,
                                     struct base_bytes text,
                                     struct base_settings_error *ret_error) TORC_MUST_CHECK;
/* Reads the values from a file. Also returns TORC_IO. */
enum torc_status base_settings_load(struct base_settings *settings, const char *file,
                                    struct base_settings_error *ret_error) TORC_MUST_CHECK;
/* Sets one value from "name=value", replacing an earlier one. TORC_MALFORMED: nothing changed. */
enum torc_status base_settings_set(struct base_settings *settings, const char *assignment,
                                   struct base_settings_error *ret_error) TORC_MUST_CHECK;
/* Checks that every required setting has a value. TORC_INVALID: *ret_error names the missing ones,
 * except those whose value was refused earlier. */
enum torc_status base_settings_complete(const struct base_settings *settings,
                                        struct base_settings_error *ret_error) TORC_MUST_CHECK;

/*
 * Adds an error about how a value relates to another one: "WHERE: NAME (VALUE) PROBLEM". WHERE is
 * the place that set `name`, or, if `name` has its default, the place that set `other`. `other` may
 * be NULL.
 *
 * Adds nothing if either value is missing or was refused earlier, because the target then does not
 * have what the user wrote.
 */
void base_settings_flaw(const struct base_settings *settings, struct base_settings_error *error,
                        const char *name, const char *other, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

struct base_settings_program {
    const char *name;  /* The program's name, such as "torc-shard". */
    const char *usage; /* --help prints this after "Usage: ": synopsis, purpose and examples. */
    /* Commands that the program handles itself, for "did you mean". Ends with NULL; may be NULL. */
    const char *const *commands;
    /*
     * Adds every reason to refuse these settings with base_settings_flaw. Runs before a start and
     * for --check-config. `target` is the one given to base_settings_new, and required values may
     * be missing from it. --check-config also prints `notes`: things that are valid but must change
     * before a start. NULL: there are no such rules.
     */
    void (*check)(const struct base_settings *settings, const void *target,
                  struct base_settings_error *flaws, struct base_settings_error *notes);
};

/*
 * Handles a program's command line: --config FILE, then every --set NAME=VALUE in order, then
 * --check-config (prints the effective values), --help or --version. Returns -1 if the program
 * should run. Otherwise returns its exit status: 0 after help or a successful check, 2 after
 * errors, which were printed to standard error. At a start, errors found by `check` are log lines
 * instead.
 */
int base_settings_start(struct base_settings *settings, const struct base_settings_program *program,
                        int argc, char **argv);

/* Prints the settings for --help: name, type and range, default, description. */
void base_settings_print_help(const struct base_settings *settings, FILE *out);
/* Prints the same as a Markdown table, for the manual. */
void base_settings_print_table(const struct base_settings *settings, FILE *out);
/* Prints "name: value" lines that base_settings_parse can read, each with the origin of the
 * value. */
void base_settings_print(const struct base_settings *settings, FILE *out);

size_t base_settings_count(const struct base_settings *settings);
/* Index of the setting, or base_settings_count if there is none. */
size_t base_settings_find(const struct base_settings *settings, const char *name);
const struct base_settings_item *base_settings_item(const struct base_settings *settings, size_t i);
/* Name of setting `i`, for CONFIG GET. Static memory. */
const char *base_settings_name(const struct base_settings *settings, size_t i);
/* Writes the effective value of setting `i` into buffer, in the form that --set takes. Writes ""
 * for a required setting without a value. Cuts a value that is too long. Returns buffer. */
const char *base_settings_value(const struct base_settings *settings, size_t i, char *buffer,
                                size_t buffer_size);

#endif /* TORC_LIB_BASE_SETTINGS_H */
