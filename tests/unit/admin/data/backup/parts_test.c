#include "admin/data/backup/parts.h"

#include <criterion/criterion.h>

#include "lib/collection/bundle.h"
#include "lib/collection/tree.h"

enum { ITEMS = 3000, ITEM_SIZE = 300, LARGE_SIZE = 2 * ADMIN_PART_SIZE, PAGES_MAX = 2000 };

static struct collection_config config;
static struct base_builder whole, first_part;
static struct collection_bundle bundle;
static struct base_bytes pages[PAGES_MAX];
static bool is_owned[PAGES_MAX]; /* The head, or a page that has come, refers to this page. */
static size_t page_count, taken_pages, taken_parts, largest;
static bool has_ended;

static void children_own(struct base_bytes page)
{
    struct base_builder references = base_builder_empty(base_allocator_system());
    collection_children_append(page, &references);
    for (size_t at = 0; at < references.size; at += COLLECTION_REFERENCE_SIZE)
        is_owned[collection_reference_read(references.data + at).number] = true;
    base_builder_fini(&references);
}

/* Makes a collection with two trees of several levels, and one large item in each. */
static void start(void)
{
    static const uint8_t bytes[LARGE_SIZE];
    struct collection made;
    struct collection_head head;
    struct base_bytes page;
    uint64_t number;
    config = (struct collection_config){.allocator = base_allocator_system(),
                                        .value_size_max = LARGE_SIZE,
                                        .page_size = COLLECTION_PAGE_SIZE};
    whole = first_part = base_builder_empty(config.allocator);
    collection_init(&made, &config);
    collection_start(&made, BASE_TYPE_STREAM);
    for (int i = 0; i < 2 * ITEMS; i++)
        collection_tree_insert(
            (struct collection_tree){&made, i % 2}, UINT64_MAX,
            (struct collection_item){
                .value = base_bytes_of(bytes, i / 2 == 100 ? LARGE_SIZE : ITEM_SIZE)});
    collection_changes_write(&made, &whole);
    collection_fini(&made);
    cr_assert(collection_bundle_read(base_builder_bytes(&whole), &bundle) &&
              collection_head_read(bundle.head, &head));
    cr_assert(head.next_page <= PAGES_MAX && head.roots[0].data[0] > 1);
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page); page_count++)
        pages[number] = page;
    children_own(head.roots[0]);
    children_own(head.roots[1]);
}

static void finish(void)
{
    base_builder_fini(&whole);
    base_builder_fini(&first_part);
}

TestSuite(admin_parts, .init = start, .fini = finish);

static enum torc_status get(void *context, uint64_t id, uint64_t number, struct base_builder *page)
{
    (void)context, (void)id;
    page->size = 0;
    base_builder_append(page, pages[number]);
    return page->size == 0 ? TORC_NOT_FOUND : TORC_OK;
}

static bool take(void *context, const struct admin_record *record)
{
    struct collection_bundle part;
    struct base_bytes page;
    uint64_t number;
    size_t before = taken_pages;
    (void)context;
    cr_assert(record->is_collection && record->expiry_ms == 7 && !has_ended);
    cr_assert_eq(record->continues, taken_parts++ > 0);
    has_ended = !record->has_more;
    cr_assert(collection_bundle_read(record->value, &part) &&
              base_bytes_equal(part.head, bundle.head));
    for (size_t at = 0; collection_bundle_next(&part, &at, &number, &page); taken_pages++) {
        cr_assert(is_owned[number] && base_bytes_equal(page, pages[number]));
        is_owned[number] = false;
        children_own(page);
    }
    cr_assert(part.pages.size <= ADMIN_PART_SIZE || taken_pages == before + 1);
    if (admin_part_largest_page(record->value) > largest)
        largest = admin_part_largest_page(record->value);
    if (!record->continues)
        admin_part_write_unfinished(record->value, &first_part);
    return true;
}

static enum torc_status make(void)
{
    return admin_parts_make(&(struct admin_record){.value = bundle.head, .expiry_ms = 7},
                            &(struct admin_parts_source){get, take, NULL});
}

/* So an interrupted restore leaves no page without an owner. */
Test(admin_parts, each_page_comes_once_and_after_its_parent)
{
    cr_assert_eq(make(), TORC_OK);
    cr_assert(has_ended && taken_pages == page_count && taken_parts > 5);
    cr_assert(largest > LARGE_SIZE && largest < LARGE_SIZE + 16);
}

Test(admin_parts, an_unfinished_collection_cannot_be_read)
{
    struct collection_bundle part;
    struct collection loaded;
    cr_assert(make() == TORC_OK && collection_bundle_read(base_builder_bytes(&first_part), &part));
    for (int is_finished = 0; is_finished <= 1; is_finished++) {
        collection_init(&loaded, &config);
        collection_load(&loaded, is_finished ? bundle.head : part.head);
        cr_assert_eq(loaded.trouble, is_finished ? TORC_OK : TORC_DAMAGED);
        collection_fini(&loaded);
    }
}

Test(admin_parts, a_missing_page_is_damage)
{
    pages[page_count / 2].size = 0;
    cr_assert(make() == TORC_DAMAGED && !has_ended);
}

Test(admin_parts, a_page_that_lacks_an_item_is_damage)
{
    cr_assert_eq(pages[1].data[0], 0, "it is a leaf");
    pages[1].size -= collection_item_size((struct collection_item){.value.size = ITEM_SIZE});
    cr_assert(make() == TORC_DAMAGED && !has_ended);
}
