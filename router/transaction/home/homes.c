#include "router/transaction/home/homes.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"
#include "router/transaction/home/handover.h"

enum {
    HOMES_COUNT = 4096, /* Keys that share a place take it from each other. */
    REPEAT_US = ROUTER_HOME_US / 4,
    SLOW_US = ROUTER_HANDOVER_US / 4, /* So an origin can miss one notice of a slow home. */
};

struct router_homes {
    struct router_home by_hash[HOMES_COUNT];
    uint64_t own_until_us; /* This router's last announcement ends then. */
    uint64_t notice_at_us;
};

/* Most routers never hear of a hot key, and need no table. */
static struct router_homes *homes_make(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    if (all->homes == NULL)
        all->homes = base_alloc_zero(router->allocator, sizeof(*all->homes));
    return all->homes;
}

void router_homes_free(const struct base_allocator *allocator, struct router_homes *homes)
{
    base_free(allocator, homes, sizeof(*homes));
}

const struct router_home *router_home_of_key(const struct router *router, uint64_t key_hash)
{
    const struct router_homes *homes = router_transactions_of(router)->homes;
    if (homes == NULL)
        return NULL;
    const struct router_home *home = &homes->by_hash[key_hash % HOMES_COUNT];
    return home->key_hash == key_hash && router->now_us < home->until_us ? home : NULL;
}

const struct router_home *router_home_of(const struct router *router,
                                         const struct router_transaction *transaction)
{
    const struct router_home *best = NULL;
    for (size_t i = 0; i < transaction->claim_count; i++) {
        const struct router_home *home = router_home_of_key(router, transaction->claims[i].hash);
        if (home != NULL && (best == NULL || home->rank < best->rank ||
                             (home->rank == best->rank && home->announced_us > best->announced_us)))
            best = home;
    }
    return best;
}

static void home_note(struct router *router, struct router_home home)
{
    const struct router_home *known = router_home_of_key(router, home.key_hash);
    home.announced_us = router->now_us;
    home.until_us = router->now_us + ROUTER_HOME_US;
    if (known == NULL || home.rank <= known->rank)
        homes_make(router)->by_hash[home.key_hash % HOMES_COUNT] = home;
}

/* No announcement outlasts a timeout, or a slow home would keep keys that need none any more. */
static void homes_end_at(struct router *router, uint64_t home, uint64_t until_us)
{
    struct router_homes *homes = router_transactions_of(router)->homes;
    uint64_t life_us = ROUTER_HOME_US + (router_deadline_us(router) - router->now_us);
    for (size_t i = 0; homes != NULL && i < HOMES_COUNT; i++) {
        struct router_home *at = &homes->by_hash[i];
        if (at->router == home && router->now_us < at->until_us)
            at->until_us = base_earlier(until_us, at->announced_us + life_us);
    }
}

/* ---- Announcing ---- */

/* Keys that are only read stay out. One key with settings would otherwise bring all queues to one router. */
static void announce(const struct router_batch *batch, const struct router_transaction *transaction,
                     uint64_t rank)
{
    struct router *router = batch->router;
    struct base_builder words = base_builder_empty(router->allocator);
    uint8_t word[sizeof(uint64_t)];
    for (size_t i = 0; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        uint64_t hash = row->written ? base_hash(row->key) : 0;
        if (!row->written || !router_transaction_has_claimed(transaction, hash))
            continue;
        home_note(router,
                  (struct router_home){.key_hash = hash, .router = router->first_id, .rank = rank});
        base_put_le64(word, hash);
        router_remote_word_append(&words, base_bytes_of(word, sizeof(word)));
    }
    if (words.size > 0) {
        homes_make(router)->own_until_us = router->now_us + ROUTER_HOME_US;
        router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_HOME,
                                                          .to = ROUTER_REMOTE_ALL,
                                                          .value = rank,
                                                          .words = base_builder_bytes(&words)});
    }
    base_builder_fini(&words);
}

static uint64_t origin_of(const struct router_transaction *transaction)
{
    return transaction->guests != NULL ? transaction->guests->origin : 0;
}

static bool joins_routers(const struct router_batch *batch)
{
    const struct router_transaction *at = batch->first;
    while (at != NULL && origin_of(at) == origin_of(batch->first))
        at = at->next_in_batch;
    return at != NULL;
}

/* Plain writes need no home for their own sake, so they must not keep one. */
static bool needs_home(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->guests != NULL ? transaction->guests->computes
                                       : (transaction->traits & ROUTER_COMPUTES) != 0 &&
                                             router_handover_admits(router, transaction);
}

static bool is_slow(const struct router_batch *batch)
{
    return batch != NULL && batch->router->now_us >= batch->began_us + SLOW_US;
}

void router_homes_announce(const struct router_batch *batch)
{
    struct router *router = batch->router;
    bool is_shared = joins_routers(batch);
    /* A slow transaction may have no time for another conflict. */
    uint32_t hot_from = is_slow(batch) ? 1 : ROUTER_RESERVE_FROM_CONFLICTS;
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (!is_shared && at->conflicts < hot_from)
            continue;
        const struct router_home *home = router_home_of(router, at);
        bool is_due = home == NULL ? at->conflicts >= hot_from
                                   : home->router == router->first_id &&
                                         router->now_us >= home->announced_us + REPEAT_US;
        if (is_due && router_handovers_are_possible(router) && needs_home(router, at))
            announce(batch, at,
                     home != NULL ? home->rank : base_prng_next(&router->command_state->prng));
    }
}

/* ---- A slow home ---- */

/* A script may use any key, so its claims do not name all its shards. */
static bool misses_leader(const struct router_batch *batch)
{
    const struct router_courier *courier = batch->router->courier;
    for (size_t i = 0; i < batch->space.count; i++) {
        if (router_courier_misses_leader(
                courier, router_courier_key_group(courier, batch->space.rows[i]->key)))
            return true;
    }
    return false;
}

static bool is_at_home(const struct router *router, const struct router_transaction *transaction)
{
    const struct router_home *home = router_home_of(router, transaction);
    return transaction->guests != NULL || (home != NULL && home->router == router->first_id);
}

/* A slow batch outlasts an announcement and the patience of its origins. Their recalls would make it fail, and their own
 * runs would conflict with the next one. But a home that misses a leader stays silent, since an origin may reach it. */
static void notice_send(struct router *router, struct router_homes *homes)
{
    const struct router_batch *slow = NULL;
    for (const struct router_transaction *at = router_transactions_of(router)->first; at != NULL;
         at = at->next) {
        if (at->batch == slow || !is_slow(at->batch) || !is_at_home(router, at))
            continue;
        slow = at->batch;
        if (router_transaction_lacks_leader(router, at) || misses_leader(slow))
            return;
    }
    const struct router_link *at = router_transactions_of(router)->guests.first;
    struct base_builder words = base_builder_empty(router->allocator);
    for (uint8_t word[sizeof(uint64_t)]; at != NULL; at = at->next) {
        const struct router_guests *guests = at->item;
        uint32_t group = router_courier_key_group(router->courier,
                                                  base_bytes_of(guests->key, sizeof(guests->key)));
        base_put_le64(word, guests->origin + guests->number);
        if (router->now_us >= guests->came_us + SLOW_US &&
            !router_courier_misses_leader(router->courier, group))
            router_remote_word_append(&words, base_bytes_of(word, sizeof(word)));
    }
    if (words.size > 0 || slow != NULL) {
        homes->own_until_us = router->now_us + ROUTER_HOME_US;
        homes_end_at(router, router->first_id, homes->own_until_us);
        router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_HOME_WORKS,
                                                          .to = ROUTER_REMOTE_ALL,
                                                          .words = base_builder_bytes(&words)});
    }
    base_builder_fini(&words);
}

uint64_t router_homes_turn(struct router *router)
{
    const struct router_transactions *all = router_transactions_of(router);
    struct router_homes *homes = all->homes;
    if (homes == NULL || (router->now_us >= homes->own_until_us && all->guests.first == NULL))
        return BASE_NEVER;
    if (router->is_leaving) {
        if (homes->own_until_us != 0)
            router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_HOME_STOPS,
                                                              .to = ROUTER_REMOTE_ALL});
        homes->own_until_us = 0;
        return BASE_NEVER;
    }
    if (router->now_us >= homes->notice_at_us) {
        homes->notice_at_us = router->now_us + SLOW_US;
        notice_send(router, homes);
    }
    return homes->notice_at_us;
}

/* ---- Hearing ---- */

void router_homes_forget(struct router *router, uint64_t home)
{
    homes_end_at(router, home, 0);
}

void router_homes_take(struct router *router, const struct router_remote *message)
{
    if (message->type != ROUTER_REMOTE_HOME) {
        bool works = message->type == ROUTER_REMOTE_HOME_WORKS;
        homes_end_at(router, message->router, works ? router->now_us + ROUTER_HOME_US : 0);
        return;
    }
    struct base_bytes rest = message->words, word;
    while (router_remote_word_next(&rest, &word) && word.size == sizeof(uint64_t))
        home_note(router, (struct router_home){.key_hash = base_get_le64(word.data),
                                               .router = message->router,
                                               .rank = message->value});
}
