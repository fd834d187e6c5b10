#include "shard/snapshot/old_tables.h"

#include "shard/machine/format/database_table.h"
#include "shard/machine/format/prepared.h"
#include "shard/snapshot/range.h"
#include "tests/unit/shard/snapshot/fixture.h"

/* The table after SWAPDB 0 1, as level 7 stores it, and as earlier levels do. */
static const uint8_t new_form[] = {1, 0, 0, 0, 0, 0, 0, 0x80, 1, 0, 1, 1, 0};
static const uint8_t old_form[] = {1, 0, 0, 0, 0, 0, 0, 0, 1, 0};

struct rows {
    uint8_t bytes[1024];
    size_t size;
};

static uint8_t *append(struct rows *rows, struct base_bytes bytes)
{
    memcpy(rows->bytes + rows->size, bytes.data, bytes.size);
    rows->size += bytes.size;
    return rows->bytes + rows->size - bytes.size;
}

/* Appends a packed row, or a change of a prepared row: both have the same head. */
static void append_part(struct rows *rows, struct base_bytes key, const struct rows *value)
{
    base_put_le32(rows->bytes + rows->size, (uint32_t)key.size);
    base_put_le32(rows->bytes + rows->size + 4, (uint32_t)value->size);
    rows->size += STORE_ROW_HEAD_SIZE;
    append(rows, key);
    append(rows, base_bytes_of(value->bytes, value->size));
}

static void append_key(struct rows *rows, struct rows *prepared, uint64_t token,
                       struct base_bytes key, struct base_bytes value)
{
    uint8_t state_key[SHARD_KEY_DATA_SIZE + BASE_KEY_TABLE_SIZE];
    struct rows data = {.size = SHARD_DATA_HEAD_SIZE};
    shard_data_head_write(data.bytes, 9 /* version */, 0 /* expiry */);
    append(&data, value);
    shard_key_data_write(state_key, GROUP, token, key);
    append_part(rows, base_bytes_of(state_key, SHARD_KEY_DATA_SIZE + key.size), &data);
    append_part(prepared, key, &data);
}

/* Two tables, between them a client's key whose value looks like one, and a prepared row with all three. */
static struct rows rows_with(struct base_bytes table)
{
    struct rows rows = {0}, prepared = {{SHARD_STATE_VERSION}, SHARD_PREPARED_HEAD_SIZE};
    uint8_t name[BASE_KEY_TABLE_SIZE], key[SHARD_KEY_ATTEMPT_SIZE];
    const uint64_t half = UINT64_C(1) << 63;
    append_key(&rows, &prepared, 0, base_key_table_write(name, 0), table);
    append_key(&rows, &prepared, 5, base_bytes_text("k"),
               base_bytes_of(new_form, sizeof(new_form)));
    append_key(&rows, &prepared, half, base_key_table_write(name, half), table);
    base_put_le32(prepared.bytes + 8, 3 /* changes */);
    base_put_le32(prepared.bytes + 12, 6 /* size of the answer */);
    append(&prepared, base_bytes_text("answer"));
    shard_key_attempt_write(key, GROUP, SHARD_ATTEMPT_PREPARED,
                            &(struct txn_attempt){.group = 1, .counter = 1});
    append_part(&rows, base_bytes_of(key, sizeof(key)), &prepared);
    return rows;
}

static bool are_rows(struct base_bytes bytes, struct rows wanted)
{
    return base_bytes_equal(bytes, base_bytes_of(wanted.bytes, wanted.size));
}

/* Tables in the old form, and bytes that are no table, stay as they are. */
Test(snapshot_old_tables, other_rows_stay)
{
    const struct base_bytes tables[] = {base_bytes_of(old_form, sizeof(old_form)),
                                        base_bytes_of(new_form, sizeof(new_form) - 1)};
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        struct rows rows = rows_with(tables[i]);
        size_t size = snapshot_old_tables_convert(rows.bytes, rows.size);
        cr_assert(are_rows(base_bytes_of(rows.bytes, size), rows_with(tables[i])));
    }
}

/* An older tool gets the rows that an earlier level would have stored. Other tools get the stored rows. */
Test(snapshot_old_tables, an_older_tool_gets_the_old_form)
{
    struct rows stored = rows_with(base_bytes_of(new_form, sizeof(new_form)));
    struct base_bytes rest = base_bytes_of(stored.bytes, stored.size), key, value, answer;
    open_stores();
    struct store_kv *kv = store_sim_kv_new(allocator, 3 /* seed */);
    struct store_batch *batch = store_batch_new(allocator);
    while (store_rows_next(&rest, &key, &value))
        store_batch_put(batch, key, value);
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
    struct snapshot_range *range = snapshot_range_new(allocator, kv, NULL);
    struct snapshot_range_request request = {.first = base_bytes_text("d"),
                                             .end = base_bytes_text("h"),
                                             .size = SIZE_MAX,
                                             .piece_size = SIZE_MAX};
    cr_assert_eq(snapshot_range_read(range, &request, &answer), TORC_OK);
    cr_assert(are_rows(answer, stored));
    request.wants_old_tables = true;
    cr_assert_eq(snapshot_range_read(range, &request, &answer), TORC_OK);
    cr_assert(are_rows(answer, rows_with(base_bytes_of(old_form, sizeof(old_form)))));
    snapshot_range_free(range);
    store_kv_close(kv);
    close_stores();
}
