/*
 * admin/data/history/commands/scratch -- a directory for a temporary backup, which goes away however the process exits.
 *
 * The backup may be as large as the cluster, and has all its data. So a child process waits for the end of this one,
 * and then deletes the directory. That also covers SIGKILL.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_SCRATCH_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_SCRATCH_H

#include <limits.h>
#include <sys/types.h>

struct admin_scratch { /* All zero: there is no directory. */
    char dir[PATH_MAX];
    pid_t child;
    int fd; /* The child reads the other end of this pipe. */
};

/* The process must not have other threads yet. False: it has printed what is wrong. */
bool admin_scratch_make(struct admin_scratch *scratch, const char *parent);
/* Returns once the directory is gone. */
void admin_scratch_delete(struct admin_scratch *scratch);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_SCRATCH_H */
