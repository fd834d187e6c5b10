/* Nodes refuse writes that add data when disks are nearly full. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "shard/node/node.h"
#include "tests/lib/trio_map.h"

enum { GROUP = 1, NEEDED = 800, LOW = 700, SPENT = 100, PLENTY = 2000 };

static uint64_t number;

static struct trio *serving(uint32_t groups)
{
    struct trio *trio = trio_new(groups);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    return trio;
}

/* Tells the nodes their free space again and again, as the driver does. */
static void set_free(struct trio *trio, uint32_t node, uint64_t free_bytes)
{
    shard_node_disk_room(trio_node(trio, node), free_bytes, NEEDED);
}

static void set_free_all(struct trio *trio, uint64_t free_bytes)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        set_free(trio, node, free_bytes);
    /* Leaders may have handed over while other nodes still had room. */
    trio_run(trio, 200);
    cr_assert(trio_run_until_serving(trio, 5000));
}

static struct trio_answer ask(struct trio *trio, enum wire_op_type type, const char *value)
{
    struct trio_answer answer;
    struct wire_op op = {.type = type, .key = base_bytes_text("key")};
    if (value != NULL)
        op.value = base_bytes_text(value);
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 500, &answer));
    return answer;
}

static bool put_is_refused(struct trio *trio)
{
    struct trio_answer answer = ask(trio, WIRE_OP_PUT, "value");
    cr_assert(answer.status == WIRE_DONE ||
              (answer.status == WIRE_REFUSED && answer.detail == TORC_FULL));
    return answer.status == WIRE_REFUSED;
}

static bool status_full(struct trio *trio, uint64_t free_bytes)
{
    set_free(trio, 1, free_bytes);
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    cr_assert_not_null(status);
    cr_assert_eq(status->disk_free_bytes, free_bytes);
    cr_assert_eq(status->disk_needed_bytes, NEEDED);
    return status->disk_full;
}

/* The status shows how much space is free and needed. A full disk has room again only when an
 * eighth more than needed is free. */
Test(node_room, the_status_shows_free_space)
{
    struct trio *trio = trio_new(1);
    cr_assert_not(trio_status(trio, 1)->disk_full);
    cr_assert_not(status_full(trio, NEEDED));
    cr_assert(status_full(trio, NEEDED - 1));
    cr_assert(status_full(trio, NEEDED + 99));
    cr_assert_not(status_full(trio, NEEDED + 100));
    cr_assert_not(status_full(trio, NEEDED));
    trio_free(trio);
}

/* Whether the leader's status says that it refuses writes. */
static bool leader_has_trouble(struct trio *trio)
{
    const Torc__Wire__StatusReply *status = trio_status(trio, trio_leader(trio, GROUP));
    for (size_t i = 0; i < status->n_replicas; i++) {
        if (status->replicas[i]->group == GROUP)
            return status->replicas[i]->trouble[0] != '\0';
    }
    return false;
}

/* When no node has room, a group refuses writes that add data, at once, and does everything else.
 */
Test(node_room, reads_and_deletes_go_on)
{
    struct trio *trio = serving(1);
    cr_assert_not(put_is_refused(trio));
    set_free_all(trio, LOW);
    cr_assert(put_is_refused(trio));
    cr_assert_eq(ask(trio, WIRE_OP_GET, NULL).kind, WIRE_RESULT_BYTES);
    cr_assert_eq(ask(trio, WIRE_OP_PERSIST, NULL).status, WIRE_DONE);
    cr_assert_eq(ask(trio, WIRE_OP_DELETE, NULL).status, WIRE_DONE);
    cr_assert_eq(ask(trio, WIRE_OP_GET, NULL).kind, WIRE_RESULT_NIL);
    set_free_all(trio, SPENT);
    cr_assert(put_is_refused(trio));
    cr_assert_eq(ask(trio, WIRE_OP_DELETE, NULL).status, WIRE_DONE);
    set_free_all(trio, PLENTY);
    cr_assert_not(put_is_refused(trio));
    trio_free(trio);
}

/* All operations of the request that add data must have the flag. */
Test(node_room, writes_that_drain_go_on_until_the_reserve_is_spent)
{
    struct trio *trio = serving(1);
    struct trio_answer answer;
    const struct wire_op ops[] = {
        {.type = WIRE_OP_PUT, .key = base_bytes_text("a")},
        {.type = WIRE_OP_PUT, .key = base_bytes_text("b"), .flags = WIRE_OP_DRAINS},
    };
    trio_settle(trio);
    set_free_all(trio, LOW);
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &ops[1], 500, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    cr_assert(trio_request_ops(trio, trio_leader(trio, GROUP), ++number, ops, 2, 500, &answer));
    cr_assert(answer.status == WIRE_REFUSED && answer.detail == TORC_FULL);
    set_free_all(trio, SPENT);
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &ops[1], 500, &answer));
    cr_assert(answer.status == WIRE_REFUSED && answer.detail == TORC_FULL);
    trio_free(trio);
}

/* On a full disk the state is flushed after a sixteenth of the usual amount of log, so the log
 * drops entries sooner. */
Test(node_room, the_log_is_kept_shorter)
{
    static char value[3500]; /* 25 of them are more than a sixteenth of flush_bytes, and no half. */
    struct trio *trio = serving(1);
    memset(value, 'v', sizeof(value) - 1);
    for (int i = 0; i < 25; i++)
        cr_assert_eq(ask(trio, WIRE_OP_PUT, value).status, WIRE_DONE);
    set_free_all(trio, PLENTY);
    trio_run(trio, 2000);
    cr_assert_eq(trio_trimmed(trio, 1, GROUP), 0);
    set_free_all(trio, LOW);
    trio_run(trio, 2000);
    cr_assert_gt(trio_trimmed(trio, 1, GROUP), 20);
    trio_free(trio);
}

/* Expired keys are removed although disks are full. */
Test(node_room, expiry_goes_on)
{
    struct trio *trio = serving(1);
    struct trio_answer answer;
    struct wire_op op = {.type = WIRE_OP_PUT,
                         .key = base_bytes_text("key"),
                         .value = base_bytes_text("value"),
                         .expiry_mode = WIRE_EXPIRY_RELATIVE,
                         .b = 1000};
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 500, &answer));
    set_free_all(trio, LOW);
    trio_run(trio, 2000);
    struct shard_machine_info info;
    cr_assert(shard_node_machine_info(trio_node(trio, trio_leader(trio, GROUP)), GROUP, &info));
    cr_assert_eq(info.next_expiry_ms, 0);
    cr_assert_eq(ask(trio, WIRE_OP_GET, NULL).kind, WIRE_RESULT_NIL);
    trio_free(trio);
}

/* A group takes writes while a majority has room, until one voter has used up its reserve. Once
 * that voter is stopped, the group takes writes again. */
Test(node_room, a_majority_with_room_is_enough)
{
    struct trio *trio = serving(1);
    set_free_all(trio, PLENTY);
    uint32_t leader = trio_leader(trio, GROUP), follower = leader % TRIO_NODES + 1;
    set_free(trio, follower, LOW);
    trio_run(trio, 200);
    cr_assert_not(put_is_refused(trio));
    cr_assert_not(leader_has_trouble(trio));
    set_free(trio, follower, SPENT);
    trio_run(trio, 200);
    cr_assert(put_is_refused(trio));
    cr_assert(leader_has_trouble(trio));
    trio_kill(trio, follower);
    trio_run(trio, 6000);
    set_free(trio, leader, PLENTY);
    cr_assert_not(put_is_refused(trio));
    trio_free(trio);
}

/* A leader whose disk is nearly full hands the group over to a voter with room. */
Test(node_room, leadership_goes_to_a_node_with_room)
{
    struct trio *trio = serving(1);
    set_free_all(trio, PLENTY);
    uint32_t leader = trio_leader(trio, GROUP), other = leader % TRIO_NODES + 1;
    uint32_t third = other % TRIO_NODES + 1;
    set_free(trio, leader, LOW);
    trio_run(trio, 2000);
    cr_assert_neq(trio_leader(trio, GROUP), leader);
    cr_assert_neq(trio_leader(trio, GROUP), 0);
    cr_assert_not(put_is_refused(trio));
    /* With only one node that has room, no majority has it, and leaders stay where they are. */
    set_free(trio, other, LOW);
    set_free(trio, third, LOW);
    set_free(trio, leader, PLENTY);
    trio_run(trio, 200);
    cr_assert(put_is_refused(trio));
    trio_free(trio);
}

/* The groups refuse a transaction over several groups that would add data. */
Test(node_room, transactions_are_refused)
{
    struct trio *trio = serving(2);
    char keys[2][8];
    for (uint32_t group = 1, i = 0; group <= 2; i++) {
        snprintf(keys[group - 1], sizeof(keys[0]), "k%u", (unsigned)i);
        group += trio_group_of(trio, keys[group - 1]) == group;
    }
    struct wire_op ops[] = {
        {.type = WIRE_OP_DELETE, .key = base_bytes_text(keys[0])},
        {.type = WIRE_OP_PUT, .key = base_bytes_text(keys[1]), .value = base_bytes_text("value")}};
    struct trio_answer answer;
    cr_assert(trio_request_ops(trio, trio_leader(trio, 1), ++number, ops, 2, 2000, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    set_free_all(trio, LOW);
    cr_assert(trio_request_ops(trio, trio_leader(trio, 1), ++number, ops, 2, 2000, &answer));
    cr_assert_eq(answer.status, WIRE_REFUSED);
    cr_assert_eq(answer.detail, TORC_FULL);
    ops[1] = (struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text(keys[1])};
    cr_assert(trio_request_ops(trio, trio_leader(trio, 1), ++number, ops, 2, 2000, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    trio_free(trio);
}
