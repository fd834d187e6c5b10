/*
 * admin/install/process/process -- starts processes with their logs, for torc-setup and a dev cluster, and tells
 * whether a pid that was noted earlier still belongs to the same process.
 */
#ifndef TORC_ADMIN_INSTALL_PROCESS_PROCESS_H
#define TORC_ADMIN_INSTALL_PROCESS_PROCESS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "admin/cli/text.h"

/* Identifies a process. Its pid alone does not, since the system may give it to another process. */
struct admin_process {
    pid_t pid;           /* 0: no process. */
    uint64_t start_time; /* Field 22 of /proc/PID/stat: clock ticks since the machine started. */
};

/* Identifies a living process, such as this one. Returns pid 0 if there is none. */
struct admin_process admin_process_of(pid_t pid);
/*
 * Returns true if the process still runs: the pid and the start time are the same, and not all of
 * its threads have ended. `mark` (unless NULL) must be part of its command line, since the same
 * start time could occur again after a restart of the machine.
 */
bool admin_process_runs(struct admin_process process, const char *mark);

/*
 * Starts argv[0] (a path) in a session of its own. Its standard input is empty, and its output and
 * errors are appended to the file `log`. If it cannot be started, returns pid 0 and writes the
 * reason.
 */
struct admin_process admin_process_start(char *const *argv, const char *log,
                                         struct admin_text *ret_error);

/* Prints the last `line_count` lines of a file, each after `indent`, or nothing if there is no such
 * file. */
void admin_process_print_tail(const char *log, size_t line_count, const char *indent, FILE *out);

/* Describes a wait status: "was killed by signal 9 (Killed)", "ended with exit status 1". */
struct admin_text admin_process_describe(int wait_status);

#endif /* TORC_ADMIN_INSTALL_PROCESS_PROCESS_H */
