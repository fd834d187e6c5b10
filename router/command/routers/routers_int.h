/*
 * router/command/routers/routers_int -- what the files of this folder share.
 */
#ifndef TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_INT_H
#define TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_INT_H

#include "lib/base/levels.h"
#include "router/command/routers/routers.h"
#include "router/connection/remote.h"

enum { ROUTER_KILLS_KEPT = 32 };

/* Another router. */
struct router_peer_router {
    uint64_t id; /* Its first client id. */
    char name[ROUTER_NAME_SIZE];
    uint64_t met_us;
    uint64_t gone_us; /* Since when no node has heard it. BASE_NEVER: one does. */
    bool has_greeted; /* It has told its lasting commands since this router was last away. */

    uint64_t monitors_until_us;       /* It wants the lines of MONITOR until then. */
    uint64_t lines_sent, lines_taken; /* The numbers of the last such messages. */
};

/* A stamp orders the commands of all routers. It is 0 where there was no such command. */
struct router_lasting {
    uint64_t highest_stamp;
    struct {
        uint64_t stamp;
        char value[BASE_NUMBER_SIZE_MAX + 1];
    } settings[ROUTER_CONFIG_COUNT];
    uint64_t pause_stamp, unpause_stamp, pause_until_us;
    enum router_pause pause;
    struct router_kill {
        uint64_t stamp, at_us;
        struct base_builder words;
    } kills[ROUTER_KILLS_KEPT];
};

struct router_routers {
    uint64_t turn_us;    /* The time of the last turn. */
    uint64_t look_at_us; /* router_routers_resume has nothing to do before then. */
    bool has_waiters;    /* Connections may have ROUTER_WAIT_ROUTERS. */

    /* peers.c */
    struct router_peer_router *peers;
    size_t peer_count, peer_capacity;
    bool has_counted;       /* Nodes have told at least once how many routers there are. */
    bool has_strangers;     /* They count more routers than have told their names. */
    uint64_t absences;      /* It rises whenever this router may have missed commands. */
    uint64_t hello_us;      /* When it last sent a HELLO, or needed none. 0: it needs one now. */
    uint64_t hold_until_us; /* It catches up until then at most. */

    /* broadcast.c */
    struct router_list broadcasts; /* Items: struct router_broadcast. */
    uint64_t last_number;
    size_t queued_size; /* Bytes of the parts that were sent since the queue last had room. */
    uint64_t paused_us; /* The last CLIENT PAUSE, while earlier writes go on. Else BASE_NEVER. */
    struct base_builder
        held_parts; /* The struct router_remote of each pause that waits for those. */

    struct router_lasting lasting;

    /* monitors.c */
    uint64_t renew_at_us; /* 0: the other routers know that this one has no monitors. */
    uint64_t second_us;   /* When the second began in which lines_size bytes were sent. */
    size_t lines_size;
};

static inline struct router_routers *router_routers_of(const struct router *router)
{
    return router->command_state->routers;
}

/* Routers of the previous release do not know these messages, and would never answer. */
static inline bool router_routers_are_one(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return router_routers_of(router) != NULL && map != NULL &&
           map->feature_level >= CLUSTER_LEVEL_SAFE;
}

/* ---- peers.c ---- */

/* NULL: it has not told its name, has left, or was gone for long. Valid until the next message or look. */
struct router_peer_router *router_peers_find(const struct router *router, uint64_t id);
/* Whether it is no use to wait for its answer. */
bool router_peers_is_silent(const struct router *router, const struct router_peer_router *peer);
/* Holds all commands back until the other routers have told their lasting commands, but for `hold_us` at most. */
void router_peers_catch_up(struct router *router, uint64_t hold_us);
/* Takes HELLO, WELCOME and GOODBYE. */
void router_peers_take(struct router *router, const struct router_remote *message);
void router_peers_look(struct router *router);

/* ---- broadcast.c ---- */

/* Takes BROADCAST and PART. */
void router_broadcasts_take(struct router *router, const struct router_remote *message);
/* Ends the calls that have all their parts, or will get no more. */
void router_broadcasts_look(struct router *router);

/* ---- parts.c ---- */

/*
 * A part is a list of words (remote.h), each of which is a u64 and some bytes of the reply. The first word has the
 * next_id of struct router_part, and the whole reply or the head of a list. The others have that list's entries, with
 * their times.
 */

/* A command as all routers run it. */
struct router_shared_command {
    const struct router_command *command;
    struct base_bytes *args;
    size_t arg_count;
    unsigned protocol;
    uint64_t stamp;
    bool is_replayed; /* This router has missed it. It was given age_us ago. */
    uint64_t age_us;
    struct router_connection *connection; /* NULL: the client is that of another router. */
};

/* Sets the command and its arguments, which borrow from `words` and `memory`. False: it is none for all routers. */
bool router_parts_read_command(const struct router *router, struct base_bytes words,
                               struct base_builder *memory, struct router_shared_command *shared);
/* Runs the command, and appends this router's part. Returns the limit of struct router_part. */
uint64_t router_parts_run(struct router *router, const struct router_shared_command *shared,
                          struct base_builder *part);
/* Appends a part that is only this reply. */
void router_parts_write(struct base_bytes reply, struct base_builder *part);
/* The text of the part's error. Empty: it has none, or has only found nothing to kill. */
struct base_bytes router_parts_error(struct base_bytes part);
/* Writes one reply for all parts, the first of which is this router's. Uses them up. */
void router_parts_merge(struct base_bytes *parts, size_t count, uint64_t limit, unsigned protocol,
                        struct base_builder *out);

/* ---- lasting.c ---- */

/* A stamp above all that this router has seen. */
uint64_t router_lasting_stamp(struct router *router);
/* As router_parts_run, but leaves out what a later command has overruled, and remembers the rest. */
uint64_t router_lasting_run(struct router *router, struct router_shared_command *shared,
                            struct base_builder *part);
/* Appends a word for each command that a router must run to catch up with this one. */
void router_lasting_write(const struct router *router, struct base_builder *words);
void router_lasting_replay(struct router *router, struct base_bytes words);

/* ---- monitors.c ---- */

/* Sends the lines of MONITOR to this router from now on, for as long as it asks for them. */
void router_monitors_serve(struct router *router, uint64_t id);
/* Takes MONITORS and LINES. */
void router_monitors_take(struct router *router, const struct router_remote *message);
void router_monitors_look(struct router *router);
/* Sends the lines of this turn. */
void router_monitors_send(struct router *router);

#endif /* TORC_ROUTER_COMMAND_ROUTERS_ROUTERS_INT_H */
