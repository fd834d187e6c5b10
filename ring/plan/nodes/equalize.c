/*
 * The fullest node gives first. It tries a single move; once no node has one, also an exchange of a heavy item
 * for a lighter one, and a chain of nodes that each pass an item on.
 *
 * Each of these lowers the giver, and leaves every node that it raises below where the giver was. So the sorted
 * list of fills falls, and the search ends. The gain must also exceed a margin that grows with the moved weight.
 * Otherwise noise would send a large item back and forth between two nodes.
 */
#include "ring/plan/nodes/equalize.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/plan/nodes/shares.h"

#define NONE UINT32_MAX
enum {
    LIGHT_SHARE = 32,
    MARGIN_OF_TOLERANCE = 4, /* The margin is at least a quarter of the tolerance, */
    MARGIN_OF_WEIGHT = 8,    /* and an eighth of the moved weight. */
    EXCHANGE_ITEMS_MAX = 64, /* A node with more items has light ones, and too many pairs. */
    CHAIN_MAX = 16,
    SCORE_BITS = 20,
};

struct move {
    uint32_t item, to;
};

struct search {
    const struct cluster_equalize *task;
    struct cluster_shares shares;
    uint64_t tolerance, work;
    bool is_cut, lacks_room;
    uint64_t amounts[CLUSTER_MAP_NODES_MAX], fills[CLUSTER_MAP_NODES_MAX];
    bool has_strayed[CLUSTER_MAP_NODES_MAX]; /* Beyond the tolerance, so half of it holds now. */
    uint32_t firsts[CLUSTER_MAP_NODES_MAX], counts[CLUSTER_MAP_NODES_MAX]; /* Lists of items. */
    uint32_t order[CLUSTER_MAP_NODES_MAX], order_count; /* The nodes, the emptiest first. */
    /* The node that gives now, and those that should take from it, in the same order. */
    uint32_t giver, takers[CLUSTER_MAP_NODES_MAX], taker_count;
    bool is_taker[CLUSTER_MAP_NODES_MAX];
};

bool cluster_equalize_is_light(uint64_t weight, uint64_t total, uint32_t count)
{
    return weight == 0 || weight < total / count / LIGHT_SHARE;
}

/* ---- Items and nodes ---- */

static void link_item(struct search *search, uint32_t i)
{
    struct cluster_item *item = &search->task->items[i];
    item->previous = NONE;
    item->next = search->firsts[item->node];
    if (item->next != NONE)
        search->task->items[item->next].previous = i;
    search->firsts[item->node] = i;
    search->counts[item->node]++;
}

static void move_item(struct search *search, struct move move)
{
    struct cluster_item *items = search->task->items, *item = &items[move.item];
    uint32_t from = item->node;
    *(item->previous == NONE ? &search->firsts[from] : &items[item->previous].next) = item->next;
    if (item->next != NONE)
        items[item->next].previous = item->previous;
    search->counts[from]--;
    search->amounts[from] -= item->weight;
    search->amounts[move.to] += item->weight;
    item->node = move.to;
    link_item(search, move.item);
    search->task->moved(search->task->context, item, from);
}

static uint64_t fill_of(const struct search *search, uint32_t at, uint64_t amount)
{
    return cluster_shares_fill(&search->shares, at, amount);
}

/* Sorts by insertion, since a move displaces few nodes. */
static void rank_nodes(struct search *search)
{
    for (uint32_t i = 0; i < search->order_count; i++) {
        uint32_t at = search->order[i], place = i;
        uint64_t fill = search->fills[at] = fill_of(search, at, search->amounts[at]);
        search->has_strayed[at] |= fill > CLUSTER_FILL_ONE + search->tolerance ||
                                   fill + search->tolerance < CLUSTER_FILL_ONE;
        for (; place > 0 && search->fills[search->order[place - 1]] > fill; place--)
            search->order[place] = search->order[place - 1];
        search->order[place] = at;
    }
    search->work += search->order_count;
}

static uint64_t tolerance_of(const struct search *search, uint32_t at)
{
    return search->has_strayed[at] ? search->tolerance / 2 : search->tolerance;
}

/* One of the two nodes must be beyond its tolerance. They must also differ by that much, because the rule for
 * zones may keep all nodes of a zone far from their shares. */
static void find_takers(struct search *search, uint32_t giver)
{
    uint64_t high = search->fills[giver], own = tolerance_of(search, giver);
    search->giver = giver;
    search->taker_count = 0;
    memset(search->is_taker, 0, sizeof(search->is_taker));
    for (const uint32_t *at = search->order; *at != giver; at++) {
        uint64_t low = search->fills[*at], other = tolerance_of(search, *at);
        search->is_taker[*at] = (high > CLUSTER_FILL_ONE + own && high - low > own) ||
                                (low + other < CLUSTER_FILL_ONE && high - low > other);
        if (search->is_taker[*at])
            search->takers[search->taker_count++] = *at;
    }
}

static enum cluster_verdict judge(struct search *search, const struct cluster_item *item,
                                  uint32_t to)
{
    search->work++;
    if (item->candidate_count == 0)
        return search->task->judge(search->task->context, item, to);
    return memchr(item->candidates, (int)to, item->candidate_count) != NULL ? CLUSTER_MAY_MOVE
                                                                            : CLUSTER_MUST_NOT_MOVE;
}

/* Call it only for a move that would help. */
static bool is_allowed(struct search *search, const struct cluster_item *item, uint32_t to)
{
    enum cluster_verdict verdict = judge(search, item, to);
    search->lacks_room |= verdict == CLUSTER_HAS_NO_ROOM;
    return verdict == CLUSTER_MAY_MOVE;
}

static uint32_t per_mille_of(uint64_t fill)
{
    return (uint32_t)((fill < UINT32_MAX ? fill : UINT32_MAX) * 1000 / CLUSTER_FILL_ONE);
}

static bool may_raise(const struct search *search, uint32_t at, uint64_t fill)
{
    const struct cluster_plan_options *options = search->task->options;
    return options->may_raise == NULL || fill <= search->fills[at] ||
           options->may_raise(options->context, per_mille_of(search->fills[search->giver]),
                              per_mille_of(search->fills[at]), per_mille_of(fill));
}

/* Whether the node, with this amount, stays below the giver by the margin for the `moved` weight. */
static bool stays_below(struct search *search, uint32_t at, uint64_t amount, uint64_t moved)
{
    uint64_t margin = fill_of(search, at, moved) / MARGIN_OF_WEIGHT;
    if (margin < search->tolerance / MARGIN_OF_TOLERANCE)
        margin = search->tolerance / MARGIN_OF_TOLERANCE;
    search->work++;
    uint64_t fill = fill_of(search, at, amount);
    return fill + margin < search->fills[search->giver] && may_raise(search, at, fill);
}

static bool can_take(struct search *search, uint32_t at, const struct cluster_item *item)
{
    return search->is_taker[at] &&
           stays_below(search, at, search->amounts[at] + item->weight, item->weight);
}

/* Makes all of the moves, or none. An earlier one may have used up the room for a later one. */
static bool make(struct search *search, const struct move *moves, uint32_t count)
{
    const struct cluster_equalize *task = search->task;
    uint32_t froms[CHAIN_MAX], made = 0;
    TORC_ASSERT(count <= CHAIN_MAX);
    if (search->is_cut)
        return false;
    for (; made < count && is_allowed(search, &task->items[moves[made].item], moves[made].to);
         made++) {
        froms[made] = task->items[moves[made].item].node;
        move_item(search, moves[made]);
    }
    search->is_cut = made == count && task->is_too_large(task->context);
    if (made == count && !search->is_cut) {
        rank_nodes(search);
        return true;
    }
    while (made-- > 0)
        move_item(search, (struct move){moves[made].item, froms[made]});
    return false;
}

/* ---- Single moves ---- */

/* Returns the scaled weight that the taker should get at best: more would have to move again. */
static uint64_t ideal_weight(const struct search *search, uint32_t taker)
{
    const struct cluster_shares *shares = &search->shares;
    uint64_t high = cluster_shares_scale(shares, search->amounts[search->giver]),
             low = cluster_shares_scale(shares, search->amounts[taker]),
             high_share = shares->scaled[search->giver], low_share = shares->scaled[taker];
    if (high > high_share && low < low_share)
        return high - high_share < low_share - low ? high - high_share : low_share - low;
    /* The shares are out of reach, and other nodes may want to give or take too. */
    uint64_t gap = search->fills[search->giver] - search->fills[taker];
    return gap * (high_share < low_share ? high_share : low_share) / CLUSTER_FILL_ONE / 4;
}

static uint64_t score_of(const struct search *search, const struct cluster_item *item,
                         uint32_t taker)
{
    uint64_t weight = cluster_shares_scale(&search->shares, item->weight);
    uint64_t ideal = ideal_weight(search, taker);
    uint64_t useful = weight <= ideal ? weight : cluster_portion(ideal, ideal, weight);
    return (useful << SCORE_BITS) / item->cost;
}

/* Returns the emptiest node to which a move of the item helps, or NONE. */
static uint32_t taker_of(struct search *search, const struct cluster_item *item)
{
    uint32_t best = NONE;
    for (uint32_t i = 0; i < item->candidate_count; i++) {
        uint32_t at = item->candidates[i];
        if (can_take(search, at, item) && (best == NONE || search->fills[at] < search->fills[best]))
            best = at;
    }
    for (uint32_t i = 0; item->candidate_count == 0 && i < search->taker_count; i++) {
        if (can_take(search, search->takers[i], item) &&
            is_allowed(search, item, search->takers[i]))
            return search->takers[i];
    }
    return best;
}

static bool give(struct search *search)
{
    const struct cluster_item *items = search->task->items;
    struct move best = {NONE, NONE};
    uint64_t best_score = 0;
    for (uint32_t i = search->firsts[search->giver]; i != NONE; i = items[i].next) {
        uint32_t to = taker_of(search, &items[i]);
        uint64_t score = to == NONE ? 0 : 1 + score_of(search, &items[i], to);
        search->work++;
        if (score > best_score) {
            best = (struct move){i, to};
            best_score = score;
        }
    }
    return best_score > 0 && make(search, &best, 1);
}

/* ---- Exchanges ---- */

struct exchange {
    struct move moves[2];
    uint64_t score; /* 0: none is found. */
};

/* Looks for a lighter item that the taker could return for item `given`. */
static void find_return(struct search *search, uint32_t given, uint32_t taker,
                        struct exchange *best)
{
    const struct cluster_item *items = search->task->items, *heavy = &items[given];
    uint32_t giver = search->giver;
    for (uint32_t i = search->firsts[taker]; i != NONE; i = items[i].next) {
        if (items[i].weight >= heavy->weight)
            continue;
        uint64_t net = heavy->weight - items[i].weight;
        uint64_t raised = search->amounts[taker] + net, lowered = search->amounts[giver] - net;
        if (!stays_below(search, taker, raised, heavy->weight) ||
            !stays_below(search, giver, lowered, heavy->weight) ||
            !is_allowed(search, &items[i], giver) || !is_allowed(search, heavy, taker))
            continue;
        uint64_t one = fill_of(search, taker, raised), other = fill_of(search, giver, lowered);
        uint64_t gain = search->fills[giver] - (one > other ? one : other);
        uint64_t score = 1 + gain / (heavy->cost + items[i].cost);
        if (score > best->score)
            *best = (struct exchange){{{given, taker}, {i, giver}}, score};
    }
}

/* Takes the emptiest node with which an exchange helps. */
static bool exchange(struct search *search)
{
    const struct cluster_item *items = search->task->items;
    for (uint32_t t = 0; t < search->taker_count; t++) {
        uint32_t taker = search->takers[t];
        struct exchange best = {.score = 0};
        if (search->counts[search->giver] > EXCHANGE_ITEMS_MAX ||
            search->counts[taker] > EXCHANGE_ITEMS_MAX)
            continue;
        for (uint32_t i = search->firsts[search->giver]; i != NONE; i = items[i].next) {
            if (judge(search, &items[i], taker) != CLUSTER_MUST_NOT_MOVE)
                find_return(search, i, taker, &best);
        }
        if (best.score > 0 && make(search, best.moves, 2))
            return true;
    }
    return false;
}

/* ---- Chains ---- */

/* Only items with candidates form chains. They reach few nodes by a single move, and are cheap to move. */
struct chains {
    uint32_t arrivals[CLUSTER_MAP_NODES_MAX]; /* The item that reaches each node, or NONE. */
    uint32_t lengths[CLUSTER_MAP_NODES_MAX];
    uint32_t queue[CLUSTER_MAP_NODES_MAX], count;
};

static bool may_pass_on(struct search *search, const struct chains *chains,
                        const struct cluster_item *item)
{
    if (item->node == search->giver)
        return true;
    uint64_t arrived = search->task->items[chains->arrivals[item->node]].weight;
    return item->weight >= arrived ||
           stays_below(search, item->node, search->amounts[item->node] + arrived - item->weight,
                       arrived);
}

/* Each node keeps the lightest item that reaches it by a shortest chain. That one is the easiest to pass on. */
static void reach_from(struct search *search, struct chains *chains, uint32_t from)
{
    const struct cluster_item *items = search->task->items;
    for (uint32_t i = search->firsts[from]; i != NONE; i = items[i].next) {
        search->work++;
        if (!may_pass_on(search, chains, &items[i]))
            continue;
        for (uint32_t c = 0; c < items[i].candidate_count; c++) {
            uint32_t to = items[i].candidates[c], known = chains->arrivals[to];
            if (to == search->giver)
                continue;
            if (known == NONE) {
                chains->queue[chains->count++] = to;
                chains->lengths[to] = chains->lengths[from] + 1;
                chains->arrivals[to] = i;
            } else if (chains->lengths[to] > chains->lengths[from] &&
                       (items[i].weight < items[known].weight ||
                        (items[i].weight == items[known].weight && i < known))) {
                chains->arrivals[to] = i;
            }
        }
    }
}

static bool pass_along(struct search *search)
{
    const struct cluster_item *items = search->task->items;
    struct chains chains = {.queue = {search->giver}, .count = 1};
    memset(chains.arrivals, 0xff, sizeof(chains.arrivals));
    for (uint32_t next = 0; next < chains.count; next++) {
        uint32_t end = chains.queue[next];
        if (next > 0 && can_take(search, end, &items[chains.arrivals[end]])) {
            struct move moves[CHAIN_MAX];
            uint32_t count = 0;
            for (uint32_t at = end; at != search->giver; at = items[chains.arrivals[at]].node)
                moves[count++] = (struct move){chains.arrivals[at], at};
            return make(search, moves, count);
        }
        if (chains.lengths[end] < CHAIN_MAX)
            reach_from(search, &chains, end);
    }
    return false;
}

/* ---- The search ---- */

/* Lets each node give, the fullest first, until it cannot. Returns whether any has. */
static bool sweep(struct search *search, bool tries_all)
{
    bool is_stuck[CLUSTER_MAP_NODES_MAX] = {false}, has_moved = false;
    uint64_t work_max = search->task->options->work_max;
    search->lacks_room = false;
    while (!search->is_cut) {
        uint32_t rank = search->order_count;
        while (rank > 0 && is_stuck[search->order[rank - 1]])
            rank--;
        if (rank == 0)
            break;
        uint32_t giver = search->order[rank - 1];
        find_takers(search, giver);
        if (search->taker_count > 0 && work_max != 0 && search->work >= work_max)
            search->is_cut = true;
        else if (search->taker_count > 0 &&
                 (give(search) || (tries_all && (exchange(search) || pass_along(search)))))
            has_moved = true;
        else
            is_stuck[giver] = true;
    }
    return has_moved && !search->is_cut;
}

enum cluster_equalized cluster_equalize(const struct cluster_equalize *task)
{
    struct search search = {.task = task,
                            .tolerance = (uint64_t)task->options->tolerance_percent *
                                         (CLUSTER_FILL_ONE / 100)};
    uint64_t total = 0;
    for (uint32_t at = 0; at < task->node_count; at++) {
        search.firsts[at] = NONE;
        search.amounts[at] = task->amounts[at];
        if (task->capacities[at] == 0)
            continue;
        total += task->amounts[at];
        search.order[search.order_count++] = at;
    }
    for (uint32_t i = 0; i < task->item_count; i++) {
        TORC_ASSERT(task->capacities[task->items[i].node] != 0);
        TORC_ASSERT(task->items[i].cost > 0);
        link_item(&search, i);
    }
    cluster_shares_init(&search.shares, total, task->capacities, task->node_count);
    rank_nodes(&search);
    while (sweep(&search, false /* tries_all */))
        continue;
    while (sweep(&search, true /* tries_all */))
        continue;
    return search.is_cut       ? CLUSTER_EQUALIZING_CUT
           : search.lacks_room ? CLUSTER_EQUALIZED_BUT_FOR_ROOM
                               : CLUSTER_EQUALIZED;
}
