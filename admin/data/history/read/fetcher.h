/*
 * admin/data/history/read/fetcher -- gets objects on a few threads, since a store like S3 is slow for each request.
 *
 * A *lane* is a queue of objects that the caller will need in this order. Its limits bound the memory.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_READ_FETCHER_H
#define TORC_ADMIN_DATA_HISTORY_READ_FETCHER_H

#include "admin/data/points/names.h"
#include "admin/data/objects/objects.h"

enum { ADMIN_LANE_COUNT_MAX = 64, ADMIN_LANE_SIZE_MAX = 64 << 20 };

struct admin_fetcher;

/* The threads start when there is work for them, and most of them only if the store is slow.
 * The calling thread fetches too, with `objects` itself. */
struct admin_fetcher *admin_fetcher_new(struct admin_objects *objects, unsigned threads);
void admin_fetcher_free(struct admin_fetcher *fetcher); /* All lanes must be empty. */

struct admin_fetched {
    enum admin_objects_status status;
    struct base_builder bytes;
    struct admin_error failure;
};

struct admin_lane { /* All zero at first, except for `fetcher`. */
    struct admin_fetcher *fetcher;
    struct admin_fetch *fetches[ADMIN_LANE_COUNT_MAX];
    size_t count;
    uint64_t size;
};

/* `size` is what the object is expected to have. An empty lane has room for any object. */
bool admin_lane_has_room(const struct admin_lane *lane, uint64_t size);
/* With `is_front`, only the first `size` bytes are wanted. */
void admin_lane_add(struct admin_lane *lane, struct admin_history_name name, uint64_t size,
                    bool is_front);
/* Whether admin_lane_wait would return at once. */
bool admin_lane_is_ready(struct admin_lane *lane, size_t at);
/* Waits for the object at this place in the lane. The result is valid until the object is removed. */
const struct admin_fetched *admin_lane_wait(struct admin_lane *lane, size_t at);
/* Removes the first object, or all. */
void admin_lane_pop(struct admin_lane *lane);
void admin_lane_clear(struct admin_lane *lane);

#endif /* TORC_ADMIN_DATA_HISTORY_READ_FETCHER_H */
