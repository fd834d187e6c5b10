#include "router/connection/account.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    SECOND_US = 1000 * 1000,
    /* A user saves up its rates for so long. A longer burst would delay the other users. */
    BURST_US = 100 * 1000,
    SHARE_KEPT_US = 2 * SECOND_US,
    SHARES_MAX = 4096,
};

/* ---- Shares ---- */

/* Routers that need less keep what they use, and those that want more split the rest. But each busy router may have an
 * equal part, or the first one would keep all. */
static uint64_t allowed_rate(const struct router_account *account, enum acl_limit limit)
{
    uint64_t whole = account->user->limits[limit], rest = whole, busy = 1, wanting = 1;
    for (size_t i = 0; i < account->other_count; i++) {
        const struct router_share *other = &account->others[i];
        busy += other->used[limit] > 0 || other->wants_more;
        wanting += other->wants_more;
        rest -= other->wants_more ? 0 : base_min(rest, other->used[limit]);
    }
    return base_max(base_max(whole / busy, rest / wanting), whole > 0);
}

static void rates_allow(struct router_account *account)
{
    account->rates[ACL_COMMANDS].allowed = allowed_rate(account, ACL_COMMANDS);
    account->rates[ACL_BYTES].allowed = allowed_rate(account, ACL_BYTES);
}

void router_account_measure(const struct router *router, struct router_account *account,
                            uint64_t span_us)
{
    for (enum acl_limit limit = ACL_COMMANDS; limit < ACL_LIMIT_COUNT; limit++) {
        account->own.used[limit] = account->rates[limit].counted * SECOND_US / span_us;
        account->rates[limit].counted = 0;
    }
    account->own.wants_more =
        account->waits != account->measured_waits || account->waiting.count > 0;
    account->measured_waits = account->waits;
    account->has_news |= account->own.used[ACL_CONNECTIONS] > 0;
    for (size_t i = account->other_count; i-- > 0;) {
        if (router->now_us - account->others[i].heard_us >= SHARE_KEPT_US)
            account->others[i] = account->others[--account->other_count];
    }
    rates_allow(account);
}

void router_account_take_share(const struct router *router, struct router_account *account,
                               const struct router_share *share)
{
    size_t at = 0;
    while (at < account->other_count && account->others[at].router != share->router)
        at++;
    if (at == SHARES_MAX)
        return;
    account->others =
        base_array_reserve(router->allocator, account->others, &account->other_capacity, at + 1,
                           sizeof(*account->others));
    account->other_count += at == account->other_count;
    account->others[at] = *share;
    rates_allow(account);
}

/* ---- Users and connections ---- */

/* A debt under the former limits must not outlast them. */
struct router_account *router_account_renew(struct router *router, struct router_account *account,
                                            struct acl_user *user)
{
    if (account == NULL)
        account = base_alloc_zero(router->allocator, sizeof(*account));
    if (account->user == user)
        return account;
    acl_user_release(account->user);
    account->user = acl_user_hold(user);
    memset(account->rates, 0, sizeof(account->rates));
    account->serve_at_us = 0;
    rates_allow(account);
    return account;
}

static void free_if_unused(const struct router *router, struct router_account *account)
{
    if (account->user != NULL || account->own.used[ACL_CONNECTIONS] > 0)
        return;
    TORC_ASSERT(account->waiting.count == 0);
    base_array_free(router->allocator, account->others, &account->other_capacity,
                    sizeof(*account->others));
    base_free(router->allocator, account, sizeof(*account));
}

void router_account_end(struct router *router, struct router_account *account)
{
    acl_user_release(account->user);
    account->user = NULL;
    free_if_unused(router, account);
}

bool router_account_admits(const struct router_account *account,
                           const struct router_connection *connection)
{
    uint64_t most = account->user->limits[ACL_CONNECTIONS];
    uint64_t count = account->own.used[ACL_CONNECTIONS];
    for (size_t i = 0; i < account->other_count; i++)
        count += base_min(account->others[i].used[ACL_CONNECTIONS], most);
    return most == 0 || count < most || connection->account == account;
}

void router_account_join(struct router *router, struct router_connection *connection,
                         struct router_account *account)
{
    struct router_account *old = connection->account;
    if (old == account)
        return;
    connection->account = account;
    router->has_share_news = true;
    if (account != NULL) {
        account->own.used[ACL_CONNECTIONS]++;
        account->has_news = true;
    }
    if (old != NULL) {
        old->own.used[ACL_CONNECTIONS]--;
        old->has_news = true;
        free_if_unused(router, old);
    }
}

/* ---- Work ---- */

static void charge(const struct router *router, struct router_rate *rate, uint64_t amount)
{
    if (rate->allowed == 0)
        return;
    uint64_t saved_ns = (router->now_us - base_min(router->now_us, BURST_US)) * 1000;
    rate->counted += amount;
    rate->paid_until_ns =
        base_max(rate->paid_until_ns, saved_ns) + amount * SECOND_US * 1000 / rate->allowed;
}

void router_account_count_command(const struct router *router, struct router_account *account,
                                  size_t size)
{
    account->commands++;
    account->bytes_in += size;
    charge(router, &account->rates[ACL_COMMANDS], 1);
    charge(router, &account->rates[ACL_BYTES], size);
}

/* Nothing slows the messages of a subscriber down. They would make a debt without end, and stop the user's other clients. */
void router_account_count_output(const struct router *router,
                                 const struct router_connection *connection, size_t size)
{
    connection->account->bytes_out += size;
    if (router_subscriber_count(&connection->subscriber) == 0 && !connection->is_monitor)
        charge(router, &connection->account->rates[ACL_BYTES], size);
}

uint64_t router_account_due_us(const struct router_account *account)
{
    return base_max(account->rates[ACL_COMMANDS].paid_until_ns,
                    account->rates[ACL_BYTES].paid_until_ns) /
           1000;
}
