/*
 * lib/collection/producers -- the *messages* that idempotent producers have lately added to a stream, so that XADD
 * knows a repeated one. They are in the second tree of an extended stream (stream.h):
 *
 *     'b'                          struct collection_producers
 *     'v' 0, name                  a producer: its number, the time and the serial number of its last message,
 *                                  the count of its messages
 *     'w' producer, name           a message: the id of its entry, its time and serial number
 *     'x' producer, time, serial   the same message, oldest first: its name
 *     'y' time, producer           a producer, by the time of its last message: its name
 *
 * A message whose time is over counts as absent. It is removed when newer ones push it out, or with its producer.
 * That takes O(log n), since the messages of a producer are two ranges.
 */
#ifndef TORC_LIB_COLLECTION_PRODUCERS_H
#define TORC_LIB_COLLECTION_PRODUCERS_H

#include <stdint.h>

#include "lib/collection/stream.h"

enum {
    /* Redis's defaults and limits. */
    COLLECTION_IDMP_DURATION_S = 100,
    COLLECTION_IDMP_DURATION_S_MAX = 86400,
    COLLECTION_IDMP_COUNT = 100,
    COLLECTION_IDMP_COUNT_MAX = 10000,
    /* For the name of a producer or message. An XADD must be able to read those that it removes. */
    COLLECTION_IDMP_NAME_SIZE_MAX = 64 << 10,
};

/* The settings and counters of a stream. */
struct collection_producers {
    uint64_t duration_s,
        message_count_max; /* How long a message is known, and how many of a producer. */
    uint64_t added, duplicates;
    uint64_t last_number; /* The newest producer has it. */
};

struct collection_producers collection_producers_get(struct collection *stream);
void collection_producers_put(struct collection *stream, struct collection_producers all);

static inline bool collection_producers_have_defaults(const struct collection_producers *all)
{
    return all->duration_s == COLLECTION_IDMP_DURATION_S &&
           all->message_count_max == COLLECTION_IDMP_COUNT;
}

struct collection_message {
    struct base_bytes name;
    struct collection_id id; /* The stream may no longer have this entry. */
};

/* Notes a message, and counts it in `all`, which the caller then puts. False: the message is known, and
 * message->id is now the id that it came with first. */
bool collection_message_note(struct collection *stream, struct collection_producers *all,
                             struct base_bytes producer_name, struct collection_message *message);

/* Removes a few producers whose time is over: more than one XADD adds. If the time of all is over, all go. */
void collection_producers_sweep(struct collection *stream);
void collection_producers_clear(struct collection *stream);

/* The number of known messages. With many producers it includes those whose time is over. */
uint64_t collection_messages_count(struct collection *stream,
                                   const struct collection_producers *all);

/* ---- For copies ---- */

struct collection_producer {
    struct base_bytes name;
    uint64_t number, last_ms, last_serial, count;
};

/* The producers, and the messages of one, whose time is not over. */
struct collection_span collection_producers_live(struct collection *stream,
                                                 const struct collection_producers *all);
struct collection_span collection_messages_live(struct collection *stream,
                                                const struct collection_producers *all,
                                                uint64_t producer);

/* The ranks are from these spans. The producer gets only its name and number. */
bool collection_producer_at(struct collection *stream, uint64_t rank,
                            struct collection_producer *ret_producer);
bool collection_message_at(struct collection *stream, uint64_t rank,
                           struct collection_message *ret_message);

/* Adds a message as the last one of the producer, which the caller puts afterwards. False: it had one with
 * this name. */
bool collection_message_append(struct collection *stream, struct collection_producer *producer,
                               struct collection_message message, uint64_t at_ms);
/* False: the stream had a producer with this name. */
bool collection_producer_put(struct collection *stream, const struct collection_producer *producer);

#endif /* TORC_LIB_COLLECTION_PRODUCERS_H */
