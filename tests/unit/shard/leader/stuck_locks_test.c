/* Group 1 coordinates a transaction and dies. So one key of group 2 stays locked. */
#include <criterion/criterion.h>

#include "shard/leader/stuck_locks.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { REQUESTS = 600 /* More than the trio's leaders have places. */, TIMEOUT_MS = 30000 };

static struct trio *trio;
static struct trio_txn_keys hot, cold;
static struct trio_answer answer;
static uint64_t number = 1;

static void lock_key(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    hot = trio_txn_keys(trio, "h");
    cold = trio_txn_keys(trio, "c");
    const struct wire_op ops[] = {trio_txn_add(hot.names[0], 1), trio_txn_add(hot.names[1], 1)};
    (void)trio_request_ops(trio, 1, number, ops, 2, 0, &answer);
    for (unsigned ms = 0; trio_txn_rows(trio, 2, 2, SHARD_ATTEMPT_PREPARED) == 0; ms++) {
        cr_assert_lt(ms, 1000);
        trio_run(trio, 1);
    }
    trio_kill(trio, 1);
}

static struct wire_op get(const char *key)
{
    return (struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text(key)};
}

/* Returns false if no answer comes at once. */
static bool ask(struct wire_op op)
{
    return trio_request(trio, 2, ++number, &op, 10, &answer);
}

static void expect_other_keys_served(void)
{
    cr_assert(ask(get(cold.names[1])) && answer.status == WIRE_DONE);
    cr_assert(ask(trio_txn_add(cold.names[1], 1)) && answer.status == WIRE_DONE);
}

/* Waiters fill only their share, both while the lock is young and when it is stuck. */
Test(stuck_locks, waiters_leave_room_for_other_keys)
{
    lock_key();
    for (unsigned i = 0; i < REQUESTS; i++) {
        const struct wire_op ops[] = {get(hot.names[1]), trio_txn_add(hot.names[1], 1)};
        trio_request_burst(trio, 2, 2, number + 1, ops, 2);
        number += 2;
        trio_run(trio, 1);
    }
    trio_run(trio, 10);
    cr_assert(ask(get(hot.names[1])) && answer.status == WIRE_BUSY);
    cr_assert_eq(answer.detail, WIRE_BUSY_KEY);
    expect_other_keys_served();
    trio_run(trio, SHARD_LOCK_STUCK_MS);
    cr_assert(ask(trio_txn_add(hot.names[1], 1)) && answer.status == WIRE_BUSY);
    cr_assert_eq(answer.detail, WIRE_BUSY_STUCK);
    expect_other_keys_served();
    trio_free(trio);
}

/* The status has the age of the lock, until its coordinator is back. */
Test(stuck_locks, the_status_has_the_oldest_lock)
{
    lock_key();
    trio_run(trio, 3000);
    const Torc__Wire__StatusReply *reply = trio_status(trio, 2);
    const Torc__Wire__ReplicaStatus *leader = reply->replicas[reply->n_replicas - 1];
    cr_assert(leader->group == 2 && leader->lock_coordinator == 1);
    cr_assert(leader->lock_age_ms >= 3000 && leader->lock_age_ms < 3100);
    trio_start(trio, 1);
    trio_run(trio, 5000);
    reply = trio_status(trio, 2);
    cr_assert_eq(reply->replicas[reply->n_replicas - 1]->lock_age_ms, 0);
    trio_free(trio);
}

Test(stuck_locks, waiters_go_at_their_deadline)
{
    lock_key();
    const struct wire_op ops[] = {
        get(hot.names[1]),
        trio_txn_add(hot.names[1], 1),
        {.type = WIRE_OP_RESERVE, .key = base_bytes_text(hot.names[1]), .b = 10}};
    for (size_t i = 0; i < 3; i++) {
        cr_assert(trio_request(trio, 2, ++number, &ops[i], TIMEOUT_MS + 300, &answer), "%zu", i);
        cr_assert(answer.number == number && answer.status == WIRE_BUSY);
        cr_assert_eq(answer.detail, WIRE_BUSY_STUCK);
    }
    cr_assert_not(trio_request(trio, 2, ++number, &ops[1], TIMEOUT_MS - 300, &answer));
    trio_free(trio);
}

/* They would all enter the log at once when the lock goes. A delete adds nothing, and may still wait. */
Test(stuck_locks, writes_that_wait_fill_at_most_a_window)
{
    static const uint8_t value[60000];
    lock_key();
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text(hot.names[1]), .value = {value, sizeof(value)}};
    for (unsigned count = 0; !ask(op); count++)
        cr_assert_lt(count, 5);
    cr_assert(answer.status == WIRE_BUSY && answer.detail == WIRE_BUSY_KEY);
    cr_assert_not(ask((struct wire_op){.type = WIRE_OP_DELETE, .key = op.key}));
    trio_free(trio);
}

/* Only the router knows whether the client still waits for the value. */
Test(stuck_locks, a_write_that_returns_data_goes_back_to_its_router)
{
    lock_key();
    const struct wire_op getdel = {
        .type = WIRE_OP_DELETE, .flags = WIRE_OP_RETURN_OLD, .key = base_bytes_text(hot.names[1])};
    cr_assert(trio_request(trio, 2, ++number, &getdel, 500, &answer));
    cr_assert(answer.status == WIRE_BUSY && answer.detail == WIRE_BUSY_KEY);
    trio_free(trio);
}

/* Such transactions would fill the table of their coordinator, here that of group 3. */
Test(stuck_locks, transactions_do_not_wait_for_a_stuck_lock)
{
    lock_key();
    trio_run(trio, SHARD_LOCK_STUCK_MS + 100);
    struct wire_op ops[] = {trio_txn_add(cold.names[2], 1), trio_txn_add(hot.names[1], 1)};
    cr_assert(trio_request_ops(trio, 3, ++number, ops, 2, 700, &answer));
    cr_assert(answer.status == WIRE_BUSY && answer.detail == WIRE_BUSY_STUCK);
    ops[1] = trio_txn_add(cold.names[1], 1);
    cr_assert(trio_request_ops(trio, 3, ++number, ops, 2, 700, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    trio_free(trio);
}
