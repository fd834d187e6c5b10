/*
 * admin/services/console/state -- describes a cluster at one instant as JSON. The timeline and the charts compare two
 * such states, and the page shows the newest. page/types.js lists the fields.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_STATE_H
#define TORC_ADMIN_SERVICES_CONSOLE_STATE_H

#include <jansson.h>

#include "admin/client/view.h"

/* The view must be open. `at_ms` is the Unix time at which its nodes were asked. Only one thread may call
 * this. The caller releases the result. */
json_t *admin_console_state(const struct admin_view *view, uint64_t at_ms);

/* Returns a text as a JSON string. If it is not UTF-8, bytes above 127 become \xNN. */
json_t *admin_console_text(const char *text);

/* Turns the problems into notes if all of them are only the work of the order that is under way. */
void admin_console_excuse_order(json_t *state);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_STATE_H */
