#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "tests/lib/machine_fixture.h"

/* The fixture's group, OWN, participates in attempts that OTHER coordinates, and coordinates some
 * itself. */
enum { OTHER = 9, OWN = FIXTURE_GROUP };

static struct txn_attempt attempt_of(uint32_t group, uint64_t counter)
{
    return (struct txn_attempt){group, {3, 1, 1}, counter};
}

static struct txn_age age_of(uint64_t number)
{
    return (struct txn_age){.time = base_hlc_from_ms(FIXTURE_START_MS + 60000),
                            .client_high = 5,
                            .client_low = 6,
                            .number = number};
}

static struct wire_op op_check_value(const char *key, const char *value)
{
    return (struct wire_op){.type = WIRE_OP_CHECK,
                            .condition = WIRE_IF_VALUE,
                            .key = base_bytes_text(key),
                            .value = base_bytes_text(value)};
}

static size_t part_write(uint8_t *at, size_t capacity, const struct txn_age *age,
                         const struct wire_op *ops, size_t count)
{
    size_t size =
        wire_request_begin(at, capacity, (struct wire_client_id){age->client_high, age->client_low},
                           age->number, age->time, 0 /* flags */);
    for (size_t i = 0; i < count; i++)
        size += wire_op_write(at + size, capacity - size, &ops[i]);
    wire_request_end(at, size, (uint16_t)count);
    return size;
}

static void add(struct fixture *fixture, enum wire_op_type type, uint8_t *request, size_t capacity,
                size_t value_size)
{
    size_t size = shard_txn_op_write(type, value_size, request, capacity);
    fixture_request_encoded(fixture, base_bytes_of(request, size));
}

static void apply(struct fixture *fixture)
{
    fixture_apply(fixture);
    fixture_write(fixture);
}

/* Returns the last outcome of a kind. Its kind is 0 if there is none. */
static struct shard_outcome outcome_of(const struct fixture *fixture, enum shard_outcome_kind kind)
{
    struct shard_outcome outcome, found = {0};
    size_t cursor = 0;
    while (shard_outcomes_next(fixture->outcomes, &cursor, &outcome)) {
        if (outcome.kind == kind)
            found = outcome;
    }
    return found;
}

static void add_prepare(struct fixture *fixture, const struct txn_attempt *attempt,
                        const struct txn_age *age, const struct wire_op *ops, size_t count)
{
    uint8_t part[1024], request[2048];
    struct txn_entry_prepare entry = {
        .attempt = *attempt,
        .mark = attempt_of(attempt->group, 1),
        .age = *age,
        .request = base_bytes_of(part, part_write(part, sizeof(part), age, ops, count)),
    };
    size_t size = txn_entry_prepare_write(&entry, request + SHARD_TXN_VALUE_AT);
    cr_assert_eq(size, txn_entry_prepare_size(&entry));
    add(fixture, WIRE_OP_TXN_PREPARE, request, sizeof(request), size);
}

static enum txn_prepare_result prepare(struct fixture *fixture, const struct txn_attempt *attempt,
                                       uint64_t number, const struct wire_op *ops, size_t count)
{
    struct txn_age age = age_of(number);
    add_prepare(fixture, attempt, &age, ops, count);
    apply(fixture);
    struct shard_outcome outcome = outcome_of(fixture, SHARD_TXN_PREPARE);
    cr_assert_eq(txn_attempt_compare(&outcome.attempt, attempt), 0);
    return outcome.result;
}

static void end_marked(struct fixture *fixture, const struct txn_attempt *attempt,
                       enum txn_state end, uint64_t mark)
{
    uint8_t request[256];
    struct txn_entry_end entry = {*attempt, attempt_of(attempt->group, mark), end};
    txn_entry_end_write(&entry, request + SHARD_TXN_VALUE_AT);
    add(fixture, WIRE_OP_TXN_END, request, sizeof(request), TXN_ENTRY_END_SIZE);
    apply(fixture);
    cr_assert_eq(outcome_of(fixture, SHARD_TXN_END).kind, SHARD_TXN_END);
}

static void end(struct fixture *fixture, const struct txn_attempt *attempt, enum txn_state how)
{
    end_marked(fixture, attempt, how, 1);
}

static struct base_bytes done_answer(uint8_t *at, size_t capacity, uint64_t number)
{
    size_t size = wire_answer_begin(at, capacity, WIRE_DONE, number, 1, 0);
    struct wire_result result = {.kind = WIRE_RESULT_OK};
    size += wire_result_write(at + size, capacity - size, &result);
    wire_answer_end(at, size, 1);
    return base_bytes_of(at, size);
}

/* Adds a COMMIT or a PRECOMMIT. `number` 0: it has no answer. */
static void add_commit(struct fixture *fixture, enum wire_op_type type,
                       const struct txn_attempt *attempt, uint64_t number)
{
    uint8_t request[512], answer[128], groups[8];
    base_put_le32(groups, OWN);
    base_put_le32(groups + 4, OTHER);
    struct txn_entry_commit entry = {
        .attempt = *attempt,
        .age = age_of(number),
        .vnode = 3,
        .groups = base_bytes_of(groups, sizeof(groups)),
        .answer = done_answer(answer, sizeof(answer), number),
    };
    entry.answer.size *= number != 0;
    size_t size = txn_entry_commit_write(&entry, request + SHARD_TXN_VALUE_AT);
    cr_assert_eq(size, txn_entry_commit_size(&entry));
    add(fixture, type, request, sizeof(request), size);
}

static void commit(struct fixture *fixture, const struct txn_attempt *attempt, uint64_t number)
{
    add_commit(fixture, WIRE_OP_TXN_COMMIT, attempt, number);
    apply(fixture);
}

static enum txn_state state_of(const struct fixture *fixture, const struct txn_attempt *attempt)
{
    return txn_participant_state(shard_machine_participant(fixture->machine), attempt);
}

static void expect_value(struct fixture *fixture, const char *key, const char *value)
{
    struct wire_op get = op_get(key);
    struct wire_answer answer;
    cr_assert_eq(fixture_read(fixture, &get, 1, &answer), TORC_OK);
    struct wire_result result = fixture_result(&answer, 0);
    if (value == NULL)
        cr_assert_eq(result.kind, WIRE_RESULT_NIL);
    else
        cr_assert(bytes_are(result.bytes, value), "%s", key);
}

/* A commit makes all prepared changes, with the versions that the prepared answer has. Nothing is
 * visible before. It works in the same way if the group restarts in between. */
static void prepare_and_commit(bool reopened)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    struct store_value held;
    struct wire_answer answer;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("a", "1"));
    fixture_do_op(&fixture, op_put_for("b", "2", 5000));
    struct wire_op ops[] = {op_check_value("a", "1"), op_put("a", "10"), op_append("a", "0"),
                            op_delete("b"), op_put_for("c", "3", 1000)};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 5), TXN_PREPARE_DONE);
    uint64_t indexed = fixture_space_count(&fixture, 'e');
    cr_assert_eq(indexed, 1);
    if (reopened)
        fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, &attempt), TXN_PREPARED);
    cr_assert_eq(shard_machine_prepared_answer(fixture.machine, &attempt, &held), TORC_OK);
    cr_assert_eq(wire_answer_read(held.bytes, &answer), TORC_OK);
    cr_assert_eq(answer.result_count, 5);
    uint64_t version = fixture_result(&answer, 2).version;
    cr_assert_eq(fixture_result(&answer, 3).number, 1);
    store_value_release(&held);
    end(&fixture, &attempt, TXN_COMMITTED);
    expect_value(&fixture, "a", "100");
    expect_value(&fixture, "b", NULL);
    expect_value(&fixture, "c", "3");
    struct wire_result stat = fixture_do_op(&fixture, op_stat("a"));
    cr_assert_eq(stat.version, version);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    cr_assert_eq(state_of(&fixture, &attempt), TXN_COMMITTED);
    fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, &attempt), TXN_COMMITTED);
    fixture_fini(&fixture);
}

Test(machine_txn, a_commit_does_what_was_prepared)
{
    prepare_and_commit(false);
    prepare_and_commit(true);
}

Test(machine_txn, the_settled_clock_stays_below_prepared_versions)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    fixture_init_large(&fixture);
    uint64_t earlier = fixture_do_op(&fixture, op_put("earlier", "1")).version;
    fixture_sleep(&fixture, 1);
    struct wire_op ops[] = {op_put("a", "2"), op_put("b", "2")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 2), TXN_PREPARE_DONE);
    fixture_sleep(&fixture, 1);
    fixture_do_op(&fixture, op_put("later", "1"));
    const struct shard_settled settled = shard_machine_settled(fixture.machine);
    cr_assert_geq(settled.clock, earlier);
    end(&fixture, &attempt, TXN_COMMITTED);
    cr_assert_gt(fixture_do_op(&fixture, op_get("a")).version, settled.clock);
    cr_assert_eq(shard_machine_settled(fixture.machine).unversioned_at, settled.unversioned_at);
    fixture_fini(&fixture);
}

/* An abort only releases the locks. A late PREPARE of the attempt does not take them again. */
Test(machine_txn, an_abort_leaves_nothing)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("a", "1"));
    struct wire_op ops[] = {op_put("a", "2"), op_put("b", "2")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 2), TXN_PREPARE_DONE);
    end(&fixture, &attempt, TXN_ABORTED);
    expect_value(&fixture, "a", "1");
    expect_value(&fixture, "b", NULL);
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 2), TXN_PREPARE_OVER);
    cr_assert_eq(txn_locks_count(txn_participant_locks(shard_machine_participant(fixture.machine))),
                 0);
    fixture_fini(&fixture);
}

/* A request that needs a locked key does nothing, is not recorded, and is returned to the leader.
 * Reads wait for exclusive locks only. Requests for other keys go ahead. */
Test(machine_txn, locks_keep_others_away)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    struct wire_answer answer;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("r", "1"));
    struct wire_op ops[] = {op_check_value("r", "1"), op_put("w", "2")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 2), TXN_PREPARE_DONE);
    uint64_t records = fixture_info(&fixture).records_count;
    struct wire_op both[] = {op_put("free", "1"), op_put("r", "3")};
    uint64_t blocked = fixture_request(&fixture, both, 2);
    struct wire_op other = op_put("other", "4");
    uint64_t ahead = fixture_request(&fixture, &other, 1);
    apply(&fixture);
    struct shard_outcome outcome = outcome_of(&fixture, SHARD_LOCKED);
    cr_assert_eq(outcome.number, blocked);
    struct wire_request again;
    cr_assert_eq(wire_request_read(outcome.answer, &fixture.config.limits, &again), TORC_OK);
    cr_assert_eq(again.number, blocked);
    cr_assert_eq(fixture_answer(&fixture, ahead).status, WIRE_DONE);
    cr_assert_eq(fixture_info(&fixture).records_count, records + 1);
    expect_value(&fixture, "free", NULL);
    expect_value(&fixture, "r", "1");
    struct wire_op get = op_get("w");
    cr_assert_eq(fixture_read(&fixture, &get, 1, &answer), TORC_BUSY);
    struct wire_op clear = op_walk(WIRE_OP_CLEAR, 0, 100);
    (void)fixture_request(&fixture, &clear, 1);
    apply(&fixture);
    cr_assert_eq(outcome_of(&fixture, SHARD_LOCKED).kind, SHARD_LOCKED);
    end(&fixture, &attempt, TXN_COMMITTED);
    expect_value(&fixture, "w", "2");
    fixture_fini(&fixture);
}

/* A PREPARE takes no locks and stores nothing if a key is locked, or if a CHECK fails. In the
 * second case, the answer names the CHECK. */
Test(machine_txn, a_refused_prepare_locks_nothing)
{
    struct fixture fixture;
    struct txn_attempt first = attempt_of(OTHER, 1), second = attempt_of(OTHER, 2);
    struct txn_attempt third = attempt_of(OTHER, 3);
    struct wire_answer answer;
    fixture_init(&fixture);
    struct wire_op one[] = {op_put("a", "1")}, two[] = {op_put("b", "2"), op_get("a")};
    struct wire_op failing[] = {op_put("c", "3"), op_check_value("c", "0")};
    cr_assert_eq(prepare(&fixture, &first, 1, one, 1), TXN_PREPARE_DONE);
    uint64_t rows = fixture_space_count(&fixture, 'g');
    cr_assert_eq(prepare(&fixture, &second, 2, two, 2), TXN_PREPARE_BLOCKED);
    cr_assert_eq(prepare(&fixture, &third, 3, failing, 2), TXN_PREPARE_REFUSED);
    struct shard_outcome outcome = outcome_of(&fixture, SHARD_TXN_PREPARE);
    cr_assert_eq(wire_answer_read(outcome.answer, &answer), TORC_OK);
    cr_assert_eq(answer.status, WIRE_CHECK_FAILED);
    cr_assert_eq(answer.detail, 1);
    cr_assert_eq(fixture_space_count(&fixture, 'g'), rows);
    cr_assert_eq(state_of(&fixture, &second), TXN_UNSEEN);
    end(&fixture, &first, TXN_COMMITTED);
    cr_assert_eq(prepare(&fixture, &second, 2, two, 2), TXN_PREPARE_DONE);
    cr_assert_eq(prepare(&fixture, &second, 2, two, 2), TXN_PREPARE_DONE); /* A repeated entry. */
    end(&fixture, &second, TXN_ABORTED);
    fixture_fini(&fixture);
}

/* One COMMIT entry commits the coordinator's own part, records the answer for retries, and stores
 * the participants until FORGET says that all of them have applied the commit. */
Test(machine_txn, the_commit_of_the_coordinator)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OWN, 1), found;
    struct base_bytes groups;
    fixture_init(&fixture);
    struct wire_op ops[] = {op_put("a", "1")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 1), TXN_PREPARE_DONE);
    commit(&fixture, &attempt, 1);
    cr_assert_eq(outcome_of(&fixture, SHARD_TXN_COMMIT).kind, SHARD_TXN_COMMIT);
    cr_assert_eq(fixture_answer(&fixture, 1).status, WIRE_DONE);
    expect_value(&fixture, "a", "1");
    fixture_reopen(&fixture);
    cr_assert(shard_machine_unfinished(fixture.machine, 0, &found, &groups));
    cr_assert_eq(txn_attempt_compare(&found, &attempt), 0);
    cr_assert_eq(groups.size, 8);
    struct txn_attempt second = attempt_of(OWN, 2);
    cr_assert_eq(prepare(&fixture, &second, 1, ops, 1), TXN_PREPARE_REFUSED);
    uint8_t request[256];
    txn_attempt_write(request + SHARD_TXN_VALUE_AT, &attempt);
    add(&fixture, WIRE_OP_TXN_FORGET, request, sizeof(request), TXN_ATTEMPT_SIZE);
    apply(&fixture);
    cr_assert_eq(outcome_of(&fixture, SHARD_TXN_FORGET).kind, SHARD_TXN_FORGET);
    cr_assert_not(shard_machine_unfinished(fixture.machine, 0, &found, &groups));
    fixture_reopen(&fixture);
    cr_assert_not(shard_machine_unfinished(fixture.machine, 0, &found, &groups));
    fixture_fini(&fixture);
}

static void add_refusal(struct fixture *fixture, uint64_t number)
{
    uint8_t request[256], answer[64];
    size_t size =
        wire_answer_begin(answer, sizeof(answer), WIRE_CHECK_FAILED, number, 1, 2 /* detail */);
    wire_answer_end(answer, size, 0);
    struct txn_entry_refuse entry = {age_of(number), 3, base_bytes_of(answer, size)};
    size = txn_entry_refuse_write(&entry, request + SHARD_TXN_VALUE_AT);
    add(fixture, WIRE_OP_TXN_REFUSE, request, sizeof(request), size);
    apply(fixture);
}

/* A refusal is recorded once. While an attempt of the transaction is prepared, it does nothing: the
 * attempt may still commit. */
Test(machine_txn, a_refusal_does_nothing_while_an_attempt_may_commit)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OWN, 1);
    fixture_init(&fixture);
    struct wire_op ops[] = {op_put("a", "1")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 1), TXN_PREPARE_DONE);
    uint64_t records = fixture_info(&fixture).records_count;
    add_refusal(&fixture, 1);
    cr_assert_eq(outcome_of(&fixture, SHARD_ANSWERED).kind, 0);
    cr_assert_eq(fixture_info(&fixture).records_count, records);
    end(&fixture, &attempt, TXN_ABORTED);
    add_refusal(&fixture, 1);
    cr_assert_eq(fixture_answer(&fixture, 1).status, WIRE_CHECK_FAILED);
    cr_assert_eq(fixture_info(&fixture).records_count, records + 1);
    add_refusal(&fixture, 1);
    cr_assert_eq(fixture_info(&fixture).records_count, records + 1);
    fixture_fini(&fixture);
}

/* A key does not expire while a transaction has locked it, and expires when the lock is
 * released. */
Test(machine_txn, a_locked_key_does_not_expire)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put_for("a", "1", 100));
    struct wire_op ops[] = {op_check_value("a", "1"), op_put("b", "2")};
    cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 2), TXN_PREPARE_DONE);
    fixture_sleep(&fixture, 1000);
    fixture_do_op(&fixture, op_put("other", "1")); /* The clock goes on. */
    expect_value(&fixture, "a", "1");
    uint8_t request[512];
    size_t size = 0;
    cr_assert_eq(shard_removal_write(fixture.machine, 10, request, sizeof(request), &size),
                 TORC_OK);
    cr_assert_eq(size, 0);
    end(&fixture, &attempt, TXN_COMMITTED);
    expect_value(&fixture, "a", NULL);
    expect_value(&fixture, "b", "2");
    fixture_fini(&fixture);
}

static uint64_t key_count(struct fixture *fixture)
{
    struct wire_op count = op_walk(WIRE_OP_COUNT, 0, 100);
    struct wire_answer answer;
    cr_assert_eq(fixture_read(fixture, &count, 1, &answer), TORC_OK);
    return base_get_le64(fixture_result(&answer, 0).bytes.data);
}

/* A second reader may share a lock until the key is due. After that it gives way, since the key goes
 * with the last lock from before. Walks see the key for as long as reads do. */
Test(machine_txn, no_new_reader_locks_a_key_that_is_due)
{
    for (int reopened = 0; reopened <= 1; reopened++) {
        struct fixture fixture;
        struct txn_attempt first = attempt_of(OTHER, 1), second = attempt_of(OTHER, 2),
                           late = attempt_of(OTHER, 3), retry = attempt_of(OTHER, 4);
        struct wire_op get = op_get("a");
        fixture_init(&fixture);
        fixture.level = TORC_LEVEL_MAX;
        fixture_do_op(&fixture, op_put_for("a", "1", 100));
        cr_assert_eq(prepare(&fixture, &first, 1, &get, 1), TXN_PREPARE_DONE);
        fixture_sleep(&fixture, 99);
        cr_assert_eq(prepare(&fixture, &second, 2, &get, 1), TXN_PREPARE_DONE);
        fixture_sleep(&fixture, 1);
        if (reopened)
            fixture_reopen(&fixture);
        cr_assert_eq(prepare(&fixture, &late, 3, &get, 1), TXN_PREPARE_AGAIN);
        cr_assert_eq(state_of(&fixture, &late), TXN_UNSEEN);
        end(&fixture, &first, TXN_COMMITTED);
        expect_value(&fixture, "a", "1");
        cr_assert_eq(key_count(&fixture), 1);
        end(&fixture, &second, TXN_COMMITTED);
        expect_value(&fixture, "a", NULL);
        cr_assert_eq(prepare(&fixture, &retry, 3, &get, 1), TXN_PREPARE_DONE);
        expect_value(&fixture, "a", NULL);
        cr_assert_eq(key_count(&fixture), 0);
        fixture_fini(&fixture);
    }
}

/* The next entry begins so many ticks before a millisecond ends. */
static void stamp_near_next_ms(struct fixture *fixture, uint64_t ticks)
{
    fixture->stamp = base_hlc_from_ms(base_hlc_to_ms(fixture->stamp) + 1) - ticks;
}

/* Returns the kind of a result in the answer of a prepared attempt. */
static enum wire_result_kind prepared_kind(struct fixture *fixture,
                                           const struct txn_attempt *attempt, size_t index)
{
    struct store_value held;
    struct wire_answer answer;
    cr_assert_eq(shard_machine_prepared_answer(fixture->machine, attempt, &held), TORC_OK);
    cr_assert_eq(wire_answer_read(held.bytes, &answer), TORC_OK);
    enum wire_result_kind kind = fixture_result(&answer, index).kind;
    store_value_release(&held);
    return kind;
}

/* Logs from below level 7 may have a PREPARE that writes a key, runs past its expiry, and writes it
 * again. Each operation that keeps the expiry must apply, wherever the millisecond ends. */
Test(machine_txn, a_key_may_expire_inside_a_prepare)
{
    struct wire_op keep = op_put("k", "2");
    keep.expiry_mode = WIRE_EXPIRY_KEEP;
    const struct wire_op seconds[] = {op_append("k", "0"),        op_add("k", 1),
                                      op_set_range("k", 1, "0"),  op_set_bit("k", 7, false),
                                      op_add_decimal("k", "0.5"), keep};
    for (size_t i = 0; i < 8 * sizeof(seconds) / sizeof(seconds[0]); i++) {
        struct fixture fixture;
        struct txn_attempt attempt = attempt_of(OTHER, 1);
        struct wire_op ops[] = {op_put_for("k", "1", 1), op_get("k"), seconds[i / 8]};
        fixture_init(&fixture);
        stamp_near_next_ms(&fixture, 1 + i % 8);
        cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 3), TXN_PREPARE_DONE);
        cr_assert_eq(prepared_kind(&fixture, &attempt, 1), WIRE_RESULT_BYTES);
        fixture_reopen(&fixture);
        fixture_sleep(&fixture, 2);
        end(&fixture, &attempt, TXN_COMMITTED);
        expect_value(&fixture, "k", NULL);
        fixture_fini(&fixture);
    }
}

/* From level 7 on, all operations of a request agree whether a key has expired. So do the readers that
 * meet the locks of a PREPARE. */
Test(machine_txn, time_stands_still_inside_a_request)
{
    for (uint64_t i = 0; i < 16; i++) {
        struct fixture fixture;
        struct txn_attempt attempt = attempt_of(OTHER, 1);
        struct wire_op ops[] = {op_get("k"), op_put("other", "1"), op_get("k")};
        fixture_init(&fixture);
        fixture.level = TORC_LEVEL_MAX;
        fixture_do_op(&fixture, op_put_for("k", "1", 1));
        stamp_near_next_ms(&fixture, 1 + i / 2);
        if (i % 2 == 0) {
            struct wire_answer answer = fixture_do(&fixture, ops, 3);
            cr_assert_eq(fixture_result(&answer, 0).kind, fixture_result(&answer, 2).kind);
        } else {
            cr_assert_eq(prepare(&fixture, &attempt, 1, ops, 3), TXN_PREPARE_DONE);
            enum wire_result_kind kind = prepared_kind(&fixture, &attempt, 0);
            cr_assert_eq(prepared_kind(&fixture, &attempt, 2), kind);
            expect_value(&fixture, "k", kind == WIRE_RESULT_NIL ? NULL : "1");
        }
        fixture_fini(&fixture);
    }
}

/* A raised mark deletes what is stored about finished attempts before it. */
Test(machine_txn, marks_forget_ends)
{
    struct fixture fixture;
    struct txn_attempt first = attempt_of(OTHER, 1), second = attempt_of(OTHER, 2);
    fixture_init(&fixture);
    end(&fixture, &first, TXN_ABORTED);
    uint64_t rows = fixture_space_count(&fixture, 'g');
    end_marked(&fixture, &second, TXN_ABORTED, 2);
    cr_assert_eq(fixture_space_count(&fixture, 'g'), rows); /* One row added, one deleted. */
    fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, &first), TXN_FORGOTTEN);
    cr_assert_eq(state_of(&fixture, &second), TXN_ABORTED);
    struct wire_op ops[] = {op_put("a", "1")};
    cr_assert_eq(prepare(&fixture, &first, 1, ops, 1), TXN_PREPARE_OVER);
    fixture_fini(&fixture);
}

/* A prepared attempt stays prepared when the mark passes it, also over a restart. It can still
 * commit. */
Test(machine_txn, a_prepared_attempt_outlives_its_mark)
{
    struct fixture fixture;
    struct txn_attempt first = attempt_of(OTHER, 1), second = attempt_of(OTHER, 2);
    fixture_init(&fixture);
    struct wire_op ops[] = {op_put("a", "1")};
    cr_assert_eq(prepare(&fixture, &first, 1, ops, 1), TXN_PREPARE_DONE);
    end_marked(&fixture, &second, TXN_ABORTED, 2);
    fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, &first), TXN_PREPARED);
    end_marked(&fixture, &first, TXN_COMMITTED, 2);
    expect_value(&fixture, "a", "1");
    cr_assert_eq(state_of(&fixture, &first), TXN_FORGOTTEN);
    fixture_fini(&fixture);
}

/* Invalid entries are malformed. A commit of an attempt that is not prepared stops the group:
 * otherwise one group would lose its part of a committed transaction. */
Test(machine_txn, invalid_entries_are_refused)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    struct txn_age age = age_of(1);
    uint8_t request[256] = {0};
    fixture_init(&fixture);
    struct wire_op walk = op_walk(WIRE_OP_COUNT, 0, 10);
    add_prepare(&fixture, &attempt, &age, &walk, 1);
    cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_MALFORMED);
    add(&fixture, WIRE_OP_TXN_FORGET, request, sizeof(request), TXN_ATTEMPT_SIZE - 1);
    cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_MALFORMED);
    struct txn_entry_end entry = {attempt, attempt, TXN_COMMITTED};
    txn_entry_end_write(&entry, request + SHARD_TXN_VALUE_AT);
    add(&fixture, WIRE_OP_TXN_END, request, sizeof(request), TXN_ENTRY_END_SIZE);
    cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_DAMAGED);
    fixture_fini(&fixture);
}

static size_t removal_size(struct fixture *fixture)
{
    uint8_t request[1024];
    size_t size;
    cr_assert_eq(shard_removal_write(fixture->machine, 10, request, sizeof(request), &size),
                 TORC_OK);
    return size;
}

/* While an expired key is locked, the leader neither removes it nor wakes up for it. When the lock
 * is released, the leader finds the key. */
Test(machine_txn, a_locked_key_that_expires_waits_for_the_lock)
{
    struct fixture fixture;
    fixture_init(&fixture);
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    struct wire_op put = op_put("k", "2");
    fixture_do_op(&fixture, op_put_for("k", "1", 100));
    fixture_do_op(&fixture, op_put_for("later", "1", 5000));
    cr_assert_eq(prepare(&fixture, &attempt, 1, &put, 1), TXN_PREPARE_DONE);
    fixture_sleep(&fixture, 200);
    fixture_do_op(&fixture, op_put("other", "1")); /* Moves the group's clock. */
    cr_assert_eq(removal_size(&fixture), 0);
    cr_assert_geq(fixture_info(&fixture).next_expiry_ms, FIXTURE_START_MS + 5000);
    end(&fixture, &attempt, TXN_ABORTED);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, FIXTURE_START_MS + 100);
    cr_assert_gt(removal_size(&fixture), 0);
    fixture_fini(&fixture);
}

/* ---- Three-phase commit ---- */

static void do_commit(struct fixture *fixture, const struct txn_attempt *attempt)
{
    uint8_t request[SHARD_TXN_VALUE_AT + TXN_ATTEMPT_SIZE];
    txn_attempt_write(request + SHARD_TXN_VALUE_AT, attempt);
    add(fixture, WIRE_OP_TXN_DO_COMMIT, request, sizeof(request), TXN_ATTEMPT_SIZE);
    apply(fixture);
}

static bool is_precommitted(const struct fixture *fixture, const struct txn_attempt *attempt)
{
    return txn_participant_precommitted(shard_machine_participant(fixture->machine), attempt);
}

/* DO_COMMIT needs a PRECOMMIT, which a restart keeps. The group then remembers whom it must tell.
 * Only the coordinator has an answer. */
Test(machine_txn, a_precommitted_attempt_commits_after_a_restart)
{
    for (int own = 0; own <= 1; own++) {
        struct fixture fixture;
        struct txn_attempt attempt = attempt_of(own ? OWN : OTHER, 1), unfinished;
        struct wire_op put = op_put("a", "1");
        struct base_bytes groups;
        fixture_init(&fixture);
        cr_assert_eq(prepare(&fixture, &attempt, 1, &put, 1), TXN_PREPARE_DONE);
        do_commit(&fixture, &attempt);
        cr_assert_eq(state_of(&fixture, &attempt), TXN_PREPARED);
        add_commit(&fixture, WIRE_OP_TXN_PRECOMMIT, &attempt, (uint64_t)own);
        add_commit(&fixture, WIRE_OP_TXN_PRECOMMIT, &attempt, (uint64_t)own);
        apply(&fixture);
        fixture_reopen(&fixture);
        cr_assert(is_precommitted(&fixture, &attempt));
        do_commit(&fixture, &attempt);
        cr_assert_eq(outcome_of(&fixture, SHARD_ANSWERED).number, (uint64_t)own);
        fixture_reopen(&fixture);
        expect_value(&fixture, "a", "1");
        cr_assert(shard_machine_unfinished(fixture.machine, 0, &unfinished, &groups));
        cr_assert(txn_attempt_compare(&unfinished, &attempt) == 0 && groups.size == 8);
        fixture_fini(&fixture);
    }
}

/* An abort ends a pre-committed attempt, and later entries of the third phase do nothing. */
Test(machine_txn, a_precommitted_attempt_may_abort)
{
    struct fixture fixture;
    struct txn_attempt attempt = attempt_of(OTHER, 1);
    struct wire_op put = op_put("a", "1");
    fixture_init(&fixture);
    cr_assert_eq(prepare(&fixture, &attempt, 1, &put, 1), TXN_PREPARE_DONE);
    add_commit(&fixture, WIRE_OP_TXN_PRECOMMIT, &attempt, 0);
    end(&fixture, &attempt, TXN_ABORTED);
    add_commit(&fixture, WIRE_OP_TXN_PRECOMMIT, &attempt, 0);
    do_commit(&fixture, &attempt);
    fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, &attempt), TXN_ABORTED);
    expect_value(&fixture, "a", NULL);
    fixture_fini(&fixture);
}

/* A PRECOMMIT has an answer in the coordinating group and in no other, and names both groups. */
Test(machine_txn, a_wrong_precommit_is_malformed)
{
    static const struct {
        uint32_t coordinator;
        uint64_t number;
    } wrong[] = {{OWN, 0}, {OTHER, 1}, {OTHER + 1, 0}};
    struct fixture fixture;
    fixture_init(&fixture);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct txn_attempt attempt = attempt_of(wrong[i].coordinator, 1);
        add_commit(&fixture, WIRE_OP_TXN_PRECOMMIT, &attempt, wrong[i].number);
        cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_MALFORMED);
    }
    fixture_fini(&fixture);
}
