#include "shard/leader/moves.h"
#include "tests/unit/shard/leader/service_bench.h"

enum { OTHER = 9, NUMBER = 2 };

static const uint8_t all_won[1 << VNODE_BITS] = {SHARD_WINS, SHARD_WINS, SHARD_WINS, SHARD_WINS};
static const struct shard_settlement settlement = {.shares = {all_won, sizeof(all_won)}};
static const struct txn_attempt attempt = {OTHER, {1, 1, 1}, 1};

static unsigned said[TXN_SAYS_ABORTED + 1];
static enum txn_vote last_vote;

static void note_message(void *context, const struct shard_leader_message *message)
{
    (void)context;
    said[message->transaction->type]++;
    if (message->transaction->type == TXN_SAYS_VOTE)
        last_vote = message->transaction->vote;
}

static struct bench *begin(void)
{
    struct bench *bench = bench_begin();
    bench->rig.turn.message = note_message;
    return bench;
}

/* Another group's leader says something about its attempt. */
static void tell(struct bench *bench, enum txn_message_type type)
{
    if (type == TXN_SAYS_PREPARE)
        add(bench, put("k", "prepared"));
    const struct txn_message message = {.type = type,
                                        .from = OTHER,
                                        .to = RIG_GROUP,
                                        .attempt = attempt,
                                        .mark = attempt,
                                        .age = {UINT64_MAX / 4, 1, 2, bench->number},
                                        .payload = base_bytes_of(bench->message, bench->size)};
    cr_assert_eq(shard_service_transaction(bench->service, &message), TORC_OK);
    bench->size = bench->count = 0;
    rig_run(&bench->rig, 30);
}

static enum torc_status drained(struct bench *bench)
{
    const char *text;
    return shard_service_drained(bench->service, &text);
}

static void take_step_3(struct bench *bench)
{
    held_for = bench->map.recovery.begun = NUMBER;
    rig_run(&bench->rig, 10);
}

static void settle(struct bench *bench)
{
    const char *text;
    cr_assert_eq(shard_service_settle(bench->service, &settlement, &text), TORC_BUSY);
    rig_run(&bench->rig, 10);
    cr_assert_eq(shard_service_settle(bench->service, &settlement, &text), TORC_OK);
}

Test(service_recover, a_held_leader_serves_its_keys_and_prepares_nothing)
{
    struct bench *bench = begin();
    held_for = NUMBER;
    uint64_t number = add(bench, put("k", "v"));
    send(bench);
    tell(bench, TXN_SAYS_PREPARE);
    cr_assert_eq(status_of(bench, number), WIRE_DONE);
    cr_assert_eq(last_vote, TXN_VOTE_AGAIN);
    held_for = 0;
    tell(bench, TXN_SAYS_PREPARE);
    cr_assert_eq(last_vote, TXN_VOTE_YES);
    bench_end(bench);
}

Test(service_recover, a_shard_reports_when_its_prepared_attempts_have_ended)
{
    struct bench *bench = begin();
    tell(bench, TXN_SAYS_PREPARE);
    take_step_3(bench);
    cr_assert_eq(drained(bench), TORC_BUSY);
    tell(bench, TXN_SAYS_COMMIT);
    cr_assert_eq(said[TXN_SAYS_ACKNOWLEDGE], 1);
    cr_assert_eq(drained(bench), TORC_OK);
    bench_end(bench);
}

/* Before step 3 another survivor may not hold yet. After RECOVER the attempt may be a new one. */
Test(service_recover, a_lost_commit_is_acknowledged_only_during_the_drain)
{
    struct bench *bench = begin();
    held_for = NUMBER;
    tell(bench, TXN_SAYS_COMMIT);
    cr_assert(said[TXN_SAYS_ACKNOWLEDGE] == 0 && drained(bench) == TORC_BUSY);
    take_step_3(bench);
    tell(bench, TXN_SAYS_COMMIT);
    cr_assert_eq(said[TXN_SAYS_ACKNOWLEDGE], 1);
    cr_assert_eq(shard_service_recovery(bench->service), 0);
    settle(bench);
    tell(bench, TXN_SAYS_COMMIT);
    cr_assert_eq(said[TXN_SAYS_ACKNOWLEDGE], 1);
    cr_assert_eq(shard_service_recovery(bench->service), NUMBER);
    bench_end(bench);
}

/* Its successor may have prepared the attempt, and would abort it once the coordinator has forgotten. */
Test(service_recover, a_leader_that_is_cut_off_neither_acknowledges_nor_reports)
{
    struct bench *bench = begin();
    bench->rig.cut = true;
    take_step_3(bench);
    tell(bench, TXN_SAYS_COMMIT);
    cr_assert(said[TXN_SAYS_ACKNOWLEDGE] == 0 && drained(bench) == TORC_BUSY);
    rig_depose(&bench->rig);
    cr_assert_eq(drained(bench), TORC_NOT_LEADER);
    bench_end(bench);
}

Test(service_recover, a_forced_shard_serves_only_after_recover)
{
    struct bench *bench = begin();
    /* The machine has the row in memory, as if it had been opened after FORCE. */
    ((struct shard_loss *)shard_machine_loss(shard_service_machine(bench->service)))->waits = true;
    take_step_3(bench);
    uint64_t write = add(bench, put("k", "v")), read = add(bench, get("k"));
    uint64_t stale = add_read(bench, "k", WIRE_REQUEST_STALE, 60000);
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert(status_of(bench, write) == WIRE_BUSY && status_of(bench, read) == WIRE_BUSY);
    cr_assert_eq(status_of(bench, stale), WIRE_BUSY);
    settle(bench);
    write = add(bench, put("k", "v"));
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert_eq(status_of(bench, write), WIRE_DONE);
    bench_end(bench);
}

/* A later run may still give the vnode back, so its rows stay until the hold ends. */
Test(service_recover, lost_vnodes_are_deleted_after_the_hold)
{
    static const uint8_t none_won[1 << VNODE_BITS];
    const struct shard_settlement loses = {.shares = {none_won, sizeof(none_won)}};
    struct bench *bench = begin();
    const struct shard_machine *machine = shard_service_machine(bench->service);
    const char *text;
    take_step_3(bench);
    cr_assert_eq(shard_service_settle(bench->service, &loses, &text), TORC_BUSY);
    rig_run(&bench->rig, 5000);
    cr_assert_not(shard_machine_owns(machine, 0) || shard_machine_is_unused(machine));
    held_for = 0;
    rig_run(&bench->rig, 5000);
    cr_assert(shard_machine_is_unused(machine));
    bench_end(bench);
}

/* A mover would delete the rows of the vnodes that the first run has taken from the shard. */
Test(service_recover, a_later_run_finds_the_rows_of_lost_vnodes)
{
    static const uint8_t none_won[1 << VNODE_BITS];
    const struct shard_settlement loses = {.shares = {none_won, sizeof(none_won)}};
    struct bench *bench = begin();
    const char *text;
    add(bench, put("k", "v"));
    send(bench);
    take_step_3(bench);
    cr_assert_eq(shard_service_settle(bench->service, &loses, &text), TORC_BUSY);
    rig_run(&bench->rig, 10);
    held_for = NUMBER + 1;
    rig_run(&bench->rig, 5000);
    cr_assert_not(shard_machine_is_unused(shard_service_machine(bench->service)),
                  "the rows are deleted");
    bench_end(bench);
}
