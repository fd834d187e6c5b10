#include "shard/snapshot/old_tables.h"

#include "lib/base/assert.h"
#include "shard/machine/format/database_table.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/format/prepared.h"
#include "shard/store/state/kv.h"

/* A table only gets shorter, so `to` never passes `from`, and the bytes from `from` on are unchanged. */
struct rewrite {
    const uint8_t *from;
    uint8_t *to;
};

static void copy_until(struct rewrite *rewrite, const uint8_t *end)
{
    size_t size = (size_t)(end - rewrite->from);
    memmove(rewrite->to, rewrite->from, size);
    rewrite->from += size;
    rewrite->to += size;
}

static void convert_table(struct rewrite *rewrite, struct base_bytes key, struct base_bytes value)
{
    struct shard_database_table table;
    if (base_key_read(key).kind != BASE_KEY_TABLE ||
        shard_database_table_read(value, &table) != TORC_OK)
        return;
    copy_until(rewrite, value.data);
    table.recent_count = 0;
    rewrite->to += shard_database_table_write(&table, rewrite->to);
    rewrite->from += value.size;
}

/* Ends a packed row or a change, whose head was copied to `head`. Both have the size of all that follows
 * their key as a u32 at offset 4. */
static void end_part(struct rewrite *rewrite, uint8_t *head, size_t size_before_value,
                     struct base_bytes value)
{
    copy_until(rewrite, value.data + value.size);
    base_put_le32(head + 4, (uint32_t)((size_t)(rewrite->to - head) - size_before_value));
}

static void convert_changes(struct rewrite *rewrite, struct base_bytes changes)
{
    struct shard_change change;
    copy_until(rewrite, changes.data);
    for (size_t at = 0; shard_prepared_change_next(changes, &at, &change);) {
        uint8_t *head = rewrite->to;
        bool is_split = change.data.piece_size != 0;
        if (!is_split)
            convert_table(rewrite, change.key, change.data.value);
        end_part(rewrite, head, SHARD_PREPARED_CHANGE_SIZE + change.key.size,
                 is_split ? change.pieces : change.data.value);
    }
}

static bool is_prepared(struct base_bytes state_key)
{
    return state_key.size == SHARD_KEY_ATTEMPT_SIZE && state_key.data[0] == 'g' &&
           state_key.data[SHARD_KEY_SPACE_SIZE] == SHARD_ATTEMPT_PREPARED;
}

static void convert_row(struct rewrite *rewrite, struct base_bytes state_key,
                        struct base_bytes value)
{
    struct shard_prepared prepared;
    struct shard_data data;
    struct base_bytes key;
    uint64_t token;
    uint32_t group;
    if (is_prepared(state_key) && shard_prepared_read(value, &prepared) == TORC_OK)
        convert_changes(rewrite, prepared.changes);
    else if (shard_key_is_data(state_key, &group) &&
             shard_key_data_read(state_key, &token, &key) == TORC_OK &&
             shard_data_read(value, &data) == TORC_OK && data.piece_size == 0)
        convert_table(rewrite, key, data.value);
}

size_t snapshot_old_tables_convert(uint8_t *rows, size_t size)
{
    struct rewrite rewrite = {rows, rows};
    struct base_bytes rest = base_bytes_of(rows, size), key, value;
    while (store_rows_next(&rest, &key, &value)) {
        uint8_t *head = rewrite.to;
        convert_row(&rewrite, key, value);
        end_part(&rewrite, head, STORE_ROW_HEAD_SIZE + key.size, value);
    }
    TORC_ASSERT(rest.size == 0);
    return (size_t)(rewrite.to - rows);
}
