/* Reads any bytes as Reply.waits and as Welcome.waits. A run that was read is written and read back as the same
 * run, and any share of its time adds up. */
#include "lib/wire/waits.h"

#include <string.h>

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void run_verify(const struct wire_run *run)
{
    uint8_t bytes[WIRE_RUN_SIZE_MAX];
    struct base_bytes rest = base_bytes_of(bytes, wire_run_write(run, bytes));
    struct wire_run again;
    bool is_read = wire_run_next(&rest, &again);
    TORC_ASSERT(is_read && rest.size == 0);
    TORC_ASSERT(again.first == run->first && again.end == run->end);
    TORC_ASSERT(again.unread_ms == run->unread_ms &&
                memcmp(again.ms, run->ms, sizeof(run->ms)) == 0);
    struct wire_waits all = {0}, share = {0};
    for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++)
        all.us[i] = (uint64_t)run->ms[i] * 1000;
    uint64_t total_us = wire_waits_total_us(&all);
    if (total_us == 0)
        return;
    uint64_t us = total_us - run->first % total_us;
    wire_waits_add_share(&share, &all, total_us, us);
    TORC_ASSERT(wire_waits_total_us(&share) == us);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wire_run run;
    for (struct base_bytes rest = base_bytes_of(data, size); wire_run_next(&rest, &run);) {
        TORC_ASSERT(rest.size < size);
        run_verify(&run);
    }
    if (size >= WIRE_PRESENT_HEADER_SIZE)
        TORC_ASSERT(wire_present_cause(base_bytes_of(data, size), 1, size % 2 == 0) <
                    WIRE_CAUSE_COUNT);
    return 0;
}
