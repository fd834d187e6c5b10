/* Node 2n is the instant at which transaction n begins, and node 2n + 1 is that transaction. Instants form
 * a chain, so real time needs three edges for each transaction instead of one for each pair. */
#include "tests/lib/history/cycles.h"

#include <stdlib.h>

#include "lib/base/assert.h"

/* Edges are named by their index plus 1, so that 0 means none. */
struct edge {
    uint32_t to, next;
};

struct node {
    uint32_t first_edge;
    /* The state of the search. */
    uint32_t next_edge, parent, child;
    enum { UNSEEN, ON_PATH, FINISHED } mark;
};

struct history_graph {
    const struct base_allocator *allocator;
    struct node *nodes; /* The last one is the instant at which the next transaction will begin. */
    struct edge *edges;
    struct history_access *accesses;
    uint32_t node_count, edge_count, access_count;
    size_t node_capacity, edge_capacity, access_capacity;
};

static uint32_t node_add(struct history_graph *graph)
{
    graph->nodes = base_array_reserve(graph->allocator, graph->nodes, &graph->node_capacity,
                                      graph->node_count + 1, sizeof(*graph->nodes));
    graph->nodes[graph->node_count] = (struct node){0};
    return graph->node_count++;
}

static void edge_add(struct history_graph *graph, uint32_t from, uint32_t to)
{
    TORC_ASSERT(from < graph->node_count && to < graph->node_count);
    graph->edges = base_array_reserve(graph->allocator, graph->edges, &graph->edge_capacity,
                                      graph->edge_count + 1, sizeof(*graph->edges));
    graph->edges[graph->edge_count++] = (struct edge){to, graph->nodes[from].first_edge};
    graph->nodes[from].first_edge = graph->edge_count;
}

struct history_graph *history_graph_new(const struct base_allocator *allocator)
{
    struct history_graph *graph = base_alloc_zero(allocator, sizeof(*graph));
    graph->allocator = allocator;
    node_add(graph);
    return graph;
}

void history_graph_free(struct history_graph *graph)
{
    const struct base_allocator *allocator = graph->allocator;
    base_array_free(allocator, graph->nodes, &graph->node_capacity, sizeof(*graph->nodes));
    base_array_free(allocator, graph->edges, &graph->edge_capacity, sizeof(*graph->edges));
    base_array_free(allocator, graph->accesses, &graph->access_capacity, sizeof(*graph->accesses));
    base_free(allocator, graph, sizeof(*graph));
}

uint32_t history_graph_begin(struct history_graph *graph)
{
    uint32_t instant = graph->node_count - 1;
    edge_add(graph, instant, node_add(graph));
    edge_add(graph, instant, node_add(graph));
    return instant / 2;
}

void history_graph_end(struct history_graph *graph, uint32_t transaction)
{
    edge_add(graph, 2 * transaction + 1, graph->node_count - 1);
}

void history_graph_order(struct history_graph *graph, uint32_t earlier, uint32_t later)
{
    if (earlier != later)
        edge_add(graph, 2 * earlier + 1, 2 * later + 1);
}

void history_graph_access(struct history_graph *graph, struct history_access access)
{
    TORC_ASSERT(access.version <= INT32_MAX);
    graph->accesses = base_array_reserve(graph->allocator, graph->accesses, &graph->access_capacity,
                                         graph->access_count + 1, sizeof(*graph->accesses));
    graph->accesses[graph->access_count++] = access;
}

/* ---- The search ---- */

static uint64_t rank_of(const struct history_access *access)
{
    return (uint64_t)access->key << 32 | access->version << 1 | !access->writes;
}

static int access_compare(const void *left, const void *right)
{
    const struct history_access *a = left, *b = right;
    if (rank_of(a) != rank_of(b))
        return rank_of(a) < rank_of(b) ? -1 : 1;
    return (a->transaction > b->transaction) - (a->transaction < b->transaction);
}

/* Lets each access follow all those of the rank before it. */
static void accesses_link(struct history_graph *graph)
{
    struct history_access *all = graph->accesses;
    if (graph->access_count > 0)
        qsort(all, graph->access_count, sizeof(*all), access_compare);
    for (size_t i = 1, previous = 0, present = 0; i < graph->access_count; i++) {
        if (rank_of(&all[i]) != rank_of(&all[present])) {
            previous = all[i].key == all[present].key ? present : i;
            present = i;
        } else if (all[i].writes) { /* Two writers of one version have each missed the other. */
            history_graph_order(graph, all[present].transaction, all[i].transaction);
            history_graph_order(graph, all[i].transaction, all[present].transaction);
        }
        for (size_t k = previous; k < present; k++)
            history_graph_order(graph, all[k].transaction, all[i].transaction);
    }
}

static struct history_cycle cycle_from(const struct node *nodes, uint32_t first)
{
    struct history_cycle cycle = {.count = 0};
    uint32_t at = first;
    do {
        if (at % 2 == 1)
            cycle.transactions[cycle.count++] = at / 2;
        at = nodes[at].child;
    } while (at != first && cycle.count < HISTORY_CYCLE_MAX);
    return cycle;
}

/* Searches depth first from the first instant, which reaches all nodes. */
bool history_graph_find_cycle(struct history_graph *graph, struct history_cycle *ret_cycle)
{
    struct node *nodes = graph->nodes;
    accesses_link(graph);
    for (uint32_t i = 0; i < graph->node_count; i++)
        nodes[i] =
            (struct node){.first_edge = nodes[i].first_edge, .next_edge = nodes[i].first_edge};
    for (uint32_t at = 0; nodes[0].mark != FINISHED;) {
        if (nodes[at].next_edge == 0) {
            nodes[at].mark = FINISHED;
            at = nodes[at].parent;
            continue;
        }
        struct edge edge = graph->edges[nodes[at].next_edge - 1];
        nodes[at].next_edge = edge.next;
        nodes[at].child = edge.to;
        if (nodes[edge.to].mark == ON_PATH) {
            *ret_cycle = cycle_from(nodes, edge.to);
            return true;
        }
        if (nodes[edge.to].mark == UNSEEN) {
            nodes[edge.to].mark = ON_PATH;
            nodes[edge.to].parent = at;
            at = edge.to;
        }
    }
    return false;
}
