/*
 * lib/base/number -- decimal integers as Redis reads and writes them.
 */
#ifndef TORC_LIB_BASE_NUMBER_H
#define TORC_LIB_BASE_NUMBER_H

#include <stdint.h>

#include "lib/base/bytes.h"

enum { BASE_NUMBER_SIZE_MAX = 20 }; /* "-9223372036854775808" */

/* Reads an optional minus and digits without leading zeros, in the range of int64_t, with nothing
 * before or behind them. False: the text is anything else. */
bool base_number_read(struct base_bytes text, int64_t *ret_number);
/* Reads a number from 0 to 2^64 - 1 without a sign. Leading zeros are allowed. For cursors. */
bool base_number_read_unsigned(struct base_bytes text, uint64_t *ret_number);
/* Writes at most BASE_NUMBER_SIZE_MAX bytes, and returns how many. Writes no NUL. */
size_t base_number_write(int64_t number, char *at);

#endif /* TORC_LIB_BASE_NUMBER_H */
