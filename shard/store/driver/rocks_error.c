/* RocksDB's errors, which come only as text. */
#include <string.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "lib/base/slice.h"
#include "shard/store/driver/rocks_int.h"

bool rocks_error_is(const char *error, enum rocks_error kind)
{
    static const char *const signs[][4] = {
        [ROCKS_NOT_CACHED] = {"Result incomplete", "Operation timed out"},
        [ROCKS_NEEDS_FLUSH] = {"External file requires flush"},
        [ROCKS_NO_SPACE] = {"No space left on device"},
        [ROCKS_DAMAGE] = {"Corruption", "Input/output error", "No such file or directory"},
        [ROCKS_FILE_MISSING] = {"No such file or directory"},
        [ROCKS_IO] = {"IO error"},
        [ROCKS_NO_STORE] = {"does not exist (create_if_missing is false)"},
        [ROCKS_STORE_EXISTS] = {"exists (error_if_exists is true)"},
        [ROCKS_LOCKED] = {"While lock file", "lock hold by current process"},
        [ROCKS_NEWER] = {"unsupported format_version"},
    };
    for (const char *const *sign = signs[kind]; error != NULL && *sign != NULL; sign++) {
        /* A failed read may quote the same words as a miss, but only later in its text. */
        if (kind == ROCKS_NOT_CACHED ? base_starts_with(error, *sign)
                                     : strstr(error, *sign) != NULL)
            return true;
    }
    return false;
}

void rocks_die_on_error(const struct rocks_kv *kv, const char *operation, const char *error)
{
    if (error == NULL)
        return;
    if (kv->damaged != NULL && rocks_error_is(error, ROCKS_DAMAGE))
        kv->damaged(kv->damaged_context, error);
    char path[512], text[1024];
    base_log(BASE_LOG_ERROR, "state_failed",
             "operation=%s path=%s error=%s "
             "remedy=\"check the disk and its free space, then start the node again\"",
             operation, base_log_quote(path, sizeof(path), kv->path, strlen(kv->path)),
             base_log_quote(text, sizeof(text), error, strlen(error)));
    base_log_flush();
    _exit(STORE_ROCKS_FAILED_EXIT);
}
