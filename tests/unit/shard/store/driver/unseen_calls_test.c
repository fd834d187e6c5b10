/* A store notices when rocks_calls.c does not see RocksDB's flushes. */
#include <criterion/criterion.h>
#include <stdarg.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/unit/shard/store/driver/rocks_rig.h"

static _Atomic bool are_threads_renamed;

/* Stands for a version of RocksDB that gives its threads other names. */
int prctl(int option, ...)
{
    va_list rest;
    va_start(rest, option);
    char *argument = va_arg(rest, char *);
    va_end(rest);
    int result = (int)syscall(SYS_prctl, option, argument, 0, 0, 0);
    if (option == PR_GET_NAME && are_threads_renamed)
        memcpy(argument, "renamed", sizeof("renamed"));
    return result;
}

TestSuite(store_unseen_calls, .init = rig_set_up, .fini = rig_tear_down, .timeout = 120);

static bool are_unseen(struct store_kv *kv)
{
    return store_rocks_intake_facts(kv).are_calls_unseen;
}

Test(store_unseen_calls, are_reported_once_a_flush_has_ended)
{
    are_threads_renamed = true;
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = 100, .step = 1, .size = 1000});
    cr_assert_not(are_unseen(kv));
    rig_flush(kv);
    cr_assert(are_unseen(kv));
    store_kv_close(kv);
}

/* The smallest flush writes less than a page. Rows that replace each other are no sign of a flush. */
Test(store_unseen_calls, a_small_flush_is_seen)
{
    for (int opening = 0; opening < 2; opening++) {
        struct store_kv *kv = rig_open(NULL);
        rig_write(kv, (struct rig_rows){.end = 1, .step = 1, .size = 10});
        rig_write(kv, (struct rig_rows){.end = 1, .step = 1, .size = 10, .version = 1});
        rig_write(kv, (struct rig_rows){.end = 1, .step = 1, .size = 0});
        cr_assert_not(are_unseen(kv));
        rig_flush(kv);
        cr_assert_not(are_unseen(kv));
        store_kv_close(kv);
    }
}
