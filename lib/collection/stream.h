/*
 * lib/collection/stream -- how a stream keeps its entries and its consumer groups in trees.
 *
 * The first tree has the entries: id -> a list of words (words.h). The second has all else, by a letter:
 *
 *     'a'                    last id, highest deleted id, entries ever added, next number
 *     'c' group, name        a consumer: its number, when it was last seen, and last active if that differs
 *     'g' name               a group: its number, last delivered id, entries read
 *     'p' group, id          a pending entry: time and count of deliveries, name of its consumer
 *     'q' consumer, id       the same entry, for finding those of one consumer
 *
 * Only an *extended* stream (head.h) has the letters of producers.h, and these:
 *
 *     'r' group, number, id  a *released* entry: it is pending, but XNACK has taken it from its consumer.
 *                            Its 'p' has no name, and this number with the top bit in the place of the time
 *     't' group, time, id    a pending entry with a consumer, by the time of its delivery
 *     'u' group              struct collection_queues. Without it the group has no 't'
 *
 * Groups and consumers stand in keys by their numbers. All numbers are big-endian u64, and an id is two.
 */
#ifndef TORC_LIB_COLLECTION_STREAM_H
#define TORC_LIB_COLLECTION_STREAM_H

#include <stdint.h>

#include "lib/collection/tree.h"

struct collection_id {
    uint64_t ms, sequence;
};

#define COLLECTION_ID_MIN ((struct collection_id){0, 0})
#define COLLECTION_ID_MAX ((struct collection_id){UINT64_MAX, UINT64_MAX})

static inline int collection_id_compare(struct collection_id a, struct collection_id b)
{
    return a.ms != b.ms ? (a.ms > b.ms) - (a.ms < b.ms)
                        : (a.sequence > b.sequence) - (a.sequence < b.sequence);
}

/* Ranks in one of the trees. */
struct collection_span {
    uint64_t first, count;
};

/* Names and fields that these functions return are borrowed until their tree changes. */

/* ---- Entries ---- */

struct collection_stream {
    struct collection_id last, deleted;
    uint64_t added, next_number;
};

struct collection_stream collection_stream_get(struct collection *stream);
void collection_stream_put(struct collection *stream, struct collection_stream state);

struct collection_entry {
    struct collection_id id;
    struct base_bytes fields; /* A list of words. */
};

bool collection_entry_at(struct collection *stream, uint64_t rank,
                         struct collection_entry *ret_entry);
bool collection_entry_find(struct collection *stream, struct collection_id id,
                           struct collection_entry *ret_entry);
void collection_entry_put(struct collection *stream, struct collection_entry entry);
bool collection_entry_remove(struct collection *stream, struct collection_id id);

/* The entries from `low` to `high`, both included. None while a page is missing. */
struct collection_span collection_entries(struct collection *stream, struct collection_id low,
                                          struct collection_id high);

/* ---- Groups and consumers. One whose number is 0 gets a number when it is put. ---- */

struct collection_group {
    struct base_bytes name;
    uint64_t number;
    struct collection_id last;
    int64_t entries_read; /* -1: not known. */
};

bool collection_group_find(struct collection *stream, struct base_bytes name,
                           struct collection_group *ret_group);
bool collection_group_at(struct collection *stream, uint64_t rank,
                         struct collection_group *ret_group);
void collection_group_put(struct collection *stream, struct collection_group *group);
void collection_group_remove(struct collection *stream, const struct collection_group *group);
struct collection_span collection_groups(struct collection *stream);

struct collection_consumer {
    struct base_bytes name;
    uint64_t group, number;
    uint64_t seen_ms;
    int64_t active_ms; /* When it last got a pending entry. -1: never. */
};

bool collection_consumer_find(struct collection *stream, uint64_t group, struct base_bytes name,
                              struct collection_consumer *ret_consumer);
bool collection_consumer_at(struct collection *stream, uint64_t rank,
                            struct collection_consumer *ret_consumer);
void collection_consumer_put(struct collection *stream, struct collection_consumer *consumer);

/* Removes its pending entries too, and returns their number. */
uint64_t collection_consumer_remove(struct collection *stream,
                                    const struct collection_consumer *consumer);
struct collection_span collection_consumers(struct collection *stream, uint64_t group);

/* ---- Pending entries ---- */

struct collection_pending {
    struct collection_id id;
    uint64_t delivered_ms, deliveries;
    struct base_bytes consumer; /* Its name. Not for collection_pending_put. */
    uint64_t release; /* Not 0: it is released, after those with lower numbers, and has no time. */
};

bool collection_pending_find(struct collection *stream, uint64_t group, struct collection_id id,
                             struct collection_pending *ret_pending);

/* The rank is from either of the two spans below. */
bool collection_pending_at(struct collection *stream, uint64_t group, uint64_t rank,
                           struct collection_pending *ret_pending);

/* Gives the entry to this consumer, and takes it from any other. */
void collection_pending_put(struct collection *stream, const struct collection_consumer *consumer,
                            struct collection_pending pending);
/* Makes the entry a released one. Its `release` is a number of the stream. */
void collection_pending_release(struct collection *stream, uint64_t group,
                                struct collection_pending pending);
bool collection_pending_remove(struct collection *stream, uint64_t group, struct collection_id id);

struct collection_span collection_pending_of_group(struct collection *stream, uint64_t group,
                                                   struct collection_id low,
                                                   struct collection_id high);
struct collection_span collection_pending_of_consumer(struct collection *stream, uint64_t consumer,
                                                      struct collection_id low,
                                                      struct collection_id high);

/* ---- The two queues of a group, from which XREADGROUP CLAIM takes: released and delivered entries ---- */

struct collection_queues {
    struct collection_id indexed; /* Only the delivered entries up to this id are in their queue. */
    uint64_t first_release; /* The stream no longer has the released entries with lower numbers. */
};

bool collection_queues_find(struct collection *stream, uint64_t group,
                            struct collection_queues *ret_queues);
void collection_queues_put(struct collection *stream, uint64_t group,
                           struct collection_queues queues);

/* Only groups that need the queue of delivered entries pay for it. This adds the entries that the queue lacks. */
struct collection_queues collection_queues_build(struct collection *stream, uint64_t group);

struct collection_span collection_queue_released(struct collection *stream, uint64_t group,
                                                 uint64_t first_release);
struct collection_span collection_queue_delivered(struct collection *stream, uint64_t group,
                                                  uint64_t before_ms);

/* Whether any group has a released entry. */
bool collection_stream_has_released(struct collection *stream);

/* The rank is from either of the two spans. It gives only the id, and `release` or `delivered_ms`. */
bool collection_queue_at(struct collection *stream, uint64_t rank,
                         struct collection_pending *ret_pending);

/* The entry stays pending. A released one must not stay so without its place in the queue. */
void collection_queue_leave(struct collection *stream, uint64_t group,
                            const struct collection_pending *pending);

#endif /* TORC_LIB_COLLECTION_STREAM_H */
