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

/* Takes the members of the leader, or else of the replica that has decided most. False: no replica has reported
 * members, as followers of versions before 0.21.0 never do. */
bool admin_members_logged(const struct admin_status *status, uint32_t group,
                          struct consensus_members *ret_members);

#endif /* TORC_ADMIN_CLIENT_MEMBERS_H */
