#include "lib/base/sift.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

enum { ITEMS = 40, SEEDS = 50, STEPS = 500 };

struct item {
    uint64_t key;
    size_t index;
    bool is_in;
};

static bool is_before(const struct item *a, const struct item *b)
{
    return a->key < b->key;
}

static void placed(struct item *item, size_t index)
{
    item->index = index;
}

static bool is_less(uint64_t a, uint64_t b)
{
    return a < b;
}

/* After any adds and removals, each item knows its index, and none comes before its parent. */
Test(sift, keeps_the_order_and_the_indexes)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        struct item items[ITEMS] = {0}, *heap[ITEMS];
        size_t count = 0;
        bool good = true;
        for (size_t step = 0; good && step < STEPS; step++) {
            struct item *item = &items[base_prng_range(&prng, 0, ITEMS - 1)];
            item->is_in = !item->is_in;
            if (item->is_in) {
                item->key = base_prng_range(&prng, 0, seed);
                heap[count] = item;
                BASE_SIFT_UP(heap, count++, is_before, placed);
            } else if (item->index != --count) {
                heap[item->index] = heap[count];
                size_t at = BASE_SIFT_UP(heap, item->index, is_before, placed);
                BASE_SIFT_DOWN(heap, count, at, is_before, placed);
            }
            for (size_t i = 0; i < count; i++)
                good &= heap[i]->is_in && heap[i]->index == i &&
                        (i == 0 || !is_before(heap[i], heap[(i - 1) / 2]));
        }
        cr_assert(good, "seed %d", (int)seed);
    }
}

/* Any array becomes a heap that gives all its numbers in ascending order. */
Test(sift, sorts_an_array)
{
    for (size_t size = 0; size <= ITEMS; size++) {
        struct base_prng prng = base_prng_seeded(size);
        uint64_t heap[ITEMS], last = 0, left[ITEMS] = {0};
        for (size_t i = 0; i < size; i++)
            left[heap[i] = base_prng_range(&prng, 0, ITEMS - 1)]++;
        for (size_t at = size / 2; at > 0; at--)
            BASE_SIFT_DOWN(heap, size, at - 1, is_less, BASE_SIFT_UNTRACKED);
        for (size_t count = size; count > 0;) {
            cr_assert(heap[0] >= last && left[heap[0]]-- > 0);
            last = heap[0];
            heap[0] = heap[--count];
            BASE_SIFT_DOWN(heap, count, 0, is_less, BASE_SIFT_UNTRACKED);
        }
    }
}

Test(sift, never_passes_an_equal_item)
{
    struct item items[3] = {0}, *heap[] = {&items[0], &items[1], &items[2]};
    size_t at = BASE_SIFT_UP(heap, 2, is_before, placed);
    BASE_SIFT_DOWN(heap, 3, 0, is_before, placed);
    cr_assert(at == 2 && heap[0] == &items[0]);
}
