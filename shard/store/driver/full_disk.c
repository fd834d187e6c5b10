#include "shard/store/driver/full_disk.h"

#include <errno.h>
#include <stdatomic.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "shard/store/driver/background.h"

enum { RETRY_MS = 50, WAITER_MS = 5 * RETRY_MS, LOG_INTERVAL_MS = 60000 };

static atomic_bool may_wait;
static _Atomic uint64_t has_waiters_until_ms, log_at_ms;

bool store_full_disk_is_cause(int error)
{
    return error == ENOSPC || error == EDQUOT;
}

void store_full_disk_allow_waiting(bool is_allowed)
{
    may_wait = is_allowed;
}

static void report(const char *file, const char *outcome)
{
    base_log(BASE_LOG_ERROR, "write_without_room",
             "file=%s why=\"the disk is full, so %s\" remedy=\"free space on the disk\"", file,
             outcome);
}

void store_full_disk_wait(const char *file)
{
    if (!may_wait)
        store_full_disk_exit(file);
    uint64_t now_ms = store_background_now_ms();
    has_waiters_until_ms = now_ms + WAITER_MS;
    if (now_ms >= log_at_ms) {
        log_at_ms = now_ms + LOG_INTERVAL_MS;
        report(file, "the write waits");
    }
    usleep(RETRY_MS * 1000);
}

bool store_full_disk_has_waiters(void)
{
    return has_waiters_until_ms != 0 && store_background_now_ms() < has_waiters_until_ms;
}

void store_full_disk_exit(const char *file)
{
    report(file, "the node exits");
    base_log_flush();
    _exit(STORE_EXIT_FULL);
}
