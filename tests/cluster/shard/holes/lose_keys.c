/*
 * lose_keys STATE_DIRECTORY SHARD COUNT -- deletes the first keys of a shard from the state of a stopped node.
 * All checksums of the store stay right, as after a snapshot that has left these keys out.
 */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "shard/store/driver/rocks.h"

int main(int argc, char **argv)
{
    TORC_ASSERT(argc == 4);
    char error[512];
    struct store_kv *kv;
    struct store_rocks_config config = store_rocks_config_default(argv[1]);
    if (store_rocks_open(&config, error, sizeof(error), &kv) != TORC_OK) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    uint8_t first[5] = {'d'}, end[5] = {'d'};
    base_put_be32(first + 1, (uint32_t)strtoul(argv[2], NULL, 10));
    base_put_be32(end + 1, base_get_be32(first + 1) + 1);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    struct store_iterator *rows = store_kv_iterate(kv, NULL, base_bytes_of(first, sizeof(first)),
                                                   base_bytes_of(end, sizeof(end)));
    struct base_bytes key, value;
    for (unsigned long left = strtoul(argv[3], NULL, 10); left > 0; left--) {
        enum torc_status status = store_iterator_next(rows, &key, &value);
        TORC_ASSERT(status == TORC_OK);
        store_batch_delete(batch, key);
    }
    store_iterator_free(rows);
    enum torc_status status = store_rocks_write_flushed(kv, batch);
    TORC_ASSERT(status == TORC_OK);
    store_batch_free(batch);
    store_kv_close(kv);
    return 0;
}
