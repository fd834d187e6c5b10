/*
 * admin/services/console/fields -- short ways to read the JSON that the console has made itself. A field that is
 * missing or null reads as "".
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_FIELDS_H
#define TORC_ADMIN_SERVICES_CONSOLE_FIELDS_H

#include <jansson.h>
#include <stdint.h>

#include "admin/cli/json.h"

enum { ADMIN_CONSOLE_KEPT_MS = 3600 * 1000 }; /* The timeline and the charts reach so far back. */

static inline const char *field_text(const json_t *object, const char *name)
{
    const char *text = admin_json_get_text(object, name);
    return text == NULL ? "" : text;
}

/* Returns the element of the array `list` of `object` whose field `name` is `id`, or NULL. */
static inline const json_t *field_find(const json_t *object, const char *list, const char *name,
                                       json_int_t id)
{
    const json_t *array = json_object_get(object, list);
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (admin_json_get_number(json_array_get(array, i), name) == id)
            return json_array_get(array, i);
    }
    return NULL;
}

static inline const json_t *field_node(const json_t *state, json_int_t id)
{
    return field_find(state, "nodes", "node", id);
}

/* Returns the element of such an array that has the same field `name` as `item`, or NULL. */
static inline const json_t *field_same(const json_t *object, const char *list, const char *name,
                                       const json_t *item)
{
    return field_find(object, list, name, admin_json_get_number(item, name));
}

/* Runs the next statement for each element of the array `list` of `object`. */
#define FIELD_EACH(item, object, list)                                                             \
    for (size_t item##_at = 0;                                                                     \
         ((item) = json_array_get(json_object_get((object), (list)), item##_at)) != NULL;          \
         item##_at++)

#endif /* TORC_ADMIN_SERVICES_CONSOLE_FIELDS_H */
