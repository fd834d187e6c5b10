/*
 * lib/base/type -- the types of values. Their numbers are stored and sent, so they never change.
 *
 * A *summary* is what a STAT says of a value: the type in the top 4 bits, then 3 zeros, a bit for a flat
 * collection (lib/collection/head.h), and 56 bits of size. So the summary of a string is its size.
 */
#ifndef TORC_LIB_BASE_TYPE_H
#define TORC_LIB_BASE_TYPE_H

#include <stdint.h>

enum base_type {
    BASE_TYPE_STRING = 0,
    BASE_TYPE_LIST = 1,
    BASE_TYPE_SET = 2,
    BASE_TYPE_ZSET = 3,
    BASE_TYPE_HASH = 4,
    BASE_TYPE_STREAM = 5,
    /* A string in the trees of a collection (lib/collection/long_string.h). Clients see a STRING. */
    BASE_TYPE_LONG_STRING = 6,
    BASE_TYPE_NONE = 15, /* The key does not exist. */
};

static inline enum base_type base_type_shown(enum base_type type)
{
    return type == BASE_TYPE_LONG_STRING ? BASE_TYPE_STRING : type;
}

/* As the command TYPE has it. */
static inline const char *base_type_name(enum base_type type)
{
    static const char names[][7] = {"string", "list", "set", "zset", "hash", "stream"};
    return type <= BASE_TYPE_LONG_STRING ? names[base_type_shown(type)] : "none";
}

static inline uint64_t base_summary_size(uint64_t summary)
{
    return summary & UINT64_MAX >> 8;
}

static inline uint64_t base_summary(enum base_type type, bool is_flat, uint64_t size)
{
    return (uint64_t)type << 60 | (uint64_t)is_flat << 56 | base_summary_size(size);
}

static inline enum base_type base_summary_type(uint64_t summary)
{
    return (enum base_type)(summary >> 60);
}

/* The size in its summary is its length. */
static inline bool base_summary_is_long_string(uint64_t summary)
{
    return base_summary_type(summary) == BASE_TYPE_LONG_STRING;
}

static inline bool base_summary_is_flat(uint64_t summary)
{
    return (summary >> 56 & 1) != 0;
}

#endif /* TORC_LIB_BASE_TYPE_H */
