#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "shard/machine/memory/records.h"
#include "tests/lib/counting.h"

static const struct wire_client_id client = {1, 2};

/* Adds a record. Its answer is a valid one, with this number. */
static void add(struct shard_records *records, uint64_t number, uint64_t last_time)
{
    uint8_t answer[WIRE_ANSWER_HEADER_SIZE];
    wire_answer_begin(answer, sizeof(answer), WIRE_TOO_LATE, number, 0, 0);
    wire_answer_end(answer, sizeof(answer), 0);
    struct shard_record record = {client, number, last_time, 3,
                                  base_bytes_of(answer, sizeof(answer))};
    shard_records_add(records, &record);
}

static bool has(const struct shard_records *records, uint64_t number, uint64_t clock)
{
    struct shard_record record;
    if (!shard_records_find(records, client, number, clock, &record))
        return false;
    struct wire_answer answer;
    cr_assert_eq(wire_answer_read(record.answer, &answer), TORC_OK);
    cr_assert_eq(answer.number, number);
    cr_assert_eq(record.vnode, 3);
    return true;
}

/* A record is found as soon as it is added, and until its last time has passed: with 20,000 records
 * and random last times. Counters and memory fall to 0 when all have expired. */
Test(records, found_until_their_last_time)
{
    enum { SLOTS = 2000, PER_SLOT = 10, TIME_MAX = 1000 };
    static uint64_t last_times[SLOTS * PER_SLOT];
    struct counting counting;
    struct shard_records records;
    struct base_prng prng = base_prng_seeded(7);
    shard_records_init(&records, counting_init(&counting));
    for (uint64_t slot = 0; slot < SLOTS; slot++) {
        shard_records_open(&records, PER_SLOT);
        for (uint64_t i = 0; i < PER_SLOT; i++) {
            uint64_t number = slot * PER_SLOT + i;
            last_times[number] = base_prng_range(&prng, 1, TIME_MAX);
            cr_assert(!has(&records, number, 0));
            add(&records, number, last_times[number]);
            cr_assert(has(&records, number, last_times[number]));
        }
        cr_assert_gt(shard_records_close(&records, slot).size, 0);
    }
    shard_records_check(&records);
    cr_assert_eq(records.count, SLOTS * PER_SLOT);
    for (uint64_t clock = 0; clock <= TIME_MAX + 1; clock += 77) {
        for (uint64_t number = 0; number < SLOTS * PER_SLOT; number += 13)
            cr_assert_eq(has(&records, number, clock), last_times[number] >= clock);
        uint64_t slot;
        while (shard_records_expire(&records, clock, &slot)) {
            for (uint64_t i = 0; i < PER_SLOT; i++)
                cr_assert_lt(last_times[slot * PER_SLOT + i], clock);
        }
        shard_records_check(&records);
    }
    uint64_t slot;
    while (shard_records_expire(&records, TIME_MAX + 1, &slot))
        ;
    cr_assert_eq(records.count, 0);
    cr_assert_eq(records.bytes, 0);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* Blocks expire in the order of their last times, and of their slots if these are equal. So all
 * replicas delete them in the same order. */
Test(records, blocks_go_in_one_order)
{
    static const uint64_t last_times[] = {5, 3, 9, 3, 5, 1};
    static const uint64_t order[] = {5, 1, 3, 0, 4, 2};
    struct counting counting;
    struct shard_records records;
    shard_records_init(&records, counting_init(&counting));
    for (uint64_t slot = 0; slot < 6; slot++) {
        shard_records_open(&records, 1);
        add(&records, slot, last_times[slot]);
        shard_records_close(&records, slot);
    }
    for (size_t i = 0; i < 6; i++) {
        uint64_t slot;
        cr_assert(shard_records_expire(&records, 100, &slot));
        cr_assert_eq(slot, order[i]);
    }
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* An entry without records stores nothing. */
Test(records, no_records_no_value)
{
    struct counting counting;
    struct shard_records records;
    shard_records_init(&records, counting_init(&counting));
    shard_records_open(&records, 10);
    cr_assert_eq(shard_records_close(&records, 1).size, 0);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* If the group stops while an entry is applied, the memory of its records is freed. */
Test(records, an_open_entry_is_freed)
{
    struct counting counting;
    struct shard_records records;
    shard_records_init(&records, counting_init(&counting));
    shard_records_open(&records, 10);
    add(&records, 1, 100);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* A stored block can be loaded again. If it is cut off anywhere, it is damaged. A flipped bit may
 * go unnoticed, but never ends the process. */
Test(records, loading_is_validated)
{
    struct counting counting;
    struct shard_records records, loaded;
    shard_records_init(&records, counting_init(&counting));
    shard_records_open(&records, 3);
    for (uint64_t number = 1; number <= 3; number++)
        add(&records, number, 10 + number);
    struct base_bytes value = shard_records_close(&records, 4);
    uint8_t bytes[512];
    cr_assert_leq(value.size, sizeof(bytes));
    memcpy(bytes, value.data, value.size);

    shard_records_init(&loaded, &counting.allocator);
    for (size_t size = 0; size < value.size; size++)
        cr_assert_eq(shard_records_load(&loaded, 4, base_bytes_of(bytes, size)), TORC_DAMAGED);
    cr_assert_eq(loaded.count, 0);
    cr_assert_eq(shard_records_load(&loaded, 4, value), TORC_OK);
    shard_records_check(&loaded);
    cr_assert_eq(loaded.count, records.count);
    cr_assert_eq(loaded.bytes, records.bytes);
    cr_assert(has(&loaded, 2, 12) && !has(&loaded, 2, 13));
    for (size_t at = 0; at < value.size; at++) {
        for (unsigned bit = 0; bit < 8; bit++) {
            bytes[at] ^= (uint8_t)(1u << bit);
            enum torc_status status =
                shard_records_load(&loaded, 5, base_bytes_of(bytes, value.size));
            cr_assert(status == TORC_OK || status == TORC_DAMAGED || status == TORC_NEWER);
            bytes[at] ^= (uint8_t)(1u << bit);
        }
    }
    shard_records_check(&loaded);
    shard_records_fini(&loaded);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* A stored block without records is damaged, because none is ever written. */
Test(records, an_empty_block_is_damage)
{
    struct counting counting;
    struct shard_records records;
    shard_records_init(&records, counting_init(&counting));
    shard_records_open(&records, 1);
    add(&records, 1, 11);
    struct base_bytes value = shard_records_close(&records, 4);
    uint8_t bytes[512];
    cr_assert_leq(value.size, sizeof(bytes));
    memcpy(bytes, value.data, value.size);
    struct shard_records loaded;
    shard_records_init(&loaded, &counting.allocator);
    base_put_le32(bytes + 4, 0);
    for (size_t size = 8; size <= value.size; size++)
        cr_assert_eq(shard_records_load(&loaded, 4, base_bytes_of(bytes, size)), TORC_DAMAGED);
    cr_assert_eq(loaded.count, 0);
    shard_records_fini(&loaded);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* A group may take what the others leave of the node's budget, and always its equal share. */
Test(records, groups_share_a_budget)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct shard_records_budget budget = {.bytes_max = 3000};
    struct shard_records groups[3];
    uint64_t slot;
    for (size_t i = 0; i < 3; i++) {
        shard_records_init(&groups[i], allocator);
        shard_records_share(&groups[i], &budget);
    }
    for (uint64_t number = 1; groups[0].bytes < 2500; number++) {
        cr_assert_eq(shard_records_allowance(&groups[0]), 3000);
        uint64_t left = 3000 - groups[0].bytes;
        cr_assert_eq(shard_records_allowance(&groups[1]), left > 1000 ? left : 1000);
        shard_records_open(&groups[0], 1);
        add(&groups[0], number, 10);
        (void)shard_records_close(&groups[0], number);
    }
    cr_assert(shard_records_expire(&groups[0], 11, &slot));
    cr_assert_eq(budget.bytes, groups[0].bytes);
    shard_records_fini(&groups[0]);
    cr_assert_eq(shard_records_allowance(&groups[1]), 3000);
    shard_records_fini(&groups[1]);
    shard_records_fini(&groups[2]);
    cr_assert(budget.bytes == 0 && budget.groups == 0);
}

/* Trimming gives back what a burst has left, and the remaining records are still found. */
Test(records, trimming_keeps_the_records)
{
    enum { BURST = 5000 };
    struct counting counting;
    struct shard_records records;
    uint64_t slot;
    shard_records_init(&records, counting_init(&counting));
    for (uint64_t number = 0; number < BURST; number++) {
        shard_records_open(&records, 1);
        add(&records, number, number < 10 ? 20 : 10);
        (void)shard_records_close(&records, number);
    }
    while (shard_records_expire(&records, 11, &slot))
        continue;
    shard_records_trim(&records, 4096);
    cr_assert(records.table.slot_count <= 64 && records.chunks.kept_bytes == 0);
    for (uint64_t number = 0; number < 10; number++)
        cr_assert(has(&records, number, 11));
    shard_records_check(&records);
    shard_records_fini(&records);
    counting_fini(&counting);
}

/* The newest expired records are recalled, but never found. Of the older ones nothing is claimed. */
Test(records, expired_records_are_recalled_up_to_a_size)
{
    enum { COUNT = 1000 };
    struct counting counting;
    struct shard_records records;
    struct shard_records_budget budget = {.bytes_max = 256 << 10};
    struct shard_record record;
    shard_records_init(&records, counting_init(&counting));
    shard_records_share(&records, &budget);
    for (uint64_t i = 1, slot; i <= COUNT; i++) {
        shard_records_open(&records, 1);
        add(&records, i, i);
        (void)shard_records_close(&records, i);
        cr_assert(shard_records_expire(&records, i + 1, &slot));
    }
    shard_records_trim(&records, 0);
    shard_records_check(&records);
    cr_assert(budget.bytes == 0 && !has(&records, COUNT, COUNT + 1));
    cr_assert_leq(records.expired_bytes, budget.bytes_max / 8);
    struct wire_request request = {.client = client, .number = COUNT, .last_time = COUNT};
    cr_assert_eq(shard_records_recall(&records, &request, &record), TORC_OK);
    request.number++;
    cr_assert_eq(shard_records_recall(&records, &request, &record), TORC_NOT_FOUND);
    request.number = request.last_time = 1;
    cr_assert_eq(shard_records_recall(&records, &request, &record), TORC_UNKNOWN);
    shard_records_fini(&records);
    counting_fini(&counting);
}
