/*
 * lib/wire/topic_sync -- keeps a copy of a table of topics up to date, in the payloads of LISTEN and LISTENING
 * (docs/understand/pubsub.md#subscriptions).
 *
 * The sender has one chunk under way, with the present counts of the topics that changed behind the copy's version.
 * So a lost, repeated or late message does no harm. A *pass* begins at version 0. A new one is needed when the
 * receiver has lost its copy, or is behind a removal that the table has forgotten. The copy keeps its old topics
 * until the new pass reaches the end of the table.
 *
 * The payload is: u8 flags, the u64 fields of struct wire_sync in their order, and entries. An entry is:
 * u8 kind, u32 count, u32 size of the name, name. Little-endian.
 */
#ifndef TORC_LIB_WIRE_TOPIC_SYNC_H
#define TORC_LIB_WIRE_TOPIC_SYNC_H

#include "lib/base/builder.h"
#include "lib/wire/topics.h"

enum {
    WIRE_SYNC_CHUNK_SIZE = 64 << 10, /* The bytes of the entries in one message. */
    /* A router or relay that has not answered for so long delays no subscription. */
    WIRE_SYNC_SILENT_MS = WIRE_RELAY_RENEW_MS,
};

struct wire_sync {
    /* A chunk: the changes behind `after`, up to `through`. A pass of 0: the message has none. */
    uint64_t pass, after, through;
    /* The state of the sender's copy of the other side's table, as in struct wire_topics_copy. */
    uint64_t got_pass, got, whole;
    uint64_t spread;  /* LISTENING: the other routers have this version of the router's table. */
    uint64_t batches; /* LISTENING: how many batches so far had messages for the router. */

    bool reaches_end; /* The chunk has the table's last change. */
    bool watches;     /* LISTEN: the router takes the others' counts from this relay. */
    bool wants_all;   /* LISTEN: the router has confirmed subscriptions without this relay. */
    bool is_warming;  /* LISTENING: the relay has just restarted, and lacks routers. */
    struct base_bytes entries;
};

/* False: the payload is malformed. The entries borrow from it. */
bool wire_sync_read(struct base_bytes payload, struct wire_sync *ret_sync);

/* ---- The side that has the table ---- */

struct wire_topics_sender { /* All zero at first. */
    uint64_t pass;
    uint64_t began;      /* The table's version when the pass began. */
    uint64_t got, whole; /* As the copy last reported them. */
    uint64_t sent;       /* The `through` of the last chunk. */
    uint64_t asked_ms;   /* Since when a chunk has been under way. */
    uint64_t sent_ms;
};

static inline bool wire_sender_waits(const struct wire_topics_sender *sender)
{
    return sender->sent > sender->got;
}

/* Whether the copy lacks changes, and no chunk is under way. */
static inline bool wire_sender_has_news(const struct wire_topics_sender *sender,
                                        const struct wire_topics *topics)
{
    return sender->got < topics->version && !wire_sender_waits(sender);
}

/* Takes the other side's report about its copy. */
void wire_sender_take(struct wire_topics_sender *sender, const struct wire_sync *sync);

struct wire_sync_source {
    struct wire_topics_sender *sender; /* NULL: the message gets no chunk. */
    struct wire_topics *topics;
    const struct wire_topics *minus; /* Its counts are subtracted. It may be NULL. */
    uint64_t now_ms;
};

/* Replaces `out` by a payload with the fields of `sync`, and with a chunk if one is due. */
void wire_sync_write(struct wire_sync sync, struct wire_sync_source source,
                     struct base_builder *out);

/* ---- The side that has the copy ---- */

struct wire_topics_copy {
    struct wire_topics topics; /* Without keeps_removed. */
    uint64_t pass;
    uint64_t got; /* The `through` of the last chunk. */
    /* The same of the last chunk that reached the end, or 0. Only such a version includes all earlier changes,
     * since a topic that changes again moves to a later chunk. */
    uint64_t whole;
    uint64_t began; /* The version of `topics` when the pass began. */
    bool is_cut;    /* Topics of this pass were left out for their size. */
};

/* Applies the chunk of a message that wire_sync_read has passed, if that is the next one. Adds no topic beyond
 * `size_max`. Applies each difference to `sum` too, unless that is NULL. */
void wire_copy_take(struct wire_topics_copy *copy, const struct wire_sync *sync, size_t size_max,
                    struct wire_topics *sum);
/* Keeps the topics, and makes the sender begin a new pass. */
void wire_copy_restart(struct wire_topics_copy *copy);
/* The same, but removes the topics, also from `sum`. The copy then holds no memory. */
void wire_copy_clear(struct wire_topics_copy *copy, struct wire_topics *sum);

/* Returns a message that reports the copy's state. */
static inline struct wire_sync wire_copy_report(const struct wire_topics_copy *copy)
{
    return (struct wire_sync){.got_pass = copy->pass, .got = copy->got, .whole = copy->whole};
}

#endif /* TORC_LIB_WIRE_TOPIC_SYNC_H */
