/*
 * ring/cluster/config -- the settings that the cluster stores for all its nodes and all its routers. They are
 * part of the map.
 *
 * Here names and values are only texts. The versions of torc know different settings, and every replica
 * must give a change the same outcome. So the tool checks their meaning before it stores them, and each
 * process again before it uses them (ring/cluster/driver/follower.h).
 */
#ifndef TORC_RING_CLUSTER_CONFIG_H
#define TORC_RING_CLUSTER_CONFIG_H

#include <stdint.h>

#include "lib/base/alloc.h"

enum {
    CLUSTER_CONFIG_NAME_SIZE = 64,
    CLUSTER_CONFIG_VALUE_SIZE = 128,
    CLUSTER_CONFIG_SETTINGS_MAX = 128, /* For each program. */
};

enum cluster_program { CLUSTER_FOR_NODES, CLUSTER_FOR_ROUTERS, CLUSTER_PROGRAMS };

struct cluster_stored_setting {
    char name[CLUSTER_CONFIG_NAME_SIZE], value[CLUSTER_CONFIG_VALUE_SIZE];
};

struct cluster_stored_list {
    struct cluster_stored_setting *settings; /* Ascending by name. */
    uint32_t count;
};

/* All zero: nothing was ever stored. Pass the same allocator to all functions. */
struct cluster_config {
    /* Rises with each change. A recovery may lose changes, so a version may come twice. */
    uint64_t version;
    struct cluster_stored_list lists[CLUSTER_PROGRAMS];
};

/* Frees the lists, and leaves the config all zero. */
void cluster_config_fini(struct cluster_config *config, const struct base_allocator *allocator);
/* Replaces `config` by a copy of `from`. */
void cluster_config_copy(struct cluster_config *config, const struct cluster_config *from,
                         const struct base_allocator *allocator);
bool cluster_config_equal(const struct cluster_config *a, const struct cluster_config *b);

/* Whether the name has only letters, digits, '.', '-' and '_' and is not empty, and the value is printable
 * ASCII. Both must fit their sizes. */
bool cluster_config_fits(const char *name, const char *value);
/* Returns NULL if no value is stored. Valid until the list changes. */
const char *cluster_config_get(const struct cluster_stored_list *list, const char *name);
/* Stores a setting that passes cluster_config_fits, or removes it if `value` is NULL. False: the list is full. */
bool cluster_config_put(struct cluster_stored_list *list, const char *name, const char *value,
                        const struct base_allocator *allocator);

#endif /* TORC_RING_CLUSTER_CONFIG_H */
