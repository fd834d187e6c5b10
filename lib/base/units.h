/*
 * lib/base/units -- writes counts, sizes and durations as people read them. Each function returns its buffer.
 */
#ifndef TORC_LIB_BASE_UNITS_H
#define TORC_LIB_BASE_UNITS_H

#include <stdint.h>

enum { BASE_UNITS_SIZE = 32 };

/* Writes 1234567 as "1,234,567". */
const char *base_format_count(uint64_t count, char buffer[BASE_UNITS_SIZE]);
/* Writes 1572864 as "1.5 MiB". */
const char *base_format_bytes(uint64_t bytes, char buffer[BASE_UNITS_SIZE]);
/* Writes 95000 as "1 min 35 s", and 1500 as "1.5 s". */
const char *base_format_duration(uint64_t ms, char buffer[BASE_UNITS_SIZE]);

#endif /* TORC_LIB_BASE_UNITS_H */
