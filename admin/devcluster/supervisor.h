/*
 * admin/devcluster/supervisor -- the process that starts the processes of a dev cluster, reports how they end,
 * and stops them. It restarts a process that ended only if --respawn was given.
 *
 * The supervisor holds DIR/lock while it runs. So a directory has at most one supervisor, and a
 * free lock means that there is none. Other commands reach it over the Unix socket DIR/control:
 * they send one line ("stop s1", "restart s1", "reload", "down") and get one line ("ok", or the reason).
 * After "reload", the supervisor knows the nodes and the recorder that were added to cluster.json, and can start them.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_SUPERVISOR_H
#define TORC_ADMIN_DEVCLUSTER_SUPERVISOR_H

#include <stddef.h>
#include <stdio.h>
#include <sys/types.h>

#include "admin/cli/options.h"
#include "admin/devcluster/run_file.h"

enum { ADMIN_STOP_MS_MAX = 10000 };

/* The processes to run, and how. Borrowed. */
struct admin_supervisor_plan {
    const struct admin_dev *dev;
    const char *shard_binary, *router_binary;
    const char *admin_binary; /* For the recorder, which starts only on the request "restart h1". */
    struct admin_texts shard_sets, router_sets; /* "--set" values for each kind of process. */
    bool stays_down[ADMIN_DEV_PROCESSES_MAX];   /* The process starts only on a request. */
    bool respawn;
    bool http;     /* Each process gets a port for http.listen. */
    bool detached; /* The supervisor logs to DIR/supervisor.log, and outlives the caller. */
};

/* Takes DIR/lock. Returns a descriptor, -1 if another process holds the lock, or -2 after it has
 * printed an error. */
int admin_supervisor_lock(const struct admin_dev *dev);

/*
 * Starts the supervisor, which starts all processes and takes over `lock_fd`. Returns its pid, a
 * child of the caller, or 0 after it has printed what could not be started. Unless detached, the
 * supervisor stops everything when the caller ends.
 */
pid_t admin_supervisor_start(const struct admin_supervisor_plan *plan, int lock_fd);

/* Sends one request to the supervisor, and waits at most timeout_ms for the answer. Returns 0, or 1
 * with the reason. The reason is "" if no supervisor runs. */
int admin_supervisor_ask(const struct admin_dev *dev, const char *request, unsigned timeout_ms,
                         struct admin_text *ret_reason);

/*
 * Ends the process at `index`, or all processes if it is SIZE_MAX: first the router, so that it
 * answers no more clients, and the recorder, then the shards. Sends SIGTERM, and SIGKILL after ADMIN_STOP_MS_MAX,
 * which it reports on `out`. Works on children, and on processes that a dead supervisor left
 * behind. Removes the ended processes from *run.
 */
void admin_supervisor_stop(const struct admin_dev *dev, struct admin_run *run, size_t index,
                           FILE *out);

#endif /* TORC_ADMIN_DEVCLUSTER_SUPERVISOR_H */
