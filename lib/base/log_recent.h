/*
 * lib/base/log_recent -- keeps a server's newest log lines in memory, so that `torc-admin report` gets them
 * wherever the log itself goes. Thread-safe.
 */
#ifndef TORC_LIB_BASE_LOG_RECENT_H
#define TORC_LIB_BASE_LOG_RECENT_H

#include <stddef.h>

#include "lib/base/builder.h"

enum { BASE_LOG_RECENT_SIZE = 128 << 10 }; /* About 700 lines. */

/* Copies a line that has no newline and is shorter than BASE_LOG_RECENT_SIZE. The oldest lines make room. */
void base_log_recent_add(const char *line, size_t size);
/* Appends the whole lines that are kept, oldest first, each with a newline. */
void base_log_recent_read(struct base_builder *out);

#endif /* TORC_LIB_BASE_LOG_RECENT_H */
