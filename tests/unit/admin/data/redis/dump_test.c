#include "admin/data/redis/dump.h"

#include "lib/collection/bundle.h"
#include "lib/collection/stream.h"
#include "lib/collection/words.h"
#include "tests/unit/admin/data/redis/fixture.h"

/* Little memory makes portions, runs and a spilled backlog, and drops pages all the time. */
TEST(admin_dump, the_memory_does_not_change_the_export)
{
    const char *const names[] = {"redis-7.0-keys", "redis-8.8-keys", "valkey-9.1-keys"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        sample_load(names[i]);
        out.size = 0;
        space.memory_max = REWRITE_MEMORY_SMALL;
        cr_assert_eq(rewrite(&space, base_builder_bytes(&in), &out), TORC_OK);
        size_t size = out.size;
        space.memory_max = ADMIN_WORKSPACE_MEMORY;
        cr_assert_eq(rewrite(&space, base_builder_bytes(&in), &out), TORC_OK);
        cr_assert(size > 1000 && out.size == 2 * size);
        cr_assert_arr_eq(out.data, out.data + size, size);
    }
}

static void collection_begin(struct collection *collection, enum base_type type)
{
    collection_init(collection, &(struct collection_config){.allocator = base_allocator_system(),
                                                            .page_size = COLLECTION_PAGE_SIZE});
    collection_start(collection, type);
}

/* Five thousand entries are pending, for consumers that take turns. */
TEST(admin_dump, memory_does_not_grow_with_pending_entries)
{
    struct collection stream;
    struct collection_group group = {.name = base_bytes_text("g")};
    struct collection_consumer consumers[2] = {{.name = base_bytes_text("a")},
                                               {.name = base_bytes_text("b")}};
    collection_begin(&stream, BASE_TYPE_STREAM);
    collection_group_put(&stream, &group);
    for (uint64_t i = 0; i < 5000; i++) {
        struct collection_consumer *consumer = &consumers[i % 7 == 0];
        consumer->group = group.number;
        collection_consumer_put(&stream, consumer);
        collection_pending_put(&stream, consumer,
                               (struct collection_pending){{i, 1}, i, i % 5, {0}, 0});
    }
    rdb_file_write_start(&in, RDB_VERSION_TIMED, 0);
    rdb_file_write_database(&in, 0);
    unsigned form = rdb_form_written(&stream, RDB_VERSION_TIMED);
    rdb_file_write_key(&in, form, base_bytes_text("key"), 0);
    rdb_value_write_draining(&stream, form, &in, NULL, NULL);
    rdb_file_write_end(&in, 0);
    collection_fini(&stream);
    space.memory_max = 16 << 10;
    cr_assert_eq(rewrite(&space, base_builder_bytes(&in), &out), TORC_OK);
    cr_assert(base_bytes_equal(base_builder_bytes(&in), base_builder_bytes(&out)));
    cr_assert_leq(counting.bytes_peak, 128 << 10);
}

/* Exports the bundle in `in` to a file with this name. */
static bool bundle_export(const char *path, bool is_dialect_chosen)
{
    struct admin_dump dump;
    FILE *file = fopen(path, "w");
    admin_dump_init(&dump, &space, file, path, RDB_VERSION_WRITTEN, 0);
    dump.is_dialect_chosen = is_dialect_chosen;
    bool good = admin_dump_put(&dump, &(struct admin_record){.key = base_bytes_text("key"),
                                                             .value = base_builder_bytes(&in),
                                                             .is_collection = true}) &&
                admin_dump_finish(&dump);
    admin_dump_fini(&dump);
    fclose(file);
    return good;
}

static void stream_bundle(size_t value_size)
{
    struct collection stream;
    collection_begin(&stream, BASE_TYPE_STREAM);
    collection_word_append(&out, base_bytes_text("field"));
    base_put_le32(base_builder_grow(&out, 4), (uint32_t)value_size);
    memset(base_builder_grow(&out, value_size), 'v', value_size);
    collection_entry_put(&stream, (struct collection_entry){{1, 1}, base_builder_bytes(&out)});
    in.size = out.size = 0;
    collection_changes_write(&stream, &in);
    collection_fini(&stream);
}

TEST(admin_dump, a_disputed_size_needs_a_dialect)
{
    for (size_t size = 16377; size <= 16379; size++) {
        stream_bundle(size);
        cr_assert_eq(bundle_export("/dev/null", false), size != 16378);
        cr_assert(bundle_export("/dev/null", true));
    }
    EXPECT_SAID("--for");
}

TEST(admin_dump, a_missing_page_and_a_full_disk_are_named)
{
    struct collection_bundle bundle;
    stream_bundle(5000);
    cr_assert_not(bundle_export("/dev/full", false));
    EXPECT_SAID("No space left");
    cr_assert(collection_bundle_read(base_builder_bytes(&in), &bundle));
    in.size -= bundle.pages.size;
    cr_assert_not(bundle_export("/dev/null", false));
    EXPECT_SAID("the backup is damaged");
}
