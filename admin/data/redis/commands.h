/*
 * admin/data/redis/commands -- `export`. README.md says why its memory is bounded.
 */
#ifndef TORC_ADMIN_DATA_REDIS_COMMANDS_H
#define TORC_ADMIN_DATA_REDIS_COMMANDS_H

int admin_export_main(int argc, char **argv);

#endif /* TORC_ADMIN_DATA_REDIS_COMMANDS_H */
