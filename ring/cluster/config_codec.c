#include "ring/cluster/config_codec.h"

Torc__Wire__Config *cluster_config_message_init(struct cluster_config_message *message,
                                                const struct cluster_config *config,
                                                const struct base_allocator *allocator)
{
    *message = (struct cluster_config_message){.config = TORC__WIRE__CONFIG__INIT};
    size_t node_count = config->lists[CLUSTER_FOR_NODES].count;
    size_t count = node_count + config->lists[CLUSTER_FOR_ROUTERS].count;
    message->config.version = config->version;
    if (count == 0)
        return config->version == 0 ? NULL : &message->config;
    message->settings = base_alloc(allocator, count * sizeof(*message->settings));
    message->list = base_alloc(allocator, count * sizeof(Torc__Wire__StoredSetting *));
    for (size_t i = 0; i < count; i++) {
        struct cluster_stored_setting *from =
            i < node_count ? &config->lists[CLUSTER_FOR_NODES].settings[i]
                           : &config->lists[CLUSTER_FOR_ROUTERS].settings[i - node_count];
        Torc__Wire__StoredSetting *to = message->list[i] = &message->settings[i];
        torc__wire__stored_setting__init(to);
        to->name = from->name;
        to->value = from->value;
    }
    message->config.n_nodes = node_count;
    message->config.nodes = message->list;
    message->config.n_routers = count - node_count;
    message->config.routers = message->list + node_count;
    return &message->config;
}

void cluster_config_message_fini(struct cluster_config_message *message,
                                 const struct base_allocator *allocator)
{
    size_t count = message->config.n_nodes + message->config.n_routers;
    base_free(allocator, message->settings, count * sizeof(*message->settings));
    base_free(allocator, message->list, count * sizeof(Torc__Wire__StoredSetting *));
}

static enum torc_status edit_list(struct cluster_stored_list *list,
                                  Torc__Wire__StoredSetting *const *edits, size_t count,
                                  const struct base_allocator *allocator)
{
    if (count > CLUSTER_CONFIG_SETTINGS_MAX)
        return TORC_FULL;
    for (size_t i = 0; i < count; i++) {
        if (!cluster_config_fits(edits[i]->name, edits[i]->value))
            return TORC_INVALID;
        if (!cluster_config_put(list, edits[i]->name, edits[i]->unset ? NULL : edits[i]->value,
                                allocator))
            return TORC_FULL;
    }
    return TORC_OK;
}

/* After a failure `config` has some of the edits. */
static enum torc_status edit(struct cluster_config *config, const Torc__Wire__Config *edits,
                             const struct base_allocator *allocator)
{
    enum torc_status status =
        edit_list(&config->lists[CLUSTER_FOR_NODES], edits->nodes, edits->n_nodes, allocator);
    return status != TORC_OK ? status
                             : edit_list(&config->lists[CLUSTER_FOR_ROUTERS], edits->routers,
                                         edits->n_routers, allocator);
}

bool cluster_config_read(const Torc__Wire__Config *message, struct cluster_config *config,
                         const struct base_allocator *allocator)
{
    cluster_config_fini(config, allocator);
    if (message == NULL)
        return true;
    config->version = message->version;
    /* With a name that comes twice or is unset, a list is shorter than its message. */
    bool is_good = message->version > 0 && edit(config, message, allocator) == TORC_OK &&
                   config->lists[CLUSTER_FOR_NODES].count == message->n_nodes &&
                   config->lists[CLUSTER_FOR_ROUTERS].count == message->n_routers;
    if (!is_good)
        cluster_config_fini(config, allocator);
    return is_good;
}

enum torc_status cluster_config_change(struct cluster_config *config,
                                       const Torc__Wire__Config *change,
                                       const struct base_allocator *allocator,
                                       const char **ret_text)
{
    struct cluster_config next = {0};
    cluster_config_copy(&next, config, allocator);
    enum torc_status status = edit(&next, change, allocator);
    bool differs = !cluster_config_equal(&next, config);
    if (status == TORC_INVALID) {
        *ret_text = "the name of a setting has 1 to 63 letters, digits, '.', '-' and '_', and its "
                    "value at most 127 printable ASCII characters";
    } else if (status == TORC_FULL) {
        *ret_text = "the cluster stores at most 128 settings for nodes, and as many for routers";
    } else if (differs && change->version != config->version) {
        *ret_text = "another command has changed the stored settings meanwhile";
        status = TORC_STALE;
    } else if (differs) {
        next.version++;
        cluster_config_copy(config, &next, allocator);
    }
    cluster_config_fini(&next, allocator);
    return status;
}
