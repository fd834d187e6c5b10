/*
 * admin/client/name_wait -- decides whether a command waits for a node that has a host name and does not answer.
 *
 * Such a node may be well: the name server may be away, may not know the name yet, or may still have the node's old
 * address. The tool cannot tell these cases from a typing error or a dead node. So a command with a --timeout waits
 * that long, and says at once what it waits for. All other commands fail at once, and so do dry runs.
 *
 * admin_target_map and admin_discover apply the rule. A name that has resolved once needs no rule, since the tool then
 * remembers its addresses (lib/net/lookup.h).
 */
#ifndef TORC_ADMIN_CLIENT_NAME_WAIT_H
#define TORC_ADMIN_CLIENT_NAME_WAIT_H

#include "admin/cli/wait.h"
#include "admin/client/call.h"

/* A command that waits calls this with its timeout, before it asks any node. The timeout may be BASE_NEVER. */
void admin_name_wait_allow(uint64_t timeout_ms);
/* Begins a wait of that length. Without a timeout, the wait is over at once. */
struct admin_wait admin_name_wait_begin(void);

/* Whether the address has a host name that may get another IP address. */
bool admin_name_may_change(const char *address);
/* Whether a later lookup may cure the failure of a node that has not answered at this address. */
bool admin_name_may_cure(const char *address, enum admin_failure failure);

#endif /* TORC_ADMIN_CLIENT_NAME_WAIT_H */
