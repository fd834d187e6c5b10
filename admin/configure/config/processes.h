/*
 * admin/configure/config/processes -- the stored settings of a cluster, and what each node and router says about its own.
 */
#ifndef TORC_ADMIN_CONFIGURE_CONFIG_PROCESSES_H
#define TORC_ADMIN_CONFIGURE_CONFIG_PROCESSES_H

#include "admin/client/status.h"
#include "ring/cluster/config.h"

enum { ADMIN_CONFIG_PROCESS_NAME_SIZE = 192 };

struct admin_config_process {
    enum cluster_program program;
    char name[ADMIN_CONFIG_PROCESS_NAME_SIZE]; /* A node's number, or a router's id and address. */
    /* NULL: the process is a node that takes no part. */
    const struct admin_config_report *report;
    uint32_t node;                     /* 0: it is a router. */
    uint64_t clients, disk_free_bytes; /* Routers have the first, and nodes the second. */
};

struct admin_config_processes {
    struct cluster_config stored;
    struct admin_config_process *list; /* The nodes that answer, then the routers that serve. */
    size_t count, capacity;
};

/* The result borrows the reports of the status. */
void admin_config_processes_find(const struct admin_status *status,
                                 struct admin_config_processes *ret_processes);
void admin_config_processes_free(struct admin_config_processes *processes);

/* Returns NULL if the process says nothing about the setting. With a report, it then has the default. */
const struct admin_setting_report *admin_config_row(const struct admin_config_process *process,
                                                    const char *name);
/* Whether the process has taken the stored settings, or later ones. */
bool admin_config_is_current(const struct admin_config_processes *processes,
                             const struct admin_config_process *process);

/* Returns the value of a setting in milliseconds or bytes, or the number as it is if it has no unit. A word is 0. */
uint64_t admin_config_number(const char *value);

/* "node" or "router", and "nodes" or "routers". */
const char *admin_config_one(enum cluster_program program);
const char *admin_config_all(enum cluster_program program);

#endif /* TORC_ADMIN_CONFIGURE_CONFIG_PROCESSES_H */
