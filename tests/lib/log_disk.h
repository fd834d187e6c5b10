/*
 * tests/lib/log_disk -- a log on a simulated disk, with a model of the log's content. For a few
 * groups, the model contains the promise, the mark and the newest record of each slot. Two logs
 * with the same content have equal models.
 */
#ifndef TORC_TESTS_LIB_LOG_DISK_H
#define TORC_TESTS_LIB_LOG_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/store/log/log.h"
#include "tests/sim/store/sim_device.h"

enum {
    LOG_MODEL_GROUPS = 4, /* Groups 0 to 3. */
    LOG_MODEL_SLOTS = 64, /* Slots 1 to 63. Index 0 holds the replica record. */
};

struct log_model_slot {
    uint64_t kind; /* enum store_record_kind; 0: no record. */
    uint64_t tag;
    struct base_generation generation;
    struct base_generation origin;
    uint64_t payload_size;
    uint64_t payload_hash;
};

/* Contains no padding, so that memcmp can compare two of them. */
struct log_model_group {
    uint64_t replica; /* 0: no replica. */
    uint64_t mark;
    struct base_generation promise;
    struct log_model_slot slots[LOG_MODEL_SLOTS];
};

struct log_model {
    struct log_model_group groups[LOG_MODEL_GROUPS];
};

void log_model_apply(struct log_model *model, const struct store_record *record);
/* Removes the entries up to each group's trimmed slot. */
void log_model_trim(struct log_model *model, const uint64_t *trimmed);
bool log_model_equal(const struct log_model *a, const struct log_model *b);

struct log_disk {
    const struct base_allocator *allocator;
    struct store_sim_device *sim;
    struct store_device device;
    struct store_superblock superblock;
    struct store_log_config config;
    struct store_log *log;              /* NULL while the log is closed. */
    struct log_model model;             /* Content that the last open returned. */
    uint64_t flushed[LOG_MODEL_GROUPS]; /* Flushed slot that the visitor returns for each group. */
    uint64_t record_count;              /* Number of records that the last open returned. */
    uint32_t highest_group;             /* Highest group number in these records. */
    /* Damaged slots that the last open reported: their number, and the last one. */
    uint64_t damaged_count;
    uint32_t damaged_group;
    uint64_t damaged_slot;
    /* Damage to the whole log. Valid when open returned TORC_DAMAGED. */
    struct store_log_damage damage;
};

/* Formats a disk. Its blocks and sectors have `block_size` bytes, its segments `blocks` blocks. The
 * log stays closed. */
void log_disk_init(struct log_disk *disk, const struct base_allocator *allocator,
                   uint32_t block_size, uint32_t blocks, uint32_t batch_size_max);
/* Copies the disk. The log of the copy is closed. */
void log_disk_clone(struct log_disk *disk, const struct log_disk *from);
void log_disk_fini(struct log_disk *disk);
/* Loads the superblock and opens the log. Returns the first status that is not TORC_OK. */
enum torc_status log_disk_open(struct log_disk *disk);
void log_disk_close(struct log_disk *disk);
/* Appends records and asserts success. Returns the number of the batch. */
uint64_t log_disk_append(struct log_disk *disk, const struct store_record *records, size_t count);

/* Build records of a group. The replica id is 100 + group, and generations are (round, 1, 1). */
struct store_record log_record_replica(uint32_t group);
struct store_record log_record_promise(uint32_t group, uint64_t round);
struct store_record log_record_entry(uint32_t group, uint64_t slot, uint64_t round,
                                     struct base_bytes payload);
struct store_record log_record_learned(uint32_t group, uint64_t slot, struct base_bytes payload);
struct store_record log_record_mark(uint32_t group, uint64_t slot);
struct store_record log_record_drop(uint32_t group);

#endif /* TORC_TESTS_LIB_LOG_DISK_H */
