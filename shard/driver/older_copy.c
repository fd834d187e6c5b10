#include "shard/driver/older_copy.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/log.h"
#include "shard/node/node.h"
#include "shard/store/driver/note.h"

static const struct store_note file = {"older-copy", UINT64_C(0x315245444C4F) /* "OLDER1" */};

void shard_older_copy_mark(const struct shard_driver_config *config)
{
    if (!store_note_write(config->dir, &file, base_bytes_text(SHARD_OLDER_COPY_TEXT)))
        base_log(BASE_LOG_ERROR, "refused",
                 "node=%" PRIu64 " dir=\"%s\" why=\"cannot write the file %s: %s\" remedy=\"do not "
                 "start the node on this directory again\"",
                 config->node, config->dir, file.name, strerror(errno));
}

bool shard_older_copy_refuses(const struct shard_driver_config *config)
{
    struct base_bytes contents = {0};
    enum torc_status status = store_note_read(config->dir, &file, &contents);
    store_note_free(contents);
    /* The code that opens the directory reports one that cannot be read. */
    if (status != TORC_OK && status != TORC_DAMAGED)
        return false;
    base_log(BASE_LOG_ERROR, "refused",
             "node=%" PRIu64
             " dir=\"%s\" why=\"an earlier start has left the file %s, because %s\"",
             config->node, config->dir, file.name, SHARD_OLDER_COPY_TEXT);
    return true;
}
