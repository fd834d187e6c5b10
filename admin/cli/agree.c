#include "admin/cli/agree.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"

enum { AGREE_LINE_SIZE = 16 };

static char cluster_where[PATH_MAX], cluster_id[2 * ADMIN_AGREE_ID_SIZE + 1];

void admin_agree_name_cluster(const char *where, const uint8_t id[ADMIN_AGREE_ID_SIZE])
{
    static const uint8_t unknown[ADMIN_AGREE_ID_SIZE];
    if (where != NULL)
        snprintf(cluster_where, sizeof(cluster_where), "%s", where);
    if (id == NULL || memcmp(id, unknown, sizeof(unknown)) == 0)
        return;
    for (size_t i = 0; i < ADMIN_AGREE_ID_SIZE; i++)
        snprintf(cluster_id + 2 * i, 3, "%02x", id[i]);
}

bool admin_is_dry_run;
static bool has_stopped;

bool admin_dry_run_stops(void)
{
    has_stopped = admin_is_dry_run;
    return has_stopped;
}

bool admin_dry_run_has_stopped(void)
{
    return has_stopped;
}

int admin_dry_run_end(int code)
{
    if (!has_stopped)
        return code;
    fputs("This was a dry run: nothing was changed.\n", stderr);
    return 0;
}

bool admin_has_terminal(void)
{
    return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

bool admin_ask(const char *question)
{
    char line[AGREE_LINE_SIZE];
    if (cluster_where[0] != '\0' && cluster_id[0] != '\0')
        fprintf(stderr, "Cluster: %s (id %s)\n", cluster_where, cluster_id);
    else if (cluster_where[0] != '\0' || cluster_id[0] != '\0')
        fprintf(stderr, "Cluster: %s%s\n", cluster_where, cluster_id);
    fprintf(stderr, "%s [yes/no] ", question);
    clearerr(stdin); /* The operator may have ended a password with Ctrl-D. */
    return fgets(line, sizeof(line), stdin) != NULL &&
           (strcasecmp(line, "yes\n") == 0 || strcasecmp(line, "y\n") == 0);
}

bool admin_agree(bool agreed, const char *question)
{
    if (admin_dry_run_stops())
        return false;
    if (agreed)
        return true;
    fflush(stdout);
    if (!admin_has_terminal()) {
        admin_fail("nothing was changed: there is no terminal to ask at; the same command with "
                   "--yes continues");
        return false;
    }
    if (admin_ask(question))
        return true;
    admin_fail("nothing was changed");
    return false;
}

bool admin_agree_to_harm(bool agreed, const char *question, const char *harm_format, ...)
{
    if (agreed && !admin_is_dry_run)
        return true;
    bool asks = admin_is_dry_run || admin_has_terminal();
    char *harm;
    va_list arguments;
    va_start(arguments, harm_format);
    int size = vasprintf(&harm, harm_format, arguments);
    va_end(arguments);
    TORC_ASSERT(size >= 0);
    fflush(stdout);
    admin_print(stderr, "%s%s\n", asks ? "" : "warning: ", harm);
    free(harm);
    return !asks || admin_agree(false /* agreed */, question);
}
