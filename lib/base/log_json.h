/*
 * lib/base/log_json -- turns a log line from logfmt into one JSON object.
 *
 * A value of digits without quotes becomes a number, and every other value a string. A byte that is not
 * printable ASCII becomes the text \xNN, as in logfmt. So the result is valid JSON for any input.
 */
#ifndef TORC_LIB_BASE_LOG_JSON_H
#define TORC_LIB_BASE_LOG_JSON_H

#include <stddef.h>

enum { BASE_LOG_JSON_SIZE_MIN = 16 };

/* `line` has no newline, and the result has none. Returns the size of the result, at most `capacity`.
 * Without room, a string ends with "...", and later fields are left out. */
size_t base_log_json(const char *line, size_t size, char *ret_json, size_t capacity);

#endif /* TORC_LIB_BASE_LOG_JSON_H */
