/*
 * shard/node/repair/repair_int -- the state of this part, and the functions that its files share.
 * The functions *_turn return when they are due again.
 */
#ifndef TORC_SHARD_NODE_REPAIR_REPAIR_INT_H
#define TORC_SHARD_NODE_REPAIR_REPAIR_INT_H

#include "ring/plan/nodes/repair.h"
#include "shard/node/repair/repair.h"
#include "shard/node/repair/write_cap.h"
#include "shard/snapshot/sender.h"

enum {
    NODE_SENDINGS_MAX = 8,          /* Snapshots that the node sends at once. */
    NODE_REBUILD_INTERVAL_MS = 250, /* Rebuilds are measured and reported this often. */
};

struct node_sending { /* A snapshot that a replica here sends. */
    struct node_replica *from;
    struct node_remote to;
    struct snapshot_sender *sender;
    uint64_t size, size_at_ms; /* The replica's size, and when to estimate it again. */
    uint64_t heard_ms;
    uint64_t logged_bytes; /* The node had logged so much when the snapshot was taken. */
};

struct node_sendings {
    struct node_sending list[NODE_SENDINGS_MAX];
    size_t count, last; /* `last` sent the last chunk. */
    uint64_t next_us;   /* The rate allows the next chunk then. */
    uint64_t rate_max;  /* The value of rebuild_rate_max from which next_us was computed. */
    struct move_pace pace;
    /* The sum of the waits of writes in all shards here, and when to add it up again. */
    uint64_t writing_ms, writing_at_ms;
};

struct
    node_backlog { /* The entries that a replica here keeps for a member that is being rebuilt. */
    struct node_replica *replica;
    struct node_remote member;
    uint64_t slot;  /* The entries come after this slot. */
    uint64_t bytes; /* An estimate of their size. */
    struct rebuild_meter writes;
    uint64_t began_ms, heard_ms, advanced_ms;
    uint64_t left_ms, speed; /* As in struct rebuild_facts. */
    uint64_t incoming_bytes; /* The rest of the copy, if the member shares this node's disk. */
    bool catches_up, is_short;
};

struct node_backlogs {
    struct node_backlog *list; /* At most one for each member of each replica. */
    size_t count, capacity;
    uint64_t at_ms;
    uint64_t bytes; /* The size of all backlogs that the log keeps. */
    bool is_short;  /* The room for them runs short. */
    uint64_t
        given_up; /* The room is used up, so the replica with this id drops its backlog. 0: none does. */
};

struct node_progress { /* The rebuild of a replica here. All zero between rebuilds. */
    uint32_t copies, from_node;
    uint64_t behind_bytes, write_rate; /* As the leader last told them. */
    bool catches_up;                   /* The rest describes the catch-up. */
    uint64_t durable, advanced_ms;
    uint64_t ends_at_ms; /* BASE_NEVER: the replica is still behind. */
    struct rebuild_meter learned;
};

struct node_receivings { /* Snapshots that replicas here need. */
    uint64_t at_ms, flush_at_ms;
    uint32_t busy_sender; /* A node that sends a snapshot here, or was asked to. 0: none. */
    size_t next;          /* Position of the replica whose turn it is to ask. */
    bool waits_for_rows;  /* An installation does. So every turn looks at the installations. */
};

struct node_repairs {
    uint64_t at_ms;
    uint64_t followed_ms; /* The node last did not lead the placement group then. */
    uint64_t whole_ms;    /* The node last had no lost replica then. */
    /* The dead nodes at the last plan, if the rule for hosts and zones blocked a repair. Otherwise 0. */
    uint32_t awaited_count;
    uint64_t grace_until_ms; /* One of them has come back, so no node counts as dead until then. */
    uint64_t idle_hash;      /* The map and liveness for which the last plan was empty. 0: none. */
    bool waits_for_room;     /* That plan lacked room, so new sizes call for a new one. */
    uint32_t last;           /* Position in the map of the last group with a lost replica. */
    uint32_t next_stranded;  /* Chooses the next group for node_detours_plan_stranded. */
    struct shard_replacement_facts facts;
};

struct node_snapshot_room {   /* All zero between rebuilds. */
    uint64_t bytes;           /* The size that the sender told last, */
    uint64_t own_bytes;       /* and the size of the state that it would have replaced. */
    uint64_t missing;         /* The space that the last attempt lacked. 0: it had room. */
    uint64_t ask_at_ms;       /* The next attempt waits until then. */
    uint32_t abandoned_count; /* Attempts that ran out of room after they had written rows. */
    bool is_cleared;          /* No attempt has left rows behind. */
};

struct node_swap { /* The last swap of voters that the replica has seen as a leader. */
    uint64_t joining;
    uint64_t until_ms; /* Then the leader undoes the swap. Valid if `is_timed`. */
    uint32_t doublings;
    bool is_timed;
};

struct node_replica_repair {
    struct node_swap swap;
    struct node_rebuild rebuild;
    struct node_snapshot_room room;
    struct node_progress progress;
    /* Its synced records in the log. They count only while the node takes part in a rebuild. */
    uint64_t logged_bytes;
    struct shard_snapshot_counts snapshots;
    enum wire_trouble change_obstacle;
};

struct node_repair {
    struct node_core *node;
    struct node_groups *groups;
    struct node_health *health;
    struct node_lifecycle *lifecycle;
    struct node_sendings out;
    struct node_receivings in;
    struct node_backlogs backlogs;
    uint64_t progress_at_ms; /* BASE_NEVER: no replica here copies or catches up. */
    struct node_repairs repairs;
    struct node_space *space; /* NULL: no repair is in sight. */
    uint64_t members_at_ms;
    bool members_change; /* The map waits for a change of members in some group. */
    uint64_t trim_at_ms;
    uint64_t log_bytes;
    uint64_t keep_until_ms; /* The log does not count as large before this time. */
    /* The log was above log_size_max without the backlogs at the last measurement, and was not trimmed since. */
    bool log_is_large;
};

static inline struct node_replica_repair *node_replica_repair(const struct node_core *node,
                                                              struct node_replica *replica)
{
    if (replica->repair == NULL)
        replica->repair = base_alloc_zero(node->allocator, sizeof(*replica->repair));
    return replica->repair;
}

/* Returns the message that carries a `progress` or a `backlog`. It is a PULL of slot 0, which no snapshot has. */
static inline Torc__Wire__Snapshot node_rebuild_message(const struct node_replica *from,
                                                        struct node_remote to)
{
    Torc__Wire__Snapshot body = TORC__WIRE__SNAPSHOT__INIT;
    body.group = from->group;
    body.type = SNAPSHOT_PULL;
    body.from = from->replica;
    body.to = to.replica;
    return body;
}

/* backlogs.c */
/* Notes that the member takes a snapshot of `slot` from this node. */
void node_backlogs_note_copy(struct node_repair *repair, struct node_replica *replica,
                             struct node_remote member, uint64_t slot, bool has_advanced);
void node_backlogs_take_progress(struct node_repair *repair, struct node_replica *replica,
                                 struct node_remote member,
                                 const Torc__Wire__RebuildProgress *progress);
/* Returns the slot after which a running replica keeps its entries for rebuilds. UINT64_MAX: it keeps none. */
uint64_t node_backlogs_slot(const struct node_repair *repair, const struct node_replica *replica);
uint64_t node_backlogs_turn(struct node_repair *repair);
void node_backlogs_end(struct node_repair *repair, const struct node_replica *replica);

/* progress.c */
void node_progress_begin_copy(struct node_repair *repair, struct node_replica *replica);
/* The replica has all entries up to `slot` durably. */
void node_progress_begin_catch_up(struct node_repair *repair, struct node_replica *replica,
                                  uint64_t slot);
/* Call it after each turn of a replica that catches up. */
void node_progress_replica_ran(struct node_repair *repair, struct node_replica *replica,
                               const struct consensus_info *info);
void node_progress_take_backlog(struct node_repair *repair, struct node_replica *replica,
                                struct node_remote leader,
                                const Torc__Wire__RebuildBacklog *backlog);
uint64_t node_progress_turn(struct node_repair *repair);

/* snapshots_out.c */
void node_send_snapshot(struct node_core *node, const struct node_replica *from,
                        struct node_remote to, const struct snapshot_message *message);
/* Takes a message of a receiver. TORC_MALFORMED. */
enum torc_status node_snapshots_out_receive(struct node_repair *repair,
                                            struct node_replica *replica, struct node_remote asker,
                                            const struct snapshot_message *message);
uint64_t node_snapshots_out_turn(struct node_repair *repair);
void node_snapshots_out_end(struct node_repair *repair, const struct node_replica *replica);

/* snapshots_in.c */
/* Takes a message of a sender. TORC_MALFORMED; other statuses say why it was ignored. */
enum torc_status node_snapshots_in_receive(struct node_repair *repair, struct node_replica *replica,
                                           struct node_remote sender,
                                           const struct snapshot_message *message);
uint64_t node_snapshots_in_turn(struct node_repair *repair);

/* snapshot_room.c. Replicas that receive must have their `repair`. */
/* Estimates the size of the replica's state on a disk. 0: it is not known. */
uint64_t node_snapshot_room_size(const struct node_repair *repair,
                                 const struct node_replica *replica);
/* Whether the disk has room for an offered snapshot of this size. If not, the replica waits. */
bool node_snapshot_room_admits(struct node_repair *repair, struct node_replica *replica,
                               uint64_t bytes);
/* Takes the size that came with a chunk. */
void node_snapshot_room_grow(struct node_replica *replica, uint64_t bytes);
/* Abandons the replica's installation if the disk has no room for the rest of it. */
void node_snapshot_room_enforce(struct node_repair *repair, struct node_replica *replica);
/* Returns by how much the log may grow beside the snapshots that arrive here, and `incoming_bytes` more. */
uint64_t node_snapshot_room_for_log(const struct node_repair *repair, uint64_t incoming_bytes);
/* Updates the counter from which `torc-admin status` tells the missing space. */
void node_snapshot_room_report(struct node_repair *repair);

/* members.c */
uint64_t node_members_turn(struct node_repair *repair);

/* detours.c */
/* Hands over the groups whose change of members this node cannot finish because of a broken link. */
void node_detours_hand_over(struct node_repair *repair);
/* As node_space_plan_repair, but prefers the nodes that a group's voters reach. It may leave steps to the next call. */
size_t node_detours_plan(const struct node_repair *repair, const enum cluster_liveness *liveness,
                         struct cluster_replacement *ret_steps, size_t max);
/* Plans another node for at most one successor that broken links have cut off for replace_after. */
size_t node_detours_plan_stranded(struct node_repair *repair, const enum cluster_liveness *liveness,
                                  struct cluster_replacement *ret_steps, size_t max);

/* space.c */
/* Asks the nodes for their sizes from time to time while one of them is not alive or is being drained, and forgets
 * them afterwards. Returns false if a plan should wait for the answers. */
bool node_space_watch(struct node_repair *repair, const enum cluster_liveness *liveness);
void node_space_forget(struct node_repair *repair);
/* Plans as cluster_repair_plan does, and minds the disks as far as they are known. */
size_t node_space_plan_repair(const struct node_repair *repair,
                              const enum cluster_liveness *liveness,
                              struct cluster_replacement *ret_steps, size_t max);

/* Returns true if a replica gets no successor for lack of room. Counts those on dead nodes in `facts`, unless that
 * has blocked replicas already. */
bool node_space_note_waits(const struct node_repair *repair, const enum cluster_liveness *liveness,
                           struct shard_replacement_facts *facts);

/* repairs.c */
uint64_t node_repairs_turn(struct node_repair *repair);

#endif /* TORC_SHARD_NODE_REPAIR_REPAIR_INT_H */
