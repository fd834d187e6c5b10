/*
 * admin/change/routers/commands -- the command `router forget`.
 */
#ifndef TORC_ADMIN_CHANGE_ROUTERS_COMMANDS_H
#define TORC_ADMIN_CHANGE_ROUTERS_COMMANDS_H

int admin_router_forget_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_ROUTERS_COMMANDS_H */
