/*
 * admin/cli/options -- reads the command line of one subcommand: options and positional arguments.
 * Prints --help with examples, and errors that say what would be right.
 */
#ifndef TORC_ADMIN_CLI_OPTIONS_H
#define TORC_ADMIN_CLI_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/units.h"

enum { ADMIN_TEXTS_MAX = 64 };

#define ADMIN_DURATION_MS_MAX (36525 * BASE_DAY_MS) /* 100 years */

struct admin_texts { /* An option that may be given several times. */
    const char *items[ADMIN_TEXTS_MAX];
    size_t count;
};

enum admin_option_type {
    ADMIN_OPTION_FLAG,   /* --json             -> bool */
    ADMIN_OPTION_NUMBER, /* --port P           -> uint64_t, in min..max */
    ADMIN_OPTION_TEXT,   /* --dir DIR          -> const char *, borrowed from argv */
    /* --nodes ADDRESSES, --dir DIR: as a text. Commands that a message suggests get it too. */
    ADMIN_OPTION_CLUSTER,
    ADMIN_OPTION_TEXTS, /* --set NAME=VALUE   -> struct admin_texts */

    /* Amounts with units (lib/base/units.h) -> uint64_t, in min..max. Call the value DURATION, SIZE or RATE, and
     * --help explains the units. */
    ADMIN_OPTION_DURATION,            /* --after 1d -> milliseconds. A unit is required. */
    ADMIN_OPTION_DURATION_OR_MS,      /* The same, but a bare number counts milliseconds, */
    ADMIN_OPTION_DURATION_OR_SECONDS, /* or seconds, */
    ADMIN_OPTION_DURATION_OR_DAYS,    /* or days. This type takes only whole days. */
    ADMIN_OPTION_SIZE,                /* --memory 4GiB -> bytes. A bare number counts bytes. */
    ADMIN_OPTION_RATE,        /* --throttle 20MiB/s -> bytes per second. A unit is required. */
    ADMIN_OPTION_RATE_OR_MIB, /* The same, but a bare number counts MiB. */
    ADMIN_OPTION_COUNT_RATE,  /* --throttle 1000/s, or 1000 -> a count per second. */
};

struct admin_option {
    const char *name; /* "--dir" */
    enum admin_option_type type;
    const char *value; /* "DIR"; NULL for a flag. */
    const char *help;
    void *target; /* Has the default before, and the given value after. */
    uint64_t min, max;
};

/* Rows for the options that have no range. The compiler checks the type of their targets. */
/* clang-format off */
#define ADMIN_FLAG_OPTION(name, help, target)                                                      \
    {name, ADMIN_OPTION_FLAG, NULL, help,                                                          \
     _Generic(target, bool *: (target), void *: (target)), 0, 0}
#define ADMIN_TEXT_OPTION(name, value, help, target)                                               \
    {name, ADMIN_OPTION_TEXT, value, help,                                                         \
     _Generic(target, const char **: (target), char **: (target), void *: (target)), 0, 0}
#define ADMIN_CLUSTER_OPTION(name, value, help, target)                                            \
    {name, ADMIN_OPTION_CLUSTER, value, help, _Generic(target, const char **: (target)), 0, 0}
#define ADMIN_TEXTS_OPTION(name, value, help, target)                                              \
    {name, ADMIN_OPTION_TEXTS, value, help, _Generic(target, struct admin_texts *: (target)), 0, 0}
/* clang-format on */

/* For torc-setup, which takes only this option of the frame (admin/cli/frame.h). */
#define ADMIN_YES_OPTION                                                                           \
    ADMIN_FLAG_OPTION("--yes", "agree to any harm, and do not ask", &admin_has_yes)

/* Passes an array of options, and their count. */
#define ADMIN_OPTIONS(array) (array), sizeof(array) / sizeof((array)[0])

/* The help of each command with --json names its exit statuses. These are the usual ones. */
#define ADMIN_EXIT_HELP                                                                            \
    "\nExit status: 0, it worked; 1, something did not work; 2, the command line is wrong.\n"

struct admin_usage {
    const char *synopsis;    /* "torc-admin key NAME [--dir DIR]" */
    const char *description; /* Whole lines. */
    const char *examples;    /* Whole lines. */
    size_t positional_min, positional_max;
};

/*
 * Reads "--name value" and "--name=value". "--" ends the options. Moves the positional arguments to
 * argv[1] and on, and counts them unless the last argument is NULL. Returns -1 if the command should run. Otherwise returns the exit
 * status: 0 after --help, 2 after it has printed what is wrong. A command that plans also gets the options of the frame.
 */
int admin_options_read(const struct admin_usage *usage, const struct admin_option *options,
                       size_t option_count, int argc, char **argv, size_t *ret_positional_count);

/* Counts the words at the beginning of `argv` that are these options or their values. Stores nothing. */
int admin_options_span(const struct admin_option *options, size_t option_count, int argc,
                       char **argv);

/*
 * Reads an amount into the option's target. A command calls this for a text option that takes either an amount or
 * some `words`, such as "forever", which the error then names. Returns 0, or 2 after it has printed what is wrong.
 */
int admin_option_read_amount(const struct admin_option *option, const char *words,
                             const char *text);

#endif /* TORC_ADMIN_CLI_OPTIONS_H */
