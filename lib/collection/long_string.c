#include "lib/collection/long_string.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/collection/tree.h"
#include "lib/value/bits.h"

/* The key of a piece or a block is its number, big-endian. The ones of a block are little-endian. */
enum { NUMBER_SIZE = 4 };

struct key {
    uint8_t bytes[NUMBER_SIZE];
};

static struct base_bytes key_of(struct key *key, uint64_t number)
{
    base_put_be32(key->bytes, (uint32_t)number);
    return base_bytes_of(key->bytes, NUMBER_SIZE);
}

/* After a missing page a loop goes on, so that one round fetches all its pages. */
static bool goes_on(const struct collection *string)
{
    return string->trouble == TORC_OK || string->trouble == TORC_IO;
}

/* ---- Pieces ---- */

struct piece {
    struct base_bytes bytes; /* Borrowed. Empty: all bytes are `fill`. */
    uint8_t fill;
};

static struct piece piece_get(struct collection *string, uint64_t number)
{
    struct base_bytes bytes;
    struct key key;
    if (!collection_tree_find(collection_first_tree(string), key_of(&key, number), NULL, &bytes))
        return (struct piece){.fill = 0};
    if (bytes.size == 0 || bytes.size == collection_string_piece_size(string))
        return (struct piece){bytes, 0xff};
    collection_trouble(string, TORC_DAMAGED);
    return (struct piece){.fill = 0};
}

static void piece_put(struct collection *string, uint64_t number, struct base_bytes bytes)
{
    const struct value_range all = {0, 8 * (uint64_t)bytes.size};
    struct key key;
    if (value_bits_find(bytes, all, true /* bit */) < 0) {
        (void)collection_tree_delete(collection_first_tree(string), key_of(&key, number));
        return;
    }
    if (value_bits_find(bytes, all, false /* bit */) < 0)
        bytes.size = 0;
    (void)collection_tree_put(collection_first_tree(string),
                              (struct collection_item){key_of(&key, number), bytes});
}

void collection_string_read(struct collection *string, uint64_t offset, size_t count, uint8_t *to)
{
    uint64_t piece_size = collection_string_piece_size(string);
    uint64_t length = collection_string_length(string);
    size_t inside = (size_t)base_min(count, length - base_min(offset, length));
    if (inside < count)
        memset(to + inside, 0, count - inside);
    if (inside > 0 && !collection_is_long_string(string)) {
        memcpy(to, string->string.data + offset, inside);
        return;
    }
    for (size_t done = 0, size; done < inside; done += size) {
        uint64_t at = (offset + done) % piece_size;
        struct piece piece = piece_get(string, (offset + done) / piece_size);
        size = (size_t)base_min(inside - done, piece_size - at);
        if (piece.bytes.size > 0)
            memcpy(to + done, piece.bytes.data + at, size);
        else
            memset(to + done, piece.fill, size);
        collection_spend(string, size);
    }
}

uint64_t collection_string_skip_zeros(struct collection *string, uint64_t offset)
{
    struct collection_tree pieces = collection_first_tree(string);
    uint64_t piece_size = collection_string_piece_size(string);
    struct collection_item item;
    struct key key;
    if (offset >= collection_string_length(string))
        return UINT64_MAX;
    if (!collection_is_long_string(string))
        return offset;
    uint64_t rank = collection_tree_rank(pieces, key_of(&key, offset / piece_size));
    if (!collection_tree_get(pieces, rank, &item))
        return UINT64_MAX;
    if (item.key.size != NUMBER_SIZE) {
        collection_trouble(string, TORC_DAMAGED);
        return UINT64_MAX;
    }
    uint64_t start = base_get_be32(item.key.data) * piece_size;
    return start > offset ? start : offset;
}

/* ---- Blocks ---- */

static uint64_t block_bits(const struct collection *string)
{
    return 8 * COLLECTION_BLOCK_PIECES * collection_string_piece_size(string);
}

static uint64_t ones_read(struct collection *string, struct base_bytes value)
{
    if (value.size == NUMBER_SIZE && base_get_le32(value.data) <= block_bits(string))
        return base_get_le32(value.data);
    collection_trouble(string, TORC_DAMAGED);
    return 0;
}

static uint64_t block_ones(struct collection *string, uint64_t block)
{
    struct base_bytes value;
    struct key key;
    return collection_tree_find(collection_second_tree(string), key_of(&key, block), NULL, &value)
               ? ones_read(string, value)
               : 0;
}

static void block_add(struct collection *string, uint64_t block, int64_t more)
{
    uint8_t value[NUMBER_SIZE];
    struct key key;
    if (more == 0)
        return;
    uint64_t ones = block_ones(string, block) + (uint64_t)more;
    if (string->trouble != TORC_OK) /* `more` may be wrong then. */
        return;
    base_put_le32(value, (uint32_t)ones);
    if (ones > block_bits(string))
        collection_trouble(string, TORC_DAMAGED);
    else if (ones == 0)
        (void)collection_tree_delete(collection_second_tree(string), key_of(&key, block));
    else
        (void)collection_tree_put(
            collection_second_tree(string),
            (struct collection_item){key_of(&key, block), base_bytes_of(value, sizeof(value))});
}

/* Asks for the counts of the blocks [first, end), and returns their ranks. */
static struct value_range blocks_want(struct collection *string, uint64_t first, uint64_t end)
{
    struct collection_tree blocks = collection_second_tree(string);
    struct key key;
    uint64_t rank = collection_tree_rank(blocks, key_of(&key, first));
    uint64_t end_rank = collection_tree_rank(blocks, key_of(&key, end));
    struct value_range ranks = {rank, end_rank - base_min(rank, end_rank)};
    (void)collection_tree_want(blocks, ranks.first, ranks.count);
    return ranks;
}

/* ---- Writing ---- */

/* Writes into one piece, and returns how many ones it has gained. `room` has the size of a piece. */
static int64_t piece_write(struct collection *string, uint64_t offset, struct base_bytes bytes,
                           uint8_t *room)
{
    size_t size = (size_t)collection_string_piece_size(string), at = (size_t)(offset % size);
    const struct value_range bits = {0, 8 * (uint64_t)bytes.size};
    collection_string_read(string, offset - at, size, room);
    if (memcmp(room + at, bytes.data, bytes.size) == 0)
        return 0;
    uint64_t before = value_bits_count(base_bytes_of(room + at, bytes.size), bits);
    memcpy(room + at, bytes.data, bytes.size);
    if (string->trouble == TORC_OK)
        piece_put(string, offset / size, base_bytes_of(room, size));
    collection_spend(string, 2 * bytes.size);
    return (int64_t)value_bits_count(bytes, bits) - (int64_t)before;
}

static void pieces_write(struct collection *string, uint64_t offset, struct base_bytes bytes)
{
    size_t piece_size = (size_t)collection_string_piece_size(string);
    uint64_t block_size = block_bits(string) / 8;
    uint8_t *room = base_alloc(string->config.allocator, piece_size);
    int64_t gained = 0;
    for (size_t done = 0, size; done < bytes.size && goes_on(string); done += size) {
        uint64_t at = offset + done;
        size = (size_t)base_min(bytes.size - done, piece_size - at % piece_size);
        gained += piece_write(string, at, base_bytes_of(bytes.data + done, size), room);
        if (((at + size) % block_size == 0 && !TORC_MUTANT(LONG_STRING_ONE_BLOCK)) ||
            done + size == bytes.size) {
            block_add(string, at / block_size, gained);
            gained = 0;
        }
    }
    base_free(string->config.allocator, room, piece_size);
}

void collection_string_extend(struct collection *string, uint64_t length)
{
    TORC_ASSERT(length <= COLLECTION_STRING_LENGTH_MAX);
    if (!collection_is_long_string(string)) {
        const struct base_bytes old = string->string;
        collection_start(string, BASE_TYPE_LONG_STRING);
        string->head.length = old.size;
        pieces_write(string, 0 /* offset */, old);
    }
    if (length > string->head.length)
        string->head.length = length;
    if (string->change == COLLECTION_UNCHANGED)
        string->change = COLLECTION_PATCHED;
}

void collection_string_write(struct collection *string, uint64_t offset, struct base_bytes bytes)
{
    collection_string_extend(string, offset + bytes.size);
    pieces_write(string, offset, bytes);
}

void collection_string_want(struct collection *string, uint64_t offset, uint64_t count)
{
    uint64_t piece_size = collection_string_piece_size(string);
    if (count == 0 || offset >= COLLECTION_STRING_LENGTH_MAX)
        return;
    uint64_t first = offset / piece_size;
    uint64_t last =
        (offset + base_min(count, COLLECTION_STRING_LENGTH_MAX - offset) - 1) / piece_size;
    for (uint64_t number = first; number <= last && goes_on(string); number++) {
        (void)piece_get(string, number);
        if (number == first || number % COLLECTION_BLOCK_PIECES == 0)
            (void)block_ones(string, number / COLLECTION_BLOCK_PIECES);
    }
}

/* ---- Bits ---- */

/* Gets the piece that has the bit `at`, and those of its bits that lie in [at, end). */
static struct piece piece_with(struct collection *string, uint64_t at, uint64_t end,
                               struct value_range *ret_bits)
{
    uint64_t piece_bits = 8 * collection_string_piece_size(string);
    *ret_bits =
        (struct value_range){at % piece_bits, base_min(end - at, piece_bits - at % piece_bits)};
    collection_spend(string, ret_bits->count / 8);
    return piece_get(string, at / piece_bits);
}

static uint64_t pieces_count(struct collection *string, uint64_t first, uint64_t end)
{
    uint64_t ones = 0;
    struct value_range bits;
    for (uint64_t at = first; at < end && goes_on(string); at += bits.count) {
        struct piece piece = piece_with(string, at, end, &bits);
        ones += piece.bytes.size > 0 ? value_bits_count(piece.bytes, bits)
                : piece.fill != 0    ? bits.count
                                     : 0;
    }
    return ones;
}

uint64_t collection_string_count(struct collection *string, struct value_range bits)
{
    uint64_t size = block_bits(string), end = bits.first + bits.count;
    uint64_t first_block = (bits.first + size - 1) / size;
    /* Only zeros follow the string, so a range that ends with it has the rest of the last block. */
    uint64_t end_block = (end == 8 * string->head.length ? end + size - 1 : end) / size;
    if (first_block >= end_block)
        return pieces_count(string, bits.first, end);
    uint64_t ones = pieces_count(string, bits.first, first_block * size);
    ones += pieces_count(string, end_block * size, end);
    struct value_range ranks = blocks_want(string, first_block, end_block);
    struct collection_item item;
    for (uint64_t i = 0; i < ranks.count && collection_tree_get(collection_second_tree(string),
                                                                ranks.first + i, &item);
         i++)
        ones += ones_read(string, item.value);
    return ones;
}

static int64_t pieces_find(struct collection *string, uint64_t first, uint64_t end, bool bit)
{
    struct value_range bits;
    for (uint64_t at = first; at < end && goes_on(string); at += bits.count) {
        struct piece piece = piece_with(string, at, end, &bits);
        int64_t found = piece.bytes.size > 0       ? value_bits_find(piece.bytes, bits, bit)
                        : (piece.fill != 0) == bit ? (int64_t)bits.first
                                                   : -1;
        /* A missing piece looks like zeros, but the search may have to go beyond it. */
        if (found >= 0 && string->trouble == TORC_OK)
            return (int64_t)(at - bits.first) + found;
    }
    return -1;
}

/* It stops in the first block that lacks a page. Otherwise it would ask for the whole string. */
int64_t collection_string_find(struct collection *string, struct value_range bits, bool bit)
{
    uint64_t size = block_bits(string), end = bits.first + bits.count;
    int64_t found = -1;
    if (bits.count > size)
        (void)blocks_want(string, bits.first / size, (end + size - 1) / size);
    for (uint64_t at = bits.first, next; at < end && found < 0 && string->trouble == TORC_OK;
         at = next) {
        next = base_min(end, at - at % size + size);
        if (block_ones(string, at / size) != (bit ? 0 : size))
            found = pieces_find(string, at, next, bit);
    }
    return found;
}
