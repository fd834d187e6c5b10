#include "lib/wire/waits.h"

#include "lib/base/assert.h"

const char *wire_cause_name(enum wire_cause cause)
{
    switch (cause) {
#define WIRE_CAUSE_NAME(name, text)                                                                \
    case WIRE_CAUSE_##name:                                                                        \
        return text;
        WIRE_CAUSE_LIST(WIRE_CAUSE_NAME)
#undef WIRE_CAUSE_NAME
    case WIRE_CAUSE_COUNT:
        break;
    }
    torc_assert_fail("a cause without a name", __FILE__, __LINE__);
}

static enum wire_cause cause_of(uint8_t byte)
{
    return byte < WIRE_CAUSE_COUNT ? (enum wire_cause)byte : WIRE_CAUSE_QUEUE;
}

uint64_t wire_waits_total_us(const struct wire_waits *waits)
{
    uint64_t total_us = 0;
    for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++)
        total_us += waits->us[i];
    return total_us;
}

enum wire_cause wire_waits_longest(const struct wire_waits *waits)
{
    size_t longest = 0;
    for (size_t i = 1; i < WIRE_CAUSE_COUNT; i++)
        longest = waits->us[i] > waits->us[longest] ? i : longest;
    return (enum wire_cause)longest;
}

void wire_waits_add_share(struct wire_waits *to, const struct wire_waits *from, uint64_t total_us,
                          uint64_t us)
{
    TORC_ASSERT(us > 0 && us <= total_us);
    if (us == total_us) {
        for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++)
            to->us[i] += from->us[i];
        return;
    }
    /* Both factors are cut to 32 bits, and rounded down. The longest cause gets what that loses. */
    unsigned shift = 0;
    while (total_us >> shift > UINT32_MAX)
        shift++;
    uint64_t left_us = us, divisor = (total_us >> shift) + (shift > 0);
    for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++) {
        if (from->us[i] == 0)
            continue;
        uint64_t part_us = (from->us[i] >> shift) * (us >> shift) / divisor << shift;
        TORC_ASSERT(part_us <= left_us);
        to->us[i] += part_us;
        left_us -= part_us;
    }
    to->us[wire_waits_longest(from)] += left_us;
}

/* ---- Reply.waits ---- */

size_t wire_run_write(const struct wire_run *run, uint8_t bytes[WIRE_RUN_SIZE_MAX])
{
    size_t size = WIRE_RUN_HEADER_SIZE;
    for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++) {
        if (run->ms[i] == 0)
            continue;
        bytes[size] = (uint8_t)i;
        base_put_le32(bytes + size + 1, run->ms[i]);
        size += WIRE_RUN_PART_SIZE;
    }
    base_put_le32(bytes, run->first);
    base_put_le32(bytes + 4, run->end);
    base_put_le16(bytes + 8, run->unread_ms);
    bytes[10] = (uint8_t)((size - WIRE_RUN_HEADER_SIZE) / WIRE_RUN_PART_SIZE);
    return size;
}

bool wire_run_next(struct base_bytes *rest, struct wire_run *ret_run)
{
    if (rest->size < WIRE_RUN_HEADER_SIZE)
        return false;
    const uint8_t *bytes = rest->data;
    size_t size = WIRE_RUN_HEADER_SIZE + (size_t)bytes[10] * WIRE_RUN_PART_SIZE;
    if (rest->size < size)
        return false;
    *ret_run = (struct wire_run){.first = base_get_le32(bytes),
                                 .end = base_get_le32(bytes + 4),
                                 .unread_ms = base_get_le16(bytes + 8)};
    for (size_t at = WIRE_RUN_HEADER_SIZE; at < size; at += WIRE_RUN_PART_SIZE)
        ret_run->ms[cause_of(bytes[at])] += base_get_le32(bytes + at + 1);
    *rest = base_bytes_of(bytes + size, rest->size - size);
    return true;
}

/* ---- Welcome.waits ---- */

void wire_present_begin(struct wire_present *present, enum wire_cause of_writes,
                        enum wire_cause of_reads)
{
    present->bytes[0] = (uint8_t)of_writes;
    present->bytes[1] = (uint8_t)of_reads;
    present->size = WIRE_PRESENT_HEADER_SIZE;
}

bool wire_present_add(struct wire_present *present, uint64_t number, enum wire_cause cause)
{
    if (present->size == sizeof(present->bytes))
        return false;
    base_put_le64(present->bytes + present->size, number);
    present->bytes[present->size + 8] = (uint8_t)cause;
    present->size += WIRE_PRESENT_EXCEPTION_SIZE;
    return true;
}

enum wire_cause wire_present_cause(struct base_bytes present, uint64_t number, bool writes)
{
    TORC_ASSERT(present.size >= WIRE_PRESENT_HEADER_SIZE);
    size_t count = (present.size - WIRE_PRESENT_HEADER_SIZE) / WIRE_PRESENT_EXCEPTION_SIZE;
    const uint8_t *at = present.data + WIRE_PRESENT_HEADER_SIZE;
    for (size_t i = 0; i < count && i < WIRE_PRESENT_EXCEPTIONS_MAX; i++) {
        if (base_get_le64(at + i * WIRE_PRESENT_EXCEPTION_SIZE) == number)
            return cause_of(at[i * WIRE_PRESENT_EXCEPTION_SIZE + 8]);
    }
    return cause_of(present.data[writes ? 0 : 1]);
}
