#include "lib/wire/skim.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "lib/base/prng.h"

enum { REQUESTS = 5, OPS = 15, CAPACITY = 1024 };
static const uint8_t letters[OPS + 1] = "abcdefghijklmno";

/* Request r has r operations. Operation i has the i-th letter as its key, and a value of i bytes. */
static size_t payload_write(uint8_t *at)
{
    size_t size = 0, i = 0;
    for (size_t count = 1; count <= REQUESTS; count++) {
        size_t first = size;
        size +=
            wire_request_begin(at + size, CAPACITY - size, (struct wire_client_id){1, 2}, 3, 4, 0);
        for (size_t j = 0; j < count; j++, i++)
            size += wire_op_write(at + size, CAPACITY - size,
                                  &(struct wire_op){.type = WIRE_OP_PUT,
                                                    .condition = WIRE_IF_VERSION,
                                                    .a = i,
                                                    .key = base_bytes_of(letters + i, 1),
                                                    .value = base_bytes_of(letters, i)});
        wire_request_end(at + first, size - first, (uint16_t)count);
    }
    return size;
}

/* Every gap finds the right operations, within requests and across them. */
Test(skim, returns_the_operation_after_each_gap)
{
    uint8_t payload[CAPACITY];
    struct base_bytes bytes = base_bytes_of(payload, payload_write(payload));
    for (uint32_t gap = 0; gap < OPS + 3; gap++) {
        struct wire_skim skim = {.requests = bytes};
        struct wire_op op;
        uint32_t skip = gap, next = gap;
        for (; wire_skim_next(&skim, &skip, &op); next += gap + 1, skip = gap) {
            cr_assert(op.type == WIRE_OP_PUT && op.condition == WIRE_IF_VERSION && op.a == next);
            cr_assert(op.key.size == 1 && op.key.data[0] == letters[next] && op.value.size == next);
        }
        cr_assert(next >= OPS && skip == next - OPS, "gap %u leaves %u", gap, skip);
    }
}

/* Each payload has a heap block of its exact size, so that the sanitizers see a read beyond it. */
Test(skim, stays_within_cut_and_damaged_bytes)
{
    struct base_prng prng = base_prng_seeded(1);
    uint8_t sound[CAPACITY];
    size_t sound_size = payload_write(sound), found = 0;
    for (int round = 0; round < 20000; round++) {
        size_t size = base_prng_range(&prng, 1, sound_size);
        uint8_t *bytes = malloc(size);
        cr_assert(bytes != NULL);
        memcpy(bytes, sound, size);
        for (int i = 0; i < round % 16; i++)
            bytes[base_prng_range(&prng, 0, size - 1)] = (uint8_t)base_prng_next(&prng);
        struct wire_skim skim = {.requests = base_bytes_of(bytes, size)};
        struct wire_op op;
        for (uint32_t skip = (uint32_t)round % 3; wire_skim_next(&skim, &skip, &op); found++)
            cr_assert(op.key.data > bytes && op.value.data + op.value.size <= bytes + size);
        free(bytes);
    }
    cr_assert_gt(found, 20000);
}
