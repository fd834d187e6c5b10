/*
 * admin/services/follow/finish_int -- what the files of `import --finish` share.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_FINISH_INT_H
#define TORC_ADMIN_SERVICES_FOLLOW_FINISH_INT_H

#include "admin/data/source/layout.h"
#include "admin/data/source/topology.h"
#include "admin/services/follow/sample.h"
#include "admin/services/follow/wish.h"

#define CLOSED "The cluster stays closed"
#define OPENED "another command has opened the cluster meanwhile"

struct finish_look {
    uint64_t at_ms, offset;
    uint64_t changes, saved; /* A save resets the count of changes. */
    uint64_t libraries;
    uint64_t stamp,
        expired;      /* The second counts the keys that the server has removed for their expiry. */
    bool is_before_7; /* The version of Redis. */
    char replication_id[ADMIN_SOURCE_SHOWN_SIZE], earlier_id[ADMIN_SOURCE_SHOWN_SIZE];
    struct admin_keyspace keyspace;
};

struct finish_primary {
    struct admin_source source;
    struct admin_source_link *link;
    uint32_t database; /* The link has selected it. */
    struct admin_source_topology topology;
    struct finish_look first, last;
};

struct finish {
    struct admin_follow_wish *wish;
    struct admin_follow_site site;
    struct admin_source_layout layout, seen;
    struct finish_primary *primaries;
    size_t count;
    bool is_copied; /* The import uses no PSYNC. */
    uint64_t
        import_id; /* Covers the spools and the exclusions. 0: the position was not read yet. */
    uint64_t paused_ms; /* 0: this command has not paused the writers. */
    bool has_saved;     /* A save has ended between the looks, so they say nothing about writes. */
    uint64_t keys, sampled;
    struct admin_excluded excluded;
    struct admin_suspects suspects;
    uint64_t fetched;
    int64_t keys_planned; /* A dry run would have added so many keys by fetching. */
};

/* ---- finish.c ---- */

/* Fails if another server than the source may take writes. */
int admin_finish_servers_check(struct finish *finish);

/* ---- looks.c ---- */

/* Finds the primaries, connects to each, and checks that the cluster has followed its stream. */
int admin_finish_source_open(struct finish *finish);
void admin_finish_source_close(struct finish *finish);
/* Connects once more if the connection is lost, so the command must be harmless if it runs twice. */
enum torc_status admin_finish_ask(struct finish_primary *primary,
                                  struct admin_source_reply *ret_reply,
                                  const char *command) TORC_MUST_CHECK;
int admin_finish_look(const struct finish *finish, struct finish_primary *primary,
                      struct finish_look *ret_look);
/* Takes the first look at each primary. */
int admin_finish_looks_begin(struct finish *finish);
/* Looks again, and fails if a primary no longer sends the stream of the first look. */
int admin_finish_streams_check(struct finish *finish);
/* Looks again, and fails if a client has written since the first look. */
int admin_finish_quiet_check(struct finish *finish);
/* Whether only the primaries take writes, and still own their slots. Otherwise writes the reason. */
bool admin_finish_servers_are_steady(struct finish *finish, struct admin_error *error);
/* Reads the position, and keeps it if the cluster does not answer. */
int admin_finish_position_read(struct finish *finish, bool *ret_has_answered);
bool admin_finish_is_open(struct finish *finish);
/* Returns the follower's newest report, or NULL. Valid until the view is refreshed. */
const struct admin_tool_report *admin_finish_follower_report(struct admin_view *view);
/* Returns the follower's last message if it has stopped, or NULL. Valid as above. */
const char *admin_finish_follower_trouble(struct admin_view *view);

/* ---- repair.c ---- */

/* Compares the suspects element by element, and replaces those that differ by the source's keys. */
int admin_finish_repair(struct finish *finish);

/* ---- compare.c ---- */

/* Compares the functions, the numbers of keys, and a sample. */
int admin_finish_compare(struct finish *finish);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_FINISH_INT_H */
