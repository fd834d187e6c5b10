/* Two tables each merge one half of any records. When they then exchange their changes, the messages end, and both
 * have the same list for each host that both know. */
#include "lib/wire/host_lists.h"

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static Torc__Wire__HostLists message_of(const uint8_t *data, size_t size)
{
    return (Torc__Wire__HostLists){.records = {.len = size, .data = (uint8_t *)data}};
}

static void exchange(struct wire_host_lists *const tables[2])
{
    uint64_t known[2] = {0};
    Torc__Wire__HostLists message;
    for (size_t turn = 0; turn < 8; turn++) {
        wire_host_lists_write(tables[turn % 2], known[turn % 2], &message);
        wire_host_lists_merge(tables[1 - turn % 2], &message);
        known[turn % 2] = message.version;
    }
    TORC_ASSERT(message.records.len == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t half = size / 2 / WIRE_HOST_LIST_SIZE * WIRE_HOST_LIST_SIZE;
    const Torc__Wire__HostLists halves[2] = {message_of(data, half),
                                             message_of(data + half, size - half)};
    if (!wire_host_lists_fit(&halves[1]))
        return 0;
    struct wire_host_lists *tables[2];
    for (size_t i = 0; i < 2; i++) {
        tables[i] = wire_host_lists_new(base_allocator_system());
        wire_host_lists_merge(tables[i], &halves[i]);
    }
    exchange(tables);
    for (size_t offset = 0; offset < size; offset += WIRE_HOST_LIST_SIZE) {
        uint64_t host = base_get_le64(data + offset);
        const struct wire_host_list *one = wire_host_lists_find(tables[0], host);
        const struct wire_host_list *other = wire_host_lists_find(tables[1], host);
        TORC_ASSERT(one == NULL || other == NULL || one->list.hash == other->list.hash);
    }
    wire_host_lists_free(tables[0]);
    wire_host_lists_free(tables[1]);
    return 0;
}
