#include "shard/driver/config.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cgroup.h"
#include "lib/base/log.h"
#include "lib/base/settings_stored.h"
#include "lib/base/units.h"
#include "ring/cluster/addresses.h"
#include "lib/net/address.h"

/* Free space that `state.free_size_min: auto` asks for: a tenth of the disk, at most 2 GiB.
 * Compactions need up to that. */
enum { FREE_DISK_SHARE = 10 };
#define FREE_SIZE_MAX (UINT64_C(2) << 30)

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};
static const char *const log_formats[] = {"logfmt", "json", NULL};

static const char *check_address(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

static const char *check_advertise(const char *text)
{
    return text[0] == '\0' || (net_address_is_peer(text) && cluster_address_is_valid(text))
               ? NULL
               : "an address such as tcp://db1.example.com:7401, of at most 255 bytes";
}

static const char *check_host(const char *text)
{
    return cluster_label_fits(text, CLUSTER_HOST_SIZE)
               ? NULL
               : "a name of at most 255 letters, digits, '.', '-' and '_'";
}

static const char *check_zone(const char *text)
{
    return cluster_label_fits(text, CLUSTER_ZONE_SIZE)
               ? NULL
               : "a name of at most 63 letters, digits, '.', '-' and '_'";
}

static const char *check_port(const char *text)
{
    unsigned long port = text[strspn(text, "0123456789")] == '\0' ? strtoul(text, NULL, 10) : 0;
    return port >= 1 && port <= UINT16_MAX ? NULL : "a list of ports, such as [7401, 7402]";
}

/* False: the text is no size, or too large. */
static bool size_read(const char *text, uint64_t *ret_size)
{
    const struct base_units_form form = {.quantity = BASE_BYTES, .bare = 1};
    uint64_t size;
    if (base_units_read(form, text, &size) != NULL || size > UINT64_C(1) << 50)
        return false;
    *ret_size = size;
    return true;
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

struct net_key_settings shard_driver_key_settings(const struct shard_driver_config *config)
{
    return (struct net_key_settings){.key_file = config->key_file,
                                     .cluster_file = config->cluster_file,
                                     .rollout = config->key_rollout,
                                     .cluster = config->cluster,
                                     .is_node = true};
}

/* ---- Relations ---- */

static void check_timing(const struct base_settings *settings,
                         const struct shard_driver_config *config,
                         struct base_settings_error *flaws)
{
    if (config->heartbeat_interval_ms > config->election_timeout_ms / SHARD_HEARTBEATS_MIN)
        base_settings_flaw(settings, flaws, "heartbeat_interval_ms", "election_timeout_ms",
                           "must be at most a third of election_timeout_ms (%llums)",
                           (unsigned long long)config->election_timeout_ms);
}

static void check_log_size(const struct base_settings *settings,
                           const struct shard_driver_config *config,
                           struct base_settings_error *flaws)
{
    char least_text[BASE_UNITS_SIZE], segment[BASE_UNITS_SIZE], flush[BASE_UNITS_SIZE];
    uint64_t least = shard_driver_log_size_min(config->segment_size, config->flush_bytes);
    if (config->log_size_max < least)
        base_settings_flaw(settings, flaws, "log_size_max", "flush_bytes",
                           "must be at least %s: %d log segments of %s and %d times flush_bytes "
                           "(%s)",
                           base_spell_size(least, least_text), SHARD_LOG_SEGMENTS_MIN,
                           base_spell_size(config->segment_size, segment), SHARD_LOG_FLUSHES_MIN,
                           base_spell_size(config->flush_bytes, flush));
}

void shard_driver_relate(const struct base_settings *settings, const void *config,
                         struct base_settings_error *flaws)
{
    check_timing(settings, config, flaws);
    check_log_size(settings, config, flaws);
}

/* ---- Memory ---- */

/* Gives a setting that is auto its share of the budget. A setting that was given replaces the share. */
static void settle(uint64_t *setting, uint64_t *share)
{
    if (*setting == 0)
        *setting = *share;
    *share = *setting;
}

static void derive(void *target)
{
    struct shard_driver_config *config = target;
    struct shard_memory *split = &config->split;
    if (config->memory == 0)
        config->memory = base_cgroup_budget("", 1);
    *split = shard_memory_split(config->memory);
    settle(&config->pool_bytes, &split->memory_entries);
    settle(&config->state_cache_bytes, &split->memory_blocks);
    settle(&config->state_row_cache_bytes, &split->row_cache_size);
    settle(&config->state_write_buffer_bytes, &split->write_buffer_size);
    settle(&config->flush_bytes, &split->flush_size);
    split->memory_rows =
        split->row_cache_size + split->row_cache_size / SHARD_MEMORY_ROW_INDEX_SHARE;
    /* A small write buffer leaves the part as it is, which large writes still need. */
    if (split->memory_unflushed < SHARD_MEMORY_WRITE_BUFFERS * split->write_buffer_size)
        split->memory_unflushed = SHARD_MEMORY_WRITE_BUFFERS * split->write_buffer_size;
}

void shard_driver_log_memory(const struct shard_driver_config *config)
{
    static const struct base_counter rows[] = {SHARD_MEMORY(BASE_COUNTER_ROW)};
    char text[sizeof(rows) / sizeof(rows[0]) * 48] = "";
    for (size_t i = 0, size = 0; i < sizeof(rows) / sizeof(rows[0]); i++, size = strlen(text))
        snprintf(text + size, sizeof(text) - size, " %s=%lluMiB", rows[i].name + strlen("memory_"),
                 (unsigned long long)(base_counter_value(&config->split, i) >> 20));
    base_log(BASE_LOG_INFO, "memory", "node=%llu%s", (unsigned long long)config->node, text);
}

/* ---- The table ---- */

#define BASE_SETTING_TARGET struct shard_driver_config

static const struct base_settings_item items[] = {
    SHARD_SETTINGS(BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM)};

static void supply(struct base_settings *settings, const void *target)
{
    const struct shard_driver_config *config = target;
    net_key_settings_supply(settings, config->cluster_file);
}

struct base_settings *shard_driver_settings(struct shard_driver_config *config)
{
    struct base_settings *settings =
        base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
    base_settings_derive_with(settings, derive);
    base_settings_supply_with(settings, supply);
    base_settings_store_with(settings, sizeof(*config), shard_driver_relate);
    config->segment_size = SHARD_DRIVER_SEGMENT_SIZE;
    config->table = settings;
    return settings;
}

bool shard_driver_refuse(const struct shard_driver_config *config, const char *text)
{
    char quoted[2048];
    base_log(BASE_LOG_ERROR, "refused", "node=%" PRIu64 " dir=\"%s\" why=%s", config->node,
             config->dir, base_log_quote(quoted, sizeof(quoted), text, strlen(text)));
    return false;
}
