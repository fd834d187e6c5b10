/*
 * Any string as a HyperLogLog, with any updates. An input is a u8 size, that many bytes of updates, and the value.
 * Raising registers in the stored form must give what raising them in an array gives.
 */
#include "lib/base/assert.h"
#include "tests/fuzz/input.h"
#include "lib/value/hll.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns true if a register has risen. */
static bool registers_raise(uint8_t *registers, struct base_bytes updates)
{
    bool has_risen = false;
    for (size_t at = 0; at < updates.size; at += VALUE_HLL_UPDATE_SIZE) {
        uint8_t *old = registers + base_get_le16(updates.data + at), rank = updates.data[at + 2];
        has_risen |= rank > *old;
        *old = rank > *old ? rank : *old;
    }
    return has_risen;
}

static void expect_registers(struct base_bytes value, const uint8_t *wanted)
{
    uint8_t found[VALUE_HLL_REGISTERS] = {0};
    uint64_t count;
    TORC_ASSERT(value_hll_merge(value, found) && memcmp(found, wanted, sizeof(found)) == 0);
    TORC_ASSERT(!value_hll_stored_count(value, &count));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct value_hll_change change;
    uint8_t registers[VALUE_HLL_REGISTERS] = {0}, written[VALUE_HLL_DENSE_SIZE];
    struct input input = {data, size};
    struct base_bytes updates = take_bytes(&input, UINT8_MAX);
    struct base_bytes value = base_bytes_of(input.at, input.size);
    if (value_hll_form(value) == VALUE_HLL_NONE || !value_hll_updates_are_valid(updates))
        return 0;
    enum value_hll_outcome outcome = value_hll_raise(value, updates, &change);
    if (!value_hll_merge(value, registers)) {
        TORC_ASSERT(outcome == VALUE_HLL_SAME || outcome == VALUE_HLL_DAMAGED);
        return 0;
    }
    TORC_ASSERT(outcome != VALUE_HLL_DAMAGED);
    TORC_ASSERT(registers_raise(registers, updates) == (outcome != VALUE_HLL_SAME));
    if (outcome == VALUE_HLL_PATCHED) {
        TORC_ASSERT(value.size == sizeof(written) && change.end <= value.size);
        memcpy(written, value.data, value.size);
        memcpy(written + change.at, change.bytes + change.at, change.end - change.at);
        expect_registers(base_bytes_of(written, value.size), registers);
    } else if (outcome == VALUE_HLL_REPLACED) {
        expect_registers(base_bytes_of(change.bytes, change.end), registers);
    }
    size_t written_size = value_hll_write(value, registers, true /* may be sparse */, written);
    expect_registers(base_bytes_of(written, written_size), registers);
    return 0;
}
