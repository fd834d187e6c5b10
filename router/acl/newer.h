/*
 * router/acl/newer -- the names that rules of Redis 8.8 and Valkey 9.1 have beside those of router/acl/command.h.
 *
 * An ACL file may have them. Any other unknown name is refused: it may be a slip in a rule that forbids something.
 */
#ifndef TORC_ROUTER_ACL_NEWER_H
#define TORC_ROUTER_ACL_NEWER_H

#include "lib/base/bytes.h"

/* Both take a name without its sign and @, in any case. A name with a dot is the command of a module. */
bool acl_newer_has_command(struct base_bytes name);
/* No command of router/acl/command.h is in such a category. */
bool acl_newer_has_category(struct base_bytes name);

#endif /* TORC_ROUTER_ACL_NEWER_H */
