/*
 * tests/sim/access -- the access record: the operator adds and revokes a key, and each node keeps the record in a
 * file, as shard/driver/access_file.c does.
 *
 * The checker `access` demands that each version has one content, that no node goes back behind a version that it has
 * had in this life or has stored, and that at rest every node of the map has stored the newest version. Otherwise a
 * node admits a revoked key. shard/node/core/access.c keeps these rules.
 */
#ifndef TORC_TESTS_SIM_ACCESS_H
#define TORC_TESTS_SIM_ACCESS_H

#include "lib/access/record.h"
#include "lib/wire/envelope.h"

struct sim;
struct sim_host;

enum { ACCESS_VERSIONS_KEPT = 64 };

/* A record has at most one key, so this is all of it. */
struct sim_access_copy {
    uint64_t version;
    uint32_t key_count;
    struct access_key key;
};

struct sim_access {
    uint8_t keys_made;
    struct sim_access_copy seen[ACCESS_VERSIONS_KEPT]; /* By version, modulo the size. */
};

struct sim_access_file {
    struct wire_id storage; /* The disk that has the file. */
    struct sim_access_copy stored;
    uint64_t version_in_memory; /* After the node's last turn. */
};

/* The operator revokes the key, or adds a new one if there is none. */
void access_change(struct sim *sim);
/* A node starts, and reads its file. */
void access_load(struct sim *sim, struct sim_host *host);
/* A node has taken a turn. */
void access_check(struct sim *sim, struct sim_host *host);
/* Writes the node's file if the node has a newer record. A program with the last key then tries to connect. */
void access_look(struct sim *sim, struct sim_host *host);
/* Returns a running node of the newest map whose file lacks that map's record, or NULL. */
const struct sim_host *access_find_behind(const struct sim *sim);

#endif /* TORC_TESTS_SIM_ACCESS_H */
