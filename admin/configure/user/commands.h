/*
 * admin/configure/user/commands -- the commands about the users of Redis clients (docs/run/security.md#users-of-redis-clients). They talk to the
 * nodes, so they need no router and no password. Each returns the exit status.
 */
#ifndef TORC_ADMIN_CONFIGURE_USER_COMMANDS_H
#define TORC_ADMIN_CONFIGURE_USER_COMMANDS_H

int admin_user_list_main(int argc, char **argv);
int admin_user_set_main(int argc, char **argv);
int admin_user_delete_main(int argc, char **argv);
int admin_user_load_main(int argc, char **argv);

#endif /* TORC_ADMIN_CONFIGURE_USER_COMMANDS_H */
