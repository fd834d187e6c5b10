/*
 * shard/leader/clock -- finds the nodes' time from their wall clocks, and computes the leader's
 * stamps for log entries (docs/understand/time.md).
 *
 * Every message between nodes carries the wall clock of its sender. The receiver stores each clock,
 * and the nodes' time too, as an offset to its own monotonic clock. So the time goes on by itself,
 * and a jump of the receiver's own wall clock changes only its own sample. Other machines must
 * confirm the time, since the monotonic clock may be wrong too (clock_peers.c).
 */
#ifndef TORC_SHARD_LEADER_CLOCK_H
#define TORC_SHARD_LEADER_CLOCK_H

#include <stdint.h>

#include "lib/wire/op.h"
#include "lib/wire/troubles.h"

struct cluster_map;

enum {
    SHARD_CLOCK_NODES_MAX = 256,
    SHARD_CLOCK_AGE_MAX_MS = 10000, /* Older samples do not count. */
    SHARD_CLOCK_ERROR_MS = 2000,    /* A clock that is off by more is wrong, not just inexact. */
};

struct shard_clock_sample {
    uint32_t node, machine; /* The machine is SHARD_CLOCK_NODES_MAX if the node is no peer. */
    int64_t offset_ms;      /* The node's wall clock minus this node's monotonic clock. */
    uint64_t heard_ms;
};

/* A node of the cluster map that no recovery has left out. It may be this one. */
struct shard_clock_peer {
    uint32_t node, machine;
    uint64_t wall_ms;      /* In its newest message. */
    int64_t skew_ms;       /* Its time minus its wall clock, when it last told both. */
    bool tells_time;       /* In its newest pulse. */
    int64_t own_offset_ms; /* This node's time when that pulse came. */

    int64_t latest_offset_ms;   /* A round trip has shown that its time is at most this, */
    uint64_t compared_ms;       /* at this moment. 0: never. */
    int64_t leap_offset_ms;     /* That bound rose at once to this, */
    uint64_t leap_ms;           /* at this moment. 0: never. */
    uint64_t unsteady_until_ms; /* No leap counts until then, because pulses were missing. */
};

/* The time of another machine that is ahead of this node's. */
struct shard_clock_lead {
    uint32_t machine;
    int64_t offset_ms;
    uint64_t since_ms, until_ms;
    uint64_t refuted_until_ms; /* A third machine is behind it too. */
};

/* All zero at a start. Only clock*.c use the fields. */
struct shard_clocks {
    uint32_t turn_interval_ms; /* An idle node takes a turn at least so often. */

    uint32_t node;                   /* This one. */
    uint32_t machine, machine_count; /* This node's, and how many the cluster has. */
    bool serves_alone;               /* This machine has most voters of a shard. */
    struct shard_clock_peer peers[SHARD_CLOCK_NODES_MAX];
    uint32_t peer_count;

    struct shard_clock_sample samples[SHARD_CLOCK_NODES_MAX]; /* Ascending by offset. */
    uint32_t count, heard_count; /* All samples, and machines with a recent one. */

    int64_t offset_ms; /* The nodes' time. A guess until `is_known`. */
    bool is_known;
    uint64_t ahead_since_ms;    /* Since then the time is far ahead of most clocks. 0: it is not. */
    uint64_t disputed_since_ms; /* Since then the guess is far behind one clock. 0: it is not. */

    int64_t floor_offset_ms; /* The clocks of groups show that the time is at least this. */
    bool has_floor;

    uint64_t stood_ms; /* Samples from before this time do not count. */

    uint64_t confirmed_ms; /* A Unix time that this machine and another have both reached. */
    uint64_t stepped_ms;   /* So much of the time comes from unconfirmed steps. */
    uint64_t gap_ms;       /* When a gap came that no peer has cleared up since. 0: never. */
    uint64_t alone_at_ms;  /* From then on no other machine counts as heard. */
    struct shard_clock_lead lead;
    /* Like confirmed_ms, but the other machine's wall clock has reached it too, unless that clock is wrong. */
    uint64_t wall_confirmed_ms;

    uint64_t adjusted_ms;              /* When the time was last slowed down a little. */
    uint64_t updated_ms;               /* When the node last heard any clock, even its own. */
    uint64_t pause_ms, pause_ended_ms; /* The longest recent time in which it heard none. */
};

struct shard_clock_pulse {
    uint32_t node;
    uint64_t time_ms;       /* From the peer's shard_clocks_tell_ms. */
    uint64_t sent_after_ms; /* On this node's monotonic clock. 0: the peer cannot say. */
    bool is_overtaken;      /* shard_clocks_heard has not got the wall clock of this message. */
};

/* Takes the nodes and their machines from the map. `is_shut_out` says for each of its nodes whether a recovery has
 * left it out. Call it when either changes. */
void shard_clocks_place(struct shard_clocks *clocks, const struct cluster_map *map,
                        const bool *is_shut_out, uint32_t own_node);

/* Tells how often an idle node takes a turn. A longer time between two turns is a step of the monotonic clock. */
void shard_clocks_expect_turns(struct shard_clocks *clocks, uint32_t interval_ms);

/* Stores the wall clock of a node, from a message that has just arrived. The caller passes its own
 * wall clock in the same way, in every turn. If the table is full of recent samples, new nodes are
 * ignored. */
void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms);
/* Takes the clock of a group on this node. That time has passed, so a wall clock far behind it is
 * wrong. */
void shard_clocks_passed(struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms);

/* Tells that the monotonic clock may have stood still. Earlier samples would then make their clocks look
 * slow. */
void shard_clocks_stood(struct shard_clocks *clocks, uint64_t now_ms);

/* Returns the nodes' time in Unix milliseconds. 0: the node does not know the time. */
uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the time for a pulse to the node, or 0. `has_echo`: a pulse of its present incarnation has arrived. */
uint64_t shard_clocks_tell_ms(struct shard_clocks *clocks, uint32_t node, bool has_echo,
                              uint64_t now_ms);
/* Returns the time since the node's last pulse: `measured_ms`, less what the monotonic clock is known to have gained.
 * The node takes an echo as proof that a pulse is new, so the echo must not be too late. */
uint64_t shard_clocks_held_ms(struct shard_clocks *clocks, uint32_t node, uint64_t measured_ms);
/* Takes a pulse, after shard_clocks_heard has got the peer's wall clock from the same message. */
void shard_clocks_told(struct shard_clocks *clocks, const struct shard_clock_pulse *pulse,
                       uint64_t now_ms);

/* Whether the node has started lately, and has heard just two clocks, which disagree. */
bool shard_clocks_in_doubt(const struct shard_clocks *clocks);
/* Whether the node has not found the time since its start, or other machines do not confirm it. Its stamps may
 * then be far behind, and jump later. So no expiry may count from them. */
bool shard_clocks_lack_time(const struct shard_clocks *clocks, uint64_t now_ms);
/* Whether the node has had the time, and hears no other machine. Its clocks are then not what an operator must fix. */
bool shard_clocks_is_cut_off(const struct shard_clocks *clocks, uint64_t now_ms);
/* The same, as soon as the pulses of all other machines are overdue. */
bool shard_clocks_may_be_cut_off(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns why the node lacks the time and what helps, for clients and operators. All zero: it does not. */
struct wire_reason shard_clocks_explain(const struct shard_clocks *clocks, uint64_t now_ms);

/* Returns the time for stamps: the nodes' time. While the node lacks it, a time that has passed even if
 * one clock is wrong. 0: there is none. */
uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the wall clock of a node minus the nodes' time. 0: the node was not heard, or this node has not
 * found the time since its start. */
int64_t shard_clocks_error_ms(const struct shard_clocks *clocks, uint32_t node);

/* State for the stamps of one group's leader. Set it to zero when a leadership begins. */
struct shard_stamp {
    uint64_t last;    /* The last stamp. */
    uint64_t last_ms; /* When time_ms last rose, on the monotonic clock. */
    uint64_t time_ms; /* The highest time of late. */
};

/* Returns the stamp for an entry that is made now: normally `time_ms`. If the group's clock is
 * ahead of that time, the stamps go on from there at half speed until the time has caught up. */
uint64_t shard_stamp_next(struct shard_stamp *stamp, uint64_t group_clock, uint64_t time_ms,
                          uint64_t now_ms);
/* The same with the node's time for stamps. Half speed does not carry a stamp past what other machines confirm.
 * A stamp that is past it already advances only with the confirmed time. */
uint64_t shard_clocks_next_stamp(const struct shard_clocks *clocks, struct shard_stamp *stamp,
                                 uint64_t group_clock, uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_CLOCK_H */
