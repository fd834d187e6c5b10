/*
 * admin/change/rebalance/move_list -- `move list`: shows the vnodes that are moving between shards.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_MOVE_LIST_H
#define TORC_ADMIN_CHANGE_REBALANCE_MOVE_LIST_H

#include <jansson.h>
#include <stdio.h>

#include "admin/change/rebalance/moves.h"

/* Prints the moves. `now_ms` is Unix time. Vnodes that wait without an obstacle are only counted,
 * for each pair of shards. */
void admin_move_list_print(const struct admin_moves *moves, uint64_t now_ms, FILE *out);
/* Returns an object with the state of the moves, and each vnode that is not at rest. The caller
 * releases it with json_decref. */
json_t *admin_move_list_json(const struct admin_moves *moves);
/* Returns one move. The caller releases the value. */
json_t *admin_move_json(const struct admin_move *move);
/* Returns an array of texts. The caller releases it. */
json_t *admin_reasons_json(const struct admin_reasons *reasons);

int admin_move_list_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_MOVE_LIST_H */
