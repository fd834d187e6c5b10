#include "admin/configure/access/harm.h"

#include <inttypes.h>
#include <string.h>

enum { ROUTERS_SHOWN_MAX = 12 };

static const char *holders_of(enum access_role role)
{
    if (role == ACCESS_ROLE_ROUTER)
        return "Each router";
    if (role == ACCESS_ROLE_BACKUP)
        return "Each recorder and backup job";
    return role == ACCESS_ROLE_CLIENT || role == ACCESS_ROLE_READER
               ? "Each libtorc program"
               : "Each operator, console and scheduled job";
}

void admin_access_harm(const struct access_key *key, const struct admin_routers *routers,
                       struct base_builder *out)
{
    size_t count = 0;
    base_builder_format(out, "%s with the key '%s' (role %s) is locked out at once.",
                        holders_of(key->role), key->name, access_role_name(key->role));
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (router->state != WIRE_ROUTER_SERVING || strcmp(router->key, key->name) != 0 ||
            count++ >= ROUTERS_SHOWN_MAX)
            continue;
        base_builder_format(out, "\n  the router at %s, with %" PRIu32 " %s", router->address,
                            router->report->clients,
                            router->report->clients == 1 ? "client" : "clients");
    }
    if (count > ROUTERS_SHOWN_MAX)
        base_builder_format(out, "\n  and %zu more routers", count - ROUTERS_SHOWN_MAX);
    if (count > 0 && count == routers->counts[WIRE_ROUTER_SERVING])
        base_builder_text(out, "\nWARNING: no other router serves, so all Redis clients lose the "
                               "cluster. First restart the routers with another key.");
    else if (count == 0 && key->role == ACCESS_ROLE_ROUTER)
        base_builder_text(out, routers->is_complete
                                   ? " No router serves with it now."
                                   : " The nodes cannot tell now which routers use it.");
}
