/*
 * admin/install/setup/machine -- where a machine has its files, which processes it runs, and their settings.
 *
 * Like all functions of admin/install/setup that return an int, these return 0, or the exit status after they have
 * printed what is wrong.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_MACHINE_H
#define TORC_ADMIN_INSTALL_SETUP_MACHINE_H

#include <limits.h>

#include "admin/install/init/binaries.h"
#include "admin/install/setup/lines.h"
#include "admin/install/setup/wishes.h"
#include "lib/base/builder.h"
#include "lib/net/small_file.h"

enum admin_setup_kind { ADMIN_SETUP_NODE, ADMIN_SETUP_ROUTER, ADMIN_SETUP_KINDS };

struct admin_setup_user {
    struct net_file_owner owner;
    char logs[PATH_MAX]; /* The directory of its log files, without systemd. */
};

struct admin_setup_machine {
    bool own_dir; /* All files are in the directory of --dir, and belong to the caller. */
    bool systemd; /* Units run the processes. */
    char etc[PATH_MAX], data[PATH_MAX], run[PATH_MAX]; /* Keys and settings; data; pid files. */
    char notes[PATH_MAX]; /* The directory in which torc-setup remembers what it did. */
    struct admin_setup_user users[ADMIN_SETUP_KINDS];
    struct admin_binaries binaries;
};

struct admin_setup_process {
    enum admin_setup_kind kind;
    unsigned number; /* From 1 on, on this machine. It is not the node's number in the cluster. */
    char name[16];   /* "node-1" */
    char unit[32];   /* "torc-node@1" */
    char settings[PATH_MAX], log[PATH_MAX], pid_file[PATH_MAX];
    char dir[PATH_MAX]; /* Only for a node. */
};

/* `dir` is the absolute path of --dir. NULL: the places and users of the packages. It changes nothing. */
int admin_setup_machine_find(const char *dir, struct admin_setup_machine *ret_machine);

void admin_setup_process_of(const struct admin_setup_machine *machine,
                            const struct admin_setup_wishes *wishes, enum admin_setup_kind kind,
                            unsigned number, struct admin_setup_process *ret_process);

/* Refuses a --dir that another user has set up. Under sudo, files would become root's. */
int admin_setup_machine_check_user(const struct admin_setup_machine *machine);

/* Returns the path of torc-shard or torc-router. */
const char *admin_setup_program(const struct admin_setup_machine *machine,
                                const struct admin_setup_process *process);
/* Reads one value from the process's settings file, as admin_setup_lines_value does. */
struct admin_text admin_setup_setting(const struct admin_setup_process *process, const char *name);

/* For these three, the wishes must be complete. */
unsigned admin_setup_port(const struct admin_setup_wishes *wishes,
                          const struct admin_setup_process *process);
/* 0: the process has no cluster port. */
unsigned admin_setup_cluster_port(const struct admin_setup_wishes *wishes,
                                  const struct admin_setup_process *process);
uint64_t admin_setup_memory(const struct admin_setup_wishes *wishes, enum admin_setup_kind kind);
/* Appends the content of the process's settings file. */
void admin_setup_settings(const struct admin_setup_machine *machine,
                          const struct admin_setup_wishes *wishes,
                          const struct admin_setup_process *process, struct base_builder *out);

/* Makes a directory and its parents. If `owner` is not NULL, it gets the directory for itself alone. */
int admin_setup_make_dir(const char *path, const struct net_file_owner *owner);

#endif /* TORC_ADMIN_INSTALL_SETUP_MACHINE_H */
