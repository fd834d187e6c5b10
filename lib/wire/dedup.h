/*
 * lib/wire/dedup -- decides which messages a receiver accepts: each at most once, and only those
 * addressed to it.
 *
 * ZeroMQ loses messages when it reconnects, so protocols send them again. For each sender on a
 * socket, the receiver therefore remembers which of the latest message numbers it has seen. A
 * sender counts its messages per receiver, starting again with each incarnation. Numbers that are
 * too old to remember count as seen. A protocol that needs an answer sends again with a new number.
 */
#ifndef TORC_LIB_WIRE_DEDUP_H
#define TORC_LIB_WIRE_DEDUP_H

#include <stdint.h>

#include "lib/wire/envelope.h"

/* The highest number and the ones below it, in which seen numbers are remembered. */
enum { WIRE_WINDOW_SIZE = 1024 };

/* The window of one sender. All zero: nothing seen. Only dedup.c uses the fields. */
struct wire_window {
    uint64_t highest; /* 0: nothing seen of this incarnation. */
    uint32_t incarnation;
    /* Bit n % WIRE_WINDOW_SIZE is set if number n was seen. */
    uint64_t seen[WIRE_WINDOW_SIZE / 64];
};

/* Records a message number. Returns true if it is new. Returns false for number 0, for a number
 * that was seen or is too old, and for an earlier incarnation. A later incarnation starts with an
 * empty window. */
bool wire_window_take(struct wire_window *window, uint32_t incarnation, uint64_t number);

/* The window of the node with one storage id. */
struct wire_storage_window {
    struct wire_id storage;
    struct wire_window window;
    uint32_t highest_incarnation; /* It stays when the window returns to an earlier one. */
    /* The last message, if it was refused for its incarnation, and how many of that one have come in order. */
    uint64_t refused_number;
    uint32_t refused_incarnation, refused_count;
};

enum { WIRE_RETURN_COUNT = 16, WIRE_STORAGES_MAX = 4 };

/* The windows of the last nodes that have answered at one address, since a message of a replaced node may
 * still be on its way. All zero: nothing seen. */
struct wire_address_window {
    struct wire_storage_window storages[WIRE_STORAGES_MAX];
    uint32_t newest; /* A new storage takes the next place, which is that of the oldest one. */
};

/* As wire_window_take. A node that replaces another at the address counts from the beginning, so it starts
 * with an empty window.
 *
 * The window returns to an earlier incarnation that has sent WIRE_RETURN_COUNT messages in order, with no other
 * between them. That process runs, and the later incarnation was a start of a copy of its directory. A late
 * message of that copy does not move the window again: only an incarnation above all others does so at once. */
bool wire_address_window_take(struct wire_address_window *address,
                              const struct wire_envelope *envelope);

/* True if the message is addressed to this node in this incarnation. A sender may leave either of
 * them open. */
bool wire_envelope_is_for(const struct wire_envelope *envelope, uint32_t node,
                          uint32_t incarnation);

#endif /* TORC_LIB_WIRE_DEDUP_H */
