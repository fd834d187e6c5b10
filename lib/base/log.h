/*
 * lib/base/log -- writes one logfmt line per event. For drivers and tools only: cores return actions
 * and never log.
 *
 *   ts=2026-01-02T03:04:05.678Z level=info event=leads node=1 group=2
 *
 * The format string has the fields ("node=%u group=%u"). Pass a value that may have spaces, quotes
 * or bytes from outside through base_log_quote first. Servers can have the lines turned into JSON
 * (lib/base/log_json.h). Thread-safe: each line is one write(2).
 */
#ifndef TORC_LIB_BASE_LOG_H
#define TORC_LIB_BASE_LOG_H

#include <stddef.h>
#include <stdint.h>

enum base_log_level { BASE_LOG_DEBUG, BASE_LOG_INFO, BASE_LOG_WARN, BASE_LOG_ERROR };
enum base_log_format { BASE_LOG_LOGFMT, BASE_LOG_JSON };

/* Sets the lowest level that is logged and the file descriptor, which the caller keeps open. The
 * default is info to standard error. Call it before any thread starts. */
void base_log_open(enum base_log_level level, int fd);
/* The same for servers, which must never wait for the reader of their log: lines go to standard error
 * through a queue (lib/base/log_queue.h), and so does all that is printed to stderr. The event
 * `log_dropped` counts the lines that were lost. Each event above the level debug gets a rate limit
 * (lib/base/log_limit.h), except `audit_deletion`. Call it once, and do not fork afterwards. */
void base_log_open_queued(enum base_log_level level, enum base_log_format format);
/* Changes the level and the format of a running server. */
void base_log_change(enum base_log_level level, enum base_log_format format);
/* From now on, the events whose names begin with "audit_" are appended to this file instead, whatever their
 * level, and without a rate limit. A new file gets mode 0600. Call it once, before any thread logs. False: the
 * file cannot be opened, and errno says why. */
bool base_log_open_audit(const char *path);
/* Logs how many lines the rate limit has suppressed. Call it about once a second. */
void base_log_suppressed(void);
/* Counts all lines that the queue has lost so far. */
uint64_t base_log_dropped(void);
/* Waits for the queued lines, for a limited time. Call it before _exit and execv; exit calls it. */
void base_log_flush(void);

/* Logs a line. `event` needs a row in lib/base/events.def. `format` makes the other fields and may be
 * "". Lines longer than 4 KiB are cut. */
void base_log(enum base_log_level level, const char *event, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Writes `text` into buffer as a logfmt value: quoted if needed, control bytes as \xNN, and ending
 * in "..." if it was cut. Returns buffer. */
const char *base_log_quote(char *buffer, size_t buffer_size, const char *text, size_t text_size);

#endif /* TORC_LIB_BASE_LOG_H */
