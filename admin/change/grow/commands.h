/*
 * admin/change/grow/commands -- the commands that give the cluster an order.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_COMMANDS_H
#define TORC_ADMIN_CHANGE_GROW_COMMANDS_H

/* grow.c */
int admin_grow_main(int argc, char **argv);
int admin_shrink_main(int argc, char **argv);
int admin_replace_main(int argc, char **argv);
/* nodes.c */
int admin_node_add_main(int argc, char **argv);
int admin_node_replace_main(int argc, char **argv);
int admin_node_remove_main(int argc, char **argv);
/* shards.c */
int admin_shard_add_main(int argc, char **argv);
int admin_shard_remove_main(int argc, char **argv);
/* rebalance.c */
int admin_rebalance_main(int argc, char **argv);
int admin_ring_plan_main(int argc, char **argv);
/* balance.c */
int admin_replica_balance_main(int argc, char **argv);
int admin_leader_balance_main(int argc, char **argv);
int admin_leader_prefer_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_GROW_COMMANDS_H */
