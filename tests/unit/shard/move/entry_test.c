#include "shard/move/entry.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

enum { SIZE_MAX_HERE = 1024 };

static const struct move_copy copy = {4, 3, {7, 2, 5}, 9};

static struct base_bytes sample_rows(uint8_t *at, bool present)
{
    struct move_row rows[2] = {
        {.key = base_bytes_text("a"),
         .present = present,
         .version = 5,
         .expiry_ms = 6,
         .value = base_bytes_text("value")},
        {.key = base_bytes_text("gone")},
    };
    size_t size = 0;
    for (int i = 0; i < 2; i++) {
        if (!rows[i].present)
            rows[i] = (struct move_row){.key = rows[i].key};
        move_row_write(&rows[i], at + size);
        size += move_row_size(&rows[i]);
    }
    return base_bytes_of(at, size);
}

static struct base_bytes sample_records(uint8_t *at)
{
    struct move_record records[2] = {
        {1, 2, 3, 4, base_bytes_text("done")},
        {5, 6, 7, 8, base_bytes_text("x")},
    };
    size_t size = 0;
    for (int i = 0; i < 2; i++) {
        move_record_write(&records[i], at + size);
        size += move_record_size(&records[i]);
    }
    return base_bytes_of(at, size);
}

/* Makes an entry of the given kind, with all fields that the kind has. */
static struct move_entry sample(enum move_entry_kind kind, uint8_t *rows, uint8_t *records)
{
    struct move_entry entry = {.kind = kind, .vnode = 12, .copy = copy};
    if (kind == MOVE_ENTRY_DELETE)
        entry.copy = (struct move_copy){0};
    if (kind == MOVE_ENTRY_FINAL || kind == MOVE_ENTRY_ACTIVATE)
        entry.sender = (struct base_generation){8, 1, 2};
    if (kind == MOVE_ENTRY_CHUNK || kind == MOVE_ENTRY_FINAL || kind == MOVE_ENTRY_ACTIVATE)
        entry.number = 33;
    if (kind == MOVE_ENTRY_ACTIVATE) {
        entry.clock = 1000;
        entry.deleted = 999;
    }
    if (kind == MOVE_ENTRY_SEAL)
        entry.to = 6;
    if (kind == MOVE_ENTRY_CHUNK || kind == MOVE_ENTRY_FINAL || kind == MOVE_ENTRY_SEAL)
        entry.rows = sample_rows(rows, kind != MOVE_ENTRY_SEAL);
    if (kind == MOVE_ENTRY_FINAL)
        entry.records = sample_records(records);
    return entry;
}

/* Entries of each kind read back as they were written, with their rows and records. */
Test(entry, each_kind_reads_back)
{
    for (int kind = MOVE_ENTRY_CHUNK; kind <= MOVE_ENTRY_DELETE; kind++) {
        uint8_t rows[256], records[256], bytes[SIZE_MAX_HERE];
        struct move_entry entry = sample((enum move_entry_kind)kind, rows, records), read;
        size_t size = move_entry_size(&entry);
        move_entry_write(&entry, bytes);
        cr_assert_eq(move_entry_read(base_bytes_of(bytes, size), &read), TORC_OK, "%d", kind);
        cr_assert(read.kind == entry.kind && read.vnode == 12 && read.number == entry.number);
        cr_assert(move_copy_equal(&read.copy, &entry.copy));
        cr_assert(base_generation_equal(read.sender, entry.sender));
        cr_assert(read.to == entry.to && read.clock == entry.clock &&
                  read.deleted == entry.deleted);
        cr_assert(base_bytes_equal(read.rows, entry.rows));
        cr_assert(base_bytes_equal(read.records, entry.records));
        for (size_t less = 0; less < size; less++)
            cr_assert_eq(move_entry_read(base_bytes_of(bytes, less), &read), TORC_MALFORMED);
        cr_assert_eq(move_entry_read(base_bytes_of(bytes, size + 1), &read), TORC_MALFORMED);
    }
}

Test(entry, rows_and_records_are_walked_to_their_ends)
{
    uint8_t bytes[256];
    struct base_bytes rows = sample_rows(bytes, true);
    struct move_row row;
    size_t cursor = 0;
    cr_assert(move_row_next(rows, &cursor, &row));
    cr_assert(row.present && row.version == 5 && row.expiry_ms == 6);
    cr_assert(base_bytes_equal(row.value, base_bytes_text("value")));
    cr_assert(move_row_next(rows, &cursor, &row));
    cr_assert(!row.present && base_bytes_equal(row.key, base_bytes_text("gone")));
    cr_assert_not(move_row_next(rows, &cursor, &row));

    struct base_bytes records = sample_records(bytes);
    struct move_record record;
    cursor = 0;
    cr_assert(move_record_next(records, &cursor, &record));
    cr_assert(record.client_high == 1 && record.client_low == 2 && record.number == 3 &&
              record.last_time == 4);
    cr_assert(base_bytes_equal(record.answer, base_bytes_text("done")));
    cr_assert(move_record_next(records, &cursor, &record));
    cr_assert_not(move_record_next(records, &cursor, &record));
}

/* A sender may build the rows in their final place. */
Test(entry, rows_in_their_place_stay_there)
{
    uint8_t bytes[SIZE_MAX_HERE], again[SIZE_MAX_HERE], rows[256], records[256];
    struct move_entry entry = sample(MOVE_ENTRY_FINAL, rows, records), empty = entry;
    empty.rows.size = empty.records.size = 0;
    size_t at = move_entry_size(&empty), size = move_entry_size(&entry);
    move_entry_write(&entry, again);
    entry.rows = sample_rows(bytes + at, true);
    entry.records = sample_records(bytes + at + entry.rows.size);
    move_entry_write(&entry, bytes);
    cr_assert_arr_eq(bytes, again, size);
}

/* Each case changes one byte of a valid entry. */
Test(entry, impossible_entries_are_malformed)
{
    static const struct {
        enum move_entry_kind kind;
        size_t at;
        uint8_t byte;
    } cases[] = {
        {MOVE_ENTRY_CHUNK, 0, 0},                     /* No such kind. */
        {MOVE_ENTRY_CHUNK, 0, MOVE_ENTRY_DELETE + 1}, /* No such kind. */
        {MOVE_ENTRY_CHUNK, 1, 1},                     /* A reserved byte is not 0. */
        {MOVE_ENTRY_CHUNK, 3, 1},                     /* A reserved byte is not 0. */
        {MOVE_ENTRY_CHUNK, 8, 0},                     /* The copy has no order. */
        {MOVE_ENTRY_CHUNK, 8, 5},                     /* The copy has an odd order. */
        {MOVE_ENTRY_CHUNK, 16, 0},                    /* The copy has no epoch. */
        {MOVE_ENTRY_CHUNK, 24, 0},                    /* The copy has no generation. */
        {MOVE_ENTRY_CHUNK, 40, 0},                    /* The copy has no number. */
        {MOVE_ENTRY_DELETE, 8, 1},                    /* DELETE names a copy. */
        {MOVE_ENTRY_FINAL, 48, 0},                    /* No sender. */
        {MOVE_ENTRY_SEAL, 48, 0},                     /* No destination. */
        {MOVE_ENTRY_ACTIVATE, 48 + 16 + 8 + 1, 0},    /* `deleted` is above `clock`. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 3, 1},            /* Larger rows than the entry. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4, 2},            /* `present` is neither 0 nor 1. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4, 0},            /* Absent, but with a version. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 1, 2},        /* `is_head` is neither 0 nor 1. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 2, 0},        /* An empty key. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 3, 1},        /* The key ends after the rows. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 7, 1},        /* The value ends after the rows. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 8, 0},        /* Present, but without a version. */
        {MOVE_ENTRY_CHUNK, 48 + 8 + 4 + 23, 0x80},    /* The expiry is too large. */
        {MOVE_ENTRY_SEAL, 48 + 4 + 4, 1},             /* SEAL has a present row. */
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        uint8_t rows[256], records[256], bytes[SIZE_MAX_HERE];
        struct move_entry entry = sample(cases[i].kind, rows, records), read;
        move_entry_write(&entry, bytes);
        cr_assert_neq(bytes[cases[i].at], cases[i].byte, "%zu", i);
        bytes[cases[i].at] = cases[i].byte;
        cr_assert_eq(move_entry_read(base_bytes_of(bytes, move_entry_size(&entry)), &read),
                     TORC_MALFORMED, "%zu", i);
    }
}

/* If random bytes can be read as an entry, its rows lie within these bytes. */
Test(entry, reading_stays_within_the_bytes)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 20000; round++) {
        uint8_t rows[256], records[256], bytes[SIZE_MAX_HERE];
        enum move_entry_kind kind = (enum move_entry_kind)base_prng_range(&prng, 1, 8);
        struct move_entry entry = sample(kind, rows, records), read;
        size_t size = move_entry_size(&entry);
        move_entry_write(&entry, bytes);
        for (int i = 0; i < 3; i++)
            bytes[base_prng_range(&prng, 0, size - 1)] = (uint8_t)base_prng_next(&prng);
        if (move_entry_read(base_bytes_of(bytes, size), &read) != TORC_OK)
            continue;
        cr_assert(read.rows.size == 0 ||
                  (read.rows.data >= bytes && read.rows.data + read.rows.size <= bytes + size));
        cr_assert_eq(move_entry_size(&read), size);
    }
}
