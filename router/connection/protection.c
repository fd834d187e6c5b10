/*
 * router/connection/protection -- keeps other machines out of a router that would ask them for no
 * password, as Redis's protected mode does.
 */
#include "router/connection/connection.h"

struct base_bytes router_refusal_while_open(const struct router *router)
{
    static const char *const errors[] = {
        [ROUTER_LOGIN_MISSING] = "",
        [ROUTER_LOGIN_UNDECIDED] = "-LOADING the router does not know the users yet\r\n",
        [ROUTER_LOGIN_DONE] =
            "-DENIED the user default has no password, so only clients of 127.0.0.1 and ::1 may "
            "connect. Set one with CONFIG SET requirepass or torc-admin user set, or give the "
            "router "
            "tls-auth-clients: yes or insecure: true\r\n",
    };
    return base_bytes_text(errors[router->first_login]);
}
