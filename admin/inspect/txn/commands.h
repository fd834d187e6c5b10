/*
 * admin/inspect/txn/commands -- `txn list` and `txn show`: the transactions over several shards that are
 * under way.
 */
#ifndef TORC_ADMIN_INSPECT_TXN_COMMANDS_H
#define TORC_ADMIN_INSPECT_TXN_COMMANDS_H

int admin_txn_list_main(int argc, char **argv);
int admin_txn_show_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_TXN_COMMANDS_H */
