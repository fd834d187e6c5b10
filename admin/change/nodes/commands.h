/*
 * admin/change/nodes/commands -- the commands `node ...`, `replica ...` and `leader ...` that give no order.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_COMMANDS_H
#define TORC_ADMIN_CHANGE_NODES_COMMANDS_H

/* list.c */
int admin_node_list_main(int argc, char **argv);
/* replica_list.c */
int admin_replica_list_main(int argc, char **argv);
/* address.c */
int admin_node_address_main(int argc, char **argv);
/* leave.c */
int admin_node_drain_main(int argc, char **argv);
/* zone.c */
int admin_node_zone_main(int argc, char **argv);
/* replica.c */
int admin_replica_replace_main(int argc, char **argv);
/* leader.c */
int admin_leader_transfer_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_NODES_COMMANDS_H */
