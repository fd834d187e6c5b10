#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "shard/move/entry.h"
#include "shard/machine/format/keys.h"

/* The keys have exactly these bytes. Another layout could not read the data of earlier versions. */
Test(keys, layout_is_fixed)
{
    uint8_t at[64];
    shard_key_data_write(at, 0x01020304, 0x1122334455667788, base_bytes_text("k"));
    cr_assert_eq(memcmp(at, "d\1\2\3\4\x11\x22\x33\x44\x55\x66\x77\x88k", 14), 0);
    shard_key_index_write(at, 1, 2, 3, base_bytes_text("k"));
    cr_assert_eq(memcmp(at, "e\0\0\0\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3k", 22), 0);
    shard_key_state_write(at, 1);
    cr_assert_eq(memcmp(at, "g\0\0\0\1a", SHARD_KEY_STATE_SIZE), 0);
    shard_key_settings_write(at, 1);
    cr_assert_eq(memcmp(at, "g\0\0\0\1l", SHARD_KEY_STATE_SIZE), 0);
    shard_key_records_write(at, 1, 2);
    cr_assert_eq(memcmp(at, "g\0\0\0\1r\0\0\0\0\0\0\0\2", SHARD_KEY_RECORDS_SIZE), 0);
    shard_key_vnode_write(at, 1, 2);
    cr_assert_eq(memcmp(at, "g\0\0\0\1v\0\0\0\2", SHARD_KEY_VNODE_SIZE), 0);
    shard_key_open_write(at, 1, 2);
    cr_assert_eq(memcmp(at, "g\0\0\0\1o\0\0\0\2", SHARD_KEY_VNODE_SIZE), 0);
    shard_data_head_write(at, 1, 2);
    cr_assert_eq(memcmp(at, "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0", SHARD_DATA_HEAD_SIZE), 0);

    struct shard_state state = {1, {2, 3, 4}, 5, 6, true, false, false, 0};
    shard_state_write(at, &state);
    cr_assert_eq(memcmp(at,
                        "\1\1\0\0\3\0\0\0\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"
                        "\4\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0",
                        SHARD_STATE_SIZE),
                 0);
    state.closed = true;
    shard_state_write(at, &state);
    cr_assert_eq(at[1], 2);
}

/* Keys sort by group, then by number, then by the client's key. */
Test(keys, order_is_number_order)
{
    struct base_prng prng = base_prng_seeded(3);
    for (int i = 0; i < 10000; i++) {
        uint64_t a = base_prng_next(&prng) >> base_prng_range(&prng, 0, 63);
        uint64_t b = base_prng_next(&prng) >> base_prng_range(&prng, 0, 63);
        uint8_t first[16], second[16];
        shard_key_data_write(first, 7, a, base_bytes_text("x"));
        shard_key_data_write(second, 7, b, base_bytes_text("x"));
        int order = memcmp(first, second, 14);
        cr_assert_eq(order < 0, a < b);
        cr_assert_eq(order == 0, a == b);
    }
}

/* Reading a key returns the parts that were written. A group's keys lie between the first one of
 * its space and the first one of the next group's. */
Test(keys, read_gives_what_was_written)
{
    uint8_t at[64], end[SHARD_KEY_SPACE_SIZE];
    uint64_t token, expiry, slot;
    uint32_t vnode;
    struct base_bytes key;
    for (uint32_t group = 0;; group = UINT32_MAX) {
        shard_key_data_write(at, group, UINT64_MAX, base_bytes_text("key"));
        cr_assert_eq(shard_key_data_read(base_bytes_of(at, SHARD_KEY_DATA_SIZE + 3), &token, &key),
                     TORC_OK);
        cr_assert(token == UINT64_MAX && base_bytes_equal(key, base_bytes_text("key")));
        shard_key_space_end_write(end, 'd', group);
        cr_assert_lt(memcmp(at, end, SHARD_KEY_SPACE_SIZE), 0);
        if (group == UINT32_MAX)
            break;
    }
    shard_key_index_write(at, 1, 9, 8, base_bytes_text("key"));
    struct base_bytes index = base_bytes_of(at, SHARD_KEY_INDEX_SIZE + 3);
    cr_assert_eq(shard_key_index_read(index, &expiry, &token, &key), TORC_OK);
    cr_assert(expiry == 9 && token == 8 && base_bytes_equal(key, base_bytes_text("key")));
    shard_key_records_write(at, 1, 77);
    cr_assert_eq(shard_key_records_read(base_bytes_of(at, SHARD_KEY_RECORDS_SIZE), &slot), TORC_OK);
    cr_assert_eq(slot, 77);
    shard_key_vnode_write(at, 1, 78);
    cr_assert_eq(shard_key_vnode_read(base_bytes_of(at, SHARD_KEY_VNODE_SIZE), &vnode), TORC_OK);
    cr_assert_eq(vnode, 78);
}

/* shard_key_is_data recognises the keys of clients' rows, and no others. */
Test(keys, data_keys_are_told_apart)
{
    uint8_t at[64];
    uint32_t group = 0;
    shard_key_data_write(at, 0x01020304, 5, base_bytes_text("k"));
    cr_assert(shard_key_is_data(base_bytes_of(at, SHARD_KEY_DATA_SIZE + 1), &group));
    cr_assert_eq(group, 0x01020304);
    cr_assert_not(shard_key_is_data(base_bytes_of(at, SHARD_KEY_DATA_SIZE), &group));
    shard_key_index_write(at, 1, 2, 3, base_bytes_text("k"));
    cr_assert_not(shard_key_is_data(base_bytes_of(at, SHARD_KEY_INDEX_SIZE + 1), &group));
    shard_key_records_write(at, 1, 2);
    cr_assert_not(shard_key_is_data(base_bytes_of(at, SHARD_KEY_RECORDS_SIZE), &group));
}

/* A key with a wrong size or an invalid number is damaged. */
Test(keys, keys_are_validated)
{
    static uint8_t at[SHARD_KEY_INDEX_SIZE + UINT16_MAX + 2];
    uint64_t token, expiry, slot;
    uint32_t vnode;
    struct base_bytes key;
    shard_key_data_write(at, 1, 8, base_bytes_text("k"));
    for (size_t size = 0; size <= SHARD_KEY_DATA_SIZE; size++)
        cr_assert_eq(shard_key_data_read(base_bytes_of(at, size), &token, &key), TORC_DAMAGED);
    cr_assert_eq(
        shard_key_data_read(base_bytes_of(at, SHARD_KEY_DATA_SIZE + UINT16_MAX), &token, &key),
        TORC_OK);
    cr_assert_eq(
        shard_key_data_read(base_bytes_of(at, SHARD_KEY_DATA_SIZE + UINT16_MAX + 1), &token, &key),
        TORC_DAMAGED);

    shard_key_index_write(at, 1, INT64_MAX, 8, base_bytes_text("k"));
    struct base_bytes index = base_bytes_of(at, SHARD_KEY_INDEX_SIZE + 1);
    cr_assert_eq(shard_key_index_read(index, &expiry, &token, &key), TORC_OK);
    index.size = SHARD_KEY_INDEX_SIZE;
    cr_assert_eq(shard_key_index_read(index, &expiry, &token, &key), TORC_DAMAGED);
    index.size = SHARD_KEY_INDEX_SIZE + UINT16_MAX + 1;
    cr_assert_eq(shard_key_index_read(index, &expiry, &token, &key), TORC_DAMAGED);
    index.size = SHARD_KEY_INDEX_SIZE + 1;
    for (int i = 0; i < 2; i++) { /* Expiry 0, and one that is too large. */
        shard_key_index_write(at, 1, i == 0 ? 0 : UINT64_C(1) << 63, 8, base_bytes_text("k"));
        cr_assert_eq(shard_key_index_read(index, &expiry, &token, &key), TORC_DAMAGED);
    }

    for (size_t size = 0; size <= SHARD_KEY_RECORDS_SIZE + 1; size++)
        cr_assert_eq(shard_key_records_read(base_bytes_of(at, size), &slot),
                     size == SHARD_KEY_RECORDS_SIZE ? TORC_OK : TORC_DAMAGED);
    for (size_t size = 0; size <= SHARD_KEY_VNODE_SIZE + 1; size++)
        cr_assert_eq(shard_key_vnode_read(base_bytes_of(at, size), &vnode),
                     size == SHARD_KEY_VNODE_SIZE ? TORC_OK : TORC_DAMAGED);
}

/* Invalid values are damaged. Values of a later version are "newer". */
Test(keys, values_are_validated)
{
    uint8_t at[64];
    struct shard_state state = {1, {2, 3, 4}, 5, 6, .genesis = true, .closed = true}, state_read;
    shard_state_write(at, &state);
    cr_assert_eq(shard_state_read(base_bytes_of(at, SHARD_STATE_SIZE), &state_read), TORC_OK);
    cr_assert(state_read.genesis && state_read.closed);
    at[1] = 4;
    cr_assert_eq(shard_state_read(base_bytes_of(at, SHARD_STATE_SIZE), &state_read), TORC_DAMAGED);
    state.genesis = state.closed = false;
    shard_state_write(at, &state);
    for (size_t size = 0; size <= SHARD_STATE_SIZE + 1; size++)
        cr_assert_eq(shard_state_read(base_bytes_of(at, size), &state_read),
                     size == SHARD_STATE_SIZE ? TORC_OK : TORC_DAMAGED);
    at[0] = SHARD_STATE_VERSION + 1;
    cr_assert_eq(shard_state_read(base_bytes_of(at, 3), &state_read), TORC_NEWER);
    at[0] = 0;
    cr_assert_eq(shard_state_read(base_bytes_of(at, SHARD_STATE_SIZE), &state_read), TORC_DAMAGED);

    struct shard_data data;
    shard_data_head_write(at, 1, INT64_MAX);
    cr_assert_eq(shard_data_read(base_bytes_of(at, SHARD_DATA_HEAD_SIZE), &data), TORC_OK);
    cr_assert_eq(shard_data_read(base_bytes_of(at, SHARD_DATA_HEAD_SIZE - 1), &data), TORC_DAMAGED);
    at[15] |= 0x80; /* An expiry above INT64_MAX. */
    cr_assert_eq(shard_data_read(base_bytes_of(at, SHARD_DATA_HEAD_SIZE), &data), TORC_DAMAGED);
    memset(at, 0, sizeof(at)); /* No version. */
    cr_assert_eq(shard_data_read(base_bytes_of(at, SHARD_DATA_HEAD_SIZE), &data), TORC_DAMAGED);

    struct shard_settings settings = {.version = 4, .limits = {1, 2, 3}, .is_loading = true},
                          settings_read;
    shard_settings_write(at, &settings);
    struct base_bytes bytes = base_bytes_of(at, SHARD_SETTINGS_SIZE);
    cr_assert_eq(shard_settings_read(bytes, &settings_read), TORC_OK);
    cr_assert_arr_eq(&settings_read.limits, &settings.limits, sizeof(settings.limits));
    cr_assert(settings_read.version == 4 && settings_read.is_loading);
    bytes.size--;
    cr_assert_eq(shard_settings_read(bytes, &settings_read), TORC_DAMAGED);
    bytes.size++;
    for (int i = 1; i <= 3; i++) { /* Unused bits must be zero. */
        at[i] = 2;
        cr_assert_eq(shard_settings_read(bytes, &settings_read), TORC_DAMAGED);
        at[i] = 0;
    }
    at[0] = SHARD_STATE_VERSION + 1;
    cr_assert_eq(shard_settings_read(bytes, &settings_read), TORC_NEWER);
}

/* An index row has the version of the key's row, which is never 0. */
Test(keys, an_index_row_names_a_version)
{
    uint8_t at[SHARD_INDEX_SIZE] = {0};
    uint64_t version = 9;
    cr_assert_eq(shard_index_read(base_bytes_of(at, sizeof(at)), &version), TORC_DAMAGED);
    cr_assert_eq(version, 9);
    base_put_le64(at, 1);
    cr_assert_eq(shard_index_read(base_bytes_of(at, sizeof(at) - 1), &version), TORC_DAMAGED);
    cr_assert_eq(shard_index_read(base_bytes_of(at, sizeof(at)), &version), TORC_OK);
    cr_assert_eq(version, 1);
}

/* A vnode that never moved is stored as in the first release, which can still read it. */
Test(keys, vnodes_that_never_moved_keep_their_format)
{
    uint8_t at[SHARD_VNODE_MOVED_SIZE];
    struct shard_vnode_state vnode = {.move = {.state = MOVE_OWNED, .epoch = 3}, .deleted = 4},
                             read;
    cr_assert_eq(shard_vnode_state_write(at, &vnode), SHARD_VNODE_SIZE);
    cr_assert_eq(memcmp(at, "\1\1\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0", SHARD_VNODE_SIZE),
                 0);
    struct base_bytes bytes = base_bytes_of(at, SHARD_VNODE_SIZE);
    cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_OK);
    cr_assert(read.move.state == MOVE_OWNED && read.move.epoch == 3 && read.deleted == 4);
    at[1] = 2;
    cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_DAMAGED);
    at[1] = 0;
    cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_OK);
    cr_assert(read.move.state == MOVE_AWAY && read.move.epoch == 3);
    at[0] = SHARD_VNODE_MOVED_VERSION + 1;
    cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_NEWER);
}

/* A vnode that has moved can be read back with all its fields. A state that no entry produces is
 * damaged. */
Test(keys, vnodes_that_moved_read_back)
{
    struct move_copy copy = {4, 3, {7, 2, 5}, 9}, next = {6, 4, {8, 2, 5}, 1};
    struct shard_vnode_state vnodes[] = {
        {.move = {.state = MOVE_AWAY, .copy = copy}, .deleted = 1},
        {.move = {.state = MOVE_AWAY, .epoch = 1, .to = 8, .to_epoch = 2}},
        {.move = {.epoch = 2,
                  .state = MOVE_RECEIVING,
                  .copy = copy,
                  .chunks = 5,
                  .finals = 2,
                  .sender = {9, 1, 1},
                  .to = 8,
                  .to_epoch = 2}},
        {.move = {.state = MOVE_OWNED, .epoch = 4, .copy = copy}},
        {.move = {.state = MOVE_SEALED,
                  .epoch = 4,
                  .copy = copy,
                  .sealed = next,
                  .to = 5,
                  .to_epoch = 6}},
        {.move = {.state = MOVE_LEAVING, .epoch = 4, .copy = copy, .to = 5, .to_epoch = 6}},
    };
    for (size_t i = 0; i < sizeof(vnodes) / sizeof(*vnodes); i++) {
        uint8_t at[SHARD_VNODE_MOVED_SIZE], again[SHARD_VNODE_MOVED_SIZE];
        struct shard_vnode_state read;
        struct base_bytes bytes = base_bytes_of(at, sizeof(at));
        cr_assert_eq(shard_vnode_state_write(at, &vnodes[i]), SHARD_VNODE_MOVED_SIZE);
        cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_OK, "%zu", i);
        cr_assert_eq(shard_vnode_state_write(again, &read), SHARD_VNODE_MOVED_SIZE);
        cr_assert_arr_eq(at, again, sizeof(at));
        cr_assert(read.move.state == vnodes[i].move.state && read.move.to == vnodes[i].move.to);
        bytes.size--;
        cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_DAMAGED);
        bytes.size++;
        at[1] = MOVE_LEAVING + 1;
        cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_DAMAGED);
        at[1] = i == 2 ? MOVE_OWNED : MOVE_RECEIVING; /* With, or without, chunks. */
        cr_assert_eq(shard_vnode_state_read(bytes, &read), TORC_DAMAGED);
    }
}

/* The open keys of a sealed vnode must be rows without values, and nothing may follow them. */
Test(keys, open_keys_are_checked)
{
    uint8_t at[64];
    struct move_row row = {.key = base_bytes_text("k")};
    struct base_bytes rows;
    shard_open_head_write(at);
    move_row_write(&row, at + SHARD_OPEN_HEAD_SIZE);
    size_t size = SHARD_OPEN_HEAD_SIZE + move_row_size(&row);
    cr_assert_eq(shard_open_read(base_bytes_of(at, size), &rows), TORC_OK);
    cr_assert_eq(rows.size, move_row_size(&row));
    cr_assert_eq(shard_open_read(base_bytes_of(at, SHARD_OPEN_HEAD_SIZE), &rows), TORC_OK);
    cr_assert_eq(shard_open_read(base_bytes_of(at, size - 1), &rows), TORC_DAMAGED);
    cr_assert_eq(shard_open_read(base_bytes_of(at, 3), &rows), TORC_DAMAGED);
    row.present = true;
    row.version = 1;
    move_row_write(&row, at + SHARD_OPEN_HEAD_SIZE);
    cr_assert_eq(shard_open_read(base_bytes_of(at, size), &rows), TORC_DAMAGED);
    at[0] = SHARD_STATE_VERSION + 1;
    cr_assert_eq(shard_open_read(base_bytes_of(at, size), &rows), TORC_NEWER);
}
