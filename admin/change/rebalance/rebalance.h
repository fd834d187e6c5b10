/*
 * admin/change/rebalance/rebalance -- `rebalance`: orders vnodes to move until every shard has its share, and shows
 * the moves. The order is a change of the cluster map, and the shards' leaders carry it out. So
 * nothing depends on this process once the map has the order.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_REBALANCE_H
#define TORC_ADMIN_CHANGE_REBALANCE_REBALANCE_H

int admin_rebalance_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_REBALANCE_H */
