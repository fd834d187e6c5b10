/*
 * admin/devcluster/data/dataset -- the keys and values that fill a dev cluster.
 *
 * The first line of a file that is not empty gives its form:
 * - With a TAB: lines "key<TAB>value".
 * - Otherwise stanzas: blocks of lines, separated by empty lines. The key is the text after ": " on the first
 *   line, and the value is the whole block. `apt-cache dumpavail` prints this form.
 *
 * If a key occurs several times, its last value counts. Nothing is a comment, a title or a quote. Lines that look
 * like one are refused, unless the file is read `verbatim`.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H
#define TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct admin_pair {
    struct base_bytes key, value; /* Both point into the dataset's text. */
};

struct admin_dataset {
    char source[256]; /* Shown to people, such as "apt-cache dumpavail". */
    uint8_t *text;
    struct admin_pair *pairs; /* Keys are unique. */
    size_t count, capacity;
    uint64_t bytes; /* Total size of all keys and values. */
};

/* Returns 0, or 2 after it has printed what is wrong, with file and line. */
int admin_dataset_read_file(const char *path, bool verbatim, struct admin_dataset *ret_dataset);
/* Reads the stanzas of `apt-cache dumpavail`. False: there are none. */
bool admin_dataset_read_sample(struct admin_dataset *ret_dataset);
void admin_dataset_free(struct admin_dataset *dataset);

/*
 * Parses a text whose lines end with LF. Tests call this function without a file.
 * `text` must come from malloc. On success, returns NULL, and the data set owns
 * `text`. Otherwise returns what is wrong on line *ret_line, and the caller still owns `text`.
 */
const char *admin_dataset_parse(uint8_t *text, size_t size, bool verbatim,
                                struct admin_dataset *ret_dataset, size_t *ret_line);

#endif /* TORC_ADMIN_DEVCLUSTER_DATA_DATASET_H */
