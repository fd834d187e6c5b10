/*
 * router/rdb/packed -- Redis's compact containers. Each is one string of the RDB format, and has a sequence of
 * items, which are strings or integers. Their headers are little-endian.
 *
 *     intset     u32 width, u32 count, ascending integers of that width
 *     ziplist    u32 size, u32 place of the last item, u16 count, items, 0xff
 *     listpack   u32 size, u16 count, items, 0xff
 *
 * An item of a ziplist begins with the size of the item before it. An item of a listpack ends with its own size.
 */
#ifndef TORC_ROUTER_RDB_PACKED_H
#define TORC_ROUTER_RDB_PACKED_H

#include "lib/base/number.h"
#include "router/rdb/encoding.h"

enum rdb_container { RDB_INTSET, RDB_ZIPLIST, RDB_LISTPACK };

struct rdb_item {
    bool is_integer;
    int64_t integer;
    struct base_bytes string; /* Borrowed from the container. */
    char digits[BASE_NUMBER_SIZE_MAX];
};

/* The item as clients see it. The text of an integer is in item->digits. */
struct base_bytes rdb_item_text(struct rdb_item *item);

/* A walk over a container. The caller takes `input.status` at the end. */
struct rdb_packed {
    struct rdb_input input;
    enum rdb_container container;
    size_t size;
    uint64_t count, stated_count;
    uint64_t width, stated_last; /* Only an intset has the first, and a ziplist the second. */
    size_t last_size;
    int64_t last_integer;
};

struct rdb_packed rdb_packed_open(enum rdb_container container, struct base_bytes bytes);

/* False: the container is damaged, or has no more items. Only then is its header fully checked. */
bool rdb_packed_next(struct rdb_packed *packed, struct rdb_item *ret_item);

/* The same for an item that must be there. After a failure it is empty. */
struct rdb_item rdb_packed_take(struct rdb_packed *packed);
int64_t rdb_packed_take_integer(struct rdb_packed *packed);

/* ---- Writing a listpack ---- */

/* Servers disagree about the end of an item whose size has all bits set (README.md). */
struct rdb_dialect {
    bool is_newer; /* Such items are written for Redis 8.8 and Valkey 9.1, and not for Redis 7.0. */
    bool has_mattered; /* Such an item was written. */
};

struct rdb_listpack {
    struct base_builder bytes;
    uint64_t count;
    struct rdb_dialect *dialect; /* NULL: that of Redis 7.0. */
};

/* Drops all bytes. */
void rdb_listpack_begin(struct rdb_listpack *listpack);
void rdb_listpack_add(struct rdb_listpack *listpack, struct base_bytes string);
void rdb_listpack_add_integer(struct rdb_listpack *listpack, int64_t integer);
struct base_bytes rdb_listpack_end(struct rdb_listpack *listpack);

#endif /* TORC_ROUTER_RDB_PACKED_H */
