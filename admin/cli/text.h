/*
 * admin/cli/text -- texts as values, so that no caller declares a buffer or passes its size.
 *
 *     printf("%s in %s\n", admin_bytes(bytes).text, admin_duration(ms).text);
 *
 *     struct admin_text line = admin_text("node %u", id);
 *     admin_text_add(&line, " is %s", state);
 *
 * The `.text` of a call lives only until the end of its statement. To keep a text, keep the struct and never a
 * pointer into it. What does not fit is cut off. A function that has nothing to say returns the empty text.
 */
#ifndef TORC_ADMIN_CLI_TEXT_H
#define TORC_ADMIN_CLI_TEXT_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "lib/base/builder.h"

enum { ADMIN_TEXT_SIZE = 4096 }; /* Holds any path, too. */

struct admin_text {
    char text[ADMIN_TEXT_SIZE];
};

struct admin_text admin_text(const char *format, ...) __attribute__((format(printf, 1, 2)));
void admin_text_add(struct admin_text *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Fields of structs, and buffers that other modules fill, have sizes of their own. These write and continue such texts. */
void admin_store(char *field, size_t field_size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void admin_append(char *field, size_t field_size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for an array. A pointer does not compile. */
#define ADMIN_STORE(array, ...)  admin_store(array, ADMIN_ARRAY_SIZE(array), __VA_ARGS__)
#define ADMIN_APPEND(array, ...) admin_append(array, ADMIN_ARRAY_SIZE(array), __VA_ARGS__)
#define ADMIN_ARRAY_SIZE(array)  _Generic(&(array), char(*)[] : sizeof(array))
/* Takes the reason from a function that fails into a buffer, as those of lib/ do. Like errno, it must be used at once:
 * `if (net_key_file_read(path, admin_why, &pair) != TORC_OK) return admin_fail("%s", admin_why);` */
extern thread_local char admin_why[ADMIN_TEXT_SIZE];
/* Returns the bytes with '?' for all but printable ASCII. Those of another program are fit for neither a terminal nor JSON. */
struct admin_text admin_printable(struct base_bytes bytes);
#define ADMIN_PRINTABLE(string) admin_printable(base_bytes_text(string)).text
/* The same in place. Returns `text`, which may be a constant if the size is 0. */
static inline char *admin_make_printable(char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        text[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    return text;
}

/* In a function whose last parameters are `format, ...`: writes these into a buffer. The second form takes an array. */
#define ADMIN_FORMAT_SIZED(buffer, size, format)                                                   \
    do {                                                                                           \
        va_list arguments;                                                                         \
        va_start(arguments, format);                                                               \
        (void)vsnprintf(buffer, size, format, arguments);                                          \
        va_end(arguments);                                                                         \
    } while (0)
#define ADMIN_FORMAT(array, format) ADMIN_FORMAT_SIZED(array, ADMIN_ARRAY_SIZE(array), format)

/* Returns "DIR/NAME", or the empty text if that is too long: a path that was cut off might name another file. */
struct admin_text admin_path(const char *dir, const char *name);

/* A text with a line for each node may outgrow the struct, so a builder takes it. Returns that as a string, until it changes. */
const char *admin_long_text(struct base_builder *lines);

/* Returns the bytes up to the first zero. */
struct admin_text admin_text_of(struct base_bytes bytes);
enum { ADMIN_ESCAPED_SIZE_MAX = 128 };
/* Shows so many bytes at most. Keys may have any bytes, which neither JSON nor a terminal takes, so the text has \xNN
 * for backslashes, double quotes and all bytes outside printable ASCII. */
struct admin_text admin_escaped(struct base_bytes bytes);

/* Returns a size or a time as an option takes it: "64MiB", "30s". */
struct admin_text admin_size_word(uint64_t bytes);
struct admin_text admin_duration_word(uint64_t ms);
/* Returns 1234567 as "1,234,567". */
struct admin_text admin_count(uint64_t count);
/* Returns "1 key", or "1,234 keys" for the `noun` "key". */
struct admin_text admin_counted(uint64_t count, const char *noun);
/* Returns the text with a capital first letter, for the beginning of a sentence. */
struct admin_text admin_capitalised(const char *text);
/* Returns the text before an item of a list such as "nodes 1, 2 and 3". */
const char *admin_list_gap(size_t index, size_t count);
/* Returns 1572864 as "1.5 MiB". */
struct admin_text admin_bytes(uint64_t bytes);
/* Returns 95000 as "1 min 35 s", and 1500 as "1.5 s". */
struct admin_text admin_duration(uint64_t ms);
/* Returns a Unix time as "2026-01-02T03:04:05Z", or `unknown` if the time is 0, or no date. */
struct admin_text admin_date(uint64_t unix_ms, const char *unknown);

#endif /* TORC_ADMIN_CLI_TEXT_H */
