/*
 * admin/install/cluster/batch -- replaces files that belong together, such as a key and its certificate.
 *
 * Each file is first written and synced as a draft beside its place. The drafts get their names only when all
 * are there, and Ctrl-C waits until then. So a full disk or an interrupt leaves all old files or all new
 * ones. Only `kill -9` or a power failure can come between two renames, and the same command then finishes
 * the work. The caller has locked the directory, since the drafts have fixed names.
 */
#ifndef TORC_ADMIN_INSTALL_CLUSTER_BATCH_H
#define TORC_ADMIN_INSTALL_CLUSTER_BATCH_H

#include <limits.h>
#include <signal.h>

#include "admin/cli/text.h"
#include "lib/net/small_file.h"

enum {
    ADMIN_BATCH_FILES_MAX = 256,
    ADMIN_BATCH_SECRET = 0600,
    ADMIN_BATCH_PUBLIC = 0644,
};

struct admin_batch_file {
    const char *path;
    struct base_bytes content;
    mode_t mode;
    const struct net_file_owner *owner; /* NULL: the process. */
    /* The former file stays as PATH.old, or as PATH.old.2 and so on if that name is taken. */
    bool keeps_old;
};

struct admin_batch {
    struct admin_batch_entry {
        char *path;
        bool keeps_old;
    } entries[ADMIN_BATCH_FILES_MAX];
    size_t count;
    sigset_t signals;
};

/* Holds interrupts back until admin_batch_end. So ask the operator before. */
void admin_batch_begin(struct admin_batch *batch);
/* Writes the draft. Returns 0, or 1 after it has printed what is wrong. */
int admin_batch_add(struct admin_batch *batch, const struct admin_batch_file *file);
/* If `code` is 0, renames the drafts in the order in which they were added. Otherwise removes them. Returns
 * `code`, or 1 after it has printed what is wrong. */
int admin_batch_end(struct admin_batch *batch, int code);

/* Writes the name of a file's draft, and returns it. */
struct admin_text admin_batch_draft(const char *path);

/* Makes Ctrl-C, SIGTERM and a lost terminal wait until the mask is restored. Children inherit that. */
void admin_interrupts_hold(sigset_t *ret_before);
void admin_interrupts_restore(const sigset_t *before);

#endif /* TORC_ADMIN_INSTALL_CLUSTER_BATCH_H */
