/*
 * admin/install/cluster/commands -- `cluster new`, `cert`, `invite`, `adopt`, `keys` and `keygen`.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_COMMANDS_H
#define TORC_ADMIN_INSTALL_CLUSTER_COMMANDS_H

int admin_cluster_new_main(int argc, char **argv);
int admin_cluster_cert_main(int argc, char **argv);
int admin_cluster_invite_main(int argc, char **argv);
int admin_cluster_adopt_main(int argc, char **argv);
int admin_cluster_keys_main(int argc, char **argv);
int admin_cluster_keygen_main(int argc, char **argv);

/* Does the work of `cluster invite --yes` for another command, which has locked the profile. Prints only errors,
 * warnings and notes. Returns the exit status. */
int admin_cluster_invites_write(const char *dir);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_COMMANDS_H */
