#include "paxos/shared/window.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { SLOTS = 300 };

static struct consensus_entry entry_at(uint64_t slot, struct base_buffer *value)
{
    struct base_generation generation = {.round = 1, .node = 1, .incarnation = 1};
    return (struct consensus_entry){.slot = slot,
                                    .generation = generation,
                                    .origin = generation,
                                    .kind = CONSENSUS_VALUE,
                                    .value = value};
}

/* Random puts, overwrites and drops give the same contents as an array, and every reference is
 * released. */
Test(replica_window, holds_what_an_array_would)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct counting counting;
        const struct base_allocator *allocator = counting_init(&counting);
        struct base_pool pool;
        base_pool_init(&pool, allocator, 1 << 20);
        struct base_prng prng = base_prng_seeded(seed);
        struct base_buffer *model[SLOTS] = {NULL};
        struct replica_window window;
        uint64_t first = base_prng_range(&prng, 1, 20), last = first - 1;
        replica_window_init(&window, allocator, first);
        for (uint32_t step = 0; step < 400; step++) {
            if (base_prng_chance(&prng, 1, 20) && last >= first) {
                uint64_t to = base_prng_range(&prng, first, last);
                replica_window_drop(&window, to);
                for (; first <= to; first++)
                    model[first] = NULL;
            } else if (first < SLOTS - 1) {
                uint64_t most = first + 40 < SLOTS - 1 ? first + 40 : SLOTS - 1;
                uint64_t slot = base_prng_range(&prng, first, most);
                struct base_buffer *value = base_buffer_new(&pool, 4);
                struct consensus_entry entry = entry_at(slot, value);
                replica_window_put(&window, &entry);
                base_buffer_unref(value);
                model[slot] = value;
                last = slot > last ? slot : last;
            }
            cr_assert_eq(window.first, first);
            cr_assert_eq(window.last, last);
            for (uint64_t s = 0; s < SLOTS; s++) {
                const struct replica_slot *found = replica_window_get(&window, s);
                cr_assert_eq(found == NULL ? NULL : found->entry.value, model[s]);
            }
        }
        replica_window_fini(&window);
        base_pool_fini(&pool);
        counting_fini(&counting);
    }
}

/* A new put into a slot resets its acknowledgements. */
Test(replica_window, put_resets_acknowledgements)
{
    struct counting counting;
    struct replica_window window;
    replica_window_init(&window, counting_init(&counting), 1);
    struct consensus_entry entry = entry_at(7, NULL);
    entry.kind = CONSENSUS_NOOP;
    replica_window_put(&window, &entry)->acks = 7;
    replica_window_put(&window, &entry);
    cr_assert_eq(replica_window_get(&window, 7)->acks, 0);
    cr_assert_null(replica_window_get(&window, 6));
    cr_assert_eq(replica_value_size(&entry), 0);
    cr_assert_gt(replica_entry_cost(&entry), 0);
    replica_window_fini(&window);
    counting_fini(&counting);
}
