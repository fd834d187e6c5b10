/*
 * admin/devcluster/run_file -- reads and writes run.json of a dev cluster, in which the supervisor notes which processes
 * run.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_RUN_FILE_H
#define TORC_ADMIN_DEVCLUSTER_RUN_FILE_H

#include "admin/client/dev_file.h"
#include "admin/install/process/process.h"

/* The content of run.json. The indexes are those of admin/client/dev_file.h. */
struct admin_run {
    struct admin_process supervisor;
    struct admin_process processes[ADMIN_DEV_PROCESSES_MAX];
    uint16_t http_ports[ADMIN_DEV_PROCESSES_MAX]; /* Given at the last start. 0: none was. */
};

/* Reads run.json. Returns no processes if the file does not exist. */
void admin_run_load(const struct admin_dev *dev, struct admin_run *ret_run);
int admin_run_store(const struct admin_dev *dev, const struct admin_run *run);
/* Returns true if process `index` runs now. */
bool admin_run_alive(const struct admin_dev *dev, const struct admin_run *run, size_t index);

#endif /* TORC_ADMIN_DEVCLUSTER_RUN_FILE_H */
