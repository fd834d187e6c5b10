/*
 * shard/machine/format/journal -- the stored form of the key journal, in which a shard notes the keys and pages
 * that change while a history is on (docs/understand/history.md#the-key-journal).
 *
 * The journal is a stream of records. A position counts the bytes of that stream. A record may span rows:
 *
 *     'g' group32 'j'        the head: u8 format, 7 zero, the four u64 of struct shard_journal_span. While a history
 *                            is on, the open row follows: the stream's last `end` % 1024 bytes, then zeros up to 1024
 *     'g' group32 'k' row64  a full row: the 1024 bytes from position 1024 * row on
 *
 *     a record               u16 size of the name, u8 1 if a row was replaced, u64 hash of that row or 0, the name
 *
 * A reader begins at a position that was `end` once, or at 0 in a shard that it has never seen. Other positions
 * may lie inside a record.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_JOURNAL_H
#define TORC_SHARD_MACHINE_FORMAT_JOURNAL_H

#include <stdint.h>

#include "shard/machine/format/keys.h"
#include "shard/machine/format/sums.h"

enum {
    SHARD_JOURNAL_ROW_SIZE = 1024,
    SHARD_JOURNAL_ROW_KEY_SIZE = SHARD_KEY_STATE_SIZE + 8,
    SHARD_JOURNAL_SPAN_SIZE = 40, /* The head without the open row. */
    SHARD_JOURNAL_HEAD_SIZE = SHARD_JOURNAL_SPAN_SIZE + SHARD_JOURNAL_ROW_SIZE,
    SHARD_JOURNAL_RECORD_HEAD_SIZE = 11,
    SHARD_JOURNAL_RECORD_SIZE_MAX = SHARD_JOURNAL_RECORD_HEAD_SIZE + UINT16_MAX,
};

/* ---- Positions ---- */

/* All zero: the shard has never had a journal. Only `torc-admin recover` can make a position fall. */
struct shard_journal_span {
    uint64_t history; /* The id of the history for which changes are noted now. 0: none. */
    /* The journal has every change from this position on. It rises by TRIM and by overflow. When a journal
     * begins, it rises beyond all earlier positions, and stays 0 only if the shard has never owned a vnode. */
    uint64_t first;
    uint64_t end; /* The next record begins here. */
    uint64_t
        oldest_row; /* The full rows from this one on are stored. Those below `first` wait for TRIM. */
};

/* Returns true if the stream from `position` to `end` has every change that the shard has made since its
 * `end` was `position`. With position 0: since the shard was born. */
static inline bool shard_journal_covers(const struct shard_journal_span *span, uint64_t history,
                                        uint64_t position)
{
    return history != 0 && span->history == history && span->first <= position &&
           position <= span->end;
}

/* Returns the stored bytes of the stream. */
static inline uint64_t shard_journal_size(const struct shard_journal_span *span)
{
    return span->end - span->oldest_row * SHARD_JOURNAL_ROW_SIZE;
}

/* ---- Rows ---- */

/* Both return the key, which is in `at`. */
struct base_bytes shard_journal_head_key(uint8_t at[SHARD_KEY_STATE_SIZE], uint32_t group);
struct base_bytes shard_journal_row_key(uint8_t at[SHARD_JOURNAL_ROW_KEY_SIZE], uint32_t group,
                                        uint64_t row);

/* Writes the part before the open row. Returns the size of the whole head. */
size_t shard_journal_head_write(uint8_t at[SHARD_JOURNAL_SPAN_SIZE],
                                const struct shard_journal_span *span);
/* *ret_open: the stream's bytes behind its last full row, borrowed from `value`. TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_journal_head_read(struct base_bytes value,
                                         struct shard_journal_span *ret_span,
                                         struct base_bytes *ret_open) TORC_MUST_CHECK;

/* ---- Records ---- */

struct shard_journal_record {
    /* A key with its database, or a page (lib/base/key.h): what shard_key_data_write takes. ring_token gives its token. */
    struct base_bytes name;
    /* shard_sum_of_row of the row that the change has replaced or deleted. All zero: there was none. */
    struct shard_sum replaced;
};

/* Writes SHARD_JOURNAL_RECORD_HEAD_SIZE bytes and the name. */
void shard_journal_record_write(uint8_t *at, const struct shard_journal_record *record);
/* Reads the record at *cursor of a part of the stream, and moves the cursor. The name is borrowed from `bytes`.
 * TORC_NOT_FOUND: no whole record is left; keep the bytes from *cursor on, and append the next part. TORC_DAMAGED. */
enum torc_status shard_journal_record_next(struct base_bytes bytes, size_t *cursor,
                                           struct shard_journal_record *ret_record) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_FORMAT_JOURNAL_H */
