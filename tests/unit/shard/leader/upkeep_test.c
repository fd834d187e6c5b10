#include "shard/leader/upkeep.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "shard/machine/state/counts.h"
#include "tests/lib/machine_fixture.h"

/* Upkeep for one machine, with a log that applies entries when the test says so. */
struct keeper {
    struct fixture fixture;
    struct shard_upkeep upkeep;
    struct cluster_birth birth;
    struct cluster_map map;
    bool log_full;
    uint32_t proposed;      /* Number of proposed entries. */
    enum wire_op_type type; /* Type of the last one. */
};

static uint64_t propose_entry(void *context, struct base_bytes request)
{
    struct keeper *keeper = context;
    if (keeper->log_full)
        return 0;
    struct wire_request read;
    struct wire_op op;
    size_t cursor = 0;
    cr_assert_eq(wire_request_read(request, &keeper->fixture.config.limits, &read), TORC_OK);
    cr_assert(wire_op_next(&read, &cursor, &op));
    keeper->type = op.type;
    keeper->proposed++;
    fixture_request_encoded(&keeper->fixture, request);
    return fixture_info(&keeper->fixture).applied + 1;
}

static void turn(struct keeper *keeper)
{
    struct shard_leader_sink sink = {.propose_entry = propose_entry, .context = keeper};
    shard_upkeep_turn(&keeper->upkeep, keeper->fixture.stamp, &sink);
}

/* Runs a turn that must propose one entry of this type, and applies the entry. */
static void turn_applies(struct keeper *keeper, enum wire_op_type type)
{
    uint32_t before = keeper->proposed;
    turn(keeper);
    cr_assert_eq(keeper->proposed, before + 1);
    cr_assert_eq(keeper->type, type);
    fixture_apply(&keeper->fixture);
    fixture_write(&keeper->fixture);
}

static void begin(struct keeper *keeper)
{
    fixture_init_bare(&keeper->fixture);
    keeper->fixture.level = TORC_LEVEL_MAX;
    keeper->upkeep = (struct shard_upkeep){.allocator = keeper->fixture.allocator,
                                           .birth = &keeper->birth,
                                           .map = &keeper->map,
                                           .machine = keeper->fixture.machine};
    keeper->upkeep.witness.machine = keeper->fixture.machine;
    keeper->upkeep.remover = (struct shard_remover){.allocator = keeper->fixture.allocator,
                                                    .machine = keeper->fixture.machine,
                                                    .request_size_max = 1 << 20};
}

/* Applies GENESIS, and the counts that each new group needs. Only the first adds to `proposed`. */
static void create(struct keeper *keeper)
{
    turn_applies(keeper, WIRE_OP_GENESIS);
    while (!shard_counts_are_filled(keeper->fixture.machine)) {
        keeper->upkeep.now_ms += 100;
        turn(keeper);
        fixture_apply(&keeper->fixture);
        fixture_write(&keeper->fixture);
    }
    keeper->proposed = 1;
}

/* The first entry gives a new group its vnodes. After the counts nothing more is due. */
Test(upkeep, the_first_entry_is_genesis)
{
    uint32_t vnodes[] = {3, 7};
    struct keeper keeper = {.birth = {.vnode_count = 2, .vnodes = vnodes}};
    begin(&keeper);
    create(&keeper);
    cr_assert_eq(fixture_info(&keeper.fixture).vnodes_owned, 2);
    cr_assert(shard_machine_owns(keeper.fixture.machine, 7));
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 1);
    fixture_fini(&keeper.fixture);
}

/* A new group may own no vnodes. */
Test(upkeep, a_group_without_vnodes_begins)
{
    struct keeper keeper = {0};
    begin(&keeper);
    create(&keeper);
    cr_assert(fixture_info(&keeper.fixture).genesis);
    cr_assert_eq(fixture_info(&keeper.fixture).vnodes_owned, 0);
    fixture_fini(&keeper.fixture);
}

/* A group that is to be removed is closed when it owns nothing any more. */
Test(upkeep, a_closing_group_ends)
{
    uint32_t vnodes[] = {3};
    struct keeper keeper = {.birth = {.vnode_count = 1, .vnodes = vnodes}};
    begin(&keeper);
    create(&keeper);
    keeper.upkeep.closes = true;
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 1); /* The group still owns a vnode. */
    fixture_fini(&keeper.fixture);
    struct keeper empty = {0};
    begin(&empty);
    create(&empty);
    turn(&empty);
    cr_assert_eq(empty.proposed, 1);
    empty.upkeep.closes = true;
    turn_applies(&empty, WIRE_OP_CLOSE);
    cr_assert(fixture_info(&empty.fixture).closed);
    turn(&empty);
    cr_assert_eq(empty.proposed, 2);
    fixture_fini(&empty.fixture);
}

/* To remove an expired key, the first entry moves the clock and the second removes the key. The
 * second waits until the first is applied. */
Test(upkeep, expired_keys_go_one_entry_at_a_time)
{
    uint32_t vnodes[16];
    struct keeper keeper = {.birth = {.vnode_count = 16, .vnodes = vnodes}};
    for (uint32_t i = 0; i < 16; i++)
        vnodes[i] = i;
    begin(&keeper);
    create(&keeper);
    fixture_do_op(&keeper.fixture, op_put_for("k", "v", 100));
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 1);
    fixture_sleep(&keeper.fixture, 100);
    keeper.log_full = true;
    turn(&keeper);
    cr_assert_not(shard_upkeep_is_waiting(&keeper.upkeep));
    keeper.log_full = false;
    turn(&keeper);
    cr_assert_eq(keeper.type, WIRE_OP_TICK);
    cr_assert(shard_upkeep_is_waiting(&keeper.upkeep));
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 2);
    fixture_apply(&keeper.fixture);
    fixture_write(&keeper.fixture);
    turn_applies(&keeper, WIRE_OP_REMOVE_EXPIRED);
    cr_assert_eq(fixture_space_count(&keeper.fixture, 'd'), 0);
    cr_assert_eq(fixture_space_count(&keeper.fixture, 'e'), 0);
    fixture_fini(&keeper.fixture);
}

/* A read that found an expired key gets a TICK. A new leadership forgets that it was wanted. */
Test(upkeep, a_read_can_have_the_clock_moved)
{
    struct keeper keeper = {0};
    begin(&keeper);
    create(&keeper);
    keeper.upkeep.tick_wanted = true;
    turn_applies(&keeper, WIRE_OP_TICK);
    cr_assert_not(keeper.upkeep.tick_wanted);
    keeper.upkeep.slot = 1000;
    keeper.upkeep.tick_wanted = true;
    shard_upkeep_reset(&keeper.upkeep);
    cr_assert_not(shard_upkeep_is_waiting(&keeper.upkeep));
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 2);
    fixture_fini(&keeper.fixture);
}

/* After a burst of writes no entry comes that would delete their records, so the leader proposes some. */
Test(upkeep, an_idle_group_frees_its_records)
{
    uint32_t vnodes[16];
    struct keeper keeper = {.birth = {.vnode_count = 16, .vnodes = vnodes}};
    struct fixture *fixture = &keeper.fixture;
    for (uint32_t i = 0; i < 16; i++)
        vnodes[i] = i;
    begin(&keeper);
    create(&keeper);
    fixture->config.records_bytes_max = 64 << 20; /* The entries name this limit. */
    while (fixture_info(fixture).records_bytes < 4 << 20) {
        const struct wire_op put = op_put("k", "v");
        for (int i = 0; i < 500; i++)
            fixture_request(fixture, &put, 1);
        fixture_apply(fixture);
        fixture_write(fixture);
    }
    turn(&keeper);
    cr_assert_eq(keeper.proposed, 1);
    fixture_sleep(fixture, shard_upkeep_records_at(&keeper.upkeep, 0 /* now */, fixture->stamp));
    while (fixture_info(fixture).records_bytes > 1 << 20)
        turn_applies(&keeper, WIRE_OP_TICK);
    cr_assert_eq(shard_upkeep_records_at(&keeper.upkeep, 0 /* now */, fixture->stamp), BASE_NEVER);
    fixture_fini(fixture);
}
