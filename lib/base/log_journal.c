#include "lib/base/log_journal.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

const char *base_log_journal_prefix(int fd, int priority)
{
    static const char *const prefixes[] = {"<0>", "<1>", "<2>", "<3>", "<4>", "<5>", "<6>", "<7>"};
    /* A process inherits the variable even if its output goes to a file, so the device and inode must match. */
    const char *journal = getenv("JOURNAL_STREAM");
    struct stat facts;
    char own[48];
    if (journal == NULL || fstat(fd, &facts) != 0)
        return "";
    (void)snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)facts.st_dev, (uintmax_t)facts.st_ino);
    return strcmp(own, journal) == 0 ? prefixes[LOG_PRI(priority)] : "";
}
