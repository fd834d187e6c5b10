/*
 * tests/sim/messages/record -- what the clients of --messages have published and received, and the checker `pubsub`.
 *
 *   order     A message that was published after another had replied arrives after it. So do the later messages of one
 *             connection. All subscribers get their common messages in the same order, and none twice.
 *   commits   Messages of commits with a common key arrive in the order of those commits. A message arrives only if its
 *             commit has taken effect, and only when that can be read. An `expired` follows the writes of the live key, and precedes those of the next one.
 *   delivery  A subscription gets the messages of each commit that takes effect between its confirmation and its
 *             UNSUBSCRIBE, or else the connection is closed. Planned work closes no subscriber.
 *
 * The final values of the keys tell which commits have taken effect and in which order, also if no reply has come.
 * Times are ticks of `sim->tick`, and 0 means never.
 */
#ifndef TORC_TESTS_SIM_MESSAGES_RECORD_H
#define TORC_TESTS_SIM_MESSAGES_RECORD_H

#include <stdint.h>

#include "lib/base/bytes.h"

struct sim;

/* The first topics are the channels. No client publishes to a pattern. */
enum record_topic {
    RECORD_BUSY = 0,  /* Two channels. */
    RECORD_SHARD = 2, /* Two shard channels. */
    RECORD_QUIET = 4, /* Four channels that mostly have no subscriber. */
    RECORD_BUSY_PATTERN = 8,
    RECORD_QUIET_PATTERN,
    RECORD_EVENTS, /* The pattern for the events of all pairs and expiring keys. */
    RECORD_TOPICS,
};

enum record_event { RECORD_APPEND, RECORD_INCRBY, RECORD_SET, RECORD_EXPIRED, RECORD_EVENT_COUNT };

/* An event has only the names of its key and its command. So no key with checked events gets a command twice. */
enum record_kind {
    RECORD_LOG = 'l', /* Each write appends the number of its commit, as RECORD_WORD_SIZE digits. */
    RECORD_PAIR = 'p',     /* It gets APPEND 1 and INCRBY 2. */
    RECORD_EXPIRING = 'x', /* It gets SET v PX, and after an OK perhaps APPEND 1. */
};

enum { RECORD_USES_MAX = 32, RECORD_WORD_SIZE = 5 };

struct record_key {
    enum record_kind kind;
    uint32_t commits[RECORD_USES_MAX], commit_count;
    uint32_t events[RECORD_EVENT_COUNT]; /* Messages. 0: the key has no such event. */
    bool is_read;                        /* Its final value is known. */
};

struct record_use {
    uint32_t key;
    bool writes;
    int64_t size;  /* The command's reply. -1: there is none. */
    uint32_t rank; /* Its place in the order of the key's commits. 0: it is not known. */
};

enum record_effect { RECORD_MAYBE, RECORD_YES, RECORD_NO };

/* A transaction or command. The removal of an expired key is one too, and counts as asked with the SET. */
struct record_commit {
    uint64_t asked, replied; /* Only a reply without an error counts. */
    uint64_t heard;          /* When the first of its messages arrived anywhere. */
    uint64_t told;           /* The same for a PUBLISH that has followed it in its pipeline. */
    uint32_t follows;        /* For such a PUBLISH. */
    uint32_t publisher;      /* The number of its connection. */
    enum record_effect effect;
    struct record_use uses[2];
    uint32_t use_count;
};

struct record_message {
    uint32_t commit;
    enum record_topic channel;
    uint32_t key; /* With RECORD_EVENTS. */
    enum record_event event;
    uint64_t heard;
};

struct record_subscription {
    enum record_topic topic;
    uint64_t confirmed;
    bool has_ended;
    /* The connection's horizon when the client asked to unsubscribe. After the reply it is `unsubscribed`. */
    uint64_t horizon;
    uint64_t unsubscribed; /* When the client asked. */
    bool is_left;          /* It has got the reply. */
};

struct record_delivery {
    uint32_t message;
    enum record_topic topic;
};

#define RECORD_ARRAY(type)                                                                         \
    struct {                                                                                       \
        type *list;                                                                                \
        size_t count, capacity;                                                                    \
    }
/* Appends an element of zeros, and returns its address. */
#define RECORD_ADD(sim, array)                                                                     \
    ((array).list = base_array_reserve((sim)->allocator, (array).list, &(array).capacity,          \
                                       (array).count + 1, sizeof(*(array).list)),                  \
     (typeof((array).list))memset(&(array).list[(array).count++], 0, sizeof(*(array).list)))

struct record_connection {
    uint32_t router;
    bool is_closed;
    uint64_t horizon; /* The latest `asked` of the messages that it has received, */
    uint32_t latest;  /* and that message. */
    RECORD_ARRAY(struct record_subscription) subscriptions;
    RECORD_ARRAY(struct record_delivery) deliveries;
};

/* Element 0 of each array is unused. */
struct record {
    RECORD_ARRAY(struct record_key) keys;
    RECORD_ARRAY(struct record_commit) commits;
    RECORD_ARRAY(struct record_message) messages;
    RECORD_ARRAY(struct record_connection) connections;
};

void record_init(struct sim *sim, struct record *record);
void record_fini(struct sim *sim, struct record *record);

const char *record_topic_name(enum record_topic topic);
const char *record_event_name(enum record_event event);

/* A message has arrived. */
void record_deliver(struct sim *sim, struct record *record, uint32_t connection,
                    struct record_delivery delivery);
/* Takes the final value of a key, which is empty if the key does not exist. */
void record_read(struct sim *sim, struct record *record, uint32_t key, struct base_bytes value);
/* Checks all rules, once all keys are read. Returns false if a message is missing that may still come, unless `is_late`. */
bool record_check(struct sim *sim, const struct record *record, bool is_late);

#endif /* TORC_TESTS_SIM_MESSAGES_RECORD_H */
