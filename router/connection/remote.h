/*
 * router/connection/remote -- messages to other routers: to the one that has a client, or to all (docs/understand/routers.md#client-ids).
 *
 * A router counts its client ids from a random number on. It has a topic for each block of ids that it uses, so the
 * relays bring it the messages for those ids, and other routers know that the block has an owner. Like published
 * messages, these keep their order, never arrive twice, and may get lost. Two routers may share a block. A router's first
 * id names the router itself, and each message has that of its sender. All routers have the block of ROUTER_REMOTE_ALL.
 *
 * The text of such a message is: u8 type, the u64 fields of struct router_remote in their order, and words. A word
 * is: u32 size, bytes. Little-endian.
 */
#ifndef TORC_ROUTER_CONNECTION_REMOTE_H
#define TORC_ROUTER_CONNECTION_REMOTE_H

#include "router/connection/connection.h"

/* These numbers travel in messages. */
enum router_remote_type {
    ROUTER_REMOTE_COMMAND,  /* The words are a CLIENT KILL, LIST or UNBLOCK for the one id `to`. */
    ROUTER_REMOTE_REDIRECT, /* Asks whether the client exists. If so, invalidations follow. */
    ROUTER_REMOTE_ANSWER, /* To both: `value` is 1 if it took effect. The word is of CLIENT LIST. */
    /* router/cache/forwarding.h. `value` is the number of the last one of these three for that client. */
    ROUTER_REMOTE_INVALIDATE, /* The words are keys. Without any it only shows that none is missing. */
    ROUTER_REMOTE_FORGET,     /* All keys are invalid. */
    ROUTER_REMOTE_END,        /* No client of the sender redirects there any more. */
    ROUTER_REMOTE_GONE,       /* An answer to INVALIDATE: the client `value` has closed. */
    /* router/transaction/home, from level 24 on. */
    ROUTER_REMOTE_HOME, /* The sender is the home of keys. `value` is the rank, and each word a key's u64 hash. */
    ROUTER_REMOTE_HOME_STOPS, /* It is the home of no key any more. */
    /* It is slow, but alive. For each handover that it still runs, a word has the u64 sum of its origin and number. */
    ROUTER_REMOTE_HOME_WORKS,
    /* Transactions for their home. `from` is the number of the oldest handover with the same reply row that has no
     * outcome, and `value` the nodes' time. */
    ROUTER_REMOTE_HANDOVER,
    ROUTER_REMOTE_REPLIES, /* The answer, with the same `number`. */
    /* router/command/routers, from level 24 on. The words of these two are the sender's name and its lasting commands. */
    ROUTER_REMOTE_HELLO,
    ROUTER_REMOTE_WELCOME, /* The answer, with the same `number`. */
    ROUTER_REMOTE_GOODBYE, /* The sender stops. */
    /* The words are a command for all routers. `from` is the client's version of RESP, and `value` the stamp. */
    ROUTER_REMOTE_BROADCAST,
    /* The answer, with the same `number`, has `value` bytes. The word has those from the offset `from` on. */
    ROUTER_REMOTE_PART,
    ROUTER_REMOTE_MONITORS, /* `value` is 1 while the sender has monitors, and then 0. */
    ROUTER_REMOTE_LINES, /* The word, if any, is for those. `number` rises by 1 unless lines are missing. */
    ROUTER_REMOTE_SHARES, /* router/command/users/shares.c */
    ROUTER_REMOTE_TYPES,
};

/* In the place of a client's id: all other routers. router_remote_owners tells how many answers to await. */
#define ROUTER_REMOTE_ALL UINT64_MAX

struct router_remote {
    enum router_remote_type type;
    uint64_t to;     /* A client's id. */
    uint64_t router; /* The sender's first client id. router_remote_send sets it. */
    uint64_t from;   /* The client that waits for the answer. */
    uint64_t number, value;
    struct base_bytes words;
};

/* A command that has asked other routers. */
struct router_question {
    uint64_t waiting_us; /* That of the connection, which tells the command from later ones. */
    uint64_t number, deadline_us;
    uint64_t redirect_id; /* Not 0: the command is CLIENT TRACKING. */
    uint64_t awaited;     /* Answers that are missing. */
    uint64_t count;       /* The sums of the answers. */
    struct base_builder lines;
};

/* Adds the topics of the ids that the router may give out before the next call. */
void router_remote_claim_ids(struct router *router);
/* Whether the router has given out this id. */
bool router_remote_is_own(const struct router *router, uint64_t id);
/* The number of other routers that may have a client with this id. */
uint64_t router_remote_owners(const struct router *router, uint64_t id);
/* Whether that number comes from a node that still answers. */
bool router_remote_are_counted(const struct router *router);
/* Whether the router has just got its first map, and that number should come soon. */
bool router_remote_awaits_count(const struct router *router);
/* Whether the queue of messages is short. If not, senders that can wait should do so. */
bool router_remote_has_room(const struct router *router);

void router_remote_word_append(struct base_builder *words, struct base_bytes word);
void router_remote_words_append(struct base_builder *words, const struct base_bytes *args,
                                size_t arg_count);
/* The bytes that router_remote_words_append would append. */
size_t router_remote_words_size(const struct base_bytes *args, size_t arg_count);
/* Returns the words as an array, which replaces the content of `memory`. */
struct base_bytes *router_remote_args(struct base_bytes words, struct base_builder *memory,
                                      size_t *ret_count);
/* Takes the first word off *rest. False: no whole word is left. */
bool router_remote_word_next(struct base_bytes *rest, struct base_bytes *ret_word);

/* The words must have at most ROUTER_REMOTE_SIZE_MAX bytes. */
enum { ROUTER_REMOTE_SIZE_MAX = 1 << 20 };
void router_remote_send(struct router *router, struct router_remote message);
/* False: the message is malformed, or for a block of other routers. The words borrow from it. */
bool router_remote_read(const struct router *router, const struct wire_published *published,
                        struct router_remote *ret_message);

/* The question of the connection's present command. NULL: it has asked none. */
static inline struct router_question *router_question_of(const struct router_connection *connection)
{
    struct router_question *question = connection->question;
    return question != NULL && question->waiting_us == connection->waiting_us ? question : NULL;
}

/* A no-op without a question. */
void router_question_end(struct router *router, struct router_connection *connection);

#endif /* TORC_ROUTER_CONNECTION_REMOTE_H */
