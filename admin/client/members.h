/*
 * admin/client/members -- finds out who votes in a group, from the status of its replicas.
 *
 * The group's log decides that. The map learns of a change only later, only from a leader, and never of a swap that is
 * under way (paxos/members.h). So a tool that judges whether a group has a majority asks here first.
 */
#ifndef TORC_ADMIN_CLIENT_MEMBERS_H
#define TORC_ADMIN_CLIENT_MEMBERS_H

#include "admin/client/status.h"
#include "paxos/members.h"
#include "ring/cluster/map.h"

/* Returns the members of the leader, or else of the replica that has decided most. Their count is 0 if no replica has
 * reported any. */
const struct consensus_members *admin_members_logged(const struct admin_status *status,
                                                     uint32_t group);
/* Says which part the replica has in a swap of voters that is under way, or returns "". */
const char *admin_members_swap_note(const struct admin_status *status, uint32_t group,
                                    uint64_t replica);
/* Counts the voters of a group of the map, and those that their nodes report. Without logged members it takes those of
 * the map. `group` may be NULL, and has no voters then. */
struct consensus_tally admin_members_tally(const struct admin_status *status,
                                           const struct cluster_map_group *group);
/* The same, but a replica that is lost, is being rebuilt or has other trouble is not present. */
struct consensus_tally admin_members_tally_working(const struct admin_status *status,
                                                   const struct cluster_map_group *group);
/* Whether the node's replicas can be replaced. They cannot if group 0 or one of the node's groups has no majority. */
bool admin_members_allow_repair(const struct admin_status *status, uint32_t node);

#endif /* TORC_ADMIN_CLIENT_MEMBERS_H */
