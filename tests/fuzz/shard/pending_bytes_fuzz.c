/* Reads any bytes as a head with pending bytes, and as the end of such a head. What decodes must encode to the
 * same bytes, and must change nothing outside the value. */
#include "shard/machine/format/pending_bytes.h"

#include <string.h>

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void row_check(struct base_bytes row)
{
    uint8_t again[SHARD_PENDING_HEAD_SIZE], piece[SHARD_PENDING_PIECE_SIZE];
    struct shard_pending_bytes pending;
    struct shard_data head;
    if (!shard_pending_bytes_read(row, &pending))
        return;
    TORC_ASSERT(shard_data_read(row, &head) == TORC_OK);
    shard_pending_head_write(again, &head, &pending);
    TORC_ASSERT(base_bytes_equal(row, base_bytes_of(again, sizeof(again))));
    shard_pending_bytes_apply(&pending, piece);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct shard_data head = {.version = 1,
                                    .value = {NULL, SHARD_PENDING_PIECE_SIZE},
                                    .piece_size = SHARD_PENDING_PIECE_SIZE};
    uint8_t row[SHARD_PENDING_HEAD_SIZE] = {0};
    size_t room = sizeof(row) - SHARD_SPLIT_HEAD_SIZE;
    row_check(base_bytes_of(data, size));
    shard_split_head_write(row, &head);
    if (size > 0)
        memcpy(row + SHARD_SPLIT_HEAD_SIZE, data, size < room ? size : room);
    row_check(base_bytes_of(row, sizeof(row)));
    return 0;
}
