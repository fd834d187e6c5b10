/* Damages one field of a router at a time. router_check must abort, and pass again after the repair. */
#include "router/transaction/check.h"

#include <setjmp.h>
#include <signal.h>

#include "router/transaction/state/batch.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(check, name, with_shard_begin, with_shard_end)

static sigjmp_buf before_check;

static void abort_catch(int number)
{
    (void)number;
    siglongjmp(before_check, 1);
}

/* The check changes nothing, so the test can go on after an abort. */
static bool check_aborts(void)
{
    void (*handler)(int) = signal(SIGABRT, abort_catch);
    volatile bool aborts = true;
    if (sigsetjmp(before_check, 1 /* saves the mask */) == 0) {
        router_check(with_shard.router);
        aborts = false;
    }
    (void)signal(SIGABRT, handler);
    return aborts;
}

#define NOTICES(field, wrong)                                                                      \
    do {                                                                                           \
        typeof(field) right = (field);                                                             \
        (field) = (wrong);                                                                         \
        cr_assert(check_aborts(), #field " = " #wrong);                                            \
        (field) = right;                                                                           \
        cr_assert_not(check_aborts());                                                             \
    } while (0)

static struct router_transactions *all(void)
{
    return router_transactions_of(with_shard.router);
}

/* Two scripts share a batch that waits for its reads. A third waits for that batch. */
static struct router_batch *scripts_begin(void)
{
    static const char script[] = "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n|";
    with_shard_expect(0, script, ":1|");
    with_shard.holds_answers = true;
    with_shard_send(0, script);
    with_shard_send(1, script);
    (void)with_shard_turn();
    with_shard_send(0, script);
    (void)with_shard_turn();
    struct router_batch *batch = all()->first->batch;
    cr_assert(batch->count == 2 && batch->phase == ROUTER_PHASE_RUNNING &&
              all()->last->batch == NULL);
    return batch;
}

TEST(notices_a_phase_that_does_not_fit_the_batch)
{
    struct router_batch *batch = scripts_begin();
    for (enum router_phase phase = 0; phase < ROUTER_PHASE_COUNT; phase++) {
        if (phase != ROUTER_PHASE_RUNNING)
            NOTICES(batch->phase, phase);
    }
    NOTICES(batch->current, NULL);
    NOTICES(batch->last->is_slow, true);
    NOTICES(batch->first->long_since_us, 1);
}

TEST(notices_a_transaction_that_would_never_go_on)
{
    struct router_batch *batch = scripts_begin();
    NOTICES(batch->pending, batch->pending + 1);
    NOTICES(batch->last->batch, NULL);
    NOTICES(all()->last->batch, batch);
    NOTICES(all()->lapse_at_us, BASE_NEVER);
    NOTICES(all()->ready.first, batch);
    NOTICES(all()->first, all()->first->next);
}

TEST(notices_wrong_totals)
{
    struct router_batch *batch = scripts_begin();
    NOTICES(batch->counted_size, 1);
    NOTICES(all()->pool_size, 1);
    NOTICES(all()->run_count, 1);
    NOTICES(all()->slices_size, 1);
    NOTICES(batch->space.rows[0]->read, ROUTER_DEPTH_PAGES);
}

TEST(notices_a_waiter_that_its_connection_or_the_scheduler_gets_wrong)
{
    with_shard_expect(0, "BLPOP l 5|", "");
    struct router_connection *connection = with_shard.router->slots[0];
    struct router_transaction *transaction = connection->first_call->work;
    NOTICES(connection->blocking, ROUTER_TRIES);
    NOTICES(with_shard.router->slots[1]->blocking, ROUTER_TRIES);
    NOTICES(transaction->waiter, NULL);
    NOTICES(all()->first, transaction);
}

TEST(notices_wrong_counts_of_the_caches)
{
    with_shard_expect(0, "CLIENT READCACHE 1000|GET a|", "+OK|$-1|");
    with_shard_expect(1, "CLIENT TRACKING ON|GET a|", "+OK|$-1|");
    with_shard.holds_answers = true;
    with_shard_expect(0, "GET b|", "");
    struct router_connection **slots = with_shard.router->slots;
    NOTICES(slots[0]->miss_count, 0);
    NOTICES(slots[1]->miss_count, 1);
    NOTICES(slots[1]->tracker.is_broadcast, true);
    NOTICES(slots[1]->tracked_call, slots[0]->first_call);
    NOTICES(with_shard.router->tracker_count, 2);
}
