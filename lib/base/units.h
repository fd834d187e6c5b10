/*
 * lib/base/units -- reads the durations, sizes and rates of all options and settings, and writes amounts for
 * people. Each function that writes returns its buffer.
 */
#ifndef TORC_LIB_BASE_UNITS_H
#define TORC_LIB_BASE_UNITS_H

#include <stdint.h>

enum { BASE_UNITS_SIZE = 32 };

#define BASE_SECOND_MS UINT64_C(1000)
#define BASE_MINUTE_MS (60 * BASE_SECOND_MS)
#define BASE_HOUR_MS   (60 * BASE_MINUTE_MS)
#define BASE_DAY_MS    (24 * BASE_HOUR_MS)

/* The usual units, for messages. */
#define BASE_DURATION_UNITS "ms, s, m, h, d, w"
#define BASE_SIZE_UNITS     "B, KiB, MiB, GiB, TiB, kB, MB, GB, TB"

enum base_quantity {
    BASE_MILLISECONDS,     /* 500ms, 1.5h, 1d12h, 10 minutes */
    BASE_MICROSECONDS,     /* The same, and 250us. */
    BASE_BYTES,            /* 64MiB, 1.5 GiB, 20MB (which is 20,000,000) */
    BASE_BYTES_PER_SECOND, /* The same, and 20MiB/s. */
    BASE_COUNT_PER_SECOND, /* 1000/s */
};

struct base_units_form {
    enum base_quantity quantity;
    uint64_t bare;       /* The value of "1" without a unit, below 2^40. 0: a unit is required. */
    bool refuses_months; /* Refuses "6M", which otherwise means six minutes. */
};

/*
 * Reads an amount. The case of a unit does not matter. A duration must be exact. A size is rounded down to whole
 * bytes, but never to 0. Returns NULL, or what is wrong, such as "lacks a unit" (static memory).
 */
const char *base_units_read(struct base_units_form form, const char *text, uint64_t *ret_value);
/* Does the same at the beginning of a longer text. On success, moves *at behind the amount and its spaces. */
const char *base_units_take(struct base_units_form form, const char **at, uint64_t *ret_value);

/* These write an exact amount, such as "1536MiB" or "48h". The cluster stores such texts, so they have only
 * whole numbers and the units that every release reads. */
const char *base_spell_size(uint64_t bytes, char buffer[BASE_UNITS_SIZE]);
const char *base_spell_duration(uint64_t ms, char buffer[BASE_UNITS_SIZE]);

/* Writes 1234567 as "1,234,567". */
const char *base_format_count(uint64_t count, char buffer[BASE_UNITS_SIZE]);
/* Writes 1572864 as "1.5 MiB". */
const char *base_format_bytes(uint64_t bytes, char buffer[BASE_UNITS_SIZE]);
/* Writes 95000 as "1 min 35 s", and 1500 as "1.5 s". */
const char *base_format_duration(uint64_t ms, char buffer[BASE_UNITS_SIZE]);

#endif /* TORC_LIB_BASE_UNITS_H */
