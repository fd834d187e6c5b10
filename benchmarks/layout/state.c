#include "benchmarks/layout/state.h"

#include <err.h>
#include <time.h>

#include "lib/base/hash.h"
#include "shard/machine/format/keys.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/state/cache.h"
#include "shard/store/state/gather.h"

/* The sizes are those of a node with more than 4 GiB of memory. */
enum { GROUP = 1, GATHERED_MAX = 512 << 10, CACHED_MAX = 512 << 20, PAUSE_NS = 5000000 };

static const char slot_key[] = "g slot";

static bool keeps_all(void *context, struct base_bytes key)
{
    (void)context;
    (void)key;
    return true;
}

struct state state_open(const char *path, size_t unflushed_size)
{
    char error[512];
    const struct base_allocator *allocator = base_allocator_system();
    struct state state = {.batch = store_batch_new(allocator),
                          .key = base_builder_empty(allocator),
                          .row = base_builder_empty(allocator)};
    struct store_rocks_config config = store_rocks_config_default(path);
    config.create = true;
    if (config.write_buffer_size < unflushed_size / 4 * 5)
        config.write_buffer_size = unflushed_size / 4 * 5;
    if (store_rocks_open(&config, error, sizeof(error), &state.rocks) != TORC_OK)
        errx(1, "%s: %s", path, error);
    state.cache = store_cache_new(allocator, state.rocks, CACHED_MAX, 1 /* seed */);
    store_cache_keep_written(state.cache, keeps_all, NULL);
    state.kv = store_gather_new(allocator, state.cache, GATHERED_MAX);
    return state;
}

static void held_release(struct state *state)
{
    if (state->held.release != NULL)
        store_value_release(&state->held);
    state->held = (struct store_value){0};
}

void state_close(struct state *state)
{
    held_release(state);
    store_kv_close(state->kv);
    store_kv_close(state->cache);
    store_kv_close(state->rocks);
    store_batch_free(state->batch);
    base_builder_fini(&state->key);
    base_builder_fini(&state->row);
}

struct base_bytes state_row_key(struct state *state, uint64_t token, struct base_bytes name)
{
    uint8_t *at = base_builder_resize(&state->key, SHARD_KEY_DATA_SIZE + name.size);
    shard_key_data_write(at, GROUP, token, name);
    return base_builder_bytes(&state->key);
}

struct base_bytes state_get(struct state *state, struct base_bytes key)
{
    held_release(state);
    enum torc_status status = store_batch_find(state->batch, key, &state->held.bytes);
    if (status == TORC_STALE)
        status = store_kv_get(state->kv, NULL, key, &state->held);
    if (status != TORC_OK)
        return base_bytes_of(NULL, 0);
    struct base_bytes row = state->held.bytes;
    return base_bytes_of(row.data + SHARD_DATA_HEAD_SIZE, row.size - SHARD_DATA_HEAD_SIZE);
}

static bool old_row_subtract(struct state *state, struct base_bytes key)
{
    struct base_bytes old = state_get(state, key);
    if (old.data != NULL)
        state->sum -= base_hash(old);
    return old.data != NULL;
}

bool state_put(struct state *state, struct base_bytes key, struct base_bytes value)
{
    bool existed = old_row_subtract(state, key);
    state->sum += base_hash(value);
    shard_data_head_write(base_builder_resize(&state->row, SHARD_DATA_HEAD_SIZE), state->slot + 1,
                          0 /* expiry */);
    base_builder_append(&state->row, value);
    store_batch_put(state->batch, key, base_builder_bytes(&state->row));
    return existed;
}

bool state_delete(struct state *state, struct base_bytes key)
{
    bool existed = old_row_subtract(state, key);
    store_batch_delete(state->batch, key);
    return existed;
}

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
}

void state_commit(struct state *state)
{
    enum torc_status status;
    held_release(state);
    state->slot++;
    store_batch_put(state->batch, base_bytes_text(slot_key),
                    base_bytes_of(&state->slot, sizeof(state->slot)));
    while ((status = store_kv_write(state->kv, state->batch)) == TORC_BUSY)
        pause_briefly();
    if (status != TORC_OK)
        errx(1, "the disk is full");
    store_batch_clear(state->batch);
}

static bool is_flushed(struct state *state)
{
    held_release(state);
    return store_kv_get_flushed(state->kv, base_bytes_text(slot_key), &state->held) == TORC_OK &&
           base_bytes_equal(state->held.bytes, base_bytes_of(&state->slot, sizeof(state->slot)));
}

void state_settle(struct state *state)
{
    state_commit(state);
    while (store_gather_drain(state->kv) == TORC_BUSY)
        pause_briefly();
    store_kv_flush(state->kv);
    while (!is_flushed(state) || store_rocks_usage(state->rocks).compaction_pending_bytes > 0)
        pause_briefly();
}
