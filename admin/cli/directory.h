/*
 * admin/cli/directory -- keeps two commands out of one directory, looks into one, and finds room for temporary files.
 */
#ifndef TORC_ADMIN_CLI_DIRECTORY_H
#define TORC_ADMIN_CLI_DIRECTORY_H

#include <errno.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "admin/cli/text.h"

/* Locks the file or directory until `fd` is closed. False: another process has the lock. Some network file systems
 * have no locks for directories, so any other failure counts as success. */
static inline bool admin_lock(int fd)
{
    return flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;
}

static inline bool admin_has_file(const char *dir, const char *name)
{
    return access(admin_path(dir, name).text, F_OK) == 0;
}

/* Returns TMPDIR, or else /var/tmp, since /tmp is often kept in memory. */
static inline const char *admin_temp_dir(void)
{
    const char *dir = getenv("TMPDIR");
    return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

#endif /* TORC_ADMIN_CLI_DIRECTORY_H */
