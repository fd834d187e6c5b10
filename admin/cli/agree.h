/*
 * admin/cli/agree -- asks the operator before a command changes a cluster.
 */
#ifndef TORC_ADMIN_CLI_AGREE_H
#define TORC_ADMIN_CLI_AGREE_H

#include <stdbool.h>

/* The --yes option, which all commands that ask have in common. */
#define ADMIN_YES_OPTION(agreed)                                                                   \
    {                                                                                              \
        "--yes", ADMIN_OPTION_FLAG, NULL, "do not ask", &(agreed), 0, 0                            \
    }

/* Asks the question ("Add them?"). Returns true if the operator types "yes" or "y", in any case. */
bool admin_ask(const char *question);

/*
 * Returns true if `agreed` (--yes) is set, or if the operator says yes to the question. Otherwise
 * prints that nothing was changed. If there is no terminal to ask at, also prints that --yes is
 * needed.
 */
bool admin_agree(bool agreed, const char *question);

#endif /* TORC_ADMIN_CLI_AGREE_H */
