#include "admin/cli/agree.h"

#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/report.h"

enum { AGREE_LINE_SIZE = 16 };

bool admin_ask(const char *question)
{
    char line[AGREE_LINE_SIZE];
    fprintf(stderr, "%s [yes/no] ", question);
    return fgets(line, sizeof(line), stdin) != NULL &&
           (strcasecmp(line, "yes\n") == 0 || strcasecmp(line, "y\n") == 0);
}

bool admin_agree(bool agreed, const char *question)
{
    if (agreed)
        return true;
    fflush(stdout);
    if (isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) {
        admin_fail("nothing was changed: there is no terminal to ask at; the same command with "
                   "--yes goes on");
        return false;
    }
    if (admin_ask(question))
        return true;
    admin_fail("nothing was changed");
    return false;
}
