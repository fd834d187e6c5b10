/*
 * admin/services/follow/command -- `import`, of files, of one snapshot of a server, or of a server with all its later writes.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_COMMAND_H
#define TORC_ADMIN_SERVICES_FOLLOW_COMMAND_H

int admin_import_main(int argc, char **argv);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_COMMAND_H */
