#include "router/rdb/packed.h"

#include "lib/base/assert.h"

enum {
    END = 0xff,
    COUNT_UNKNOWN = UINT16_MAX,
    LISTPACK_HEADER_SIZE = 6,
    ZIPLIST_LONG_SIZE = 0xfe, /* The size of the previous item follows in four bytes. */
};

/* The lowest first byte of each kind of item. The free bits are the highest ones of a size or an integer. */
enum {
    LISTPACK_STRING_6 = 0x80,
    LISTPACK_INTEGER_13 = 0xc0,
    LISTPACK_STRING_12 = 0xe0,
    LISTPACK_STRING_32 = 0xf0,
    LISTPACK_INTEGER_16 = 0xf1, /* Then 24 and 32 bits. */
    LISTPACK_INTEGER_64 = 0xf4,
};
enum {
    ZIPLIST_STRING_14 = 0x40,
    ZIPLIST_STRING_32 = 0x80,
    ZIPLIST_INTEGER_16 = 0xc0,
    ZIPLIST_INTEGER_32 = 0xd0,
    ZIPLIST_INTEGER_64 = 0xe0,
    ZIPLIST_INTEGER_24 = 0xf0,
    ZIPLIST_ZERO = 0xf1, /* Up to 12. */
    ZIPLIST_INTEGER_8 = 0xfe,
};

static struct rdb_item integer_item(int64_t integer)
{
    return (struct rdb_item){.is_integer = true, .integer = integer};
}

static struct rdb_item string_item(struct rdb_input *input, uint64_t size)
{
    return (struct rdb_item){.string = rdb_bytes_read(input, size)};
}

struct base_bytes rdb_item_text(struct rdb_item *item)
{
    if (!item->is_integer)
        return item->string;
    return base_bytes_of(item->digits, base_number_write(item->integer, item->digits));
}

/* ---- Items ---- */

static struct rdb_item intset_item(struct rdb_packed *packed)
{
    int64_t integer = rdb_signed_read(&packed->input, (size_t)packed->width);
    (void)rdb_input_expect(&packed->input, packed->count == 0 || integer > packed->last_integer);
    packed->last_integer = integer;
    return integer_item(integer);
}

static struct rdb_item ziplist_item(struct rdb_packed *packed)
{
    struct rdb_input *input = &packed->input;
    uint64_t previous = rdb_big_endian_read(input, 1);
    if (previous == ZIPLIST_LONG_SIZE)
        previous = rdb_little_endian_read(input, 4);
    (void)rdb_input_expect(input, previous == packed->last_size);
    uint64_t first = rdb_big_endian_read(input, 1);
    if (first < ZIPLIST_STRING_14)
        return string_item(input, first);
    if (first < ZIPLIST_STRING_32)
        return string_item(input, (first & 0x3f) << 8 | rdb_big_endian_read(input, 1));
    if (first < ZIPLIST_INTEGER_16)
        return string_item(input, rdb_big_endian_read(input, 4));
    if (first >= ZIPLIST_ZERO && first < ZIPLIST_INTEGER_8)
        return integer_item((int64_t)first - ZIPLIST_ZERO);
    size_t size = first == ZIPLIST_INTEGER_8    ? 1
                  : first == ZIPLIST_INTEGER_16 ? 2
                  : first == ZIPLIST_INTEGER_24 ? 3
                  : first == ZIPLIST_INTEGER_32 ? 4
                                                : 8;
    (void)rdb_input_expect(input, size < 8 || first == ZIPLIST_INTEGER_64);
    return integer_item(rdb_signed_read(input, size));
}

static struct rdb_item listpack_value(struct rdb_input *input)
{
    uint64_t first = rdb_big_endian_read(input, 1);
    if (first < LISTPACK_STRING_6)
        return integer_item((int64_t)first);
    if (first < LISTPACK_INTEGER_13)
        return string_item(input, first & 0x3f);
    if (first < LISTPACK_STRING_12) {
        uint64_t bits = (first & 0x1f) << 8 | rdb_big_endian_read(input, 1);
        return integer_item((int64_t)(bits ^ 0x1000) - 0x1000);
    }
    if (first < LISTPACK_STRING_32)
        return string_item(input, (first & 0x0f) << 8 | rdb_big_endian_read(input, 1));
    if (first == LISTPACK_STRING_32)
        return string_item(input, rdb_little_endian_read(input, 4));
    (void)rdb_input_expect(input, first <= LISTPACK_INTEGER_64);
    return integer_item(rdb_signed_read(
        input, first < LISTPACK_INTEGER_64 ? (size_t)first - LISTPACK_INTEGER_16 + 2 : 8));
}

/* The size at the end of an item has 7 bits a byte, the highest first. All bytes but the first have their
 * top bit set. From two bytes on, Redis 7.0 takes one more for a size whose bits are all set. */
static size_t trailer_write(uint8_t at[static 10], size_t size, struct rdb_dialect *dialect)
{
    size_t count = 1;
    while (count < 9 && size >> 7 * count != 0)
        count++;
    if (count > 1 && (size + 1) >> 7 * count != 0) {
        count += dialect == NULL || !dialect->is_newer;
        if (dialect != NULL)
            dialect->has_mattered = true;
    }
    for (size_t i = 0; i < count; i++)
        at[i] = (uint8_t)((size >> 7 * (count - 1 - i) & 0x7f) | (i > 0 ? 0x80 : 0));
    return count;
}

static struct rdb_item listpack_item(struct rdb_packed *packed)
{
    struct rdb_input *input = &packed->input;
    size_t before = input->rest.size;
    struct rdb_item item = listpack_value(input);
    uint64_t size = before - input->rest.size, stated = rdb_big_endian_read(input, 1);
    while (stated < size && rdb_input_is_ok(input)) {
        uint64_t byte = rdb_big_endian_read(input, 1);
        (void)rdb_input_expect(input, byte >= 0x80);
        stated = stated << 7 | (byte & 0x7f);
    }
    (void)rdb_input_expect(input, stated == size);
    return item;
}

/* ---- Walking ---- */

struct rdb_packed rdb_packed_open(enum rdb_container container, struct base_bytes bytes)
{
    struct rdb_packed packed = {.input.rest = bytes, .container = container, .size = bytes.size};
    struct rdb_input *input = &packed.input;
    if (container == RDB_INTSET) {
        packed.width = rdb_little_endian_read(input, 4);
        packed.stated_count = rdb_little_endian_read(input, 4);
        (void)rdb_input_expect(input,
                               (packed.width == 2 || packed.width == 4 || packed.width == 8) &&
                                   packed.width * packed.stated_count == input->rest.size);
        return packed;
    }
    (void)rdb_input_expect(input, rdb_little_endian_read(input, 4) == bytes.size);
    if (container == RDB_ZIPLIST)
        packed.stated_last = rdb_little_endian_read(input, 4);
    packed.stated_count = rdb_little_endian_read(input, 2);
    return packed;
}

/* At the end, checks what the header has said of the items. */
static bool is_at_end(struct rdb_packed *packed)
{
    struct rdb_input *input = &packed->input;
    if (packed->container == RDB_INTSET)
        return input->rest.size == 0;
    if (input->rest.size == 0 || input->rest.data[0] != END)
        return false;
    (void)rdb_input_expect(input, input->rest.size == 1);
    (void)rdb_input_expect(input, packed->stated_count == packed->count ||
                                      packed->stated_count == COUNT_UNKNOWN);
    (void)rdb_input_expect(input, packed->container != RDB_ZIPLIST ||
                                      packed->stated_last == packed->size - 1 - packed->last_size);
    return true;
}

bool rdb_packed_next(struct rdb_packed *packed, struct rdb_item *ret_item)
{
    size_t before = packed->input.rest.size;
    if (!rdb_input_is_ok(&packed->input) || is_at_end(packed))
        return false;
    struct rdb_item item = packed->container == RDB_INTSET    ? intset_item(packed)
                           : packed->container == RDB_ZIPLIST ? ziplist_item(packed)
                                                              : listpack_item(packed);
    if (!rdb_input_is_ok(&packed->input))
        return false;
    packed->count++;
    packed->last_size = before - packed->input.rest.size;
    *ret_item = item;
    return true;
}

struct rdb_item rdb_packed_take(struct rdb_packed *packed)
{
    struct rdb_item item = {.is_integer = false};
    (void)rdb_input_expect(&packed->input, rdb_packed_next(packed, &item));
    return item;
}

int64_t rdb_packed_take_integer(struct rdb_packed *packed)
{
    struct rdb_item item = rdb_packed_take(packed);
    (void)rdb_input_expect(&packed->input, item.is_integer);
    return item.integer;
}

/* ---- Writing a listpack ---- */

void rdb_listpack_begin(struct rdb_listpack *listpack)
{
    (void)base_builder_resize(&listpack->bytes, LISTPACK_HEADER_SIZE);
    listpack->count = 0;
}

static void item_add(struct rdb_listpack *listpack, struct base_bytes head, struct base_bytes rest)
{
    uint8_t trailer[10];
    base_builder_append(&listpack->bytes, head);
    base_builder_append(&listpack->bytes, rest);
    base_builder_append(
        &listpack->bytes,
        base_bytes_of(trailer, trailer_write(trailer, head.size + rest.size, listpack->dialect)));
    listpack->count++;
}

void rdb_listpack_add(struct rdb_listpack *listpack, struct base_bytes string)
{
    uint8_t head[5] = {LISTPACK_STRING_32};
    size_t size = string.size < 1 << 6 ? 1 : string.size < 1 << 12 ? 2 : sizeof(head);
    TORC_ASSERT(string.size <= UINT32_MAX);
    base_put_le32(head + 1, (uint32_t)string.size);
    if (size == 1)
        head[0] = (uint8_t)(LISTPACK_STRING_6 | string.size);
    else if (size == 2)
        head[0] = (uint8_t)(LISTPACK_STRING_12 | string.size >> 8);
    item_add(listpack, base_bytes_of(head, size), string);
}

void rdb_listpack_add_integer(struct rdb_listpack *listpack, int64_t integer)
{
    uint8_t head[9] = {LISTPACK_INTEGER_64};
    size_t size = sizeof(head);
    base_put_le64(head + 1, (uint64_t)integer);
    if (integer >= 0 && integer < LISTPACK_STRING_6) {
        head[0] = (uint8_t)integer;
        size = 1;
    } else if (integer >= INT16_MIN && integer <= INT16_MAX) {
        head[0] = LISTPACK_INTEGER_16;
        size = 3;
    }
    item_add(listpack, base_bytes_of(head, size), base_bytes_of(NULL, 0));
}

struct base_bytes rdb_listpack_end(struct rdb_listpack *listpack)
{
    rdb_byte_write(&listpack->bytes, END);
    TORC_ASSERT(listpack->bytes.size <= UINT32_MAX);
    base_put_le32(listpack->bytes.data, (uint32_t)listpack->bytes.size);
    base_put_le16(listpack->bytes.data + 4,
                  listpack->count < COUNT_UNKNOWN ? (uint16_t)listpack->count : COUNT_UNKNOWN);
    return base_builder_bytes(&listpack->bytes);
}
