/*
 * admin/install/setup/planner -- computes how many nodes and routers suit a machine. It does no I/O.
 * docs/understand/deployment.md#sizing-a-machine has the reasons for its numbers.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_PLANNER_H
#define TORC_ADMIN_INSTALL_SETUP_PLANNER_H

#include "admin/install/setup/wishes.h"

struct admin_setup_disk {
    uint64_t device; /* Directories on one device share its bytes. */
    uint64_t size, free_size;
};

struct admin_setup_resources {
    uint64_t cpus;
    uint64_t memory;         /* For all processes together. */
    uint64_t hosts;          /* The cluster's machines with nodes. At least 1. */
    uint64_t nodes, routers; /* A number that is fixed already, or ADMIN_SETUP_UNSET. */
    struct admin_setup_disk disks[ADMIN_TEXTS_MAX]; /* One for each directory that takes nodes. */
    size_t disk_count;                              /* At least 1. */
};

struct admin_setup_counts {
    uint64_t nodes, routers;
    /* Why the machine gets fewer processes than its CPUs could run, in words that follow "because". Or NULL. */
    const char *reason;
};

/* A number that was not fixed is at least 1. */
struct admin_setup_counts admin_setup_planner_count(const struct admin_setup_resources *resources);

#endif /* TORC_ADMIN_INSTALL_SETUP_PLANNER_H */
