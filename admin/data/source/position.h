/*
 * admin/data/source/position -- a place in a source's stream of writes, and whether a server can continue from
 * there. Pure.
 *
 * A server answers a PSYNC that it cannot continue by starting a snapshot, which forks the server. So the
 * tool first judges the server's INFO, by the rules that the server would apply.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_POSITION_H
#define TORC_ADMIN_DATA_SOURCE_POSITION_H

#include "admin/data/source/address.h"
#include "lib/base/bytes.h"

enum { ADMIN_SOURCE_ID_SIZE = 41 }; /* A replication id and its NUL. */

struct admin_source_position {
    char id[ADMIN_SOURCE_ID_SIZE];
    uint64_t offset; /* So many bytes of the stream lie before it. */
};

/* False: the text is not 40 hexadecimal digits. */
bool admin_source_id_read(struct base_bytes text, char ret_id[ADMIN_SOURCE_ID_SIZE]);

enum admin_source_verdict {
    ADMIN_SOURCE_CONTINUES, /* Also if INFO does not tell. */
    ADMIN_SOURCE_UNRELATED, /* The server has another stream: it is another one, or was restarted. */
    ADMIN_SOURCE_DIVERGED, /* The server became a primary before it had the stream up to the position. */
    ADMIN_SOURCE_OUTRUN, /* Its backlog no longer reaches back to the position. */
};

enum admin_source_verdict admin_source_position_judge(const struct admin_source_position *position,
                                                      struct base_bytes info);

/* ---- The other servers that INFO names ---- */

struct admin_source_peer {
    char host[ADMIN_SOURCE_HOST_SIZE];
    uint16_t port;
};

/* False: the host is empty or too long, or the port is out of range. */
bool admin_source_peer_make(struct base_bytes host, uint64_t port,
                            struct admin_source_peer *ret_peer);
bool admin_source_peer_equal(const struct admin_source_peer *a, const struct admin_source_peer *b);
bool admin_source_is_replica(struct base_bytes info);
bool admin_source_is_sentinel(struct base_bytes info);
bool admin_source_is_shutting_down(struct base_bytes info);
/* Finds the primary of a replica. */
bool admin_source_primary_find(struct base_bytes info, struct admin_source_peer *ret_peer);
/* Finds up to `max` replicas that have a port, and returns how many. */
size_t admin_source_replicas_find(struct base_bytes info, struct admin_source_peer *ret_peers,
                                  size_t max);

#endif /* TORC_ADMIN_DATA_SOURCE_POSITION_H */
