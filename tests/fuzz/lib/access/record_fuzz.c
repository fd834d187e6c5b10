/*
 * Decodes an access record, and applies a change to it. The first byte of the input is the size of the
 * record, and the rest after it is the change. Every result must keep the rules, and encode to bytes that
 * decode to the same record. A refused change must leave the record as it was.
 */
#include "lib/access/change.h"
#include "lib/access/codec.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct base_builder checked_bytes(const struct access_record *record)
{
    struct base_builder bytes = base_builder_empty(record->allocator), again = bytes;
    struct access_record copy;
    TORC_ASSERT(access_record_flaw(record) == NULL);
    access_record_init(&copy, record->allocator);
    access_record_encode(record, &bytes);
    TORC_ASSERT(access_record_decode(base_builder_bytes(&bytes), &copy) == TORC_OK);
    access_record_encode(&copy, &again);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&bytes), base_builder_bytes(&again)));
    base_builder_fini(&again);
    access_record_fini(&copy);
    return bytes;
}

static void check_change(struct access_record *record, const Torc__Wire__ChangeAccess *change)
{
    const char *text;
    uint64_t version = record->version;
    struct base_builder before = checked_bytes(record);
    enum torc_status status = access_change_apply(record, change, &text);
    struct base_builder after = checked_bytes(record);
    if (!base_bytes_equal(base_builder_bytes(&before), base_builder_bytes(&after)))
        TORC_ASSERT(status == TORC_OK && change->version == version &&
                    record->version == version + 1);
    base_builder_fini(&before);
    base_builder_fini(&after);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0 || data[0] >= size)
        return 0;
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    if (access_record_decode(base_bytes_of(data + 1, data[0]), &record) != TORC_OK)
        TORC_ASSERT(record.version == 0);
    Torc__Wire__ChangeAccess *change =
        torc__wire__change_access__unpack(NULL, size - 1 - data[0], data + 1 + data[0]);
    if (change != NULL && record.version < UINT64_MAX)
        check_change(&record, change);
    torc__wire__change_access__free_unpacked(change, NULL);
    access_record_fini(&record);
    return 0;
}
