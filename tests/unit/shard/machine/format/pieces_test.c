#include "shard/machine/format/pieces.h"

#include <criterion/criterion.h>

#include "shard/machine/format/sums.h"
#include "tests/lib/machine_fixture.h"

static const struct shard_data ten = {
    .version = 5, .expiry_ms = 6, .value = {NULL, 10}, .piece_size = 4, .pieces_hash = 7};

static struct base_bytes head_key(uint8_t at[32], const char *key)
{
    shard_key_data_write(at, FIXTURE_GROUP, 0x0102030405060708, base_bytes_text(key));
    return base_bytes_of(at, SHARD_KEY_DATA_SIZE + strlen(key));
}

/* Stored data has these bytes. Older versions refuse the head, because its second word is no expiry. */
Test(pieces, head_and_key_have_their_stored_form)
{
    static const uint8_t head[] = {5,   0,   0, 0, 0,  0, 0, 0, 254, 255, 255, 255, 255, 255,
                                   255, 255, 6, 0, 0,  0, 0, 0, 0,   0,   7,   0,   0,   0,
                                   0,   0,   0, 0, 10, 0, 0, 0, 4,   0,   0,   0};
    static const uint8_t key[] = {'b', 0, 0, 0, FIXTURE_GROUP, 1,   2, 3, 4, 5, 6,
                                  7,   8, 2, 0, 'k',           'y', 0, 0, 1, 2};
    uint8_t row[SHARD_SPLIT_HEAD_SIZE + 1] = {0}, at[32];
    struct shard_data read;
    struct shard_piece_name name;
    shard_split_head_write(row, &ten);
    cr_assert_arr_eq(row, head, sizeof(head));
    cr_assert_eq(shard_data_read(base_bytes_of(row, sizeof(head)), &read), TORC_OK);
    cr_assert(read.version == 5 && read.expiry_ms == 6 && read.pieces_hash == 7);
    cr_assert(shard_piece_count(&read) == 3 && shard_piece_size(&read, 2) == 2);
    cr_assert_eq(shard_data_read(base_bytes_of(row, sizeof(head) + 1), &read), TORC_DAMAGED);
    cr_assert_eq(shard_data_read(base_bytes_of(row, sizeof(head) - 1), &read), TORC_DAMAGED);
    row[36] = 0;
    cr_assert_eq(shard_data_read(base_bytes_of(row, sizeof(head)), &read), TORC_DAMAGED);

    struct shard_piece_keys keys =
        shard_piece_keys_new(base_allocator_system(), head_key(at, "ky"));
    cr_assert(base_bytes_equal(shard_piece_key(&keys, 258), base_bytes_of(key, sizeof(key))));
    shard_piece_keys_free(&keys);
    cr_assert_eq(shard_piece_key_read(base_bytes_of(key, sizeof(key)), &name), TORC_OK);
    cr_assert(name.token == 0x0102030405060708 && bytes_are(name.key, "ky") && name.index == 258);
    cr_assert_eq(shard_piece_key_read(base_bytes_of(key, sizeof(key) - 1), &name), TORC_DAMAGED);
}

/* A value is joined only of exactly the pieces that its head names. */
Test(pieces, a_missing_or_changed_piece_is_damage)
{
    static const char *const texts[] = {"0123", "4567", "89"};
    struct fixture fixture;
    struct shard_data head = ten;
    struct store_value value;
    uint8_t at[32];
    fixture_init(&fixture);
    struct base_bytes key = head_key(at, "k");
    struct shard_piece_keys keys = shard_piece_keys_new(fixture.allocator, key);
    head.pieces_hash = 0;
    for (uint32_t i = 0; i < 3; i++)
        head.pieces_hash +=
            shard_sum_of_row(shard_piece_key(&keys, i), base_bytes_text(texts[i])).hash;
    for (uint32_t i = 0; i < 3; i++) {
        cr_assert_eq(shard_pieces_join(fixture.allocator, fixture.kv, NULL, key, &head, &value),
                     TORC_DAMAGED);
        store_batch_put(fixture.batch, shard_piece_key(&keys, i), base_bytes_text(texts[i]));
        fixture_write(&fixture);
    }
    cr_assert_eq(shard_pieces_join(fixture.allocator, fixture.kv, NULL, key, &head, &value),
                 TORC_OK);
    cr_assert(bytes_are(value.bytes, "0123456789"));
    store_value_release(&value);
    store_batch_put(fixture.batch, shard_piece_key(&keys, 1), base_bytes_text("45x7"));
    fixture_write(&fixture);
    cr_assert_eq(shard_pieces_join(fixture.allocator, fixture.kv, NULL, key, &head, &value),
                 TORC_DAMAGED);
    shard_piece_keys_free(&keys);
    fixture_fini(&fixture);
}

Test(pieces, a_list_of_changes_has_only_whole_pieces_of_the_value)
{
    static const uint8_t list[] = {0, 0, 0,   0,   'a', 'b', 'c', 'd', 2, 0,
                                   0, 0, 'y', 'z', 3,   0,   0,   0,   0};
    struct base_bytes piece;
    uint32_t index;
    size_t at = 0;
    cr_assert_not(shard_changed_piece_next(&ten, base_bytes_of(list, 7), &at, &index, &piece));
    cr_assert(shard_changed_piece_next(&ten, base_bytes_of(list, 19), &at, &index, &piece));
    cr_assert(shard_changed_piece_next(&ten, base_bytes_of(list, 19), &at, &index, &piece));
    cr_assert(index == 2 && bytes_are(piece, "yz"));
    cr_assert_not(shard_changed_piece_next(&ten, base_bytes_of(list, 19), &at, &index, &piece));
}
