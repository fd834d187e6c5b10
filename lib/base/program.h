/*
 * lib/base/program -- what the command lines of all programs share: --help, --version, and "did you
 * mean ...?" for mistyped words. For drivers and tools only.
 *
 *   struct base_nearest nearest = {.word = argv[1]};
 *   for (size_t i = 0; i < count; i++)
 *       base_nearest_offer(&nearest, commands[i]);
 *   if (nearest.name != NULL) ...
 */
#ifndef TORC_LIB_BASE_PROGRAM_H
#define TORC_LIB_BASE_PROGRAM_H

#include <stddef.h>
#include <stdio.h>

enum {
    /* Exit status of every program if its command line or settings are wrong. */
    BASE_EXIT_USAGE = 2,
    BASE_NEAREST_SIZE_MAX = 128 /* Longer words are never similar to anything. */
};

/* True for --help and -h. */
bool base_program_asks_help(const char *word);
/* True for --version and -V. */
bool base_program_asks_version(const char *word);
/* Prints "torc-shard 0.14.0 (commit 1a2b3c4d)", for example. The commit is left out unless the program links
 * //lib/base:commit. Returns the exit status, 0. */
int base_program_print_version(const char *program);

/* Prints a text in lines of at most 100 columns, starting at `column` (0: the first). Later lines
 * are indented by `indent` blanks. Ends with a newline. */
void base_program_print_text(FILE *out, const char *text, size_t column, size_t indent);

struct base_nearest {
    const char *word; /* The word that the user typed. */
    const char *name; /* The most similar name so far, or NULL. */
    size_t distance;  /* Number of characters to insert, delete or replace between the two. */
};

/* Compares the word with `name`. Borrows `name` while the result is in use. */
void base_nearest_offer(struct base_nearest *nearest, const char *name);

#endif /* TORC_LIB_BASE_PROGRAM_H */
