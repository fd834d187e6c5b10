#include "tests/cost/planted.h"

#include "lib/base/glob.h"
#include "lib/collection/elements.h"
#include "router/connection/connection.h"
#include "router/transaction/state/statements.h"
#include "router/transaction/state/workspace.h"
#include "tests/sim/planted/wrap.h"

enum cost_bug cost_bug;

const struct cost_planted cost_planted[] = {
    [COST_PAGE_BY_PAGE] = {"a command asks for the pages of a range one by one", "SUNION s s2",
                           COST_ELEMENTS, COST_ALONE, .meter = COST_ROUNDS},
    [COST_RANGE_READS_ALL] = {"a command on a range fetches the whole collection", "LRANGE l 9 &",
                              COST_ELEMENTS, COST_IN_SCRIPT, .meter = COST_BYTES},
    [COST_CUT_READS_RANGE] = {"a removal reads all elements behind it", "LPOP l", COST_ELEMENTS,
                              COST_PIPELINED, .meter = COST_ROWS},
    [COST_SEARCH_IS_LINEAR] = {"a search in a result goes through its elements", "ZUNION 2 z z2",
                               COST_ELEMENTS, COST_ALONE, .meter = COST_ROUTER_WORK},
    [COST_QUEUE_IS_COPIED] = {"each queued command copies the queue", "SET k# %", COST_REPETITIONS,
                              COST_IN_MULTI, .meter = COST_ROUTER_WORK},
    [COST_TURN_VISITS_CLIENTS] = {"each turn of a router visits all clients", "GET v", COST_WAITERS,
                                  COST_ALONE, .meter = COST_ROUTER_WORK},
    [COST_READ_RUNS_FOR_EACH_ROW] = {"a cold read fetches one row in each run", "HGET h m#",
                                     COST_REPETITIONS, COST_IN_MULTI, .meter = COST_NODE_WORK,
                                     .is_cold = true},
    [COST_TYPE_READS_STRING] = {"a command fetches a string to learn its type", "HSCAN h 0 COUNT &",
                                COST_STRING, COST_ALONE, .meter = COST_BYTES},
    [COST_PATTERN_IS_IGNORED] = {"a pattern without a wildcard walks all keys", "KEYS k10000",
                                 COST_KEYS, COST_IN_SCRIPT, .meter = COST_ROWS},
};

WRAP(router_workspace_want_head);
void wrapped_router_workspace_want_head(struct router_workspace *space, struct router_row *row)
{
    real_router_workspace_want_head(space, row);
    row->spares_string &= cost_bug != COST_TYPE_READS_STRING;
}

WRAP(base_glob_prefix);
size_t wrapped_base_glob_prefix(struct base_bytes pattern, uint8_t *at, bool *ret_is_whole)
{
    if (cost_bug == COST_PATTERN_IS_IGNORED)
        pattern = base_bytes_text("*");
    return real_base_glob_prefix(pattern, at, ret_is_whole);
}

WRAP(collection_tree_want);
bool wrapped_collection_tree_want(struct collection_tree tree, uint64_t rank, uint64_t count)
{
    if (cost_bug == COST_RANGE_READS_ALL)
        return real_collection_tree_want(tree, 0, UINT64_MAX);
    return cost_bug == COST_PAGE_BY_PAGE || real_collection_tree_want(tree, rank, count);
}

WRAP(collection_tree_remove);
void wrapped_collection_tree_remove(struct collection_tree tree, uint64_t rank, uint64_t count)
{
    if (cost_bug == COST_CUT_READS_RANGE)
        (void)real_collection_tree_want(tree, rank, UINT64_MAX);
    real_collection_tree_remove(tree, rank, count);
}

WRAP(collection_element_find);
bool wrapped_collection_element_find(struct collection *collection, struct base_bytes name,
                                     struct collection_element *ret_element)
{
    for (uint64_t rank = 0;
         cost_bug == COST_SEARCH_IS_LINEAR && collection_element_at(collection, rank, ret_element);)
        rank++;
    return real_collection_element_find(collection, name, ret_element);
}

WRAP(router_statement_append);
void wrapped_router_statement_append(const struct router_command_table *table,
                                     struct base_builder *bytes,
                                     const struct router_statement *statement)
{
    if (cost_bug == COST_QUEUE_IS_COPIED) {
        struct base_builder copy = base_builder_empty(bytes->allocator);
        base_builder_append(&copy, base_builder_bytes(bytes));
        base_builder_fini(bytes);
        *bytes = copy;
    }
    real_router_statement_append(table, bytes, statement);
}

WRAP(router_ready);
void wrapped_router_ready(struct router *router, struct router_ready *ret_ready)
{
    for (struct router_connection *at = router->connections;
         cost_bug == COST_TURN_VISITS_CLIENTS && at != NULL; at = at->next)
        router_memory_count(router, at);
    real_router_ready(router, ret_ready);
}

bool cost_bug_skips_fetch(const struct store_hold *hold)
{
    return cost_bug == COST_READ_RUNS_FOR_EACH_ROW && hold != NULL && !store_hold_is_ready(hold);
}
