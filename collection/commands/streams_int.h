/*
 * collection/commands/streams_int -- what the commands on streams share (stream_words.c).
 */
#ifndef TORC_COLLECTION_COMMANDS_STREAMS_INT_H
#define TORC_COLLECTION_COMMANDS_STREAMS_INT_H

#include "collection/commands/commands_int.h"
#include "collection/stream.h"

#define COLLECTION_BAD_ID "ERR Invalid stream ID specified as stream command argument"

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

/* Replies an array of up to `most` entries of the span. `most` 0: of all. */
void collection_reply_entries(struct collection_run *run, struct collection *stream,
                              struct collection_span span, uint64_t most, bool is_reverse);

/* Opens the stream of the second word, and finds the group of the third. */
struct collection *collection_group_key(struct collection_run *run,
                                        struct collection_group *ret_group);

/* Finds or makes a consumer, and notes that it is seen now. */
struct collection_consumer collection_consumer_greet(struct collection_run *run,
                                                     struct collection *stream, uint64_t group,
                                                     struct base_bytes name);

/* 0-0 if the stream is empty. */
struct collection_id collection_first_id(struct collection *stream);

/* Whether an entry from this id on was deleted from the middle of the stream. */
bool collection_has_gap_from(struct collection *stream, struct collection_id id);

/* Returns how many entries were ever added up to this id. -1: the stream cannot tell. */
int64_t collection_added_up_to(struct collection *stream, struct collection_id id);

static inline uint64_t collection_idle_ms(const struct collection *stream, uint64_t since_ms)
{
    return stream->config.now_ms > since_ms ? stream->config.now_ms - since_ms : 0;
}

#endif /* TORC_COLLECTION_COMMANDS_STREAMS_INT_H */
