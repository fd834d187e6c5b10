/*
 * tests/fuzz/input -- takes choices from the bytes of a fuzz input. After the end, all bytes are 0.
 */
#ifndef TORC_TESTS_FUZZ_INPUT_H
#define TORC_TESTS_FUZZ_INPUT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct input {
    const uint8_t *at;
    size_t size;
};

static inline uint8_t take(struct input *input)
{
    if (input->size == 0)
        return 0;
    input->size--;
    return *input->at++;
}

static inline uint64_t take_many(struct input *input, size_t bytes)
{
    uint64_t value = 0;
    while (bytes-- > 0)
        value = value << 8 | take(input);
    return value;
}

/* Returns `right` most of the time, otherwise a number near it or any number. */
static inline uint64_t take_near(struct input *input, uint64_t right)
{
    uint8_t choice = take(input);
    switch (choice % 32) {
    case 0:
        return 0;
    case 1:
        return right + 1;
    case 2:
        return right - 1;
    case 3:
        return right + choice / 32;
    case 4:
        return right - choice / 32;
    case 5:
        return UINT64_MAX - choice / 32;
    case 6:
        return take_many(input, 4);
    case 7:
        return take_many(input, 8);
    default:
        return right;
    }
}

static inline struct base_bytes take_bytes(struct input *input, size_t size_max)
{
    size_t size = take(input) % (size_max + 1);
    if (size > input->size)
        size = input->size;
    struct base_bytes bytes = base_bytes_of(input->at, size);
    input->at += size;
    input->size -= size;
    return bytes;
}

#endif /* TORC_TESTS_FUZZ_INPUT_H */
