#include "shard/driver/config.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Free space that `state.free_size_min: auto` asks for: a tenth of the disk, at most 2 GiB.
 * Compactions need up to that. */
enum { FREE_DISK_SHARE = 10 };
#define FREE_SIZE_MAX (UINT64_C(2) << 30)

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static const char *check_address(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

/* Reads a size as it is written in settings, such as 2GiB. False: the text is no size. */
static bool size_read(const char *text, uint64_t *ret_size)
{
    uint64_t size;
    char assignment[64];
    struct base_settings_error error;
    const struct base_settings_item item = {.name = "size",
                                            .type = BASE_SETTINGS_SIZE,
                                            .max = UINT64_C(1) << 50,
                                            .preset = "0",
                                            .help = ""};
    int length = snprintf(assignment, sizeof(assignment), "size=%s", text);
    if (length < 0 || (size_t)length >= sizeof(assignment))
        return false;
    struct base_settings *settings = base_settings_new(&item, 1, &size);
    bool read = base_settings_set(settings, assignment, &error) == TORC_OK;
    base_settings_free(settings);
    if (read)
        *ret_size = size;
    return read;
}

static const char *check_free_size(const char *text)
{
    uint64_t size;
    return strcmp(text, "auto") == 0 || size_read(text, &size)
               ? NULL
               : "a size of at most 1PiB, such as 2GiB, or auto";
}

uint64_t shard_driver_free_size_min(const struct shard_driver_config *config, uint64_t disk_bytes)
{
    uint64_t size = disk_bytes / FREE_DISK_SHARE;
    if (size > FREE_SIZE_MAX)
        size = FREE_SIZE_MAX;
    (void)size_read(config->state_free_size_min, &size); /* Does nothing if it is "auto". */
    return size;
}

uint64_t shard_driver_log_size_min(uint64_t segment_size, uint64_t flush_bytes)
{
    return SHARD_LOG_SEGMENTS_MIN * segment_size + SHARD_LOG_FLUSHES_MIN * flush_bytes;
}

#define BASE_SETTING_TARGET struct shard_driver_config

static const struct base_settings_item items[] = {
    SHARD_SETTINGS(BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM)};

struct base_settings *shard_driver_settings(struct shard_driver_config *config)
{
    return base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
}
