/*
 * ring/cluster/change -- what each change does to the cluster map, as a pure function. The placement
 * group applies the changes in the order of its log (shard/placement/placement.h).
 *
 * All replicas apply the same changes to the same map, and must get the same result although they
 * may run different versions of the program. So the result depends on the map's feature level:
 *
 *   below CLUSTER_LEVEL_MOVES      only MARK_USED and RAISE_LEVEL change anything
 *   below CLUSTER_LEVEL_CLOSES     REMOVE_GROUP removes the group at once
 *   below CLUSTER_LEVEL_MEMBERS    nodes and replicas stay as they are
 *   below CLUSTER_LEVEL_PROTOCOLS  ADD_GROUP adds only groups of Multi-Paxos
 *   below CLUSTER_LEVEL_GUARDS     the limits stay as they are, there is no loading mark, and
 *                                  ADD_GROUP does not note which command added the group
 *   below CLUSTER_LEVEL_ACCESS     there is no access record
 *   below CLUSTER_LEVEL_PLACES     there are no hosts, zones and recoveries, and an address has at most 63 bytes
 *   below CLUSTER_LEVEL_CACHES     keyspace notifications are off
 *   below CLUSTER_LEVEL_BALANCE    the map keeps no choice of balancing, no wanted leaders and no decisions
 *   below CLUSTER_LEVEL_ORDERS     there is no order, and an OrderStep is ignored
 *   at every level                 a change that this version does not know changes nothing
 */
#ifndef TORC_RING_CLUSTER_CHANGE_H
#define TORC_RING_CLUSTER_CHANGE_H

#include "lib/access/record.h"
#include "lib/base/status.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/*
 * Whether a leader of this version may propose the change. Returns NULL if this version knows it,
 * else a text for people (static memory).
 */
const char *cluster_change_unknown(const Torc__Wire__Place *place);

/*
 * Changes the map and raises its version. A change that was made before changes nothing, and is
 * TORC_OK too. After any other status the map is as it was, and *ret_why says what was wrong and
 * what would be right (static memory; "" after TORC_OK). CHANGE_ACCESS changes the record that belongs to the
 * map, with the statuses of lib/access/change.h, and the map gets the record's version.
 *   TORC_INVALID      it makes no sense with any map
 *   TORC_NOT_FOUND    it names a node, group or replica that the map does not have
 *   TORC_EXISTS       the replica or group is there already
 *   TORC_STALE        it was made for another version of the map
 *   TORC_CONDITION    the group that is to be removed is still needed, or the target of a vnode is
 *                     being removed, or a replica cannot have that successor, or the map has the
 *                     loading mark, or an order is under way
 *   TORC_FOREIGN      the node has another storage id
 *   TORC_FULL         the map has no room for more groups or nodes
 *   TORC_UNSUPPORTED  the map's feature level is too low, or this version does not know the change
 *   TORC_NEWER        the cluster rises to a level that this version does not know, so the node
 *                     must stop
 */
enum torc_status cluster_change_decide(struct cluster_map *map, struct access_record *record,
                                       const Torc__Wire__Place *place,
                                       struct wire_sentence *ret_why) TORC_MUST_CHECK;
/* The same for a map without its record, such as a plan's copy. It refuses CHANGE_ACCESS and RECOVER_MEMBERS
 * (ring/cluster/recovery.h). */
enum torc_status cluster_change_apply(struct cluster_map *map, const Torc__Wire__Place *place,
                                      const char **ret_text) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_CHANGE_H */
