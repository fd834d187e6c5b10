/*
 * admin/install/rotate/callers -- asks the nodes which routers, services and libtorc programs use the cluster, with
 * which key, and which cluster keys they trust (lib/net/caller.h).
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_CALLERS_H
#define TORC_ADMIN_INSTALL_ROTATE_CALLERS_H

#include "admin/install/rotate/rotation.h"
#include "lib/net/caller.h"

struct admin_rotate_caller {
    const struct net_caller *facts;
    const struct access_key *key; /* NULL: it has a cluster key. */
    const char *name;             /* Such as "a router at 10.0.0.1 (key 'router')". */
};

typedef void admin_rotate_visit(struct admin_rotate *rotation,
                                const struct admin_rotate_caller *caller, void *context);

/* Visits each connection that --without does not name, so a process comes several times. Waits for nodes that cannot
 * tell yet. Returns false if a node runs the previous release, which cannot tell. */
bool admin_rotate_callers(struct admin_rotate *rotation, admin_rotate_visit *visit, void *context);

bool admin_rotate_trusts(const struct admin_rotate_caller *caller, const struct net_key *key);
/* Whether --without names the access key. */
bool admin_rotate_leaves_out(const struct admin_rotate *rotation, const struct access_key *key);
/* Names the usual holder of a key of this role, such as "a router". */
const char *admin_rotate_holder(enum access_role role);

#endif /* TORC_ADMIN_INSTALL_ROTATE_CALLERS_H */
