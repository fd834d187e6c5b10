#include "shard/machine/state/empty_ranges.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "shard/machine/format/keys.h"
#include "shard/store/state/filter.h"
#include "tests/lib/machine_fixture.h"

enum { KEYS = 600, LARGE_SIZE = 20000 };

struct replica {
    struct fixture fixture;
    struct store_kv *disk;
};

/* Opens the machine anew, as a start of the process does. */
static void restart(struct replica *replica, bool has_filter)
{
    struct fixture *fixture = &replica->fixture;
    struct store_filter_config config = store_filter_config_for(1 << 20, 7 /* seed */);
    shard_machine_close(fixture->machine);
    fixture->machine = NULL;
    if (fixture->kv != replica->disk)
        store_kv_close(fixture->kv);
    fixture->kv =
        has_filter ? store_filter_new(fixture->allocator, replica->disk, &config) : replica->disk;
    fixture_reopen(fixture);
}

static void begin(struct replica *replica, unsigned vnode_bits, uint32_t level, bool has_filter)
{
    static struct shard_vnode vnodes[1 << 14];
    static uint8_t request[1 << 19];
    struct fixture *fixture = &replica->fixture;
    fixture_init_bare(fixture);
    replica->disk = fixture->kv;
    fixture->level = level;
    fixture->config.vnode_bits = vnode_bits;
    fixture->config.limits.value_size_max = LARGE_SIZE;
    restart(replica, has_filter);
    for (uint32_t i = 0; i < 1u << vnode_bits; i++)
        vnodes[i] = (struct shard_vnode){i, 1};
    size_t size = shard_genesis_write(vnodes, 1u << vnode_bits, request, sizeof(request));
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    fixture_apply(fixture);
    fixture_write(fixture);
}

static void end(struct replica *replica)
{
    restart(replica, false /* has_filter */);
    fixture_fini(&replica->fixture);
}

static const char *name(uint32_t number)
{
    static char key[16];
    snprintf(key, sizeof(key), "key%u", number);
    return key;
}

/* Writes small and large values, with and without an expiry. Returns the gets of the disk. */
static uint64_t load(struct replica *replica, uint32_t first)
{
    static char large[LARGE_SIZE];
    uint64_t gets = store_sim_kv_counters(replica->disk).gets;
    memset(large, 'x', sizeof(large) - 1);
    for (uint32_t i = first; i < first + KEYS; i++) {
        struct wire_op op = op_put(name(i), i % 50 < 2 ? large : "small");
        if (i % 2 == 1) {
            op.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
            op.b = 2 * FIXTURE_START_MS;
        }
        (void)fixture_do_op(&replica->fixture, op);
    }
    return store_sim_kv_counters(replica->disk).gets - gets;
}

static void delete_every(struct replica *replica, uint32_t step, uint32_t end)
{
    for (uint32_t i = 0; i < end; i += step)
        (void)fixture_do_op(&replica->fixture, op_delete(name(i)));
}

/* A first load asks the disk nothing. After a restart it does, until the rows are deleted. */
Test(shard_empty_ranges, new_keys_of_empty_vnodes_cost_no_gets)
{
    struct replica replica;
    begin(&replica, FIXTURE_VNODE_BITS, CLUSTER_LEVEL_STEADY, true /* has_filter */);
    cr_assert_eq(load(&replica, 0), 0);
    restart(&replica, true /* has_filter */);
    cr_assert_geq(load(&replica, KEYS), KEYS);
    delete_every(&replica, 1, 2 * KEYS);
    cr_assert_eq(load(&replica, 0), 0);
    end(&replica);
}

/* Rows at the end of the index, where garbage is, do not keep deleted expiries from being new again. */
Test(shard_empty_ranges, the_index_of_expiries_is_empty_beside_garbage)
{
    struct replica replica;
    struct wire_op far = op_put("far", "value");
    far.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
    far.b = SHARD_GARBAGE_MS + 1;
    begin(&replica, 12 /* vnode_bits */, CLUSTER_LEVEL_STEADY, true /* has_filter */);
    (void)fixture_do_op(&replica.fixture, far);
    (void)load(&replica, 0);
    delete_every(&replica, 1, KEYS);
    cr_assert_eq(fixture_space_count(&replica.fixture, 'e'), 1);
    cr_assert_lt(load(&replica, 0), KEYS / 20);
    (void)fixture_do_op(&replica.fixture, op_delete("far"));
    cr_assert_eq(fixture_space_count(&replica.fixture, 'e'), KEYS / 2);
    end(&replica);
}

/* Without sums nothing is known to be empty. The end of the first count starts the cover. */
Test(shard_empty_ranges, cover_waits_for_the_first_count)
{
    struct replica replica;
    begin(&replica, 12 /* vnode_bits */, 0 /* level */, true /* has_filter */);
    (void)fixture_do_op(&replica.fixture, op_put("old", "value"));
    (void)fixture_do_op(&replica.fixture, op_get("none"));
    cr_assert_eq(store_filter_stats(replica.fixture.kv).absent, 0);
    replica.fixture.level = CLUSTER_LEVEL_STEADY;
    fixture_count_rows(&replica.fixture);
    cr_assert(bytes_are(fixture_do_op(&replica.fixture, op_get("old")).bytes, "value"));
    cr_assert_lt(load(&replica, 0), KEYS / 10);
    end(&replica);
}

/* A replica with a filter, which restarts, has the rows, the hash and the work of one without. That holds with
 * fewer vnodes than the filter has ranges, with as many, and with more. */
Test(shard_empty_ranges, replicas_with_and_without_a_filter_agree)
{
    static const unsigned all_bits[] = {0, 9, 12, 14};
    for (size_t i = 0; i < sizeof(all_bits) / sizeof(all_bits[0]); i++) {
        struct replica replicas[2];
        for (int has_filter = 0; has_filter < 2; has_filter++) {
            struct replica *replica = &replicas[has_filter];
            begin(replica, all_bits[i], CLUSTER_LEVEL_STEADY, has_filter);
            (void)load(replica, 0);
            delete_every(replica, 3, KEYS);
            restart(replica, has_filter);
            delete_every(replica, 2, KEYS);
            (void)load(replica, KEYS / 4);
        }
        struct fixture *without = &replicas[0].fixture, *with = &replicas[1].fixture;
        cr_assert(all_bits[i] == 0 || store_filter_stats(with->kv).absent > KEYS / 10);
        cr_assert_eq(fixture_info(with).hash, fixture_info(without).hash);
        cr_assert_eq(fixture_content(with), fixture_content(without));
        cr_assert_eq(shard_machine_take_work(with->machine),
                     shard_machine_take_work(without->machine));
        end(&replicas[0]);
        end(&replicas[1]);
    }
}
