/*
 * router/command/users/lookup -- finds a user by name, and the number that rules have for a command.
 */
#include "router/command/users/users.h"

#include "lib/base/search.h"

/* users->count: there is none. */
static size_t place_of(const struct router_users *users, struct base_bytes name)
{
    size_t at = BASE_LOWER_BOUND(i, users->count,
                                 base_bytes_compare(router_users_name(users->list[i]), name) < 0);
    return at < users->count && base_bytes_equal(router_users_name(users->list[at]), name)
               ? at
               : users->count;
}

struct acl_user *router_users_find(const struct router *router, struct base_bytes name)
{
    const struct router_users *users = router_users_of(router);
    size_t at = place_of(users, name);
    return at < users->count ? users->list[at] : NULL;
}

struct router_account *router_users_account(const struct router *router, struct base_bytes name)
{
    const struct router_users *users = router_users_of(router);
    size_t at = place_of(users, name);
    return at < users->count ? users->accounts[at] : NULL;
}

size_t router_users_command(const struct router *router, const struct router_command *command)
{
    return router_users_of(router)->commands[router_command_place(router_table(router), command)];
}
