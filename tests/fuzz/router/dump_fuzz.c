/*
 * Payloads of RESTORE. The test adds version and checksum to the input, so that the whole payload
 * is always read. It also dumps the value, and the input itself, and reads both dumps back.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "router/rdb/crc64.h"
#include "router/command/key/dump.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { VALUE_SIZE_MAX = 4096 };

static void check_dump(struct base_bytes value)
{
    struct base_builder dump = base_builder_empty(base_allocator_system());
    struct base_builder back = base_builder_empty(base_allocator_system());
    router_dump_write(value, &dump);
    TORC_ASSERT(router_dump_read(base_builder_bytes(&dump), value.size + 11, &back) ==
                ROUTER_DUMP_OK);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&back), value));
    base_builder_fini(&dump);
    base_builder_fini(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_builder value = base_builder_empty(base_allocator_system());
    /* A copy of the exact size, so that a sanitizer finds reads behind it. */
    uint8_t *dump = malloc(size + 10);
    if (size > 0)
        memcpy(dump, data, size);
    base_put_le16(dump + size, 10);
    base_put_le64(dump + size + 2, rdb_crc64(base_bytes_of(dump, size + 2)));
    enum router_dump_status status =
        router_dump_read(base_bytes_of(dump, size + 10), VALUE_SIZE_MAX, &value);
    TORC_ASSERT(status != ROUTER_DUMP_CHECKSUM);
    TORC_ASSERT(value.size <= VALUE_SIZE_MAX || value.size <= size);
    TORC_ASSERT(status == ROUTER_DUMP_OK || value.size == 0);
    if (status == ROUTER_DUMP_OK)
        check_dump(base_builder_bytes(&value));
    check_dump(base_bytes_of(data, size));
    base_builder_fini(&value);
    free(dump);
    return 0;
}
