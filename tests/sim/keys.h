/*
 * tests/sim/keys -- the keys that clients use, and what is known of each from the answers so far.
 * Checkers compare later answers, and the final state, with it.
 */
#ifndef TORC_TESTS_SIM_KEYS_H
#define TORC_TESTS_SIM_KEYS_H

#include <stddef.h>
#include <stdint.h>

#include "tests/lib/history/history.h"
#include "tests/sim/options.h"

enum {
    SIM_OWNED_SIZE_MAX = 8192 + 256, /* The largest limit on values, and some room. */
    SIM_OWNED_STATES = 64,           /* Earlier values that stale reads are compared with. */
};

/* A key that is only written with a time to live (check_expiry.c). Times without a unit are ticks:
 * sim->tick rises whenever a client asks for something or hears of it. */
struct sim_expiry {
    struct sim_put *puts; /* In the order in which they were asked for. */
    size_t count, capacity;
    /* Their number after the last time that replaced ones were dropped. */
    size_t kept;
    uint64_t newest, newest_us; /* When the newest put was asked for that took effect. 0: none. */
    uint64_t gone;              /* When the newest read was asked for that found nothing. */
};

/* Facts about an expiring key at the time when an operation on it was asked for. */
struct sim_expiry_asked {
    uint64_t tick, newest, newest_us, gone;
    uint64_t clock_ms; /* The group's clock was at least here. */
};

/* A value that an owned key had at some time between from_us and until_us. */
struct sim_owned_state {
    uint64_t from_us, until_us;
    uint64_t value; /* Hash. */
    bool present, expires;
};

/* A key that one client at a time uses (owned_keys.h): its exact content. */
struct sim_owned {
    bool busy; /* A client owns it. */
    bool present;
    uint32_t generation; /* Times that the key was given up and got another name. */
    uint64_t version;
    uint64_t expiry_ms; /* 0: never. */
    size_t size;
    uint8_t value[SIM_OWNED_SIZE_MAX];
    struct sim_owned_state past[SIM_OWNED_STATES]; /* A ring. */
    uint32_t past_count;
    uint64_t first_us; /* When the first write was answered. */
};

/* A word that a client appended to a list. */
struct sim_word {
    uint64_t number;
    uint32_t client; /* SIM_CLIENTS_MAX or more: its order among the client's words is open. */
    enum history_outcome outcome;
};

struct sim_key {
    char name[SIM_KEY_SIZE_MAX + 1];
    enum sim_key_kind kind;
    /* MGET may read it. That may lock it, and a locked key does not expire
     * (docs/understand/time.md). */
    bool may_be_locked;
    bool
        was_prepared; /* It has been in a commit over several groups, as any key of a pipeline may be. */
    int64_t added_acked, added_unknown; /* A counter: sums by outcome. */
    struct sim_word *words;             /* A list. */
    size_t word_count, words_capacity;
    struct sim_expiry expiry;
    struct sim_owned owned;
    bool scanned;          /* SCAN has returned it. */
    struct sim_key_final { /* After the faults: each key is written once more, then read. */
        bool written, read, present;
        uint8_t *bytes;
        size_t size;
    } final;
};

#endif /* TORC_TESTS_SIM_KEYS_H */
