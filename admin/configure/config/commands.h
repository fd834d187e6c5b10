/*
 * admin/configure/config/commands -- `config get`, `config set` and `config unset`. Each returns its exit status.
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_COMMANDS_H
#define TORC_ADMIN_CONFIGURE_CONFIG_COMMANDS_H

int admin_config_get_main(int argc, char **argv);
int admin_config_set_main(int argc, char **argv);
int admin_config_unset_main(int argc, char **argv);

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_COMMANDS_H */
