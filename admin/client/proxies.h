/*
 * admin/client/proxies -- remembers for the whole process which nodes it reaches only through a proxy.
 *
 * Each search for a proxy runs in a thread of its own, while the question goes on waiting on its present path. So a
 * dead node costs a command no more time than its timeout. Any thread may call these functions, and none blocks.
 */
#ifndef TORC_ADMIN_CLIENT_PROXIES_H
#define TORC_ADMIN_CLIENT_PROXIES_H

#include "admin/client/proxy_search.h"

/* The node at the address has answered directly. */
void admin_proxies_heard(const char *address, const struct wire_id *cluster);

/* Returns the path for a message to a node that has owed an answer for `waited_ms`, and starts a search if one is
 * due. `cluster` is all zero if it is unknown. */
struct admin_path admin_proxies_path(const char *address, const struct wire_id *cluster,
                                     uint64_t waited_ms);

/* Replaces admin_proxy_search, for tests. */
void admin_proxies_search_with(bool (*search)(const struct admin_proxy_search *search,
                                              struct admin_path *ret_path));

#endif /* TORC_ADMIN_CLIENT_PROXIES_H */
