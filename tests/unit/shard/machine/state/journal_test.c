#include "shard/machine/state/journal.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/builder.h"
#include "lib/base/prng.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/state/first_count.h"
#include "tests/lib/machine_fixture.h"

enum { ID = 77, OTHER_ID = 78, ROW = SHARD_JOURNAL_ROW_SIZE, LARGE = 1 << 30, KEY_SIZE = 16 };
enum { RECORD = SHARD_JOURNAL_RECORD_HEAD_SIZE + KEY_SIZE };

static struct fixture fixture;
static struct base_builder stream;

static void start(void)
{
    fixture_init_large(&fixture);
    fixture.level = CLUSTER_LEVEL_HISTORY;
    fixture_count_rows(&fixture);
    stream = base_builder_empty(base_allocator_system());
}

/* Checks the sums against the rows, as a snapshot and `verify` do, and the rows against the positions. */
static void check_store(void)
{
    const struct shard_sums *sums = shard_machine_sums(fixture.machine);
    const struct shard_journal_span *span = shard_machine_journal(fixture.machine);
    struct shard_sum found = {0};
    struct base_bytes key, value;
    uint64_t row = span->oldest_row;
    struct store_iterator *rows =
        store_kv_iterate(fixture.kv, NULL, base_bytes_text("b"), base_bytes_text("h"));
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        if (shard_sums_cover(sums, key))
            shard_sum_add(&found, shard_sum_of_row(key, value));
        if (key.data[0] == 'g' && key.data[SHARD_KEY_SPACE_SIZE] == SHARD_JOURNAL_ROW_LETTER)
            cr_assert_eq(base_get_be64(key.data + SHARD_KEY_STATE_SIZE), row++);
    }
    store_iterator_free(rows);
    cr_assert_eq(row, span->end / ROW);
    cr_assert(shard_sum_equal(found, shard_sums_of_parts(sums, 0, SHARD_PART_NONE)));
}

static void finish(void)
{
    base_builder_fini(&stream);
    fixture_fini(&fixture);
}

TestSuite(shard_journal, .init = start, .fini = finish);

static struct shard_journal_span span(void)
{
    return *shard_machine_journal(fixture.machine);
}

static bool covers(uint64_t history, uint64_t position)
{
    return shard_journal_covers(shard_machine_journal(fixture.machine), history, position);
}

static void apply(const uint8_t *request, size_t size)
{
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void set_history(uint64_t id, uint64_t size_max)
{
    uint8_t request[SHARD_SETTINGS_REQUEST_SIZE];
    const struct shard_settings settings = {.version = fixture_info(&fixture).settings.version + 1,
                                            .limits = fixture.config.limits,
                                            .history = {id, size_max}};
    apply(request, shard_settings_request_write(request, &settings));
    check_store();
}

static void trim(uint64_t position)
{
    uint8_t request[256];
    apply(request, shard_journal_trim_write(fixture.machine, position, request, sizeof(request)));
    check_store();
}

static const char *key_of(uint64_t number)
{
    static char key[KEY_SIZE + 1];
    snprintf(key, sizeof(key), "key%013u", (unsigned)number);
    return key;
}

/* One entry. */
static void write_keys(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const struct wire_op op = op_put(key_of(i % 100), "value");
        (void)fixture_request(&fixture, &op, 1);
    }
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

/* Reads the stream from the store, as a recorder does. */
static struct base_bytes stream_from(uint64_t position)
{
    uint8_t key[SHARD_JOURNAL_ROW_KEY_SIZE];
    struct shard_journal_span stored, kept = span();
    struct store_value head, row;
    struct base_bytes open;
    cr_assert_eq(store_kv_get(fixture.kv, NULL, shard_journal_head_key(key, FIXTURE_GROUP), &head),
                 TORC_OK);
    cr_assert_eq(shard_journal_head_read(head.bytes, &stored, &open), TORC_OK);
    cr_assert_arr_eq(&stored, &kept, sizeof(kept));
    cr_assert(shard_journal_covers(&stored, stored.history, position));
    base_builder_clear(&stream);
    for (uint64_t i = position / ROW; i < stored.end / ROW; i++) {
        cr_assert_eq(
            store_kv_get(fixture.kv, NULL, shard_journal_row_key(key, FIXTURE_GROUP, i), &row),
            TORC_OK);
        base_builder_append(&stream, row.bytes);
        store_value_release(&row);
    }
    base_builder_append(&stream, open);
    store_value_release(&head);
    base_builder_consume(&stream, position % ROW);
    return base_builder_bytes(&stream);
}

static struct shard_sum keys_sum(void)
{
    return shard_sums_of_parts(shard_machine_sums(fixture.machine), SHARD_PART_VNODES,
                               SHARD_PART_NONE);
}

/* Returns what the records since `position` have added to the sum of the keys: each name's present row, less the
 * row that its first record has replaced. */
static struct shard_sum change_since(uint64_t position)
{
    struct base_bytes bytes = stream_from(position), seen_value;
    struct store_batch *seen = store_batch_new(fixture.allocator);
    struct shard_journal_record record;
    struct shard_sum change = {0};
    size_t cursor = 0;
    while (shard_journal_record_next(bytes, &cursor, &record) == TORC_OK) {
        uint8_t room[SHARD_KEY_DATA_SIZE + 4096];
        struct base_bytes key = base_bytes_of(room, SHARD_KEY_DATA_SIZE + record.name.size);
        struct store_value row;
        if (store_batch_find(seen, record.name, &seen_value) == TORC_OK)
            continue;
        store_batch_put(seen, record.name, record.name);
        shard_sum_subtract(&change, record.replaced);
        shard_key_data_write(room, FIXTURE_GROUP, ring_token(record.name, FIXTURE_VNODE_BITS),
                             record.name);
        if (store_kv_get(fixture.kv, NULL, key, &row) != TORC_OK)
            continue;
        shard_sum_add(&change, shard_sum_of_row(key, row.bytes));
        store_value_release(&row);
    }
    cr_assert_eq(cursor, bytes.size);
    store_batch_free(seen);
    return change;
}

static void change_at_random(struct base_prng *prng)
{
    static char long_key[3000 + 1]; /* Its record spans several rows. */
    memset(long_key, 'k', sizeof(long_key) - 1);
    const char *key =
        base_prng_chance(prng, 1, 30) ? long_key : key_of(base_prng_range(prng, 0, 40));
    const struct wire_op ops[] = {
        op_put(key, "value"),
        op_put_for(key, "short-lived", 20),
        op_delete(key),
        op_append(key, "more"),
        op_set_range(key, base_prng_range(prng, 0, 20000), "pieces"),
        op_expire(key, WIRE_IF_ALWAYS, 1000),
        op_walk(WIRE_OP_CLEAR, 0, 5),
    };
    (void)fixture_request(&fixture, &ops[base_prng_range(prng, 0, 6)], 1);
}

/* The journal explains every change of the keys' sums, over trims and restarts. */
Test(shard_journal, it_has_every_change)
{
    struct base_prng prng = base_prng_seeded(1);
    write_keys(20);
    set_history(ID, LARGE);
    for (int point = 0; point < 100; point++) {
        uint64_t position = span().end;
        struct shard_sum sum = keys_sum();
        for (uint64_t entries = base_prng_range(&prng, 0, 5); entries > 0; entries--) {
            for (uint64_t i = base_prng_range(&prng, 1, 30); i > 0; i--)
                change_at_random(&prng);
            fixture_sleep(&fixture, 5);
            fixture_apply(&fixture);
        }
        fixture_write(&fixture);
        if (point % 3 == 0)
            fixture_reopen(&fixture);
        if (point % 5 == 0)
            trim(position);
        shard_sum_add(&sum, change_since(position));
        cr_assert(shard_sum_equal(sum, keys_sum()), "point %d", point);
    }
    cr_assert_gt(span().first, 50 * ROW);
    cr_assert_gt(fixture_space_count(&fixture, SHARD_PIECE_SPACE), 0);
}

/* Without a history nothing is stored, so older versions can still open the state. */
Test(shard_journal, no_history_leaves_no_row)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    write_keys(100);
    set_history(0, 0);
    trim(ROW);
    cr_assert_not(fixture_has(&fixture, shard_journal_head_key(key, FIXTURE_GROUP)));
    cr_assert_not(covers(0, 0));
}

/* Replicas have the same rows and the same running hash, however they batch and restart. */
Test(shard_journal, replicas_agree)
{
    uint64_t contents[2], hashes[2];
    for (int replica = 0; replica < 2; replica++) {
        set_history(ID, 4 * ROW);
        for (unsigned i = 0; i < 60; i++) {
            write_keys(i + 1);
            if (i == 40)
                set_history(OTHER_ID, 8 * ROW);
            if (replica == 1)
                fixture_reopen(&fixture);
        }
        contents[replica] = fixture_content(&fixture);
        hashes[replica] = fixture_info(&fixture).hash;
        finish();
        start();
    }
    cr_assert(contents[0] == contents[1] && hashes[0] == hashes[1]);
}

/* No entry reads a row of the journal, so none waits for the disk because of it. */
Test(shard_journal, its_rows_are_never_read)
{
    uint8_t request[256];
    set_history(ID, 4 * ROW);
    write_keys(500);
    uint64_t gets = store_sim_kv_counters(fixture.kv).gets;
    apply(request, shard_journal_trim_write(fixture.machine, span().end, request, sizeof(request)));
    cr_assert_eq(store_sim_kv_counters(fixture.kv).gets, gets);
    cr_assert_lt(shard_journal_size(shard_machine_journal(fixture.machine)), ROW);
}

/* The oldest rows go, also if a single entry writes more than the limit. The reader sees the loss. */
Test(shard_journal, it_never_passes_its_limit)
{
    enum { LIMIT = 5000 };
    set_history(ID, LIMIT);
    uint64_t first = span().end;
    write_keys(LIMIT / RECORD);
    cr_assert(covers(ID, first));
    for (unsigned count = 1; count < 1000; count += count / 3 + 1) {
        write_keys(count);
        uint64_t size = shard_journal_size(shard_machine_journal(fixture.machine));
        cr_assert(size <= LIMIT && size > LIMIT - ROW);
        cr_assert_not(covers(ID, first));
        cr_assert_not(shard_journal_needs_trim(fixture.machine, 0));
        check_store();
    }
}

static unsigned trim_fully(uint64_t position)
{
    unsigned steps = 0;
    for (; shard_journal_needs_trim(fixture.machine, position); steps++) {
        uint64_t oldest = span().oldest_row;
        trim(position);
        cr_assert(span().oldest_row > oldest &&
                  span().oldest_row <= oldest + SHARD_JOURNAL_TRIM_ROWS);
        position = 0; /* A new leader finishes the work. */
    }
    return steps;
}

static void fill(unsigned rows)
{
    set_history(ID, LARGE);
    while (span().end < (uint64_t)rows * ROW)
        write_keys(100);
}

/* TRIM keeps the row with the position, and needs no entry for less than a row. */
Test(shard_journal, a_trim_goes_in_steps)
{
    fill(600);
    uint64_t position = span().end;
    write_keys(100);
    cr_assert_eq(trim_fully(position), 3);
    cr_assert_eq(stream_from(position).size, 100 * RECORD);
    cr_assert_eq(trim_fully(UINT64_MAX), 1);
    write_keys(1);
    cr_assert_not(shard_journal_needs_trim(fixture.machine, span().end));
}

Test(shard_journal, a_lower_limit_takes_effect_in_steps)
{
    fill(600);
    set_history(ID, 4 * ROW);
    cr_assert_eq(trim_fully(0), 3);
    cr_assert_leq(shard_journal_size(shard_machine_journal(fixture.machine)), 4 * ROW);
}

/* A TRIM that was proposed for an earlier history leaves the next one's records alone. */
Test(shard_journal, a_trim_names_its_history)
{
    uint8_t late[256];
    fill(3);
    size_t size = shard_journal_trim_write(fixture.machine, UINT64_MAX, late, sizeof(late));
    set_history(OTHER_ID, LARGE);
    uint64_t first = span().end;
    write_keys(200);
    apply(late, size);
    cr_assert(covers(OTHER_ID, first) && !covers(ID, first));
    cr_assert_eq(stream_from(first).size, 200 * RECORD);
}

/* The rows of a history that has ended go in steps, while the next history already writes. Changes in between
 * are not noted, so not even the same id covers an earlier position. */
Test(shard_journal, an_ended_journal_goes_in_steps)
{
    fill(900);
    uint64_t position = span().end;
    set_history(0, 0);
    uint64_t end = span().end;
    write_keys(10);
    fixture_reopen(&fixture);
    cr_assert_eq(span().end, end);
    set_history(ID, LARGE);
    cr_assert(!covers(ID, position) && !covers(ID, end));
    uint64_t first = span().end;
    write_keys(10);
    cr_assert_eq(trim_fully(0), 2);
    cr_assert_eq(stream_from(first).size, 10 * RECORD);
    set_history(0, 0);
    cr_assert_eq(shard_journal_size(shard_machine_journal(fixture.machine)), 0);
}

/* Before the first count, writes do not know the hashes of the rows that they replace. */
Test(shard_journal, it_waits_for_the_first_count)
{
    fixture_fini(&fixture);
    fixture_init_large(&fixture);
    set_history(ID, LARGE);
    write_keys(100);
    cr_assert_eq(span().history, 0);
    fixture_count_rows(&fixture);
    cr_assert(covers(ID, span().end) && !covers(ID, 0));
    check_store();
}

static void move(struct move_entry entry, enum move_entry_kind kind, uint64_t number)
{
    entry.kind = kind;
    entry.number = number;
    fixture_move(&fixture, &entry);
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

/* A journal that begins before the shard's first vnode covers position 0. Rows that arrive or leave with a vnode
 * have no records. */
Test(shard_journal, a_new_shard_is_covered_from_its_birth)
{
    uint8_t request[256], rows[128];
    const struct move_row row = {base_bytes_text("key"), true, .version = 9};
    const struct move_entry entry = {
        .vnode = ring_vnode(ring_token(row.key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS),
        .copy = {4, 3, {3, 1, 1}, 1},
        .sender = {5, 1, 1}};
    struct move_entry chunk = entry, seal = entry;
    fixture_fini(&fixture);
    fixture_init_bare(&fixture);
    fixture.level = CLUSTER_LEVEL_HISTORY;
    apply(request, shard_genesis_write(NULL, 0, request, sizeof(request)));
    set_history(ID, LARGE);
    move_row_write(&row, rows);
    chunk.rows = base_bytes_of(rows, move_row_size(&row));
    move(chunk, MOVE_ENTRY_CHUNK, 0);
    move(entry, MOVE_ENTRY_FINAL, 0);
    move(entry, MOVE_ENTRY_ACTIVATE, 1);
    cr_assert(fixture_space_count(&fixture, 'd') == 1 && span().end == 0);
    fixture_do_op(&fixture, op_put("key", "new"));
    seal.copy = (struct move_copy){6, 4, {3, 1, 1}, 1};
    seal.to = 9;
    move(seal, MOVE_ENTRY_SEAL, 0);
    seal.to = 0;
    move(seal, MOVE_ENTRY_ACTIVATED, 0);
    move((struct move_entry){.vnode = entry.vnode}, MOVE_ENTRY_DELETE, 0);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    cr_assert_eq(stream_from(0).size, SHARD_JOURNAL_RECORD_HEAD_SIZE + row.key.size);
    /* The shard has owned a vnode, so a later journal has not seen all changes. */
    set_history(OTHER_ID, LARGE);
    cr_assert_not(covers(OTHER_ID, 0));
}

/* The group stops, instead of writing a stream with wrong positions. */
Test(shard_journal, a_damaged_head_is_refused)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], head[SHARD_JOURNAL_HEAD_SIZE] = {0};
    struct shard_machine *machine;
    size_t size = shard_journal_head_write(head, &(struct shard_journal_span){ID, 9, 8, 0});
    store_batch_put(fixture.batch, shard_journal_head_key(key, FIXTURE_GROUP),
                    base_bytes_of(head, size));
    fixture_write(&fixture);
    cr_assert_eq(shard_machine_open(&fixture.config, fixture.kv, fixture.allocator, &machine),
                 TORC_DAMAGED);
}
