/*
 * admin/data/source/link -- one blocking connection to a source, on which every wait has a deadline; a name
 * is looked up within the resolver's own. It prints nothing. One thread at a time may use a link.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_LINK_H
#define TORC_ADMIN_DATA_SOURCE_LINK_H

#include "admin/cli/error.h"
#include "admin/data/source/address.h"
#include "admin/data/source/reply.h"
#include "lib/base/status.h"

enum {
    ADMIN_SOURCE_SILENCE_MS = 20000, /* A server that sends nothing for so long has not answered. */
    ADMIN_SOURCE_REPLY_SIZE_MAX = 256 << 20,
};

struct admin_source_link; /* Opaque. */

/* Connects and logs in. Copies the source. All waits of the link end when `cancel_fd` becomes readable, with
 * TORC_CLOSED and the error that the server is shutting down. -1: there is no such descriptor.
 * TORC_DENIED: the password or a certificate is wrong. Other failures may pass. */
enum torc_status admin_source_link_open(const struct admin_source *source, int cancel_fd,
                                        struct admin_error *error,
                                        struct admin_source_link **ret_link) TORC_MUST_CHECK;
/* NULL is a no-op. */
void admin_source_link_close(struct admin_source_link *link);

/* Says why the last call has failed: a whole message, with the source's name and the remedy. */
struct admin_text admin_source_link_error(const struct admin_source_link *link);

/*
 * Sends a command, and waits for its reply, which is valid until the link's next call.
 *
 *     TORC_OK           the reply is no error
 *     TORC_DENIED       an error: the user lacks the right, or has not logged in
 *     TORC_UNSUPPORTED  an error: the server has no such command
 *     TORC_CONDITION    another error
 *     others            there is no reply, and the link is of no more use. A reply may be TORC_TOO_LARGE
 */
enum torc_status admin_source_call(struct admin_source_link *link, const struct base_bytes *words,
                                   size_t count,
                                   struct admin_source_reply *ret_reply) TORC_MUST_CHECK;
/* The same for a command whose words are separated by single spaces: "INFO replication". */
enum torc_status admin_source_ask(struct admin_source_link *link,
                                  struct admin_source_reply *ret_reply, const char *format, ...)
    __attribute__((format(printf, 3, 4))) TORC_MUST_CHECK;

/* The two halves of a call, for a pipeline of up to some thousand commands. The first only queues the command.
 * The second sends what is queued, and returns the next reply. */
void admin_source_send(struct admin_source_link *link, const struct base_bytes *words,
                       size_t count);
enum torc_status admin_source_receive(struct admin_source_link *link,
                                      struct admin_source_reply *ret_reply) TORC_MUST_CHECK;

/* ---- Bytes, for replication ---- */

/* Sends what is queued. */
enum torc_status admin_source_link_flush(struct admin_source_link *link) TORC_MUST_CHECK;
/* Returns the bytes that have arrived and are not consumed. They are valid until the link's next call. */
struct base_bytes admin_source_link_input(const struct admin_source_link *link);
void admin_source_link_consume(struct admin_source_link *link, size_t size);
/* Adds up to 1 MiB to the input. TORC_TIMEOUT: no byte has come in this time, and the link is still usable. */
enum torc_status admin_source_link_fill(struct admin_source_link *link,
                                        uint64_t timeout_ms) TORC_MUST_CHECK;
/* Turns an error that the server has sent for `command` into a status and the link's error, as a call does. */
enum torc_status admin_source_link_refusal(struct admin_source_link *link, const char *command,
                                           struct base_bytes text);
/* Takes a failure that the caller has found. Its words follow the source's name in the link's error. */
struct admin_error *admin_source_link_failure(struct admin_source_link *link);

/* Whether the server has answered, though perhaps with an error. */
static inline bool admin_source_is_answered(enum torc_status status)
{
    return status == TORC_OK || status == TORC_DENIED || status == TORC_UNSUPPORTED ||
           status == TORC_CONDITION;
}

#endif /* TORC_ADMIN_DATA_SOURCE_LINK_H */
