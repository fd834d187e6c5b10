/*
 * admin/setup/files -- writes keys and settings, and leaves alone those that the operator has edited.
 *
 * Before it writes a file, it makes an empty file among its notes, whose name has the hash of the content.
 * So a file without such a note is the operator's, at whatever moment an earlier run was killed.
 */
#ifndef TORC_ADMIN_SETUP_FILES_H
#define TORC_ADMIN_SETUP_FILES_H

#include "admin/setup/machine.h"

enum admin_setup_outcome {
    ADMIN_SETUP_SAME,
    ADMIN_SETUP_WRITTEN,
    ADMIN_SETUP_KEPT, /* The operator's file stays. */
};

struct admin_setup_file {
    char path[PATH_MAX];
    struct base_bytes content;
    const struct net_file_owner *owner; /* It is a secret of this user. NULL: all may read it. */
    bool is_settings;                   /* If it is kept, the lines that it lacks are printed. */
    enum admin_setup_outcome outcome;
};

struct admin_setup_writer {
    const char *notes; /* A directory. It must exist, except in a dry run. */
    bool dry_run;      /* Prints what it would do, and sets the outcomes. */
    bool force;        /* Replaces the operator's files too, and keeps each as FILE.old. */
};

/* Writes files that belong together, such as a key and its certificate: if one is the operator's, the
 * others stay too. Prints each change, and sets the outcomes. */
int admin_setup_files_write(const struct admin_setup_writer *writer, struct admin_setup_file *files,
                            size_t count);

/* Replaces the note of this name, durably. Does nothing in a dry run. */
int admin_setup_note(const struct admin_setup_writer *writer, const char *name,
                     struct base_bytes content);

#endif /* TORC_ADMIN_SETUP_FILES_H */
