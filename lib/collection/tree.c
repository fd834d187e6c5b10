#include "lib/collection/tree.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"

/* An inner page with fewer children is not split, even if its separators make it too large. So each
 * level has about half as many pages as the one below, at most. */
enum { SPLIT_CHILDREN_MIN = 4 };

/* The way from the root to a place in a leaf. */
struct path {
    struct {
        struct collection_node *node;
        size_t index;
    } steps[COLLECTION_LEVEL_MAX + 1];
    size_t leaf; /* The step that has the leaf. */
};

/* Lists and streams grow at their ends. A page is not split in half there, or it would stay half empty. */
enum end { END_NONE, END_FIRST, END_LAST };

static struct collection_node *root_of(struct collection_tree tree)
{
    return &tree.collection->roots[tree.index];
}

static uint8_t level_of(const struct collection_node *node)
{
    return collection_page_level(&node->page);
}

static struct collection_reference reference_to(const struct collection_node *node)
{
    return (struct collection_reference){node->number, node->page.total_count,
                                         node->page.total_size};
}

static bool is_broken(const struct collection *collection)
{
    return collection->trouble != TORC_OK && collection->trouble != TORC_IO;
}

/* ---- Searching ---- */

/* Gets a child, which only this reference may lead to. Otherwise a few damaged pages could stand for
 * billions of items, and a walk over them would pass no limit. NULL: there is trouble. */
static struct collection_node *child_reach(struct collection *collection,
                                           const struct collection_node *parent, size_t index)
{
    struct collection_node *child = collection_node_child(collection, parent, index);
    if (child == NULL)
        return NULL;
    if (child->reached.shape == collection->shape &&
        (child->reached.parent != parent->number || child->reached.index != index)) {
        collection_trouble(collection, TORC_DAMAGED);
        return NULL;
    }
    child->reached.parent = parent->number;
    child->reached.index = index;
    child->reached.shape = collection->shape;
    return child;
}

/* The rank may be the count of the tree. False: there is trouble. */
static bool path_by_rank(struct collection_tree tree, uint64_t rank, struct path *path)
{
    collection_spend(tree.collection, COLLECTION_WORK_ITEM);
    struct collection_node *node = is_broken(tree.collection) ? NULL : root_of(tree);
    for (path->leaf = 0; node != NULL; path->leaf++) {
        size_t index =
            level_of(node) == 0 ? (size_t)rank : collection_page_child_by_rank(&node->page, &rank);
        path->steps[path->leaf].node = node;
        path->steps[path->leaf].index = index;
        if (level_of(node) == 0)
            return true;
        node = child_reach(tree.collection, node, index);
    }
    return false;
}

static bool has_key_at(const struct collection_page *page, size_t index, struct base_bytes key)
{
    return index < page->count && base_bytes_equal(collection_page_item(page, index).key, key);
}

/* Goes to the place where the key is or belongs. False: there is trouble, and the path ends above `leaf`. */
static bool path_by_key(struct collection_tree tree, struct base_bytes key, struct path *path)
{
    collection_spend(tree.collection, COLLECTION_WORK_PAGE + key.size);
    struct collection_node *node = is_broken(tree.collection) ? NULL : root_of(tree);
    for (path->leaf = 0; node != NULL; path->leaf++) {
        bool is_leaf = level_of(node) == 0;
        size_t index = collection_page_search(&node->page, is_leaf ? 0 : 1, key);
        index -= !is_leaf && !has_key_at(&node->page, index, key);
        path->steps[path->leaf].node = node;
        path->steps[path->leaf].index = index;
        if (is_leaf)
            return true;
        node = collection_node_child(tree.collection, node, index);
    }
    return false;
}

/* Returns the rank to which the first `step_count` steps lead. Most searches by key do not need it. */
static uint64_t path_rank(const struct path *path, size_t step_count)
{
    uint64_t rank = 0;
    for (size_t i = 0; i < step_count; i++)
        rank += collection_page_rank(&path->steps[i].node->page, path->steps[i].index);
    return rank;
}

static bool path_has_key(const struct path *path, struct base_bytes key)
{
    return has_key_at(&path->steps[path->leaf].node->page, path->steps[path->leaf].index, key);
}

static bool items_fit(struct collection *collection, uint64_t count)
{
    uint64_t count_max = collection->config.item_count_max;
    if (count_max == 0 || count <= count_max - collection->item_count)
        return true;
    collection_trouble(collection, TORC_TOO_LARGE);
    return false;
}

bool collection_tree_get(struct collection_tree tree, uint64_t rank,
                         struct collection_item *ret_item)
{
    const struct collection_node *leaf = tree.collection->last[tree.index].leaf;
    uint64_t index = rank - tree.collection->last[tree.index].rank;
    if (rank >= collection_tree_count(tree) || !items_fit(tree.collection, 1))
        return false;
    tree.collection->item_count++;
    if (leaf == NULL || index >= leaf->page.count) {
        struct path path;
        if (!path_by_rank(tree, rank, &path))
            return false;
        leaf = path.steps[path.leaf].node;
        index = path.steps[path.leaf].index;
        tree.collection->last[tree.index].leaf = leaf;
        tree.collection->last[tree.index].rank = rank - index;
    }
    *ret_item = collection_page_item(&leaf->page, (size_t)index);
    collection_spend(tree.collection,
                     COLLECTION_WORK_ITEM + ret_item->key.size + ret_item->value.size);
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static bool node_want(struct collection *collection, const struct collection_node *node,
                      uint64_t rank, uint64_t count)
{
    bool is_there = true;
    if (level_of(node) == 0)
        return true;
    for (size_t i = collection_page_child_by_rank(&node->page, &rank);
         i < node->page.count && count > 0; i++) {
        uint64_t rest = collection_page_child(&node->page, i).count - rank;
        uint64_t taken = rest < count ? rest : count;
        const struct collection_node *child = child_reach(collection, node, i);
        is_there &= child != NULL && node_want(collection, child, rank, taken);
        count -= taken;
        rank = 0;
    }
    return is_there;
}

/* Returns the bytes below those children of an inner page that lie wholly in the range. */
static uint64_t covered_size(const struct collection_page *page, uint64_t rank, uint64_t count)
{
    uint64_t size = 0, first = 0;
    for (size_t i = 0; i < page->count; i++) {
        struct collection_reference child = collection_page_child(page, i);
        size += first >= rank && first - rank + child.count <= count ? child.size : 0;
        first += child.count;
    }
    return size;
}

bool collection_tree_want(struct collection_tree tree, uint64_t rank, uint64_t count)
{
    const struct collection_config *config = &tree.collection->config;
    const struct collection_node *root = root_of(tree);
    if (rank >= collection_tree_count(tree))
        return true;
    if ((config->keeps_pages || config->item_count_max != 0) &&
        root->page.total_size > config->read_size_max && level_of(root) > 0 &&
        covered_size(&root->page, rank, count) > config->read_size_max)
        collection_trouble(tree.collection, TORC_TOO_LARGE);
    /* After a missing page, a search asks for more items than it may need. */
    if (tree.collection->trouble == TORC_OK &&
        !items_fit(tree.collection, base_min(count, collection_tree_count(tree) - rank)))
        return false;
    return node_want(tree.collection, root_of(tree), rank, count);
}

uint64_t collection_tree_rank(struct collection_tree tree, struct base_bytes key)
{
    struct path path;
    bool has_leaf = path_by_key(tree, key, &path);
    return path_rank(&path, path.leaf + has_leaf);
}

bool collection_tree_find(struct collection_tree tree, struct base_bytes key, uint64_t *ret_rank,
                          struct base_bytes *ret_value)
{
    struct path path;
    if (!path_by_key(tree, key, &path) || !path_has_key(&path, key))
        return false;
    if (ret_rank != NULL)
        *ret_rank = path_rank(&path, path.leaf + 1);
    *ret_value =
        collection_page_item(&path.steps[path.leaf].node->page, path.steps[path.leaf].index).value;
    return true;
}

/* ---- Splitting ---- */

static void change_begin(struct collection_tree tree)
{
    tree.collection->last[tree.index].leaf = NULL;
    tree.collection->shape++;
    if (tree.collection->change == COLLECTION_UNCHANGED)
        tree.collection->change = COLLECTION_PATCHED;
}

/* A parent whose reference stays the same need not be written. */
static void child_update(struct collection_node *parent, size_t index,
                         const struct collection_node *child)
{
    struct collection_reference old = collection_page_child(&parent->page, index);
    if (old.count == child->page.total_count && old.size == child->page.total_size)
        return;
    collection_page_set_child(&parent->page, index, reference_to(child));
    parent->state = COLLECTION_DIRTY;
}

/* Returns the shortest beginning of `right` that is above `left`. */
static struct base_bytes separator_of(struct base_bytes left, struct base_bytes right)
{
    size_t size = 0;
    while (size < left.size && size < right.size && left.data[size] == right.data[size])
        size++;
    return base_bytes_of(right.data, size < right.size ? size + 1 : size);
}

/* Returns the index of the first item that goes to the right page. */
static size_t split_point(const struct collection_page *page, enum end end)
{
    size_t least = collection_page_level(page) == 0 ? 1 : SPLIT_CHILDREN_MIN / 2, index = least;
    if (end != END_NONE)
        return end == END_FIRST ? 1 : page->count - 1;
    while (index < page->count - least && page->offsets[index] < page->bytes.size / 2)
        index++;
    return index;
}

/* Splits a child until its parts fit, or cannot be split. So a large item gets a leaf of its own. */
/* NOLINTNEXTLINE(misc-no-recursion): each call halves the bytes, or takes off one large item. */
static void child_split(struct collection *collection, struct collection_node *parent, size_t index,
                        struct collection_node *left, enum end end)
{
    bool is_leaf = level_of(left) == 0;
    if (left->page.bytes.size <= collection->head.page_size ||
        left->page.count < (is_leaf ? 2 : SPLIT_CHILDREN_MIN))
        return;
    size_t point = split_point(&left->page, end);
    struct collection_node *right = collection_node_new(collection, level_of(left));
    struct base_bytes separator = collection_page_item(&left->page, point).key;
    if (is_leaf)
        separator = separator_of(collection_page_item(&left->page, point - 1).key, separator);
    else
        collection_page_insert_child(&right->page, 0, base_bytes_of(NULL, 0),
                                     collection_page_child(&left->page, point));
    collection_page_append(&right->page, &left->page, is_leaf ? point : point + 1);
    collection_page_insert_child(&parent->page, index + 1, separator, reference_to(right));
    collection_page_remove(&left->page, point, left->page.count - point);
    left->state = parent->state = COLLECTION_DIRTY;
    if (!TORC_MUTANT(SPLIT_KEEPS_COUNT))
        child_update(parent, index, left);

    child_split(collection, parent, index + 1, right, END_NONE);
    child_split(collection, parent, index, left, END_NONE);
}

static void pages_swap(struct collection_node *a, struct collection_node *b)
{
    struct collection_page page = a->page;
    a->page = b->page;
    b->page = page;
}

/* Moves a root that is too large for the head into a page. If that page cannot be split, the new root has
 * only one child. The first tree of a flat hash or set has no order of keys, so it must stay one leaf. */
static void root_fit(struct collection_tree tree, enum end end)
{
    struct collection *collection = tree.collection;
    struct collection_node *root = root_of(tree);
    bool stays =
        collection->head.is_flat && collection->head.type != BASE_TYPE_ZSET && tree.index == 0;
    while (!stays && root->page.bytes.size > collection->head.page_size && !is_broken(collection)) {
        struct collection_node *child =
            collection_node_new(collection, (uint8_t)(level_of(root) + 1));
        pages_swap(root, child);
        collection_page_insert_child(&root->page, 0, base_bytes_of(NULL, 0), reference_to(child));
        child_split(collection, root, 0, child, end);
    }
}

/* Carries a change of the page at `step` up to the root. */
static void path_mend(struct collection_tree tree, const struct path *path, size_t step,
                      enum end end)
{
    path->steps[step].node->state = COLLECTION_DIRTY;
    for (; step > 0; step--) {
        struct collection_node *node = path->steps[step].node, *parent = path->steps[step - 1].node;
        child_update(parent, path->steps[step - 1].index, node);
        child_split(tree.collection, parent, path->steps[step - 1].index, node, end);
    }
    root_fit(tree, end);
}

/* ---- Adding ---- */

/* Begins a new leaf at an end of the tree. The full leaf beside it need not be written. */
static void leaf_begin(struct collection_tree tree, const struct path *path,
                       struct collection_item item, enum end end)
{
    const struct collection_page *full = &path->steps[path->leaf].node->page;
    struct collection_page *parent = &path->steps[path->leaf - 1].node->page;
    struct collection_node *leaf = collection_node_new(tree.collection, 0 /* level */);
    struct base_bytes separator =
        separator_of(collection_page_item(full, full->count - 1).key, item.key);
    collection_page_insert(&leaf->page, 0, item);
    collection_page_insert_child(parent, end == END_FIRST ? 0 : parent->count, separator,
                                 reference_to(leaf));
    path_mend(tree, path, path->leaf - 1, end);
}

static void path_insert(struct collection_tree tree, const struct path *path,
                        struct collection_item item, enum end end)
{
    struct collection_page *leaf = &path->steps[path->leaf].node->page;
    collection_spend(tree.collection, COLLECTION_WORK_PAGE + item.key.size + item.value.size);
    change_begin(tree);
    if (path->steps[path->leaf].index == leaf->count &&
        path_rank(path, path->leaf + 1) == collection_tree_count(tree))
        end = END_LAST;
    if (end != END_NONE && path->leaf > 0 &&
        leaf->bytes.size + collection_item_size(item) > tree.collection->head.page_size) {
        leaf_begin(tree, path, item, end);
        return;
    }
    collection_page_insert(leaf, path->steps[path->leaf].index, item);
    path_mend(tree, path, path->leaf, end);
}

static void path_replace(struct collection_tree tree, const struct path *path,
                         struct collection_item item)
{
    struct collection_page *leaf = &path->steps[path->leaf].node->page;
    change_begin(tree);
    collection_page_remove(leaf, path->steps[path->leaf].index, 1);
    collection_page_insert(leaf, path->steps[path->leaf].index, item);
    path_mend(tree, path, path->leaf, END_NONE);
}

bool collection_tree_put(struct collection_tree tree, struct collection_item item)
{
    struct path path;
    if (!path_by_key(tree, item.key, &path))
        return false;
    bool is_new = !path_has_key(&path, item.key);
    if (is_new)
        path_insert(tree, &path, item, END_NONE);
    else
        path_replace(tree, &path, item);
    return is_new;
}

void collection_tree_insert(struct collection_tree tree, uint64_t rank, struct collection_item item)
{
    struct path path;
    uint64_t count = collection_tree_count(tree);
    if (path_by_rank(tree, rank < count ? rank : count, &path))
        path_insert(tree, &path, item, rank == 0 ? END_FIRST : END_NONE);
}

void collection_tree_set(struct collection_tree tree, uint64_t rank, struct collection_item item)
{
    struct path path;
    if (rank < collection_tree_count(tree) && path_by_rank(tree, rank, &path))
        path_replace(tree, &path, item);
}

/* ---- Removing ---- */

/* Deletes the pages of a subtree that the command has read. The others become garbage. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static void child_cut(struct collection *collection, const struct collection_node *parent,
                      size_t index)
{
    struct collection_reference child = collection_page_child(&parent->page, index);
    if (collection_node_find(collection, child.number) == NULL) {
        if (!TORC_MUTANT(CUT_MAKES_NO_GARBAGE))
            collection_reference_write(
                base_builder_grow(&collection->garbage, COLLECTION_REFERENCE_SIZE), child);
        return;
    }
    struct collection_node *node = collection_node_child(collection, parent, index);
    if (node == NULL)
        return;
    for (size_t i = 0; level_of(node) > 0 && i < node->page.count; i++)
        child_cut(collection, node, i);
    node->state = COLLECTION_GONE;
}

/* Moves the items of child `index` + 1 into the child before it. False: they do not fit. */
static bool children_merge(struct collection *collection, struct collection_node *parent,
                           size_t index)
{
    struct base_bytes separator = collection_page_item(&parent->page, index + 1).key;
    bool are_leaves = level_of(parent) == 1;
    if (are_leaves && collection_page_child(&parent->page, index).size +
                              collection_page_child(&parent->page, index + 1).size >=
                          collection->head.page_size)
        return false; /* The references say so, and neither leaf must be read. */
    struct collection_node *left = collection_node_child(collection, parent, index);
    struct collection_node *right = collection_node_child(collection, parent, index + 1);
    if (left == NULL || right == NULL || left == right ||
        (!are_leaves && left->page.bytes.size + right->page.bytes.size + separator.size >
                            collection->head.page_size))
        return false;

    if (!are_leaves)
        collection_page_insert_child(&left->page, left->page.count, separator,
                                     collection_page_child(&right->page, 0));
    collection_page_append(&left->page, &right->page, are_leaves ? 0 : 1);
    left->state = COLLECTION_DIRTY;
    right->state = COLLECTION_GONE;
    collection_page_remove(&parent->page, index + 1, 1);
    child_update(parent, index, left);
    return true;
}

static void node_remove(struct collection *collection, struct collection_node *node, uint64_t rank,
                        uint64_t count);

/* Removes some, but not all items below a child. A page tries to merge only when it falls below a quarter,
 * so that further removals do not read its neighbours again and again. False: there is trouble. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static bool child_shrink(struct collection *collection, struct collection_node *parent,
                         size_t index, uint64_t rank, uint64_t count)
{
    struct collection_node *child = collection_node_child(collection, parent, index);
    if (child == NULL)
        return false;
    size_t quarter = collection->head.page_size / 4, before = child->page.bytes.size;
    node_remove(collection, child, rank, count);
    child_update(parent, index, child);
    if (before < quarter || child->page.bytes.size >= quarter)
        return true;
    if ((index == 0 || !children_merge(collection, parent, index - 1)) &&
        index + 1 < parent->page.count)
        (void)children_merge(collection, parent, index);
    return true;
}

/* Removes the children that lie wholly in the range, and returns the number of their items. */
static uint64_t children_cut(struct collection *collection, struct collection_node *node,
                             uint64_t rank, uint64_t count)
{
    uint64_t before = node->page.total_count, skipped = rank;
    size_t first = collection_page_child_by_rank(&node->page, &skipped), end;
    if (skipped > 0) {
        uint64_t rest = collection_page_child(&node->page, first++).count - skipped;
        count -= rest < count ? rest : count;
    }
    for (end = first; end < node->page.count; end++) {
        uint64_t whole = collection_page_child(&node->page, end).count;
        if (whole > count || whole == 0)
            break;
        child_cut(collection, node, end);
        count -= whole;
    }
    if (end > first)
        collection_page_remove(&node->page, first, end - first);
    return before - node->page.total_count;
}

/* Removes items that lie below this page: the end of one child, whole children, and the beginning of
 * another. Each round finds its child anew, since a merge changes the indexes. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static void node_remove(struct collection *collection, struct collection_node *node, uint64_t rank,
                        uint64_t count)
{
    node->state = COLLECTION_DIRTY;
    if (level_of(node) == 0) {
        collection_page_remove(&node->page, (size_t)rank, (size_t)count);
        return;
    }
    if (count > 1 && !collection->config.cuts_in_order)
        count -= children_cut(collection, node, rank, count);
    while (count > 0 && rank < node->page.total_count && !is_broken(collection)) {
        uint64_t inner = rank, before = node->page.total_count;
        size_t index = collection_page_child_by_rank(&node->page, &inner);
        uint64_t rest = collection_page_child(&node->page, index).count - inner;
        uint64_t taken = rest < count ? rest : count;
        if (inner == 0 && taken == rest) {
            child_cut(collection, node, index);
            collection_page_remove(&node->page, index, 1);
        } else if (!child_shrink(collection, node, index, inner, taken)) {
            /* The run goes on, only to name the pages at the other end of the range. */
            collection_trouble(collection, TORC_IO);
        }
        rank += taken - (before - node->page.total_count);
        count -= taken;
    }
}

/* Takes the only child of the root into the head, if the command has read it. It must leave room there, or
 * a queue of about that length would make and delete a page again and again. */
static void root_shrink(struct collection_tree tree)
{
    struct collection_node *root = root_of(tree);
    if (root->page.count == 0)
        root->page.bytes.data[0] = 0;
    while (level_of(root) > 0 && root->page.count == 1 &&
           collection_node_find(tree.collection, collection_page_child(&root->page, 0).number)) {
        struct collection_node *child = collection_node_child(tree.collection, root, 0);
        if (child == NULL || child->page.bytes.size > tree.collection->head.page_size / 2)
            return;
        collection_page_own(
            &child->page); /* The source may delete it before the head is written. */
        pages_swap(root, child);
        child->state = COLLECTION_GONE;
    }
}

void collection_tree_remove(struct collection_tree tree, uint64_t rank, uint64_t count)
{
    uint64_t total = collection_tree_count(tree);
    collection_spend(tree.collection, COLLECTION_WORK_PAGE);
    if (rank >= total || count == 0 || is_broken(tree.collection))
        return;
    change_begin(tree);
    node_remove(tree.collection, root_of(tree), rank, count < total - rank ? count : total - rank);
    root_shrink(tree);
}

bool collection_tree_delete(struct collection_tree tree, struct base_bytes key)
{
    struct base_bytes value;
    uint64_t rank;
    if (!collection_tree_find(tree, key, &rank, &value))
        return false;
    collection_tree_remove(tree, rank, 1);
    return true;
}

/* ---- Copying ---- */

/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static void node_copy(struct collection *to, struct collection_node *copy, struct collection *from,
                      const struct collection_node *node)
{
    bool is_page = collection_page_read(&copy->page, base_builder_bytes(&node->page.bytes));
    TORC_ASSERT(is_page);
    collection_spend(to, COLLECTION_WORK_PAGE + 2 * node->page.bytes.size);
    for (size_t i = 0; level_of(node) > 0 && i < node->page.count; i++) {
        const struct collection_node *child = child_reach(from, node, i);
        if (child == NULL)
            return;
        struct collection_node *below = collection_node_new(to, level_of(child));
        node_copy(to, below, from, child);
        collection_page_set_child(&copy->page, i, reference_to(below));
    }
}

/* A copy item by item has full pages, but a large one would take seconds. That one goes page by page. */
void collection_copy(struct collection *to, struct collection *from)
{
    enum { REPACKED_SIZE_MAX = 64 << 10 };
    if (from->config.keeps_pages && collection_size(from) > from->config.read_size_max)
        collection_trouble(from, TORC_TOO_LARGE);
    bool is_there = collection_tree_want(collection_first_tree(from), 0, UINT64_MAX);
    struct collection_item item;
    if (!collection_tree_want(collection_second_tree(from), 0, UINT64_MAX) || !is_there)
        return;
    collection_start(to, from->head.type);
    to->head.is_extended = from->head.is_extended;
    to->head.is_flat = from->head.is_flat;
    to->head.page_size = from->head.page_size;
    to->head.times = from->head.times;
    to->head.length = from->head.length;
    for (int i = 0; i < COLLECTION_TREES; i++) {
        if (collection_size(from) > REPACKED_SIZE_MAX) {
            node_copy(to, &to->roots[i], from, &from->roots[i]);
            continue;
        }
        for (uint64_t rank = 0; collection_tree_get((struct collection_tree){from, i}, rank, &item);
             rank++)
            collection_tree_insert((struct collection_tree){to, i}, UINT64_MAX, item);
    }
}
