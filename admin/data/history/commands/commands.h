/*
 * admin/data/history/commands/commands -- the commands that read a history's archive.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_COMMANDS_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_COMMANDS_H

int admin_history_list_main(int argc, char **argv);
int admin_history_extract_main(int argc, char **argv);
int admin_history_check_main(int argc, char **argv);
int admin_history_feed_main(int argc, char **argv);
/* `restore`, which takes a backup or a point of an archive. */
int admin_history_restore_main(int argc, char **argv);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_COMMANDS_H */
