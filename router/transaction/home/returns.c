#include "router/transaction/home/returns.h"

#include "lib/base/deadline.h"
#include "router/transaction/home/homes.h"

enum {
    BUSY_FROM_COUNT = 4, /* An origin with fewer replies may send nothing for long. */
    WAIT_US_MAX = 20000,
};

/* An origin that has sent no handover for the keys of this rank since it got replies. */
struct awaited {
    uint64_t origin, rank;
    size_t reply_count;
    uint64_t until_us;
    struct router_link link;
};

static struct awaited *awaited_find(const struct router_transactions *all,
                                    const struct router_guests *guests)
{
    for (const struct router_link *link = all->returns.first; link != NULL; link = link->next) {
        struct awaited *awaited = link->item;
        if (awaited->origin == guests->origin && awaited->rank == guests->rank)
            return awaited;
    }
    return NULL;
}

static void awaited_free(const struct base_allocator *allocator, struct router_transactions *all,
                         struct awaited *awaited)
{
    router_list_remove(&all->returns, &awaited->link);
    base_free(allocator, awaited, sizeof(*awaited));
    all->changed = true;
}

void router_returns_free_all(const struct base_allocator *allocator,
                             struct router_transactions *all)
{
    while (all->returns.first != NULL)
        awaited_free(allocator, all, all->returns.first->item);
}

/* The guests have stayed for one or two batches. A longer wait than for one would cost more than it saves. */
void router_returns_await(struct router *router, const struct router_guests *guests)
{
    struct router_transactions *all = router_transactions_of(router);
    struct awaited *awaited = awaited_find(all, guests);
    if (awaited == NULL) {
        awaited = base_alloc(router->allocator, sizeof(*awaited));
        *awaited = (struct awaited){.origin = guests->origin, .rank = guests->rank};
        router_list_append(&all->returns, &awaited->link, awaited);
    }
    awaited->reply_count += guests->done_count;
    awaited->until_us =
        router->now_us + base_earlier((router->now_us - guests->came_us) / 2, WAIT_US_MAX);
    all->changed = true;
}

void router_returns_note(struct router *router, const struct router_guests *guests)
{
    struct router_transactions *all = router_transactions_of(router);
    struct awaited *awaited = awaited_find(all, guests);
    if (awaited != NULL)
        awaited_free(router->allocator, all, awaited);
}

bool router_returns_hold(const struct router *router, const struct router_transaction *transaction)
{
    const struct router_link *link = router_transactions_of(router)->returns.first;
    const struct router_home *home =
        link != NULL && transaction->takes_turns ? router_home_of(router, transaction) : NULL;
    for (; home != NULL && link != NULL; link = link->next) {
        const struct awaited *awaited = link->item;
        if (awaited->rank == home->rank && awaited->reply_count >= BUSY_FROM_COUNT)
            return true;
    }
    return false;
}

uint64_t router_returns_turn(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    uint64_t at_us = BASE_NEVER;
    for (const struct router_link *link = all->returns.first, *next; link != NULL; link = next) {
        struct awaited *awaited = link->item;
        next = link->next;
        if (router->now_us < awaited->until_us)
            at_us = base_earlier(at_us, awaited->until_us);
        else
            awaited_free(router->allocator, all, awaited);
    }
    return at_us;
}
