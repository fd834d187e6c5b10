#include "shard/store/driver/table.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <lz4.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/search.h"

enum {
    /* The footer: kind of checksum, places of metaindex and index, zeroes, version, magic. */
    FOOTER_VERSION_AT = 41,
    FOOTER_MAGIC_AT = 45,
    FORMAT_VERSION = 5,
    CHECKSUM_XXH3 = 4,
    TRAILER_SIZE = 5, /* Ends each block: kind of compression, checksum. */
    COMPRESSION_NONE = 0,
    COMPRESSION_LZ4 = 4,
    KEY_SUFFIX_SIZE = 8, /* Ends each key in a data block: kind of row, sequence number. */
    KIND_VALUE = 1,
    ALIGNMENT = 4096, /* Direct reads need it. */
    DISK_READ_SIZE = 256 << 10,
    BLOCK_SIZE_MAX = 1 << 30,
};

#define TABLE_MAGIC   UINT64_C(0x88e241b785f4cff7)
#define TRAILER_PRIME UINT32_C(0x6b9083d9) /* Mixes the kind of compression into the checksum. */

struct store_table {
    int fd;
    bool from_disk;
    uint64_t size, data_size;
    struct store_table_block metaindex, index, properties;
    struct store_table_block *blocks;
    size_t block_count, blocks_capacity;
    uint8_t *window; /* The bytes that were read last. */
    uint64_t window_at;
    size_t window_size, window_capacity;
    uint8_t *plain, *key; /* A decompressed block, and the key of the present entry. */
    size_t plain_capacity, key_size, key_capacity;
    struct store_table_block loaded; /* The block that `entries` belongs to. */
    struct base_bytes entries;
};

void store_table_path(const char *directory, uint64_t number, char ret_path[PATH_MAX])
{
    snprintf(ret_path, PATH_MAX, "%s/%06" PRIu64 ".sst", directory, number);
}

uint64_t store_table_number(const char *name)
{
    char *end;
    uint64_t number = strtoull(name + (name[0] == '/'), &end, 10);
    return strcmp(end, ".sst") == 0 ? number : 0;
}

/* ---- Bytes. Each take_* removes what it has read from *rest. ---- */

static bool take_bytes(struct base_bytes *rest, uint64_t size, struct base_bytes *ret_bytes)
{
    if (size > rest->size)
        return false;
    *ret_bytes = base_bytes_of(rest->data, size);
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

static bool take_varint(struct base_bytes *rest, uint64_t *ret_number)
{
    uint64_t number = 0;
    struct base_bytes byte;
    for (unsigned shift = 0; shift < 64 && take_bytes(rest, 1, &byte); shift += 7) {
        number |= (uint64_t)(byte.data[0] & 0x7f) << shift;
        if (byte.data[0] < 0x80) {
            *ret_number = number;
            return true;
        }
    }
    return false;
}

/* False also if the block would not end before the footer. */
static bool take_place(const struct store_table *table, struct base_bytes *rest,
                       struct store_table_block *ret_block)
{
    uint64_t offset, size, end = table->size - STORE_TABLE_FOOTER_SIZE;
    if (!take_varint(rest, &offset) || !take_varint(rest, &size) || offset > end ||
        size > BLOCK_SIZE_MAX || size + TRAILER_SIZE > end - offset)
        return false;
    *ret_block = (struct store_table_block){offset, size + TRAILER_SIZE};
    return true;
}

/* An entry shares a prefix with the key before it. The whole key goes into table->key. */
static bool take_entry(struct store_table *table, struct base_bytes *rest,
                       struct base_bytes *ret_value)
{
    uint64_t shared_size, own_size, value_size;
    struct base_bytes own;
    if (!take_varint(rest, &shared_size) || !take_varint(rest, &own_size) ||
        !take_varint(rest, &value_size) || shared_size > table->key_size ||
        !take_bytes(rest, own_size, &own) || !take_bytes(rest, value_size, ret_value))
        return false;
    table->key_size = shared_size + own_size;
    table->key = base_array_reserve(base_allocator_system(), table->key, &table->key_capacity,
                                    table->key_size + 1, 1);
    memcpy(table->key + shared_size, own.data, own.size);
    return true;
}

static bool key_is(const struct store_table *table, const char *text)
{
    return base_bytes_equal(base_bytes_of(table->key, table->key_size), base_bytes_text(text));
}

/* A block ends with the offsets of some of its entries, and with their number. */
static bool entries_of(struct base_bytes block, struct base_bytes *ret_entries)
{
    if (block.size < sizeof(uint32_t))
        return false;
    uint64_t words = (uint64_t)base_get_le32(block.data + block.size - sizeof(uint32_t)) + 1;
    return words * sizeof(uint32_t) <= block.size &&
           take_bytes(&block, block.size - words * sizeof(uint32_t), ret_entries);
}

/* ---- Blocks ---- */

static enum torc_status status_of_errno(void)
{
    /* File systems report their own damaged structures with the last two. */
    return errno == EIO || errno == EBADMSG || errno == EUCLEAN ? TORC_DAMAGED
           : errno == ENOENT                                    ? TORC_NOT_FOUND
                                                                : TORC_IO;
}

static enum torc_status fill_window(struct store_table *table, struct store_table_block block)
{
    uint64_t at = block.offset - block.offset % ALIGNMENT;
    size_t needed = block.offset + block.size - at;
    size_t size = table->from_disk && needed < DISK_READ_SIZE ? DISK_READ_SIZE : needed;
    size += (ALIGNMENT - size % ALIGNMENT) % ALIGNMENT;
    if (size > table->window_capacity) {
        free(table->window);
        table->window = aligned_alloc(ALIGNMENT, size);
        TORC_ASSERT(table->window != NULL);
        table->window_capacity = size;
    }
    table->window_at = at;
    table->window_size = table->loaded.size = 0;
    while (table->window_size < needed) {
        size_t have = table->window_size;
        ssize_t part = pread(table->fd, table->window + have, size - have, (off_t)(at + have));
        int flags = part < 0 && errno == EINVAL ? fcntl(table->fd, F_GETFL) : 0;
        if ((flags & O_DIRECT) != 0 && fcntl(table->fd, F_SETFL, flags & ~O_DIRECT) == 0)
            continue; /* The disk has larger blocks than ALIGNMENT. */
        if (part <= 0)
            return part == 0 ? TORC_DAMAGED : status_of_errno();
        table->window_size += (size_t)part;
    }
    return TORC_OK;
}

/* *ret_bytes is valid until the next read. */
static enum torc_status read_bytes(struct store_table *table, struct store_table_block block,
                                   uint8_t **ret_bytes)
{
    enum torc_status status = TORC_OK;
    if (block.offset < table->window_at ||
        block.offset + block.size > table->window_at + table->window_size)
        status = fill_window(table, block);
    if (status == TORC_OK)
        *ret_bytes = table->window + (block.offset - table->window_at);
    return status;
}

static bool checksum_holds(const uint8_t *bytes, size_t size)
{
    const uint8_t *trailer = bytes + size - TRAILER_SIZE;
    uint32_t hash = (uint32_t)base_hash(base_bytes_of(bytes, size - TRAILER_SIZE));
    return (hash ^ trailer[0] * TRAILER_PRIME) == base_get_le32(trailer + 1);
}

/* When RocksDB ingests a file, it writes a sequence number into the properties and leaves their
 * checksum as it was. Restores the zeroes that the checksum covers. */
static void clear_ingested_number(struct store_table *table, uint8_t *bytes, size_t size)
{
    struct base_bytes rest, value;
    table->key_size = 0;
    if (!entries_of(base_bytes_of(bytes, size - TRAILER_SIZE), &rest))
        return;
    while (take_entry(table, &rest, &value)) {
        if (key_is(table, "rocksdb.external_sst_file.global_seqno"))
            memset(bytes + (value.data - bytes), 0, value.size);
    }
}

static enum torc_status read_verified(struct store_table *table, struct store_table_block block,
                                      uint8_t **ret_bytes)
{
    enum torc_status status = read_bytes(table, block, ret_bytes);
    if (status != TORC_OK)
        return status;
    if (table->properties.size > 0 && block.offset == table->properties.offset)
        clear_ingested_number(table, *ret_bytes, block.size);
    return checksum_holds(*ret_bytes, block.size) ? TORC_OK : TORC_DAMAGED;
}

static bool decompress(struct store_table *table, struct base_bytes *bytes)
{
    uint64_t size;
    if (!take_varint(bytes, &size) || size == 0 || size > BLOCK_SIZE_MAX)
        return false;
    table->plain =
        base_array_reserve(base_allocator_system(), table->plain, &table->plain_capacity, size, 1);
    int made = LZ4_decompress_safe((const char *)bytes->data, (char *)table->plain,
                                   (int)bytes->size, (int)size);
    *bytes = base_bytes_of(table->plain, size);
    return made == (int)size;
}

/* Sets table->entries to those of the block. */
static enum torc_status load(struct store_table *table, struct store_table_block block)
{
    uint8_t *bytes;
    table->key_size = 0;
    if (table->loaded.size > 0 && table->loaded.offset == block.offset)
        return TORC_OK;
    table->loaded.size = 0;
    enum torc_status status = read_verified(table, block, &bytes);
    if (status != TORC_OK)
        return status;
    struct base_bytes contents = base_bytes_of(bytes, block.size - TRAILER_SIZE);
    uint8_t compression = bytes[contents.size];
    bool is_plain = compression == COMPRESSION_NONE ||
                    (compression == COMPRESSION_LZ4 && decompress(table, &contents));
    if (!is_plain || !entries_of(contents, &table->entries))
        return TORC_NEWER;
    table->loaded = block;
    return TORC_OK;
}

/* ---- The list of blocks ---- */

static void add_block(struct store_table *table, struct store_table_block block)
{
    table->blocks =
        base_array_reserve(base_allocator_system(), table->blocks, &table->blocks_capacity,
                           table->block_count + 1, sizeof(*table->blocks));
    table->blocks[table->block_count++] = block;
}

/* Sets *ret_has_magic in any case. */
static enum torc_status read_footer(struct store_table *table, bool *ret_has_magic)
{
    uint8_t *footer;
    *ret_has_magic = false;
    if (table->size < STORE_TABLE_FOOTER_SIZE)
        return TORC_DAMAGED;
    uint64_t at = table->size - STORE_TABLE_FOOTER_SIZE;
    enum torc_status status =
        read_bytes(table, (struct store_table_block){at, STORE_TABLE_FOOTER_SIZE}, &footer);
    if (status != TORC_OK)
        return status;
    *ret_has_magic = base_get_le64(footer + FOOTER_MAGIC_AT) == TABLE_MAGIC;
    if (!*ret_has_magic)
        return TORC_DAMAGED;
    bool is_known =
        footer[0] == CHECKSUM_XXH3 && base_get_le32(footer + FOOTER_VERSION_AT) == FORMAT_VERSION;
    struct base_bytes rest = base_bytes_of(footer + 1, FOOTER_VERSION_AT - 1);
    bool fits = take_place(table, &rest, &table->metaindex) &&
                take_place(table, &rest, &table->index) &&
                table->metaindex.offset + table->metaindex.size == at;
    for (size_t i = 0; i < rest.size; i++)
        fits = fits && rest.data[i] == 0;
    status = fits ? load(table, table->metaindex) : TORC_DAMAGED;
    if (is_known || status == TORC_IO)
        return status;
    /* The footer has no checksum. If the metaindex has the known format, the footer is wrong. */
    return status == TORC_OK ? TORC_DAMAGED : TORC_NEWER;
}

/* Adds the blocks that an index names, which must follow each other in the file. *ret_span covers them
 * all. */
static enum torc_status add_indexed(struct store_table *table, struct store_table_block index,
                                    struct store_table_block *ret_span)
{
    struct store_table_block span = {0};
    enum torc_status status = load(table, index);
    if (status != TORC_OK)
        return status;
    /* Entries of an index share no prefix, and do not state the size of their value. */
    for (struct base_bytes rest = table->entries, key; rest.size > 0;) {
        uint64_t shared_size, key_size;
        struct store_table_block block;
        if (!take_varint(&rest, &shared_size) || shared_size != 0 ||
            !take_varint(&rest, &key_size) || !take_bytes(&rest, key_size, &key) ||
            !take_place(table, &rest, &block))
            return TORC_NEWER;
        if (span.size == 0)
            span.offset = block.offset;
        if (block.offset != span.offset + span.size)
            return TORC_NEWER;
        add_block(table, block);
        span.size += block.size;
    }
    *ret_span = span;
    return TORC_OK;
}

/* Data blocks begin the file. So an index whose first block is further on has two levels. */
static enum torc_status list_data_blocks(struct store_table *table)
{
    struct store_table_block span;
    enum torc_status status = add_indexed(table, table->index, &span);
    if (status != TORC_OK)
        return status;
    if (span.offset == 0) {
        table->data_size = span.size;
        return TORC_OK;
    }
    size_t part_count = table->block_count;
    for (size_t i = 0; i < part_count; i++) {
        status = add_indexed(table, table->blocks[i], &span);
        if (status != TORC_OK)
            return status;
        if (span.offset != table->data_size)
            return TORC_NEWER;
        table->data_size += span.size;
    }
    return TORC_OK;
}

static enum torc_status list_other_blocks(struct store_table *table)
{
    struct store_table_block filter_index = {0}, span;
    enum torc_status status = load(table, table->metaindex);
    if (status != TORC_OK)
        return status;
    for (struct base_bytes rest = table->entries, value; rest.size > 0;) {
        struct store_table_block block;
        if (!take_entry(table, &rest, &value) || !take_place(table, &value, &block))
            return TORC_NEWER;
        if (key_is(table, "rocksdb.properties"))
            table->properties = block;
        if (key_is(table, "partitionedfilter.rocksdb.BuiltinBloomFilter"))
            filter_index = block;
        add_block(table, block);
    }
    add_block(table, table->index);
    add_block(table, table->metaindex);
    return filter_index.size == 0 ? TORC_OK : add_indexed(table, filter_index, &span);
}

static int compare_offsets(const void *a, const void *b)
{
    const struct store_table_block *first = a, *second = b;
    return (first->offset > second->offset) - (first->offset < second->offset);
}

/* ---- Interface ---- */

static enum torc_status open_file(struct store_table *table, const char *path)
{
    struct stat file;
    table->fd = open(path, O_RDONLY | O_CLOEXEC | (table->from_disk ? O_DIRECT : 0));
    if (table->fd < 0 && errno == EINVAL)
        table->fd = open(path, O_RDONLY | O_CLOEXEC); /* The file system has no direct reads. */
    if (table->fd < 0 || fstat(table->fd, &file) != 0)
        return status_of_errno();
    table->size = (uint64_t)file.st_size;
    return TORC_OK;
}

enum torc_status store_table_open(const char *path, bool from_disk, struct store_table **ret_table)
{
    bool has_magic;
    struct store_table *table = base_alloc_zero(base_allocator_system(), sizeof(*table));
    table->from_disk = from_disk;
    enum torc_status status = open_file(table, path);
    if (status == TORC_OK)
        status = read_footer(table, &has_magic);
    if (status == TORC_OK)
        status = list_data_blocks(table);
    if (status == TORC_OK)
        status = list_other_blocks(table);
    if (status != TORC_OK) {
        store_table_close(table);
        return status;
    }
    qsort(table->blocks, table->block_count, sizeof(*table->blocks), compare_offsets);
    *ret_table = table;
    return TORC_OK;
}

void store_table_close(struct store_table *table)
{
    const struct base_allocator *allocator = base_allocator_system();
    if (table == NULL)
        return;
    if (table->fd >= 0)
        close(table->fd);
    free(table->window);
    base_array_free(allocator, table->blocks, &table->blocks_capacity, sizeof(*table->blocks));
    base_array_free(allocator, table->plain, &table->plain_capacity, 1);
    base_array_free(allocator, table->key, &table->key_capacity, 1);
    base_free(allocator, table, sizeof(*table));
}

bool store_table_has_bad_footer(const char *path)
{
    bool has_magic;
    struct store_table *table = base_alloc_zero(base_allocator_system(), sizeof(*table));
    bool is_bad = open_file(table, path) == TORC_OK &&
                  read_footer(table, &has_magic) == TORC_DAMAGED && has_magic;
    store_table_close(table);
    return is_bad;
}

size_t store_table_block_count(const struct store_table *table)
{
    return table->block_count;
}

struct store_table_block store_table_block_at(const struct store_table *table, size_t index)
{
    TORC_ASSERT(index < table->block_count);
    return table->blocks[index];
}

enum torc_status store_table_verify(struct store_table *table, size_t index)
{
    uint8_t *bytes;
    return read_verified(table, store_table_block_at(table, index), &bytes);
}

static struct store_table_block block_around(const struct store_table *table, uint64_t offset)
{
    size_t after = BASE_LOWER_BOUND(i, table->block_count, table->blocks[i].offset <= offset);
    return table->blocks[after > 0 ? after - 1 : 0];
}

enum torc_status store_table_sample(struct store_table *table, uint32_t part, uint32_t parts,
                                    struct store_table_row *ret_row)
{
    TORC_ASSERT(part < parts);
    if (table->data_size == 0)
        return TORC_NEWER;
    uint64_t offset = table->data_size * (2 * (uint64_t)part + 1) / (2 * (uint64_t)parts);
    struct store_table_block block = block_around(table, offset);
    enum torc_status status = load(table, block);
    if (status != TORC_OK)
        return status;
    struct base_bytes rest = table->entries, value;
    uint64_t skipped = rest.size * (offset - block.offset) / block.size;
    do {
        if (!take_entry(table, &rest, &value) || table->key_size <= KEY_SUFFIX_SIZE)
            return TORC_NEWER;
    } while (table->entries.size - rest.size <= skipped);
    size_t key_size = table->key_size - KEY_SUFFIX_SIZE;
    *ret_row = (struct store_table_row){.key = base_bytes_of(table->key, key_size),
                                        .value = value,
                                        .is_tombstone = table->key[key_size] != KIND_VALUE};
    return TORC_OK;
}
