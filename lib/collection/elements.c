#include "lib/collection/elements.h"

#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "lib/collection/words.h"

enum {
    HASH_SIZE = 5,
    /* Redis's bounds for its compact encodings. */
    FLAT_COUNT_MAX = 512,
    FLAT_SORTED_COUNT_MAX = 128,
    FLAT_WORD_SIZE_MAX = 64,
};

/* ---- Keys of the trees ---- */

static bool is_sorted(const struct collection *collection)
{
    return collection->head.type == BASE_TYPE_ZSET;
}

static bool is_unhashed(const struct collection *collection)
{
    return collection->head.is_flat && !is_sorted(collection);
}

static struct collection_tree tree_of_names(struct collection *collection)
{
    return (struct collection_tree){collection, is_sorted(collection)};
}

/* Each tree has memory for one key, which is valid until the next one is made. */
static struct base_bytes key_make(struct collection_tree tree, struct base_bytes prefix,
                                  struct base_bytes name)
{
    struct base_builder *key = &tree.collection->keys[tree.index];
    key->size = 0;
    base_builder_reserve(key, prefix.size + name.size);
    base_builder_append(key, prefix);
    base_builder_append(key, name);
    return base_builder_bytes(key);
}

static struct base_bytes hashed_key(struct collection *collection, struct base_bytes name)
{
    uint8_t hash[sizeof(uint64_t)];
    base_put_be64(hash, base_hash(name));
    return key_make(tree_of_names(collection), base_bytes_of(hash, HASH_SIZE), name);
}

static struct base_bytes scored_key(struct collection *collection, double score,
                                    struct base_bytes name)
{
    uint8_t bytes[COLLECTION_SCORE_SIZE];
    collection_score_write(bytes, score);
    return key_make(collection_first_tree(collection), base_bytes_of(bytes, sizeof(bytes)), name);
}

/* False: the item is damaged. */
static bool element_read(struct collection_tree tree, struct collection_item item,
                         struct collection_element *ret_element)
{
    struct collection *collection = tree.collection;
    bool is_scored = is_sorted(collection) && tree.index == 0;
    size_t prefix = is_scored ? COLLECTION_SCORE_SIZE : is_unhashed(collection) ? 0 : HASH_SIZE;
    if (collection->head.type == BASE_TYPE_LIST) {
        *ret_element = (struct collection_element){.name = item.value, .score = 1};
        return true;
    }
    if (item.key.size < prefix || (tree.index == 1 && item.value.size != COLLECTION_SCORE_SIZE)) {
        collection_trouble(collection, TORC_DAMAGED);
        return false;
    }
    *ret_element =
        (struct collection_element){.name = base_slice_from(item.key, prefix), .score = 1};
    if (is_sorted(collection))
        ret_element->score = collection_score_read(is_scored ? item.key.data : item.value.data);
    else
        ret_element->value = item.value;
    return true;
}

static bool element_at(struct collection_tree tree, uint64_t rank,
                       struct collection_element *ret_element)
{
    struct collection_item item;
    return collection_tree_get(tree, rank, &item) && element_read(tree, item, ret_element);
}

bool collection_element_at(struct collection *collection, uint64_t rank,
                           struct collection_element *ret_element)
{
    return element_at(collection_first_tree(collection), rank, ret_element);
}

/* ---- Flat hashes and sets ---- */

/* If no element has the name, *ret_rank is where it belongs. */
static bool flat_find(struct collection *collection, struct base_bytes name, uint64_t *ret_rank)
{
    struct collection_tree tree = collection_first_tree(collection);
    struct collection_item item = {{NULL, 0}, {NULL, 0}};
    uint64_t rank = 0, end = collection_tree_count(tree);
    int64_t number = 0, other = 0;
    if (collection->head.type == BASE_TYPE_HASH) {
        while (collection_tree_get(tree, rank, &item) && !base_bytes_equal(item.key, name))
            rank++;
    } else if (base_number_read(name, &number)) {
        while (rank < end && collection_tree_get(tree, (rank + end) / 2, &item)) {
            if (base_number_read(item.key, &other) && other < number)
                rank = (rank + end) / 2 + 1;
            else
                end = (rank + end) / 2;
        }
    }
    *ret_rank = rank;
    return collection_tree_get(tree, rank, &item) && base_bytes_equal(item.key, name);
}

static bool stays_flat(const struct collection *collection, struct collection_element element,
                       bool is_new)
{
    uint64_t count = collection_count(collection) + is_new;
    size_t size = collection->roots[0].page.bytes.size + element.name.size + element.value.size;
    if (!is_sorted(collection) && size > (size_t)COLLECTION_FLAT_PAGES * collection->head.page_size)
        return false;
    if (collection->head.type == BASE_TYPE_SET)
        return count <= FLAT_COUNT_MAX && base_number_read(element.name, &(int64_t){0});
    return count <= (is_sorted(collection) ? FLAT_SORTED_COUNT_MAX : FLAT_COUNT_MAX) &&
           element.name.size <= FLAT_WORD_SIZE_MAX && element.value.size <= FLAT_WORD_SIZE_MAX;
}

/* Gives all names their hashes. The collection never becomes flat again. */
static void flat_end(struct collection *collection)
{
    struct collection_page flat = collection->roots[0].page;
    collection_page_init(&collection->roots[0].page, collection->config.allocator, 0 /* level */);
    collection->last[0].leaf = NULL;
    collection->head.is_flat = false;
    for (size_t i = 0; i < flat.count; i++) {
        struct collection_item item = collection_page_item(&flat, i);
        item.key = hashed_key(collection, item.key);
        (void)collection_tree_put(collection_first_tree(collection), item);
    }
    collection_page_fini(&flat);
}

/* ---- By name ---- */

bool collection_element_find(struct collection *collection, struct base_bytes name,
                             struct collection_element *ret_element)
{
    struct collection_tree tree = tree_of_names(collection);
    struct collection_item item;
    uint64_t rank;
    if (is_unhashed(collection))
        return flat_find(collection, name, &rank) && element_at(tree, rank, ret_element);
    item.key = hashed_key(collection, name);
    if (!collection_tree_find(tree, item.key, NULL /* rank */, &item.value) ||
        !element_read(tree, item, ret_element))
        return false;
    ret_element->name = name;
    return true;
}

static bool sorted_put(struct collection *collection, struct collection_element element)
{
    struct collection_tree scores = collection_first_tree(collection);
    struct collection_element old;
    uint8_t score[COLLECTION_SCORE_SIZE];
    bool is_new = !collection_element_find(collection, element.name, &old);
    if (!is_new)
        (void)collection_tree_delete(scores, scored_key(collection, old.score, element.name));
    else
        collection->head.is_flat &= stays_flat(collection, element, is_new);
    (void)collection_tree_put(
        scores,
        (struct collection_item){.key = scored_key(collection, element.score, element.name)});
    collection_score_write(score, element.score);
    if (!TORC_MUTANT(SCORE_NOT_INDEXED))
        (void)collection_tree_put(tree_of_names(collection),
                                  (struct collection_item){hashed_key(collection, element.name),
                                                           base_bytes_of(score, sizeof(score))});
    return is_new;
}

bool collection_element_put(struct collection *collection, struct collection_element element)
{
    struct collection_tree tree = collection_first_tree(collection);
    struct collection_item item = {element.name, element.value};
    uint64_t rank;
    if (is_sorted(collection))
        return sorted_put(collection, element);
    if (collection->head.type == BASE_TYPE_LIST) {
        collection_tree_insert(tree, UINT64_MAX, (struct collection_item){.value = element.name});
        return true;
    }
    if (collection->head.is_flat) {
        bool is_new = !flat_find(collection, element.name, &rank);
        if (stays_flat(collection, element, is_new)) {
            (is_new ? collection_tree_insert : collection_tree_set)(tree, rank, item);
            return is_new;
        }
        flat_end(collection);
    }
    item.key = hashed_key(collection, element.name);
    return collection_tree_put(tree, item);
}

bool collection_element_remove(struct collection *collection, struct base_bytes name)
{
    struct collection_tree tree = tree_of_names(collection);
    struct collection_element old;
    uint64_t rank;
    if (is_unhashed(collection)) {
        bool is_there = flat_find(collection, name, &rank);
        collection_tree_remove(tree, rank, is_there);
        return is_there;
    }
    if (!is_sorted(collection))
        return collection_tree_delete(tree, hashed_key(collection, name));
    if (!collection_element_find(collection, name, &old))
        return false;
    struct base_bytes hashed = hashed_key(collection, name);
    (void)collection_tree_delete(collection_first_tree(collection),
                                 scored_key(collection, old.score, name));
    (void)collection_tree_delete(tree, hashed);
    return true;
}

/* ---- By rank and score ---- */

void collection_elements_remove(struct collection *collection, uint64_t rank, uint64_t count)
{
    struct collection_tree first = collection_first_tree(collection);
    struct collection_element element;
    if (is_sorted(collection) && rank == 0 && count >= collection_count(collection)) {
        collection_tree_remove(tree_of_names(collection), 0, count);
    } else if (is_sorted(collection) && count > 0 && collection_tree_want(first, rank, count)) {
        for (uint64_t i = 0; i < count && collection_element_at(collection, rank + i, &element);
             i++)
            (void)collection_tree_delete(tree_of_names(collection),
                                         hashed_key(collection, element.name));
    }
    collection_tree_remove(first, rank, count);
}

uint64_t collection_element_rank(struct collection *collection, double score,
                                 struct base_bytes name)
{
    return collection_tree_rank(collection_first_tree(collection),
                                scored_key(collection, score, name));
}

uint64_t collection_elements_up_to(struct collection *collection, double score)
{
    uint8_t next[COLLECTION_SCORE_SIZE];
    collection_score_write(next, score);
    base_put_be64(next, base_get_be64(next) + 1); /* No score has all bits set. */
    return collection_tree_rank(collection_first_tree(collection),
                                base_bytes_of(next, sizeof(next)));
}

/* ---- Scans ---- */

static uint64_t hash_of(struct base_bytes key)
{
    return (uint64_t)key.data[0] << 32 | base_get_be32(key.data + 1);
}

uint64_t collection_elements_scan(struct collection *collection, uint64_t cursor, uint64_t count,
                                  void (*take)(void *context, struct collection_element element),
                                  void *context)
{
    struct collection_tree tree = tree_of_names(collection);
    struct collection_element element;
    struct collection_item item;
    uint8_t first[sizeof(uint64_t)];
    if (collection->head.is_flat) {
        bool is_there = collection_tree_want(collection_first_tree(collection), 0, UINT64_MAX);
        for (uint64_t i = 0; is_there && collection_element_at(collection, i, &element); i++)
            take(context, element);
        return 0;
    }
    if (cursor >> 8 * HASH_SIZE != 0)
        return 0;
    base_put_be64(first, cursor);
    uint64_t rank =
        collection_tree_rank(tree, base_bytes_of(first + sizeof(first) - HASH_SIZE, HASH_SIZE));
    if (collection->trouble != TORC_OK || !collection_tree_want(tree, rank, count + 1))
        return 0;
    /* The next step begins at a hash, so this one must not end between two names that share one. */
    for (uint64_t i = 0; collection_tree_get(tree, rank + i, &item); i++) {
        if (!element_read(tree, item, &element))
            break;
        if (i >= count && (hash_of(item.key) != cursor || TORC_MUTANT(CURSOR_AMID_HASH)))
            return hash_of(item.key);
        cursor = hash_of(item.key);
        take(context, element);
    }
    return 0;
}
