/*
 * lib/base/log_journal -- tells systemd's journal the level of a line, so that `journalctl -p warning` finds it.
 */
#ifndef TORC_LIB_BASE_LOG_JOURNAL_H
#define TORC_LIB_BASE_LOG_JOURNAL_H

#include <syslog.h>

/* Returns what to write before a line: "<4>" for LOG_WARNING, which the journal removes. Returns "" if `fd` does
 * not lead to the journal. The text is static. */
const char *base_log_journal_prefix(int fd, int priority);

#endif /* TORC_LIB_BASE_LOG_JOURNAL_H */
