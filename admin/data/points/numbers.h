/*
 * admin/data/points/numbers -- numbers of 1 to 10 bytes: 7 bits in each, the lowest first. The top bit says that
 * another byte follows.
 */
#ifndef TORC_ADMIN_DATA_POINTS_NUMBERS_H
#define TORC_ADMIN_DATA_POINTS_NUMBERS_H

#include "lib/base/builder.h"

enum { ADMIN_HISTORY_NUMBER_SIZE_MAX = 10 };

static inline void admin_history_number_put(struct base_builder *out, uint64_t number)
{
    uint8_t bytes[ADMIN_HISTORY_NUMBER_SIZE_MAX];
    size_t size = 0;
    for (; number >= 0x80; number >>= 7)
        bytes[size++] = (uint8_t)(number | 0x80);
    bytes[size++] = (uint8_t)number;
    base_builder_append(out, base_bytes_of(bytes, size));
}

/* After the first failure all reads give zeros, so a caller may check once at the end. */
struct admin_history_input {
    struct base_bytes bytes;
    size_t at;
    bool has_failed;
};

static inline bool admin_history_input_has_more(const struct admin_history_input *input)
{
    return !input->has_failed && input->at < input->bytes.size;
}

static inline uint64_t admin_history_number_get(struct admin_history_input *input)
{
    uint64_t number = 0;
    for (unsigned shift = 0; shift < 64 && admin_history_input_has_more(input); shift += 7) {
        uint8_t byte = input->bytes.data[input->at++];
        number |= (uint64_t)(byte & 0x7F) << shift;
        if (byte < 0x80)
            return number;
    }
    input->has_failed = true;
    return 0;
}

static inline struct base_bytes admin_history_bytes_get(struct admin_history_input *input,
                                                        uint64_t size)
{
    input->has_failed |= size > input->bytes.size - input->at;
    if (input->has_failed || size == 0)
        return base_bytes_of(NULL, 0);
    input->at += (size_t)size;
    return base_bytes_of(input->bytes.data + input->at - size, (size_t)size);
}

/* These two write and read a struct that has only fields of 64 bits. */
static inline void admin_history_fields_put(struct base_builder *out, const void *fields,
                                            size_t size)
{
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        uint64_t number;
        memcpy(&number, (const uint8_t *)fields + at, sizeof(number));
        admin_history_number_put(out, number);
    }
}

static inline void admin_history_fields_get(struct admin_history_input *input, void *fields,
                                            size_t size)
{
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        uint64_t number = admin_history_number_get(input);
        memcpy((uint8_t *)fields + at, &number, sizeof(number));
    }
}

#endif /* TORC_ADMIN_DATA_POINTS_NUMBERS_H */
