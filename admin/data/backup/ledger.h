/*
 * admin/data/backup/ledger -- counts what `restore --missing` or `--replace` has done with each key, and keeps the file of --log.
 *
 * A key's *number* is its position among the keys of the backup, from 1 on. The log has a line of JSON that names
 * the run, and then one for each key. A later run with the same log skips the keys that were restored or existed,
 * so it does not bring back a key again that the application has used up meanwhile.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_LEDGER_H
#define TORC_ADMIN_DATA_BACKUP_LEDGER_H

#include <jansson.h>
#include <stdio.h>

#include "lib/base/builder.h"

enum admin_fate {
    ADMIN_FATE_RESTORED, /* In a dry run: it would be. */
    ADMIN_FATE_EXISTS,   /* With --replace: and it is as in the backup. */
    ADMIN_FATE_EXPIRED,
    ADMIN_FATE_TOO_LARGE,
    ADMIN_FATE_BUSY, /* Its long transaction was aborted in every try. */
    ADMIN_FATES
};

/* As in the log and in --json. */
const char *admin_fate_name(enum admin_fate fate);

/* A set of numbers of keys, with a bit for each. */
void admin_numbers_add(struct base_builder *numbers, uint64_t number);
bool admin_numbers_have(const struct base_builder *numbers, uint64_t number);

enum { ADMIN_LEFT_MAX = 1000 };

struct admin_ledger {
    uint64_t counts[ADMIN_FATES]; /* These count only this run. */
    json_t *left;                 /* The first keys that are too large or busy, as in the log. */
    json_t *differences;          /* The first keys that --replace writes. */
    struct base_builder settled; /* The keys that have a fate, or need none after an earlier run. */
    bool is_dry;
    const char *path;
    FILE *log; /* NULL: there is none. */
};

void admin_ledger_init(struct admin_ledger *ledger, bool is_dry);
void admin_ledger_fini(struct admin_ledger *ledger);
/* Makes the log, or reads it if its first line equals `run`. The backup has `key_count` keys. */
bool admin_ledger_open(struct admin_ledger *ledger, const char *path, const json_t *run,
                       uint64_t key_count);
/* Settles a key, which has the form of lib/base/key.h. */
void admin_ledger_note(struct admin_ledger *ledger, uint64_t number, struct base_bytes key,
                       enum admin_fate fate);
void admin_ledger_note_difference(struct admin_ledger *ledger, struct base_bytes key,
                                  const char *text);
/* Hands the noted lines to the operating system, so that they outlast a kill of the process. */
bool admin_ledger_flush(struct admin_ledger *ledger);

#endif /* TORC_ADMIN_DATA_BACKUP_LEDGER_H */
