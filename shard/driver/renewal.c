#include "shard/driver/renewal.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/log.h"
#include "lib/base/version.h"
#include "shard/driver/format.h"
#include "shard/driver/lineage_files.h"
#include "shard/driver/recovery_file.h"
#include "shard/driver/stored.h"
#include "shard/store/driver/note.h"
#include "shard/store/driver/renewal.h"

/* Logs that the data directory could not be written to; errno has the reason. */
static void refuse_unwritable(const struct shard_driver_config *config)
{
    base_log(BASE_LOG_ERROR, "refused",
             "node=%" PRIu64 " dir=\"%s\" why=\"this directory cannot be written to: %s\" "
             "remedy=\"free space or correct its owner, start the node again, and run "
             "`torc-admin init` again\"",
             config->node, config->dir, strerror(errno));
}

bool shard_renewal_note(const struct shard_driver_config *config,
                        const struct shard_renewal *renewal)
{
    const struct store_renewal note = {.stage = STORE_RENEWAL_RETIRED,
                                       .token = renewal->token,
                                       .birth = renewal->birth,
                                       .made_ms = renewal->made_ms,
                                       .map = renewal->map};
    bool noted = store_renewal_write(config->dir, &note);
    if (!noted)
        refuse_unwritable(config);
    return noted;
}

static enum torc_status reset(const struct shard_driver_config *config,
                              struct store_directory *directory)
{
    struct shard_format_error error = {0};
    enum torc_status status = store_renewal_reset(directory, shard_format_make_state, &error);
    /* The numbers of recoveries, maps and batches begin anew with the next first map. */
    if (status == TORC_OK &&
        (!store_note_remove(config->dir, SHARD_RECOVERY_FILE) ||
         !store_note_remove(config->dir, SHARD_SEEN_FILE) ||
         !store_note_remove(config->dir, SHARD_STORED_FILE) || !store_renewal_remove(config->dir)))
        status = TORC_IO;
    if (status != TORC_OK && error.text[0] != '\0')
        shard_driver_refuse(config, error.text);
    else if (status != TORC_OK)
        refuse_unwritable(config);
    return status;
}

static bool open_and_reset(const struct shard_driver_config *config)
{
    const struct store_directory_expectation expectation = {.node = (uint32_t)config->node,
                                                            .cluster_id = config->cluster,
                                                            .feature_level_max = TORC_LEVEL_MAX};
    struct store_directory *directory;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    if (store_directory_open(config->dir, &expectation, base_allocator_system(), &directory, text,
                             sizeof(text)) != TORC_OK) {
        shard_driver_refuse(config, text);
        return false;
    }
    enum torc_status status = reset(config, directory);
    store_directory_close(directory);
    if (status == TORC_OK)
        base_log(BASE_LOG_INFO, "reset",
                 "node=%" PRIu64 " why=\"`torc-admin init` gives the "
                 "cluster another initial configuration\"",
                 config->node);
    return status == TORC_OK;
}

bool shard_renewal_finish(const struct shard_driver_config *config)
{
    struct store_renewal note;
    enum torc_status status = store_renewal_read(config->dir, &note);
    if (status == TORC_DAMAGED || status == TORC_IO) {
        shard_driver_refuse(
            config, "the file " STORE_RENEWAL_FILE " does not read back, so it is not known "
                    "whether `torc-admin init` has made the cluster anew: format a new directory");
        return false;
    }
    if (status != TORC_OK)
        return true;
    bool resetting = note.stage == STORE_RENEWAL_RESETTING;
    store_renewal_free(&note);
    return !resetting || open_and_reset(config);
}
