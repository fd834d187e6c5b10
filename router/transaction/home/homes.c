#include "router/transaction/home/homes.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "router/transaction/home/handover.h"

enum {
    HOMES_COUNT = 4096, /* Keys that share a place take it from each other. */
    REPEAT_US = ROUTER_HOME_US / 4,
};

struct router_homes {
    struct router_home by_hash[HOMES_COUNT];
    bool has_announced;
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
                             (home->rank == best->rank && home->until_us > best->until_us)))
            best = home;
    }
    return best;
}

static void home_note(struct router *router, struct router_home home)
{
    const struct router_home *known = router_home_of_key(router, home.key_hash);
    home.until_us = router->now_us + ROUTER_HOME_US;
    if (known == NULL || home.rank <= known->rank)
        homes_make(router)->by_hash[home.key_hash % HOMES_COUNT] = home;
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
        homes_make(router)->has_announced = true;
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

void router_homes_announce(const struct router_batch *batch)
{
    struct router *router = batch->router;
    bool is_shared = joins_routers(batch);
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (!is_shared && at->conflicts < ROUTER_RESERVE_FROM_CONFLICTS)
            continue;
        const struct router_home *home = router_home_of(router, at);
        bool is_due = home == NULL
                          ? at->conflicts >= ROUTER_RESERVE_FROM_CONFLICTS
                          : home->router == router->first_id &&
                                router->now_us + ROUTER_HOME_US >= home->until_us + REPEAT_US;
        if (is_due && router_handovers_are_possible(router) && needs_home(router, at))
            announce(batch, at,
                     home != NULL ? home->rank : base_prng_next(&router->command_state->prng));
    }
}

void router_homes_turn(struct router *router)
{
    struct router_homes *homes = router_transactions_of(router)->homes;
    if (!router->is_leaving || homes == NULL || !homes->has_announced)
        return;
    homes->has_announced = false;
    router_remote_send(
        router, (struct router_remote){.type = ROUTER_REMOTE_HOME_STOPS, .to = ROUTER_REMOTE_ALL});
}

/* ---- Hearing ---- */

void router_homes_forget(struct router *router, uint64_t home)
{
    struct router_homes *homes = router_transactions_of(router)->homes;
    for (size_t i = 0; homes != NULL && i < HOMES_COUNT; i++) {
        if (homes->by_hash[i].router == home)
            homes->by_hash[i].until_us = 0;
    }
}

void router_homes_take(struct router *router, const struct router_remote *message)
{
    TORC_ASSERT(message->type == ROUTER_REMOTE_HOME);
    struct base_bytes rest = message->words, word;
    while (router_remote_word_next(&rest, &word) && word.size == sizeof(uint64_t))
        home_note(router, (struct router_home){.key_hash = base_get_le64(word.data),
                                               .router = message->router,
                                               .rank = message->value});
}
