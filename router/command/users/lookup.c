/*
 * router/command/users/lookup -- finds a user by name, and the number that rules have for a command.
 */
#include "router/command/users/users.h"

#include "lib/base/search.h"

struct acl_user *router_users_find(const struct router *router, struct base_bytes name)
{
    const struct router_users *users = router_users_of(router);
    size_t at = BASE_LOWER_BOUND(i, users->count,
                                 base_bytes_compare(router_users_name(users->list[i]), name) < 0);
    return at < users->count && base_bytes_equal(router_users_name(users->list[at]), name)
               ? users->list[at]
               : NULL;
}

size_t router_users_command(const struct router *router, const struct router_command *command)
{
    return router_users_of(router)->commands[router_command_place(router_table(router), command)];
}
