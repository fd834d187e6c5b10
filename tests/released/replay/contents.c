#include "tests/released/replay/contents.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/wire/op.h"
#include "lib/wire/owed.h"
#include "shard/machine/format/prepared.h"
#include "shard/move/entry.h"

enum { STAGED_PART_LETTER = 'u' };

static void print_if(bool is_there, const char *where, const char *what)
{
    if (is_there)
        printf("%s: %s\n", where, what);
}

/* ---- Entries ---- */

static void print_op(const struct wire_op *op)
{
    struct move_entry move;
    printf("log: %s\n", wire_op_info(op->type)->name);
    print_if(wire_op_is_small(op), "log", "flag SMALL");
    print_if(wire_op_is_range(op), "log", "flag RANGE");
    print_if(wire_op_moves_pages(op), "log", "flag MOVES_PAGES");
    print_if(wire_op_pushes_popped(op), "log", "flag PUSHES_POPPED");
    print_if(wire_op_expires_later(op), "log", "flag EXPIRES_LATER");
    print_if(op->type == WIRE_OP_MOVE && move_entry_read(op->value, &move) == TORC_OK &&
                 move.expired_ms != 0,
             "log", "move with expired records");
}

void contents_print_entry(struct base_bytes bytes)
{
    struct wire_entry entry;
    enum torc_status status = wire_entry_read(bytes, &entry);
    TORC_ASSERT(status == TORC_OK);
    for (struct base_bytes rest = entry.requests; rest.size > 0;) {
        const struct wire_request request = wire_request_reread(rest);
        struct wire_op op;
        print_if(request.passes_parts, "log", "flag PASSES_PARTS");
        print_if(request.avoids_parts, "log", "flag AVOIDS_PARTS");
        print_if((wire_owed_tag(request.number) & WIRE_OWES_EVENTS) != 0, "log",
                 "request that owes messages");
        for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);)
            print_op(&op);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
}

/* ---- Rows ---- */

static void print_prepared(struct base_bytes row)
{
    struct shard_prepared prepared;
    struct txn_lock_want lock;
    enum torc_status status = shard_prepared_read(row, &prepared);
    TORC_ASSERT(status == TORC_OK);
    print_if(prepared.scope.is_limited, "stored", "attempt that holds some databases");
    for (size_t cursor = 0; shard_prepared_lock_next(prepared.locks, &cursor, &lock);)
        print_if(base_key_is_pattern(lock.key), "stored", "lock on a pattern");
}

void contents_print_rows(struct store_kv *kv, uint32_t group)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, 'g', group);
    shard_key_space_end_write(end, 'g', group);
    struct store_iterator *rows = store_kv_iterate(kv, nullptr, base_bytes_of(first, sizeof(first)),
                                                   base_bytes_of(end, sizeof(end)));
    for (struct base_bytes key, row; store_iterator_next(rows, &key, &row) == TORC_OK;) {
        const uint8_t letter = key.data[SHARD_KEY_SPACE_SIZE];
        printf("stored: row %c\n", letter);
        print_if(letter == SHARD_BYTES_LETTER && row.data[2] == 1, "stored", "bytes of databases");
        if (letter == SHARD_ATTEMPT_PREPARED || letter == STAGED_PART_LETTER)
            print_prepared(row);
    }
    store_iterator_free(rows);
}

/* ---- The map ---- */

void contents_print_map(const char *where, const struct cluster_map *map)
{
    const struct cluster_order *order = &map->order;
    if (order->number != 0)
        printf("%s: order %s\n", where, cluster_order_name(order));
    print_if(cluster_order_has_one_step(order), where, "order of one step");
    print_if(order->wish.weight_count > 0, where, "order with weights");
    print_if(map->quotas.count > 0, where, "quota");
    print_if(map->quotas.is_reached, where, "reached quota");
}
