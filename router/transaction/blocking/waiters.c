#include "router/transaction/blocking/waiters.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "lib/collection/words.h"
#include "ring/token.h"
#include "router/resp/reply.h"
#include "router/transaction/state/batch.h"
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
};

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
    struct interest *previous, *next;
};

struct router_waiter {
    struct router_timer
        timer; /* First, so that it leads to the rest. Set only while it is parked. */
    struct router_transaction *transaction;
    struct collection_wait wait;
    bool is_parked;
    /* The last try got no answer, and so may all tries while one of its shards is down. Younger waiters
     * for its other keys must not starve. So it tries alone, and does not count in a wave. */
    bool has_failed;
    uint64_t began_us;
    /* However short its timeout is, a command gets an element that is there. So its first try has the time of any request. */
    uint32_t first_try_ms;
    struct interest **interests;
    size_t count, capacity;
};

/* A key for which clients wait. It is in the queue unless its LISTEN is under way. */
struct awaited {
    struct router_call call; /* Only takes the outcome of the LISTEN. */
    struct base_bytes key;
    uint64_t token;
    struct line *first;
    bool is_heard; /* As far as the router knows, the leader will tell it of the next write. */
    uint64_t listen_at_us;
    uint64_t
        unanswered_since_us; /* No LISTEN from then on has got an answer. 0: the last one has. */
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

static void waiter_wake(struct router *router, struct router_waiter *waiter)
{
    TORC_ASSERT(waiter->is_parked);
    waiter->is_parked = false;
    router_timers_set(&waiters_of(router)->timers, &waiter->timer, BASE_NEVER);
    router_transaction_resume(router, waiter->transaction);
    waiter->transaction->is_slow = is_hindered(router, waiter);
}

/* A try that hangs on another key must not hold up the younger waiters. Its place goes to two of them, so that
 * a few waves get past many such tries. Returns how many places are left behind this waiter. */
static size_t wave_take(const struct router *router, const struct router_waiter *waiter,
                        size_t left)
{
    if (is_hindered(router, waiter) || router_transaction_lacks_leader(router, waiter->transaction))
        return left;
    return router->now_us - waiter->transaction->call->started_us < SLOW_TRY_US ? left - 1
                                                                                : left + 1;
}

static void line_wake(struct router *router, struct line *line)
{
    size_t served = line->served_count;
    size_t left = served > 0 && line->first->waiter->wait.is_shared
                      ? waiters_of(router)->count
                      : base_earlier(WAVE_MIN * (served > 0 ? served : 1), WAVE_MAX);
    for (const struct interest *at = line->first; at != NULL && left > 0; at = at->next) {
        if (at->waiter->is_parked) {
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

static void listen_done(struct router *router, struct router_call *call, uint32_t part,
                        const struct router_outcome *outcome)
{
    struct router_waiters *all = waiters_of(router);
    struct awaited *key = call->work;
    struct wire_result result;
    bool was_woken = !key->is_heard;
    (void)part;
    all->listen_count--;
    if (key->first == NULL) {
        key_free(all, key);
        return;
    }
    if (outcome->type == ROUTER_ANSWERED)
        key->unanswered_since_us = 0;
    queue_add(all, key, was_woken ? 0 : router->now_us + RENEWAL_US);
    if (outcome->type == ROUTER_ANSWERED &&
        wire_result_next(outcome->answer, &(size_t){0}, &result) &&
        !TORC_MUTANT(LISTEN_IGNORES_VERSION))
        key_wake(router, key, result.kind == WIRE_RESULT_NIL ? 0 : result.version);
    /* After a switch no element will come here. The next try tells the client, which can then move. */
    if (outcome->type == ROUTER_REFUSED && outcome->status == TORC_LOADING &&
        router_map_standby_text(router_courier_map(router->courier)) != NULL)
        key_wake(router, key, ROUTER_VERSION_UNKNOWN);
}

static void key_listen(struct router *router, struct awaited *key)
{
    struct base_builder ops = base_builder_empty(router->allocator);
    TORC_ASSERT(key->call.pending == 0 && key->first != NULL);
    router_ops_append(&ops, &(struct wire_op){.type = WIRE_OP_LISTEN, .key = key->key});
    queue_remove(waiters_of(router), key);
    waiters_of(router)->listen_count++;
    key->call.pending = 1;
    key->is_heard = true;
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
                            .token = token};
    base_hash_table_add(&all->keys, token, base_hash_pointer(key));
    queue_add(all, key, router->now_us + RENEWAL_US);
    return key;
}

void router_waiters_wake(struct router *router, uint64_t token)
{
    struct base_hash_search search = base_hash_table_search(&waiters_of(router)->keys, token);
    while (base_hash_search_next(&search))
        key_wake(router, search.item.pointer, ROUTER_VERSION_UNKNOWN);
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
                                     struct base_bytes key)
{
    struct line *line = line_of(waiters_of(router), key_of(router, key), waiter->wait.demand);
    struct interest *interest = base_alloc(router->allocator, sizeof(*interest));
    *interest = (struct interest){.waiter = waiter, .line = line, .previous = line->last};
    *(line->last != NULL ? &line->last->next : &line->first) = interest;
    return line->last = interest;
}

static void interest_free(struct router_waiters *all, struct interest *interest)
{
    struct line *line = interest->line;
    struct awaited *key = line->key;
    *(interest->previous != NULL ? &interest->previous->next : &line->first) = interest->next;
    *(interest->next != NULL ? &interest->next->previous : &line->last) = interest->previous;
    line->served_count += !interest->waiter->wait.blocks;
    base_free(all->allocator, interest, sizeof(*interest));
    if (line->first == NULL)
        line_free(all, line);
    if (key->first != NULL) {
        key_listen_soon(all, key);
    } else if (key->call.pending == 0) {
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
        struct awaited *key = item.pointer; /* Its LISTEN was under way. */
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
}

void router_waiter_end(struct router *router, struct router_transaction *transaction)
{
    struct router_waiters *all = waiters_of(router);
    struct router_waiter *waiter = transaction->waiter;
    if (waiter == NULL)
        return;
    if (waiter->is_parked)
        waiter_wake(router, waiter);
    for (size_t i = 0; i < waiter->count; i++)
        interest_free(all, waiter->interests[i]);
    all->count--;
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
        waiter->interests =
            base_array_reserve(router->allocator, waiter->interests, &waiter->capacity, index + 1,
                               sizeof(struct interest *));
        waiter->interests[waiter->count++] = interest_new(router, waiter, key);
    } else if (waiter->interests[index]->line->demand != waiter->wait.demand) {
        /* The first try has run again, and `$` stands for another id now. */
        struct interest *old = waiter->interests[index];
        waiter->interests[index] = interest_new(router, waiter, key);
        interest_free(waiters_of(router), old);
    }
    waiter->interests[index]->line->version = version;
    waiter->interests[index]->line->retry_at_us =
        waiter->wait.retry_ms != 0 ? router->now_us + 1000 * waiter->wait.retry_ms : BASE_NEVER;
}

/* The end of the wait, or the next time of one of the waiter's lines. */
static void timer_set(struct router *router, struct router_waiter *waiter)
{
    uint64_t at_us = is_released(waiter) || router->is_leaving ? 0 : until_us_of(waiter);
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

bool router_waiter_parks(struct router *router, struct router_transaction *transaction,
                         const struct router_outcome *failure)
{
    struct router_waiters *all = waiters_of(router);
    struct router_waiter *waiter = transaction->waiter;
    if (waiter == NULL)
        return false;
    TORC_ASSERT(!waiter->is_parked);
    /* A client that waits anyway also waits for a shard that has no leader. */
    if (failure == NULL ? !waiter->wait.blocks
                        : !is_harmless(transaction, failure) || !waiter->wait.has_waited)
        return false;
    if (!waiter->wait.has_waited)
        router_blocking_set(router, connection_of(waiter), ROUTER_BLOCKED);
    waiter->wait.has_waited = true;
    waiter->has_failed = failure != NULL;
    waiter->is_parked = true;
    router_transaction_park(router, transaction);
    for (size_t i = 0; i < waiter->count; i++) {
        if (failure != NULL)
            waiter->interests[i]->line->version = ROUTER_VERSION_UNKNOWN;
        key_listen_soon(all, waiter->interests[i]->line->key);
    }
    timer_set(router, waiter);
    return true;
}

/* ---- The turn ---- */

/* A try that is under way may still bring an element. If it does not, router_waiter_parks sets the timer. */
void router_waiter_release(struct router *router, const struct router_call *call)
{
    struct router_waiter *waiter = ((struct router_transaction *)call->work)->waiter;
    if (waiter->is_parked)
        router_timers_set(&waiters_of(router)->timers, &waiter->timer, 0 /* at once */);
}

static void timer_fire(struct router *router, struct router_waiter *waiter)
{
    if (waiter->timer.at_us == 0 || until_us_of(waiter) <= router->now_us) {
        wait_end(router, waiter->transaction);
        return;
    }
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
    TORC_ASSERT(waiter->wait.has_waited || !waiter->is_parked);
    TORC_ASSERT(place == 0 || (waiter->is_parked && place <= timers->count &&
                               timers->heap[place - 1] == &waiter->timer));
    /* The timer ends a wait in time. */
    TORC_ASSERT(!waiter->is_parked ||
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
        TORC_ASSERT(key->call.pending == 1 || (key->call.pending == 0 && key->first != NULL));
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
