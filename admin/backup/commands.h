/*
 * admin/backup/commands -- `backup` and `restore`. README.md says why a backup holds one instant.
 */
#ifndef TORC_ADMIN_BACKUP_COMMANDS_H
#define TORC_ADMIN_BACKUP_COMMANDS_H

int admin_backup_main(int argc, char **argv);
int admin_restore_main(int argc, char **argv);

#endif /* TORC_ADMIN_BACKUP_COMMANDS_H */
