/*
 * ring/cluster/recovery -- the two changes of the map with which `torc-admin recover` begins and ends a
 * recovery from a lost majority (docs/adr/0039, steps 3 and 6), and the values to which counters jump.
 *
 * Both changes are pure functions with the contract of cluster_change_apply. A change that the map has
 * taken before is TORC_OK, and one of an earlier run is TORC_STALE.
 */
#ifndef TORC_RING_CLUSTER_RECOVERY_H
#define TORC_RING_CLUSTER_RECOVERY_H

#include "lib/access/record.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/* Run `number` sets versions, orders, epochs, slots, rounds and replica ids to this value. No entry
 * that was lost, and no earlier run, has used it. The first CLUSTER_GROUPS_MAX replica ids from the
 * base on are for the empty replicas that the run makes. */
static inline uint64_t cluster_recovery_base(uint32_t number)
{
    return (uint64_t)number << 32;
}

/* The same for the ids of groups. */
static inline uint32_t cluster_recovery_group_base(uint32_t number)
{
    return number << 16;
}

/*
 * Step 3. Marks the nodes that are no survivors as lost, gives each named group the members of its log,
 * and sets the counters of the map and of its access record to the base. It changes no owner of a vnode.
 *
 * A group keeps its number of replicas: for each one that its log lacks, the map gets a replica with a
 * new id. Such a replica on a lost node is only a place, for which a repair orders a successor.
 */
enum torc_status cluster_recovery_begin(struct cluster_map *map, struct access_record *record,
                                        const Torc__Wire__RecoverMembers *change,
                                        const char **ret_text) TORC_MUST_CHECK;

/* Step 6. Gives every vnode its owner, with the base as epoch, and keeps the report. */
enum torc_status cluster_recovery_end(struct cluster_map *map,
                                      const Torc__Wire__RecoverOpen *change,
                                      const char **ret_text) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_RECOVERY_H */
