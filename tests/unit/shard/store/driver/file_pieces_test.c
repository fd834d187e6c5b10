/* This file replaces the C library's sync_file_range, also for RocksDB, and notes how far each call reaches. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdatomic.h>

#include "shard/store/state/kv.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

static _Atomic off64_t synced_size, piece_size_max;

int sync_file_range(int fd, off64_t offset, off64_t size, unsigned flags)
{
    (void)fd;
    (void)flags;
    if (size == 0)
        return 0; /* RocksDB asks whether the call works. */
    if (offset + size - synced_size > piece_size_max)
        piece_size_max = offset + size - synced_size;
    synced_size = offset + size;
    return 0;
}

/* A sync of the log waits behind the piece that the disk has got. */
Test(store_file_pieces, a_flush_reaches_the_disk_in_small_pieces, .init = rig_set_up,
     .fini = rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = 8000, .step = 1, .size = 1000});
    rig_flush(kv);
    store_kv_close(kv);
    if (synced_size == 0)
        cr_skip_test("RocksDB does not use sync_file_range on this file system");
    cr_assert_gt(synced_size, 4 << 20);
    cr_assert_leq(piece_size_max, 512 << 10);
}
