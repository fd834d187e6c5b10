/*
 * Measures how fast a node's store writes rows. This is the work of a shard that receives vnodes,
 * without anything else.
 *
 *   store-rate DIR KEYS VALUE_BYTES BEFORE
 *
 * DIR must not exist, and is not removed. First the program writes BEFORE rows of another shard,
 * since a real node has some too. When the store is idle, the program prints "ready" and waits for
 * a line on standard input. Then it writes KEYS rows, waits until all of them are in files, and
 * prints one line of JSON. Keys and values are those of a load (data.h). The rows pass through the
 * same layers as in torc-shard, in the order in which a move sends them.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "benchmarks/load/data.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/store/state/cache.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/state/gather.h"

enum {
    OTHER_GROUP = 1,
    GROUP = 4,
    VNODE_BITS = 12,
    /* The same sizes as in torc-shard: rows that are gathered, cached rows, and rows of an
     * entry. */
    GATHERED_MAX = 256 << 10,
    ROWS_MAX = 64 << 20,
    ENTRY_SIZE = 256 << 10,
    STATE_KEY_SIZE = SHARD_KEY_DATA_SIZE + DATA_KEY_SIZE,
    FLUSHED_SIZE = 1 << 20, /* Even an empty store reports up to this size as unflushed. */
    /* The store is idle if the process uses less than IDLE_US of processor time in IDLE_MS,
     * IDLE_TIMES times in a row. */
    IDLE_US = 20000,
    IDLE_MS = 500,
    IDLE_TIMES = 4,
};

struct place {
    uint64_t token, index;
};

struct stores {
    struct store_kv *rocks, *cache, *gather;
};

static uint64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void pause_ms(unsigned ms)
{
    const struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
    nanosleep(&pause, NULL);
}

static int place_compare(const void *a, const void *b)
{
    uint64_t left = ((const struct place *)a)->token, right = ((const struct place *)b)->token;
    return left < right ? -1 : left > right;
}

/* Returns the first `count` keys of a load. `sorted`: in the order of their tokens, as a shard
 * stores them. */
static struct place *places_new(uint64_t count, bool sorted)
{
    struct place *places = base_alloc(base_allocator_system(), count * sizeof(*places));
    for (uint64_t i = 0; i < count; i++) {
        uint8_t key[DATA_KEY_SIZE];
        data_key_write(key, i);
        places[i] = (struct place){ring_token(base_bytes_of(key, sizeof(key)), VNODE_BITS), i};
    }
    if (sorted)
        qsort(places, count, sizeof(*places), place_compare);
    return places;
}

static struct stores stores_open(const char *path)
{
    char error[512];
    struct stores stores = {NULL};
    struct store_rocks_config rocks = store_rocks_config_default(path);
    rocks.create = true;
    if (store_rocks_open(&rocks, error, sizeof(error), &stores.rocks) != TORC_OK) {
        fprintf(stderr, "store-rate: %s: %s\n", path, error);
        exit(1);
    }
    stores.cache = store_cache_new(base_allocator_system(), stores.rocks, ROWS_MAX, 1 /* seed */);
    stores.gather = store_gather_new(base_allocator_system(), stores.cache, GATHERED_MAX);
    return stores;
}

static void batch_write(struct store_kv *kv, struct store_batch *batch)
{
    enum torc_status status;
    while ((status = store_kv_write(kv, batch)) == TORC_BUSY)
        pause_ms(1);
    if (status != TORC_OK) {
        fputs("store-rate: the disk is full\n", stderr);
        exit(1);
    }
    store_batch_clear(batch);
}

static void row_put(struct store_batch *batch, uint32_t group, const struct place *place,
                    size_t value_size, struct base_prng *prng)
{
    static uint8_t value[SHARD_DATA_HEAD_SIZE + DATA_VALUE_SIZE_MAX];
    uint8_t state_key[STATE_KEY_SIZE], *key = state_key + SHARD_KEY_DATA_SIZE;
    data_key_write(key, place->index);
    shard_key_data_write(state_key, group, place->token, base_bytes_of(key, DATA_KEY_SIZE));
    shard_data_head_write(value, 1 + place->index, 0 /* expiry */);
    data_value_write(value + SHARD_DATA_HEAD_SIZE, value_size, key, prng);
    store_batch_put(batch, base_bytes_of(state_key, sizeof(state_key)),
                    base_bytes_of(value, SHARD_DATA_HEAD_SIZE + value_size));
}

/* Writes rows of all these keys to a group. Returns when they are in files. */
static void rows_write(struct stores *stores, uint32_t group, const struct place *places,
                       uint64_t count, size_t value_size)
{
    struct base_prng prng = base_prng_seeded(group);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    for (uint64_t i = 0; i < count; i++) {
        row_put(batch, group, &places[i], value_size, &prng);
        if (store_batch_size(batch) >= ENTRY_SIZE || i + 1 == count)
            batch_write(stores->gather, batch);
    }
    store_kv_flush(stores->gather);
    while (store_kv_unflushed_size(stores->gather) > FLUSHED_SIZE)
        pause_ms(1);
    store_batch_free(batch);
}

static uint64_t cpu_us(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

/* Waits until compactions have ended. */
static void wait_idle(void)
{
    for (int quiet = 0; quiet < IDLE_TIMES;) {
        uint64_t before_us = cpu_us();
        pause_ms(IDLE_MS);
        quiet = cpu_us() - before_us < IDLE_US ? quiet + 1 : 0;
    }
}

static void run(const char *path, uint64_t count, size_t value_size, uint64_t before)
{
    struct stores stores = stores_open(path);
    struct place *others = places_new(before, false), *places = places_new(count, true);
    rows_write(&stores, OTHER_GROUP, others, before, value_size);
    wait_idle();
    store_rocks_expect_bulk(stores.rocks, true); /* As a node does during such a move. */
    puts("ready");
    fflush(stdout);
    (void)getchar();
    uint64_t began_ns = now_ns();
    rows_write(&stores, GROUP, places, count, value_size);
    printf("{\"bytes\": %" PRIu64 ", \"seconds\": %.3f}\n", count * (DATA_KEY_SIZE + value_size),
           (double)(now_ns() - began_ns) / 1e9);
    store_kv_close(stores.gather);
    store_kv_close(stores.cache);
    store_kv_close(stores.rocks);
    base_free(base_allocator_system(), others, before * sizeof(*others));
    base_free(base_allocator_system(), places, count * sizeof(*places));
}

int main(int argc, char **argv)
{
    uint64_t count = argc == 5 ? strtoull(argv[2], NULL, 10) : 0;
    uint64_t before = argc == 5 ? strtoull(argv[4], NULL, 10) : 0;
    size_t value_size = argc == 5 ? strtoul(argv[3], NULL, 10) : 0;
    if (count == 0 || before == 0 || value_size < DATA_VALUE_SIZE_MIN ||
        value_size > DATA_VALUE_SIZE_MAX) {
        fprintf(stderr, "usage: store-rate DIR KEYS VALUE_BYTES BEFORE; VALUE_BYTES is %d to %d\n",
                DATA_VALUE_SIZE_MIN, DATA_VALUE_SIZE_MAX);
        return 2;
    }
    run(argv[1], count, value_size, before);
    return 0;
}
