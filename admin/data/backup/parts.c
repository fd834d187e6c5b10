#include "admin/data/backup/parts.h"

#include "lib/base/assert.h"
#include "lib/collection/bundle.h"
#include "lib/collection/page.h"

/* ---- Making parts ---- */

struct walk {
    const struct admin_parts_source *source;
    struct collection_head head;
    struct admin_record part; /* The one that `bundle` is being filled for. */
    struct base_builder bundle, bytes;
    size_t pages_at; /* Where the pages begin in `bundle`. */
};

static bool part_give(struct walk *walk, bool has_more)
{
    walk->part.value = base_builder_bytes(&walk->bundle);
    walk->part.has_more = has_more;
    bool good = walk->source->take(walk->source->context, &walk->part);
    walk->part.continues = true;
    walk->bundle.size = walk->pages_at;
    return good;
}

/* Reads a child into `page`, and adds it to the part. */
static enum torc_status child_add(struct walk *walk, struct collection_reference child, int level,
                                  struct collection_page *page)
{
    if (child.number == 0 || child.number >= walk->head.next_page || child.count == 0)
        return TORC_DAMAGED;
    enum torc_status status =
        walk->source->get(walk->source->context, walk->head.id, child.number, &walk->bytes);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? TORC_DAMAGED : status;
    if (!collection_page_read(page, base_builder_bytes(&walk->bytes)) ||
        collection_page_level(page) != level || page->total_count != child.count)
        return TORC_DAMAGED;
    size_t size = walk->bundle.size - walk->pages_at;
    if (size > 0 && size + COLLECTION_BUNDLE_PAGE_HEAD_SIZE + walk->bytes.size > ADMIN_PART_SIZE &&
        !part_give(walk, true /* has_more */))
        return TORC_IO;
    collection_bundle_add(&walk->bundle, child.number, base_builder_bytes(&walk->bytes));
    return TORC_OK;
}

/* NOLINTNEXTLINE(misc-no-recursion): each call goes one level down. */
static enum torc_status children_add(struct walk *walk, const struct collection_page *parent)
{
    int level = collection_page_level(parent);
    struct collection_page page;
    enum torc_status status = TORC_OK;
    if (level == 0)
        return TORC_OK;
    collection_page_init(&page, base_allocator_system(), 0 /* level */);
    for (size_t i = 0; i < parent->count && status == TORC_OK; i++) {
        status = child_add(walk, collection_page_child(parent, i), level - 1, &page);
        if (status == TORC_OK)
            status = children_add(walk, &page);
    }
    collection_page_fini(&page);
    return status;
}

enum torc_status admin_parts_make(const struct admin_record *record,
                                  const struct admin_parts_source *source)
{
    struct walk walk = {.source = source,
                        .part = *record,
                        .bundle = base_builder_empty(base_allocator_system()),
                        .bytes = base_builder_empty(base_allocator_system())};
    struct collection_page root;
    enum torc_status status = TORC_OK;
    if (!collection_head_read(record->value, &walk.head))
        return TORC_DAMAGED;
    walk.part.is_collection = true;
    collection_bundle_begin(&walk.bundle, record->value, base_bytes_of(NULL, 0));
    walk.pages_at = walk.bundle.size;
    collection_page_init(&root, base_allocator_system(), 0 /* level */);
    for (int i = 0; i < COLLECTION_TREES && status == TORC_OK; i++)
        status = collection_page_read(&root, walk.head.roots[i]) ? children_add(&walk, &root)
                                                                 : TORC_DAMAGED;
    if (status == TORC_OK && !part_give(&walk, false /* has_more */))
        status = TORC_IO;
    collection_page_fini(&root);
    base_builder_fini(&walk.bundle);
    base_builder_fini(&walk.bytes);
    return status;
}

/* ---- Restoring parts ---- */

static struct collection_bundle bundle_of(struct base_bytes value)
{
    struct collection_bundle bundle;
    bool is_read = collection_bundle_read(value, &bundle);
    TORC_ASSERT(is_read);
    return bundle;
}

size_t admin_part_largest_page(struct base_bytes value)
{
    const struct collection_bundle bundle = bundle_of(value);
    struct base_bytes page;
    uint64_t number;
    size_t size = 0;
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);)
        size = page.size > size ? page.size : size;
    return size;
}

struct collection_times admin_part_times(struct base_bytes value)
{
    return collection_head_times(bundle_of(value).head);
}

struct base_bytes admin_part_shift(struct base_bytes value, int64_t shift_ms,
                                   struct base_builder *scratch)
{
    if (shift_ms == 0)
        return value;
    struct base_bytes head = bundle_of(value).head;
    if (!collection_head_is_timed(head))
        return value;
    scratch->size = 0;
    base_builder_append(scratch, value);
    collection_head_shift(scratch->data + (head.data - value.data), head.size, shift_ms);
    return base_builder_bytes(scratch);
}

/* The head has children, but says that it has never made a page. collection_load refuses that. */
void admin_part_write_unfinished(struct base_bytes value, struct base_builder *out)
{
    const struct collection_bundle bundle = bundle_of(value);
    struct base_builder bytes = base_builder_empty(out->allocator);
    struct collection_head head;
    bool is_read = collection_head_read(bundle.head, &head);
    TORC_ASSERT(is_read);
    head.next_page = 1;
    collection_head_write(&head, &bytes);
    collection_bundle_begin(out, base_builder_bytes(&bytes), bundle.garbage);
    base_builder_append(out, bundle.pages);
    base_builder_fini(&bytes);
}
