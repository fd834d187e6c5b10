#include "lib/base/log_journal.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "lib/base/log_queue.h"

static int journal[2];

static void log_to_journal(void)
{
    struct stat facts;
    char stream[48];
    cr_assert_eq(pipe(journal), 0);
    cr_assert_eq(fstat(journal[1], &facts), 0);
    (void)snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)facts.st_dev,
                   (uintmax_t)facts.st_ino);
    cr_assert_eq(setenv("JOURNAL_STREAM", stream, 1 /* overwrite */), 0);
    base_log_open(BASE_LOG_DEBUG, journal[1]);
}

TestSuite(log_journal, .init = log_to_journal);

static void expect_line(int fd, const char *begin, const char *end)
{
    char line[2 * BASE_LOG_LINE_SIZE_MAX] = "";
    ssize_t size = read(fd, line, sizeof(line) - 1);
    cr_assert(size > (ssize_t)strlen(end) && size <= BASE_LOG_LINE_SIZE_MAX);
    cr_assert_eq(strncmp(line, begin, strlen(begin)), 0, "%s", line);
    cr_assert_str_eq(line + size - strlen(end), end);
}

Test(log_journal, each_level_has_its_priority)
{
    static const char *const begins[] = {"<7>ts=", "<6>ts=", "<4>ts=", "<3>ts="};
    for (enum base_log_level level = BASE_LOG_DEBUG; level <= BASE_LOG_ERROR; level++) {
        base_log(level, "started", "node=1");
        expect_line(journal[0], begins[level], " event=started node=1\n");
    }
}

/* The priority counts towards the limit of a line, and JSON that is cut stays valid. */
Test(log_journal, a_long_line_leaves_room_for_the_priority)
{
    base_log(BASE_LOG_WARN, "started", "why=x%05000d", 0);
    expect_line(journal[0], "<4>ts=", "000\n");
    base_log_change(BASE_LOG_INFO, BASE_LOG_JSON);
    base_log(BASE_LOG_WARN, "started", "why=x%05000d", 0);
    expect_line(journal[0], "<4>{\"ts\"", "0...\"}\n");
}

/* Neither the audit file nor a redirected log gets priorities. */
Test(log_journal, other_files_get_plain_lines)
{
    int other[2];
    char path[32];
    cr_assert_eq(pipe(other), 0);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", other[1]);
    cr_assert(base_log_open_audit(path));
    base_log(BASE_LOG_WARN, "audit_deletion", "");
    expect_line(other[0], "ts=", "audit_deletion\n");
    base_log_open(BASE_LOG_INFO, other[1]);
    base_log(BASE_LOG_WARN, "started", "");
    expect_line(other[0], "ts=", "started\n");
}
