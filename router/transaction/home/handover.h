/*
 * router/transaction/home/handover -- what an origin and a home agree on: which transactions may be handed over, and
 * the forms in which they and their replies travel (docs/understand/hot-keys.md).
 *
 * The forms nest the words of router/connection/remote.h. Numbers are little-endian.
 *
 *     a handover      the key of its reply row, and a word for each transaction
 *     a transaction   a head, the name of the user, and a word for each command, which has the command's words
 *     a head          u64 hash of the user's rules and of settings, u8 1 for an EXEC, u8 protocol, u8 database
 *     replies         a word for each transaction that has run, which has a word for each command
 *     a reply row     two words for each handover: its u64 number, and its replies
 *
 * A reply row is a row of code (lib/base/key.h), so no client can name or list it.
 */
#ifndef TORC_ROUTER_TRANSACTION_HOME_HANDOVER_H
#define TORC_ROUTER_TRANSACTION_HOME_HANDOVER_H

#include "lib/base/key.h"
#include "router/connection/remote.h"
#include "router/transaction/state/transaction.h"

enum {
    /* An origin waits so long for a silent home, and a home takes no handover that is older. That leaves room for one
     * change of the relay, and for the recall within a second. */
    ROUTER_HANDOVER_US = 500000,
    ROUTER_REPLY_KEY_SIZE = BASE_KEY_HEAD_SIZE + sizeof("replies:") - 1 + 3 * 16,
};

/* The `value` of a ROUTER_REMOTE_REPLIES. */
enum router_replies_flags {
    ROUTER_REPLIES_IN_DOUBT = 1, /* Further transactions may have run. Only the reply row tells. */
    ROUTER_REPLIES_HAND_OUT = 2, /* A reply may have the only copy of some data. */
};

/* The transactions of one handover at their home, where they are *guests*. It belongs to guests.c. */
struct router_guests {
    uint64_t origin;
    uint64_t number;
    uint64_t
        oldest_number; /* The origin has the outcomes of all earlier handovers with this row. */
    uint8_t key[ROUTER_REPLY_KEY_SIZE];
    size_t count, size; /* The guests that have not ended, and the bytes of the handover. */
    /* The first `done_size` bytes are of guests that have taken effect. The others are of the present run. */
    struct base_builder replies;
    size_t done_size;
    unsigned flags; /* enum router_replies_flags */
    bool is_broken; /* One goes back, so no later one may run here. */
    bool computes;  /* One of them needs a router. */
    /* The rank of their keys, when they came, and how many have taken effect. */
    uint64_t rank, came_us;
    size_t done_count;
    struct router_link link;
};

/* Whether the router can be an origin or a home now. */
bool router_handovers_are_possible(const struct router *router);
/* Whether another router can run a client's transaction just as this one would. */
bool router_handover_admits(const struct router *router,
                            const struct router_transaction *transaction);

struct base_bytes router_reply_key_write(uint8_t at[ROUTER_REPLY_KEY_SIZE],
                                         struct wire_client_id origin, uint64_t number);
bool router_reply_key_is_valid(struct base_bytes key);

/* ---- Transactions ---- */

void router_handover_append(const struct router *router, struct base_builder *handover,
                            const struct router_transaction *transaction);
/* Gives a connection without a client the user, protocol, database and queued commands of a transaction. Returns its
 * first command. NULL: the word is malformed, or this router would run it otherwise than its origin. */
const struct router_command *router_handover_read(struct router *router, struct base_bytes word,
                                                  struct router_connection *connection,
                                                  bool *ret_is_exec);

/* ---- Replies ---- */

void router_replies_append(struct base_builder *replies,
                           const struct router_transaction *transaction);
/* Makes the next word of `*rest` the result of the transaction's run. False: there is none, or it does not fit. */
bool router_replies_next(struct base_bytes *rest, struct router_transaction *transaction);

void router_reply_row_append(struct base_builder *row, uint64_t number, struct base_bytes replies);
bool router_reply_row_next(struct base_bytes *rest, uint64_t *ret_number,
                           struct base_bytes *ret_replies);

#endif /* TORC_ROUTER_TRANSACTION_HOME_HANDOVER_H */
