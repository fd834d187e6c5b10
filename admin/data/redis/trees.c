#include "admin/data/redis/trees.h"

#include <string.h>

#include "admin/data/backup/parts.h"
#include "admin/data/backup/spool.h"
#include "lib/base/assert.h"
#include "lib/collection/fields.h"

/* Shares of the workspace's memory. The first portion decides whether a collection is one record. Later
 * ones are smaller, since an insert into a shallow tree is cheaper. */
enum { FIRST_PORTION_SHARE = 32, PORTION_SHARE = 1024, PENDING_SHARE = 512 };

/* Separators can double the bytes of a collection's items. */
static_assert(2 * (ADMIN_WORKSPACE_MEMORY / FIRST_PORTION_SHARE) <= ADMIN_PART_SIZE,
              "a collection of one portion fits into a request");

/* ---- Portions ---- */

static bool portion_take(void *context, struct collection *collection)
{
    struct admin_trees *trees = context;
    struct collection_item item;
    trees->has_portions = true;
    trees->timed_count += collection->head.times.count;
    trees->spill.size_max = trees->space->memory_max / PORTION_SHARE;
    for (int i = 0; i < COLLECTION_TREES; i++) {
        const struct collection_tree tree = {collection, i};
        for (uint64_t rank = 0; !trees->has_failed && collection_tree_get(tree, rank, &item);
             rank++)
            trees->has_failed = !admin_sorter_add(&trees->sorters[i], item);
    }
    return !trees->has_failed && collection->trouble == TORC_OK;
}

static bool backlog_check(struct admin_trees *trees, bool good)
{
    trees->has_failed |= !good;
    return good || admin_workspace_fail(trees->space);
}

static bool backlog_write(void *context, uint64_t offset, const void *from, size_t size)
{
    struct admin_trees *trees = context;
    if (trees->backlog.file == NULL)
        trees->backlog.file = admin_spool_file_make(trees->space->dir);
    FILE *file = trees->backlog.file;
    trees->backlog.size = offset + size;
    trees->backlog.block_end = 0;
    return backlog_check(trees, file != NULL && fseeko(file, (off_t)offset, SEEK_SET) == 0 &&
                                    fwrite(from, size, 1, file) == 1);
}

static bool backlog_read(void *context, uint64_t offset, void *to, size_t size)
{
    struct admin_trees *trees = context;
    TORC_ASSERT(size <= ADMIN_BACKLOG_BLOCK_SIZE / 2 && offset + size <= trees->backlog.size);
    if (offset < trees->backlog.block_start || offset + size > trees->backlog.block_end) {
        /* A search that has passed its entry turns back, so the block reaches back too. */
        uint64_t start = offset - offset % (ADMIN_BACKLOG_BLOCK_SIZE / 2);
        uint64_t end = start + ADMIN_BACKLOG_BLOCK_SIZE;
        end = end < trees->backlog.size ? end : trees->backlog.size;
        if (!backlog_check(trees,
                           admin_spool_file_read(trees->backlog.file, start, trees->backlog.block,
                                                 (size_t)(end - start))))
            return false;
        trees->backlog.block_start = start;
        trees->backlog.block_end = end;
    }
    memcpy(to, trees->backlog.block + (offset - trees->backlog.block_start), size);
    return true;
}

void admin_trees_init(struct admin_trees *trees, const struct admin_workspace *space)
{
    *trees = (struct admin_trees){.space = space,
                                  .spill = {.take = portion_take,
                                            .write = backlog_write,
                                            .read = backlog_read,
                                            .pending_max = 1 + space->memory_max / PENDING_SHARE,
                                            .context = trees},
                                  .sorters = {{.space = space}, {.space = space}},
                                  .bundle = base_builder_empty(space->allocator)};
    admin_trees_clear(trees);
}

void admin_trees_clear(struct admin_trees *trees)
{
    for (int i = 0; i < COLLECTION_TREES && trees->has_portions; i++)
        admin_sorter_clear(&trees->sorters[i]);
    if (trees->backlog.file != NULL)
        fclose(trees->backlog.file);
    trees->backlog.file = NULL;
    trees->has_portions = false;
    trees->timed_count = 0;
    trees->spill.size_max = trees->space->memory_max / FIRST_PORTION_SHARE;
}

void admin_trees_fini(struct admin_trees *trees)
{
    admin_trees_clear(trees);
    base_builder_fini(&trees->bundle);
}

/* ---- Pages, from the leaves up ---- */

struct level {
    struct collection_page page;   /* The page that is being filled. */
    struct base_builder separator; /* It will stand before that page in the parent. */
};

struct build {
    const struct collection_config *config;
    struct collection_head head;
    struct base_builder roots[COLLECTION_TREES];
    bool has_keys; /* The tree is ordered by its keys, and not only by rank. */
    struct level levels[COLLECTION_LEVEL_MAX + 1];
    size_t height;
    uint64_t count;
    /* The second tree of a hash begins with so many items by time. These are the keys at both ends. */
    uint64_t timed_count;
    struct base_builder first_time, last_time;
    enum torc_status status;
    struct admin_spool spool;
    admin_record_taker take;
    void *context;
};

static bool build_require(struct build *build, bool holds, enum torc_status failure)
{
    if (!holds && build->status == TORC_OK)
        build->status = failure;
    return build->status == TORC_OK;
}

/* Each inner page but the last of its level has two children, so the limit of items bounds the height. */
static void level_add(struct build *build)
{
    TORC_ASSERT(build->height <= COLLECTION_LEVEL_MAX);
    struct level *level = &build->levels[build->height];
    collection_page_init(&level->page, build->config->allocator, (uint8_t)build->height++);
    level->separator = base_builder_empty(build->config->allocator);
}

static void separator_set(struct level *level, struct base_bytes separator)
{
    base_builder_clear(&level->separator);
    base_builder_append(&level->separator, separator);
}

/* Stores the page of a level, and gives it to its parent. An inner page takes a second child whatever its
 * separator's size is, and so never has two large ones. */
/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level up. */
static void page_end(struct build *build, size_t index)
{
    struct level *level = &build->levels[index], *parent = level + 1;
    struct collection_page *page = &level->page;
    const struct collection_reference child = {build->head.next_page++, page->total_count,
                                               page->total_size};
    struct base_bytes separator = base_builder_bytes(&level->separator);
    if (build_require(build,
                      page->bytes.size <=
                          (size_t)build->config->value_size_max + COLLECTION_PAGE_SLACK,
                      TORC_TOO_LARGE) &&
        build->take != NULL)
        (void)build_require(build,
                            admin_spool_add(&build->spool,
                                            (struct admin_page_name){.number = child.number},
                                            base_builder_bytes(&page->bytes)),
                            TORC_IO);
    collection_page_remove(page, 0, page->count);
    if (index + 1 == build->height)
        level_add(build);
    size_t size = collection_item_size(
        (struct collection_item){separator, base_bytes_of(NULL, COLLECTION_REFERENCE_SIZE)});
    if (parent->page.count >= 2 && parent->page.bytes.size + size > build->head.page_size)
        page_end(build, index + 1);
    if (parent->page.count == 0) {
        separator_set(parent, separator);
        separator = base_bytes_of(NULL, 0);
    }
    collection_page_insert_child(&parent->page, parent->page.count, separator, child);
}

static bool item_add(void *context, struct collection_item item)
{
    struct build *build = context;
    struct collection_page *leaf = &build->levels[0].page;
    if (!build_require(build, ++build->count <= UINT32_MAX, TORC_TOO_LARGE))
        return false;
    if (build->count == 1 && build->timed_count > 0)
        base_builder_append(&build->first_time, item.key);
    if (build->count == build->timed_count)
        base_builder_append(&build->last_time, item.key);
    if (leaf->count > 0) {
        struct base_bytes last = collection_page_item(leaf, leaf->count - 1).key;
        if (!build_require(build, !build->has_keys || !base_bytes_equal(last, item.key),
                           TORC_MALFORMED))
            return false;
        if (leaf->bytes.size + collection_item_size(item) > build->head.page_size) {
            /* The separator is the shortest beginning of the key that is above the last one. */
            size_t size = 0;
            while (size < last.size && last.data[size] == item.key.data[size])
                size++;
            page_end(build, 0);
            separator_set(&build->levels[0], base_bytes_of(item.key.data, size + build->has_keys));
        }
    }
    collection_page_insert(leaf, leaf->count, item);
    return build->status == TORC_OK;
}

/* Returns the number of items. */
static uint64_t tree_build(struct build *build, struct admin_sorter *sorter, int tree)
{
    build->height = build->count = 0;
    level_add(build);
    (void)build_require(build, admin_sorter_drain(sorter, item_add, build), TORC_IO);
    size_t top = 0;
    while (build->status == TORC_OK &&
           (top + 1 < build->height || build->levels[top].page.bytes.size > build->head.page_size))
        page_end(build, top++);
    const struct collection_page *root = &build->levels[top].page;
    base_builder_append(&build->roots[tree], base_builder_bytes(&root->bytes));
    build->head.roots[tree] = base_builder_bytes(&build->roots[tree]);
    build->head.size += root->total_size;
    for (size_t i = 0; i < build->height; i++) {
        collection_page_fini(&build->levels[i].page);
        base_builder_fini(&build->levels[i].separator);
    }
    return build->count;
}

/* ---- Records ---- */

static enum torc_status page_get(void *context, uint64_t, uint64_t number,
                                 struct base_builder *page)
{
    struct build *build = context;
    return admin_spool_get(&build->spool, (struct admin_page_name){.number = number}, page);
}

static bool part_take(void *context, const struct admin_record *record)
{
    const struct build *build = context;
    return build->take(build->context, record);
}

static enum torc_status portions_give(struct admin_trees *trees, struct collection *collection,
                                      struct admin_record record, admin_record_taker take,
                                      void *context)
{
    struct base_builder empty = base_builder_empty(trees->space->allocator);
    struct build build = {.config = &collection->config,
                          .head = {.type = collection->head.type,
                                   .is_extended = collection->head.is_extended,
                                   .length = collection->head.length,
                                   .page_size = collection->head.page_size,
                                   .next_page = 1},
                          .roots = {empty, empty},
                          .first_time = empty,
                          .last_time = empty,
                          .has_keys = collection->head.type != BASE_TYPE_LIST,
                          .status = portion_take(trees, collection) ? TORC_OK : TORC_IO,
                          .spool.dir = trees->space->dir,
                          .take = take,
                          .context = context};
    uint64_t counts[COLLECTION_TREES] = {0};
    for (int i = 0; i < COLLECTION_TREES && build.status == TORC_OK; i++) {
        build.timed_count = i == 1 ? trees->timed_count : 0;
        counts[i] = tree_build(&build, &trees->sorters[i], i);
    }
    if (build.status == TORC_OK && take != NULL) {
        if (trees->timed_count > 0)
            build.head.times =
                collection_times_of(counts[0], counts[1], base_builder_bytes(&build.first_time),
                                    base_builder_bytes(&build.last_time));
        collection_head_write(&build.head, &trees->bundle);
        record.value = base_builder_bytes(&trees->bundle);
        build.status =
            admin_parts_make(&record, &(struct admin_parts_source){page_get, part_take, &build});
        TORC_ASSERT(build.status != TORC_DAMAGED); /* The spool checks what the disk returns. */
    }
    admin_spool_clear(&build.spool);
    for (int i = 0; i < COLLECTION_TREES; i++)
        base_builder_fini(&build.roots[i]);
    base_builder_fini(&build.first_time);
    base_builder_fini(&build.last_time);
    return build.status;
}

enum torc_status admin_trees_give(struct admin_trees *trees, struct collection *collection,
                                  struct admin_record record, admin_record_taker take,
                                  void *context)
{
    trees->bundle.size = 0;
    if (trees->has_portions)
        return portions_give(trees, collection, record, take, context);
    if (collection_fields_end(collection) == COLLECTION_DELETED)
        return TORC_NOT_FOUND;
    if (collection->trouble != TORC_OK)
        return TORC_TOO_LARGE;
    if (take == NULL)
        return TORC_OK;
    collection_changes_write(collection, &trees->bundle);
    record.value = base_builder_bytes(&trees->bundle);
    record.is_collection = true;
    return take(context, &record) ? TORC_OK : TORC_IO;
}
