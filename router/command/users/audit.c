/*
 * router/command/users/audit -- hands records to the driver's audit log.
 */
#include "router/command/users/users.h"

void router_audit(const struct router *router, const struct router_connection *connection,
                  struct router_audit record)
{
    record.client = connection->id;
    record.address = connection->address;
    if (router->config.audit != NULL)
        router->config.audit(router->config.audit_context, &record);
}

void router_audit_deletion(const struct router *router, const struct router_connection *connection,
                           const struct acl_user *user, const struct router_command *command,
                           struct base_bytes object)
{
    router_audit(router, connection,
                 (struct router_audit){.type = ROUTER_AUDIT_DELETION,
                                       .user = user != NULL ? router_users_name(user)
                                                            : router_user_name(connection),
                                       .action = command->name,
                                       .object = object,
                                       .outcome = "started"});
}
