#include "admin/data/redis/trees.h"

#include "lib/collection/bundle.h"
#include "lib/collection/fields.h"
#include "tests/unit/admin/data/redis/fixture.h"

enum { PAGES_MAX = 8192 };

static struct base_builder head, pages[PAGES_MAX];

static struct base_bytes name_of(uint64_t i, char text[static 256])
{
    /* Some names are larger than a page, and have long separators. */
    return base_bytes_of(text,
                         (size_t)snprintf(text, 256, "%0*u", i % 97 < 3 ? 200 : 1, (unsigned)i));
}

/* The element with the number `repeated` comes again at the end. */
static void value_write(enum base_type type, uint64_t count, uint64_t repeated)
{
    static const unsigned forms[] = {
        [BASE_TYPE_LIST] = 1, [BASE_TYPE_SET] = 2, [BASE_TYPE_HASH] = 4, [BASE_TYPE_ZSET] = 5};
    char text[256];
    in.size = 0;
    rdb_file_write_start(&in, RDB_VERSION_TIMED, 0);
    rdb_file_write_database(&in, 0);
    rdb_file_write_key(&in, forms[type], base_bytes_text("key"), 0);
    rdb_number_write(&in, count + (repeated < count));
    for (uint64_t i = 0; i < count + (repeated < count); i++) {
        rdb_string_write(&in, name_of(i < count ? i : repeated, text));
        if (type == BASE_TYPE_HASH)
            rdb_string_write(&in, name_of(i + 1, text));
        if (type == BASE_TYPE_ZSET)
            memcpy(base_builder_grow(&in, sizeof(double)), &(double){(double)(i % 2)},
                   sizeof(double));
    }
    rdb_file_write_end(&in, 0);
}

static bool part_keep(void *context, const struct admin_record *record)
{
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t number;
    (void)context;
    cr_assert(record->is_collection && collection_bundle_read(record->value, &bundle));
    head = base_builder_empty(base_allocator_system());
    base_builder_append(&head, bundle.head);
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);) {
        cr_assert_lt(number, PAGES_MAX);
        pages[number] = base_builder_empty(base_allocator_system());
        base_builder_append(&pages[number], page);
    }
    return true;
}

static enum torc_status page_get(void *context, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    (void)context;
    (void)size;
    *ret_page = base_builder_bytes(&pages[number]);
    return TORC_OK;
}

static enum torc_status value_read(admin_record_taker take)
{
    struct admin_rdb rdb = rewrite_file(base_builder_bytes(&in));
    enum torc_status status =
        admin_rdb_read(&rdb, &(struct admin_reading){.space = &space,
                                                     .key_size_max = REWRITE_KEY_SIZE_MAX,
                                                     .value_size_max = REWRITE_VALUE_SIZE_MAX,
                                                     .page_size = COLLECTION_PAGE_SIZE_MIN,
                                                     .take = take});
    admin_rdb_close(&rdb);
    return status;
}

static void pages_drop(void)
{
    base_builder_fini(&head);
    for (size_t i = 1; i < PAGES_MAX && pages[i].allocator != NULL; i++)
        base_builder_fini(&pages[i]);
}

static void elements_check(enum base_type type, uint64_t count)
{
    char text[256], next[256];
    struct collection collection;
    struct collection_element element;
    collection_init(&collection, &(struct collection_config){.allocator = base_allocator_system(),
                                                             .get = page_get,
                                                             .read_size_max = UINT64_MAX});
    collection_load(&collection, base_builder_bytes(&head));
    cr_assert_eq(collection_count(&collection), count);
    cr_assert_eq(collection.head.size, collection_size(&collection));
    for (uint64_t i = 0; i < count; i++) {
        struct base_bytes name = name_of(i, text);
        cr_assert(type == BASE_TYPE_LIST ? collection_element_at(&collection, i, &element)
                                         : collection_element_find(&collection, name, &element));
        cr_assert(base_bytes_equal(element.name, name));
        cr_assert(type != BASE_TYPE_HASH || base_bytes_equal(element.value, name_of(i + 1, next)));
        cr_assert(type != BASE_TYPE_ZSET || element.score == (double)(i % 2));
    }
    for (uint64_t i = 0; i < count && type != BASE_TYPE_LIST; i++)
        cr_assert(collection_element_remove(&collection, name_of(i, text)));
    cr_assert(type == BASE_TYPE_LIST || collection_size(&collection) == 0);
    cr_assert_eq(collection.trouble, TORC_OK);
    collection_fini(&collection);
}

/* The code of lib/collection/ finds and removes each element, in trees of every height. */
TEST(admin_trees, built_trees_have_all_elements)
{
    for (enum base_type type = BASE_TYPE_LIST; type <= BASE_TYPE_HASH; type++) {
        for (uint64_t count = 1; count < 1500; count += 1 + count / 2) {
            value_write(type, count, UINT64_MAX);
            cr_assert_eq(value_read(part_keep), TORC_OK);
            elements_check(type, count);
            pages_drop();
        }
    }
}

/* Only the fields up to `timed_count` expire, so the last portions may have none that does. */
static uint64_t expiry_of(uint64_t i, uint64_t timed_count)
{
    return i < timed_count ? 5000 + (i + 1) * 7919 % 1000 : 0;
}

static void timed_hash_write(uint64_t count, uint64_t timed_count)
{
    char text[256];
    in.size = 0;
    rdb_file_write_start(&in, RDB_VERSION_VALKEY_MIN, 0);
    rdb_file_write_database(&in, 0);
    rdb_file_write_key(&in, 22, base_bytes_text("key"), 0);
    rdb_number_write(&in, count);
    for (uint64_t i = 0; i < count; i++) {
        rdb_string_write(&in, name_of(i, text));
        rdb_string_write(&in, base_bytes_text("value"));
        base_put_le64(base_builder_grow(&in, 8),
                      i < timed_count ? expiry_of(i, timed_count) : UINT64_MAX);
    }
    rdb_file_write_end(&in, 0);
}

static void times_check(uint64_t count, uint64_t timed_count)
{
    char text[256];
    struct collection hash;
    uint64_t first_ms = UINT64_MAX, last_ms = 0;
    collection_init(&hash, &(struct collection_config){.allocator = base_allocator_system(),
                                                       .get = page_get,
                                                       .read_size_max = UINT64_MAX});
    collection_load(&hash, base_builder_bytes(&head));
    for (uint64_t i = 0; i < count; i++) {
        uint64_t expiry_ms = expiry_of(i, timed_count);
        cr_assert_eq(collection_field_expiry(&hash, name_of(i, text)), expiry_ms);
        first_ms = expiry_ms != 0 && expiry_ms < first_ms ? expiry_ms : first_ms;
        last_ms = expiry_ms > last_ms ? expiry_ms : last_ms;
    }
    cr_assert(hash.head.times.count == timed_count && hash.head.times.first_ms == first_ms);
    cr_assert_eq(hash.head.times.last_ms, timed_count == count ? last_ms : 0);
    cr_assert(hash.trouble == TORC_OK && hash.head.size == collection_size(&hash));
    collection_fini(&hash);
}

TEST(admin_trees, the_head_of_a_hash_has_the_times_of_all_portions)
{
    for (uint64_t count = 1; count < 700; count *= 5) {
        const uint64_t timed_counts[] = {1, (count + 1) / 2, count};
        for (size_t i = 0; i < 3; i++) {
            timed_hash_write(count, timed_counts[i]);
            cr_assert_eq(value_read(part_keep), TORC_OK);
            times_check(count, timed_counts[i]);
            pages_drop();
        }
    }
}

/* The reader sees only one portion. */
TEST(admin_trees, an_element_in_two_portions_is_refused)
{
    for (enum base_type type = BASE_TYPE_SET; type <= BASE_TYPE_HASH; type++) {
        value_write(type, 500, 5 /* repeated */);
        cr_assert_eq(value_read(NULL), TORC_MALFORMED);
        EXPECT_SAID("has an element twice");
    }
}

/* The peak includes the export, and is far below the size of the list's pages, and the sorted set's. */
TEST(admin_trees, memory_does_not_grow_with_a_collection)
{
    space.memory_max = 16 << 10;
    for (enum base_type type = BASE_TYPE_LIST; type <= BASE_TYPE_ZSET; type += 2) {
        value_write(type, 30000, UINT64_MAX);
        out.size = 0;
        cr_assert_eq(rewrite(&space, base_builder_bytes(&in), &out), TORC_OK);
        cr_assert_eq(out.size, in.size);
    }
    timed_hash_write(10000, 10000);
    out.size = 0;
    cr_assert_eq(rewrite(&space, base_builder_bytes(&in), &out), TORC_OK);
    cr_assert_eq(out.size, in.size);
    cr_assert_leq(counting.bytes_peak, 128 << 10);
}
