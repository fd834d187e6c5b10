/* Scans and counts all keys. Each step asks all groups at the same time. */
#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/wire/scan.h"
#include "router/libtorc/driver/all_databases.h"
#include "router/libtorc/driver/handle.h"
#include "router/libtorc/driver/io.h"
#include "router/libtorc/request.h"

enum {
    PAGE_PRESET = 1000,
    PAGE_MAX = 100000,
    COUNT_STEP = 10000, /* Keys that one operation counts. */
};

struct torc_scan {
    struct torc *torc;
    struct libtorc_walk walk; /* The last step. torc_scan_next returns its rows one by one. */
    size_t cursor;            /* The position in these rows. */
    struct base_builder prefix;
    bool started, timed; /* `timed`: the options, with their timeout, are valid. */
};

/* Walks over all groups, and waits for the end. */
static enum torc_status walk_wait(struct torc *torc, struct libtorc_walk *walk)
{
    struct libtorc_call *call = libtorc_call_new(base_bytes_of(NULL, 0), 0);
    call->walk = walk;
    call->deadline_us = libtorc_io_now_us() + walk->timeout_us;
    struct torc_reply *reply = libtorc_handle_wait(torc, call);
    enum torc_status status = torc_reply_status(reply);
    torc_reply_free(reply);
    return status;
}

/* ---- Scan ---- */

struct torc_scan *torc_scan_open(struct torc *torc, const struct torc_scan_options *options)
{
    struct torc_scan_options read = {.struct_size = sizeof(read)};
    struct torc_scan *scan = calloc(1, sizeof(*scan));
    TORC_ASSERT(scan != NULL);
    bool fits =
        options == NULL || libtorc_struct_read(options, options->struct_size, &read, sizeof(read));
    fits = fits && (read.prefix.data != NULL || read.prefix.size == 0) &&
           read.prefix.size <= UINT16_MAX;
    scan->torc = torc;
    scan->prefix = base_builder_empty(base_allocator_system());
    if (fits)
        base_builder_append(&scan->prefix, base_bytes_of(read.prefix.data, read.prefix.size));
    scan->walk = (struct libtorc_walk){
        .type = WIRE_OP_SCAN,
        .first = read.start & ~UINT64_C(1),
        .count = read.page == 0         ? PAGE_PRESET
                 : read.page > PAGE_MAX ? PAGE_MAX
                                        : read.page,
        .prefix = base_builder_bytes(&scan->prefix),
        .rows = base_builder_empty(base_allocator_system()),
    };
    scan->timed = fits && libtorc_handle_timeout(torc, read.timeout_ms, &scan->walk.timeout_us);
    return scan;
}

void torc_scan_close(struct torc_scan *scan)
{
    if (scan == NULL)
        return;
    base_builder_fini(&scan->walk.rows);
    base_builder_fini(&scan->prefix);
    free(scan);
}

/* Fetches keys, beginning with the token walk.first. */
static enum torc_status step(struct torc_scan *scan)
{
    struct libtorc_walk *walk = &scan->walk;
    uint64_t count = walk->count;
    enum torc_status status;
    do {
        walk->bounded = false;
        walk->bound = 0;
        walk->status = TORC_OK;
        base_builder_clear(&walk->rows);
        status = walk_wait(scan->torc, walk);
        walk->bound &= ~UINT64_C(1); /* Positions are even tokens. */
        /* If the step has not passed a position, the next one asks for more. */
        walk->count *= 2;
    } while (status == TORC_OK && walk->bounded && walk->bound <= walk->first);
    walk->count = count;
    scan->cursor = 0;
    scan->started = status == TORC_OK;
    if (status != TORC_OK)
        base_builder_clear(&walk->rows);
    return status;
}

enum torc_status torc_scan_next(struct torc_scan *scan, struct torc_bytes *ret_key)
{
    struct libtorc_walk *walk = &scan->walk;
    if (!scan->timed)
        return TORC_INVALID;
    for (;;) {
        uint64_t token;
        struct base_bytes key;
        enum torc_status status = TORC_NOT_FOUND;
        if (scan->started)
            status = wire_key_next(base_builder_bytes(&walk->rows), &scan->cursor, &token, &key);
        if (status == TORC_OK && (!walk->bounded || token < walk->bound) &&
            wire_scan_lists(walk->prefix, key)) {
            *ret_key = torc_bytes(key.data, key.size);
            return TORC_OK;
        }
        if (status == TORC_OK)
            continue; /* If the step is not complete here, the next one returns this key again. */
        if (status != TORC_NOT_FOUND || (scan->started && !walk->bounded))
            return status;
        if (scan->started)
            walk->first = walk->bound;
        status = step(scan);
        if (status != TORC_OK)
            return status;
    }
}

uint64_t torc_scan_position(const struct torc_scan *scan)
{
    /* The keys of a step are in no order, so a scan can only go on at the beginning of a step. */
    return scan->walk.first;
}

/* ---- Counting ---- */

static enum torc_status walk_all(struct torc *torc, const struct torc_call_options *options,
                                 struct libtorc_walk *walk)
{
    struct torc_call_options read = {.struct_size = sizeof(read)};
    if (options != NULL && !libtorc_struct_read(options, options->struct_size, &read, sizeof(read)))
        return TORC_INVALID;
    if (!libtorc_handle_timeout(torc, read.timeout_ms, &walk->timeout_us))
        return TORC_INVALID;
    return walk_wait(torc, walk);
}

enum torc_status torc_count(struct torc *torc, const struct torc_call_options *options,
                            uint64_t *ret_count)
{
    struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = COUNT_STEP};
    enum torc_status status = walk_all(torc, options, &walk);
    if (status == TORC_OK)
        *ret_count = walk.sum;
    return status;
}

enum torc_status libtorc_count_all_databases(struct torc *torc,
                                             const struct torc_call_options *options,
                                             uint64_t *ret_count)
{
    struct libtorc_walk walk = {
        .type = WIRE_OP_COUNT, .count = COUNT_STEP, .sweep.all_databases = true};
    enum torc_status status = walk_all(torc, options, &walk);
    if (status == TORC_OK)
        *ret_count = walk.sum;
    return status;
}
