/*
 * admin/services/record/reader -- asks one node about one view, a question at a time, and gives out the rows of the
 * answers. It repeats questions, and joins rows that come in pieces.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_READER_H
#define TORC_ADMIN_SERVICES_RECORD_READER_H

#include "admin/services/record/context.h"

struct recorder_reader { /* It is in the context's list, so it must not be moved. */
    struct recorder_context *context;
    struct recorder_reader *next;
    struct recorder_failure *failure;
    uint64_t cut;
    uint32_t node;
    /* Set by the caller: the reader fails if the node says nothing for so long. */
    uint64_t patience_us;

    enum { RECORDER_READER_IDLE, RECORDER_READER_ASKS, RECORDER_READER_HAS_ANSWER } state;
    Torc__Wire__Backup__Step step;
    uint64_t id, heard_us, send_at_us, resend_us;
    struct base_builder arguments; /* READ: the first key, and from `at` on the end. */
    /* GET: the keys from `at` on have no answer yet. The question has `asked_count` of them, in `asked_size` bytes. */
    size_t at, asked_size;
    uint32_t key_count, asked_count, answered_count;
    /* Keys that an answer does not cover are sent in vain, so a question has at most so many. */
    uint32_t window;
    struct base_builder answer;
    struct base_bytes rows; /* The part of the answer that was not given out yet. */
};

/* `failure` is borrowed. */
void recorder_reader_init(struct recorder_reader *reader, struct recorder_context *context,
                          struct recorder_failure *failure);
void recorder_reader_fini(struct recorder_reader *reader);
/* Forgets all questions, and turns to another view. */
void recorder_reader_turn_to(struct recorder_reader *reader, uint64_t cut, uint32_t node);
/* Gives an answer to the reader that waits for it, if there is one. */
void recorder_readers_receive(struct recorder_context *context, const Torc__Wire__Result *result,
                              struct base_bytes payload);

/* ---- Questions. The reader must be new, or have returned RECORDER_DONE. ---- */

/* The answer comes as one row without a key. */
void recorder_reader_ask_summary(struct recorder_reader *reader, struct base_bytes known);
/* Asks for the first rows of a range. None comes only if the range is empty. */
void recorder_reader_ask_range(struct recorder_reader *reader, struct base_bytes first,
                               struct base_bytes end);
/* Adds a key to the next question, and returns the room for it. The keys must ascend. A row comes for each one, and
 * its value has no data if the view lacks the key. */
uint8_t *recorder_reader_add_key(struct recorder_reader *reader, size_t size);
/* Whether no further key should be added. */
bool recorder_reader_is_full(const struct recorder_reader *reader);

static inline bool recorder_reader_is_idle(const struct recorder_reader *reader)
{
    return reader->state == RECORDER_READER_IDLE && reader->key_count == 0;
}

/* RECORDER_GOES_ON: the row is valid until the next call of any of these functions. */
enum recorder_step recorder_reader_next(struct recorder_reader *reader, struct base_bytes *ret_key,
                                        struct base_bytes *ret_value);
/* Fails because the node's answer makes no sense. */
enum recorder_step recorder_reader_reject(struct recorder_reader *reader);

#endif /* TORC_ADMIN_SERVICES_RECORD_READER_H */
