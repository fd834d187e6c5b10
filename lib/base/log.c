#include "lib/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/log_journal.h"
#include "lib/base/log_json.h"
#include "lib/base/log_limit.h"
#include "lib/base/log_queue.h"
#include "lib/base/log_recent.h"

static const char *const level_names[] = {"debug", "info", "warn", "error"};
static const int level_priorities[] = {LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERR};
static _Atomic enum base_log_level log_level = BASE_LOG_INFO;
static _Atomic enum base_log_format log_format = BASE_LOG_LOGFMT;
static int log_fd = STDERR_FILENO;
static struct base_log_limit limit; /* Only with a queue. */
static pthread_mutex_t limit_lock = PTHREAD_MUTEX_INITIALIZER;
static struct base_log_queue *log_queue;   /* NULL: each thread writes its lines itself. */
static struct base_log_queue *audit_queue; /* NULL: there is no audit file. */

void base_log_open(enum base_log_level level, int fd)
{
    log_level = level;
    log_fd = fd;
}

void base_log_change(enum base_log_level level, enum base_log_format format)
{
    log_level = level;
    log_format = format;
}

/* Appends to the line after *used bytes. The last byte of the line is reserved for the newline. */
static void append(char *line, size_t *used, const char *format, va_list arguments)
{
    size_t room = BASE_LOG_LINE_SIZE_MAX - 1 - *used;
    int wanted = vsnprintf(line + *used, room, format, arguments);
    if (wanted > 0)
        *used += (size_t)wanted < room ? (size_t)wanted : room - 1;
}

__attribute__((format(printf, 3, 4))) static void append_format(char *line, size_t *used,
                                                                const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    append(line, used, format, arguments);
    va_end(arguments);
}

/* Writes the fields that every line has, and returns their size. */
static size_t begin_line(char *line, enum base_log_level level, const char *event)
{
    size_t used = 0;
    struct timespec now;
    struct tm utc;
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    char stamp[32];
    strftime(stamp, sizeof(stamp), "%Y-%m-%dT%H:%M:%S", &utc);
    append_format(line, &used, "ts=%s.%03ldZ level=%s event=%s", stamp, now.tv_nsec / 1000000,
                  level_names[level], event);
    return used;
}

/* Gives the line its format, its prefix and its newline. Returns its size. */
static size_t end_line(char line[BASE_LOG_LINE_SIZE_MAX], size_t used, const char *prefix)
{
    size_t prefix_size = strlen(prefix), room = BASE_LOG_LINE_SIZE_MAX - 1 - prefix_size;
    if (log_format == BASE_LOG_JSON) {
        char json[BASE_LOG_LINE_SIZE_MAX - 1];
        used = base_log_json(line, used, json, room);
        memcpy(line, json, used);
    }
    used = used < room ? used : room;
    memmove(line + prefix_size, line, used);
    for (size_t i = 0; i < prefix_size; i++)
        line[i] = prefix[i];
    line[prefix_size + used] = '\n';
    return prefix_size + used + 1;
}

/* An operator who asks for debug lines wants all of them. */
static bool limit_admits(enum base_log_level level, const char *event)
{
    if (log_queue == NULL || level == BASE_LOG_DEBUG)
        return true;
    pthread_mutex_lock(&limit_lock);
    bool admits = base_log_limit_admits(&limit, event, base_clock_ms(CLOCK_BOOTTIME));
    pthread_mutex_unlock(&limit_lock);
    return admits;
}

void base_log(enum base_log_level level, const char *event, const char *format, ...)
{
    bool is_audit = audit_queue != NULL && strncmp(event, "audit_", strlen("audit_")) == 0;
    struct base_log_queue *queue = is_audit ? audit_queue : log_queue;
    /* After a loss of data, this one line says who caused it. */
    bool is_kept = is_audit || strcmp(event, "audit_deletion") == 0;
    if (!is_kept && (level < log_level || !limit_admits(level, event)))
        return;
    char line[BASE_LOG_LINE_SIZE_MAX];
    size_t used = begin_line(line, level, event);
    if (format[0] != '\0') {
        append_format(line, &used, " ");
        va_list arguments;
        va_start(arguments, format);
        append(line, &used, format, arguments);
        va_end(arguments);
    }
    if (log_queue != NULL && level != BASE_LOG_DEBUG)
        base_log_recent_add(line, used);
    used = end_line(line, used,
                    is_audit ? "" : base_log_journal_prefix(log_fd, level_priorities[level]));
    if (queue != NULL) {
        base_log_queue_add(queue, line, used, level == BASE_LOG_ERROR /* urgent */);
        return;
    }
    ssize_t written = write(log_fd, line, used);
    (void)written; /* If the log cannot be written, nothing can report it. */
}

void base_log_flush(void)
{
    if (log_queue != NULL)
        base_log_queue_flush(log_queue);
    if (audit_queue != NULL)
        base_log_queue_flush(audit_queue);
}

static size_t dropped_line(char line[BASE_LOG_LINE_SIZE_MAX], uint64_t count, const char *prefix)
{
    size_t used = begin_line(line, BASE_LOG_WARN, "log_dropped");
    append_format(line, &used,
                  " lines=%llu why=\"the log's reader or disk did not take these lines\"",
                  (unsigned long long)count);
    return end_line(line, used, prefix);
}

static size_t report_dropped(char line[BASE_LOG_LINE_SIZE_MAX], uint64_t count)
{
    return dropped_line(line, count, base_log_journal_prefix(log_fd, LOG_WARNING));
}

static size_t report_dropped_audit(char line[BASE_LOG_LINE_SIZE_MAX], uint64_t count)
{
    return dropped_line(line, count, "");
}

/* These lines have no limit of their own, since each event gets at most one in 10 s. */
static void log_suppressed_until(uint64_t until_ms)
{
    while (log_queue != NULL) {
        char line[BASE_LOG_LINE_SIZE_MAX];
        const char *of_event = NULL;
        pthread_mutex_lock(&limit_lock);
        uint64_t count = base_log_limit_take(&limit, until_ms, &of_event);
        pthread_mutex_unlock(&limit_lock);
        if (count == 0)
            return;
        size_t used = begin_line(line, BASE_LOG_WARN, "log_suppressed");
        append_format(line, &used, " of_event=%s lines=%llu", of_event, (unsigned long long)count);
        used = end_line(line, used, base_log_journal_prefix(log_fd, LOG_WARNING));
        base_log_queue_add(log_queue, line, used, false /* urgent */);
    }
}

void base_log_suppressed(void)
{
    log_suppressed_until(base_clock_ms(CLOCK_BOOTTIME));
}

static void end_log(void)
{
    log_suppressed_until(UINT64_MAX);
    base_log_flush();
}

/* Failed assertions of torc and of its libraries print to stderr, and then abort. With the real
 * stderr and a stalled reader, such a process would hang instead of ending. */
static ssize_t write_last_words(void *cookie, const char *text, size_t size)
{
    (void)cookie;
    for (size_t at = 0; at < size; at += BASE_LOG_LINE_SIZE_MAX) {
        size_t part = size - at < BASE_LOG_LINE_SIZE_MAX ? size - at : BASE_LOG_LINE_SIZE_MAX;
        base_log_queue_add(log_queue, text + at, part, true /* urgent */);
    }
    base_log_flush();
    return (ssize_t)size;
}

void base_log_open_queued(enum base_log_level level, enum base_log_format format)
{
    base_log_open(level, STDERR_FILENO);
    log_format = format;
    log_queue = base_log_queue_new(log_fd, report_dropped);
    if (log_queue == NULL)
        return;
    atexit(end_log);
    FILE *queued = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_last_words});
    if (queued != NULL && setvbuf(queued, NULL, _IONBF, 0) == 0)
        stderr = queued;
}

bool base_log_open_audit(const char *path)
{
    /* Without O_NONBLOCK, a named pipe without a reader would hold up the start. */
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600);
    if (fd < 0)
        return false;
    if (fcntl(fd, F_SETFL, O_APPEND) == 0)
        audit_queue = base_log_queue_new(fd, report_dropped_audit);
    if (audit_queue != NULL)
        return true;
    close(fd);
    errno = EAGAIN;
    return false;
}

uint64_t base_log_dropped(void)
{
    return (log_queue == NULL ? 0 : base_log_queue_dropped(log_queue)) +
           (audit_queue == NULL ? 0 : base_log_queue_dropped(audit_queue));
}

static bool needs_no_quotes(unsigned char c)
{
    return c > ' ' && c < 0x7f && c != '"' && c != '=' && c != '\\';
}

const char *base_log_quote(char *buffer, size_t buffer_size, const char *text, size_t text_size)
{
    bool quote = text_size == 0;
    for (size_t i = 0; i < text_size && !quote; i++)
        quote = !needs_no_quotes((unsigned char)text[i]);
    size_t used = 0;
    if (buffer_size < 8) {
        if (buffer_size > 0)
            buffer[0] = '\0';
        return buffer;
    }
    if (quote)
        buffer[used++] = '"';
    for (size_t i = 0; i < text_size; i++) {
        /* Keep room for an escape, "...", the quote and the NUL. */
        if (used + 4 + 3 + 2 > buffer_size) {
            memcpy(buffer + used, "...", 3);
            used += 3;
            break;
        }
        unsigned char c = (unsigned char)text[i];
        if (c == '"' || c == '\\') {
            buffer[used++] = '\\';
            buffer[used++] = (char)c;
        } else if (c < ' ' || c >= 0x7f) {
            used += (size_t)snprintf(buffer + used, 5, "\\x%02x", (unsigned)c);
        } else {
            buffer[used++] = (char)c;
        }
    }
    if (quote)
        buffer[used++] = '"';
    buffer[used] = '\0';
    return buffer;
}
