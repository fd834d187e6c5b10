/*
 * admin/inspect/report/events -- turns log lines into JSON, and leaves out what must not leave the site.
 *
 * Only two things in torc's logs can hold secrets or data. The audit lines of routers quote what clients have
 * sent, such as the names of keys and channels. And errors in settings quote the wrong line. A log may also have
 * lines of other programs, so all lines that are neither an event nor a failed assertion are dropped.
 */
#ifndef TORC_ADMIN_INSPECT_REPORT_EVENTS_H
#define TORC_ADMIN_INSPECT_REPORT_EVENTS_H

#include <jansson.h>
#include <stdio.h>

enum { ADMIN_REPORT_EVENTS_MAX = 5000 };

/* Returns the object for one line in logfmt or JSON, which may follow a prefix of the journal. NULL: the line is
 * dropped. */
json_t *admin_report_event(const char *line);

/* Reads a log to its end, and returns {events, lines_left_out} with the newest events. */
json_t *admin_report_events(FILE *log);

#endif /* TORC_ADMIN_INSPECT_REPORT_EVENTS_H */
