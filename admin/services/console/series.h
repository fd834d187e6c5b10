/*
 * admin/services/console/series -- the points of the charts: rates and latencies between two states
 * (admin/services/console/state.h). They are a JSON object with an array for each column, as uPlot takes them.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_SERIES_H
#define TORC_ADMIN_SERVICES_CONSOLE_SERIES_H

#include <jansson.h>
#include <stdint.h>

enum { ADMIN_SERIES_POINTS_MAX = 3600 };

/* The caller releases the result. */
json_t *admin_series_new(void);
/* Adds a point, and drops those that are older than an hour. `state` is NULL if no node has answered, and
 * `before` is NULL for the first state. A value that the two do not tell is null. */
void admin_series_add(json_t *series, uint64_t at_ms, const json_t *before, const json_t *state);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_SERIES_H */
