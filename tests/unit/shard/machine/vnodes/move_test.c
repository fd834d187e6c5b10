#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/memory/records.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/recover.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"

/* The fixture's group gets a vnode from the group OTHER, or gives one to it. */
enum { OTHER = 9, ROWS_SIZE = 64 * 1024 };

static const struct base_generation sender = {5, 1, 1};

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

static struct move_copy copy_of(uint64_t order, uint64_t epoch)
{
    return (struct move_copy){order, epoch, {3, 1, 1}, 1};
}

static struct move_row row_of(const char *key, const char *value, uint64_t version,
                              uint64_t expiry_ms)
{
    return (struct move_row){base_bytes_text(key), true, .version = version, expiry_ms,
                             base_bytes_text(value)};
}

static struct move_row no_row(const char *key)
{
    return (struct move_row){.key = base_bytes_text(key)};
}

static void add_row(struct move_entry *entry, struct move_row row)
{
    static uint8_t bytes[ROWS_SIZE];
    cr_assert_leq(entry->rows.size + move_row_size(&row), sizeof(bytes));
    move_row_write(&row, bytes + entry->rows.size);
    entry->rows = base_bytes_of(bytes, entry->rows.size + move_row_size(&row));
}

static struct move_entry entry_of(enum move_entry_kind kind, uint32_t vnode, struct move_copy copy)
{
    return (struct move_entry){.kind = kind, .vnode = vnode, .copy = copy, .sender = sender};
}

static void write(struct fixture *fixture)
{
    fixture_apply(fixture);
    fixture_write(fixture);
    shard_machine_check(fixture->machine);
}

/* Applies one entry, and checks that it has an outcome. */
static void apply(struct fixture *fixture, const struct move_entry *entry)
{
    struct shard_outcome outcome;
    size_t cursor = 0;
    fixture_move(fixture, entry);
    write(fixture);
    cr_assert(shard_outcomes_next(fixture->outcomes, &cursor, &outcome));
    cr_assert(outcome.kind == SHARD_VNODE_MOVES && outcome.number == entry->vnode);
}

static void number_apply(struct fixture *fixture, struct move_entry entry, uint64_t number)
{
    entry.number = number;
    apply(fixture, &entry);
}

static enum move_state state_of(const struct fixture *fixture, uint32_t vnode)
{
    return shard_vnode_at(fixture->machine, vnode)->state;
}

/* Makes a group that owns all vnodes but one. */
static void init_without(struct fixture *fixture, uint32_t vnode)
{
    struct shard_vnode vnodes[1 << FIXTURE_VNODE_BITS];
    uint32_t count = 0;
    uint8_t request[512];
    fixture_init_bare(fixture);
    for (uint32_t i = 0; i < 1 << FIXTURE_VNODE_BITS; i++) {
        if (i != vnode)
            vnodes[count++] = (struct shard_vnode){i, 1};
    }
    size_t size = shard_genesis_write(vnodes, count, request, sizeof(request));
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    write(fixture);
}

static void seal(struct fixture *fixture, uint32_t vnode, struct move_copy copy)
{
    struct move_entry entry = entry_of(MOVE_ENTRY_SEAL, vnode, copy);
    entry.to = OTHER;
    apply(fixture, &entry);
}

static struct wire_answer ask(struct fixture *fixture, struct wire_op op)
{
    return fixture_do(fixture, &op, 1);
}

/* ---- The destination ---- */

static int compare_tokens(const void *left, const void *right)
{
    uint64_t a = ring_token(base_bytes_text(left), FIXTURE_VNODE_BITS);
    uint64_t b = ring_token(base_bytes_text(right), FIXTURE_VNODE_BITS);
    return (a > b) - (a < b);
}

/* Copied rows keep their versions and expiries. Clients cannot read them before ACTIVATE, which
 * also raises the group's clock to the source's. */
Test(machine_move, a_copy_becomes_a_vnode)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    struct move_copy copy = copy_of(4, 3);
    uint64_t clock = base_hlc_from_ms(FIXTURE_START_MS + 500);
    init_without(&fixture, vnode);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy), next = chunk;
    add_row(&chunk, row_of("{v}a", "1", 100, 0));
    add_row(&chunk, row_of("{v}b", "old", 101, FIXTURE_START_MS + 900));
    add_row(&chunk, row_of("{v}gone", "1", 102, FIXTURE_START_MS + 900));
    apply(&fixture, &chunk);
    add_row(&next, row_of("{v}b", "new", 103, FIXTURE_START_MS + 800));
    add_row(&next, no_row("{v}gone"));
    add_row(&next, no_row("{v}never"));
    number_apply(&fixture, next, 1);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    cr_assert_eq(ask(&fixture, op_get("{v}a")).status, WIRE_MOVED);

    struct move_entry final = entry_of(MOVE_ENTRY_FINAL, vnode, copy);
    add_row(&final, row_of("{v}c", "3", 104, 0));
    apply(&fixture, &final);
    struct move_entry activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy);
    activate.clock = clock;
    activate.deleted = clock - 5;
    number_apply(&fixture, activate, 2); /* Only one final chunk was taken. */
    cr_assert_eq(state_of(&fixture, vnode), MOVE_RECEIVING);
    uint64_t unversioned_at = shard_machine_settled(fixture.machine).unversioned_at;
    number_apply(&fixture, activate, 1);
    cr_assert_neq(shard_machine_settled(fixture.machine).unversioned_at, unversioned_at);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_OWNED);
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->epoch, 4);
    cr_assert_geq(fixture_info(&fixture).clock, clock);
    cr_assert_eq(fixture_info(&fixture).vnodes_owned, 1 << FIXTURE_VNODE_BITS);

    struct wire_result result = fixture_do_op(&fixture, op_get("{v}b"));
    cr_assert(bytes_are(result.bytes, "new"));
    cr_assert(result.version == 103 && result.number == FIXTURE_START_MS + 800);
    cr_assert_eq(fixture_do_op(&fixture, op_get("{v}never")).version, clock - 5);
    cr_assert_gt(fixture_do_op(&fixture, op_put("{v}a", "2")).version, clock);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, FIXTURE_START_MS + 800);
    fixture_reopen(&fixture);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_OWNED);
    fixture_fini(&fixture);
}

/* No thread fetches the old rows of keys that are known to be new. So to look for them would hold up
 * the loop. */
Test(machine_move, new_rows_of_a_copy_are_not_looked_up)
{
    enum { ROWS = 200, KEY_SIZE = 16 };
    static char keys[ROWS][KEY_SIZE];
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    init_without(&fixture, vnode);
    fixture.level = WIRE_ENTRY_LEVEL_MIN;
    fixture_count_rows(&fixture);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 3));
    apply(&fixture, &chunk);
    for (int i = 0; i < ROWS; i++)
        snprintf(keys[i], KEY_SIZE, "{v}%d", i);
    qsort(keys, ROWS, KEY_SIZE, compare_tokens);
    for (int i = 0; i < ROWS; i++)
        add_row(&chunk, row_of(keys[i], "value", 100, 0));
    for (uint64_t number = 1; number <= 2; number++) { /* The second time, no row is new. */
        chunk.number = number;
        uint64_t before = store_sim_kv_counters(fixture.kv).gets;
        fixture_move(&fixture, &chunk);
        fixture_apply(&fixture);
        uint64_t gets = store_sim_kv_counters(fixture.kv).gets - before;
        cr_assert(number == 1 ? gets < 10 : gets >= ROWS, "chunk %d: %d gets", (int)number,
                  (int)gets);
        fixture_write(&fixture);
        cr_assert_eq(
            shard_sums_of_part(shard_machine_sums(fixture.machine), SHARD_PART_VNODES + vnode).rows,
            ROWS);
    }
    fixture_fini(&fixture);
}

/* If the vnode is not in the state that an entry needs, the entry changes nothing. It still has an
 * outcome. */
Test(machine_move, entries_without_their_state_do_nothing)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("{v}a", "mine"));
    for (int kind = MOVE_ENTRY_CHUNK; kind <= MOVE_ENTRY_DELETE; kind++) {
        struct move_entry entry = entry_of((enum move_entry_kind)kind, vnode, copy_of(2, 9));
        uint64_t version = shard_vnodes_version(fixture.machine);
        entry.to = OTHER;
        if (kind == MOVE_ENTRY_DELETE)
            entry.copy = (struct move_copy){0};
        if (kind == MOVE_ENTRY_CHUNK || kind == MOVE_ENTRY_FINAL)
            add_row(&entry, row_of("{v}a", "theirs", 1, 0));
        apply(&fixture, &entry);
        cr_assert_eq(shard_vnodes_version(fixture.machine), version);
        cr_assert_eq(state_of(&fixture, vnode), MOVE_OWNED);
    }
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}a")).bytes, "mine"));
    fixture_fini(&fixture);
}

/* Chunk 0 of a higher copy gives up the current copy. The new one begins only when the rows of the
 * old one are deleted. */
Test(machine_move, a_higher_copy_begins_on_empty_ground)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    init_without(&fixture, vnode);
    struct move_entry first = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(2, 1)),
                      second = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 1)),
                      delete = {.kind = MOVE_ENTRY_DELETE, .vnode = vnode};
    add_row(&first, row_of("{v}a", "1", 100, 0));
    apply(&fixture, &first);
    apply(&fixture, &second);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_LEAVING);
    apply(&fixture, &second);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_LEAVING);
    apply(&fixture, &delete);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_AWAY);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    apply(&fixture, &second);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_RECEIVING);
    struct move_entry give_up = entry_of(MOVE_ENTRY_GIVE_UP, vnode, copy_of(4, 1));
    apply(&fixture, &give_up);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_LEAVING);
    fixture_fini(&fixture);
}

/* ---- Records ---- */

static struct move_entry final_with_record(uint32_t vnode, uint64_t number, uint64_t last_time)
{
    static uint8_t bytes[256], answer[128];
    struct wire_result result = {.kind = WIRE_RESULT_INTEGER, .number = 77};
    size_t size = wire_answer_begin(answer, sizeof(answer), WIRE_DONE, number, 1, 0);
    size += wire_result_write(answer + size, sizeof(answer) - size, &result);
    wire_answer_end(answer, size, 1);
    struct move_record record = {.client_high = fixture_client().high,
                                 .client_low = fixture_client().low,
                                 .number = number,
                                 .last_time = last_time,
                                 .answer = base_bytes_of(answer, size)};
    struct move_entry entry = entry_of(MOVE_ENTRY_FINAL, vnode, copy_of(4, 3));
    move_record_write(&record, bytes);
    entry.records = base_bytes_of(bytes, move_record_size(&record));
    return entry;
}

/* A retry of a request that ran in the source gets the recorded answer. Records that the next
 * leader of the source sends again are not added twice. */
Test(machine_move, records_move_with_their_vnode)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    struct wire_op add = op_add("{v}n", 1);
    init_without(&fixture, vnode);
    uint64_t last_time = fixture.stamp + base_hlc_from_ms(30000);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 3));
    apply(&fixture, &chunk);
    struct move_entry final = final_with_record(vnode, 500, last_time);
    apply(&fixture, &final);
    cr_assert_eq(fixture_info(&fixture).records_count, 1);
    final.sender.round++;
    apply(&fixture, &final);
    cr_assert_eq(fixture_info(&fixture).records_count, 1);
    struct move_entry activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy_of(4, 3));
    activate.sender.round++;
    number_apply(&fixture, activate, 1);
    for (int i = 0; i < 2; i++) {
        fixture_request_as(&fixture, 500, last_time, &add, 1);
        write(&fixture);
        struct wire_answer answer = fixture_answer(&fixture, 500);
        cr_assert_eq(fixture_result(&answer, 0).number, 77);
        fixture_reopen(&fixture);
    }
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    fixture_fini(&fixture);
}

/* A new group has taken part in no swap of databases. It learns of them from its first vnode. */
Test(machine_move, the_first_vnode_brings_the_table_of_databases)
{
    struct fixture fixture;
    struct shard_database_table table = {0};
    uint8_t request[512], key[BASE_KEY_TABLE_SIZE], value[SHARD_DATABASE_TABLE_SIZE_MAX];
    fixture_init_bare(&fixture);
    fixture_request_encoded(
        &fixture, base_bytes_of(request, shard_genesis_write(NULL, 0, request, sizeof(request))));
    write(&fixture);
    shard_database_table_swap(&table, 0, 1);
    struct move_row row = row_of("", "", 100, 0);
    row.key = base_key_table_write(key, 0 /* the first token of vnode 0 */);
    row.value = base_bytes_of(value, shard_database_table_write(&table, value));
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, 0, copy_of(4, 3));
    add_row(&chunk, row);
    apply(&fixture, &chunk);
    number_apply(&fixture, entry_of(MOVE_ENTRY_FINAL, 0, chunk.copy), 0);
    number_apply(&fixture, entry_of(MOVE_ENTRY_ACTIVATE, 0, chunk.copy), 1);
    cr_assert_eq(state_of(&fixture, 0), MOVE_OWNED);
    cr_assert_eq(shard_machine_databases(fixture.machine)->swaps, 1, "the group misses the swap");
    fixture_fini(&fixture);
}

/* The source has deleted the records of requests whose last times have passed by its clock. So the
 * new owner must refuse their retries as too late, even in the same entry after ACTIVATE. */
Test(machine_move, late_retries_stay_too_late_after_a_move)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    struct wire_op add = op_add("{v}n", 1);
    init_without(&fixture, vnode);
    uint64_t last_time = fixture.stamp + base_hlc_from_ms(1000);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 3)),
                      final = entry_of(MOVE_ENTRY_FINAL, vnode, copy_of(4, 3)),
                      activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy_of(4, 3));
    apply(&fixture, &chunk);
    apply(&fixture, &final);
    activate.number = 1;
    activate.clock = last_time + 1;
    fixture_move(&fixture, &activate);
    fixture_request_as(&fixture, 500, last_time, &add, 1);
    write(&fixture);
    cr_assert_eq(fixture_answer(&fixture, 500).status, WIRE_TOO_LATE);
    fixture_fini(&fixture);
}

static uint64_t late_detail(struct fixture *fixture, uint64_t number, const char *key,
                            uint64_t last_time)
{
    struct wire_op add = op_add(key, 1);
    uint8_t bytes[256];
    struct wire_request request;
    size_t size = wire_request_begin(bytes, sizeof(bytes), fixture_client(), number, last_time, 0);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &add);
    wire_request_end(bytes, size, 1);
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &fixture->config.limits, &request),
                 TORC_OK);
    shard_outcomes_clear(fixture->outcomes);
    cr_assert_eq(shard_machine_admit(fixture->machine, &request, fixture->stamp, fixture->outcomes),
                 TORC_EXISTS);
    return fixture_answer(fixture, number).detail;
}

/* Vnodes arrive all the time during a rebalance. That must not make the outcomes of the others unknown. */
Test(machine_move, only_a_vnode_that_arrives_lacks_expired_records)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    cr_assert_neq(vnode_of("{w}"), vnode);
    init_without(&fixture, vnode);
    uint64_t last_time = fixture.stamp + base_hlc_from_ms(1000);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 3)),
                      final = entry_of(MOVE_ENTRY_FINAL, vnode, copy_of(4, 3)),
                      activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy_of(4, 3));
    apply(&fixture, &chunk);
    apply(&fixture, &final);
    activate.clock = last_time + 1;
    number_apply(&fixture, activate, 1);
    cr_assert_eq(late_detail(&fixture, 900, "{v}n", last_time), WIRE_LATE_FORGOTTEN);
    cr_assert_eq(late_detail(&fixture, 900, "{w}n", last_time), WIRE_LATE_NEVER_RAN);
    fixture_fini(&fixture);
}

/* The write has run in the source, and its last time has passed just before the handover. */
Test(machine_move, a_late_copy_learns_its_outcome_from_the_new_owner)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    init_without(&fixture, vnode);
    uint64_t second = base_hlc_from_ms(1000), last_time = fixture.stamp + 2 * second;
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(4, 3)),
                      final = final_with_record(vnode, 900, last_time),
                      activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy_of(4, 3));
    struct shard_records_budget budget = {.bytes_max = 1 << 20};
    fixture.config.records_budget = &budget;
    fixture_reopen(&fixture);
    fixture_sleep(&fixture, 3000);
    final.expired_ms = activate.expired_ms = 1500;
    activate.clock = last_time + second;
    apply(&fixture, &chunk);
    apply(&fixture, &final);
    number_apply(&fixture, activate, 1);
    (void)late_detail(&fixture, 900, "{v}n", last_time);
    struct wire_answer answer = fixture_answer(&fixture, 900);
    cr_assert_eq(fixture_result(&answer, 0).number, 77);
    cr_assert_eq(late_detail(&fixture, 901, "{v}n", last_time), WIRE_LATE_NEVER_RAN);
    cr_assert_eq(late_detail(&fixture, 901, "{v}n", last_time - second), WIRE_LATE_FORGOTTEN);
    fixture_fini(&fixture);
}

/* ---- The source ---- */

/* From the seal on, the group answers "moved" and names the new owner, until it owns the vnode
 * again. */
Test(machine_move, a_sealed_vnode_is_moved)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    struct wire_op get = op_get("{v}a");
    struct wire_answer answer;
    struct store_value held;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("{v}a", "1"));
    cr_assert_eq(shard_vnode_open_keys(fixture.machine, vnode, &held), TORC_NOT_FOUND);
    struct move_entry entry = entry_of(MOVE_ENTRY_SEAL, vnode, copy_of(2, 1));
    entry.to = OTHER;
    add_row(&entry, no_row("{v}a"));
    apply(&fixture, &entry);
    for (int i = 0; i < 2; i++) {
        cr_assert_eq(ask(&fixture, op_put("{v}a", "2")).status, WIRE_MOVED);
        cr_assert_eq(fixture_read(&fixture, &get, 1, &answer), TORC_OK);
        cr_assert(answer.status == WIRE_MOVED && answer.detail == ((uint64_t)vnode << 32 | OTHER));
        cr_assert_eq(shard_vnode_open_keys(fixture.machine, vnode, &held), TORC_OK);
        cr_assert(base_bytes_equal(held.bytes, entry.rows));
        store_value_release(&held);
        fixture_reopen(&fixture);
    }
    struct move_entry refused = entry_of(MOVE_ENTRY_REFUSED, vnode, copy_of(2, 1));
    apply(&fixture, &refused);
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->epoch, 3);
    cr_assert_eq(shard_vnode_open_keys(fixture.machine, vnode, &held), TORC_NOT_FOUND);
    cr_assert_eq(fixture_read(&fixture, &get, 1, &answer), TORC_OK);
    cr_assert_eq(answer.status, WIRE_DONE);
    fixture_fini(&fixture);
}

/* Each DELETE removes a limited number of rows of the vnode, with their index rows, and none of
 * other vnodes. It makes no difference whether several DELETEs share a batch. */
Test(machine_move, a_vnode_that_leaves_is_deleted_bit_by_bit)
{
    enum { KEYS = 700 };
    uint64_t hash[2];
    for (int together = 0; together < 2; together++) {
        struct fixture fixture;
        char key[16];
        uint32_t vnode = vnode_of("{v}");
        fixture_init(&fixture);
        for (int i = 0; i < KEYS; i++) {
            snprintf(key, sizeof(key), "{v}%d", i);
            struct wire_op put = i % 2 == 0 ? op_put_for(key, "1", 1000) : op_put(key, "1");
            fixture_request(&fixture, &put, 1);
        }
        fixture_apply(&fixture);
        fixture_do_op(&fixture, op_put("{w}other", "1"));
        cr_assert_neq(vnode, vnode_of("{w}"));
        seal(&fixture, vnode, copy_of(2, 1));
        struct move_entry activated = entry_of(MOVE_ENTRY_ACTIVATED, vnode, copy_of(2, 1)),
                          delete = {.kind = MOVE_ENTRY_DELETE, .vnode = vnode};
        apply(&fixture, &activated);
        cr_assert_eq(state_of(&fixture, vnode), MOVE_LEAVING);
        int entries = 0;
        for (; state_of(&fixture, vnode) == MOVE_LEAVING; entries++) {
            fixture_move(&fixture, &delete);
            fixture_apply(&fixture);
            if (!together)
                fixture_write(&fixture);
        }
        if (together)
            fixture_write(&fixture);
        cr_assert(entries >= 3 && entries <= 4, "%d", entries);
        cr_assert_eq(fixture_space_count(&fixture, 'd'), 1);
        cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
        cr_assert_eq(ask(&fixture, op_get("{v}1")).detail, (uint64_t)vnode << 32 | OTHER);
        hash[together] = fixture_info(&fixture).hash;
        fixture_fini(&fixture);
    }
    cr_assert_eq(hash[0], hash[1]);
}

/* ---- Transactions ---- */

static void txn_add(struct fixture *fixture, enum wire_op_type type, uint8_t *request,
                    size_t capacity, size_t value_size)
{
    size_t size = shard_txn_op_write(type, value_size, request, capacity);
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    write(fixture);
}

static const struct txn_attempt attempt = {OTHER, {3, 1, 1}, 1};
static const struct txn_age age = {UINT64_MAX / 2, 5, 6, 7};

static void prepare(struct fixture *fixture, const struct txn_attempt *of, struct wire_op op)
{
    uint8_t part[256], request[512];
    size_t size = wire_request_begin(part, sizeof(part), (struct wire_client_id){5, 6}, 7, age.time,
                                     0 /* flags */);
    size += wire_op_write(part + size, sizeof(part) - size, &op);
    wire_request_end(part, size, 1);
    struct txn_entry_prepare entry = {*of, *of, age, base_bytes_of(part, size)};
    size = txn_entry_prepare_write(&entry, request + SHARD_TXN_VALUE_AT);
    txn_add(fixture, WIRE_OP_TXN_PREPARE, request, sizeof(request), size);
}

/* A vnode is not sealed while a transaction has locked one of its keys, even for reading only: the
 * transaction may still commit. */
Test(machine_move, a_locked_vnode_is_not_sealed)
{
    for (int reads = 0; reads < 2; reads++) {
        struct fixture fixture;
        uint8_t request[256];
        uint32_t vnode = vnode_of("{v}");
        fixture_init(&fixture);
        fixture_do_op(&fixture, op_put("{v}a", "1"));
        prepare(&fixture, &attempt,
                reads ? op_check("{v}a", WIRE_IF_PRESENT) : op_put("{v}a", "2"));
        cr_assert(shard_vnode_is_locked(fixture.machine, vnode));
        cr_assert_not(shard_vnode_is_locked(fixture.machine, (vnode + 1) % 16));
        seal(&fixture, vnode, copy_of(2, 1));
        cr_assert_eq(state_of(&fixture, vnode), MOVE_OWNED);
        struct txn_entry_end end = {attempt, attempt, TXN_COMMITTED};
        txn_entry_end_write(&end, request + SHARD_TXN_VALUE_AT);
        txn_add(&fixture, WIRE_OP_TXN_END, request, sizeof(request), TXN_ENTRY_END_SIZE);
        cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}a")).bytes, reads ? "1" : "2"));
        seal(&fixture, vnode, copy_of(2, 1));
        cr_assert_eq(state_of(&fixture, vnode), MOVE_SEALED);
        fixture_fini(&fixture);
    }
}

/* No entries lead to a state in which a prepared key's vnode has left. If the stored state says so,
 * it is damaged. Then the commit stops the group, and does not write to the wrong vnode. */
Test(machine_move, a_commit_without_its_vnode_is_damage)
{
    struct fixture fixture;
    uint8_t request[256], key[SHARD_KEY_VNODE_SIZE], value[SHARD_VNODE_MOVED_SIZE];
    uint32_t vnode = vnode_of("{v}");
    struct shard_vnode_state away = {.move = {.state = MOVE_AWAY, .epoch = 1}};
    fixture_init(&fixture);
    prepare(&fixture, &attempt, op_put("{v}a", "2"));
    shard_key_vnode_write(key, FIXTURE_GROUP, vnode);
    store_batch_put(fixture.batch, base_bytes_of(key, sizeof(key)),
                    base_bytes_of(value, shard_vnode_state_write(value, &away)));
    fixture_write(&fixture);
    fixture_reopen(&fixture);
    struct txn_entry_end end = {attempt, attempt, TXN_COMMITTED};
    txn_entry_end_write(&end, request + SHARD_TXN_VALUE_AT);
    size_t size = shard_txn_op_write(WIRE_OP_TXN_END, TXN_ENTRY_END_SIZE, request, sizeof(request));
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_DAMAGED);
    fixture_fini(&fixture);
}

/* If the vnode has left, a refused transaction is answered "moved", and is not recorded: the
 * vnode's records are in the other group now. */
Test(machine_move, a_refusal_follows_the_vnode)
{
    struct fixture fixture;
    uint8_t request[256], answer[64];
    uint32_t vnode = vnode_of("{v}");
    fixture_init(&fixture);
    seal(&fixture, vnode, copy_of(2, 1));
    size_t size = wire_answer_begin(answer, sizeof(answer), WIRE_CHECK_FAILED, age.number, 1, 0);
    wire_answer_end(answer, size, 0);
    struct txn_entry_refuse entry = {age, vnode, base_bytes_of(answer, size)};
    size = txn_entry_refuse_write(&entry, request + SHARD_TXN_VALUE_AT);
    txn_add(&fixture, WIRE_OP_TXN_REFUSE, request, sizeof(request), size);
    struct wire_answer found = fixture_answer(&fixture, age.number);
    cr_assert(found.status == WIRE_MOVED && found.detail == ((uint64_t)vnode << 32 | OTHER));
    cr_assert_eq(fixture_info(&fixture).records_count, 0);
    fixture_fini(&fixture);
}

/* ---- Rows that are not in memory ---- */

static void apply_cold(struct fixture *fixture, struct move_entry entry, enum move_state state)
{
    fixture_move(fixture, &entry);
    uint64_t blocked = fixture_apply_cold(fixture);
    cr_expect_eq(blocked, 0, "kind %d: %d rows", (int)entry.kind, (int)blocked);
    cr_assert_eq(state_of(fixture, entry.vnode), state);
}

/* The group reads its table of databases from its first vnode, and lists an arrived vnode among its
 * deleted keys. */
Test(machine_move, no_step_blocks_on_a_cold_row)
{
    struct fixture fixture;
    init_without(&fixture, 0);
    fixture.level = WIRE_ENTRY_LEVEL_MIN;
    fixture_count_rows(&fixture);
    cr_assert_neq(vnode_of("{v}"), 0);
    fixture_do_op(&fixture, op_put("{v}a", "1"));
    fixture_do_op(&fixture,
                  (struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text("{v}a")});
    struct move_entry seal = entry_of(MOVE_ENTRY_SEAL, 1, copy_of(2, 1));
    seal.to = OTHER;
    apply_cold(&fixture, seal, MOVE_SEALED);
    apply_cold(&fixture, entry_of(MOVE_ENTRY_REFUSED, 1, seal.copy), MOVE_OWNED);
    struct move_entry activate = entry_of(MOVE_ENTRY_ACTIVATE, 0, copy_of(4, 3));
    activate.number = 1;
    apply_cold(&fixture, entry_of(MOVE_ENTRY_CHUNK, 0, activate.copy), MOVE_RECEIVING);
    apply_cold(&fixture, entry_of(MOVE_ENTRY_FINAL, 0, activate.copy), MOVE_RECEIVING);
    apply_cold(&fixture, activate, MOVE_OWNED);
    fixture_fini(&fixture);
}

/* ---- The last entry ---- */

static bool close_group(struct fixture *fixture)
{
    uint8_t request[128];
    size_t size = shard_close_write(request, sizeof(request));
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    write(fixture);
    return fixture_info(fixture).closed;
}

/* CLOSE acts only when the group has no rows of any vnode. After it, the group never takes a vnode,
 * also after a restart. */
Test(machine_move, a_closed_group_takes_no_vnode)
{
    struct fixture fixture;
    uint8_t request[128];
    const struct move_copy copy = copy_of(2, 1), next = copy_of(4, 1);
    fixture_init_bare(&fixture);
    cr_assert_not(close_group(&fixture)); /* The group has not applied GENESIS yet. */
    size_t size = shard_genesis_write(NULL, 0, request, sizeof(request));
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    write(&fixture);
    struct move_entry entry = entry_of(MOVE_ENTRY_CHUNK, 3, copy);
    apply(&fixture, &entry);
    cr_assert_not(close_group(&fixture));
    entry = entry_of(MOVE_ENTRY_GIVE_UP, 3, copy);
    apply(&fixture, &entry);
    cr_assert_not(close_group(&fixture));
    entry = (struct move_entry){.kind = MOVE_ENTRY_DELETE, .vnode = 3};
    apply(&fixture, &entry);
    cr_assert_eq(state_of(&fixture, 3), MOVE_AWAY);
    cr_assert(close_group(&fixture));
    for (int life = 0; life < 2; life++) {
        entry = entry_of(MOVE_ENTRY_CHUNK, 3, next);
        apply(&fixture, &entry);
        cr_assert_eq(state_of(&fixture, 3), MOVE_AWAY);
        fixture_reopen(&fixture);
        cr_assert(fixture_info(&fixture).closed);
    }
    fixture_fini(&fixture);
}

static void commit(struct fixture *fixture, const struct txn_attempt *own, uint32_t vnode)
{
    uint8_t answer[128], groups[8], request[512];
    const struct wire_result result = {.kind = WIRE_RESULT_OK};
    size_t size = wire_answer_begin(answer, sizeof(answer), WIRE_DONE, age.number, 1, 0);
    size += wire_result_write(answer + size, sizeof(answer) - size, &result);
    wire_answer_end(answer, size, 1);
    base_put_le32(groups, FIXTURE_GROUP);
    base_put_le32(groups + 4, OTHER);
    struct txn_entry_commit entry = {*own, age, vnode, base_bytes_of(groups, sizeof(groups)),
                                     base_bytes_of(answer, size)};
    size = txn_entry_commit_write(&entry, request + SHARD_TXN_VALUE_AT);
    txn_add(fixture, WIRE_OP_TXN_COMMIT, request, sizeof(request), size);
}

/* A group cannot close while other groups may still ask it how a transaction ended. */
Test(machine_move, a_transaction_keeps_a_group_open)
{
    struct fixture fixture;
    uint8_t request[256];
    const struct txn_attempt own = {FIXTURE_GROUP, {3, 1, 1}, 1};
    const struct shard_vnode vnode = {vnode_of("{v}"), 1};
    const struct move_copy copy = copy_of(2, 1);
    fixture_init_bare(&fixture);
    size_t size = shard_genesis_write(&vnode, 1, request, sizeof(request));
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    write(&fixture);
    prepare(&fixture, &own, op_put("{v}a", "2"));
    cr_assert_eq(fixture_info(&fixture).txn_prepared, 1);
    commit(&fixture, &own, vnode.vnode);
    seal(&fixture, vnode.vnode, copy);
    struct move_entry entry = entry_of(MOVE_ENTRY_ACTIVATED, vnode.vnode, copy);
    apply(&fixture, &entry);
    for (int i = 0; i < 2; i++) {
        entry = (struct move_entry){.kind = MOVE_ENTRY_DELETE, .vnode = vnode.vnode};
        apply(&fixture, &entry);
    }
    cr_assert_eq(state_of(&fixture, vnode.vnode), MOVE_AWAY);
    cr_assert_not(close_group(&fixture));
    txn_attempt_write(request + SHARD_TXN_VALUE_AT, &own);
    txn_add(&fixture, WIRE_OP_TXN_FORGET, request, sizeof(request), TXN_ATTEMPT_SIZE);
    cr_assert(close_group(&fixture));
    fixture_fini(&fixture);
}

/* ---- Invalid entries ---- */

/* An invalid entry would stop the group when it is applied. So shard_move_fits must refuse exactly
 * the entries that are malformed when applied. */
Test(machine_move, invalid_entries_are_refused)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    init_without(&fixture, vnode);
    for (int i = 0; i < 6; i++) {
        struct move_entry entry = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(2, 1));
        if (i == 1) /* A key of another vnode. */
            add_row(&entry, row_of("{w}a", "1", 1, 0));
        if (i == 2) /* A row that had expired before it was written. */
            add_row(&entry, row_of("{v}a", "1", base_hlc_from_ms(5), 5));
        if (i == 3)
            entry.vnode = 1 << FIXTURE_VNODE_BITS;
        if (i == 4) {
            entry = entry_of(MOVE_ENTRY_SEAL, vnode, copy_of(2, 1));
            entry.to = FIXTURE_GROUP;
        }
        if (i == 5) { /* A record whose answer does not decode. */
            entry = final_with_record(vnode, 1, 1);
            ((uint8_t *)(uintptr_t)entry.records.data)[MOVE_RECORD_HEAD_SIZE] ^= 0xff;
        }
        uint8_t bytes[1024];
        move_entry_write(&entry, bytes);
        cr_assert_eq(
            shard_move_fits(fixture.machine, base_bytes_of(bytes, move_entry_size(&entry))), i == 0,
            "%d", i);
        fixture_move(&fixture, &entry);
        cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)),
                     i == 0 ? TORC_OK : TORC_MALFORMED, "%d", i);
        fixture_write(&fixture);
    }
    fixture_fini(&fixture);
}

/* A group that has not applied GENESIS takes no vnode. */
Test(machine_move, genesis_comes_first)
{
    struct fixture fixture;
    fixture_init_bare(&fixture);
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, 3, copy_of(2, 1));
    apply(&fixture, &chunk);
    cr_assert_eq(state_of(&fixture, 3), MOVE_AWAY);
    fixture_fini(&fixture);
}

/* ---- Expiry ---- */

static bool remove_due(struct fixture *fixture)
{
    uint8_t request[4096];
    size_t size;
    cr_assert_eq(shard_removal_write(fixture->machine, 10, request, sizeof(request), &size),
                 TORC_OK);
    if (size == 0)
        return false;
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    write(fixture);
    return true;
}

/* The index begins with thousands of expired keys of a sealed vnode, which must stay. The leader
 * still finds and removes the other expired keys, and then does not search again. When the group
 * owns the vnode again, its expired keys are removed too. */
Test(machine_move, expiry_passes_over_a_sealed_vnode)
{
    enum { KEYS = 9000 };
    struct fixture fixture;
    char key[16];
    uint32_t vnode = vnode_of("{v}");
    fixture_init(&fixture);
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "{v}%d", i);
        struct wire_op put = op_put_for(key, "1", 100);
        fixture_request(&fixture, &put, 1);
    }
    fixture_apply(&fixture);
    fixture_do_op(&fixture, op_put_for("{w}due", "1", 200));
    fixture_do_op(&fixture, op_put_for("{w}later", "1", 5000));
    seal(&fixture, vnode, copy_of(2, 1));
    fixture_sleep(&fixture, 1000);
    fixture_do_op(&fixture, op_put("{w}x", "1")); /* Moves the group's clock. */
    int searches = 0;
    while (fixture_info(&fixture).next_expiry_ms < FIXTURE_START_MS + 5000) {
        (void)remove_due(&fixture);
        cr_assert_lt(++searches, 10);
    }
    cr_assert_eq(fixture_space_count(&fixture, 'd'), KEYS + 2);
    cr_assert_not(remove_due(&fixture));

    struct move_entry refused = entry_of(MOVE_ENTRY_REFUSED, vnode, copy_of(2, 1));
    apply(&fixture, &refused);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, FIXTURE_START_MS + 100);
    while (remove_due(&fixture))
        continue;
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    fixture_fini(&fixture);
}

/* A recovery may give the group a vnode whose rows it had begun to delete. Keys that have expired meanwhile must still
 * be in the index, or nothing would ever remove them. */
Test(machine_move, expired_keys_of_a_leaving_vnode_keep_their_index_rows)
{
    struct fixture fixture;
    uint8_t shares[1 << FIXTURE_VNODE_BITS];
    uint32_t vnode = vnode_of("{v}");
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put_for("{v}due", "1", 100));
    fixture_do_op(&fixture, op_put_for("{w}due", "1", 200));
    seal(&fixture, vnode, copy_of(2, 1));
    struct move_entry activated = entry_of(MOVE_ENTRY_ACTIVATED, vnode, copy_of(2, 1));
    apply(&fixture, &activated);
    fixture_sleep(&fixture, 1000);
    fixture_do_op(&fixture, op_put("{w}x", "1")); /* Moves the group's clock. */
    while (remove_due(&fixture))
        continue;
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, 0);

    struct base_builder request = base_builder_empty(fixture.allocator);
    memset(shares, SHARD_WINS, sizeof(shares));
    shard_recover_write(
        &(struct shard_settlement){.number = 1, .shares = base_bytes_of(shares, sizeof(shares))},
        &request);
    fixture_request_encoded(&fixture, base_builder_bytes(&request));
    base_builder_fini(&request);
    write(&fixture);
    cr_assert_eq(state_of(&fixture, vnode), MOVE_OWNED);
    while (remove_due(&fixture))
        continue;
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 1);
    fixture_fini(&fixture);
}

/* Expired keys that arrive with a copy are not removed before the group owns the vnode. Then the
 * leader finds them, even if it had nothing to search for before. */
Test(machine_move, expired_keys_of_a_copy_wait_for_their_vnode)
{
    struct fixture fixture;
    uint32_t vnode = vnode_of("{v}");
    init_without(&fixture, vnode);
    fixture_do_op(&fixture, op_put_for("{w}later", "1", 5000));
    struct move_entry chunk = entry_of(MOVE_ENTRY_CHUNK, vnode, copy_of(2, 1)),
                      final = entry_of(MOVE_ENTRY_FINAL, vnode, copy_of(2, 1)),
                      activate = entry_of(MOVE_ENTRY_ACTIVATE, vnode, copy_of(2, 1));
    add_row(&chunk, row_of("{v}a", "1", 1, 5));
    apply(&fixture, &chunk);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, FIXTURE_START_MS + 5000);
    apply(&fixture, &final);
    number_apply(&fixture, activate, 1);
    cr_assert_eq(fixture_info(&fixture).next_expiry_ms, 5);
    cr_assert(remove_due(&fixture));
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    fixture_fini(&fixture);
}
