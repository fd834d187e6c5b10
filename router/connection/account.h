/*
 * router/connection/account -- counts what the clients of one user use, and holds them to the user's limits
 * (docs/run/tenants.md).
 *
 * The limits are for all routers together. Each router tells the others its *share*: its connections and its recent
 * rates. From those, each computes the rates that it may allow. A share states all facts anew, so a lost one does no harm.
 */
#ifndef TORC_ROUTER_CONNECTION_ACCOUNT_H
#define TORC_ROUTER_CONNECTION_ACCOUNT_H

#include "router/acl/user.h"
#include "router/connection/connection.h"

struct router_share {
    uint64_t router, heard_us;
    uint64_t used[ACL_LIMIT_COUNT];
    bool wants_more; /* Some of its commands have had to wait. */
};

struct router_account {
    struct acl_user *
        user; /* It holds a reference. NULL: the user is gone, and the last connection frees the account. */
    uint64_t commands, bytes_in, bytes_out, waits; /* Totals. */
    struct router_reported {
        uint64_t commands, bytes_in, bytes_out, waits;
    } reported; /* The same at the last report to the nodes. */

    struct router_share own, *others;
    size_t other_count, other_capacity;
    bool has_news; /* The others have not got `own` yet. */

    /* The rest is for rates. A command may begin when the time has passed that all earlier work may take. */
    struct router_rate {
        uint64_t allowed; /* Per second, in this router. 0: there is no limit. */
        uint64_t paid_until_ns;
        uint64_t counted; /* Since the last measure. */
    } rates[ACL_LIMIT_COUNT];
    uint64_t measured_waits;

    /* throttle.c */
    struct router_list waiting; /* Items: connections. */
    struct router_link in_throttle;
    uint64_t serve_at_us;
};

/* Gives an account the user's present rules, or makes a new account for NULL. */
struct router_account *router_account_renew(struct router *router, struct router_account *account,
                                            struct acl_user *user);
/* Its user is gone. */
void router_account_end(struct router *router, struct router_account *account);

/* Whether the limit on connections leaves room for this one. */
bool router_account_admits(const struct router_account *account,
                           const struct router_connection *connection);
/* Moves the connection from its present account to this one. Both may be NULL. It must not wait for the present one:
 * router_connection_set_account sees to that. */
void router_account_join(struct router *router, struct router_connection *connection,
                         struct router_account *account);

void router_account_count_command(const struct router *router, struct router_account *account,
                                  size_t size);
void router_account_count_output(const struct router *router,
                                 const struct router_connection *connection, size_t size);
/* When the user's next command may begin. */
uint64_t router_account_due_us(const struct router_account *account);

/* Computes the own share from the work of the last `span_us`, and forgets the shares of silent routers. */
void router_account_measure(const struct router *router, struct router_account *account,
                            uint64_t span_us);
void router_account_take_share(const struct router *router, struct router_account *account,
                               const struct router_share *share);

#endif /* TORC_ROUTER_CONNECTION_ACCOUNT_H */
