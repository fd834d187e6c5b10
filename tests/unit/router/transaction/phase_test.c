#include "router/transaction/phase.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(phase, name, with_shard_begin_long, with_shard_end)

static unsigned conflicts_left;

static void change_key_1(const struct wire_request *request)
{
    struct wire_op op;
    (void)wire_op_next(request, &(size_t){0}, &op);
    if (conflicts_left == 0 || op.type == WIRE_OP_RESERVE)
        return;
    conflicts_left--;
    fixture_do_op(&with_shard.fixture, op_put("1", "10"));
}

/* Runs a transaction, and returns the phases in which its batches have ended a turn. */
static const char *phases_of(const char *lines, unsigned conflicts)
{
    static const char *const names[ROUTER_PHASE_COUNT] = {
        "forming ", "asking ",  "direct ",     "round ",   "reserving ",
        "locking ", "running ", "committing ", "staging ", "staged "};
    static char text[256];
    const struct router_transactions *all = router_transactions_of(with_shard.router);
    const char *last = NULL;
    size_t size = 0;
    conflicts_left = conflicts;
    with_shard.before_write = change_key_1;
    with_shard_send(0, lines);
    for (int turns = 0; turns == 0 || all->first != NULL; turns++) {
        cr_assert_lt(turns, 100);
        (void)with_shard_turn();
        if (all->first == NULL || all->first->batch == NULL ||
            names[all->first->batch->phase] == last)
            continue;
        last = names[all->first->batch->phase];
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s", last);
        cr_assert_lt(size, sizeof(text));
    }
    return text;
}

#define ADD_TO(count) "EVAL \"for i = 1, " #count " do redis.call('INCR', i) end\" 1 1|"

TEST(known_operations_go_directly)
{
    cr_assert_str_eq(phases_of("MULTI|INCR 1|INCR 2|EXEC|", 0), "direct ");
}

TEST(a_script_reserves_after_two_conflicts)
{
    cr_assert_str_eq(phases_of(ADD_TO(1), 2),
                     "running committing running committing reserving running committing ");
}

TEST(a_long_transaction_locks_after_one_conflict)
{
    cr_assert_str_eq(phases_of(ADD_TO(6), 1), "running staging locking running staging ");
}

/* A batch keeps its flags and its workspace, so it could not begin again. Its run only pauses for the lock of a pattern, and
 * for a ticket. */
Test(phase, no_other_transition_leads_back)
{
    for (enum router_phase from = 0; from < ROUTER_PHASE_COUNT; from++) {
        bool is_last = from != ROUTER_PHASE_ROUND; /* Its transactions leave it one by one. */
        for (enum router_phase to = 0; to < ROUTER_PHASE_COUNT; to++) {
            cr_assert(to > from ||
                      (from == ROUTER_PHASE_RUNNING &&
                       (to == ROUTER_PHASE_LOCKING || to == ROUTER_PHASE_ASKING)) ||
                      !router_phase_may_follow(from, to));
            is_last &= !router_phase_may_follow(from, to);
        }
        cr_assert_eq(is_last, router_batch_is_in_last_phase(&(struct router_batch){.phase = from}));
    }
}
