/*
 * shard/leader/owners -- finds the groups that own the keys of a request. The leader of a group
 * knows owners from the group's own log, from the cluster map, which may be outdated, and from
 * leaders of groups that gave vnodes away. If they disagree, the highest epoch is right.
 *
 * Pure. Borrows machine, map and allocator for its life.
 */
#ifndef TORC_SHARD_LEADER_OWNERS_H
#define TORC_SHARD_LEADER_OWNERS_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "ring/cluster/map.h"
#include "shard/machine/machine.h"
#include "shard/txn/message.h"

struct shard_owners; /* Opaque. */

struct shard_owners *shard_owners_new(uint32_t group, const struct shard_machine *machine,
                                      const struct cluster_map *map,
                                      const struct base_allocator *allocator);
void shard_owners_free(struct shard_owners *owners); /* NULL is a no-op. */

/* Takes a message from another leader about the new owner of a vnode. TORC_MALFORMED: there is no
 * such vnode. */
enum torc_status shard_owners_hear(struct shard_owners *owners,
                                   const struct txn_moved *moved) TORC_MUST_CHECK;

/* Writes the group of each operation's key to `ret_groups`, which must have room for all
 * operations. False: this group must not coordinate the request, because an operation has no key,
 * the first written key belongs to another group, or the owner of a key is not known. */
bool shard_owners_find(const struct shard_owners *owners, const struct wire_request *request,
                       uint32_t *ret_groups);

#endif /* TORC_SHARD_LEADER_OWNERS_H */
