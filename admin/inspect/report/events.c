#include "admin/inspect/report/events.h"

#include <string.h>

#include "admin/cli/json.h"
#include "lib/base/assert.h"
#include "lib/base/log_json.h"

/* Version 0.23 writes this for TORC_ASSERT_EVENT, and a log may be older than an upgrade. */
#define ASSERT_PREFIX_0_23 "assertion failed: "

enum { LINE_SIZE = 8192 }; /* Twice that of torc's longest line. */

static void conceal(json_t *event, const char *field)
{
    if (json_object_get(event, field) != NULL)
        ADMIN_JSON_SET(event, field, "(left out)");
}

static json_t *parse(const char *line)
{
    char converted[4 * LINE_SIZE];
    const char *json = strstr(line, "{\"ts\":"), *logfmt = strstr(line, "ts=");
    if (json != NULL && (logfmt == NULL || json < logfmt))
        return json_loads(json, 0, NULL);
    if (logfmt == NULL || (logfmt > line && logfmt[-1] != ' '))
        return NULL;
    size_t size = base_log_json(logfmt, strlen(logfmt), converted, sizeof(converted));
    json_t *event = json_loadb(converted, size, 0, NULL);
    /* jansson refuses integers from 2^63 on. */
    return event != NULL ? event : json_loadb(converted, size, JSON_DECODE_INT_AS_REAL, NULL);
}

static const char *assertion_find(const char *line)
{
    const char *assertion = strstr(line, TORC_ASSERT_EVENT);
    return assertion != NULL ? assertion : strstr(line, ASSERT_PREFIX_0_23);
}

json_t *admin_report_event(const char *line)
{
    json_t *event = parse(line);
    const char *name = admin_json_get_text(event, "event");
    if (name == NULL || json_object_get(event, "level") == NULL) {
        const char *assertion = event == NULL ? assertion_find(line) : NULL;
        json_decref(event);
        return assertion == NULL ? NULL : ADMIN_JSON("assertion", assertion);
    }
    if (strncmp(name, "audit_", strlen("audit_")) == 0) {
        conceal(event, "user");
        conceal(event, "object");
    }
    if (json_object_get(event, "program") != NULL)
        conceal(event, "why");
    return event;
}

/* Returns false at the end. A line that is too long comes back empty. */
static bool line_read(FILE *log, char line[LINE_SIZE])
{
    size_t size = 0;
    int byte;
    while ((byte = getc(log)) != EOF && byte != '\n') {
        if (size < LINE_SIZE)
            line[size++] = (char)byte;
    }
    line[size < LINE_SIZE ? size : 0] = '\0';
    return byte != EOF || size > 0;
}

json_t *admin_report_events(FILE *log)
{
    char line[LINE_SIZE];
    json_t *events = json_array();
    json_int_t line_count = 0;
    for (; line_read(log, line); line_count++) {
        json_t *event = admin_report_event(line);
        if (event != NULL)
            json_array_append_new(events, event);
        if (json_array_size(events) > ADMIN_REPORT_EVENTS_MAX)
            json_array_remove(events, 0);
    }
    return ADMIN_JSON("events", events, "lines_left_out",
                      line_count - (json_int_t)json_array_size(events));
}
