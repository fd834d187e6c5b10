#include "lib/base/key.h"

#include "lib/base/assert.h"
#include "lib/base/glob.h"

struct base_key base_key_read(struct base_bytes key)
{
    if (!base_key_is_marked(key))
        return (struct base_key){BASE_KEY_NAMED, 0, key};
    if (key.size <= BASE_KEY_HEAD_SIZE)
        return (struct base_key){BASE_KEY_INVALID, 0, key};
    uint8_t letter = key.data[BASE_KEY_MARK_SIZE], database = key.data[BASE_KEY_MARK_SIZE + 1];
    struct base_bytes name =
        base_bytes_of(key.data + BASE_KEY_HEAD_SIZE, key.size - BASE_KEY_HEAD_SIZE);
    if (letter == 'k' && base_key_head_size(database, name) > 0)
        return (struct base_key){BASE_KEY_NAMED, database, name};
    if (base_key_is_code(key))
        return (struct base_key){BASE_KEY_CODE, 0, name};
    if (base_key_is_page(key))
        return (struct base_key){BASE_KEY_PAGE, 0, key};
    if (base_key_is_flush(key))
        return (struct base_key){BASE_KEY_FLUSH, 0, key};
    if (base_key_is_pattern(key))
        return (struct base_key){BASE_KEY_PATTERN, 0, key};
    if (letter == 's' && database == 0 && key.size == BASE_KEY_STAGE_SIZE)
        return (struct base_key){BASE_KEY_STAGE, 0, key};
    bool table = letter == 't' && database == 0 && key.size == BASE_KEY_TABLE_SIZE;
    return (struct base_key){table ? BASE_KEY_TABLE : BASE_KEY_INVALID, 0, key};
}

static void head_write(uint8_t *at, uint8_t letter, uint8_t database)
{
    memcpy(at, BASE_KEY_MARK, BASE_KEY_MARK_SIZE);
    at[BASE_KEY_MARK_SIZE] = letter;
    at[BASE_KEY_MARK_SIZE + 1] = database;
}

struct base_bytes base_key_write(uint8_t *at, uint8_t database, struct base_bytes name)
{
    size_t head_size = base_key_head_size(database, name);
    TORC_ASSERT(name.size > 0);
    if (head_size > 0)
        head_write(at, 'k', database);
    memcpy(at + head_size, name.data, name.size);
    return base_bytes_of(at, head_size + name.size);
}

struct base_bytes base_key_code_write(uint8_t *at, struct base_bytes name)
{
    TORC_ASSERT(name.size > 0);
    head_write(at, 'c', 0);
    memcpy(at + BASE_KEY_HEAD_SIZE, name.data, name.size);
    return base_bytes_of(at, BASE_KEY_HEAD_SIZE + name.size);
}

struct base_bytes base_key_table_write(uint8_t at[BASE_KEY_TABLE_SIZE], uint64_t token)
{
    TORC_ASSERT(token << 16 == 0);
    head_write(at, 't', 0);
    base_put_le16(at + BASE_KEY_HEAD_SIZE, (uint16_t)(token >> 48));
    return base_bytes_of(at, BASE_KEY_TABLE_SIZE);
}

struct base_bytes base_key_flush_write(uint8_t at[BASE_KEY_TABLE_SIZE], uint64_t token,
                                       uint16_t database)
{
    struct base_bytes key = base_key_table_write(at, token);
    TORC_ASSERT(database <= BASE_ALL_DATABASES);
    head_write(at, database == BASE_ALL_DATABASES ? 'F' : 'f', (uint8_t)database);
    return key;
}

struct base_bytes base_key_page_write(uint8_t at[BASE_KEY_PAGE_SIZE], uint64_t token, uint64_t id,
                                      uint64_t number)
{
    (void)base_key_table_write(at, token);
    at[BASE_KEY_MARK_SIZE] = 'p';
    base_put_be64(at + BASE_KEY_TABLE_SIZE, id);
    base_put_be64(at + BASE_KEY_TABLE_SIZE + 8, number);
    return base_bytes_of(at, BASE_KEY_PAGE_SIZE);
}

struct base_bytes base_key_stage_write(uint8_t at[BASE_KEY_STAGE_SIZE], uint64_t token,
                                       struct base_stage_id id)
{
    struct base_bytes key = base_key_page_write(at, token, id.time, id.number);
    at[BASE_KEY_MARK_SIZE] = 's';
    return key;
}

struct base_bytes base_key_pattern_write(uint8_t *at, uint64_t token, struct base_pattern pattern)
{
    TORC_ASSERT(pattern.database <= BASE_ALL_DATABASES);
    TORC_ASSERT(pattern.glob.size > 0 && pattern.glob.size <= BASE_KEY_GLOB_MAX);
    (void)base_key_table_write(at, token);
    head_write(at, pattern.database == BASE_ALL_DATABASES ? 'G' : 'g', (uint8_t)pattern.database);
    memcpy(at + BASE_KEY_TABLE_SIZE, pattern.glob.data, pattern.glob.size);
    return base_bytes_of(at, BASE_KEY_TABLE_SIZE + pattern.glob.size);
}

struct base_pattern base_key_pattern(struct base_bytes key)
{
    TORC_ASSERT(base_key_is_pattern(key));
    return (struct base_pattern){
        key.data[BASE_KEY_MARK_SIZE] == 'G' ? BASE_ALL_DATABASES : key.data[BASE_KEY_MARK_SIZE + 1],
        base_bytes_of(key.data + BASE_KEY_TABLE_SIZE, key.size - BASE_KEY_TABLE_SIZE)};
}

/* Only the literal beginnings are compared, so `*a` and `*b` count as overlapping. */
static bool globs_may_overlap(struct base_bytes a, struct base_bytes b)
{
    uint8_t a_prefix[BASE_KEY_GLOB_MAX], b_prefix[BASE_KEY_GLOB_MAX];
    bool is_whole;
    TORC_ASSERT(a.size <= BASE_KEY_GLOB_MAX && b.size <= BASE_KEY_GLOB_MAX);
    size_t a_size = base_glob_prefix(a, a_prefix, &is_whole);
    size_t b_size = base_glob_prefix(b, b_prefix, &is_whole);
    return memcmp(a_prefix, b_prefix, a_size < b_size ? a_size : b_size) == 0;
}

bool base_pattern_meets(struct base_pattern pattern, struct base_bytes key)
{
    const struct base_key read = base_key_read(key);
    bool is_in_all = pattern.database == BASE_ALL_DATABASES;
    if (read.kind != BASE_KEY_PATTERN)
        return read.kind == BASE_KEY_NAMED && (is_in_all || pattern.database == read.database) &&
               base_glob_match(pattern.glob, read.name);
    const struct base_pattern other = base_key_pattern(key);
    return (is_in_all || other.database == BASE_ALL_DATABASES ||
            other.database == pattern.database) &&
           globs_may_overlap(pattern.glob, other.glob);
}

uint64_t base_key_token(struct base_bytes key)
{
    TORC_ASSERT(key.size >= BASE_KEY_TABLE_SIZE);
    return (uint64_t)base_get_le16(key.data + BASE_KEY_HEAD_SIZE) << 48;
}
