#include "shard/machine/vnodes/vnodes.h"

#include <stdio.h>

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "ring/token.h"
#include "shard/machine/memory/records.h"
#include "tests/lib/machine_fixture.h"

enum { KEYS = 50 };

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

/* A scan returns the vnode's rows in the order of their tokens, as they were when it began, even if
 * they are written or deleted meanwhile. */
Test(vnodes, a_scan_stays_as_it_began)
{
    struct fixture fixture;
    fixture_init(&fixture);
    size_t counts[1 << FIXTURE_VNODE_BITS] = {0}, found = 0;
    char key[24];
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        fixture_do_op(&fixture, op_put_for(key, "old", 1000 + i));
        counts[vnode_of(key)]++;
    }
    struct shard_vnode_scan *scans[1 << FIXTURE_VNODE_BITS];
    for (uint32_t vnode = 0; vnode < 1 << FIXTURE_VNODE_BITS; vnode++)
        scans[vnode] = shard_vnode_scan_new(fixture.machine, vnode);
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        fixture_do_op(&fixture, i % 2 == 0 ? op_delete(key) : op_put(key, "new"));
    }
    for (uint32_t vnode = 0; vnode < 1 << FIXTURE_VNODE_BITS; vnode++) {
        struct move_row row;
        enum torc_status status;
        uint64_t last = 0;
        for (; (status = shard_vnode_scan_next(scans[vnode], &row)) == TORC_OK; found++) {
            uint64_t token = ring_token(row.key, FIXTURE_VNODE_BITS);
            cr_assert(ring_vnode(token, FIXTURE_VNODE_BITS) == vnode && token >= last);
            cr_assert(row.present && row.version > 0 && row.expiry_ms >= FIXTURE_START_MS + 1000);
            cr_assert(bytes_are(row.value, "old"));
            last = token;
            counts[vnode]--;
        }
        cr_assert_eq(status, TORC_NOT_FOUND);
        cr_assert_eq(counts[vnode], 0);
        shard_vnode_scan_free(scans[vnode]);
    }
    cr_assert_eq(found, KEYS);
    shard_vnode_scan_free(NULL);
    fixture_fini(&fixture);
}

/* A scan that goes on after a key returns exactly the rows that follow it in a whole scan. */
Test(vnodes, a_scan_goes_on_after_a_key)
{
    struct fixture fixture;
    struct move_row row;
    char key[24], keys[KEYS][24];
    size_t count = 0;
    fixture_init(&fixture);
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "{tag}%d", i);
        fixture_do_op(&fixture, op_put(key, "value"));
    }
    uint32_t vnode = vnode_of("{tag}");
    struct shard_vnode_scan *all = shard_vnode_scan_new(fixture.machine, vnode);
    while (shard_vnode_scan_next(all, &row) == TORC_OK)
        snprintf(keys[count++], sizeof(keys[0]), "%.*s", (int)row.key.size,
                 (const char *)row.key.data);
    shard_vnode_scan_free(all);
    cr_assert_eq(count, (size_t)KEYS);
    for (size_t i = 0; i < count; i++) {
        struct shard_vnode_scan *scan =
            shard_vnode_scan_after(fixture.machine, base_bytes_text(keys[i]));
        for (size_t next = i + 1; next < count; next++) {
            cr_assert_eq(shard_vnode_scan_next(scan, &row), TORC_OK);
            cr_assert(bytes_are(row.key, keys[next]));
        }
        cr_assert_eq(shard_vnode_scan_next(scan, &row), TORC_NOT_FOUND);
        shard_vnode_scan_free(scan);
    }
    fixture_fini(&fixture);
}

/* If the store's iterator fails before the end, the scan reports damage, and not the end. */
Test(vnodes, a_scan_that_ends_early_is_an_error)
{
    struct fixture fixture;
    struct move_row row;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("k", "1"));
    store_sim_kv_faults_set(fixture.kv, (struct store_sim_kv_faults){.iterator_end_ppm = 1000000});
    struct shard_vnode_scan *scan = shard_vnode_scan_new(fixture.machine, vnode_of("k"));
    cr_assert_eq(shard_vnode_scan_next(scan, &row), TORC_DAMAGED);
    shard_vnode_scan_free(scan);
    fixture_fini(&fixture);
}

/* The row of a single key is the current one. A key without a row is not present. */
Test(vnodes, a_row_is_the_newest)
{
    struct fixture fixture;
    struct move_row row;
    struct store_value held;
    fixture_init(&fixture);
    uint64_t version = fixture_do_op(&fixture, op_put_for("k", "1", 50)).version;
    cr_assert_eq(shard_vnode_row(fixture.machine, base_bytes_text("k"), &row, &held), TORC_OK);
    cr_assert(row.present && row.version == version && row.expiry_ms == FIXTURE_START_MS + 50);
    cr_assert(bytes_are(row.value, "1") && bytes_are(row.key, "k"));
    store_value_release(&held);
    uint64_t deleted = fixture_do_op(&fixture, op_delete("k")).version;
    cr_assert_eq(shard_vnode_deleted_at(fixture.machine, vnode_of("k")), deleted);
    cr_assert_eq(shard_vnode_row(fixture.machine, base_bytes_text("k"), &row, &held), TORC_OK);
    cr_assert(!row.present && bytes_are(row.key, "k"));
    store_value_release(&held);
    fixture_fini(&fixture);
}

/* The iteration returns the vnode's records whose last times have not passed, and no others. */
Test(vnodes, records_of_a_vnode_are_found)
{
    struct fixture fixture;
    struct move_record record;
    char key[24];
    fixture_init(&fixture);
    bool wanted[KEYS + 1] = {false};
    size_t count = 0;
    for (int i = 1; i <= KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        struct wire_op put = op_put(key, "1");
        uint64_t last_time = fixture.stamp + base_hlc_from_ms(i % 3 == 0 ? 10 : 1000);
        fixture_request_as(&fixture, (uint64_t)i, last_time, &put, 1);
        wanted[i] = vnode_of(key) == vnode_of("key1") && i % 3 != 0;
        if (i % 7 == 0 || i == KEYS)
            fixture_apply(&fixture);
    }
    fixture_write(&fixture);
    fixture_sleep(&fixture, 100);
    fixture_do_op(&fixture, op_put("elsewhere", "1"));
    for (size_t cursor = 0;
         shard_vnode_record(fixture.machine, vnode_of("key1"), &cursor, &record);) {
        if (record.number > KEYS)
            continue; /* The record of the last request, which moved the clock. */
        cr_assert(wanted[record.number]);
        cr_assert(record.client_high == fixture_client().high &&
                  record.client_low == fixture_client().low);
        struct wire_answer answer;
        cr_assert_eq(wire_answer_read(record.answer, &answer), TORC_OK);
        cr_assert_eq(answer.number, record.number);
        wanted[record.number] = false;
        count++;
    }
    cr_assert_gt(count, 0);
    for (int i = 1; i <= KEYS; i++)
        cr_assert_not(wanted[i], "%d", i);
    fixture_fini(&fixture);
}

static size_t count_records(const struct fixture *fixture, uint32_t vnode)
{
    size_t count = 0;
    for (size_t cursor = 0;
         shard_vnode_record(fixture->machine, vnode, &cursor, &(struct move_record){0});)
        count++;
    return count;
}

/* A restart forgets the expired records, so the group must no longer call them complete. */
Test(vnodes, recently_expired_records_are_found_too)
{
    struct fixture fixture;
    struct shard_records_budget budget = {.bytes_max = 64 << 20};
    struct wire_op put = op_put("key1", "1");
    uint32_t vnode = vnode_of("key1");
    cr_assert_neq(vnode_of("elsewhere"), vnode);
    fixture_init(&fixture);
    fixture.config.records_budget = &budget;
    fixture_reopen(&fixture);
    for (uint64_t number = 500; number < 503; number++) {
        fixture_request_as(&fixture, number, fixture.stamp + base_hlc_from_ms(1000), &put, 1);
        fixture_apply(&fixture);
        fixture_write(&fixture);
        fixture_sleep(&fixture, 2500);
    }
    fixture_do_op(&fixture, op_put("elsewhere", "1"));
    cr_assert(shard_vnode_expired_ms(fixture.machine, vnode) == 0 &&
              count_records(&fixture, vnode) == 0);
    fixture.level = CLUSTER_LEVEL_SAFE;
    fixture_do_op(&fixture, op_put("elsewhere", "1"));
    /* A slow log applies the entries of many seconds at once, and nobody can ask in between. */
    cr_assert_eq(count_records(&fixture, vnode), 3);
    put = op_put("elsewhere", "1");
    for (uint64_t number = 5000; number < 8000; number++) {
        fixture_request_as(&fixture, number, fixture.stamp + base_hlc_from_ms(10), &put, 1);
        fixture_apply(&fixture);
        fixture_write(&fixture);
        fixture_sleep(&fixture, 1);
    }
    cr_assert(shard_vnode_expired_ms(fixture.machine, vnode) == 2000 &&
              count_records(&fixture, vnode) == 0);
    fixture_reopen(&fixture);
    cr_assert_eq(shard_vnode_expired_ms(fixture.machine, vnode), 0);
    fixture_fini(&fixture);
}

/* ---- Writes ---- */

struct seen {
    char keys[256];
    uint32_t vnode;
};

static void written(void *context, uint32_t vnode, struct base_bytes key)
{
    struct seen *seen = context;
    size_t size = strlen(seen->keys);
    cr_assert_lt(size + key.size + 1, sizeof(seen->keys));
    memcpy(seen->keys + size, key.data, key.size);
    seen->keys[size + key.size] = ' ';
    seen->vnode = vnode;
}

/* The watcher hears of every written or deleted row, whatever changed it. Only so does the leader
 * know which rows it has to copy again. */
Test(vnodes, the_watcher_hears_of_each_write)
{
    struct fixture fixture;
    struct seen seen = {0};
    struct shard_vnode_watcher watcher = {written, &seen};
    uint32_t vnode = vnode_of("{v}");
    uint8_t request[256];
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("{v}before", "1"));
    shard_vnodes_set_watcher(fixture.machine, &watcher);
    fixture_do_op(&fixture, op_put("{v}before", "2"));
    shard_vnode_watch(fixture.machine, vnode, true);
    fixture_do_op(&fixture, op_put_for("{v}put", "1", 100));
    fixture_do_op(&fixture, op_put("{w}other", "1"));
    fixture_do_op(&fixture, op_delete("{v}before"));
    fixture_do_op(&fixture, op_delete("{v}absent"));
    fixture_do_op(&fixture, op_get("{v}put"));
    fixture_do_op(&fixture, op_put_for("{v}past", "1", -5)); /* Has expired: this deletes it. */
    fixture_sleep(&fixture, 1000);
    fixture_do_op(&fixture, op_add("{v}n", 1));
    size_t size;
    cr_assert_eq(shard_removal_write(fixture.machine, 10, request, sizeof(request), &size),
                 TORC_OK);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert_str_eq(seen.keys, "{v}put {v}before {v}past {v}n {v}put ");
    cr_assert_eq(seen.vnode, vnode);
    shard_vnode_watch(fixture.machine, vnode, true);
    shard_vnode_watch(fixture.machine, vnode, false);
    fixture_do_op(&fixture, op_put("{v}after", "1"));
    shard_vnode_watch(fixture.machine, vnode, true);
    shard_vnodes_set_watcher(fixture.machine, NULL);
    fixture_do_op(&fixture, op_put("{v}after", "1"));
    cr_assert_str_eq(seen.keys, "{v}put {v}before {v}past {v}n {v}put ");
    fixture_fini(&fixture);
}
