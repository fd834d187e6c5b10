/*
 * admin/inspect/largest/commands -- `largest`: the keys and prefixes that take the most bytes.
 */
#ifndef TORC_ADMIN_INSPECT_LARGEST_COMMANDS_H
#define TORC_ADMIN_INSPECT_LARGEST_COMMANDS_H

int admin_largest_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_LARGEST_COMMANDS_H */
