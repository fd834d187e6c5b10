#include "shard/driver/recovery_file.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/advice.h"
#include "lib/base/log.h"
#include "shard/node/node.h"
#include "shard/store/driver/note.h"

static const struct store_note file = {SHARD_RECOVERY_FILE,
                                       UINT64_C(0x31564F434552) /* "RECOV1" */};

bool shard_recovery_file_read(const struct shard_driver_config *config, struct base_bytes *ret_note)
{
    struct base_bytes note = {0};
    enum torc_status status = store_note_read(config->dir, &file, &note);
    /* The code that opens the directory has better words for one that cannot be read at all. */
    if (status == TORC_IO && (errno == ENOTDIR || access(config->dir, R_OK | X_OK) != 0))
        status = TORC_NOT_FOUND;
    if (status == TORC_OK)
        status = shard_node_check_note(note, base_allocator_system());
    if (status == TORC_OK || status == TORC_NOT_FOUND) {
        *ret_note = note;
        return true;
    }
    store_note_free(note);
    base_log(BASE_LOG_ERROR, "refused", "node=%" PRIu64 " dir=\"%s\" why=\"%s\"", config->node,
             config->dir,
             status == TORC_CLOSED
                 ? SHARD_LOST_TEXT
                 : "the file " SHARD_RECOVERY_FILE " does not read back, so it is not known what "
                   "this node has promised to `torc-admin recover`: put the file back, and do not "
                   "delete it; where it is gone: " BASE_ADVICE_LOST);
    return false;
}

bool shard_recovery_file_write(const struct shard_driver_config *config, struct base_bytes note)
{
    if (store_note_write(config->dir, &file, note))
        return true;
    base_log(
        BASE_LOG_ERROR, "refused",
        "node=%" PRIu64 " dir=\"%s\" why=\"cannot write the file " SHARD_RECOVERY_FILE
        ": %s\" remedy=\"see that this directory can be written to, and start the node again\"",
        config->node, config->dir, strerror(errno));
    return false;
}
