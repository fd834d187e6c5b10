/*
 * lib/collection/pace -- counts the work of a command, so that a router can serve other clients in between.
 *
 * A unit of work is about a nanosecond, and touching a byte costs one. No clock is read, so the same
 * command always pauses at the same places. All functions take NULL for a command that runs in one piece.
 */
#ifndef TORC_LIB_COLLECTION_PACE_H
#define TORC_LIB_COLLECTION_PACE_H

#include <stdint.h>

#include "lib/base/builder.h"

enum {
    COLLECTION_WORK_ITEM = 40,         /* To get, compare or write an item. */
    COLLECTION_WORK_PAGE = 300,        /* To search, change or free a page. */
    COLLECTION_WORK_NUMBER = 1000,     /* To turn a score into text, or back. */
    COLLECTION_PIECE_SIZE = 256 << 10, /* Loops over bytes count their work after so many. */
};

struct collection_pace {
    uint64_t work, work_max;
    /* Called when `work` has reached `work_max`. It resets `work`, or sets `is_stopped`. */
    void (*pause)(struct collection_pace *pace);
    bool is_stopped; /* The caller will drop all results, so the command should end soon. */
};

/* Counts work, and may pause. False: the command is stopped. */
static inline bool collection_pace_spend(struct collection_pace *pace, uint64_t work)
{
    if (pace == NULL)
        return true;
    pace->work += work;
    if (pace->work >= pace->work_max && !pace->is_stopped)
        pace->pause(pace);
    return !pace->is_stopped;
}

/* Copies all bytes, even for a stopped command. */
void collection_pace_copy(struct collection_pace *pace, uint8_t *to, struct base_bytes from);

/* Makes room for `size` more bytes in a large buffer, which the allocator would move in one piece. */
void collection_pace_reserve(struct collection_pace *pace, struct base_builder *out, size_t size);

void collection_pace_append(struct collection_pace *pace, struct base_builder *out,
                            struct base_bytes bytes);

#endif /* TORC_LIB_COLLECTION_PACE_H */
