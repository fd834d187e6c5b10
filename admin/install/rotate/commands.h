/*
 * admin/install/rotate/commands -- `cluster rotate`: replaces the secrets of a profile while the cluster serves
 * (docs/understand/security.md#rotating-secrets).
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_COMMANDS_H
#define TORC_ADMIN_INSTALL_ROTATE_COMMANDS_H

int admin_cluster_rotate_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSTALL_ROTATE_COMMANDS_H */
