#include "ring/plan/nodes/equalize.h"

#include <criterion/criterion.h>

enum { NODES_MAX = 8, ITEMS_MAX = 16 };

static struct cluster_item items[ITEMS_MAX];
static uint64_t amounts[NODES_MAX];
static uint32_t item_count, homes[ITEMS_MAX];
static enum cluster_verdict verdict;
static struct cluster_plan_options options = {.tolerance_percent = 10};

static enum cluster_verdict judge(void *context, const struct cluster_item *item, uint32_t to)
{
    (void)context, (void)item, (void)to;
    return verdict;
}

static void moved(void *context, struct cluster_item *item, uint32_t from)
{
    (void)context;
    amounts[from] -= item->weight;
    amounts[item->node] += item->weight;
}

static uint32_t moved_count(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < item_count; i++)
        count += items[i].node != homes[i];
    return count;
}

static bool is_too_large(const void *context)
{
    (void)context;
    return options.steps_max != 0 && moved_count() > options.steps_max;
}

static struct cluster_item *add(uint32_t node, uint64_t weight)
{
    amounts[node] += weight;
    homes[item_count] = node;
    items[item_count] = (struct cluster_item){.weight = weight, .cost = 1, .node = node};
    return &items[item_count++];
}

static enum cluster_equalized equalize(uint32_t node_count)
{
    return cluster_equalize(&(struct cluster_equalize){.items = items,
                                                       .item_count = item_count,
                                                       .node_count = node_count,
                                                       .amounts = amounts,
                                                       .capacities = (uint64_t[]){1, 1, 1, 1, 1},
                                                       .options = &options,
                                                       .judge = judge,
                                                       .moved = moved,
                                                       .is_too_large = is_too_large});
}

/* No single move helps. A limit of one step must not leave half of the exchange. */
Test(cluster_equalize, an_exchange_is_made_whole_or_not_at_all)
{
    add(0, 10), add(0, 10), add(1, 6), add(1, 6);
    options.steps_max = 1;
    cr_assert_eq(equalize(2), CLUSTER_EQUALIZING_CUT);
    cr_assert_eq(moved_count(), 0);
    options.steps_max = 2;
    cr_assert_eq(equalize(2), CLUSTER_EQUALIZED);
    cr_assert(amounts[0] == 16 && amounts[1] == 16);
}

/* Each item may go only to the next node. */
Test(cluster_equalize, a_chain_reaches_a_distant_node)
{
    for (uint32_t i = 0; i < 5; i++) {
        uint8_t node = (uint8_t)(i == 0 ? 0 : i - 1);
        struct cluster_item *item = add(node, 100);
        item->candidate_count = 2;
        item->candidates[0] = node;
        item->candidates[1] = (uint8_t)(node + 1);
    }
    cr_assert_eq(equalize(5), CLUSTER_EQUALIZED);
    for (uint32_t node = 0; node < 5; node++)
        cr_assert_eq(amounts[node], 100);
}

/* The move would gain 5 by copying 100, and noise would soon call for the way back. */
Test(cluster_equalize, a_heavy_item_does_not_move_for_a_small_gain)
{
    add(0, 100);
    amounts[0] += 25;
    amounts[1] += 20;
    equalize(2);
    cr_assert_eq(moved_count(), 0);
    amounts[0] += 15;
    equalize(2);
    cr_assert_eq(moved_count(), 1);
}

/* Nodes within the tolerance stay. Once they are beyond it, they get within half of it. */
Test(cluster_equalize, the_tolerance_has_a_hysteresis)
{
    for (int i = 0; i < 12; i++)
        add(0, 1);
    amounts[0] += 97;
    amounts[1] += 91;
    equalize(2);
    cr_assert_eq(moved_count(), 0);
    amounts[0] += 2;
    amounts[1] -= 2;
    verdict = CLUSTER_HAS_NO_ROOM;
    cr_assert_eq(equalize(2), CLUSTER_EQUALIZED_BUT_FOR_ROOM);
    verdict = CLUSTER_MAY_MOVE;
    cr_assert_eq(equalize(2), CLUSTER_EQUALIZED);
    cr_assert_eq(amounts[0], 105);
}
