/*
 * shard/store/driver/absent_keys -- remembers the latest keys for which RocksDB had no row.
 *
 * To find that a key has no row, RocksDB asks the filter of every memtable and level. A transaction asks for
 * such a key several times within milliseconds: it reads the key in each run, checks it, and may delete it.
 *
 * Each key has one place, and pushes out the key that was there. Long keys are not remembered. The owner
 * must remove a key before the key can get a row.
 */
#ifndef TORC_SHARD_STORE_DRIVER_ABSENT_KEYS_H
#define TORC_SHARD_STORE_DRIVER_ABSENT_KEYS_H

#include "lib/base/bytes.h"

enum { STORE_ABSENT_KEYS_COUNT = 4096, STORE_ABSENT_KEY_SIZE_MAX = 127 };

/* All zero: no key. */
struct store_absent_keys {
    /* Other bits of each key's hash, so that most searches need only this small array. 0: no key. */
    uint16_t tags[STORE_ABSENT_KEYS_COUNT];
    struct store_absent_key {
        uint8_t size;
        uint8_t bytes[STORE_ABSENT_KEY_SIZE_MAX];
    } keys[STORE_ABSENT_KEYS_COUNT];
};

bool store_absent_keys_have(const struct store_absent_keys *absent, struct base_bytes key);
void store_absent_keys_add(struct store_absent_keys *absent, struct base_bytes key);
/* May remove another key too. */
void store_absent_keys_remove(struct store_absent_keys *absent, struct base_bytes key);
void store_absent_keys_clear(struct store_absent_keys *absent);

#endif /* TORC_SHARD_STORE_DRIVER_ABSENT_KEYS_H */
