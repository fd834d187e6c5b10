/*
 * admin/change/balance/commands -- `balance`: shows automatic balancing and the last decisions, and changes its mode and
 * its settings.
 */
#ifndef TORC_ADMIN_CHANGE_BALANCE_COMMANDS_H
#define TORC_ADMIN_CHANGE_BALANCE_COMMANDS_H

int admin_balance_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_BALANCE_COMMANDS_H */
