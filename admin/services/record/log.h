/*
 * admin/services/record/log -- the lines that `history record` writes to standard error. Any thread may write one.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_LOG_H
#define TORC_ADMIN_SERVICES_RECORD_LOG_H

#include <stdbool.h>
#include <stdint.h>

/* Writes "TIME info EVENT: TEXT", or the same with "warning". */
void recorder_log(const char *event, bool is_warning, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* For trouble that lasts: returns true at first, and then once in five minutes. *last_ms begins as 0. */
bool recorder_log_is_due(uint64_t *last_ms);

#endif /* TORC_ADMIN_SERVICES_RECORD_LOG_H */
