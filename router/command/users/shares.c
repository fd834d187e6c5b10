/*
 * Exchanges the shares of limited users with the other routers (router/connection/account.h). A message has two words
 * for each user: its name, and its share, which is a u64 for each limit and a u8. The nodes get the use of all users.
 */
#include <stdlib.h>

#include "lib/access/record.h"
#include "lib/base/minmax.h"
#include "lib/wire/routers.h"
#include "router/command/users/users.h"
#include "router/connection/account.h"
#include "router/connection/remote.h"
#include "router/courier/health.h"

enum {
    MEASURE_US = 250 * 1000,
    NEWS_PAUSE_US = 20 * 1000, /* A look for news takes time for each user. */
    SHARE_SIZE = 8 * ACL_LIMIT_COUNT + 1,
};

static void share_append(struct base_builder *words, const struct router_account *account)
{
    uint8_t share[SHARE_SIZE];
    for (size_t i = 0; i < ACL_LIMIT_COUNT; i++)
        base_put_le64(share + 8 * i, account->own.used[i]);
    share[SHARE_SIZE - 1] = account->own.wants_more;
    router_remote_word_append(words, router_users_name(account->user));
    router_remote_word_append(words, base_bytes_of(share, sizeof(share)));
}

/* An idle router has a turn twice per second, which is enough for its measures. */
uint64_t router_shares_send(struct router *router)
{
    struct router_users *users = router_users_of(router);
    uint64_t span_us = router->now_us - users->measured_us;
    if (!users->are_limited || (span_us < MEASURE_US && !router->has_share_news))
        return BASE_NEVER;
    if (span_us < MEASURE_US && router->now_us < users->shared_us + NEWS_PAUSE_US)
        return users->shared_us + NEWS_PAUSE_US;
    struct base_builder words = base_builder_empty(router->allocator);
    for (size_t i = 0; i < users->count; i++) {
        struct router_account *account = users->accounts[i];
        if (!acl_user_is_limited(account->user))
            continue;
        if (span_us >= MEASURE_US)
            router_account_measure(router, account, span_us);
        if (account->has_news)
            share_append(&words, account);
        account->has_news = false;
    }
    static_assert(ACCESS_USERS_MAX * (ACL_NAME_SIZE_MAX + SHARE_SIZE + 8) <=
                  ROUTER_REMOTE_SIZE_MAX);
    if (words.size > 0 && router_remote_owners(router, ROUTER_REMOTE_ALL) > 0 &&
        router_remote_has_room(router))
        router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_SHARES,
                                                          .to = ROUTER_REMOTE_ALL,
                                                          .words = base_builder_bytes(&words)});
    base_builder_fini(&words);
    users->measured_us = span_us >= MEASURE_US ? router->now_us : users->measured_us;
    users->shared_us = router->now_us;
    router->has_share_news = false;
    return BASE_NEVER;
}

void router_shares_take(struct router *router, const struct router_remote *message)
{
    struct base_bytes rest = message->words, name, word;
    while (router_remote_word_next(&rest, &name) && router_remote_word_next(&rest, &word) &&
           word.size == SHARE_SIZE) {
        struct router_account *account = router_users_account(router, name);
        struct router_share share = {.router = message->router,
                                     .heard_us = router->now_us,
                                     .wants_more = word.data[SHARE_SIZE - 1] != 0};
        for (size_t i = 0; i < ACL_LIMIT_COUNT; i++)
            share.used[i] = base_get_le64(word.data + 8 * i);
        if (account != NULL && acl_user_is_limited(account->user))
            router_account_take_share(router, account, &share);
    }
}

/* ---- The report to the nodes ---- */

static Torc__Wire__UserReport use_take(struct router_account *account, uint64_t span_ms)
{
    const struct router_reported before = account->reported;
    Torc__Wire__UserReport use = TORC__WIRE__USER_REPORT__INIT;
    account->reported = (struct router_reported){account->commands, account->bytes_in,
                                                 account->bytes_out, account->waits};
    use.name = (ProtobufCBinaryData){account->user->name.size, account->user->name.data};
    use.clients = (uint32_t)account->own.used[ACL_CONNECTIONS];
    use.commands = (account->commands - before.commands) * 1000 / span_ms;
    use.bytes_in = (account->bytes_in - before.bytes_in) * 1000 / span_ms;
    use.bytes_out = (account->bytes_out - before.bytes_out) * 1000 / span_ms;
    use.waits = account->waits != before.waits || account->waiting.count > 0;
    return use;
}

/* A command weighs as much as a kilobyte, and as a connection. */
static uint64_t weight_of(const Torc__Wire__UserReport *use)
{
    return (use->commands + use->clients) * 1024 + use->bytes_in + use->bytes_out;
}

static int use_compare(const void *a, const void *b)
{
    const Torc__Wire__UserReport *one = *(Torc__Wire__UserReport *const *)a,
                                 *other = *(Torc__Wire__UserReport *const *)b;
    return weight_of(one) != weight_of(other) ? (weight_of(one) > weight_of(other) ? -1 : 1)
                                              : (one > other) - (one < other);
}

size_t router_shares_report(struct router *router, Torc__Wire__RouterReport *report)
{
    enum { SPAN_MS_MIN = 500, TAG_SIZE = 4, LISTS_SIZE_MAX = 48 * ROUTER_HEALTH_LISTED_MAX + 16 };
    struct router_users *users = router_users_of(router);
    uint64_t span_ms = base_max((router->now_us - users->reported_us) / 1000, SPAN_MS_MIN);
    Torc__Wire__UserReport *uses = base_alloc(router->allocator, users->count * sizeof(*uses));
    Torc__Wire__UserReport **list =
        base_alloc(router->allocator, users->count * sizeof(Torc__Wire__UserReport *));
    size_t size = torc__wire__router_report__get_packed_size(report) + LISTS_SIZE_MAX, count = 0;
    users->reported_us = router->now_us;
    for (size_t i = 0; i < users->count; i++) {
        uses[count] = use_take(users->accounts[i], span_ms);
        list[count] = &uses[count];
        count += weight_of(&uses[count]) > 0;
    }
    qsort(list, count, sizeof(Torc__Wire__UserReport *), use_compare);
    for (report->users = list; report->n_users < count; report->n_users++) {
        size += TAG_SIZE + torc__wire__user_report__get_packed_size(list[report->n_users]);
        if (size > WIRE_ROUTER_REPORT_SIZE_MAX)
            break;
    }
    report->unlisted_users = (uint32_t)(count - report->n_users);
    size_t sent = router_courier_report(router->courier, report);
    base_free(router->allocator, list, users->count * sizeof(Torc__Wire__UserReport *));
    base_free(router->allocator, uses, users->count * sizeof(*uses));
    return sent;
}
