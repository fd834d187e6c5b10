#include "shard/snapshot/range.h"

#include <string.h>

#include "tests/unit/shard/snapshot/fixture.h"

enum { PIECE_SIZE = 100 };

/* Reads all keys of the group as the tool does. Counts the rows that have come whole. */
static enum torc_status read_keys(unsigned *ret_rows)
{
    static uint8_t rows[LARGE_SIZE + 1000];
    uint8_t first[32], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, 'd', GROUP);
    shard_key_space_end_write(end, 'd', GROUP);
    struct snapshot_range_request request = {.first = base_bytes_of(first, SHARD_KEY_SPACE_SIZE),
                                             .end = base_bytes_of(end, sizeof(end)),
                                             .size = 50,
                                             .piece_size = PIECE_SIZE};
    struct snapshot_range *range = snapshot_range_new(allocator, source, NULL);
    struct base_bytes answer, key, value;
    enum torc_status status;
    *ret_rows = 0;
    while ((status = snapshot_range_read(range, &request, &answer)) == TORC_OK && answer.size > 0) {
        cr_assert_leq(answer.size, PIECE_SIZE);
        memcpy(rows + request.row_offset, answer.data, answer.size);
        struct base_bytes rest = base_bytes_of(rows, request.row_offset + answer.size);
        for (; store_rows_next(&rest, &key, &value); ++*ret_rows) {
            struct store_value stored;
            cr_assert_eq(store_kv_get(source, NULL, key, &stored), TORC_OK);
            cr_assert(base_bytes_equal(stored.bytes, value));
            store_value_release(&stored);
            memcpy(first, key.data, key.size);
            first[key.size] = 0;
            request.first.size = key.size + 1;
        }
        request.row_offset = rest.size;
    }
    snapshot_range_free(range);
    return status;
}

/* No answer is larger than a piece, and a lost row is not taken for the end. */
Test(snapshot_range, large_rows_come_in_pieces_and_holes_show)
{
    unsigned rows;
    open_stores();
    add_large_rows();
    add_sums();
    cr_assert_eq(read_keys(&rows), TORC_OK);
    cr_assert_eq(rows, ROWS / 3 + 2);
    lose_first_row('d');
    cr_assert_eq(read_keys(&rows), TORC_DAMAGED);
    close_stores();
}

Test(snapshot_range, a_piece_beyond_its_row_is_refused)
{
    struct base_bytes answer;
    open_stores();
    struct snapshot_range *range = snapshot_range_new(allocator, source, NULL);
    const struct snapshot_range_request request = {.first = base_bytes_text("d"),
                                                   .end = base_bytes_text("e"),
                                                   .size = 50,
                                                   .piece_size = PIECE_SIZE,
                                                   .row_offset = 999};
    cr_assert_eq(snapshot_range_read(range, &request, &answer), TORC_MALFORMED);
    snapshot_range_free(range);
    close_stores();
}
