#include "router/connection/call.h"

#include <criterion/criterion.h>
#include <string.h>

#include "router/dispatch/commands.h"
#include "router/resp/reply.h"
#include "tests/unit/router/small_router.h"

/* The tests begin calls that no command has, and end them by hand. */

static const struct router_call_type type = {.done = NULL};
static struct counting counting;
static struct router_config config;
static struct router *router;
static struct router_connection *connection;

static void begin(void)
{
    config = small_config();
    router = router_new(counting_init(&counting), &config, 1);
    (void)small_open(router);
    connection = router->connections;
}

static void end(void)
{
    router_free(router);
    counting_fini(&counting);
}

static struct router_call *call_begin(void)
{
    struct router_call *call = router_call_new(router, connection, &router_commands.rows[0], &type);
    call->pending = 1;
    return call;
}

static void call_end(struct router_call *call, int64_t number)
{
    call->pending = 0;
    router_reply_integer(router_call_out(call), number);
    router_call_finish(router, call);
}

static void expect_output(const char *text)
{
    cr_assert(base_bytes_equal(base_builder_bytes(&connection->output), base_bytes_text(text)),
              "%.*s", (int)connection->output.size, (const char *)connection->output.data);
}

/* A reply that waits for an earlier call counts as unread. */
Test(call, replies_keep_the_order_of_commands)
{
    begin();
    struct router_call *first = call_begin(), *second = call_begin(), *third = call_begin();
    call_end(second, 2);
    expect_output("");
    cr_assert_eq(router_unread_size(connection), strlen(":2\r\n"));
    router_reply_simple(router_reply_begin(router, connection), "PONG");
    router_reply_end(connection);
    cr_assert_eq(router_unread_size(connection), strlen(":2\r\n+PONG\r\n"));
    call_end(first, 1);
    expect_output(":1\r\n:2\r\n");
    call_end(third, 3);
    expect_output(":1\r\n:2\r\n:3\r\n+PONG\r\n");
    cr_assert_eq(connection->held_size, 0);
    router_check(router);
    end();
}

/* CLIENT REPLY OFF concerns the calls that begin while it is on. */
Test(call, client_reply_off_drops_replies)
{
    begin();
    connection->replies_off = true;
    struct router_call *first = call_begin(), *second = call_begin();
    connection->replies_off = false;
    struct router_call *third = call_begin();
    call_end(second, 2);
    call_end(third, 3);
    call_end(first, 1);
    expect_output(":3\r\n");
    end();
}

Test(call, a_call_that_runs_alone_holds_back_others)
{
    begin();
    struct router_call *call = call_begin();
    cr_assert(router_input_may_run(router, connection));
    router_call_run_alone(call);
    cr_assert_not(router_input_may_run(router, connection));
    call_end(call, 1);
    cr_assert(router_input_may_run(router, connection));
    end();
}

/* Calls and their buffers are used again. */
Test(call, later_calls_allocate_nothing)
{
    uint64_t before = 0;
    begin();
    for (int i = 0; i < 10; i++) {
        if (i == 2)
            before = counting.call_count;
        call_end(call_begin(), i);
        base_builder_clear(&connection->output);
    }
    cr_assert_eq(counting.call_count, before);
    end();
}

static struct router_outcome outcome(enum router_outcome_type outcome_type, const char *reason)
{
    return (struct router_outcome){.type = outcome_type, .reason = reason};
}

/* The error of a call over several keys has the worst outcome of a key. Unknown is worse than
 * refused, and refused is worse than nothing done. */
Test(call, tally_keeps_the_worst_outcome)
{
    struct router_call call = {.part_count = 4};
    struct router_outcome nothing = outcome(ROUTER_NOTHING_DONE, "nothing"),
                          refused = outcome(ROUTER_REFUSED, "refused"),
                          unknown = outcome(ROUTER_UNKNOWN, "unknown"),
                          again = outcome(ROUTER_UNKNOWN, "again");
    router_call_tally(&call, &nothing);
    cr_assert_str_eq(call.tally.worst.reason, "nothing");
    router_call_tally(&call, &refused);
    router_call_tally(&call, &nothing);
    cr_assert_str_eq(call.tally.worst.reason, "refused");
    router_call_tally(&call, &unknown);
    router_call_tally(&call, &again);
    cr_assert_str_eq(call.tally.worst.reason, "unknown");
    cr_assert_eq(call.tally.nothing_done, 2);
    cr_assert_eq(call.tally.unknown, 2);
}
