#include "lib/base/log_queue.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

enum { QUEUE_HEAD_SIZE = 2, QUEUE_WAIT_PERIOD_US = 1000 * 1000 };

/* Nothing in this file may assert: the message of a failed assertion goes through the queue. */
struct base_log_queue {
    int fd;
    base_log_queue_report *report;
    pthread_mutex_t lock; /* Protects all fields below. No thread holds it during a write. */
    pthread_cond_t has_lines, has_written;
    /* Positions in the endless stream of bytes of which `ring` has the newest. `done` passes a line
     * when its write has returned. */
    uint64_t added, done;
    uint64_t dropped;     /* Lines that were lost and not yet reported. */
    uint64_t reported;    /* Lines that were lost, and were reported. */
    uint64_t progress_us; /* When the last write returned, or the empty queue got a line. */
    uint64_t period_us;   /* When the present period began, */
    uint64_t waited_us;   /* and how long threads have waited in it. */
    uint8_t ring[BASE_LOG_QUEUE_SIZE]; /* Each line follows its size, in QUEUE_HEAD_SIZE bytes. */
};

static uint8_t *byte_at(struct base_log_queue *queue, uint64_t position)
{
    return &queue->ring[position % BASE_LOG_QUEUE_SIZE];
}

/* ---- The writing thread ---- */

/* Releases the lock meanwhile. False: the descriptor takes nothing, for example because its reader
 * has ended or its disk is full. */
static bool write_line(struct base_log_queue *queue, const char *line, size_t size)
{
    pthread_mutex_unlock(&queue->lock);
    while (size > 0) {
        ssize_t written = write(queue->fd, line, size);
        if (written > 0) {
            line += written;
            size -= (size_t)written;
        } else if (written < 0 && errno == EAGAIN) { /* Another process has set O_NONBLOCK. */
            poll(&(struct pollfd){.fd = queue->fd, .events = POLLOUT}, 1, -1 /* no timeout */);
        } else if (written == 0 || errno != EINTR) {
            break;
        }
    }
    pthread_mutex_lock(&queue->lock);
    queue->progress_us = base_clock_us(CLOCK_MONOTONIC);
    return size == 0;
}

static void write_report(struct base_log_queue *queue)
{
    char line[BASE_LOG_LINE_SIZE_MAX];
    uint64_t count = queue->dropped;
    if (!write_line(queue, line, queue->report(line, count)))
        return;
    queue->dropped -= count;
    queue->reported += count;
}

static void write_oldest(struct base_log_queue *queue)
{
    char line[BASE_LOG_LINE_SIZE_MAX];
    size_t size = *byte_at(queue, queue->done) | (size_t)*byte_at(queue, queue->done + 1) << 8;
    for (size_t i = 0; i < size; i++)
        line[i] = (char)*byte_at(queue, queue->done + QUEUE_HEAD_SIZE + i);
    uint64_t end = queue->done + QUEUE_HEAD_SIZE + size;
    /* A reader that is too slow for ever never empties the queue. So the report also comes each time
     * that the ring wraps. */
    bool wraps = end / BASE_LOG_QUEUE_SIZE != queue->done / BASE_LOG_QUEUE_SIZE;
    if (!write_line(queue, line, size))
        queue->dropped++;
    else if (queue->dropped > 0 && (end == queue->added || wraps))
        write_report(queue);
    queue->done = end;
    pthread_cond_broadcast(&queue->has_written);
}

static void *write_for_ever(void *context)
{
    struct base_log_queue *queue = context;
    pthread_mutex_lock(&queue->lock);
    for (;;) {
        while (queue->done == queue->added)
            pthread_cond_wait(&queue->has_lines, &queue->lock);
        write_oldest(queue);
    }
    return NULL;
}

struct base_log_queue *base_log_queue_new(int fd, base_log_queue_report *report)
{
    struct base_log_queue *queue = base_alloc_zero(base_allocator_system(), sizeof(*queue));
    queue->fd = fd;
    queue->report = report;
    pthread_mutex_init(&queue->lock, NULL);
    pthread_cond_init(&queue->has_lines, NULL);
    pthread_cond_init(&queue->has_written, NULL);
    /* The thread blocks all signals. So a write cannot end or stop the process by SIGPIPE, SIGXFSZ or
     * SIGTTOU. */
    pthread_t thread;
    if (!base_thread_start(&thread, write_for_ever, queue)) {
        base_free(base_allocator_system(), queue, sizeof(*queue));
        return NULL;
    }
    pthread_detach(thread);
    return queue;
}

/* ---- The other threads ---- */

/* Waits for the lines that are in the queue now, until wait_us after the time `from_us`. */
static void wait_for_lines(struct base_log_queue *queue, uint64_t from_us, uint64_t wait_us)
{
    uint64_t end = queue->added, until_us = from_us + wait_us;
    const struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
                                   .tv_nsec = (long)(until_us % 1000000 * 1000)};
    while (queue->done < end &&
           pthread_cond_clockwait(&queue->has_written, &queue->lock, CLOCK_MONOTONIC, &until) == 0)
        continue;
}

static void wait_within_budget(struct base_log_queue *queue, uint64_t began_us)
{
    const uint64_t budget_us = BASE_LOG_QUEUE_WAIT_MS * 1000;
    if (began_us - queue->period_us >= QUEUE_WAIT_PERIOD_US) {
        queue->period_us = began_us;
        queue->waited_us = 0;
    }
    bool stalled = began_us - queue->progress_us >= budget_us;
    if (stalled || queue->waited_us >= budget_us)
        return;
    wait_for_lines(queue, began_us, budget_us - queue->waited_us);
    queue->waited_us += base_clock_us(CLOCK_MONOTONIC) - began_us;
}

void base_log_queue_add(struct base_log_queue *queue, const char *line, size_t size, bool urgent)
{
    size_t capacity = BASE_LOG_QUEUE_SIZE - (urgent ? 0 : BASE_LOG_QUEUE_RESERVE_SIZE);
    pthread_mutex_lock(&queue->lock);
    if (queue->added - queue->done + QUEUE_HEAD_SIZE + size > capacity) {
        queue->dropped++;
    } else {
        uint64_t began_us = base_clock_us(CLOCK_MONOTONIC);
        if (queue->done == queue->added)
            queue->progress_us = began_us;
        *byte_at(queue, queue->added++) = (uint8_t)size;
        *byte_at(queue, queue->added++) = (uint8_t)(size >> 8);
        for (size_t i = 0; i < size; i++)
            *byte_at(queue, queue->added++) = (uint8_t)line[i];
        pthread_cond_signal(&queue->has_lines);
        wait_within_budget(queue, began_us);
    }
    pthread_mutex_unlock(&queue->lock);
}

void base_log_queue_flush(struct base_log_queue *queue)
{
    pthread_mutex_lock(&queue->lock);
    wait_for_lines(queue, queue->progress_us, BASE_LOG_QUEUE_FLUSH_MS * 1000);
    pthread_mutex_unlock(&queue->lock);
}

uint64_t base_log_queue_dropped(struct base_log_queue *queue)
{
    pthread_mutex_lock(&queue->lock);
    uint64_t count = queue->reported + queue->dropped;
    pthread_mutex_unlock(&queue->lock);
    return count;
}
