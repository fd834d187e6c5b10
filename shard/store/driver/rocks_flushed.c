/* A write that waits until it is on the disk, for code that runs outside a node's loop. */
#include <unistd.h>

#include "lib/base/assert.h"
#include "shard/store/driver/background.h"
#include "shard/store/driver/rocks.h"

enum { PATIENCE_MS = 60000, POLL_US = 1000 };

/* `written` has no data if the row was deleted. */
static bool is_flushed(struct store_kv *kv, struct base_bytes key, struct base_bytes written)
{
    struct store_value flushed;
    if (store_kv_get_flushed(kv, key, &flushed) != TORC_OK)
        return written.data == NULL;
    bool is_same = written.data != NULL && base_bytes_equal(flushed.bytes, written);
    store_value_release(&flushed);
    return is_same;
}

enum torc_status store_rocks_write_flushed(struct store_kv *kv, const struct store_batch *batch)
{
    struct base_bytes key, value;
    size_t cursor = 0;
    bool has_row = store_batch_next(batch, &cursor, &key, &value);
    TORC_ASSERT(has_row);
    uint64_t until_ms = store_background_now_ms() + PATIENCE_MS;
    /* Even a store that was just opened can be busy, because its compactor changes an option. */
    enum torc_status status;
    while ((status = store_kv_write(kv, batch)) == TORC_BUSY) {
        if (store_background_now_ms() > until_ms)
            return TORC_TIMEOUT;
        usleep(POLL_US);
    }
    if (status != TORC_OK)
        return status;
    /* A busy store only notes that a flush is wanted, so each round asks again. */
    for (store_kv_flush(kv); !is_flushed(kv, key, value); store_kv_flush(kv)) {
        if (store_background_now_ms() > until_ms)
            return TORC_TIMEOUT;
        usleep(POLL_US);
    }
    return TORC_OK;
}
