/*
 * lib/base/log_queue -- writes lines to a file descriptor in a thread of its own, so that a reader that
 * stalls stops no other thread. O_NONBLOCK cannot do that: it has no effect on files, and it would
 * change the descriptor for all other processes that share it.
 *
 * A thread that adds a line waits until the line is written, so that a crash right afterwards loses
 * nothing. But all threads together wait at most BASE_LOG_QUEUE_WAIT_MS a second. The lines then
 * stay in the queue, and lines that do not fit are dropped and counted.
 *
 * Thread-safe. A queue lives until the process ends.
 */
#ifndef TORC_LIB_BASE_LOG_QUEUE_H
#define TORC_LIB_BASE_LOG_QUEUE_H

#include <stddef.h>
#include <stdint.h>

struct base_log_queue; /* Opaque. */

enum {
    BASE_LOG_LINE_SIZE_MAX = 4096, /* A pipe takes so much at once, unmixed with other writers. */
    BASE_LOG_QUEUE_SIZE = 256 << 10,
    BASE_LOG_QUEUE_RESERVE_SIZE = 32 << 10, /* Only urgent lines may use this part of the queue. */
    BASE_LOG_QUEUE_WAIT_MS = 20,
    BASE_LOG_QUEUE_FLUSH_MS = 2000,
};

/* Writes the line that reports `count` dropped lines, and returns its size. */
typedef size_t base_log_queue_report(char line[BASE_LOG_LINE_SIZE_MAX], uint64_t count);

/* The caller keeps `fd` open. Returns NULL if the system has no more threads. */
struct base_log_queue *base_log_queue_new(int fd, base_log_queue_report *report);
/* Copies a line of 1 to BASE_LOG_LINE_SIZE_MAX bytes, which becomes one write(2). */
void base_log_queue_add(struct base_log_queue *queue, const char *line, size_t size, bool urgent);
/* Waits until all lines are written, for at most BASE_LOG_QUEUE_FLUSH_MS. Returns at once if the
 * reader has taken nothing for so long. */
void base_log_queue_flush(struct base_log_queue *queue);
/* Counts all lines that were lost so far. */
uint64_t base_log_queue_dropped(struct base_log_queue *queue);

#endif /* TORC_LIB_BASE_LOG_QUEUE_H */
