/* Which requests pass the parts of rounds: rules 4 and 5 of docs/understand/transactions.md#rounds. A round may take effect at any
 * time after its prepare, so its keys do not expire either. */
#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/round_steps.h"

static struct fixture fixture;

static void begin(void)
{
    fixture_init(&fixture);
    fixture.level = TORC_LEVEL_MAX;
    fixture_do_op(&fixture, op_put("a", "old"));
    fixture_do_op(&fixture, op_put("b", "old"));
}

static void end(void)
{
    fixture_fini(&fixture);
}

TestSuite(passing, .init = begin, .fini = end);

static void prepare_write_of_b(void)
{
    const struct round_name round = {
        .orderer = FIXTURE_GROUP + 1, .number = 1, .deadline = UINT64_MAX};
    const struct round_step step =
        round_step_prepare(round, FIXTURE_GROUP, (struct wire_op[]){op_put("b", "new")}, 1);
    fixture_do(&fixture, step.ops, step.count);
    cr_assert_eq(shard_round_part_count(fixture.machine), 1);
}

/* Evaluates a read as a leader does at which the read came when the group had the clock `came`. */
static bool is_answered(const struct wire_op *ops, uint16_t count, uint64_t came)
{
    uint8_t bytes[256];
    size_t size = wire_request_begin(bytes, sizeof(bytes), fixture_client(), 1, UINT64_MAX, 0);
    for (uint16_t i = 0; i < count; i++)
        size += wire_op_write(bytes + size, sizeof(bytes) - size, &ops[i]);
    wire_request_end(bytes, size, count);
    struct wire_request read = wire_request_reread(base_bytes_of(bytes, size));
    read.passes_parts = shard_request_may_pass_parts(fixture.machine, &read, came);
    return shard_machine_read(fixture.machine, &read, 0 /* stamp */, NULL, fixture.outcomes) ==
           TORC_OK;
}

Test(passing, a_read_passes_only_a_part_that_came_after_it)
{
    const struct wire_op get = op_get("b");
    uint64_t early = fixture_info(&fixture).clock;
    prepare_write_of_b();
    cr_assert(is_answered(&get, 1, early));
    cr_assert(!is_answered(&get, 1, fixture_info(&fixture).clock),
              "the read misses a round that may have ended");
}

/* While the read waits for the disk, a client sees the round in another group, and then writes a. */
Test(passing, a_read_of_two_keys_passes_no_part)
{
    uint64_t early = fixture_info(&fixture).clock;
    prepare_write_of_b();
    fixture_do_op(&fixture, op_put("a", "new"));
    cr_assert(!is_answered((struct wire_op[]){op_get("a"), op_get("b")}, 2, early),
              "the read sees the later write without the round");
}

/* A part sees its keys as they were at its prepare. So both additions find the old value, which then expires. */
Test(passing, a_part_writes_a_key_that_has_expired_since_its_prepare)
{
    const struct round_name round = {.orderer = FIXTURE_GROUP, .number = 1, .deadline = UINT64_MAX};
    struct wire_op put = op_put("n", "40");
    put.expiry_mode = WIRE_EXPIRY_RELATIVE;
    put.b = 10;
    fixture_do_op(&fixture, put);
    struct round_step step = round_step_prepare(
        round, FIXTURE_GROUP, (struct wire_op[]){op_add("n", 1), op_add("n", 1)}, 2);
    fixture_do(&fixture, step.ops, step.count);
    fixture_sleep(&fixture, 20);
    step = round_step_decide(round, (struct round_choice){.groups = {FIXTURE_GROUP}});
    struct wire_answer answer = fixture_do(&fixture, step.ops, step.count), results;
    step = round_step_commit(round, FIXTURE_GROUP, fixture_result(&answer, 0).bytes);
    answer = fixture_do(&fixture, step.ops, step.count);
    cr_assert_eq(wire_answer_read(fixture_result(&answer, 0).bytes, &results), TORC_OK);
    cr_assert_eq(fixture_result(&results, 1).number, 42);
    cr_assert_eq(fixture_do_op(&fixture, op_add("n", 1)).number, 1);
}
