/*
 * admin/devcluster/data/tsv -- reads one row "key<TAB>value", with quotes as spreadsheets and CSV libraries write
 * them.
 *
 * A field is quoted if it begins and ends with a quote, and each quote inside is doubled. It may
 * then hold TABs and line ends. In any other field a quote is a byte like all others.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_DATA_TSV_H
#define TORC_ADMIN_DEVCLUSTER_DATA_TSV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct admin_tsv_row {
    struct base_bytes key;
    struct base_bytes value; /* All further fields, with the TABs between them. */
    size_t empty_columns;    /* The TABs at the end of the value that only begin empty fields. */
    size_t line_count;
    bool has_columns; /* A field behind the value's first one is not empty. */
    bool is_quoted;   /* A field was. */
    uint8_t *next;    /* The beginning of the next row. */
};

/* Reads the row at `at`, and removes its quotes in place, unless `verbatim`. Returns NULL, or what is
 * wrong with the row. */
const char *admin_tsv_read(uint8_t *at, const uint8_t *end, bool verbatim,
                           struct admin_tsv_row *ret_row);

#endif /* TORC_ADMIN_DEVCLUSTER_DATA_TSV_H */
