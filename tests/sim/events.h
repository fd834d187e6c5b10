/*
 * tests/sim/events -- the queue of everything that will happen, by simulated time. Events of the
 * same microsecond happen in the order in which they were scheduled, so a run depends on its seed
 * alone.
 */
#ifndef TORC_TESTS_SIM_EVENTS_H
#define TORC_TESTS_SIM_EVENTS_H

#include <stdint.h>

struct sim;
struct sim_packet;

enum sim_event_type {
    /* Network and nodes. */
    SIM_PACKET = 1, /* A message arrives. */
    SIM_TURN,       /* A node takes its turn. */
    SIM_DISK,       /* A storage thread has done its job. */
    SIM_FACTS,      /* A node asks for the size and counters of its log. */
    SIM_RESTART,    /* A node starts from what its disk holds. */
    SIM_RESUME,     /* A suspended node continues. */
    SIM_RESTORE,    /* A node that ran on another disk gets its own back. */
    /* Routers and clients. */
    SIM_ROUTER,        /* A router takes its turn. */
    SIM_CLIENT,        /* A client sends its next requests. */
    SIM_TO_ROUTER,     /* A part of a client's stream arrives at the router. */
    SIM_TO_CLIENT,     /* A part of a router's stream arrives at the client. */
    SIM_CLIENT_READS,  /* A client reads replies again. */
    SIM_ROUTER_WRITES, /* A router's socket has room again, or its pause has ended. */
    /* Faults. */
    SIM_FAULT,            /* The next fault. */
    SIM_FLAP,             /* A flapping link changes. */
    SIM_MEND,             /* One cut link comes back. */
    SIM_LYING_DISK_POWER, /* Power fails at a node whose disk ignored syncs. */
    SIM_CANDIDATE_DIES,
    SIM_ROUND_LEADER_DIES, /* `place` is the group. */
    SIM_ROUTER_DIES,
    SIM_ROUTER_STOPS, /* A timer of a router's planned stop. */
    SIM_USURP,        /* See fault_usurpers. */
    SIM_SUCCESSION,   /* By now another leader must have been elected. */
    SIM_HANDOVER,     /* A fault that was planned for a moving vnode. */
    /* The operator. */
    SIM_INIT,      /* Sends the first map. */
    SIM_UPGRADE,   /* Raises the feature level. */
    SIM_REPAIRS,   /* Changes nodes or replicas. */
    SIM_MOVES,     /* Changes which group should own which vnode. */
    SIM_SETTINGS,  /* Changes a setting or the access record. */
    SIM_INDEXES,   /* Adds or removes an index of names. */
    SIM_CACHES,    /* See caches.h. */
    SIM_MESSAGES,  /* See messages/messages.h. */
    SIM_BANDWIDTH, /* See bandwidth.h. */
    SIM_RECORDING, /* See recording.h. */
};

struct sim_event {
    uint64_t at_us;
    uint64_t number; /* Set by sim_push; orders events of the same time. */
    enum sim_event_type type;
    uint32_t place; /* The index of a node, router or client, as the type says. */
    /* The event is ignored if the node, router or connection has restarted since. 0: never ignored.
     * Some faults keep a number of their own here. */
    uint32_t life;
    struct sim_packet *packet;
};

/* Schedules an event, not in the past. Fails the run if the queue grows beyond any sensible size:
 * then each message causes more than one other. */
void sim_push(struct sim *sim, struct sim_event event);
/* Removes the next event that is due by `until_us`. Returns false if there is none. */
bool sim_pop(struct sim *sim, uint64_t until_us, struct sim_event *ret_event);

#endif /* TORC_TESTS_SIM_EVENTS_H */
