/*
 * admin/client/cut/reader -- asks one node about one view, a question at a time, and gives out the rows of the
 * answers. It repeats questions, and joins rows that come in pieces.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_READER_H
#define TORC_ADMIN_CLIENT_CUT_READER_H

#include "admin/client/cut/client.h"
#include "lib/base/builder.h"
#include "lib/base/key.h"

struct cut_reader { /* It is in the client's list, so it must not be moved. */
    struct cut_client *client;
    struct cut_reader *next;
    struct admin_error *failure;
    uint64_t cut;
    uint32_t node;
    /* Set by the caller: the reader fails if the node says nothing for so long. */
    uint64_t patience_us;

    enum { CUT_READER_IDLE, CUT_READER_ASKS, CUT_READER_HAS_ANSWER } state;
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
void cut_reader_init(struct cut_reader *reader, struct cut_client *client,
                     struct admin_error *failure);
void cut_reader_fini(struct cut_reader *reader);
/* Forgets all questions, and turns to another view. */
void cut_reader_turn_to(struct cut_reader *reader, uint64_t cut, uint32_t node);
/* Gives an answer to the reader that waits for it, if there is one. False: the message is of no reader's concern. */
bool cut_readers_receive(struct cut_client *client, const struct wire_envelope *envelope,
                         const void *body);

/* ---- Questions. The reader must be new, or have returned ADMIN_DONE. ---- */

/* The answer comes as one row without a key. */
void cut_reader_ask_summary(struct cut_reader *reader, struct base_bytes known);
/* Asks for the first rows of a range. None comes only if the range is empty. */
void cut_reader_ask_range(struct cut_reader *reader, struct base_bytes first,
                          struct base_bytes end);
/* Adds a key to the next question, and returns the room for it. The keys must ascend. A row comes for each one, and
 * its value has no data if the view lacks the key. */
uint8_t *cut_reader_add_key(struct cut_reader *reader, size_t size);
/* Whether no further key should be added. */
bool cut_reader_is_full(const struct cut_reader *reader);

static inline bool cut_reader_is_idle(const struct cut_reader *reader)
{
    return reader->state == CUT_READER_IDLE && reader->key_count == 0;
}

/* ADMIN_GOES_ON: the row is valid until the next call of any of these functions. */
enum admin_step cut_reader_next(struct cut_reader *reader, struct base_bytes *ret_key,
                                struct base_bytes *ret_value);
/* Fails because the node's answer makes no sense. */
enum admin_step cut_reader_reject(struct cut_reader *reader);

/* Whether a row with this name may be in a shard. */
static inline bool cut_name_is_valid(struct base_bytes name)
{
    return base_key_kind_is_stored(base_key_read(name).kind);
}

#endif /* TORC_ADMIN_CLIENT_CUT_READER_H */
