/*
 * A form and a value. Reading takes bounded memory. A value that is accepted can be written, and reading
 * and writing that output gives the same bytes again.
 */
#include "lib/base/assert.h"
#include "lib/collection/fields.h"
#include "router/rdb/value.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { ROOM = 16 << 10, MEMORY_MAX = 4 << 20 };

/* False: the value is refused. */
static bool rewrite(struct base_bytes bytes, unsigned version, size_t room,
                    struct base_builder *out)
{
    const struct collection_config config = {.allocator = out->allocator,
                                             .value_size_max = ROOM / 4,
                                             .page_size = COLLECTION_PAGE_SIZE_MIN};
    struct rdb_input input = {.rest = bytes, .room = room};
    struct collection collection;
    collection_init(&collection, &config);
    rdb_value_read(&input, rdb_form_of((uint8_t)rdb_big_endian_read(&input, 1), version),
                   &collection);
    if (rdb_input_is_ok(&input)) {
        TORC_ASSERT(collection_fields_end(&collection) == COLLECTION_REPLACED);
        rdb_value_write(&collection, out);
        TORC_ASSERT(collection.trouble == TORC_OK);
    }
    collection_fini(&collection);
    return rdb_input_is_ok(&input);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct counting counting;
    struct base_builder first = base_builder_empty(counting_init(&counting)), second = first;
    bool is_read = rewrite(base_bytes_of(data, size), RDB_VERSION_MAX, ROOM, &first) ||
                   rewrite(base_bytes_of(data, size), RDB_VERSION_VALKEY_MIN, ROOM, &first);
    TORC_ASSERT(counting.bytes_peak <= MEMORY_MAX);
    if (is_read) {
        is_read = rewrite(base_builder_bytes(&first), RDB_VERSION_MAX, SIZE_MAX, &second);
        TORC_ASSERT(is_read);
        TORC_ASSERT(base_bytes_equal(base_builder_bytes(&first), base_builder_bytes(&second)));
    }
    base_builder_fini(&first);
    base_builder_fini(&second);
    counting_fini(&counting);
    return 0;
}
