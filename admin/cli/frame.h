/*
 * admin/cli/frame -- stands between the plan of a command and its first change (docs/understand/deployment.md#commands-that-can-do-harm).
 *
 * The table in admin/main/commands.c declares the traits of each command. From them the frame gives the command
 * --dry-run, --yes and --json, and a paragraph of its help. The command itself only plans, names each harm, and
 * passes the gate:
 *
 *     if (has_history)
 *         admin_harm(ADMIN_ENDS_PROTECTION, "The history in %s ends.", archive);
 *     if (!admin_agree("Stop the history?"))
 *         return 1;
 *
 *                       --dry-run   --yes       a terminal   a script
 *     after a harm      stops       continues   asks         refuses
 *     without a harm    stops       continues   continues    continues
 *
 * A dry run is thus the real run up to its gate, with the same plan, checks and warnings. Only the main thread
 * may call these functions.
 */
#ifndef TORC_ADMIN_CLI_FRAME_H
#define TORC_ADMIN_CLI_FRAME_H

#include <stdint.h>
#include <stdio.h>

enum admin_trait {
    /* The kinds of harm that a command may name. */
    ADMIN_DELETES_DATA = 1 << 0, /* Keys, writes, deletions, backups, points or files. */
    /* A history, a standby, a replica, a password, an alarm, or the way back to an older version. */
    ADMIN_ENDS_PROTECTION = 1 << 1,
    ADMIN_INTERRUPTS_CLIENTS = 1 << 2, /* They are locked out, must wait, or get errors. */
    ADMIN_IS_DOUBTFUL = 1 << 3,        /* An argument is valid, but probably a mistake. */
    ADMIN_MOVES_DATA = 1 << 4,         /* That takes disks and network from clients. */
    ADMIN_HARMS = (1 << 5) - 1,

    ADMIN_PLANS = 1 << 5, /* The frame gives the command --dry-run, --yes and --json. */
    /* The command prints no JSON. With --json, the frame sends its text to standard error, and prints a result. */
    ADMIN_PRINTS_ONLY_TEXT = 1 << 6,
};

/* The values of the three options. admin_options_read sets them. */
extern bool admin_is_dry_run, admin_has_yes, admin_is_json;

/* ---- For a program's main function, and admin/cli/options ---- */

/* Declares the traits of the command that is about to run. Until then, a command may plan, and name any harm. */
void admin_frame_begin(unsigned traits);
bool admin_frame_has(enum admin_trait trait);
/* Prints the paragraph of --help that tells of the traits, if there is anything to tell. */
void admin_frame_help_print(void);
/* Takes the command's exit status. Returns 0 instead if a dry run has got as far as its gate. */
int admin_frame_end(int code);

/* ---- For commands ---- */

/* The stream for text that is meant for people: standard output, or with --json standard error. */
FILE *admin_out(void);

/*
 * Prints a consequence of the plan as a warning, and in a dry run adds it to the field "harms" of --json. The
 * text is whole sentences that say what or who is affected. The command must have declared `kind`.
 */
void admin_harm(enum admin_trait kind, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Names the harm of a plan that moves replicas or vnodes. The `dev` commands do not declare it, and so skip it: a
 * trial on one machine has no clients to protect from load. */
void admin_harm_of_moves(void);

/* The gate. False: the command must change nothing, and return 1. It has printed the reason. */
bool admin_agree(const char *question);
/* Whether a gate has let a harm pass. */
bool admin_has_agreed(void);
/* The gate of a change that does no harm. True: this is a dry run, and the command must return 1. */
bool admin_dry_run_stops(void);
bool admin_dry_run_has_stopped(void);

/* Whether a gate would ask about a harm: standard input and error are a terminal, and neither --yes nor --dry-run is given. */
bool admin_can_ask(void);
/* Whether a gate would refuse any harm: this is a script without --yes or --dry-run. */
bool admin_refuses_harm(void);
/* For an offer that the command continues without. Returns true if the operator types "yes" or "y", in any case. */
bool admin_ask(const char *question);
bool admin_has_terminal(void);

enum { ADMIN_AGREE_ID_SIZE = 16 };

/*
 * Stores the cluster that later questions name, since the worst mistake is the right command for the wrong cluster.
 * `where` is how the operator knows it: a profile, a directory or an address. A NULL argument, or an id of zeros,
 * keeps the earlier value. admin/client calls this when it finds a cluster, so only commands that ask no node need to.
 */
void admin_agree_name_cluster(const char *where, const uint8_t id[ADMIN_AGREE_ID_SIZE]);

#endif /* TORC_ADMIN_CLI_FRAME_H */
