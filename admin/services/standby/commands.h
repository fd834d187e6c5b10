/*
 * admin/services/standby/commands -- the commands `standby ...`.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_COMMANDS_H
#define TORC_ADMIN_SERVICES_STANDBY_COMMANDS_H

int admin_standby_follow_main(int argc, char **argv);
int admin_standby_pause_main(int argc, char **argv);
int admin_standby_resume_main(int argc, char **argv);
int admin_standby_promote_main(int argc, char **argv);
int admin_standby_switch_main(int argc, char **argv);
int admin_standby_verify_main(int argc, char **argv);

#endif /* TORC_ADMIN_SERVICES_STANDBY_COMMANDS_H */
