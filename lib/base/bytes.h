/*
 * lib/base/bytes -- a borrowed range of bytes, and integers in byte arrays.
 *
 * Messages and logs use little-endian integers. Keys of the ordered state use big-endian ones,
 * because their byte order then equals their numeric order.
 */
#ifndef TORC_LIB_BASE_BYTES_H
#define TORC_LIB_BASE_BYTES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A borrowed range of memory: its owner must keep it alive. `data` may be NULL only if size is
 * 0. */
struct base_bytes {
    const uint8_t *data;
    size_t size;
};

static inline struct base_bytes base_bytes_of(const void *data, size_t size)
{
    return (struct base_bytes){(const uint8_t *)data, size};
}

static inline struct base_bytes base_bytes_text(const char *text)
{
    return (struct base_bytes){(const uint8_t *)text, strlen(text)};
}

static inline bool base_bytes_equal(struct base_bytes a, struct base_bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* Compares like memcmp. If one range is a prefix of the other, the shorter one comes first. */
static inline int base_bytes_compare(struct base_bytes a, struct base_bytes b)
{
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common == 0 ? 0 : memcmp(a.data, b.data, common);
    if (order != 0)
        return order;
    return a.size < b.size ? -1 : a.size > b.size;
}

#define BASE_IS_LITTLE_ENDIAN (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__)

static inline void base_put_le16(uint8_t *at, uint16_t value)
{
    at[0] = (uint8_t)value;
    at[1] = (uint8_t)(value >> 8);
}

/* Not byte by byte: gcc merges single bytes into one store only in simple cases. */
static inline void base_put_le32(uint8_t *at, uint32_t value)
{
    value = BASE_IS_LITTLE_ENDIAN ? value : __builtin_bswap32(value);
    memcpy(at, &value, sizeof(value));
}

static inline void base_put_le64(uint8_t *at, uint64_t value)
{
    value = BASE_IS_LITTLE_ENDIAN ? value : __builtin_bswap64(value);
    memcpy(at, &value, sizeof(value));
}

static inline uint16_t base_get_le16(const uint8_t *at)
{
    return (uint16_t)(at[0] | (unsigned)at[1] << 8);
}

static inline uint32_t base_get_le32(const uint8_t *at)
{
    return (uint32_t)at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16 | (uint32_t)at[3] << 24;
}

static inline uint64_t base_get_le64(const uint8_t *at)
{
    return (uint64_t)base_get_le32(at) | (uint64_t)base_get_le32(at + 4) << 32;
}

static inline void base_put_be32(uint8_t *at, uint32_t value)
{
    value = BASE_IS_LITTLE_ENDIAN ? __builtin_bswap32(value) : value;
    memcpy(at, &value, sizeof(value));
}

static inline void base_put_be64(uint8_t *at, uint64_t value)
{
    value = BASE_IS_LITTLE_ENDIAN ? __builtin_bswap64(value) : value;
    memcpy(at, &value, sizeof(value));
}

static inline uint32_t base_get_be32(const uint8_t *at)
{
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | (uint32_t)at[3];
}

static inline uint64_t base_get_be64(const uint8_t *at)
{
    return (uint64_t)base_get_be32(at) << 32 | base_get_be32(at + 4);
}

#endif /* TORC_LIB_BASE_BYTES_H */
