#include "wire/unpack.h"

#include <criterion/criterion.h>
#include <stdalign.h>
#include <stdlib.h>

#include "base/prng.h"
#include "wire/torc.pb-c.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

static alignas(16) uint8_t memory[1 << 16];
static size_t used, limit = sizeof(memory);

static void *take(void *context, size_t size)
{
    (void)context;
    size = (size + 15) / 16 * 16;
    if (size > limit - used)
        return NULL;
    used += size;
    return memset(memory + used - size, 0xAB, size);
}

static ProtobufCMessage *unpack(const ProtobufCMessageDescriptor *descriptor,
                                struct base_bytes bytes)
{
    used = 0;
    return wire_unpack_usual(descriptor, &(ProtobufCAllocator){.alloc = take}, bytes);
}

/* Returns true if the bytes have the usual form. protobuf-c must then find the same message in them. */
static bool is_usual(const ProtobufCMessageDescriptor *descriptor, struct base_bytes bytes)
{
    uint8_t ours[1024], theirs[1024];
    uint8_t *exact = memcpy(malloc(bytes.size), bytes.data, bytes.size); /* For the sanitizer. */
    const ProtobufCMessage *message = unpack(descriptor, base_bytes_of(exact, bytes.size));
    free(exact);
    if (message == NULL)
        return false;
    ProtobufCMessage *wanted = protobuf_c_message_unpack(descriptor, NULL, bytes.size, bytes.data);
    if (wanted == NULL ||
        !base_bytes_equal(base_bytes_of(ours, protobuf_c_message_pack(message, ours)),
                          base_bytes_of(theirs, protobuf_c_message_pack(wanted, theirs))))
        cr_assert_fail("protobuf-c finds another message in %zu bytes of %s", bytes.size,
                       descriptor->name);
    protobuf_c_message_free_unpacked(wanted, NULL);
    return true;
}

struct sample {
    const ProtobufCMessageDescriptor *descriptor;
    struct base_bytes bytes;
};

enum { SAMPLE_COUNT = 4 };

static struct sample sample_at(size_t index)
{
    const struct sample samples[SAMPLE_COUNT] = {
        /* Two messages, the second with two entries; a pulse; a bool that comes late. */
        {&torc__wire__consensus__descriptor,
         BYTES("\x0a\x09\x08\x01\x2a\x05\x08\x84\x01\x10\x02"
               "\x0a\x12\x08\x02\x82\x01\x04\x08\x07\x12\x00\x82\x01\x02\x28\x09\x90\x01\xff\x01"
               "\x2a\x02\x08\x05\x20\x01")},
        {&torc__wire__reply__descriptor,
         BYTES("\x08\x01\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x5a\x02\x08\x03\x70\x09")},
        {&torc__wire__transfer_leaders__descriptor,
         BYTES("\x0a\x03\x01\x80\x02\x12\x01\x07\x20\x01")},
        {&torc__wire__hello__descriptor, BYTES("\x32\x03key")},
    };
    return samples[index];
}

Test(unpack, usual_bytes_give_the_message_of_protobuf_c)
{
    for (size_t i = 0; i < SAMPLE_COUNT; i++)
        cr_assert(is_usual(sample_at(i).descriptor, sample_at(i).bytes), "sample %zu", i);
    const Torc__Wire__Consensus *body = (void *)unpack(sample_at(0).descriptor, sample_at(0).bytes);
    cr_assert(body->n_messages == 2 && body->disk_spent && body->pulse->sent_ms == 5);
    cr_assert(body->messages[0]->generation->round == 132 &&
              body->messages[1]->majority_floor == 255);
    cr_assert(body->messages[1]->n_entries == 2 && body->messages[1]->entries[1]->value_size == 9);
}

Test(unpack, other_forms_are_left_to_protobuf_c)
{
    const struct base_bytes others[] = {
        BYTES("\x78\x01"),                 /* An unknown field. */
        BYTES("\x2a\x00\x2a\x00"),         /* Two pulses. */
        BYTES("\x0a\x00\x10\x01\x0a\x00"), /* A list in two parts. */
        BYTES("\x0a\x02\x08"),
        BYTES("\x10\x80"),
        BYTES("\x12\x00"),
        BYTES("\x00\x00"),
    };
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        cr_assert_not(is_usual(&torc__wire__consensus__descriptor, others[i]), "%zu", i);
}

Test(unpack, damaged_bytes_never_give_another_message_than_protobuf_c_finds)
{
    struct base_prng prng = base_prng_seeded(1);
    size_t usual_count = 0;
    for (size_t round = 0; round < 100000; round++) {
        struct sample sample = sample_at(round % SAMPLE_COUNT);
        uint8_t bytes[64];
        size_t size = sample.bytes.size;
        memcpy(bytes, sample.bytes.data, size);
        for (uint64_t changes = 1 + base_prng_next(&prng) % 3; changes > 0; changes--) {
            uint64_t bits = base_prng_next(&prng);
            uint8_t *byte = &bytes[(bits >> 32) % size];
            *byte = bits % 3 == 0   ? (uint8_t)(bits >> 8)
                    : bits % 3 == 1 ? (uint8_t)(*byte ^ 1 << (bits >> 8) % 8)
                                    : bytes[(bits >> 8) % size];
        }
        size -= round % 5 == 0 ? base_prng_next(&prng) % size : 0;
        usual_count += is_usual(sample.descriptor, base_bytes_of(bytes, size));
    }
    cr_assert(usual_count > 5000 && usual_count < 95000, "%zu", usual_count);
}

Test(unpack, a_full_arena_gives_no_message)
{
    for (size_t i = 0; i < SAMPLE_COUNT; i++) {
        limit = sizeof(memory);
        cr_assert_not_null(unpack(sample_at(i).descriptor, sample_at(i).bytes));
        for (limit = used; limit > 0;) {
            limit -= 16;
            cr_assert_null(unpack(sample_at(i).descriptor, sample_at(i).bytes));
        }
    }
}
