#include "admin/client/read.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/mock.h"

static const struct mock_options options = {.shards = 2};

/* The leader's node is the one that reports to lead the group. Its address comes from the map. */
Test(read, leaders_are_found, .timeout = 60)
{
    static struct mock mock;
    static struct admin_status status;
    static struct admin_target target = {.count = 1};

    mock_start(&mock, &options);
    snprintf(target.addresses[0], sizeof(target.addresses[0]), "%s", mock.address);
    admin_status_discover(&target, &status);
    cr_assert_str_eq(admin_status_shard(&status, 2).leader_address, mock.address);
    cr_assert_eq(admin_status_shard(&status, 2).leader_node, 1);
    cr_assert_null(admin_status_shard(&status, 3).leader_address);
    cr_assert_eq(admin_status_shard(&status, 3).leader_node, 0);
    admin_status_free(&status);
    mock_stop(&mock);
}

/* One request carries several operations, and the answer has a result for each. */
Test(read, results_come_in_order, .timeout = 60)
{
    static struct mock mock;
    struct wire_op ops[2] = {{.type = WIRE_OP_STAT, .key = base_bytes_text("a")},
                             {.type = WIRE_OP_STAT, .key = base_bytes_text("b")}};
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    mock_start(&mock, &options);
    struct admin_caller *caller = admin_caller_new(&(struct wire_id){{0xcc}});
    struct admin_reading reading = {.address = mock.address, .group = 1, .ops = ops, .op_count = 2};
    cr_assert_null(admin_read_ask(caller, &reading, &answer));
    for (int i = 0; i < 2; i++) {
        cr_assert(wire_result_next(&answer, &cursor, &result));
        cr_assert_eq(base_get_le64(result.bytes.data), MOCK_VALUE_SIZE);
    }
    cr_assert_not(wire_result_next(&answer, &cursor, &result));
    admin_caller_free(caller);
    mock_stop(&mock);
}

/* If there is no node at the address, the text says that the leader does not answer. */
Test(read, a_silent_leader_is_an_error, .timeout = 60)
{
    struct wire_op op = {.type = WIRE_OP_STAT, .key = base_bytes_text("a")};
    struct wire_answer answer;
    struct admin_caller *caller = admin_caller_new(&(struct wire_id){{0xcc}});
    struct admin_reading reading = {
        .address = "tcp://127.0.0.1:1", .group = 1, .ops = &op, .op_count = 1};
    cr_assert_str_eq(admin_read_ask(caller, &reading, &answer), "the leader does not answer");
    admin_caller_free(caller);
}
