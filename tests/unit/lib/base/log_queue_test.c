#include "lib/base/log_queue.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"

TestSuite(log_queue, .timeout = 60);

enum { LINES = 20000 }; /* More than the queue and any kernel buffer hold together. */

static size_t report(char line[BASE_LOG_LINE_SIZE_MAX], uint64_t count)
{
    return (size_t)snprintf(line, BASE_LOG_LINE_SIZE_MAX, "dropped %llu\n",
                            (unsigned long long)count);
}

/* Adds lines while nobody reads, and then reads. Each line must arrive whole and in order, or be
 * counted. The urgent line at the end must arrive. */
static void stall_then_read(int reader, int writer)
{
    char line[256];
    struct base_log_queue *queue = base_log_queue_new(writer, report);
    for (int i = 0; i < LINES; i++)
        base_log_queue_add(queue, line, (size_t)snprintf(line, sizeof(line), "%099d\n", i), false);
    base_log_queue_add(queue, line, (size_t)snprintf(line, sizeof(line), "%099d\n", LINES), true);
    FILE *in = fdopen(reader, "r");
    long arrived = 0, dropped = 0, last = -1;
    while (arrived + dropped <= LINES) {
        cr_assert_not_null(fgets(line, sizeof(line), in));
        if (strncmp(line, "dropped ", 8) == 0) {
            dropped += strtol(line + 8, NULL, 10);
            continue;
        }
        cr_assert_eq(strlen(line), 100);
        cr_assert_gt(strtol(line, NULL, 10), last);
        last = strtol(line, NULL, 10);
        arrived++;
    }
    cr_assert_gt(dropped, 0);
    cr_assert_eq(arrived + dropped, LINES + 1);
    cr_assert_eq(last, LINES);
}

/* A pipe that nobody reads stops no caller. */
Test(log_queue, a_stalled_pipe_loses_counted_lines)
{
    int ends[2];
    cr_assert_eq(pipe(ends), 0);
    stall_then_read(ends[0], ends[1]);
}

/* The same holds if another process has made the descriptor non-blocking. */
Test(log_queue, a_stalled_socket_loses_counted_lines)
{
    int ends[2];
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    cr_assert_eq(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    stall_then_read(ends[0], ends[1]);
}

/* A terminal may take a part of a line, and the rest follows. */
Test(log_queue, a_stalled_terminal_loses_counted_lines)
{
    struct termios raw;
    int master = posix_openpt(O_RDWR | O_NOCTTY);
    cr_assert(master >= 0 && unlockpt(master) == 0);
    int terminal = open(ptsname(master), O_RDWR | O_NOCTTY);
    cr_assert_eq(tcgetattr(terminal, &raw), 0);
    cfmakeraw(&raw);
    cr_assert_eq(tcsetattr(terminal, TCSANOW, &raw), 0);
    stall_then_read(master, terminal);
}

/* Lines that a file refuses are counted, and reported when it has room again. */
Test(log_queue, lines_that_a_file_refuses_are_counted)
{
    char text[64] = "";
    struct rlimit before;
    int fd = fileno(tmpfile());
    struct base_log_queue *queue = base_log_queue_new(fd, report);
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, before.rlim_max}), 0);
    base_log_queue_add(queue, "one\n", 4, false);
    base_log_queue_add(queue, "two\n", 4, false);
    base_log_queue_flush(queue);
    setrlimit(RLIMIT_FSIZE, &before);
    base_log_queue_add(queue, "three\n", 6, false);
    base_log_queue_flush(queue);
    cr_assert_gt(pread(fd, text, sizeof(text) - 1, 0), 0);
    cr_assert_str_eq(text, "three\ndropped 2\n");
    cr_assert_eq(base_log_queue_dropped(queue), 2);
}

/* Starts a process that floods its log and then fails an assertion. */
static pid_t flood_and_abort(int fd)
{
    pid_t child = fork();
    if (child != 0)
        return child;
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    dup2(fd, STDERR_FILENO);
    base_log_open_queued(BASE_LOG_DEBUG, BASE_LOG_LOGFMT);
    for (int i = 0; i < LINES; i++)
        base_log(BASE_LOG_DEBUG, "flood", "line=%d", i);
    torc_assert_fail("last words", "here", 1);
}

/* A failed assertion ends the process although nobody reads its message. */
Test(log_queue, a_stalled_reader_does_not_keep_a_process_from_ending)
{
    int ends[2], status;
    cr_assert_eq(pipe(ends), 0);
    cr_assert_gt(waitpid(flood_and_abort(ends[1]), &status, 0), 0);
    cr_assert_eq(WTERMSIG(status), SIGABRT);
}

/* A reader that works gets the message, also behind a full queue. */
Test(log_queue, last_words_get_out)
{
    int ends[2];
    char line[256];
    bool found = false;
    cr_assert_eq(pipe(ends), 0);
    pid_t child = flood_and_abort(ends[1]);
    close(ends[1]);
    for (FILE *in = fdopen(ends[0], "r"); fgets(line, sizeof(line), in) != NULL;)
        found |= strcmp(line, "event=assertion_failed at=here:1 condition=\"last words\"\n") == 0;
    cr_assert(found);
    cr_assert_eq(waitpid(child, NULL, 0), child);
}

/* A server's flood of one event keeps the rate limit, and hides no other event. */
Test(log_queue, a_server_limits_each_event_and_writes_json)
{
    int ends[2];
    char line[256];
    unsigned floods = 0, others = 0, counts = 0;
    cr_assert_eq(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        dup2(ends[1], STDERR_FILENO);
        base_log_open_queued(BASE_LOG_INFO, BASE_LOG_JSON);
        for (int i = 0; i < 1000; i++)
            base_log(BASE_LOG_WARN, "flood", "line=%d", i);
        base_log(BASE_LOG_INFO, "other", "why=\"it is\"");
        exit(0);
    }
    close(ends[1]);
    for (FILE *in = fdopen(ends[0], "r"); fgets(line, sizeof(line), in) != NULL;) {
        floods += strstr(line, "\"level\":\"warn\",\"event\":\"flood\",\"line\":") != NULL;
        others += strstr(line, "\"event\":\"other\",\"why\":\"it is\"}\n") != NULL;
        counts +=
            strstr(line, "\"log_suppressed\",\"of_event\":\"flood\",\"lines\":990}\n") != NULL;
    }
    cr_assert(floods == 10 && others == 1 && counts == 1);
    cr_assert_eq(waitpid(child, NULL, 0), child);
}
