/*
 * admin/backup/commands -- the rows that backups add to the table of commands.
 */
#ifndef TORC_ADMIN_BACKUP_COMMANDS_H
#define TORC_ADMIN_BACKUP_COMMANDS_H

#define ADMIN_BACKUP_COMMANDS

#endif /* TORC_ADMIN_BACKUP_COMMANDS_H */
