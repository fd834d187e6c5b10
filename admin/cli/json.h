/*
 * admin/cli/json -- writes the output of --json: one value on standard output, even if a command fails.
 * Text for people goes to standard error.
 */
#ifndef TORC_ADMIN_CLI_JSON_H
#define TORC_ADMIN_CLI_JSON_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/cli/text.h"
#include "lib/base/bytes.h"

/* Prints the value, then releases it. `flags`: JSON_COMPACT or JSON_INDENT(2). */
void admin_json_write(json_t *json, size_t flags, FILE *out);
/* Does the same on standard output, in one line. */
void admin_json_print(json_t *json);

/*
 * Returns an object with these names and values, in this order:
 *
 *     ADMIN_JSON("node", node->id, "host", node->host, "lost", node->lost, "replicas", replicas)
 *
 * The type of a value decides its form. A text that is NULL becomes null. The object takes the reference of a
 * json_t, and leaves the field out if that is NULL. An int does not compile, since C gives that type to `true` and
 * to `a < b` too: write json_boolean or json_integer around it.
 */
#define ADMIN_JSON(...) ADMIN_JSON_SET(json_object(), __VA_ARGS__)
/* Sets such fields in an object, and returns it. */
#define ADMIN_JSON_SET(object, ...)                                                                \
    admin_json_set(object, (struct admin_json_field[]){                                            \
                               ADMIN_JSON_RESCAN(ADMIN_JSON_FIELDS(__VA_ARGS__)){NULL, NULL}})
/* Appends such an object to an array. */
#define ADMIN_JSON_APPEND(array, ...) json_array_append_new(array, ADMIN_JSON(__VA_ARGS__))

struct admin_json_field {
    const char *name; /* NULL ends a list. */
    json_t *value;
};
json_t *admin_json_set(json_t *object, const struct admin_json_field *fields);

/* A macro cannot call itself. So ADMIN_JSON_FIELDS leaves the rest of the list to the next scan, and
 * ADMIN_JSON_RESCAN provides 40 scans, one for each field. */
/* clang-format off */
#define ADMIN_JSON_FIELDS(name, value, ...)                                                        \
    {name, ADMIN_JSON_VALUE(value)}, __VA_OPT__(ADMIN_JSON_REST ADMIN_JSON_CALL (__VA_ARGS__))
#define ADMIN_JSON_CALL         ()
#define ADMIN_JSON_REST()       ADMIN_JSON_FIELDS
#define ADMIN_JSON_RESCAN(...)  ADMIN_JSON_13(ADMIN_JSON_13(ADMIN_JSON_13(__VA_ARGS__)))
#define ADMIN_JSON_13(...)      ADMIN_JSON_4(ADMIN_JSON_4(ADMIN_JSON_4(__VA_ARGS__)))
#define ADMIN_JSON_4(...)       ADMIN_JSON_1(ADMIN_JSON_1(ADMIN_JSON_1(__VA_ARGS__)))
#define ADMIN_JSON_1(...)       __VA_ARGS__
#define ADMIN_JSON_VALUE(value)                                                                    \
    _Generic((value), json_t *: admin_json_same, bool: admin_json_truth, double: json_real,        \
             char *: admin_json_text, const char *: admin_json_text,                               \
             long: json_integer, long long: json_integer,                                          \
             uint8_t: admin_json_count, uint16_t: admin_json_count,                                \
             uint32_t: admin_json_count, uint64_t: admin_json_count)(value)
/* clang-format on */
json_t *admin_json_same(json_t *json);
json_t *admin_json_truth(bool truth);
json_t *admin_json_count(uint64_t count);
/* Returns null for NULL. JSON allows only UTF-8, so in any other text a '?' stands for each byte outside ASCII. */
json_t *admin_json_text(const char *text);

/* Return null for a number that is not known, and for a text that is empty or not UTF-8. */
json_t *admin_json_number(bool is_known, uint64_t number);
json_t *admin_json_label(const char *label);
/* Returns a further reference to the value, or null for NULL. */
json_t *admin_json_shared(json_t *json);
/* Returns an array of these ids. */
json_t *admin_json_ids(const uint32_t *ids, size_t count);

/* Return a field of an object, or 0, NULL and false if it has no such field of that type. */
json_int_t admin_json_get_number(const json_t *object, const char *name);
const char *admin_json_get_text(const json_t *object, const char *name);
bool admin_json_get_truth(const json_t *object, const char *name);

/* Returns the text of admin_escaped. */
json_t *admin_json_escaped(struct base_bytes bytes);

/* Returns the last error message, for a field "error", or null if `code` is 0. */
json_t *admin_json_error(int code);

/* Adds the fields of the object to the plan of a dry run, and releases the object. */
void admin_json_plan(json_t *fields);

/* These three are for the frame. The next object that is printed gets the field "harms". */
void admin_json_harm(const char *kind, const char *text);
/* From now on standard output takes only JSON, and all text that is written to it goes to standard error. */
void admin_json_divert_text(void);
/* Unless the command has printed a value, prints {"done": true}, or {"dry_run": true} with the plan if there is one. */
void admin_json_conclude(bool is_dry_run);

/*
 * Call this last in the program. If --json is on the command line and the command failed without
 * printing a value, prints {"error": TEXT, "exit_status": CODE}. Returns the code.
 */
int admin_json_end(int argc, char **argv, int code);

#endif /* TORC_ADMIN_CLI_JSON_H */
