/*
 * admin/change/rebalance/explain -- `explain KEY`: shows which shard has a key, which shard should have it and why, and
 * what its move waits for.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H
#define TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H

int admin_explain_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_EXPLAIN_H */
