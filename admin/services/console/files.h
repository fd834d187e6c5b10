/*
 * admin/services/console/files -- the files of page/, which embed.sh puts into the program.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_FILES_H
#define TORC_ADMIN_SERVICES_CONSOLE_FILES_H

#include "lib/base/bytes.h"

struct admin_file {
    const char *path; /* "/index.html". NULL ends the list. */
    struct base_bytes bytes;
};

extern const struct admin_file admin_console_files[];

#endif /* TORC_ADMIN_SERVICES_CONSOLE_FILES_H */
