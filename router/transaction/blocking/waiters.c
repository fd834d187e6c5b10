#include "router/transaction/blocking/waiters.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "lib/collection/words.h"
#include "ring/token.h"
#include "router/resp/reply.h"
#include "router/transaction/state/batch.h"
#include "router/transaction/blocking/pops.h"
#include "router/transaction/blocking/timers.h"

enum {
    RENEWAL_US = 1000000,
    LISTENS_MAX = 1024, /* Under way at once. */
    /* So many waiters of a line try at once, or so many for each that the last wave has served. If the
     * key has more elements, the next LISTEN wakes the next wave. */
    WAVE_MIN = 4,
    WAVE_MAX = 64,
    SLOW_TRY_US = 100000,
    SLOW_LISTEN_US = 500000,
    /* A pop gives way to a client that has waited twice as long, and this much longer still. A strict order would serve
     * one client in each round trip. And for so long, the pops from a busy queue need not ask who else waits. */
    LONG_WAIT_US = 1000 * WIRE_LONG_WAIT_MS,
    PAUSE_US = 5000,
    GIVE_WAY_SHARE = 8,   /* A new pop gives way for at most this part of request_timeout_ms. */
    IDLE_KEYS_MAX = 4096, /* With more keys than this, the router keeps none without a waiter. */
};

enum try { TRY_ON_ROUTER, TRY_LISTEN, TRY_ON_SHARD };

struct awaited;

/* The waiters of one key that have the same demand, the oldest first. What one try finds holds for them all. */
struct line {
    struct awaited *key;
    uint64_t demand;
    uint64_t version;     /* The key has nothing for them at this version, */
    uint64_t retry_at_us; /* until this time, when a pending entry has been idle for long enough. */
    size_t served_count;  /* Waiters that have ended by a try since the last wave. */
    struct interest *first, *last;
    struct line *previous, *next;
};

/* One key of a waiter. */
struct interest {
    struct router_waiter *waiter;
    struct line *line;
    size_t word;         /* Only for a pop: the position of the key's name, */
    uint64_t wake_count; /* and the key's count when the try has listened. */
    struct interest *previous, *next;
};

struct router_waiter {
    struct router_timer timer; /* First, so that it leads to the rest. Set only while parked. */
    struct router_transaction *transaction;
    struct collection_wait wait;
    bool is_parked;
    bool is_pop; /* It has its interests from the start, and chooses its tries. */
    enum try try;
    size_t source;     /* TRY_ON_SHARD: the interest whose key it pops from. */
    bool goes_on;      /* The last try has neither ended the command nor found all keys empty. */
    bool needs_router; /* The shard has met a case that it leaves to the router. */
    uint64_t pause_until_us; /* Not 0: it is parked because it gives way. */
    /* The last try got no answer, and so may all tries while one of its shards is down. Younger waiters
     * for its other keys must not starve. So it tries alone, and does not count in a wave. */
    bool has_failed;
    uint64_t began_us;
    /* However short its timeout is, a command gets an element that is there. So its first try has the time of any request. */
    uint32_t first_try_ms;
    struct interest **interests;
    size_t count, capacity;
};

/* A key for which clients wait. It is in the queue unless its LISTEN is under way. Without a waiter it stays until its
 * next LISTEN is due, since a worker usually comes back at once. */
struct awaited {
    struct router_call call; /* Only takes the outcome of the LISTEN. */
    struct base_bytes key;
    uint64_t token;
    struct line *first;
    bool is_heard; /* As far as the router knows, the leader will tell it of the next write. */
    uint64_t wake_count;
    enum base_type type; /* As last heard. After a wake it is a guess. */
    uint64_t heard_us,
        waited_us; /* At that time, the oldest client of any router had waited so long. */
    /* The leader holds that a client of this router has waited since then. BASE_NEVER: no other router will give way. */
    uint64_t told_us;
    uint64_t listen_at_us;
    uint64_t unanswered_since_us; /* No LISTEN since then has an answer. 0: the last one has. */
    struct awaited *previous, *next;
};

struct router_waiters {
    const struct base_allocator *allocator;
    size_t count;
    struct router_timers timers;
    struct base_hash_table lines;             /* By line_hash. */
    struct base_hash_table keys;              /* By token. */
    struct awaited *queue_first, *queue_last; /* In the order of listen_at_us. */
    size_t listen_count;
};

static struct router_waiters *waiters_of(const struct router *router)
{
    return router_transactions_of(router)->waiters;
}

static struct router_connection *connection_of(const struct router_waiter *waiter)
{
    return waiter->transaction->call->connection;
}

/* ---- Keys ---- */

static void queue_remove(struct router_waiters *all, struct awaited *key)
{
    *(key->previous != NULL ? &key->previous->next : &all->queue_first) = key->next;
    *(key->next != NULL ? &key->next->previous : &all->queue_last) = key->previous;
}

/* `at_us` is 0, or later than all others. */
static void queue_add(struct router_waiters *all, struct awaited *key, uint64_t at_us)
{
    key->listen_at_us = at_us;
    key->previous = at_us == 0 ? NULL : all->queue_last;
    key->next = at_us == 0 ? all->queue_first : NULL;
    *(key->previous != NULL ? &key->previous->next : &all->queue_first) = key;
    *(key->next != NULL ? &key->next->previous : &all->queue_last) = key;
}

static void key_free(struct router_waiters *all, struct awaited *key)
{
    TORC_ASSERT(key->first == NULL && key->call.pending == 0);
    bool is_removed = base_hash_table_remove(&all->keys, key->token, base_hash_pointer(key));
    TORC_ASSERT(is_removed);
    base_free(all->allocator, key, sizeof(*key) + key->key.size);
}

static void key_listen_soon(struct router_waiters *all, struct awaited *key)
{
    if (key->is_heard || key->call.pending > 0)
        return;
    queue_remove(all, key);
    queue_add(all, key, 0 /* at once */);
}

/* A router takes a leader that hangs for alive. But the LISTENs of its keys show that a try would hang too. */
static bool is_hindered(const struct router *router, const struct router_waiter *waiter)
{
    for (size_t i = 0; i < waiter->count && !waiter->has_failed; i++) {
        uint64_t since_us = waiter->interests[i]->line->key->unanswered_since_us;
        if (since_us != 0 && router->now_us - since_us >= SLOW_LISTEN_US)
            return true;
    }
    return waiter->has_failed;
}

static bool may_be_served(const struct router *router, const struct router_waiter *waiter)
{
    return !is_hindered(router, waiter) &&
           !router_transaction_lacks_leader(router, waiter->transaction);
}

/* ---- The choice of a try ---- */

/* Since the router has last heard of the key, the longest wait can have grown only by that time. */
static bool gives_way(const struct router *router, const struct router_waiter *waiter,
                      const struct awaited *key)
{
    uint64_t own_us = router->now_us - waiter->began_us;
    return key->waited_us + (router->now_us - key->heard_us) > 2 * own_us + LONG_WAIT_US &&
           (waiter->wait.has_waited ||
            own_us < waiter->first_try_ms * UINT64_C(1000) / GIVE_WAY_SHARE);
}

/* A pop behind empty keys of other shards locks all these keys. Several such pops are quicker as one batch on the
 * router. And if one of the shards hangs, the locks would hold up the users of the other keys. */
static bool would_contend(const struct router *router, const struct router_waiter *waiter)
{
    const struct line *line = waiter->interests[waiter->source]->line;
    if (line->first == line->last && may_be_served(router, waiter))
        return false;
    for (size_t i = 0; i < waiter->source; i++) {
        if (router_courier_key_group(router->courier, waiter->interests[i]->line->key->key) !=
            router_courier_key_group(router->courier, line->key->key))
            return true;
    }
    return false;
}

/* Returns true if the pop gives way. */
static bool try_choose(struct router *router, struct router_waiter *waiter)
{
    struct router_transaction *transaction = waiter->transaction;
    const struct awaited *key = NULL;
    if (!waiter->is_pop)
        return false;
    for (size_t i = 0; i < waiter->count && key == NULL; i++) {
        if (waiter->interests[i]->line->key->type != BASE_TYPE_NONE)
            key = waiter->interests[waiter->source = i]->line->key;
    }
    bool is_early = key != NULL && gives_way(router, waiter, key);
    if (is_early || (key == NULL && !waiter->needs_router))
        waiter->try = TRY_LISTEN;
    else if (waiter->needs_router || key->type != waiter->wait.demand ||
             would_contend(router, waiter) || !router_pop_fits_shard(router, transaction))
        waiter->try = TRY_ON_ROUTER;
    else
        waiter->try = TRY_ON_SHARD;
    waiter->needs_router &= is_early;
    /* With these traits, a batch that has further transactions runs on the router. */
    transaction->traits = ROUTER_WRITES | ROUTER_RETURNS_VALUES |
                          (waiter->try == TRY_ON_ROUTER ? ROUTER_COMPUTES : 0U);
    transaction->takes_turns = waiter->try == TRY_ON_ROUTER;
    for (size_t i = 0; i < transaction->claim_count && waiter->try == TRY_ON_SHARD; i++)
        transaction->takes_turns |=
            router_key_is_used(router_transactions_of(router), transaction->claims[i].hash);
    return is_early;
}

/* ---- Waking ---- */

static void waiter_resume(struct router *router, struct router_waiter *waiter)
{
    TORC_ASSERT(waiter->is_parked);
    waiter->is_parked = false;
    waiter->pause_until_us = 0;
    router_timers_set(&waiters_of(router)->timers, &waiter->timer, BASE_NEVER);
    router_transaction_resume(router, waiter->transaction);
}

static void waiter_wake(struct router *router, struct router_waiter *waiter)
{
    waiter_resume(router, waiter);
    waiter->transaction->is_slow = is_hindered(router, waiter);
    (void)try_choose(router, waiter);
}

static bool tries_for_long(const struct router *router, const struct router_waiter *waiter)
{
    return !waiter->is_parked &&
           router->now_us - waiter->transaction->call->started_us >= SLOW_TRY_US;
}

/* A try that hangs on another key must not hold up the younger waiters. Its place goes to two of them, so that
 * a few waves get past many such tries. Returns how many places are left behind this waiter. */
static size_t wave_take(const struct router *router, const struct router_waiter *waiter,
                        size_t left)
{
    if (!waiter->wait.has_waited || !may_be_served(router, waiter))
        return left;
    if (tries_for_long(router, waiter))
        return left + 1;
    /* The younger ones must not overtake a pop that only listens. Its end brings the next wave. */
    return waiter->try == TRY_LISTEN ? 0 : left - 1;
}

static void line_wake(struct router *router, struct line *line)
{
    size_t served = line->served_count;
    size_t left = served > 0 && line->first->waiter->wait.is_shared
                      ? waiters_of(router)->count
                      : base_earlier(WAVE_MIN * (served > 0 ? served : 1), WAVE_MAX);
    for (const struct interest *at = line->first; at != NULL && left > 0; at = at->next) {
        if (at->waiter->is_parked && at->waiter->pause_until_us == 0) {
            waiter_wake(router, at->waiter);
            line->served_count = 0;
        }
        left = wave_take(router, at->waiter, left);
    }
}

/* Wakes the lines that have seen another version. The last waiter to park or to end listens again. */
static void key_wake(struct router *router, struct awaited *key, uint64_t version)
{
    for (struct line *line = key->first; line != NULL; line = line->next) {
        if (line->version == version && version != ROUTER_VERSION_UNKNOWN &&
            line->retry_at_us > router->now_us)
            continue;
        key->is_heard = false;
        line_wake(router, line);
    }
}

/* Only a waiter that has tried has a timer for the time of its line. If that waiter has left, the next LISTEN
 * wakes the line. */
static void lines_retry(struct router *router, const struct router_waiter *waiter)
{
    for (size_t i = 0; i < waiter->count; i++) {
        struct line *line = waiter->interests[i]->line;
        if (line->retry_at_us > router->now_us)
            continue;
        line->retry_at_us = BASE_NEVER;
        line->version = ROUTER_VERSION_UNKNOWN;
        line->key->is_heard = false;
        line_wake(router, line);
    }
}

/* ---- Listening ---- */

/* Returns when the oldest pop began that would take an element of the key at once, or BASE_NEVER. Other routers must not
 * give way to any other. A line has the version 0 while it has found the key absent. */
static uint64_t oldest_us_of(const struct router *router, const struct awaited *key)
{
    uint64_t oldest_us = BASE_NEVER;
    for (const struct line *line = key->first; line != NULL; line = line->next) {
        const struct interest *at = line->version == 0 ? line->first : NULL;
        for (size_t i = 0; at != NULL && at->waiter->is_pop && i < WAVE_MAX; at = at->next, i++) {
            if (at->waiter->wait.has_waited && may_be_served(router, at->waiter) &&
                !tries_for_long(router, at->waiter)) {
                oldest_us = base_earlier(oldest_us, at->waiter->began_us);
                break;
            }
        }
    }
    return oldest_us;
}

/* `since_us`: the wait of a pop that listens for itself counts from then. */
static void listen_append(struct router *router, struct awaited *key, uint64_t since_us,
                          struct base_builder *ops)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct wire_op op = {.type = WIRE_OP_LISTEN, .b = key->first == NULL, .key = key->key};
    if (map != NULL && map->feature_level >= CLUSTER_LEVEL_SAFE)
        key->told_us = base_earlier(oldest_us_of(router, key), since_us);
    if (key->told_us != BASE_NEVER)
        op.a = base_earlier(1 + (router->now_us - key->told_us) / 1000, UINT32_MAX);
    router_ops_append(ops, &op);
}

/* The key has something. From now on the leader keeps the waits as they are, and a short one holds up nobody. */
static void key_offer(const struct router *router, struct awaited *key, enum base_type type,
                      uint64_t waited_ms)
{
    key->type = type;
    key->heard_us = router->now_us;
    key->waited_us = waited_ms * 1000;
    if (key->told_us != BASE_NEVER && router->now_us - key->told_us < LONG_WAIT_US)
        key->told_us = BASE_NEVER;
}

static void key_hear(struct router *router, struct awaited *key, const struct wire_result *result)
{
    bool exists = result->kind == WIRE_RESULT_STAT;
    key->type = BASE_TYPE_NONE;
    if (exists)
        key_offer(router, key, base_summary_type(base_get_le64(result->bytes.data)),
                  wire_waited_ms(result->number));
    key_wake(router, key, exists ? result->version : 0);
}

static void listen_done(struct router *router, struct router_call *call, uint32_t,
                        const struct router_outcome *outcome)
{
    struct router_waiters *all = waiters_of(router);
    struct awaited *key = call->work;
    struct wire_result result;
    bool was_woken = !key->is_heard;
    all->listen_count--;
    if (key->first == NULL && key->told_us == BASE_NEVER) {
        key_free(all, key);
        return;
    }
    if (outcome->type == ROUTER_ANSWERED)
        key->unanswered_since_us = 0;
    queue_add(all, key, was_woken ? 0 : router->now_us + RENEWAL_US);
    if (outcome->type == ROUTER_ANSWERED &&
        wire_result_next(outcome->answer, &(size_t){0}, &result) &&
        !TORC_MUTANT(LISTEN_IGNORES_VERSION))
        key_hear(router, key, &result);
    /* After a switch no element will come here. The next try tells the client, which can then move. */
    if (outcome->type == ROUTER_REFUSED && outcome->status == TORC_LOADING &&
        router_map_standby_text(router_courier_map(router->courier)) != NULL)
        key_wake(router, key, ROUTER_VERSION_UNKNOWN);
}

static void key_listen(struct router *router, struct awaited *key)
{
    struct base_builder ops = base_builder_empty(router->allocator);
    TORC_ASSERT(key->call.pending == 0);
    queue_remove(waiters_of(router), key);
    if (key->first == NULL && key->told_us == BASE_NEVER) {
        key_free(waiters_of(router), key);
        return;
    }
    listen_append(router, key, BASE_NEVER, &ops);
    waiters_of(router)->listen_count++;
    key->call.pending = 1;
    key->is_heard = key->first != NULL;
    if (key->unanswered_since_us == 0)
        key->unanswered_since_us = router->now_us;
    router_courier_add_request(
        router->courier, &(struct router_courier_request){.ops = base_builder_bytes(&ops),
                                                          .op_count = 1,
                                                          .deadline_us = router_deadline_us(router),
                                                          .call = &key->call});
    base_builder_fini(&ops);
}

static struct awaited *key_of(struct router *router, struct base_bytes name)
{
    static const struct router_call_type type = {.done = listen_done};
    struct router_waiters *all = waiters_of(router);
    const struct router_map *map = router_courier_map(router->courier);
    uint64_t token = ring_token(name, map != NULL ? map->ring->vnode_bits : 0);
    struct base_hash_search search = base_hash_table_search(&all->keys, token);
    while (base_hash_search_next(&search)) {
        struct awaited *key = search.item.pointer;
        if (base_bytes_equal(key->key, name))
            return key;
    }
    struct awaited *key = base_alloc(all->allocator, sizeof(*key) + name.size);
    *key = (struct awaited){.call = {.type = &type, .work = key},
                            .key = base_bytes_of(memcpy(key + 1, name.data, name.size), name.size),
                            .token = token,
                            .type = BASE_TYPE_NONE,
                            .told_us = BASE_NEVER};
    base_hash_table_add(&all->keys, token, base_hash_pointer(key));
    queue_add(all, key, router->now_us + RENEWAL_US);
    return key;
}

bool router_waiters_may_want(const struct router *router, uint64_t token)
{
    struct base_hash_search search = base_hash_table_search(&waiters_of(router)->keys, token);
    while (base_hash_search_next(&search)) {
        if (((const struct awaited *)search.item.pointer)->first != NULL)
            return true;
    }
    return false;
}

/* The write has probably brought what the pops wait for, unless they have found another type there. A key without a
 * waiter keeps what was heard of it, since the write may be the router's own pop. */
void router_waiters_wake(struct router *router, uint64_t token, uint64_t waited_ms)
{
    struct base_hash_search search = base_hash_table_search(&waiters_of(router)->keys, token);
    while (base_hash_search_next(&search)) {
        struct awaited *key = search.item.pointer;
        bool guesses =
            key->type == BASE_TYPE_NONE && key->first != NULL && key->first->first->waiter->is_pop;
        key->is_heard = false;
        key->wake_count++;
        key_offer(router, key, guesses ? (enum base_type)key->first->demand : key->type, waited_ms);
        key_wake(router, key, ROUTER_VERSION_UNKNOWN);
        if (key->told_us <
            oldest_us_of(router, key)) /* Others give way to a client that has gone. */
            key_listen_soon(waiters_of(router), key);
    }
}

/* ---- Lines ---- */

static uint64_t line_hash(const struct awaited *key, uint64_t demand)
{
    return key->token ^ demand;
}

static struct line *line_of(struct router_waiters *all, struct awaited *key, uint64_t demand)
{
    struct base_hash_search search = base_hash_table_search(&all->lines, line_hash(key, demand));
    while (base_hash_search_next(&search)) {
        struct line *line = search.item.pointer;
        if (line->key == key && line->demand == demand)
            return line;
    }
    struct line *line = base_alloc(all->allocator, sizeof(*line));
    *line =
        (struct line){.key = key, .demand = demand, .retry_at_us = BASE_NEVER, .next = key->first};
    if (key->first != NULL)
        key->first->previous = line;
    base_hash_table_add(&all->lines, line_hash(key, demand), base_hash_pointer(line));
    return key->first = line;
}

static void line_free(struct router_waiters *all, struct line *line)
{
    struct awaited *key = line->key;
    bool is_removed =
        base_hash_table_remove(&all->lines, line_hash(key, line->demand), base_hash_pointer(line));
    TORC_ASSERT(is_removed);
    *(line->previous != NULL ? &line->previous->next : &key->first) = line->next;
    if (line->next != NULL)
        line->next->previous = line->previous;
    base_free(all->allocator, line, sizeof(*line));
}

static struct interest *interest_new(struct router *router, struct router_waiter *waiter,
                                     struct line *line)
{
    struct interest *interest = base_alloc(router->allocator, sizeof(*interest));
    *interest = (struct interest){.waiter = waiter, .line = line, .previous = line->last};
    *(line->last != NULL ? &line->last->next : &line->first) = interest;
    return line->last = interest;
}

/* Does nothing for a key that the command has named before. */
static void interest_add(struct router *router, struct router_waiter *waiter, struct base_bytes key,
                         size_t word)
{
    struct line *line = line_of(waiters_of(router), key_of(router, key), waiter->wait.demand);
    if (waiter->is_pop && line->last != NULL && line->last->waiter == waiter)
        return;
    waiter->interests = base_array_reserve(router->allocator, waiter->interests, &waiter->capacity,
                                           waiter->count + 1, sizeof(struct interest *));
    waiter->interests[waiter->count] = interest_new(router, waiter, line);
    waiter->interests[waiter->count++]->word = word;
}

static void interest_free(struct router_waiters *all, struct interest *interest)
{
    struct line *line = interest->line;
    struct awaited *key = line->key;
    bool has_waited = interest->waiter->wait.has_waited;
    bool was_told = key->told_us != BASE_NEVER && interest->waiter->began_us <= key->told_us;
    *(interest->previous != NULL ? &interest->previous->next : &line->first) = interest->next;
    *(interest->next != NULL ? &interest->next->previous : &line->last) = interest->previous;
    line->served_count += has_waited && !interest->waiter->wait.blocks;
    base_free(all->allocator, interest, sizeof(*interest));
    if (line->first == NULL)
        line_free(all, line);
    if (has_waited) /* The consumers are ahead, so the key is probably empty again. */
        key->type = BASE_TYPE_NONE;
    if ((has_waited && key->first != NULL) || was_told)
        key_listen_soon(all, key);
    if (key->first == NULL && key->call.pending == 0 && all->keys.count > IDLE_KEYS_MAX) {
        queue_remove(all, key);
        key_free(all, key);
    }
}

/* ---- Life ---- */

struct router_waiters *router_waiters_new(const struct base_allocator *allocator)
{
    struct router_waiters *all = base_alloc(allocator, sizeof(*all));
    *all = (struct router_waiters){.allocator = allocator,
                                   .timers.allocator = allocator,
                                   .lines = base_hash_table_empty(allocator),
                                   .keys = base_hash_table_empty(allocator)};
    return all;
}

void router_waiters_free(struct router_waiters *all)
{
    union base_hash_item item;
    TORC_ASSERT(all->count == 0);
    for (size_t at = 0; base_hash_table_next(&all->keys, &at, &item);) {
        struct awaited *key = item.pointer;
        base_free(all->allocator, key, sizeof(*key) + key->key.size);
    }
    base_hash_table_fini(&all->keys);
    base_hash_table_fini(&all->lines);
    router_timers_fini(&all->timers);
    base_free(all->allocator, all, sizeof(*all));
}

void router_waiter_begin(struct router *router, struct router_transaction *transaction)
{
    struct router_waiters *all = waiters_of(router);
    struct router_waiter *waiter = base_alloc(all->allocator, sizeof(*waiter));
    TORC_ASSERT(transaction->waiter == NULL && !transaction->is_exec);
    *waiter = (struct router_waiter){.transaction = transaction,
                                     .wait.ids = base_builder_empty(all->allocator),
                                     .began_us = router->now_us,
                                     .first_try_ms = router->config.courier.request_timeout_ms};
    all->count++;
    transaction->waiter = waiter;
    router_blocking_set(router, connection_of(waiter), ROUTER_TRIES);
    router_call_run_alone(transaction->call);
    const struct router_statement *statement = &transaction->statements.list[0];
    struct router_key_words keys = router_pop_read(router, statement, &waiter->wait);
    waiter->is_pop = keys.count > 0;
    for (size_t i = 0; i < keys.count; i++) {
        size_t word = router_key_word(keys, i);
        interest_add(router, waiter,
                     router_key_in(router, statement->database, statement->args[word]), word);
    }
    (void)try_choose(router, waiter);
}

void router_waiter_end(struct router *router, struct router_transaction *transaction)
{
    struct router_waiters *all = waiters_of(router);
    struct router_waiter *waiter = transaction->waiter;
    if (waiter == NULL)
        return;
    if (waiter->is_parked)
        waiter_resume(router, waiter);
    for (size_t i = 0; i < waiter->count; i++)
        interest_free(all, waiter->interests[i]);
    all->count--;
    connection_of(waiter)->finds_until_us =
        waiter->wait.has_waited ? 0 : router->now_us + LONG_WAIT_US;
    router_blocking_set(router, connection_of(waiter), ROUTER_UNBLOCKED);
    base_array_free(all->allocator, waiter->interests, &waiter->capacity,
                    sizeof(struct interest *));
    base_builder_fini(&waiter->wait.ids);
    base_free(all->allocator, waiter, sizeof(*waiter));
    transaction->waiter = NULL;
}

/* ---- Tries ---- */

static bool is_released(const struct router_waiter *waiter)
{
    const struct router_connection *connection = connection_of(waiter);
    return connection->blocking > ROUTER_BLOCKED || router_has_left(connection);
}

static uint64_t timeout_ms_of(const struct router_waiter *waiter)
{
    uint64_t ms = waiter->wait.timeout_ms;
    return ms == 0 || waiter->wait.has_waited || ms > waiter->first_try_ms ? ms
                                                                           : waiter->first_try_ms;
}

static uint64_t until_us_of(const struct router_waiter *waiter)
{
    uint64_t ms = timeout_ms_of(waiter);
    return ms != 0 && ms < (BASE_NEVER - waiter->began_us) / 1000 ? waiter->began_us + ms * 1000
                                                                  : BASE_NEVER;
}

bool router_waiter_is_over(const struct router *router, const struct router_waiter *waiter)
{
    return until_us_of(waiter) <= router->now_us ||
           (waiter->wait.has_waited && is_released(waiter));
}

/* A client that has left must not have its later commands run as if this one had timed out. */
static void reply_write(const struct router_waiter *waiter, struct base_builder *out)
{
    struct router_connection *connection = connection_of(waiter);
    if (router_has_left(connection)) {
        waiter->transaction->call->drops_reply = true;
        if (connection->state == ROUTER_CONNECTION_OPEN)
            connection->state = ROUTER_CONNECTION_CLOSING;
    }
    if (connection->blocking == ROUTER_RELEASED_WITH_ERROR)
        router_reply_error(out, "UNBLOCKED client unblocked via CLIENT UNBLOCK");
    else
        router_reply_null_array(out, waiter->transaction->call->protocol);
}

/* The transaction must be in no batch. */
static void wait_end(struct router *router, struct router_transaction *transaction)
{
    transaction->reply.size = 0;
    reply_write(transaction->waiter, &transaction->reply);
    router_waiter_end(router, transaction);
    router_transaction_succeed(router, transaction);
}

/* Null would say that the keys had nothing, which no try has seen. So a first try ends with an error. But
 * receipts are for job queues, some of whose workers exit at an error. */
bool router_waiter_gives_up(struct router *router, struct router_transaction *transaction,
                            struct router_outcome *failure)
{
    const struct router_waiter *waiter = transaction->waiter;
    if (waiter->wait.has_waited ||
        (transaction->receipt != NULL && !router_has_left(connection_of(waiter)))) {
        wait_end(router, transaction);
        return true;
    }
    if (!router_call_is_abandoned(router, transaction->call))
        *failure = (struct router_outcome){
            .type = ROUTER_NOTHING_DONE,
            .reason = "the command's timeout has passed, since its keys could not be used",
            .timeout_ms = (uint32_t)timeout_ms_of(waiter)};
    return false;
}

bool router_waiter_skips(struct router_waiter *waiter, struct base_builder *out)
{
    waiter->wait.blocks = false;
    if (!waiter->wait.has_waited ||
        !router_waiter_is_over(waiter->transaction->batch->router, waiter))
        return false;
    reply_write(waiter, out);
    return true;
}

struct collection_wait *router_waiter_wait(struct router_waiter *waiter)
{
    return &waiter->wait;
}

void router_waiter_saw(struct router_waiter *waiter, size_t index, struct base_bytes key,
                       uint64_t version)
{
    struct router *router = waiter->transaction->batch->router;
    TORC_ASSERT(index <= waiter->count);
    if (index == waiter->count) {
        interest_add(router, waiter, key, 0 /* word */);
    } else if (waiter->interests[index]->line->demand != waiter->wait.demand) {
        /* The first try has run again, and `$` stands for another id now. */
        struct interest *old = waiter->interests[index];
        waiter->interests[index] = interest_new(
            router, waiter, line_of(waiters_of(router), old->line->key, waiter->wait.demand));
        interest_free(waiters_of(router), old);
    }
    if (version == 0)
        waiter->interests[index]->line->key->type = BASE_TYPE_NONE;
    waiter->interests[index]->line->version = version;
    waiter->interests[index]->line->retry_at_us =
        waiter->wait.retry_ms != 0 ? router->now_us + 1000 * waiter->wait.retry_ms : BASE_NEVER;
}

size_t router_waiter_append(struct router_waiter *waiter, struct base_builder *ops)
{
    struct router_transaction *transaction = waiter->transaction;
    struct router *router = transaction->batch->router;
    TORC_ASSERT(transaction->batch->count == 1 && waiter->try != TRY_ON_ROUTER);
    waiter->wait.blocks = false;
    if (waiter->try == TRY_LISTEN) {
        for (size_t i = 0; i < waiter->count; i++) {
            struct awaited *key = waiter->interests[i]->line->key;
            waiter->interests[i]->wake_count = key->wake_count;
            listen_append(router, key, router->now_us, ops);
        }
        return waiter->count;
    }
    for (size_t i = 0; i < waiter->source; i++)
        router_ops_append(ops, &(struct wire_op){.type = WIRE_OP_CHECK,
                                                 .condition = WIRE_IF_ABSENT,
                                                 .key = waiter->interests[i]->line->key->key});
    transaction->has_taken = true; /* The request may take an element, for withdrawal.h. */
    return waiter->source + router_pop_append(router, &transaction->statements.list[0],
                                              waiter->interests[waiter->source]->line->key->key,
                                              ops);
}

/* The results are of one instant. Returns true if all keys were absent then. */
static bool listens_take(struct router *router, struct router_waiter *waiter,
                         const struct wire_answer *answer)
{
    struct wire_result result;
    bool are_absent = true;
    for (size_t i = 0, cursor = 0; i < waiter->count && wire_result_next(answer, &cursor, &result);
         i++) {
        struct line *line = waiter->interests[i]->line;
        bool is_absent = result.kind == WIRE_RESULT_NIL;
        are_absent &= is_absent;
        waiter->needs_router |= !is_absent && result.kind != WIRE_RESULT_STAT;
        if (is_absent)
            line->version = 0;
        line->key->is_heard = line->key->wake_count == waiter->interests[i]->wake_count ||
                              TORC_MUTANT(LISTEN_IGNORES_VERSION);
        key_hear(router, line->key, &result);
    }
    return are_absent;
}

/* Returns true if the waiter may park. A new one must first have found all its keys empty. */
static bool pop_take(struct router *router, struct router_waiter *waiter,
                     const struct wire_answer *answer)
{
    struct router_transaction *transaction = waiter->transaction;
    const struct router_statement *statement = &transaction->statements.list[0];
    const struct interest *source = waiter->interests[waiter->source];
    struct wire_result result = {.kind = WIRE_RESULT_NIL}; /* A CHECK may have failed. */
    for (size_t i = 0, cursor = 0; i <= waiter->source; i++)
        (void)wire_result_next(answer, &cursor, &result);
    enum router_popped_kind popped = router_pop_reply(
        router, statement, statement->args[source->word], &result, &transaction->reply);
    waiter->goes_on = popped != ROUTER_POPPED_ELEMENT;
    waiter->needs_router = popped == ROUTER_POP_NEEDS_ROUTER;
    if (popped != ROUTER_POPPED_NOTHING)
        return false;
    source->line->version = 0;
    source->line->key->type = BASE_TYPE_NONE;
    return waiter->wait.has_waited || waiter->count == 1;
}

void router_waiter_answered(struct router_waiter *waiter, const struct wire_answer *answer)
{
    struct router *router = waiter->transaction->batch->router;
    waiter->goes_on = true;
    waiter->wait.blocks = waiter->try == TRY_LISTEN ? listens_take(router, waiter, answer)
                                                    : pop_take(router, waiter, answer);
    waiter->goes_on &= !waiter->wait.blocks;
}

/* The end of the wait or of a pause, or the next time of one of the waiter's lines. */
static void timer_set(struct router *router, struct router_waiter *waiter)
{
    uint64_t at_us = !waiter->wait.has_waited                    ? BASE_NEVER
                     : is_released(waiter) || router->is_leaving ? 0
                                                                 : until_us_of(waiter);
    if (waiter->pause_until_us != 0)
        at_us = base_earlier(at_us, waiter->pause_until_us);
    for (size_t i = 0; i < waiter->count; i++)
        at_us = base_earlier(at_us, waiter->interests[i]->line->retry_at_us);
    router_timers_set(&waiters_of(router)->timers, &waiter->timer, at_us);
}

/* Whether the failure has cost no element. */
static bool is_harmless(const struct router_transaction *transaction,
                        const struct router_outcome *failure)
{
    return failure->type == ROUTER_NOTHING_DONE ||
           (failure->type == ROUTER_UNKNOWN && transaction->receipt != NULL);
}

/* The command may not have run, so this reads the timeout itself. */
bool router_waiter_times_out(struct router *router, struct router_transaction *transaction,
                             const struct router_outcome *failure)
{
    const struct router_statement *pop = &transaction->statements.list[0];
    const struct router_waiter *waiter = transaction->waiter;
    size_t word = pop->command->keys_of != NULL ? 1 : pop->arg_count - 1;
    double seconds;
    if (!is_harmless(transaction, failure) || router_has_left(connection_of(waiter)) ||
        !collection_score_parse(pop->args[word], true /* is_strict */, &seconds) || seconds <= 0 ||
        seconds * 1000000 > (double)(router->now_us - waiter->began_us))
        return false;
    wait_end(router, transaction);
    return true;
}

static void waiter_park(struct router *router, struct router_waiter *waiter)
{
    waiter->is_parked = true;
    router_transaction_park(router, waiter->transaction);
    timer_set(router, waiter);
}

bool router_waiter_parks(struct router *router, struct router_transaction *transaction,
                         const struct router_outcome *failure)
{
    struct router_waiters *all = waiters_of(router);
    struct router_waiter *waiter = transaction->waiter;
    if (waiter == NULL)
        return false;
    TORC_ASSERT(!waiter->is_parked);
    if (waiter->goes_on) {
        waiter->goes_on = false;
        bool has_listened = waiter->try == TRY_LISTEN;
        if (try_choose(router, waiter) && has_listened) {
            waiter->pause_until_us = router->now_us + PAUSE_US;
            waiter_park(router, waiter);
        }
        return true;
    }
    /* A client that waits anyway also waits for a shard that has no leader. */
    if (failure == NULL ? !waiter->wait.blocks
                        : !is_harmless(transaction, failure) || !waiter->wait.has_waited)
        return false;
    if (!waiter->wait.has_waited)
        router_blocking_set(router, connection_of(waiter), ROUTER_BLOCKED);
    waiter->wait.has_waited = true;
    waiter->has_failed = failure != NULL;
    waiter_park(router, waiter);
    for (size_t i = 0; i < waiter->count; i++) {
        struct line *line = waiter->interests[i]->line;
        if (failure != NULL)
            line->version = ROUTER_VERSION_UNKNOWN;
        /* The leader must learn that a pop waits. */
        if (waiter->is_pop && waiter->try != TRY_LISTEN && line->version == 0 &&
            line->key->told_us == BASE_NEVER)
            line->key->is_heard = false;
        key_listen_soon(all, line->key);
    }
    return true;
}

/* ---- The turn ---- */

/* A try that is under way may still bring an element. If it does not, router_waiter_parks sets the timer. */
void router_waiter_release(struct router *router, const struct router_call *call)
{
    struct router_waiter *waiter = ((struct router_transaction *)call->work)->waiter;
    if (waiter->is_parked && waiter->wait.has_waited)
        router_timers_set(&waiters_of(router)->timers, &waiter->timer, 0 /* at once */);
}

static void timer_fire(struct router *router, struct router_waiter *waiter)
{
    if (waiter->wait.has_waited &&
        (waiter->timer.at_us == 0 || until_us_of(waiter) <= router->now_us)) {
        wait_end(router, waiter->transaction);
        return;
    }
    if (waiter->pause_until_us != 0)
        waiter_wake(router, waiter);
    lines_retry(router, waiter);
    if (waiter->is_parked)
        timer_set(router, waiter);
}

void router_waiters_turn(struct router *router)
{
    struct router_waiters *all = waiters_of(router);
    for (struct router_timer *timer;
         (timer = router_timers_first(&all->timers)) != NULL && timer->at_us <= router->now_us;)
        timer_fire(router, (struct router_waiter *)timer);
    while (all->queue_first != NULL && all->listen_count < LISTENS_MAX &&
           all->queue_first->listen_at_us <= router->now_us)
        key_listen(router, all->queue_first);
}

uint64_t router_waiters_wake_at_us(const struct router *router)
{
    const struct router_waiters *all = waiters_of(router);
    const struct router_timer *timer = router_timers_first(&all->timers);
    uint64_t at_us = timer != NULL ? timer->at_us : BASE_NEVER;
    if (all->queue_first != NULL && all->listen_count < LISTENS_MAX)
        at_us = base_earlier(at_us, all->queue_first->listen_at_us);
    return at_us > router->now_us ? at_us : router->now_us;
}

/* ---- Invariants ---- */

bool router_waiter_is_parked(const struct router_waiter *waiter)
{
    return waiter->is_parked;
}

void router_waiter_check(const struct router *router, const struct router_transaction *transaction)
{
    const struct router_waiter *waiter = transaction->waiter;
    const struct router_timers *timers = &waiters_of(router)->timers;
    size_t place = waiter->timer.place;
    TORC_ASSERT(waiter->transaction == transaction && !transaction->is_exec);
    TORC_ASSERT(transaction->call == connection_of(waiter)->first_call && transaction->call->alone);
    TORC_ASSERT(waiter->wait.has_waited == (connection_of(waiter)->blocking >= ROUTER_BLOCKED));
    TORC_ASSERT(waiter->wait.has_waited || waiter->is_parked == (waiter->pause_until_us != 0));
    TORC_ASSERT(waiter->pause_until_us == 0 || place != 0);
    TORC_ASSERT(place == 0 || (waiter->is_parked && place <= timers->count &&
                               timers->heap[place - 1] == &waiter->timer));
    /* The timer ends a wait in time. */
    TORC_ASSERT(!waiter->is_parked || !waiter->wait.has_waited ||
                (place != 0 ? waiter->timer.at_us : BASE_NEVER) <= until_us_of(waiter));
    for (size_t i = 0; i < waiter->count; i++) {
        const struct interest *interest = waiter->interests[i];
        TORC_ASSERT(interest->waiter == waiter);
        TORC_ASSERT(interest == (interest->previous != NULL ? interest->previous->next
                                                            : interest->line->first));
    }
}

/* Returns the number of the key's lines. */
static size_t lines_check(const struct awaited *key)
{
    size_t count = 0;
    for (const struct line *line = key->first; line != NULL; line = line->next, count++) {
        TORC_ASSERT(line->key == key && line->first != NULL);
        TORC_ASSERT(line == (line->previous != NULL ? line->previous->next : key->first));
        for (const struct interest *at = line->first; at != NULL; at = at->next) {
            TORC_ASSERT(at->line == line && at->waiter->transaction->waiter == at->waiter);
            TORC_ASSERT((at->next == NULL) == (at == line->last));
        }
    }
    return count;
}

void router_waiters_check(const struct router *router, size_t count)
{
    const struct router_waiters *all = waiters_of(router);
    const struct awaited *previous = NULL;
    size_t line_count = 0, listen_count = 0, queued_count = 0;
    union base_hash_item item;
    TORC_ASSERT(all->count == count && all->timers.count <= count);
    router_timers_check(&all->timers);
    for (size_t at = 0; base_hash_table_next(&all->keys, &at, &item);) {
        const struct awaited *key = item.pointer;
        TORC_ASSERT(key->call.pending <= 1);
        listen_count += key->call.pending;
        line_count += lines_check(key);
    }
    for (const struct awaited *key = all->queue_first; key != NULL; key = key->next) {
        TORC_ASSERT(key->previous == previous && key->call.pending == 0);
        TORC_ASSERT(previous == NULL || previous->listen_at_us <= key->listen_at_us);
        TORC_ASSERT(key->listen_at_us <= router->now_us + RENEWAL_US);
        previous = key;
        queued_count++;
    }
    TORC_ASSERT(all->queue_last == previous);
    TORC_ASSERT(all->lines.count == line_count);
    TORC_ASSERT(all->listen_count == listen_count && listen_count <= LISTENS_MAX);
    /* A key without a LISTEN to come would never wake its waiters. */
    TORC_ASSERT(queued_count + listen_count == all->keys.count);
}
