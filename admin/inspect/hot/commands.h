/*
 * admin/inspect/hot/commands -- `hot`: the keys and shards that get the most operations.
 */
#ifndef TORC_ADMIN_INSPECT_HOT_COMMANDS_H
#define TORC_ADMIN_INSPECT_HOT_COMMANDS_H

int admin_hot_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_HOT_COMMANDS_H */
