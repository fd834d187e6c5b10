/*
 * admin/cli/agree -- asks the operator before a command changes a cluster. Each question names the cluster,
 * since the worst mistake is the right command for the wrong one.
 */
#ifndef TORC_ADMIN_CLI_AGREE_H
#define TORC_ADMIN_CLI_AGREE_H

#include <stdbool.h>
#include <stdint.h>

/* The --yes option, which all commands that ask have in common. */
#define ADMIN_YES_OPTION(agreed)                                                                   \
    {                                                                                              \
        "--yes", ADMIN_OPTION_FLAG, NULL, "do not ask", &(agreed), 0, 0                            \
    }

/*
 * A dry run is the real run up to its question, which then gets the answer no, also with --yes. So both runs have
 * the same plan and the same checks. Before a change without a question, the command calls admin_dry_run_stops.
 */
extern bool admin_is_dry_run;
#define ADMIN_DRY_RUN_OPTION                                                                       \
    {                                                                                              \
        "--dry-run", ADMIN_OPTION_FLAG, NULL, "show what would happen, and change nothing",        \
            &admin_is_dry_run, 0, 0                                                                \
    }

/* Returns true in a dry run. The command must then return as if the operator had said no. */
bool admin_dry_run_stops(void);
bool admin_dry_run_has_stopped(void);
/* Takes the command's exit status. Returns 0 instead, and says so, if a dry run got as far as the first change. */
int admin_dry_run_end(int code);

enum { ADMIN_AGREE_ID_SIZE = 16 };

/*
 * Stores the cluster that later questions name. `where` is how the operator knows it: a profile, a directory
 * or an address. A NULL argument, or an id of zeros, keeps the earlier value. admin/client calls this when it
 * finds a cluster, so only commands that ask no node need to.
 */
void admin_agree_name_cluster(const char *where, const uint8_t id[ADMIN_AGREE_ID_SIZE]);

/* Whether standard input and standard error are a terminal. */
bool admin_has_terminal(void);

/* Asks the question ("Add them?"). Returns true if the operator types "yes" or "y", in any case. */
bool admin_ask(const char *question);

/*
 * Returns true if `agreed` (--yes) is set, or if the operator says yes to the question. Otherwise
 * prints that nothing was changed. If there is no terminal to ask at, also prints that --yes is
 * needed.
 */
bool admin_agree(bool agreed, const char *question);

/*
 * For a step that locks somebody out or deletes something, in a command that scripts run without --yes.
 * Returns true at once if `agreed` is set. Otherwise prints the harm, which is whole sentences that say who
 * is affected. On a terminal it goes on as admin_agree does. Without one the harm is a warning, and it returns true.
 * A dry run always prints the harm, and stops.
 */
bool admin_agree_to_harm(bool agreed, const char *question, const char *harm_format, ...)
    __attribute__((format(printf, 3, 4)));

#endif /* TORC_ADMIN_CLI_AGREE_H */
