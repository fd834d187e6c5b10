/*
 * lib/base/key -- the form of a key in requests and in the state: its database and its name.
 *
 *     name                            a key of database 0
 *     mark 'k' u8 database, name      a key of another database, or a name that begins with the mark
 *     mark 't' 0, u16 top of a token  a vnode's table of databases (shard/machine/requests/databases.c)
 *     mark 'p' 0, the same, be64 id, be64 number    a page of a collection (shard/machine/rows/pages.h)
 *     mark 's' 0, the same, be64 time, be64 number  a stage of a long transaction (shard/machine/locks/stages.h)
 *     mark 'f' u8 database, u16 top of a token      the mark of a flush (shard/machine/format/flush_marks.h)
 *     mark 'F' 0, the same                          the mark of a flush of all databases
 *     mark 'g' u8 database, u16 top of a token, glob  a pattern, which long transactions lock (shard/machine/locks/patterns.c)
 *     mark 'G' 0, the same                            a pattern in all databases
 *     mark 'c' 0, name                code: a script, or the functions (router/transaction/code/catalog.h)
 *
 * The mark has 12 bytes, 7 of them drawn at random, so no key from before databases begins with it.
 * Each pair of database and name has exactly one form, and no two pairs have the same. The other
 * letters are free for further kinds of rows. Stored data has these forms, so they must never change.
 */
#ifndef TORC_LIB_BASE_KEY_H
#define TORC_LIB_BASE_KEY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/* Nodes refuse an empty name, so routers store the empty key under this one. */
#define BASE_KEY_EMPTY_NAME "<torc:empty>"

#define BASE_KEY_MARK "\xfftorc\x9e\x1c\xd3\x87\xf6\x05\xb2"

enum {
    BASE_KEY_MARK_SIZE = sizeof(BASE_KEY_MARK) - 1,
    BASE_KEY_HEAD_SIZE = BASE_KEY_MARK_SIZE + 2,
    BASE_KEY_TABLE_SIZE = BASE_KEY_HEAD_SIZE + 2,
    BASE_KEY_PAGE_SIZE = BASE_KEY_TABLE_SIZE + 16,
    BASE_KEY_STAGE_SIZE = BASE_KEY_PAGE_SIZE,
    BASE_KEY_GLOB_MAX = 256, /* A shard matches each written key against the locked patterns. */
    BASE_KEY_PATTERN_SIZE_MAX = BASE_KEY_TABLE_SIZE + BASE_KEY_GLOB_MAX,
    BASE_DATABASES_MAX = 256,
    BASE_ALL_DATABASES = BASE_DATABASES_MAX, /* In the place of a database's number. */
};

enum base_key_kind {
    BASE_KEY_NAMED = 1,
    BASE_KEY_TABLE,
    BASE_KEY_PAGE,
    BASE_KEY_STAGE,
    BASE_KEY_CODE,
    BASE_KEY_FLUSH,
    BASE_KEY_PATTERN,
    BASE_KEY_INVALID
};

struct base_key {
    enum base_key_kind kind;
    uint8_t database;       /* 0 unless it is NAMED. */
    struct base_bytes name; /* Borrowed. All bytes of the key, unless it is NAMED or CODE. */
};

static inline bool base_key_is_marked(struct base_bytes key)
{
    return key.size >= BASE_KEY_MARK_SIZE &&
           memcmp(key.data, BASE_KEY_MARK, BASE_KEY_MARK_SIZE) == 0;
}

struct base_key base_key_read(struct base_bytes key);

/* Whether keys of this kind have rows. The others only name something in a request. */
static inline bool base_key_kind_is_stored(enum base_key_kind kind)
{
    return kind != BASE_KEY_STAGE && kind != BASE_KEY_PATTERN && kind != BASE_KEY_INVALID;
}

/* Returns how many bytes stand before the name: 0 or BASE_KEY_HEAD_SIZE. */
static inline size_t base_key_head_size(uint8_t database, struct base_bytes name)
{
    return database != 0 || base_key_is_marked(name) ? BASE_KEY_HEAD_SIZE : 0;
}

/* Writes a key to `at`, which has room for head and name, and returns it. The name is not empty. */
struct base_bytes base_key_write(uint8_t *at, uint8_t database, struct base_bytes name);

/* Writes the key of the table in the vnode that begins with `token`. The key has that token. */
struct base_bytes base_key_table_write(uint8_t at[BASE_KEY_TABLE_SIZE], uint64_t token);

/* The same for the mark of a flush. `database` may be BASE_ALL_DATABASES. */
struct base_bytes base_key_flush_write(uint8_t at[BASE_KEY_TABLE_SIZE], uint64_t token,
                                       uint16_t database);

static inline bool base_key_is_flush(struct base_bytes key)
{
    return key.size == BASE_KEY_TABLE_SIZE && base_key_is_marked(key) &&
           (key.data[BASE_KEY_MARK_SIZE] == 'f' ||
            (key.data[BASE_KEY_MARK_SIZE] == 'F' && key.data[BASE_KEY_MARK_SIZE + 1] == 0));
}

static inline uint16_t base_key_flush_database(struct base_bytes key)
{
    return key.data[BASE_KEY_MARK_SIZE] == 'F' ? BASE_ALL_DATABASES
                                               : key.data[BASE_KEY_MARK_SIZE + 1];
}

/* The same for a page. */
struct base_bytes base_key_page_write(uint8_t at[BASE_KEY_PAGE_SIZE], uint64_t token, uint64_t id,
                                      uint64_t number);

static inline bool base_key_is_page(struct base_bytes key)
{
    return key.size == BASE_KEY_PAGE_SIZE && base_key_is_marked(key) &&
           key.data[BASE_KEY_MARK_SIZE] == 'p' && key.data[BASE_KEY_MARK_SIZE + 1] == 0;
}

static inline uint64_t base_key_page_id(struct base_bytes key)
{
    return base_get_be64(key.data + BASE_KEY_TABLE_SIZE);
}

static inline uint64_t base_key_page_number(struct base_bytes key)
{
    return base_get_be64(key.data + BASE_KEY_TABLE_SIZE + 8);
}

/* All stages of one try of a long transaction have the same id. A lower time makes it older. */
struct base_stage_id {
    uint64_t time, number;
};

struct base_bytes base_key_stage_write(uint8_t at[BASE_KEY_STAGE_SIZE], uint64_t token,
                                       struct base_stage_id id);

static inline struct base_stage_id base_key_stage_id(struct base_bytes key)
{
    return (struct base_stage_id){base_key_page_id(key), base_key_page_number(key)};
}

/* Rows of code take the operations of strings, and belong to no database. Their names give their tokens. */
struct base_bytes base_key_code_write(uint8_t *at, struct base_bytes name);

static inline bool base_key_is_code(struct base_bytes key)
{
    return key.size > BASE_KEY_HEAD_SIZE && base_key_is_marked(key) &&
           key.data[BASE_KEY_MARK_SIZE] == 'c' && key.data[BASE_KEY_MARK_SIZE + 1] == 0;
}

/* The name of the row with all libraries of functions, in the form of router/rdb/library.h. */
#define BASE_KEY_FUNCTIONS "{code}functions"

/* The keys of a database whose names match a glob (glob.h). */
struct base_pattern {
    uint16_t database; /* Or BASE_ALL_DATABASES. */
    struct base_bytes glob;
};

/* The token only chooses the shard that gets the key. The glob has 1 to BASE_KEY_GLOB_MAX bytes. */
struct base_bytes base_key_pattern_write(uint8_t *at, uint64_t token, struct base_pattern pattern);
/* Borrows the glob from the key. */
struct base_pattern base_key_pattern(struct base_bytes key);

static inline bool base_key_is_pattern(struct base_bytes key)
{
    return key.size > BASE_KEY_TABLE_SIZE && key.size <= BASE_KEY_PATTERN_SIZE_MAX &&
           base_key_is_marked(key) &&
           (key.data[BASE_KEY_MARK_SIZE] == 'g' ||
            (key.data[BASE_KEY_MARK_SIZE] == 'G' && key.data[BASE_KEY_MARK_SIZE + 1] == 0));
}

/* Whether the key is one of the pattern's keys. If it is a pattern too: whether the two may have a key in common. */
bool base_pattern_meets(struct base_pattern pattern, struct base_bytes key);

/* The token of a table, the mark of a flush, a page, a stage or a pattern. */
uint64_t base_key_token(struct base_bytes key);

#endif /* TORC_LIB_BASE_KEY_H */
