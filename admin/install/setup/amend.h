/*
 * admin/install/setup/amend -- carries the options of a run into a settings file that the operator has edited.
 *
 * An option that this run gives sets its line. A line that only follows from the options, as a node's memory
 * follows from --routers, changes only if the operator has left that line alone. All other lines stay.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_AMEND_H
#define TORC_ADMIN_INSTALL_SETUP_AMEND_H

#include "admin/install/setup/wishes.h"
#include "lib/base/builder.h"

struct admin_setup_amendment {
    const struct admin_setup_wishes *given; /* Before they were completed. */
    struct base_bytes earlier,
        wanted; /* The settings for the last run's options, and for this one's. */
};

/* Changes `text`, and appends an indented line to `report` for each change. Returns whether there was any. */
bool admin_setup_amend(const struct admin_setup_amendment *amendment, struct base_builder *text,
                       struct base_builder *report);

#endif /* TORC_ADMIN_INSTALL_SETUP_AMEND_H */
