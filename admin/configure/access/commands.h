/*
 * admin/configure/access/commands -- `access add`, `access revoke` and `access list`. They return the exit status.
 */
#ifndef TORC_ADMIN_CONFIGURE_ACCESS_COMMANDS_H
#define TORC_ADMIN_CONFIGURE_ACCESS_COMMANDS_H

enum { ADMIN_ACCESS_UNCONFIRMED = 3 }; /* Exit status: a node may still have an older record. */

int admin_access_add_main(int argc, char **argv);
int admin_access_revoke_main(int argc, char **argv);
int admin_access_list_main(int argc, char **argv);

#endif /* TORC_ADMIN_CONFIGURE_ACCESS_COMMANDS_H */
