/* RocksDB's errors, which come only as text. */
#include <string.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "shard/store/driver/rocks_int.h"

bool rocks_is_damage(const char *error)
{
    return strstr(error, "Corruption") != NULL || strstr(error, "Input/output error") != NULL ||
           strstr(error, "No such file or directory") != NULL;
}

void rocks_die_on_error(const struct rocks_kv *kv, const char *operation, const char *error)
{
    if (error == NULL)
        return;
    if (kv->damaged != NULL && rocks_is_damage(error))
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
