/*
 * shard/node/core/link -- measures how long the messages between this node and one peer are queued.
 *
 * Messages to a peer share one connection and keep their order, so a heartbeat waits behind a large entry. While a
 * node sends bulk, it also sends beacons on a second connection. A beacon names the last message that was sent on
 * the first one. The time for which that message stays overdue is the delay. The receiver measures it on its own
 * clock, and answers with it (docs/understand/messages.md#queues).
 */
#ifndef TORC_SHARD_NODE_CORE_LINK_H
#define TORC_SHARD_NODE_CORE_LINK_H

#include <stddef.h>
#include <stdint.h>

#include "lib/wire/paths.h"
#include "lib/wire/torc.pb-c.h"

enum {
    SHARD_LINK_BULK_SIZE = 16 << 10, /* So many bytes within one interval are bulk. */
    SHARD_LINK_PADDING_SIZE = 9000,  /* Fills a jumbo frame. */
    SHARD_LINK_MARKS_MAX = 8,
    SHARD_LINK_LOADS_MAX = 8,
};

struct shard_link {       /* Starts as all zero, but for the interval. */
    uint32_t interval_ms; /* Between two beacons. */

    /* To the peer. */
    uint64_t sent;                     /* The number of the last message. */
    uint64_t counted_size, counted_ms; /* The bytes that were sent since this time. */
    uint64_t bulk, bulk_ms;            /* The last message that was bulk, and its time. */
    uint64_t much_until_ms;            /* See shard_link_has_sent_much. */
    uint64_t confirmed;    /* The peer has got the messages up to this number, or missed them. */
    uint64_t confirmed_ms; /* When that number last rose. */
    struct wire_bulk large;
    uint64_t asks_until_ms, ask_at_ms;
    bool owes_answer;
    uint32_t sent_delay_ms; /* The delay of these messages, by the peer's last beacon. */
    uint64_t pad_at_ms;     /* See shard_link_padding. */
    struct shard_link_load {
        uint64_t hash, number, sent_ms, until_ms;
    } loads[SHARD_LINK_LOADS_MAX]; /* A ring of the newest large payloads. */
    uint32_t load_next;

    /* From the peer. */
    uint32_t incarnation;
    uint64_t taken; /* The highest number that has arrived. */
    bool
        is_out_of_order; /* The last message had a lower number, as one from an earlier connection may. */
    struct shard_link_mark {
        uint64_t number, announced_ms;
    } marks[SHARD_LINK_MARKS_MAX]; /* Overdue messages, the oldest first. */
    uint32_t mark_count;
    uint64_t pulse_sent_ms, pulse_ms; /* Its last pulse, by its clock and by this node's. */
    uint32_t late_ms;                 /* See shard_link_pulse_heard. */
    uint32_t delay_ms;                /* As of the peer's last beacon, */
    uint64_t beacon_ms;               /* which came at this time. */
    uint32_t large_ms;                /* As in that beacon. */
    uint64_t seen,
        seen_ms; /* `taken` at that beacon, and the first beacon at which it was as high. */
};

/* Call these for each message on the first connection, in either direction. */
void shard_link_sent(struct shard_link *link, uint64_t number, size_t size, uint64_t now_ms);
/* Counts an answer on the connection that the peer has opened. The peer confirms no answer, but the next message on
 * the first connection shares the network's queue with that answer. */
void shard_link_answered(struct shard_link *link, size_t size, uint64_t now_ms);
/* Whether it has sent 128 KiB within one interval, and those bytes may still be queued. */
bool shard_link_has_sent_much(const struct shard_link *link, uint64_t now_ms);
/* Notes the hash of the payload of the last message, which was bulk. */
void shard_link_loaded(struct shard_link *link, uint64_t hash, uint64_t now_ms);
/* Whether such a payload may still be on its way to the peer or from there to its followers, so that a repeat
 * would only lengthen the queues. */
bool shard_link_carries(const struct shard_link *link, uint64_t hash, uint64_t now_ms);
void shard_link_taken(struct shard_link *link, uint32_t incarnation, uint64_t number);
/* Whether a beacon has overtaken messages of the peer that have not arrived yet. */
bool shard_link_is_behind(const struct shard_link *link);
/* Whether a beacon or another message has overtaken the last message, which may therefore be old. */
bool shard_link_came_late(const struct shard_link *link);
/* Whether the peer's last beacon has shown a queue in either direction, and that queue still moves. A connection that
 * waits for a lost packet has a queue too, but delivers nothing for longer than its largest message can explain. */
bool shard_link_has_queue(const struct shard_link *link);
/* For how long the oldest overtaken message has waited, at most. 0: there is none, or no pulse has come yet. */
uint32_t shard_link_stuck_ms(const struct shard_link *link, uint64_t now_ms);
/* Takes a beacon. Returns how long a message and its answer may be queued now. 0: nothing is overdue. */
uint32_t shard_link_heard(struct shard_link *link, uint32_t incarnation,
                          const Torc__Wire__Beacon *beacon, uint64_t now_ms);
/* Takes a pulse. Returns how much longer it has travelled than earlier pulses.
 * That shows a queue that beacons cannot see, because it delays them too. */
uint32_t shard_link_pulse_heard(struct shard_link *link, const Torc__Wire__Pulse *pulse,
                                uint64_t now_ms);
/* When the next beacon is due, or BASE_NEVER. */
uint64_t shard_link_beacon_at(const struct shard_link *link, uint64_t now_ms);
/* Makes the beacon that is due, without `worst_ms`. */
Torc__Wire__Beacon shard_link_beacon(struct shard_link *link, uint64_t now_ms);
/* The size of the payload for the beacon that is due. A link that loses large packets loses such a beacon too. */
size_t shard_link_padding(struct shard_link *link, uint64_t now_ms);

#endif /* TORC_SHARD_NODE_CORE_LINK_H */
