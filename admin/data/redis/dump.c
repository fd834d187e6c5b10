#include "admin/data/redis/dump.h"

#include <errno.h>
#include <string.h>

#include "admin/data/backup/spool.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/collection/bundle.h"
#include "lib/collection/fields.h"
#include "lib/collection/stream.h"
#include "router/rdb/crc64.h"
#include "router/rdb/file.h"
#include "router/resp/empty_key.h"
#include "router/rdb/library.h"

/* Shares of the workspace's memory. A page takes several times its bytes once it is read. */
enum { OUT_SHARE = 32, PAGES_SHARE = 8 };

static bool write_check(struct admin_dump *dump, bool good)
{
    if (!good && !dump->has_failed)
        admin_fail("%s cannot be written: %s", dump->path, strerror(errno));
    dump->has_failed |= !good;
    return !dump->has_failed;
}

static bool out_flush(struct admin_dump *dump)
{
    size_t size = dump->out.size;
    dump->checksum = rdb_crc64_extend(dump->checksum, base_builder_bytes(&dump->out));
    dump->size += size;
    dump->out.size = 0;
    return write_check(dump, fwrite(dump->out.data, 1, size, dump->file) == size);
}

static bool out_drain(struct admin_dump *dump)
{
    return dump->out.size < dump->space->memory_max / OUT_SHARE || out_flush(dump);
}

/* ---- Collections ---- */

struct value {
    struct admin_dump *dump;
    struct collection collection;
    struct collection_bundle bundle; /* The last part. It has all pages, unless the spool does. */
    size_t cursor;                   /* Behind the page of the bundle that was got last. */
    struct admin_spool spool;
    struct base_builder page;
    uint64_t read_size; /* Bytes of the pages that the collection has got since it was loaded. */
};

/* Pages are mostly asked for in the order of the bundle. */
static enum torc_status bundled_get(struct value *value, uint64_t number, struct base_bytes *page)
{
    uint64_t found;
    for (int round = 0; round < 2; round++) {
        while (collection_bundle_next(&value->bundle, &value->cursor, &found, page)) {
            if (found == number)
                return TORC_OK;
        }
        value->cursor = 0;
    }
    return TORC_NOT_FOUND;
}

static enum torc_status page_get(void *context, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    struct value *value = context;
    value->read_size += size;
    if (value->dump->has_failed)
        return TORC_IO;
    if (value->spool.count == 0)
        return bundled_get(value, number, ret_page);
    enum torc_status status =
        admin_spool_get(&value->spool, (struct admin_page_name){.number = number}, &value->page);
    value->dump->has_failed = status == TORC_IO;
    *ret_page = base_builder_bytes(&value->page);
    return status;
}

static void value_load(struct value *value)
{
    collection_init(&value->collection,
                    &(struct collection_config){.allocator = value->dump->space->allocator,
                                                .get = page_get,
                                                .context = value,
                                                .read_size_max = UINT64_MAX,
                                                .page_size = COLLECTION_PAGE_SIZE});
    collection_load(&value->collection, value->bundle.head);
    value->read_size = 0;
}

static void value_drain(void *context)
{
    struct value *value = context;
    (void)out_drain(value->dump); /* After a failure, page_get ends the walk. */
    if (value->read_size > value->dump->space->memory_max / PAGES_SHARE &&
        value->collection.trouble == TORC_OK) {
        collection_fini(&value->collection);
        value_load(value);
    }
}

static bool value_judge(const struct value *value, struct base_bytes name)
{
    const struct admin_dump *dump = value->dump;
    bool is_whole = value->collection.trouble == TORC_OK;
    if (is_whole && (dump->is_dialect_chosen || !dump->dialect.has_mattered))
        return true;
    json_t *text = admin_json_escaped(name);
    if (is_whole)
        admin_fail("the stream \"%s\" has a field or value of 16,378 or 2,097,146 bytes, which "
                   "versions of Redis store differently. Add --for 7.0 for Redis 7.0, --for 8.8 "
                   "for Redis 8.8, or --for valkey for Valkey 9.1",
                   json_string_value(text));
    else
        admin_fail("the backup is damaged: the pages of the key \"%s\" do not fit together",
                   json_string_value(text));
    json_decref(text);
    return false;
}

/* False: the file has no form for the collection. */
static bool version_judge(struct value *value, struct base_bytes name)
{
    if (value->dump->version == RDB_VERSION_STREAMS ||
        !collection_stream_has_released(&value->collection) || value->collection.trouble != TORC_OK)
        return true;
    json_t *text = admin_json_escaped(name);
    admin_fail("the stream \"%s\" has entries that XNACK has released, which only Redis 8.8 can "
               "hold. Use --for 8.8, or claim them with XAUTOCLAIM and take a new backup",
               json_string_value(text));
    json_decref(text);
    return false;
}

static bool pages_add(struct admin_dump *dump, const struct collection_bundle *bundle)
{
    uint8_t key[sizeof(uint64_t)];
    struct base_bytes page;
    uint64_t number;
    for (size_t at = 0; collection_bundle_next(bundle, &at, &number, &page);) {
        base_put_be64(key, number);
        if (!admin_sorter_add(&dump->pages,
                              (struct collection_item){base_bytes_of(key, sizeof(key)), page}))
            return false;
    }
    return true;
}

static bool page_spool(void *spool, struct collection_item item)
{
    return admin_spool_add(spool, (struct admin_page_name){.number = base_get_be64(item.key.data)},
                           item.value);
}

static bool collection_write(struct admin_dump *dump, const struct admin_record *record,
                             struct base_bytes name)
{
    struct value value = {.dump = dump,
                          .spool.dir = dump->space->dir,
                          .page = base_builder_empty(dump->space->allocator)};
    bool is_read = collection_bundle_read(record->value, &value.bundle);
    TORC_ASSERT(is_read);
    dump->has_failed = (record->continues || record->has_more) && !pages_add(dump, &value.bundle);
    if (record->has_more || dump->has_failed)
        return !dump->has_failed;
    dump->has_failed = !admin_sorter_drain(&dump->pages, page_spool, &value.spool);
    value_load(&value);
    /* The version comes from the manifest, which is compared with the records only at the end. */
    if (collection_is_timed(&value.collection) && dump->version < RDB_VERSION_TIMED)
        collection_trouble(&value.collection, TORC_DAMAGED);
    bool fits = version_judge(&value, name);
    if (fits && value.collection.trouble == TORC_OK) {
        unsigned form = rdb_form_written(&value.collection, dump->version);
        rdb_file_write_key(&dump->out, form, name, record->expiry_ms);
        rdb_value_write_draining(&value.collection, form, &dump->out,
                                 &(struct rdb_drain){value_drain, &value}, &dump->dialect);
    }
    bool good = fits && !dump->has_failed && value_judge(&value, name);
    collection_fini(&value.collection);
    admin_spool_clear(&value.spool);
    base_builder_fini(&value.page);
    return good;
}

/* ---- The file ---- */

void admin_dump_init(struct admin_dump *dump, const struct admin_workspace *space, FILE *file,
                     const char *path, unsigned version, uint64_t saved_ms)
{
    *dump = (struct admin_dump){.space = space,
                                .file = file,
                                .path = path,
                                .version = version,
                                .out = base_builder_empty(space->allocator),
                                .pages.space = space,
                                .database = -1};
    rdb_file_write_start(&dump->out, version, saved_ms);
}

void admin_dump_fini(struct admin_dump *dump)
{
    admin_sorter_clear(&dump->pages);
    base_builder_fini(&dump->out);
}

/* An RDB file has functions, and no scripts. */
static bool code_write(struct admin_dump *dump, struct base_bytes name, struct base_bytes value)
{
    if (!base_bytes_equal(name, base_bytes_text(BASE_KEY_FUNCTIONS)))
        return true;
    struct base_builder text = base_builder_empty(dump->space->allocator);
    struct rdb_input input = rdb_libraries_input(value);
    while (rdb_library_next(&input, &text))
        rdb_library_write(&dump->out, base_builder_bytes(&text));
    base_builder_fini(&text);
    if (!rdb_input_is_ok(&input))
        admin_fail("the backup is damaged: its functions do not decode");
    return rdb_input_is_ok(&input) && out_drain(dump);
}

bool admin_dump_put(void *context, const struct admin_record *record)
{
    struct admin_dump *dump = context;
    struct base_key key = base_key_read(record->key);
    struct base_bytes name = router_key_given(key.name);
    struct base_key popped;
    if (admin_receipt_read(record, &popped))
        admin_receipts_add(&dump->receipts, popped);
    if (key.kind == BASE_KEY_CODE)
        return code_write(dump, key.name, record->value);
    if (key.kind != BASE_KEY_NAMED) {
        admin_fail("the backup is damaged: it has a key that no client can have written");
        return false;
    }
    if (key.database != dump->database)
        rdb_file_write_database(&dump->out, key.database);
    dump->database = key.database;
    if (key.database >= dump->database_count)
        dump->database_count = key.database + 1U;
    if (record->is_collection)
        return collection_write(dump, record, name) && out_drain(dump);
    rdb_file_write_key(&dump->out, RDB_FORM_STRING, name, record->expiry_ms);
    rdb_string_write(&dump->out, record->value);
    return out_drain(dump);
}

bool admin_dump_finish(struct admin_dump *dump)
{
    rdb_file_write_end(&dump->out, dump->checksum);
    return out_flush(dump) && write_check(dump, fflush(dump->file) == 0);
}
