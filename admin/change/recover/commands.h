/*
 * admin/change/recover/commands -- `recover`: lets shards that have lost their majority for good serve again.
 */
#ifndef TORC_ADMIN_CHANGE_RECOVER_COMMANDS_H
#define TORC_ADMIN_CHANGE_RECOVER_COMMANDS_H

int admin_recover_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_RECOVER_COMMANDS_H */
