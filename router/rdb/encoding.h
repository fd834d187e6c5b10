/*
 * router/rdb/encoding -- the numbers and strings of which all values in Redis's RDB format consist.
 *
 *     a number   6 or 14 bits behind a tag of 2 bits, or a tag byte and 32 or 64 bits; big-endian
 *     a string   a number and so many bytes; or an integer of 8, 16 or 32 bits; or LZF with both sizes
 *
 * The input comes from outside, so no size in it is trusted. The first failure is noted in the input, and
 * all later reads return zeros. So a loop over a count from the input must test rdb_input_is_ok.
 */
#ifndef TORC_ROUTER_RDB_ENCODING_H
#define TORC_ROUTER_RDB_ENCODING_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"

enum rdb_status {
    RDB_OK,
    RDB_MALFORMED,
    RDB_TOO_LARGE,
};

struct rdb_window;

struct rdb_input {
    struct base_bytes rest;
    /* The bytes that all further strings may have together, once they are expanded. Integers do not count.
     * With a window, each string may have so many. */
    size_t room;
    enum rdb_status status;
    struct rdb_window *window; /* Gets more bytes (window.h). NULL: `rest` has all. */
};

static inline bool rdb_input_is_ok(const struct rdb_input *input)
{
    return input->status == RDB_OK;
}

/* Notes the failure unless `holds`. Returns whether the input is still without any failure. */
static inline bool rdb_input_require(struct rdb_input *input, bool holds, enum rdb_status failure)
{
    if (!holds && input->status == RDB_OK)
        input->status = failure;
    return input->status == RDB_OK;
}

static inline bool rdb_input_expect(struct rdb_input *input, bool holds)
{
    return rdb_input_require(input, holds, RDB_MALFORMED);
}

/* These numbers stand before the bytes of a string. */
struct rdb_string_sizes {
    uint64_t size, packed_size;
    bool is_compressed; /* If not, `size` bytes follow. */
};

/* ---- Reading ---- */

/* The bytes are borrowed from the input; with a window only until the next read. */
struct base_bytes rdb_bytes_read(struct rdb_input *input, uint64_t size);

/* An integer has the size 0. */
struct rdb_string_sizes rdb_string_sizes_read(struct rdb_input *input);

/* Takes no memory, and no room. */
void rdb_string_skip(struct rdb_input *input);

/* Each reads an integer of `size` bytes, up to 8. Signed integers are little-endian. */
uint64_t rdb_big_endian_read(struct rdb_input *input, size_t size);
uint64_t rdb_little_endian_read(struct rdb_input *input, size_t size);
int64_t rdb_signed_read(struct rdb_input *input, size_t size);

uint64_t rdb_number_read(struct rdb_input *input);

/* Appends the string to `out`, or nothing after a failure. */
void rdb_string_append(struct rdb_input *input, struct base_builder *out);

/* Replaces the bytes of `memory` by the string, and returns them. */
struct base_bytes rdb_string_read(struct rdb_input *input, struct base_builder *memory);

/* ---- Writing ---- */

void rdb_byte_write(struct base_builder *out, unsigned byte);
void rdb_number_write(struct base_builder *out, uint64_t number);

void rdb_string_sizes_write(struct base_builder *out, struct rdb_string_sizes sizes);

/* The string has less than 4 GiB. */
void rdb_string_write(struct base_builder *out, struct base_bytes string);
/* Writes exactly the bytes that Redis 7.0 does, for payloads that programs may compare. It is slower. */
void rdb_string_write_exact(struct base_builder *out, struct base_bytes string);

/* The work of rdb_string_write, in the units of lib/collection/pace.h. */
uint64_t rdb_string_work(size_t size);

#endif /* TORC_ROUTER_RDB_ENCODING_H */
