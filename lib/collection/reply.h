/*
 * lib/collection/reply -- the reply of a command, in a form that is the same for RESP2 and RESP3. Shards
 * store it in request records and send it to routers, which turn it into their client's protocol.
 *
 * A reply is a sequence of parts. Each is one byte for its kind, and then 8 bytes for an INTEGER or a
 * SCORE, a word (words.h) for a text, u32 for a count, and nothing for all others.
 */
#ifndef TORC_LIB_COLLECTION_REPLY_H
#define TORC_LIB_COLLECTION_REPLY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"

enum collection_part_kind {
    COLLECTION_INTEGER = 'i',
    COLLECTION_SCORE = 'd',      /* A bulk string in RESP2, a double in RESP3. */
    COLLECTION_SCORE_TEXT = 'e', /* A bulk string in both. */
    COLLECTION_DEGREES = 'g',    /* As a SCORE, with up to 17 decimal places. Shards send none. */
    COLLECTION_DISTANCE = 'k',   /* As a SCORE_TEXT, with 4 decimal places. Shards send none. */
    /* Texts. */
    COLLECTION_BULK = 'b',
    COLLECTION_STATUS = '+',
    COLLECTION_ERROR = '-',
    /* Counts of what follows. */
    COLLECTION_ARRAY = '*',
    COLLECTION_SET = '~',
    COLLECTION_MAP = '%',
    COLLECTION_PAIRS = 'p',   /* One flat array in RESP2, an array of pairs in RESP3. */
    COLLECTION_STREAMS = 'm', /* An array of pairs in RESP2, a map in RESP3. */
    /* Without bytes. */
    COLLECTION_NULL = 'n',
    COLLECTION_NULL_ARRAY = 'N',
    COLLECTION_PAIR = '3',   /* Begins each pair of PAIRS. */
    COLLECTION_STREAM = '2', /* Begins each pair of STREAMS. */
};

struct collection_part {
    enum collection_part_kind kind;
    int64_t number; /* An INTEGER, or a count. */
    double score;
    struct base_bytes text;
};

void collection_part_append(struct base_builder *reply, struct collection_part part);

/* Walks over a reply, from *cursor = 0 on. False: the end, or the rest is no part. */
bool collection_part_next(struct base_bytes reply, size_t *cursor,
                          struct collection_part *ret_part);

/* Changes the count of the part that begins at this byte. */
void collection_part_recount(struct base_builder *reply, size_t at, uint64_t count);

#endif /* TORC_LIB_COLLECTION_REPLY_H */
