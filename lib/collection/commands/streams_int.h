/*
 * lib/collection/commands/streams_int -- what the commands on streams share.
 */
#ifndef TORC_LIB_COLLECTION_COMMANDS_STREAMS_INT_H
#define TORC_LIB_COLLECTION_COMMANDS_STREAMS_INT_H

#include "lib/collection/commands/commands_int.h"
#include "lib/collection/producers.h"
#include "lib/collection/stream.h"

#define COLLECTION_BAD_ID "ERR Invalid stream ID specified as stream command argument"

/* ---- stream_words.c ---- */

/* Reads "ms-sequence", or "ms" with this sequence. Does not fail the run. */
bool collection_id_parse(struct base_bytes text, uint64_t sequence, struct collection_id *ret_id);

/* Reads an id, whose sequence is 0 if the word has none. */
bool collection_id_read(struct collection_run *run, size_t word, struct collection_id *ret_id);

/* Reads the low or the high bound of a range. It may be "-" or "+", or exclude itself by "(". */
bool collection_bound_read(struct collection_run *run, size_t word, bool is_high,
                           struct collection_id *ret_id);

/* Makes the id the next higher one. False: there is none. */
bool collection_id_step(struct collection_id *id);

void collection_reply_id(struct collection_run *run, struct collection_id id);
void collection_reply_entry(struct collection_run *run, struct collection_entry entry);

/* The form of an entry in the reply of XREADGROUP CLAIM. */
void collection_reply_claimed(struct collection_run *run, struct collection_entry entry,
                              uint64_t idle_ms, uint64_t deliveries);

/* Replies an array of up to `most` entries of the span. `most` 0: of all. */
void collection_reply_entries(struct collection_run *run, struct collection *stream,
                              struct collection_span span, uint64_t most, bool is_reverse);

/* Opens the stream of the second word, and finds the group of the third. */
struct collection *collection_group_key(struct collection_run *run,
                                        struct collection_group *ret_group);

/* Finds or makes a consumer, and notes that it is seen now. `is_active`: it gets pending entries. */
struct collection_consumer collection_consumer_greet(struct collection_run *run,
                                                     struct collection *stream, uint64_t group,
                                                     struct base_bytes name, bool is_active);

/* For a read or claim that has given the consumer nothing. Creates the consumer, or notes that it is seen, but at most
 * once in each period: a write for each poll would cost too much. Returns the time at which this period ends, or 0 if
 * such a command changes nothing. `key` and `name` are words. */
uint64_t collection_consumer_poll(struct collection_run *run, struct collection *stream, size_t key,
                                  uint64_t group, size_t name);

/* A cluster that follows a Redis runs the commands that the Redis sends its replicas. Only such a cluster keeps
 * expired keys. */
static inline bool collection_follows_redis(const struct collection *stream)
{
    return stream->config.clock != NULL && stream->config.clock->keeps_expired;
}

/* 0-0 if the stream is empty. */
struct collection_id collection_first_id(struct collection *stream);

/* Whether an entry from this id on was deleted. A trim does not count. */
bool collection_has_gap_from(const struct collection_run *run, struct collection *stream,
                             struct collection_id id);

/* Returns how many entries were ever added up to this id. -1: the stream cannot tell. */
int64_t collection_added_up_to(const struct collection_run *run, struct collection *stream,
                               struct collection_id id);

static inline uint64_t collection_idle_ms(const struct collection *stream, uint64_t since_ms)
{
    return stream->config.now_ms > since_ms ? stream->config.now_ms - since_ms : 0;
}

/* XNACK FATAL sets the highest count, which then stays. */
static inline uint64_t collection_deliveries_next(uint64_t deliveries)
{
    return deliveries + (deliveries != INT64_MAX);
}

/* ---- stream_references.c ---- */

/* A policy says how the removal of an entry treats the groups that still need the entry. */
enum collection_policy {
    COLLECTION_NO_POLICY,
    COLLECTION_KEEPREF, /* Nothing, so the entry may stay pending. */
    COLLECTION_DELREF,  /* The entry is no longer pending in any group. */
    COLLECTION_ACKED,   /* The entry stays until all groups have acknowledged it. */
};

enum collection_policy collection_policy_of(struct base_bytes word);

/* Both remove up to `most` entries, the oldest first, and return their number. With `may_stop` they remove fewer if
 * too many pending entries are in the way. The second one looks only at the ranks below `end`. */
uint64_t collection_trim_with_references(struct collection_run *run, struct collection *stream,
                                         uint64_t most, bool may_stop);
uint64_t collection_trim_acknowledged(struct collection_run *run, struct collection *stream,
                                      uint64_t most, uint64_t end, bool may_stop);

/* ---- stream_producers.c ---- */

enum { COLLECTION_CONTENT_ID_SIZE = 16 };

/* Makes the id of IDMPAUTO from the fields and values that begin at this word. Their order does not count. */
struct base_bytes collection_content_id(const struct collection_run *run, size_t word,
                                        uint8_t ret_id[COLLECTION_CONTENT_ID_SIZE]);

/* Fails the run if the word is too long for the id of a producer or of a message. */
bool collection_name_check(struct collection_run *run, size_t word);

/* ---- stream_idle.c ---- */

/* Appends the ids of up to `most` pending entries that are released, or were delivered at least idle_ms ago. */
void collection_idle_find(struct collection *stream, uint64_t group, uint64_t idle_ms,
                          uint64_t most, struct base_builder *ids);

/* After that has found nothing: in how many ms it may find an entry. 0: not before the stream changes. */
uint64_t collection_idle_next_ms(struct collection *stream, uint64_t group, uint64_t idle_ms);

#endif /* TORC_LIB_COLLECTION_COMMANDS_STREAMS_INT_H */
