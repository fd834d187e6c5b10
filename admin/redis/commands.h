/*
 * admin/redis/commands -- `import` and `export`. README.md says why their memory is bounded.
 */
#ifndef TORC_ADMIN_REDIS_COMMANDS_H
#define TORC_ADMIN_REDIS_COMMANDS_H

int admin_import_main(int argc, char **argv);
int admin_export_main(int argc, char **argv);

#endif /* TORC_ADMIN_REDIS_COMMANDS_H */
