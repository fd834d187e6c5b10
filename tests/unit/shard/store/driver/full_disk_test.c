#include "shard/store/driver/full_disk.h"

#include <criterion/criterion.h>

/* A node that stops joins its threads, so none of them may wait for ever. */
Test(full_disk, a_write_waits_only_while_that_is_allowed, .exit_code = STORE_EXIT_FULL)
{
    cr_assert_not(store_full_disk_has_waiters());
    store_full_disk_allow_waiting(true);
    store_full_disk_allow_waiting(false);
    store_full_disk_wait("file");
}
