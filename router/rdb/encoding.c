#include "router/rdb/encoding.h"

#include <liblzf/lzf.h>
#include <limits.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "router/rdb/window.h"

enum {
    INTEGER_TEXT_MAX = 11, /* "-2147483648" */
    COMPRESSED_MIN = 20,   /* Only longer strings are compressed. */
    SAVED_MIN = 4,         /* They are stored compressed only if that saves so many bytes. */
};

/* The first byte of a number. When its two highest bits are set, the others name an encoding. */
enum { NUMBER_6 = 0x00, NUMBER_14 = 0x40, NUMBER_32 = 0x80, NUMBER_64 = 0x81, ENCODED = 0xc0 };
enum { ENCODED_INT8, ENCODED_INT16, ENCODED_INT32, ENCODED_LZF };

/* ---- Reading ---- */

struct base_bytes rdb_bytes_read(struct rdb_input *input, uint64_t size)
{
    if (size > input->rest.size && input->window != NULL)
        rdb_window_fill(input, size);
    return rdb_input_take(input, size);
}

uint64_t rdb_big_endian_read(struct rdb_input *input, size_t size)
{
    struct base_bytes bytes = rdb_bytes_read(input, size);
    uint64_t number = 0;
    for (size_t i = 0; i < bytes.size; i++)
        number = number << 8 | bytes.data[i];
    return number;
}

uint64_t rdb_little_endian_read(struct rdb_input *input, size_t size)
{
    struct base_bytes bytes = rdb_bytes_read(input, size);
    uint64_t number = 0;
    for (size_t i = bytes.size; i > 0; i--)
        number = number << 8 | bytes.data[i - 1];
    return number;
}

int64_t rdb_signed_read(struct rdb_input *input, size_t size)
{
    TORC_ASSERT(size >= 1 && size <= sizeof(int64_t));
    uint64_t sign = UINT64_C(1) << (8 * size - 1);
    return (int64_t)((rdb_little_endian_read(input, size) ^ sign) - sign);
}

/* Where a number belongs, Redis takes the name of an encoding as one. */
static uint64_t number_rest_read(struct rdb_input *input, uint64_t first)
{
    if (first >= ENCODED || first < NUMBER_14)
        return first & 0x3f;
    if (first < NUMBER_32)
        return (first & 0x3f) << 8 | rdb_big_endian_read(input, 1);
    (void)rdb_input_expect(input, first == NUMBER_32 || first == NUMBER_64);
    return rdb_big_endian_read(input, first == NUMBER_32 ? 4 : 8);
}

uint64_t rdb_number_read(struct rdb_input *input)
{
    return number_rest_read(input, rdb_big_endian_read(input, 1));
}

static bool room_take(struct rdb_input *input, uint64_t size)
{
    if (!rdb_input_require(input, size <= input->room && size <= UINT_MAX, RDB_TOO_LARGE))
        return false;
    input->room -= input->window == NULL ? (size_t)size : 0;
    return true;
}

static void compressed_append(struct rdb_input *input, struct base_builder *out)
{
    uint64_t packed_size = rdb_number_read(input), size = rdb_number_read(input);
    struct base_bytes packed = rdb_bytes_read(input, packed_size);
    if (!room_take(input, size) || size == 0)
        return;
    uint8_t *at = base_builder_grow(out, (size_t)size);
    /* liblzf reads a byte before it looks at the size. */
    if (!rdb_input_expect(input, packed.size > 0 && packed.size <= UINT_MAX &&
                                     lzf_decompress(packed.data, (unsigned)packed.size, at,
                                                    (unsigned)size) == size))
        out->size -= (size_t)size;
}

void rdb_string_append(struct rdb_input *input, struct base_builder *out)
{
    uint64_t first = rdb_big_endian_read(input, 1), size = number_rest_read(input, first);
    if (first < ENCODED) {
        struct base_bytes string = rdb_bytes_read(input, size);
        if (room_take(input, size))
            base_builder_append(out, string);
    } else if (size <= ENCODED_INT32) {
        char text[BASE_NUMBER_SIZE_MAX];
        int64_t number = rdb_signed_read(input, (size_t)1 << size);
        if (rdb_input_is_ok(input))
            base_builder_append(out, base_bytes_of(text, base_number_write(number, text)));
    } else if (rdb_input_expect(input, size == ENCODED_LZF)) {
        compressed_append(input, out);
    }
}

struct rdb_string_sizes rdb_string_sizes_read(struct rdb_input *input)
{
    uint64_t first = rdb_big_endian_read(input, 1), size = number_rest_read(input, first);
    if (first < ENCODED)
        return (struct rdb_string_sizes){.size = size, .packed_size = size};
    if (size <= ENCODED_INT32)
        return (struct rdb_string_sizes){.packed_size = UINT64_C(1) << size};
    struct rdb_string_sizes sizes = {.is_compressed = rdb_input_expect(input, size == ENCODED_LZF)};
    sizes.packed_size = rdb_number_read(input);
    sizes.size = rdb_number_read(input);
    return sizes;
}

void rdb_string_skip(struct rdb_input *input)
{
    rdb_bytes_skip(input, rdb_string_sizes_read(input).packed_size);
}

struct base_bytes rdb_string_read(struct rdb_input *input, struct base_builder *memory)
{
    memory->size = 0;
    rdb_string_append(input, memory);
    return base_builder_bytes(memory);
}

/* ---- Writing ---- */

void rdb_byte_write(struct base_builder *out, unsigned byte)
{
    *base_builder_grow(out, 1) = (uint8_t)byte;
}

void rdb_number_write(struct base_builder *out, uint64_t number)
{
    if (number < 1 << 6) {
        rdb_byte_write(out, NUMBER_6 | (unsigned)number);
    } else if (number < 1 << 14) {
        rdb_byte_write(out, NUMBER_14 | (unsigned)(number >> 8));
        rdb_byte_write(out, (unsigned)number & 0xff);
    } else if (number <= UINT32_MAX) {
        rdb_byte_write(out, NUMBER_32);
        base_put_be32(base_builder_grow(out, 4), (uint32_t)number);
    } else {
        rdb_byte_write(out, NUMBER_64);
        base_put_be64(base_builder_grow(out, 8), number);
    }
}

void rdb_string_sizes_write(struct base_builder *out, struct rdb_string_sizes sizes)
{
    if (sizes.is_compressed) {
        rdb_byte_write(out, ENCODED | ENCODED_LZF);
        rdb_number_write(out, sizes.packed_size);
    }
    rdb_number_write(out, sizes.size);
}

/* False: the string is no integer of 32 bits, or is written differently ("007"). */
static bool integer_write(struct base_builder *out, struct base_bytes string)
{
    int64_t number;
    if (string.size > INTEGER_TEXT_MAX || !base_number_read(string, &number) ||
        number < INT32_MIN || number > INT32_MAX)
        return false;
    if (number >= INT8_MIN && number <= INT8_MAX) {
        rdb_byte_write(out, ENCODED | ENCODED_INT8);
        rdb_byte_write(out, (unsigned)number & 0xff);
    } else if (number >= INT16_MIN && number <= INT16_MAX) {
        rdb_byte_write(out, ENCODED | ENCODED_INT16);
        base_put_le16(base_builder_grow(out, 2), (uint16_t)number);
    } else {
        rdb_byte_write(out, ENCODED | ENCODED_INT32);
        base_put_le32(base_builder_grow(out, 4), (uint32_t)number);
    }
    return true;
}

/* deps.bzl makes this second copy of lzf_compress. */
unsigned lzf_compress_with_small_table(const void *in, unsigned size, void *out, unsigned capacity);

static bool compressed_write(struct base_builder *out, struct base_bytes string, bool is_exact)
{
    if (string.size <= COMPRESSED_MIN)
        return false;
    struct base_builder compressed = base_builder_empty(out->allocator);
    size_t capacity = string.size - SAVED_MIN;
    uint8_t *at = base_builder_grow(&compressed, capacity + 1); /* The compressor may pass it. */
    size_t size = (is_exact ? lzf_compress : lzf_compress_with_small_table)(
        string.data, (unsigned)string.size, at, (unsigned)capacity);
    if (size > 0) {
        rdb_string_sizes_write(out,
                               (struct rdb_string_sizes){string.size, size, .is_compressed = true});
        base_builder_append(out, base_bytes_of(at, size));
    }
    base_builder_fini(&compressed);
    return size > 0;
}

uint64_t rdb_string_work(size_t size)
{
    enum { TABLE_WORK = 500, BYTE_WORK = 10 }; /* The compressor first clears its table. */
    return size <= COMPRESSED_MIN ? size : TABLE_WORK + (uint64_t)BYTE_WORK * size;
}

static void string_write(struct base_builder *out, struct base_bytes string, bool is_exact)
{
    TORC_ASSERT(string.size <= UINT_MAX);
    if (integer_write(out, string) || compressed_write(out, string, is_exact))
        return;
    rdb_number_write(out, string.size);
    base_builder_append(out, string);
}

void rdb_string_write(struct base_builder *out, struct base_bytes string)
{
    string_write(out, string, false /* is_exact */);
}

void rdb_string_write_exact(struct base_builder *out, struct base_bytes string)
{
    string_write(out, string, true /* is_exact */);
}
