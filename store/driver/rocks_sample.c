#include "store/driver/rocks_sample.h"

#include "store/driver/background.h"
#include "store/driver/read_options.h"
#include "store/driver/rocks_int.h"

enum {
    /* The walks of clients share the reader threads. So no sample begins after a sampling has taken this
     * time, and no sample goes on after it has taken this time itself. */
    SAMPLING_MS_MAX = 20,
    SKIPPED_ROWS_MAX = 100000, /* Deleted rows that one step of an iterator passes at most. */
};

static void sample_take(rocksdb_t *db, struct store_sample *sample)
{
    rocksdb_readoptions_t *options = store_read_options_new();
    rocksdb_readoptions_set_fill_cache(options, 0);
    rocksdb_readoptions_set_max_skippable_internal_keys(options, SKIPPED_ROWS_MAX);
    rocksdb_readoptions_set_iterate_upper_bound(options, (const char *)sample->end,
                                                sizeof(sample->end));
    rocksdb_iterator_t *rows = rocksdb_create_iterator(db, options);
    sample->rows = sample->key_bytes = sample->value_bytes = 0;
    rocksdb_iter_seek(rows, (const char *)sample->first, sizeof(sample->first));
    /* The seek does not count: on a slow disk it alone would use up the time. */
    uint64_t end_ms = store_background_now_ms() + SAMPLING_MS_MAX;
    for (; rocksdb_iter_valid(rows); rocksdb_iter_next(rows)) {
        size_t key_size, value_size;
        (void)rocksdb_iter_key(rows, &key_size);
        (void)rocksdb_iter_value(rows, &value_size);
        sample->key_bytes += key_size;
        sample->value_bytes += value_size;
        if (++sample->rows == STORE_SAMPLE_ROWS_MAX ||
            sample->key_bytes + sample->value_bytes >= STORE_SAMPLE_BYTES_MAX ||
            store_background_now_ms() >= end_ms)
            break;
    }
    rocksdb_iter_destroy(rows);
    rocksdb_readoptions_destroy(options);
}

static void sampling_run(struct store_read_job *job)
{
    struct store_sampling *sampling = (struct store_sampling *)job;
    uint64_t end_ms = store_background_now_ms() + SAMPLING_MS_MAX;
    size_t taken = 0;
    do
        sample_take(rocks_of(sampling->kv)->db, &sampling->samples[taken++]);
    while (taken < sampling->count && store_background_now_ms() < end_ms);
    sampling->count = taken;
}

static void sampling_done(struct store_read_job *job)
{
    ((struct store_sampling *)job)->is_running = false;
}

void store_rocks_sample(struct store_kv *kv, struct store_sampling *sampling)
{
    TORC_ASSERT(!sampling->is_running);
    TORC_ASSERT(sampling->count > 0 && sampling->count <= STORE_SAMPLES_MAX);
    sampling->job = (struct store_read_job){.run = sampling_run, .done = sampling_done};
    sampling->kv = kv;
    sampling->is_running = true;
    store_readers_submit(rocks_of(kv)->readers, STORE_READ_WALK, &sampling->job);
}
