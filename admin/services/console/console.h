/*
 * admin/services/console/console -- `console`: serves a web page about a cluster on loopback.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_CONSOLE_H
#define TORC_ADMIN_SERVICES_CONSOLE_CONSOLE_H

int admin_console_main(int argc, char **argv);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_CONSOLE_H */
