/*
 * Makes the messages for the changes of a step.
 */
#include "lib/base/assert.h"
#include "ring/cluster/balancing_codec.h"
#include "ring/order/step_int.h"

static Torc__Wire__Decision *decision_of(struct order_changes *changes)
{
    changes->message.decision = cluster_decision_message(&changes->decision);
    return changes->decision.count > 0 ? &changes->message.decision : NULL;
}

static Torc__Wire__AddGroup *addition_of(struct order_changes *changes, uint32_t id)
{
    const struct cluster_map_group *group = cluster_map_find_group(&changes->plan.later, id);
    Torc__Wire__AddGroup *add = &changes->message.add;
    torc__wire__add_group__init(add);
    add->id = id;
    if (group->consensus != changes->plan.later.groups[0].consensus)
        add->consensus = group->consensus;
    add->nodes = changes->places;
    for (; add->n_nodes < group->replica_count; add->n_nodes++)
        add->nodes[add->n_nodes] = group->replicas[add->n_nodes].node;
    return add;
}

static Torc__Wire__SetTargets *targets_of(struct order_changes *changes)
{
    Torc__Wire__SetTargets *targets = &changes->message.targets;
    Torc__Wire__BalanceChoice *choice = &changes->message.choice;
    torc__wire__set_targets__init(targets);
    torc__wire__balance_choice__init(choice);
    choice->by = changes->decision.by;
    choice->groups = changes->weighted;
    choice->weights = changes->weights;
    choice->n_groups = choice->n_weights = changes->weight_count;
    targets->map_version = changes->map_version;
    targets->vnodes = changes->things;
    targets->targets = changes->places;
    targets->n_vnodes = targets->n_targets = changes->thing_count;
    targets->choice = changes->plan.vnodes.changes_choice ? choice : NULL;
    targets->decision = decision_of(changes);
    return targets;
}

static Torc__Wire__ReplaceReplicas *replacements_of(struct order_changes *changes)
{
    Torc__Wire__ReplaceReplicas *replace = &changes->message.replace;
    torc__wire__replace_replicas__init(replace);
    replace->map_version = changes->map_version;
    replace->replicas = changes->replicas;
    replace->nodes = changes->places;
    replace->n_replicas = replace->n_nodes = changes->thing_count;
    replace->decision = decision_of(changes);
    return replace;
}

static Torc__Wire__SetLeaders *leaders_of(struct order_changes *changes)
{
    Torc__Wire__SetLeaders *leaders = &changes->message.leaders;
    Torc__Wire__WantedLeaders *wanted = &changes->message.wanted;
    torc__wire__set_leaders__init(leaders);
    torc__wire__wanted_leaders__init(wanted);
    wanted->groups = changes->things;
    wanted->nodes = changes->places;
    wanted->n_groups = wanted->n_nodes = changes->thing_count;
    leaders->leaders = wanted;
    leaders->decision = decision_of(changes);
    return leaders;
}

static void write_change(struct order_changes *changes, uint32_t thing, Torc__Wire__Place *place)
{
    place->change_case = changes->kind;
    switch (changes->kind) {
    case TORC__WIRE__PLACE__CHANGE_ADD_GROUP:
        place->add_group = addition_of(changes, thing);
        break;
    case TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP:
        place->remove_group = &changes->message.remove;
        torc__wire__remove_group__init(place->remove_group);
        place->remove_group->id = thing;
        break;
    case TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE:
        place->set_node_state = &changes->message.state;
        torc__wire__set_node_state__init(place->set_node_state);
        place->set_node_state->node = thing;
        place->set_node_state->state = CLUSTER_NODE_REMOVED;
        break;
    case TORC__WIRE__PLACE__CHANGE_SET_TARGETS:
        place->set_targets = targets_of(changes);
        break;
    case TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS:
        place->replace_replicas = replacements_of(changes);
        break;
    case TORC__WIRE__PLACE__CHANGE_SET_LEADERS:
        place->set_leaders = leaders_of(changes);
        break;
    default:
        TORC_ASSERT(changes->kind == TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER);
        place->change_order = &changes->message.nothing;
        torc__wire__change_order__init(place->change_order);
    }
}

Torc__Wire__Place *order_changes_next(struct order_changes *changes,
                                      const struct cluster_order *order)
{
    uint32_t index = order->round - changes->first.round;
    if (!cluster_order_is_under_way(order) || order->revision != changes->first.revision ||
        order->step != changes->first.step || index >= changes->count)
        return NULL;
    Torc__Wire__Place *place = &changes->message.place;
    torc__wire__place__init(place);
    changes->message.step = changes->first;
    place->order_step = &changes->message.step;
    place->order_step->round = order->round;
    if (index + 1 < changes->count)
        place->order_step->next_step = order->step;
    write_change(changes, changes->things[index], place);
    return place;
}

const struct order_handovers *order_changes_handovers(const struct order_changes *changes)
{
    return changes->hands_over ? &changes->handovers : NULL;
}

void order_changes_free(struct order_changes *changes)
{
    if (changes == NULL)
        return;
    order_plan_clear(&changes->plan);
    base_free(changes->allocator, changes, sizeof(*changes));
}
