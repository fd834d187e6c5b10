/*
 * admin/install/setup/size -- decides whether a setup sizes the machine, measures the machine for the planner, and
 * prints the plan.
 *
 * Further nodes need further ports, which a firewall may block. So only a first setup sizes a machine, and only if an
 * option, the invite or an answer on a terminal asks for that.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_SIZE_H
#define TORC_ADMIN_INSTALL_SETUP_SIZE_H

#include "admin/install/setup/files.h"

/* May set the nodes, routers and data directories of wishes that are not yet complete. */
int admin_setup_size(const struct admin_setup_machine *machine,
                     const struct admin_setup_writer *writer, const struct admin_invite *invite,
                     const struct admin_setup_wishes *earlier, struct admin_setup_wishes *wishes);

/* Prints the processes of complete wishes, and the ports that they need. */
void admin_setup_size_print(const struct admin_setup_wishes *wishes, FILE *out);

#endif /* TORC_ADMIN_INSTALL_SETUP_SIZE_H */
