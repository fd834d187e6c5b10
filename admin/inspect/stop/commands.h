/*
 * admin/inspect/stop/commands -- the command `ok-to-stop`.
 */
#ifndef TORC_ADMIN_INSPECT_STOP_COMMANDS_H
#define TORC_ADMIN_INSPECT_STOP_COMMANDS_H

int admin_ok_to_stop_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_STOP_COMMANDS_H */
