/*
 * admin/data/history/time/times -- times as operators type and read them. A time without a zone is one of
 * this machine's zone, which the variable TZ can change.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_TIME_TIMES_H
#define TORC_ADMIN_DATA_HISTORY_TIME_TIMES_H

#include "admin/cli/text.h"

/* A place in a history. */
struct admin_history_moment {
    enum { ADMIN_MOMENT_LATEST, ADMIN_MOMENT_TIME, ADMIN_MOMENT_POINT } kind;
    uint64_t time_ms, point;
    bool moves; /* The same text may later mean another place. */
};

#define ADMIN_HISTORY_TIME_FORMS                                                                   \
    "2026-01-12T14:02:59Z, '2026-01-12 14:02', 14:02:59, '10m ago', latest, or a point's number"

/* Also reads "@SECONDS" of Unix time. A time of day is one of today, or of yesterday if that is less than 12 hours
 * ago. Returns NULL, or says what is wrong, to follow the quoted text in a sentence. */
const char *admin_history_moment_read(const char *text, uint64_t now_ms,
                                      struct admin_history_moment *ret_moment);

/* Writes "2026-01-12T14:02:59.123Z", or with "+01:00" in another zone. */
struct admin_text admin_history_time_text(uint64_t unix_ms);
/* The same in UTC, for JSON. */
struct admin_text admin_history_utc_text(uint64_t unix_ms);
/* Returns the seconds by which this machine's zone is ahead of UTC at that time. */
long admin_history_zone_offset_s(uint64_t unix_ms);

#endif /* TORC_ADMIN_DATA_HISTORY_TIME_TIMES_H */
