/*
 * admin/inspect/rehearse/commands -- `rehearse`: says what the loss of nodes, hosts or zones would do.
 */
#ifndef TORC_ADMIN_INSPECT_REHEARSE_COMMANDS_H
#define TORC_ADMIN_INSPECT_REHEARSE_COMMANDS_H

int admin_rehearse_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_REHEARSE_COMMANDS_H */
