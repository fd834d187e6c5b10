#include "shard/store/log/log.h"

#include <string.h>

#include <criterion/criterion.h>

#include "tests/lib/counting.h"
#include "tests/lib/log_disk.h"
#include "tests/lib/test_body.h"

enum { BLOCK_SIZE = 512, BLOCKS = 32, BATCH_SIZE_MAX = 6000 };

static struct counting counting;
static struct log_disk disk;
static uint8_t payload[16384];

static void set_up(void)
{
    for (size_t i = 0; i < sizeof payload; i++)
        payload[i] = (uint8_t)(i * 31);
    log_disk_init(&disk, counting_init(&counting), BLOCK_SIZE, BLOCKS, BATCH_SIZE_MAX);
    cr_assert_eq(log_disk_open(&disk), TORC_OK);
}

static void tear_down(void)
{
    log_disk_fini(&disk);
    counting_fini(&counting);
}

static uint64_t append(struct store_record record)
{
    return log_disk_append(&disk, &record, 1);
}

static uint64_t append_entry(uint32_t group, uint64_t slot, size_t size)
{
    return append(log_record_entry(group, slot, 3, base_bytes_of(payload + slot, size)));
}

static enum torc_status reopen(void)
{
    log_disk_close(&disk);
    return log_disk_open(&disk);
}

static struct store_log_stats stats(void)
{
    struct store_log_stats stats;
    store_log_stats(disk.log, &stats);
    return stats;
}

static enum store_sim_fate lost(void *context)
{
    (void)context;
    return STORE_SIM_LOST;
}

/* Appended records are recovered in order after a power loss, and batch numbers rise by one. */
TEST_BODY(log, appended_records_come_back, set_up, tear_down)
{
    cr_assert_eq(append(log_record_replica(0)), 1);
    cr_assert_eq(append(log_record_promise(0, 3)), 2);
    cr_assert_eq(append_entry(0, 1, 2000), 3);
    cr_assert_eq(append(log_record_mark(0, 1)), 4);
    log_disk_close(&disk);
    store_sim_device_power_loss(disk.sim, lost, NULL);
    cr_assert_eq(log_disk_open(&disk), TORC_OK);
    cr_assert_eq(disk.record_count, 4);
    const struct log_model_group *group = &disk.model.groups[0];
    cr_assert_eq(group->replica, 100);
    cr_assert_eq(group->promise.round, 3);
    cr_assert_eq(group->mark, 1);
    cr_assert_eq(group->slots[1].payload_size, 2000);
    cr_assert_eq(append(log_record_promise(0, 4)), 5);
}

/* store_log_read returns the newest record of a slot, verified, from any segment. */
TEST_BODY(log, read_gives_the_newest_record_of_a_slot, set_up, tear_down)
{
    uint8_t buffer[4096];
    struct store_record record;
    append(log_record_replica(0));
    append_entry(0, 1, 3000);
    for (uint64_t slot = 2; slot < 10; slot++)
        append_entry(0, slot, 3000);
    append(log_record_learned(0, 1, base_bytes_of(payload + 5, 17)));
    for (int again = 0; again < 2; again++) {
        cr_assert_eq(store_log_read(disk.log, 0, 1, buffer, sizeof buffer, &record), TORC_OK);
        cr_assert_eq(record.kind, STORE_RECORD_LEARNED);
        cr_assert(base_bytes_equal(record.payload, base_bytes_of(payload + 5, 17)));
        cr_assert_eq(store_log_read(disk.log, 0, 4, buffer, sizeof buffer, &record), TORC_OK);
        cr_assert_eq(record.generation.round, 3);
        cr_assert(base_bytes_equal(record.payload, base_bytes_of(payload + 4, 3000)));
        cr_assert_eq(store_log_read(disk.log, 0, 4, buffer, 2999, &record), TORC_TOO_LARGE);
        cr_assert_eq(store_log_read(disk.log, 0, 10, buffer, sizeof buffer, &record),
                     TORC_NOT_FOUND);
        cr_assert_eq(store_log_read(disk.log, 1, 1, buffer, sizeof buffer, &record),
                     TORC_NOT_FOUND);
        cr_assert_eq(reopen(), TORC_OK);
    }
    cr_assert_eq(store_log_unbroken_from(disk.log, 0, 1), 1);
    cr_assert_eq(store_log_unbroken_from(disk.log, 0, 10), 11);
    cr_assert_eq(store_log_unbroken_from(disk.log, 1, 1), 2);
}

/* Reading a corrupt record returns TORC_DAMAGED. */
TEST_BODY(log, read_notices_corruption, set_up, tear_down)
{
    uint8_t buffer[4096];
    struct store_record record;
    append(log_record_replica(0));
    append_entry(0, 1, 3000);
    /* Blocks: the segment's header, the REPLICA record, then the entry. */
    cr_assert_eq(store_sim_device_flip(disk.sim, stats().position.segment, 8 * 512 * 4), TORC_OK);
    cr_assert_eq(store_log_read(disk.log, 0, 1, buffer, sizeof buffer, &record), TORC_DAMAGED);
}

/* An append that exceeds a batch becomes several batches, in order. A payload over the limit is
 * refused. */
TEST_BODY(log, large_appends_are_split_and_too_large_ones_refused, set_up, tear_down)
{
    struct store_record records[5];
    uint64_t batch;
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 5; slot++)
        records[slot - 1] = log_record_entry(0, slot, 1, base_bytes_of(payload, 2500));
    cr_assert_eq(log_disk_append(&disk, records, 5), 4, "two, two and one");
    cr_assert_eq(store_log_payload_max(&disk.config), BATCH_SIZE_MAX - STORE_RECORD_HEADER_SIZE);
    records[0].payload = base_bytes_of(payload, BATCH_SIZE_MAX - STORE_RECORD_HEADER_SIZE + 1);
    cr_assert_eq(store_log_append(disk.log, records, 5, &batch), TORC_TOO_LARGE);
    cr_assert_eq(stats().position.batch, 4);
    records[0].payload.size--;
    cr_assert_eq(store_log_append(disk.log, records, 1, &batch), TORC_OK);
}

/* Trimming frees segments: a log that is trimmed regularly never has more than a few. */
TEST_BODY(log, trimmed_log_stays_small, set_up, tear_down)
{
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 2000; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 900)));
        append(log_record_mark(0, slot));
        if (slot % 8 == 0)
            cr_assert_eq(store_log_trim(disk.log, 0, slot - 4), TORC_OK);
        cr_assert_leq(stats().segments, 6);
        cr_assert_leq(stats().spares, 3);
    }
    cr_assert_gt(stats().oldest, 100);
}

/* A group that cannot be trimmed does not keep the segments of other groups in use. The log copies
 * its entries forward, and they can still be read. */
TEST_BODY(log, stuck_group_does_not_fill_the_disk, set_up, tear_down)
{
    uint8_t buffer[4096];
    struct store_record record;
    append(log_record_replica(0));
    append(log_record_replica(1));
    append(log_record_promise(1, 7));
    for (uint64_t slot = 1; slot <= 6; slot++)
        append_entry(1, slot, 3000);
    append(log_record_mark(1, 2));
    for (uint64_t slot = 1; slot <= 1500; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 900)));
        if (slot % 8 == 0)
            cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
        cr_assert_leq(stats().segments, 8);
    }
    cr_assert_gt(stats().copied_records, 0);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.model.groups[1].promise.round, 7);
    cr_assert_eq(disk.model.groups[1].mark, 2);
    for (uint64_t slot = 1; slot <= 6; slot++) {
        cr_assert_eq(store_log_read(disk.log, 1, slot, buffer, sizeof buffer, &record), TORC_OK);
        cr_assert(base_bytes_equal(record.payload, base_bytes_of(payload + slot, 3000)));
    }
}

/* If only an accepted entry recorded a promise, the promise survives when the entry is trimmed. */
TEST_BODY(log, promise_of_an_accept_outlives_the_entry, set_up, tear_down)
{
    append(log_record_replica(0));
    append(log_record_replica(1));
    append(log_record_entry(1, 1, 9, base_bytes_of(payload, 10)));
    cr_assert_eq(store_log_trim(disk.log, 1, 1), TORC_OK);
    uint64_t first = stats().oldest;
    for (uint64_t slot = 1; slot <= 60; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 2000)));
        cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
    }
    cr_assert_gt(stats().oldest, first);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.model.groups[1].slots[1].kind, 0, "the entry's segment is gone");
    cr_assert_eq(disk.model.groups[1].promise.round, 9);
}

/* A dropped replica needs no records, and the group may get a new replica. */
TEST_BODY(log, dropped_replica_keeps_nothing, set_up, tear_down)
{
    append(log_record_replica(0));
    append_entry(0, 1, 3000);
    append(log_record_drop(0));
    cr_assert_eq(stats().needed_bytes, 0);
    struct store_record replica = log_record_replica(0);
    replica.replica = 900;
    append(replica);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.model.groups[0].replica, 900);
    cr_assert_eq(disk.model.groups[0].slots[1].kind, 0);
}

/* A corrupt payload is reported for its group only, and not if the flushed state has the slot. The
 * damage is still known after further appends and restarts. */
TEST_BODY(log, corrupt_payload_damages_its_group_only, set_up, tear_down)
{
    append(log_record_replica(0));
    append(log_record_replica(1));
    append_entry(0, 4, 3000);
    append_entry(1, 1, 100);
    uint64_t segment = stats().position.segment;
    cr_assert_eq(store_sim_device_flip(disk.sim, segment, 8 * 512 * 5), TORC_OK);
    for (int again = 0; again < 3; again++) {
        cr_assert_eq(reopen(), TORC_OK);
        cr_assert_eq(disk.damaged_count, 1);
        cr_assert_eq(disk.damaged_group, 0);
        cr_assert_eq(disk.damaged_slot, 4);
        cr_assert_eq(disk.model.groups[1].slots[1].payload_size, 100);
        append(log_record_promise(1, 20 + (uint64_t)again));
    }
    disk.flushed[0] = 4;
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.damaged_count, 0);
    cr_assert_eq(disk.model.groups[0].promise.round, 3, "the accept's promise stands");
}

/* A corrupt entry that the flushed state has harms no replica, but the log must not offer it for reading. */
TEST_BODY(log, corrupt_entry_ends_the_readable_slots, set_up, tear_down)
{
    append(log_record_replica(0));
    append_entry(0, 1, 100);
    append_entry(0, 2, 3000);
    append_entry(0, 3, 100);
    cr_assert_eq(store_sim_device_flip(disk.sim, stats().position.segment, 8 * 512 * 5), TORC_OK);
    disk.flushed[0] = 3;
    for (int again = 0; again < 2; again++) {
        cr_assert_eq(reopen(), TORC_OK);
        cr_assert_eq(disk.damaged_count, 0);
        cr_assert_eq(store_log_unbroken_from(disk.log, 0, 3), 3);
    }
}

/* Goes through all segments several times, with batches of one to five blocks. After each append and each trim, a start
 * must find the whole log. */
static void expect_starts_from(uint64_t first_slot)
{
    for (uint64_t slot = first_slot; slot <= 60; slot++) {
        const uint64_t batch = append_entry(0, slot, slot % 5 * 480);
        for (int trimmed = 0; trimmed < 2; trimmed++) {
            struct log_disk restarted;
            struct store_log_stats found;
            log_disk_clone(&restarted, &disk);
            for (int again = 0; again < 2; again++) {
                cr_assert_eq(log_disk_open(&restarted), TORC_OK, "after slot %d", (int)slot);
                store_log_stats(restarted.log, &found);
                cr_assert(found.position.batch >= batch && restarted.damaged_count == 0);
                log_disk_close(&restarted);
            }
            log_disk_fini(&restarted);
            cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
        }
    }
}

/* The second start no longer needs the corrupt block, since the first has copied its batch. */
TEST_BODY(log, segment_in_which_a_start_found_damage_is_harmless_when_reused, set_up, tear_down)
{
    append(log_record_replica(0));
    append_entry(0, 1, 5000);
    append_entry(0, 2, 5000);
    cr_assert_eq(store_sim_device_flip(disk.sim, stats().position.segment, 8 * 512 * 20), TORC_OK);
    disk.flushed[0] = 2;
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(reopen(), TORC_OK);
    expect_starts_from(3);
}

/* No start reads a spare, so the log cannot know whether it has rotted there or earlier. Here all its blocks have. */
TEST_BODY(log, rotten_spares_are_harmless, set_up, tear_down)
{
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 9; slot++)
        append_entry(0, slot, 5000);
    cr_assert_eq(store_log_trim(disk.log, 0, 9), TORC_OK);
    cr_assert(stats().spares >= 2 && stats().segments == 1);
    for (uint64_t segment = 0, size;
         disk.device.next(disk.sim, segment, &segment, &size) == TORC_OK;) {
        for (uint64_t block = 0; block < BLOCKS && segment != stats().position.segment; block++)
            cr_assert_eq(store_sim_device_flip(disk.sim, segment, 8 * (BLOCK_SIZE * block + 100)),
                         TORC_OK);
    }
    cr_assert_eq(reopen(), TORC_OK);
    expect_starts_from(10);
}

/* The place of the next batch may have held one that was synced. The places behind it cannot have. */
TEST_BODY(log, only_the_first_corrupt_block_behind_the_end_is_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    const struct store_position end = stats().position;
    for (uint32_t block = end.block; block < BLOCKS; block++) {
        struct log_disk restarted;
        log_disk_clone(&restarted, &disk);
        cr_assert_eq(store_sim_device_flip(restarted.sim, end.segment, 8 * BLOCK_SIZE * block),
                     TORC_OK);
        cr_assert_eq(log_disk_open(&restarted), block == end.block ? TORC_DAMAGED : TORC_OK, "%u",
                     block);
        log_disk_fini(&restarted);
    }
}

/* A corrupt REPLICA record is reported as slot 0, whatever the flushed state has. */
TEST_BODY(log, corrupt_replica_record_damages_its_group_only, set_up, tear_down)
{
    struct store_record replica = log_record_replica(0);
    replica.payload = base_bytes_of(payload, 2000);
    append(replica);
    append(log_record_replica(1));
    append(log_record_promise(1, 3));
    cr_assert_eq(store_sim_device_flip(disk.sim, stats().position.segment, 8 * 512 * 3), TORC_OK);
    disk.flushed[0] = 100;
    for (int again = 0; again < 3; again++) {
        cr_assert_eq(reopen(), TORC_OK);
        cr_assert_eq(disk.damaged_count, 1);
        cr_assert_eq(disk.damaged_group, 0);
        cr_assert_eq(disk.damaged_slot, 0);
        cr_assert_eq(disk.model.groups[1].promise.round, 3);
    }
    append(log_record_drop(0));
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(stats().needed_bytes, STORE_RECORD_HEADER_SIZE, "only group 1's replica record");
}

/* A superblock that was restored from an older copy does not match the log, which is damage. */
TEST_BODY(log, older_superblock_is_damage, set_up, tear_down)
{
    uint8_t old[STORE_SUPERBLOCK_SIZE];
    append(log_record_replica(0));
    cr_assert_eq(store_log_save_position(disk.log), TORC_OK);
    cr_assert_eq(disk.device.superblock_read(disk.sim, 0, old), TORC_OK);
    for (uint64_t slot = 1; slot <= 100; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 3000)));
        cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
    }
    log_disk_close(&disk);
    for (unsigned copy = 0; copy < STORE_SUPERBLOCK_COPIES; copy++)
        cr_assert_eq(disk.device.superblock_write(disk.sim, copy, old), TORC_OK);
    cr_assert_eq(log_disk_open(&disk), TORC_DAMAGED);
}

/* When trimming copies a corrupt entry forward, it copies it as damage instead of leaving it
 * out. */
TEST_BODY(log, copying_keeps_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    append(log_record_replica(1));
    append_entry(1, 5, 3000);
    uint64_t segment = stats().position.segment;
    cr_assert_eq(store_sim_device_flip(disk.sim, segment, 8 * 512 * 5), TORC_OK);
    for (uint64_t slot = 1; slot <= 200; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 2000)));
        cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
    }
    cr_assert_gt(stats().oldest, segment);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.damaged_count, 1);
    cr_assert_eq(disk.damaged_group, 1);
    cr_assert_eq(disk.damaged_slot, 5);
}

/* If the disk lost or misdirected a write and reported success, the log is damaged. It must not
 * seem shorter. */
TEST_BODY(log, lost_and_misdirected_writes_are_damage, set_up, tear_down)
{
    const enum store_sim_fault faults[] = {STORE_SIM_LOST_WRITE, STORE_SIM_MISDIRECTED};
    append(log_record_replica(0));
    log_disk_close(&disk);
    for (size_t i = 0; i < 2; i++) {
        struct log_disk faulty;
        log_disk_clone(&faulty, &disk);
        cr_assert_eq(log_disk_open(&faulty), TORC_OK);
        store_sim_device_inject(faulty.sim, faults[i], 0);
        struct store_record record = log_record_entry(0, 1, 1, base_bytes_of(payload, 40));
        log_disk_append(&faulty, &record, 1);
        record.slot = 2;
        log_disk_append(&faulty, &record, 1);
        log_disk_close(&faulty);
        cr_assert_eq(log_disk_open(&faulty), TORC_DAMAGED);
        cr_assert_eq(faulty.damage.batch, 2);
        log_disk_fini(&faulty);
    }
}

/* A misdirected write is noticed even if it was the last one. */
TEST_BODY(log, misdirected_last_write_is_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    store_sim_device_inject(disk.sim, STORE_SIM_MISDIRECTED, 0);
    append(log_record_promise(0, 9));
    cr_assert_eq(reopen(), TORC_DAMAGED);
    cr_assert_eq(disk.damage.flaw, STORE_LOG_BLOCK_CORRUPT);
}

/* A lost last write is noticed if the superblock's position is after it. */
TEST_BODY(log, lost_write_below_the_position_is_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    store_sim_device_inject(disk.sim, STORE_SIM_LOST_WRITE, 0);
    append(log_record_promise(0, 9));
    cr_assert_eq(store_log_save_position(disk.log), TORC_OK);
    cr_assert_eq(reopen(), TORC_DAMAGED);
    cr_assert_eq(disk.damage.flaw, STORE_LOG_BLOCK_LOST);
}

/* A missing live segment is damage, whether it is the oldest or the newest. */
TEST_BODY(log, missing_segment_is_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 30; slot++)
        append_entry(0, slot, 3000);
    struct store_log_stats seen = stats();
    cr_assert_gt(seen.segments, 3);
    log_disk_close(&disk);
    const uint64_t gone[] = {seen.oldest, seen.position.segment};
    for (size_t i = 0; i < 2; i++) {
        struct log_disk broken;
        log_disk_clone(&broken, &disk);
        cr_assert_eq(broken.device.remove(broken.sim, gone[i]), TORC_OK);
        cr_assert_eq(log_disk_open(&broken), TORC_DAMAGED);
        cr_assert_eq(broken.damage.flaw, STORE_LOG_SEGMENT_MISSING);
        cr_assert_eq(broken.damage.segment, gone[i]);
        log_disk_fini(&broken);
    }
}

static enum store_sim_fate torn(void *context)
{
    (void)context;
    return STORE_SIM_TORN;
}

/* If the device tears a write within a block, the log reports damage and never loses records
 * silently. */
TEST_BODY(log, torn_block_is_damage, set_up, tear_down)
{
    append(log_record_replica(0));
    append(log_record_promise(0, 5));
    store_sim_device_inject(disk.sim, STORE_SIM_STOP, 0);
    uint64_t batch;
    struct store_record record = log_record_entry(0, 1, 5, base_bytes_of(payload, 1000));
    cr_assert_eq(store_log_append(disk.log, &record, 1, &batch), TORC_IO);
    cr_assert_eq(store_log_append(disk.log, &record, 1, &batch), TORC_IO, "and no more after that");
    log_disk_close(&disk);
    store_sim_device_power_loss(disk.sim, torn, NULL);
    cr_assert_eq(log_disk_open(&disk), TORC_DAMAGED);
}

static enum store_sim_fate every_second_lost(void *context)
{
    uint32_t *count = context;
    return (*count)++ % 2 == 0 ? STORE_SIM_KEPT : STORE_SIM_LOST;
}

/* If blocks of the last batch are missing, the batch was never synced. The log drops and counts
 * it. */
TEST_BODY(log, batch_found_in_part_is_dropped, set_up, tear_down)
{
    append(log_record_replica(0));
    store_sim_device_inject(disk.sim, STORE_SIM_STOP, 0);
    uint64_t batch;
    struct store_record record = log_record_entry(0, 1, 5, base_bytes_of(payload, 3000));
    cr_assert_eq(store_log_append(disk.log, &record, 1, &batch), TORC_IO);
    log_disk_close(&disk);
    uint32_t count = 0;
    store_sim_device_power_loss(disk.sim, every_second_lost, &count);
    cr_assert_eq(log_disk_open(&disk), TORC_OK);
    cr_assert_gt(count, 1);
    cr_assert_eq(stats().torn_batches, 1);
    cr_assert_eq(stats().entries, 0);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(stats().torn_batches, 0);
}

/* Restarting without new records makes no segment and writes no block of the log. */
TEST_BODY(log, restart_with_nothing_new_costs_no_segment, set_up, tear_down)
{
    append(log_record_replica(0));
    cr_assert_not(store_log_position_is_saved(disk.log));
    cr_assert_eq(store_log_save_position(disk.log), TORC_OK);
    cr_assert(store_log_position_is_saved(disk.log));
    uint64_t segment = stats().position.segment;
    for (int again = 0; again < 20; again++) {
        cr_assert_eq(reopen(), TORC_OK);
        cr_assert_eq(stats().position.segment, segment);
        cr_assert_eq(stats().syncs, 0);
    }
    append(log_record_promise(0, 2));
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_gt(stats().position.segment, segment,
                 "the records past the position were written again");
    cr_assert_eq(disk.model.groups[0].promise.round, 2);
}

/* On a full disk, an append that needs a new segment fails and leaves the log unchanged. With free
 * space, the same append succeeds. */
TEST_BODY(log, full_disk_refuses_and_recovers, set_up, tear_down)
{
    uint64_t slot = 1;
    uint64_t batch;
    enum torc_status status;
    append(log_record_replica(0));
    store_sim_device_resize(disk.sim, 2 * BLOCKS * BLOCK_SIZE);
    for (;; slot++) {
        struct store_record record = log_record_entry(0, slot, 1, base_bytes_of(payload, 3000));
        status = store_log_append(disk.log, &record, 1, &batch);
        if (status != TORC_OK)
            break;
    }
    cr_assert_eq(status, TORC_FULL);
    store_log_check(disk.log);
    cr_assert_eq(store_log_save_position(disk.log), TORC_OK);
    store_sim_device_resize(disk.sim, UINT64_MAX);
    append_entry(0, slot, 3000);
    cr_assert_eq(reopen(), TORC_OK);
    cr_assert_eq(disk.model.groups[0].slots[slot].payload_size, 3000);
}

/* Spare segments are made in advance, up to the configured number, and then used. */
TEST_BODY(log, spares_are_prepared_ahead, set_up, tear_down)
{
    bool done = false;
    disk.config.spare_segments = 2;
    cr_assert_eq(reopen(), TORC_OK);
    while (!done)
        cr_assert_eq(store_log_prepare(disk.log, &done), TORC_OK);
    cr_assert_eq(stats().spares, 2);
    store_sim_device_resize(disk.sim, 0);
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 10; slot++)
        append_entry(0, slot, 3000);
    cr_assert_lt(stats().spares, 2);
}

/* A configuration that does not fit the log's block and segment sizes is refused. */
TEST_BODY(log, config_must_fit_the_geometry, set_up, tear_down)
{
    log_disk_close(&disk);
    disk.config.batch_size_max = BLOCKS * BLOCK_SIZE;
    cr_assert_eq(log_disk_open(&disk), TORC_INVALID);
    disk.config.batch_size_max = BATCH_SIZE_MAX;
    disk.config.spare_segments = 0;
    cr_assert_eq(log_disk_open(&disk), TORC_INVALID);
}

/* Records that were written with a larger batch limit can still be copied forward. */
TEST_BODY(log, records_of_a_larger_limit_are_copied, set_up, tear_down)
{
    uint8_t buffer[8192];
    struct store_record record;
    append(log_record_replica(0));
    append(log_record_replica(1));
    append_entry(1, 1, 5800);
    disk.config.batch_size_max = 2000;
    cr_assert_eq(reopen(), TORC_OK);
    uint64_t first = stats().oldest;
    for (uint64_t slot = 1; slot <= 300; slot++) {
        append(log_record_entry(0, slot, 3, base_bytes_of(payload, 1500)));
        cr_assert_eq(store_log_trim(disk.log, 0, slot), TORC_OK);
    }
    cr_assert_gt(stats().oldest, first + 5);
    cr_assert_eq(store_log_read(disk.log, 1, 1, buffer, sizeof buffer, &record), TORC_OK);
    cr_assert_eq(record.payload.size, 5800);
}

/* Verifies the log from its beginning to its end, or to the first damage. */
static enum torc_status verify_all(struct store_log_cursor *cursor)
{
    enum torc_status status;
    *cursor = (struct store_log_cursor){0};
    do {
        status = store_log_verify(disk.log, cursor, 5 * BLOCK_SIZE);
    } while (status == TORC_OK && cursor->segment != 0);
    return status;
}

/* store_log_verify finds a flipped bit in every block that was written, and looks at no other. */
TEST_BODY(log, verify_covers_the_written_blocks, set_up, tear_down)
{
    struct store_log_cursor cursor;
    uint64_t found = 0;
    append(log_record_replica(0));
    for (uint64_t slot = 1; slot <= 12; slot++)
        append_entry(0, slot, 3000); /* 7 blocks. */
    cr_assert_geq(stats().segments, 3);
    cr_assert_eq(verify_all(&cursor), TORC_OK);
    for (uint64_t segment = 1; segment <= stats().position.segment; segment++) {
        for (uint32_t block = 0; block < BLOCKS; block++) {
            uint64_t bit = ((uint64_t)block * BLOCK_SIZE + 200) * 8;
            if (store_sim_device_flip(disk.sim, segment, bit) != TORC_OK)
                break;
            if (verify_all(&cursor) == TORC_DAMAGED) {
                cr_assert(cursor.segment == segment && cursor.block == block);
                found++;
            }
            cr_assert_eq(store_sim_device_flip(disk.sim, segment, bit), TORC_OK);
        }
    }
    cr_assert_eq(found, stats().segments + 1 + 12 * 7);
}

/* Recovery has reported this damage for one replica, so it does not stop the whole node again. */
TEST_BODY(log, verify_skips_damage_that_recovery_has_found, set_up, tear_down)
{
    struct store_log_cursor cursor;
    append(log_record_replica(0));
    append_entry(0, 1, 3000);
    cr_assert_eq(store_log_save_position(disk.log), TORC_OK);
    cr_assert_eq(store_sim_device_flip(disk.sim, stats().oldest, 5 * BLOCK_SIZE * 8 + 999),
                 TORC_OK);
    cr_assert_eq(verify_all(&cursor), TORC_DAMAGED);
    cr_assert(reopen() == TORC_OK && disk.damaged_count == 1);
    cr_assert_eq(verify_all(&cursor), TORC_OK);
}

/* The new log has no records, and continues above batches that the superblock had not heard of. */
TEST_BODY(log, a_log_begun_anew_repeats_no_batch_number, set_up, tear_down)
{
    uint64_t last = append(log_record_replica(0)), segment, size;
    for (uint64_t round = 1; round < BLOCKS - 1; round++)
        last = append(log_record_promise(0, round));
    cr_assert_not(store_log_position_is_saved(disk.log));
    log_disk_close(&disk);
    while (disk.device.next(disk.device.context, 0, &segment, &size) == TORC_OK)
        cr_assert_eq(disk.device.remove(disk.device.context, segment), TORC_OK);
    cr_assert_eq(store_log_begin_anew(&disk.device, disk.allocator, &disk.superblock), TORC_OK);
    store_sim_device_power_loss(disk.sim, lost, NULL);
    cr_assert(log_disk_open(&disk) == TORC_OK && disk.record_count == 0);
    cr_assert_geq(stats().position.batch, last);
    append(log_record_replica(1));
    cr_assert(reopen() == TORC_OK && disk.record_count == 1);
}
