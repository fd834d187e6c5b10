#include "lib/collection/tree.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/unit/lib/collection/stored.h"

enum { SEEDS = 12, ITEMS_MAX = 2000, KEY_SIZE_MAX = 200, VALUE_SIZE_MAX = 600 };

/* An item of the plain array. In a list its number is the beginning of its value. */
struct plain {
    uint32_t number, value_size;
};

struct model {
    struct stored stored;
    struct base_prng prng;
    bool is_list;
    struct plain items[ITEMS_MAX];
    uint64_t count;
};

static uint64_t up_to(struct model *model, uint64_t most)
{
    return base_prng_range(&model->prng, 0, most);
}

/* Keys have the order of their numbers. One run of numbers in four shares a long beginning, which makes
 * separators larger than a page. */
static struct collection_item item_of(const struct model *model, struct plain plain)
{
    static uint8_t key[KEY_SIZE_MAX], value[VALUE_SIZE_MAX];
    size_t size = (plain.number >> 6) % 4 == 0 ? KEY_SIZE_MAX : 5;
    memset(key, 0, size);
    base_put_be32(key, plain.number >> 6);
    key[size - 1] = plain.number & 63;
    base_put_be32(value, plain.number);
    return (struct collection_item){base_bytes_of(key, model->is_list ? 0 : size),
                                    base_bytes_of(value, plain.value_size)};
}

static void item_add(struct model *model, struct collection_tree tree, uint64_t mode)
{
    struct plain plain = {(uint32_t)up_to(model, 4000),
                          4 + (uint32_t)up_to(model, up_to(model, 20) == 0 ? 500 : 8)};
    uint64_t rank = mode == 0 ? 0 : mode == 1 ? model->count : up_to(model, model->count);
    bool is_new = rank == model->count || mode != 2;
    if (model->is_list) {
        (is_new ? collection_tree_insert : collection_tree_set)(tree, rank, item_of(model, plain));
    } else {
        if (mode == 1 && model->count > 0)
            plain.number = model->items[model->count - 1].number + 1;
        for (rank = 0; rank < model->count && model->items[rank].number < plain.number;)
            rank++;
        is_new = rank == model->count || model->items[rank].number != plain.number;
        TORC_ASSERT(collection_tree_rank(tree, item_of(model, plain).key) == rank);
        bool is_added = collection_tree_put(tree, item_of(model, plain));
        TORC_ASSERT(is_added == is_new);
    }
    memmove(model->items + rank + is_new, model->items + rank,
            (model->count - rank) * sizeof(plain));
    model->items[rank] = plain;
    model->count += is_new;
}

static void range_remove(struct model *model, struct collection_tree tree, uint64_t count)
{
    uint64_t rank = up_to(model, 3) == 0 ? 0 : up_to(model, model->count - 1);
    if (count > 1 || model->is_list)
        collection_tree_remove(tree, rank, count);
    else
        (void)collection_tree_delete(tree, item_of(model, model->items[rank]).key);
    count = count < model->count - rank ? count : model->count - rank;
    model->count -= count;
    memmove(model->items + rank, model->items + rank + count,
            (model->count - rank) * sizeof(struct plain));
}

static void items_compare(struct model *model, char name)
{
    struct collection_tree tree = collection_first_tree(stored_open(&model->stored, name));
    struct collection_item item;
    uint64_t rank = 0;
    for (; collection_tree_get(tree, rank, &item); rank++) {
        struct collection_item plain = item_of(model, model->items[rank]);
        TORC_ASSERT(base_bytes_equal(item.key, plain.key) &&
                    base_bytes_equal(item.value, plain.value));
    }
    cr_assert_eq(rank, model->count);
    stored_close(&model->stored, false /* keeps */);
}

/* One command: some additions, or some removals, or both. */
static void command_run(struct model *model)
{
    struct collection *collection = stored_open(&model->stored, 'a');
    struct collection_tree tree = collection_first_tree(collection);
    uint64_t mode = up_to(model, 3), removals = up_to(model, 4);
    if (collection->head.type == BASE_TYPE_NONE)
        collection_start(collection, model->is_list ? BASE_TYPE_LIST : BASE_TYPE_STREAM);
    for (uint64_t i = up_to(model, up_to(model, 1) * 80); i < UINT64_MAX; i--) {
        if (model->count == 0 || (up_to(model, 3) >= removals && model->count < ITEMS_MAX))
            item_add(model, tree, mode);
        else
            range_remove(model, tree, i > 0 ? 1 : 1 + up_to(model, up_to(model, model->count)));
    }
    stored_close(&model->stored, true /* keeps */);
    cr_assert_eq(model->stored.trouble, TORC_OK);
}

/* After each command the stored tree is sound, has the items of a plain array, and has lost no page. */
Test(tree, equals_a_plain_array)
{
    static struct model model;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        model = (struct model){.prng = base_prng_seeded(seed), .is_list = seed % 2 == 0};
        stored_init(&model.stored, (uint32_t)COLLECTION_PAGE_SIZE_MIN << seed / 2 % 3);
        model.stored.config.cuts_in_order = seed >= SEEDS / 2;
        for (int i = 0; i < 120; i++) {
            command_run(&model);
            stored_check(&model.stored);
            items_compare(&model, 'a');
        }
        collection_copy(stored_open(&model.stored, 'b'), stored_open(&model.stored, 'a'));
        stored_close(&model.stored, true /* keeps */);
        stored_check(&model.stored);
        items_compare(&model, 'b');
        stored_fini(&model.stored);
    }
}

/* Pushes fill their pages, and a long range goes without being read. */
Test(tree, work_does_not_grow_with_the_list)
{
    struct stored stored;
    stored_init(&stored, 256);
    stored_run(&stored, "RPUSH a 1..4000:x*8");
    stored_run(&stored, "LPUSH a 1..4000:x*8");
    cr_assert_lt(stored.keys[0].page_count, 8000 * 10 / 256 * 12 / 10);
    cr_assert_str_eq(stored_run(&stored, "LINDEX a 5000"), "xxxxxxxx");
    cr_assert_leq(stored.gets, 3);
    cr_assert_str_eq(stored_run(&stored, "LTRIM a 4010 4012"), "+OK");
    cr_assert_leq(stored.gets, 9);
    cr_assert_eq(stored.keys[0].page_count, 0);
    stored_fini(&stored);
}

/* Growing elements leave all pages half full. Then the rest of the first page fits into its neighbour. */
Test(tree, a_removal_does_not_merge_its_way_through_the_range)
{
    for (int is_old = 0; is_old < 2; is_old++) {
        struct stored stored;
        char line[LINE_SIZE_MAX];
        stored_init(&stored, 256);
        stored.config.cuts_in_order = is_old;
        stored_run(&stored, "RPUSH a 1..2000:x*8");
        for (int i = 0; i < 2000; i += 5) {
            snprintf(line, sizeof(line), "LSET a %d x*20", i);
            stored_run(&stored, line);
        }
        cr_assert_str_eq(stored_run(&stored, "LTRIM a 0 1"), "+OK");
        cr_assert(is_old ? stored.gets > 8 : stored.gets <= 4, "%d", (int)stored.gets);
        cr_assert_str_eq(stored_run(&stored, "LLEN a"), "i2");
        stored_check(&stored);
        stored_fini(&stored);
    }
}

/* If references share a child, then a few pages stand for very many items. No walk may follow them. */
Test(tree, a_shared_child_is_damage)
{
    struct stored stored;
    stored_init(&stored, 64);
    stored_run(&stored, "RPUSH a 1..4:x*60");
    uint8_t *page = stored.keys[0].pages[1].bytes.data;
    for (size_t i = 2; page[0] == 0; i++)
        page = stored.keys[0].pages[i].bytes.data;
    memcpy(page + 1 + 2 + COLLECTION_REFERENCE_SIZE, page + 1, 2 + COLLECTION_REFERENCE_SIZE);
    cr_assert_str_eq(stored_run(&stored, "LRANGE a 0 -1"), "");
    cr_assert_eq(stored.trouble, TORC_DAMAGED);
    cr_assert_str_eq(stored_run(&stored, "LPOS a y"), "");
    stored_fini(&stored);
}
