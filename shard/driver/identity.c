#include "shard/driver/identity.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/settings_stored.h"
#include "shard/driver/format.h"
#include "shard/driver/rebuild.h"

/* ---- The number ---- */

bool shard_identity_will_format(const struct shard_driver_config *config)
{
    return config->format_if_empty && store_directory_is_empty(config->dir);
}

bool shard_identity_load(struct shard_driver_config *config)
{
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    if (shard_identity_will_format(config)) {
        struct store_directory_format_options options = {.segment_size = SHARD_DRIVER_SEGMENT_SIZE};
        memcpy(options.cluster_id, config->cluster, STORE_ID_SIZE);
        if (!shard_format_directory(config->dir, options, &superblock, text))
            return shard_driver_refuse(config, text);
        base_log(BASE_LOG_INFO, "formatted",
                 "node=0 dir=\"%s\" why=\"the directory was empty, and format_if_empty is set\"",
                 config->dir);
    }
    const struct store_directory_expectation expectation = shard_rebuild_expectation(config);
    if (store_directory_inspect(config->dir, &expectation, &superblock, text, sizeof(text)) !=
        TORC_OK)
        return shard_driver_refuse(config, text);
    config->may_change_node = config->node == 0;
    config->node = superblock.node;
    return true;
}

bool shard_identity_store(struct shard_driver_config *config, struct store_directory *directory,
                          uint32_t number)
{
    struct store_superblock *superblock = store_directory_superblock(directory);
    TORC_ASSERT(config->may_change_node && number != 0);
    superblock->node = number;
    if (store_superblock_update(store_directory_device(directory), superblock) != TORC_OK)
        return shard_driver_refuse(config, "the superblock cannot be written");
    base_log(BASE_LOG_INFO, "numbered", "node=%" PRIu32 " before=%" PRIu64, number, config->node);
    config->node = number;
    return true;
}

bool shard_identity_skip_incarnations(const struct shard_driver_config *config,
                                      struct store_directory *directory, uint32_t taken)
{
    struct store_superblock *superblock = store_directory_superblock(directory);
    TORC_ASSERT(taken >= superblock->incarnation);
    superblock->incarnation = taken;
    if (store_superblock_update(store_directory_device(directory), superblock) != TORC_OK)
        return shard_driver_refuse(config, "the superblock cannot be written");
    base_log(BASE_LOG_WARN, "incarnation_taken", "node=%" PRIu64 " incarnation=%" PRIu32,
             config->node, taken);
    return true;
}

/* ---- The place ---- */

void shard_identity_label(const char *name, char ret_label[CLUSTER_HOST_SIZE])
{
    snprintf(ret_label, CLUSTER_HOST_SIZE, "%s", name);
    for (char *at = ret_label; *at != '\0'; at++) {
        const char alone[] = {*at, '\0'};
        if (!cluster_label_fits(alone, sizeof(alone)))
            *at = '-';
    }
}

static bool has_ports_from_file(const struct base_settings *table)
{
    return strcmp(base_settings_source(table, base_settings_find(table, "host_ports")), "file") ==
           0;
}

void shard_identity_reload_ports(struct shard_driver_config *config)
{
    const char *file = base_settings_file(config->table);
    struct stat facts;
    /* Reading a pipe again could block the loop. */
    if (!has_ports_from_file(config->table) || stat(file, &facts) != 0 || !S_ISREG(facts.st_mode))
        return;
    uint64_t changed_ns =
        (uint64_t)facts.st_mtim.tv_sec * 1000000000 + (uint64_t)facts.st_mtim.tv_nsec;
    if (changed_ns == config->file_changed_ns)
        return;
    config->file_changed_ns = changed_ns;
    struct shard_driver_config fresh = {0};
    struct base_settings_error error;
    struct base_settings *table = shard_driver_settings(&fresh);
    if (base_settings_load(table, file, &error) == TORC_OK && has_ports_from_file(table) &&
        fresh.host_ports.count <= SHARD_HOST_PORTS_MAX) {
        struct base_settings_list former = config->host_ports;
        config->host_ports = fresh.host_ports;
        fresh.host_ports = former; /* The table frees it. */
    }
    base_settings_free(table);
}

void shard_identity_place(const struct shard_driver_config *config, struct shard_node_config *node)
{
    char machine[CLUSTER_HOST_SIZE] = "";
    (void)gethostname(machine, sizeof(machine) - 1); /* If it fails, the host is unknown. */
    shard_identity_label(config->host[0] != '\0' ? config->host : machine, node->host);
    snprintf(node->zone, sizeof(node->zone), "%s", config->zone);
    snprintf(node->advertise, sizeof(node->advertise), "%s", config->advertise);
    TORC_ASSERT(config->host_ports.count <= SHARD_HOST_PORTS_MAX);
    node->host_port_count = config->host_ports.count;
    for (size_t i = 0; i < config->host_ports.count; i++)
        node->host_ports[i] = (uint32_t)strtoul(config->host_ports.items[i], NULL, 10);
}
