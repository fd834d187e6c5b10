/*
 * admin/change/grow/commands -- the commands `grow`, `shrink` and `replace`.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_COMMANDS_H
#define TORC_ADMIN_CHANGE_GROW_COMMANDS_H

int admin_grow_main(int argc, char **argv);
int admin_shrink_main(int argc, char **argv);
int admin_replace_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_GROW_COMMANDS_H */
