#include "lib/base/log_recent.h"

#include <pthread.h>
#include <stdint.h>

#include "lib/base/assert.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char ring[BASE_LOG_RECENT_SIZE];
/* Positions in the text of all lines ever added. `begin` is that of the oldest whole line. */
static uint64_t begin, end;

void base_log_recent_add(const char *line, size_t size)
{
    TORC_ASSERT(size < sizeof(ring));
    pthread_mutex_lock(&lock);
    while (end - begin + size + 1 > sizeof(ring)) {
        while (ring[begin++ % sizeof(ring)] != '\n')
            continue;
    }
    for (size_t i = 0; i < size; i++)
        ring[end++ % sizeof(ring)] = line[i];
    ring[end++ % sizeof(ring)] = '\n';
    pthread_mutex_unlock(&lock);
}

void base_log_recent_read(struct base_builder *out)
{
    pthread_mutex_lock(&lock);
    size_t at = begin % sizeof(ring), size = end - begin;
    size_t first = size < sizeof(ring) - at ? size : sizeof(ring) - at;
    base_builder_append(out, base_bytes_of(ring + at, first));
    base_builder_append(out, base_bytes_of(ring, size - first));
    pthread_mutex_unlock(&lock);
}
