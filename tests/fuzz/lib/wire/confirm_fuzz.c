/* Reads any bytes as a claim, and as confirmations. What is accepted is written as the same bytes. */
#include "lib/wire/confirm.h"

#include <string.h>

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t again[WIRE_CLAIM_SIZE_MAX];
    struct base_bytes rest = base_bytes_of(data, size);
    struct wire_claim claim;
    if (wire_claim_read(rest, &claim) == TORC_OK) {
        TORC_ASSERT(wire_claim_write(&claim, again) == size && memcmp(again, data, size) == 0);
        for (uint32_t i = 1; i < claim.voter_count; i++)
            TORC_ASSERT(claim.voters[i - 1] < claim.voters[i]);
    }
    size_t at = 0;
    for (struct wire_confirmation confirmation; wire_confirmation_next(&rest, &confirmation);) {
        TORC_ASSERT(size - at >= WIRE_CONFIRMATION_SIZE);
        wire_confirmation_write(&confirmation, again);
        TORC_ASSERT(memcmp(again, data + at, WIRE_CONFIRMATION_SIZE) == 0);
        at += WIRE_CONFIRMATION_SIZE;
    }
    TORC_ASSERT(rest.size == size % WIRE_CONFIRMATION_SIZE);
    return 0;
}
