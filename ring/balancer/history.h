/*
 * ring/balancer/history -- the means of many numbers over a sliding span of time, the horizon.
 *
 * All parts of the horizon weigh the same. So a number whose period divides the horizon has a constant mean,
 * which a decaying mean would not give. A part without samples keeps those from one horizon earlier: leaving
 * the night out of a day would make the mean that of the daytime. But if the parts on both sides of the gap
 * show that a number has changed since then, the old samples follow that change.
 */
#ifndef TORC_RING_BALANCER_HISTORY_H
#define TORC_RING_BALANCER_HISTORY_H

#include <stdint.h>

#include "lib/base/alloc.h"

/* No sample may be larger. */
#define BALANCER_SAMPLE_MAX (UINT64_C(1) << 40)

struct balancer_history; /* Opaque. Takes 128 bytes for each number. */

struct balancer_history *balancer_history_new(const struct base_allocator *allocator, size_t count,
                                              uint64_t horizon_ms);
/* NULL is a no-op. */
void balancer_history_free(struct balancer_history *history);

/* Notes that the numbers had these values from one time to the other. The times never go back. */
void balancer_history_add(struct balancer_history *history, const uint64_t *samples,
                          uint64_t from_ms, uint64_t to_ms);

/* Returns the means of the parts that have ended, valid until the next sample. NULL: no part has. */
const uint64_t *balancer_history_means(const struct balancer_history *history);
/* Returns for about how long samples must still come until they cover the horizon. 0: they do. */
uint64_t balancer_history_lack_ms(const struct balancer_history *history);

#endif /* TORC_RING_BALANCER_HISTORY_H */
