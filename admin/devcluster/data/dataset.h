/*
 * admin/devcluster/data/dataset -- the keys and values that fill a dev cluster.
 *
 * A file has one of two forms:
 * - Rows "key<TAB>value" (admin/devcluster/data/tsv.h).
 * - Stanzas: blocks of lines, separated by blank lines. The key is the text after ": " on the first
 *   line, and the value is the whole block. `apt-cache dumpavail` prints this form.
 *
 * If a key occurs several times, its last value counts. admin/devcluster/README.md has the rules for comments,
 * titles and quotes. They do not apply to a file that is read `verbatim`.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H
#define TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct admin_pair {
    struct base_bytes key, value; /* Both point into the dataset's text. */
};

/* Kinds of lines that their author may have meant in another way. */
enum admin_dataset_note {
    ADMIN_DATASET_SKIPPED,
    ADMIN_DATASET_QUOTED,
    ADMIN_DATASET_PADDED,
    ADMIN_DATASET_COLUMNS,
    ADMIN_DATASET_HEADING,
    ADMIN_DATASET_SPACED,
    ADMIN_DATASET_ONE_STANZA,
    ADMIN_DATASET_NOTE_COUNT,
};

struct admin_dataset {
    char source[256]; /* Shown to people, such as "apt-cache dumpavail". */
    uint8_t *text;
    size_t text_size;
    struct admin_pair *pairs; /* Keys are unique. */
    size_t count, capacity;
    uint64_t bytes; /* Total size of all keys and values. */
    struct {
        size_t count, first_line;
    } notes[ADMIN_DATASET_NOTE_COUNT];
};

/* Returns 0 after it has printed the notes, or 2 after it has printed what is wrong, with file and
 * line. */
int admin_dataset_read_file(const char *path, bool verbatim, struct admin_dataset *ret_dataset);
/*
 * Reads the first of these sources that exists: all stanzas of `apt-cache dumpavail`, the words in
 * /usr/share/dict/words, the manual pages under /usr/share/man. Returns 0, or 1 after it has
 * printed that there is none.
 */
int admin_dataset_read_default(struct admin_dataset *ret_dataset);
void admin_dataset_free(struct admin_dataset *dataset);

/*
 * Parses a text. admin_dataset_read_file uses this function, and tests call it without a file.
 * `text` must come from malloc, and changes. On success, returns NULL, and the data set owns
 * `text`. Otherwise returns what is wrong on line *ret_line, and the caller still owns `text`.
 */
const char *admin_dataset_parse(uint8_t *text, size_t size, bool verbatim,
                                struct admin_dataset *ret_dataset, size_t *ret_line);

#endif /* TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H */
