/*
 * tests/cluster/lib/probe -- writes to one key at a steady rate, to measure when the key could not
 * be written. Each write is sent on time, even if earlier ones are still unanswered. For that, it
 * takes a free connection from a small pool.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_PROBE_H
#define TORC_TESTS_CLUSTER_LIB_PROBE_H

#include <stdint.h>

struct probe; /* Opaque. */

enum { PROBE_INTERVAL_MS = 10 };

/* Starts a thread that writes `key` through the router at this port. Borrows `key`. */
struct probe *probe_start(uint16_t port, const char *key);
/* Ends the thread. */
void probe_end(struct probe *probe);
void probe_free(struct probe *probe);

/* Returns when the first write that was sent at or after `time_ns` was acknowledged. 0: none yet.
 * All times are as cluster_now_ns. */
uint64_t probe_first_after(struct probe *probe, uint64_t time_ns);
/* Returns the longest time between two acknowledgements, of which the later came after `from_ns`
 * and the earlier before `to_ns`. */
uint64_t probe_longest_pause(struct probe *probe, uint64_t from_ns, uint64_t to_ns);
/* Returns the time within which so many percent of the writes were acknowledged that were sent from `from_ns` on.
 * There must be some. */
uint64_t probe_latency(struct probe *probe, uint64_t from_ns, unsigned percent);
/* Return the number of writes in flight, and of writes whose outcome stays unknown. */
uint64_t probe_underway(struct probe *probe);
uint64_t probe_unknown(struct probe *probe);

#endif /* TORC_TESTS_CLUSTER_LIB_PROBE_H */
