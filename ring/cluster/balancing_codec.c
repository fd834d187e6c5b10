#include "ring/cluster/balancing_codec.h"

#include "lib/base/assert.h"

Torc__Wire__AutoBalance cluster_auto_balance_message(const struct cluster_auto_balance *automatic)
{
    Torc__Wire__AutoBalance message = TORC__WIRE__AUTO_BALANCE__INIT;
    message.mode = automatic->mode;
    message.tolerance_percent = automatic->tolerance_percent;
    message.after_ms = automatic->after_ms;
    message.bytes_max = automatic->bytes_max;
    message.window_from_minute = automatic->window_from_minute;
    message.window_to_minute = automatic->window_to_minute;
    return message;
}

struct cluster_auto_balance cluster_auto_balance_read(const Torc__Wire__AutoBalance *message)
{
    return (struct cluster_auto_balance){.mode = (enum cluster_auto_mode)message->mode,
                                         .tolerance_percent = message->tolerance_percent,
                                         .after_ms = message->after_ms,
                                         .bytes_max = message->bytes_max,
                                         .window_from_minute = message->window_from_minute,
                                         .window_to_minute = message->window_to_minute};
}

Torc__Wire__Decision cluster_decision_message(const struct cluster_decision *decision)
{
    Torc__Wire__Decision message = TORC__WIRE__DECISION__INIT;
    message.number = decision->number;
    message.time_ms = decision->time_ms;
    message.cause = decision->cause;
    message.moves = decision->moves;
    message.by = decision->by;
    message.subject = decision->subject;
    message.before_per_mille = decision->before_per_mille;
    message.after_per_mille = decision->after_per_mille;
    message.count = decision->count;
    message.bytes = decision->bytes;
    message.lasted_ms = decision->lasted_ms;
    return message;
}

struct cluster_decision cluster_decision_read(const Torc__Wire__Decision *message)
{
    return (struct cluster_decision){.number = message->number,
                                     .time_ms = message->time_ms,
                                     .cause = message->cause,
                                     .moves = message->moves,
                                     .by = message->by,
                                     .subject = message->subject,
                                     .before_per_mille = message->before_per_mille,
                                     .after_per_mille = message->after_per_mille,
                                     .count = message->count,
                                     .bytes = message->bytes,
                                     .lasted_ms = message->lasted_ms};
}

/* ---- Writing ---- */

static bool has_any(const struct cluster_map *map)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (map->groups[g].wanted_leader != 0)
            return true;
    }
    return !cluster_balancing_is_unused(&map->balancing);
}

/* Uses four times as many of the message's numbers as the map has groups. */
static void groups_write(struct cluster_balancing_message *message, const struct cluster_map *map)
{
    Torc__Wire__BalanceChoice *choice = &message->choice;
    Torc__Wire__WantedLeaders *leaders = &message->leaders;
    torc__wire__balance_choice__init(choice);
    torc__wire__wanted_leaders__init(leaders);
    choice->by = map->balancing.by;
    choice->groups = message->numbers;
    choice->weights = choice->groups + map->group_count;
    leaders->groups = choice->weights + map->group_count;
    leaders->nodes = leaders->groups + map->group_count;
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        if (group->has_weight) {
            choice->groups[choice->n_groups++] = group->id;
            choice->weights[choice->n_weights++] = group->weight;
        }
        if (group->wanted_leader != 0) {
            leaders->groups[leaders->n_groups++] = group->id;
            leaders->nodes[leaders->n_nodes++] = group->wanted_leader;
        }
    }
    message->balancing.choice = map->balancing.is_chosen ? choice : NULL;
    message->balancing.leaders = leaders;
}

/* A position takes one byte for each vnode, however high the decisions' numbers are. */
static void decisions_write(struct cluster_balancing_message *message,
                            const struct cluster_map *map, uint32_t *positions)
{
    const struct cluster_balancing *balancing = &map->balancing;
    for (uint32_t i = 0; i < balancing->decision_count; i++) {
        message->decisions[i] = cluster_decision_message(&balancing->decisions[i]);
        message->decision_list[i] = &message->decisions[i];
    }
    message->balancing.decisions = message->decision_list;
    message->balancing.n_decisions = balancing->decision_count;
    message->balancing.decided_by = positions;
    size_t vnodes = (size_t)1 << map->vnode_bits;
    for (size_t vnode = 0; vnode < vnodes; vnode++) {
        uint32_t number = map->decided_by[vnode];
        positions[vnode] = number == 0 ? 0 : number - balancing->decisions[0].number + 1;
        if (number != 0)
            message->balancing.n_decided_by = vnodes;
    }
}

Torc__Wire__Balancing *cluster_balancing_message_init(struct cluster_balancing_message *message,
                                                      const struct cluster_map *map,
                                                      const struct base_allocator *allocator)
{
    message->numbers = NULL;
    message->number_count = 0;
    if (!has_any(map))
        return NULL;
    size_t for_groups = (size_t)4 * map->group_count;
    message->number_count = for_groups + ((size_t)1 << map->vnode_bits);
    message->numbers = base_alloc(allocator, message->number_count * sizeof(*message->numbers));
    torc__wire__balancing__init(&message->balancing);
    message->automatic = cluster_auto_balance_message(&map->balancing.automatic);
    message->balancing.automatic = &message->automatic;
    groups_write(message, map);
    decisions_write(message, map, message->numbers + for_groups);
    return &message->balancing;
}

void cluster_balancing_message_fini(struct cluster_balancing_message *message,
                                    const struct base_allocator *allocator)
{
    base_free(allocator, message->numbers, message->number_count * sizeof(*message->numbers));
}

/* ---- Reading ---- */

/* NULL: the map has no such shard. */
static struct cluster_map_group *shard_of(struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_group *group = cluster_map_find_group(map, id);
    return group == NULL || id == CLUSTER_PLACEMENT_GROUP ? NULL
                                                          : &map->groups[group - map->groups];
}

bool cluster_weights_read(const Torc__Wire__BalanceChoice *message, struct cluster_map *map)
{
    TORC_ASSERT(message == NULL || message->n_groups == message->n_weights);
    for (uint32_t g = 0; g < map->group_count; g++) {
        map->groups[g].has_weight = false;
        map->groups[g].weight = 0;
    }
    bool has_all = true;
    for (size_t i = 0; message != NULL && i < message->n_groups; i++) {
        struct cluster_map_group *group = shard_of(map, message->groups[i]);
        has_all &= group != NULL;
        if (group != NULL) {
            group->has_weight = message->weights[i] != 1;
            group->weight = group->has_weight ? message->weights[i] : 0;
        }
    }
    return has_all;
}

bool cluster_wanted_leaders_read(const Torc__Wire__WantedLeaders *message, struct cluster_map *map)
{
    TORC_ASSERT(message == NULL || message->n_groups == message->n_nodes);
    for (uint32_t g = 0; g < map->group_count; g++)
        map->groups[g].wanted_leader = 0;
    bool has_all = true;
    for (size_t i = 0; message != NULL && i < message->n_groups; i++) {
        struct cluster_map_group *group = shard_of(map, message->groups[i]);
        has_all &= group != NULL;
        if (group != NULL)
            group->wanted_leader = message->nodes[i];
    }
    return has_all;
}

static bool sizes_fit(const Torc__Wire__Balancing *message, const struct cluster_map *map)
{
    return (message->choice == NULL || message->choice->n_groups == message->choice->n_weights) &&
           (message->leaders == NULL || message->leaders->n_groups == message->leaders->n_nodes) &&
           message->n_decisions <= CLUSTER_DECISIONS_MAX &&
           (message->n_decided_by == 0 || message->n_decided_by == (size_t)1 << map->vnode_bits);
}

bool cluster_balancing_read(const Torc__Wire__Balancing *message, struct cluster_map *map)
{
    struct cluster_balancing *balancing = &map->balancing;
    if (message == NULL)
        return true;
    if (!sizes_fit(message, map))
        return false;
    balancing->is_chosen = message->choice != NULL;
    if (message->choice != NULL)
        balancing->by = (enum cluster_measure)message->choice->by;
    if (message->automatic != NULL)
        balancing->automatic = cluster_auto_balance_read(message->automatic);
    balancing->decision_count = (uint32_t)message->n_decisions;
    for (size_t i = 0; i < message->n_decisions; i++)
        balancing->decisions[i] = cluster_decision_read(message->decisions[i]);
    for (size_t vnode = 0; vnode < message->n_decided_by; vnode++) {
        uint32_t position = message->decided_by[vnode];
        if (position > balancing->decision_count)
            return false;
        map->decided_by[vnode] = position == 0 ? 0 : balancing->decisions[position - 1].number;
    }
    return cluster_weights_read(message->choice, map) &&
           cluster_wanted_leaders_read(message->leaders, map);
}
