/*
 * admin/client/leader -- chooses the node to ask next in the search for a leader. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_LEADER_H
#define TORC_ADMIN_CLIENT_LEADER_H

#include <stddef.h>
#include <stdint.h>

/*
 * The node `asked` does not lead, and has `named` a leader. Pass 0 if it has named none, or one that the caller
 * cannot reach. Returns the named node, unless the asked node has named itself. Otherwise returns the node that
 * follows `asked` in the circle of `nodes`, which is not empty. A node outside the circle counts as its first.
 */
uint32_t admin_leader_next(const uint32_t *nodes, size_t count, uint32_t asked, uint32_t named);

#endif /* TORC_ADMIN_CLIENT_LEADER_H */
