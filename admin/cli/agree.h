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
 */
bool admin_agree_to_harm(bool agreed, const char *question, const char *harm_format, ...)
    __attribute__((format(printf, 3, 4)));

#endif /* TORC_ADMIN_CLI_AGREE_H */
