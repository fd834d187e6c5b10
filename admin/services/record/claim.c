#include "admin/services/record/claim.h"

#include "admin/cli/command.h"
#include "admin/data/points/lineage.h"
#include "ring/cluster/settings.h"
#include "shard/node/backup/steps.h"

/* Returns the limit of one journal, so that those of the node with the most replicas fit into theirs. */
static uint64_t share_of(const struct recorder_context *context)
{
    const struct cluster_map *map = context->client.map;
    uint32_t counts[CLUSTER_MAP_NODES_MAX] = {0}, most = 1;
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t r = 0; r < map->groups[g].replica_count; r++) {
            const struct cluster_map_node *node =
                cluster_map_find_node(map, map->groups[g].replicas[r].node);
            if (node != NULL && ++counts[node - map->nodes] > most)
                most++;
        }
    }
    uint64_t share = context->config.journal_size / most;
    return share > CLUSTER_JOURNAL_LIMIT_MIN ? share : CLUSTER_JOURNAL_LIMIT_MIN;
}

/* The change is made only if the settings are still those of this map. The next map shows the outcome. */
static void history_set(struct recorder_context *context, uint64_t history, const char *archive)
{
    cut_place_history(&context->client, history, share_of(context), archive);
}

/* Replicas that move change the share again and again. So a limit that is a little too low stays. */
static void settings_follow(struct recorder_claim *claim, struct recorder_context *context)
{
    const struct cluster_map_settings *settings = &context->client.map->settings;
    uint64_t share = share_of(context), limit = settings->history.journal_size_max;
    claim->is_settled |= limit == share && strcmp(settings->archive, context->config.archive) == 0;
    if (!claim->is_settled)
        history_set(context, claim->history, context->config.archive);
    else if (limit > share || limit < share / 4 * 3)
        history_set(context, claim->history, settings->archive);
}

/* Returns false, and says why, if the archive can never have points of this cluster. */
static bool cluster_fits(const struct cluster_map *map, const struct admin_history_head *head,
                         struct admin_error *failure)
{
    if (head->number != 0 && (memcmp(head->cluster, map->cluster.bytes, WIRE_ID_SIZE) != 0 ||
                              head->vnode_bits != map->vnode_bits))
        ADMIN_TROUBLE_INTO(admin_if_first(failure), ARCHIVE_FOREIGN);
    else if (admin_history_recoveries(head->recovery) > map->recovery.ended)
        ADMIN_TROUBLE_INTO(admin_if_first(failure), ARCHIVE_RECOVERED);
    return failure->text[0] == '\0';
}

static enum admin_step end_with(struct recorder_context *context, enum admin_recorder_end end)
{
    context->status.end = end;
    return ADMIN_FAILED;
}

/* `history stop` raises the version of the settings, and so does the beginning of a history that this map lacks. */
static void stop_expect(struct recorder_claim *claim, const struct cluster_map *map)
{
    claim->stop_version = map->settings.version + (map->settings.history.id != 0 ? 1 : 2);
    claim->recovery = map->recovery.ended;
}

struct recorder_claim recorder_claim_of(const struct cluster_map *map, uint64_t random)
{
    struct recorder_claim claim = {.history = random | 1};
    if (map->settings.history.id != 0)
        stop_expect(&claim, map);
    return claim;
}

/* A recovery or old disks may bring back a map from before the history, which must not look like `history stop`.
 * A recovery's map lacks the history as soon as the recovery has begun. */
static bool may_have_lost(const struct recorder_claim *claim, const struct cluster_map *map,
                          const struct admin_history_head *head)
{
    if (claim->stop_version == 0)
        return admin_history_recoveries(head->recovery) != map->recovery.begun;
    return claim->recovery != map->recovery.begun || map->settings.version < claim->stop_version;
}

static enum admin_step history_begin(struct recorder_claim *claim, struct recorder_context *context,
                                     bool is_lost, struct admin_error *failure)
{
    const struct cluster_map *map = context->client.map;
    const struct admin_recorder_config *config = &context->config;
    if (!is_lost && (claim->stop_version != 0 || !config->may_begin)) {
        ADMIN_TROUBLE_INTO(admin_if_first(failure), HISTORY_STOPPED);
        return end_with(context, ADMIN_RECORDER_STOPPED);
    }
    if (map->recovery.begun != map->recovery.ended)
        return ADMIN_TROUBLE_AS(ADMIN_WAITS, admin_if_first(failure), AWAITS_RECOVERY);
    if (cluster_map_is_loading(map) && !config->is_for_switch)
        return ADMIN_TROUBLE_AS(ADMIN_WAITS, admin_if_first(failure), HISTORY_AWAITS_OPENING);
    /* The history may begin and be stopped before this recorder sees another map. */
    stop_expect(claim, map);
    history_set(context, claim->history, config->archive);
    return ADMIN_TROUBLE_AS(ADMIN_WAITS, admin_if_first(failure), HISTORY_AWAITS_MAP);
}

enum admin_step recorder_claim_check(struct recorder_claim *claim, struct recorder_context *context,
                                     const struct admin_history_head *head,
                                     struct admin_error *failure)
{
    const struct cluster_map *map = context->client.map;
    const struct cluster_map_settings *settings = &map->settings;
    uint64_t history = settings->history.id;
    if (!cluster_fits(map, head, failure))
        return end_with(context, ADMIN_RECORDER_REFUSED);
    bool is_lost = may_have_lost(claim, map, head);
    if (history == 0)
        return history_begin(claim, context, is_lost, failure);
    if (history != claim->history && context->status.has_history && !is_lost) {
        ADMIN_TROUBLE_INTO(admin_if_first(failure), HISTORY_REPLACED);
        return end_with(context, ADMIN_RECORDER_STOPPED);
    }
    /* With the same name, an earlier recorder has begun the history, and has ended before its first point. */
    if (history != claim->history && history != head->history &&
        strcmp(settings->archive, context->config.archive) != 0) {
        ADMIN_TROUBLE_INTO(admin_if_first(failure), OTHER_ARCHIVE, settings->archive);
        return end_with(context, ADMIN_RECORDER_REFUSED);
    }
    claim->history = history;
    stop_expect(claim, map);
    context->status.has_history = true;
    /* A change of the settings would make the shards refuse a tool that loads them. */
    if (!cluster_map_is_loading(map) && !context->config.is_for_switch)
        settings_follow(claim, context);
    if (cluster_map_is_loading(map) && !node_mark_allows_holds(settings->mark))
        return ADMIN_TROUBLE_AS(ADMIN_WAITS, admin_if_first(failure), HISTORY_AWAITS_LOAD);
    return ADMIN_DONE;
}
