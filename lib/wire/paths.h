/*
 * lib/wire/paths -- chooses for each node whether messages go to it directly or through a proxy
 * (docs/understand/messages.md#proxies). Routers, libtorc and nodes all use it.
 *
 * A path changes only when probes prove that another one works while the present one does not. So a node that is
 * dead, paused or overloaded changes nothing. A probe is a HELLO for no group, which every version answers.
 */
#ifndef TORC_LIB_WIRE_PATHS_H
#define TORC_LIB_WIRE_PATHS_H

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/wire/envelope.h"

enum {
    WIRE_PATH_ROUND_MS =
        200, /* Silence before the first round of probes, and time between rounds. */
    WIRE_PATH_PADDING_SIZE = 12 << 10, /* More than a jumbo frame. */
    WIRE_BULK_SIZE_MIN = 16 << 10,
};

/* Remembers the largest recent message. A slow link is silent for as long as that message takes. Starts as zero. */
struct wire_bulk {
    /* `later` is the largest message since `largest`. It may still be under way when `largest` is forgotten. */
    struct wire_bulk_message {
        uint32_t ms;
        uint64_t until_ms;
    } largest, later;
};

/* Call it for messages of WIRE_BULK_SIZE_MIN bytes or more. */
void wire_bulk_note(struct wire_bulk *bulk, size_t size, uint64_t now_ms);
uint32_t wire_bulk_ms(const struct wire_bulk *bulk, uint64_t now_ms);

struct wire_paths {         /* All zero: there are no nodes. Only this module uses the fields. */
    struct wire_path *list; /* Ascending by node. */
    size_t count;
    bool has_proxies;     /* Any node has ever said that it forwards. */
    size_t watched_count; /* Paths that wait for an answer or are being probed. */
    uint64_t at_ms;       /* No round is due before this time. */
};

/* Sets the other nodes of the cluster, in ascending order. Those that stay keep their paths. */
void wire_paths_set_nodes(struct wire_paths *paths, const struct base_allocator *allocator,
                          const uint32_t *nodes, size_t count);
void wire_paths_fini(struct wire_paths *paths, const struct base_allocator *allocator);

/* The functions below ignore unknown nodes. */

/* Notes a message to the node, and returns its proxy. 0: the message goes directly. */
uint32_t wire_paths_send(struct wire_paths *paths, uint32_t node, uint64_t now_ms);
/* Call it for each answer of a node, and for the answer inside a FORWARD too. */
void wire_paths_heard(struct wire_paths *paths, const struct wire_envelope *answer);
/* Takes the field `forwards` of a node's HELLO or WELCOME. */
void wire_paths_greeted(struct wire_paths *paths, const struct wire_envelope *greeting,
                        bool forwards);

struct wire_probe {
    uint32_t node, proxy;
    uint64_t round;            /* For Hello.sent_us. */
    struct base_bytes padding; /* For the payload. Static memory. */
};

static inline uint64_t wire_paths_wake_at(const struct wire_paths *paths)
{
    return paths->watched_count == 0 ? BASE_NEVER : paths->at_ms;
}

/* Calls `send` for each probe that is due. `send` must not call this module. */
void wire_paths_probe(struct wire_paths *paths, uint64_t now_ms,
                      void (*send)(void *context, const struct wire_probe *probe), void *context);

struct wire_echo {
    uint64_t round;   /* Welcome.echo_us. */
    uint32_t bulk_ms; /* Large messages may explain a silence of this length. */
};

/* Takes the answer to a probe, after wire_paths_heard. Returns whether the path to its sender has changed. */
bool wire_paths_take_echo(struct wire_paths *paths, const struct wire_envelope *answer,
                          struct wire_echo echo, uint64_t now_ms);

/* 0: messages to the node go directly. */
uint32_t wire_paths_proxy(const struct wire_paths *paths, uint32_t node);
/* Whether the node has said that it takes a FORWARD. */
bool wire_paths_takes_forward(const struct wire_paths *paths, uint32_t node);
/* For operators: whether the node answers through a proxy, and the direct link has kept failing for some seconds. */
bool wire_paths_is_broken(const struct wire_paths *paths, uint32_t node);

#endif /* TORC_LIB_WIRE_PATHS_H */
