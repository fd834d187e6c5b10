/*
 * admin/services/frame/log -- the events that a service writes to standard error. Any thread may log.
 *
 *   ts=2026-01-02T03:04:05.678Z level=info event=history_begun text="point 1 begins the history"
 */
#ifndef TORC_ADMIN_SERVICES_FRAME_LOG_H
#define TORC_ADMIN_SERVICES_FRAME_LOG_H

#include "lib/base/log.h"

/* `event` needs a row in lib/base/events.def. The text may have any bytes, and is cut if it is too long for a line. */
void admin_service_log(enum base_log_level level, const char *event, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* For trouble that lasts: returns true at first, and then once in five minutes. *last_ms begins as 0. */
bool admin_service_warning_is_due(uint64_t *last_ms);

#endif /* TORC_ADMIN_SERVICES_FRAME_LOG_H */
