#include "shard/machine/memory/merge.h"

#include <stdio.h>

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"

enum { KEYS = 40 };

struct rig {
    struct counting counting;
    struct shard_merge merge;
    struct store_kv *kv;
    struct store_batch *batch;
    int expected[KEYS]; /* The value of each key. 0: the key does not exist. */
};

static struct base_bytes name(int key, char at[8])
{
    snprintf(at, 8, "k%02d", key);
    return base_bytes_text(at);
}

static void rig_write(struct rig *rig, int key, int value)
{
    char at[8];
    uint8_t byte = (uint8_t)value;
    if (value == 0)
        store_batch_delete(rig->batch, name(key, at));
    else
        store_batch_put(rig->batch, name(key, at), base_bytes_of(&byte, 1));
    rig->expected[key] = value;
}

static void rig_init(struct rig *rig, struct base_prng *prng)
{
    *rig = (struct rig){0};
    const struct base_allocator *allocator = counting_init(&rig->counting);
    rig->kv = store_sim_kv_new(allocator, 1);
    rig->batch = store_batch_new(allocator);
    for (int written = 0; written < 2; written++) {
        for (int i = 0; i < KEYS / 2; i++)
            rig_write(rig, (int)base_prng_range(prng, 0, KEYS - 1),
                      (int)base_prng_range(prng, 0, 3));
        if (written == 1)
            break;
        cr_assert_eq(store_kv_write(rig->kv, rig->batch), TORC_OK);
        store_batch_clear(rig->batch);
    }
    rig->merge = (struct shard_merge){.allocator = allocator, .kv = rig->kv, .batch = rig->batch};
}

static void rig_fini(struct rig *rig)
{
    shard_merge_close(&rig->merge);
    store_batch_free(rig->batch);
    store_kv_close(rig->kv);
    counting_fini(&rig->counting);
}

/* The merge returns every row of the range once, in order, as it will be when the batch is
 * written. */
Test(merge, batch_lies_on_top_of_the_store)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        struct rig rig;
        rig_init(&rig, &prng);
        char first_name[8], end_name[8], key_name[8];
        int end = (int)base_prng_range(&prng, 1, KEYS);
        rig.merge.end = name(end, end_name);
        int at = 0;
        for (int seeks = 0; seeks < 3; seeks++) {
            at = (int)base_prng_range(&prng, (uint64_t)at, KEYS);
            shard_merge_seek(&rig.merge, name(at, first_name));
            for (int rows = (int)base_prng_range(&prng, 0, KEYS); rows >= 0; rows--) {
                struct base_bytes key, value;
                while (at < end && rig.expected[at] == 0)
                    at++;
                enum torc_status status = shard_merge_next(&rig.merge, &key, &value);
                cr_assert_eq(status, at < end ? TORC_OK : TORC_NOT_FOUND);
                if (status != TORC_OK)
                    break;
                cr_assert(base_bytes_equal(key, name(at, key_name)));
                cr_assert(value.size == 1 && value.data[0] == rig.expected[at]);
                at++;
            }
        }
        rig_fini(&rig);
    }
}

/* If the store's iterator fails before the end, the merge reports damage, and not the end. */
Test(merge, iteration_that_ends_early_is_an_error)
{
    struct base_prng prng = base_prng_seeded(1);
    struct rig rig;
    struct base_bytes key, value;
    rig_init(&rig, &prng);
    rig.merge.end = base_bytes_text("z");
    store_sim_kv_faults_set(rig.kv, (struct store_sim_kv_faults){.iterator_end_ppm = 1000000});
    shard_merge_seek(&rig.merge, base_bytes_text("a"));
    cr_assert_eq(shard_merge_next(&rig.merge, &key, &value), TORC_DAMAGED);
    rig_fini(&rig);
}
