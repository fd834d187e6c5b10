/*
 * admin/services/follow/primaries -- finds the primaries of the source, keeps a replica and a spool for each, and notices failovers
 * and migrations in a Redis Cluster.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_PRIMARIES_H
#define TORC_ADMIN_SERVICES_FOLLOW_PRIMARIES_H

#include "admin/data/source/layout.h"
#include "admin/services/follow/position.h"

/* Asks the source's address for the layout, and then the servers of the position. The only primary of a source keeps
 * the address that the operator has given, since the address that it announces may not work from here. */
enum torc_status admin_primaries_find(const struct admin_source *source,
                                      const struct admin_follow_position *position,
                                      struct admin_error *error,
                                      struct admin_source_layout *layout) TORC_MUST_CHECK;

/* Whether the slots are at rest, and shared as the checksum says. Otherwise writes what has happened. */
bool admin_primaries_keep_slots(const struct admin_source_layout *layout, uint64_t checksum,
                                struct admin_error *error);

/* The caller sets the first four fields, and zeroes the rest. */
struct admin_primaries {
    const struct admin_source *source;
    const char *dir;
    uint64_t spool_size_max; /* For all spools together. 0: none. */
    struct admin_source_layout layout;

    struct admin_source servers[ADMIN_FOLLOW_PRIMARIES_MAX];
    struct admin_source_replica *replicas[ADMIN_FOLLOW_PRIMARIES_MAX];
    struct admin_source_layout seen, confirmation;
    size_t turn;
    char one_key_commands[4096]; /* Names, each between two blanks. */
};

/* Fills `servers` from the layout. */
bool admin_primaries_name(struct admin_primaries *primaries,
                          struct admin_error *error) TORC_MUST_CHECK;
/* Opens the spools, and starts no thread. The caller closes them after a failure too. */
bool admin_primaries_open(struct admin_primaries *primaries,
                          struct admin_error *error) TORC_MUST_CHECK;
/* If `removes` is set, also deletes the spools of an earlier import that had more primaries. */
void admin_primaries_close(struct admin_primaries *primaries, bool removes);

/* Asks one node of a Redis Cluster for the layout, and points the replicas at new primaries. A node that does not
 * answer costs up to 2 s. False: slots migrate or have migrated, and `error` says so. */
bool admin_primaries_watch(struct admin_primaries *primaries,
                           struct admin_error *error) TORC_MUST_CHECK;
/* Whether the server at this index answers, and says that it still owns its slots. */
bool admin_primaries_confirm(struct admin_primaries *primaries, size_t index);
/* Empties the spool of a primary, and fetches a new snapshot. */
void admin_primaries_refetch(struct admin_primaries *primaries, size_t index);

/* Whether the primary says that a command has its second word as its only key. Remembers each such command. */
bool admin_primaries_has_one_key(struct admin_primaries *primaries, size_t index,
                                 struct base_bytes command);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_PRIMARIES_H */
