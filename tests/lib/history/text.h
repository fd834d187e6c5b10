/*
 * tests/lib/history/text -- reads and writes histories as text, and reports verdicts to people. Pure:
 * works on text in memory.
 *
 * One line is one operation. The lines may be in any order. Empty lines and lines that begin with
 * '#' are ignored. Fields have the form name=value and are separated by spaces. A value that
 * contains a space, a quote, a backslash or an unprintable byte stands in double quotes, with the
 * escapes \" \\ and \xHH.
 *
 *   key=K process=N invoke=T op=get|put|delete|add|append|setrange
 *   value=V           for put, append, setrange: the value to write
 *   if=absent|present|version|value   condition of a put, with expect=V or expect_version=N
 *   delta=N           for add
 *   offset=N          for setrange
 *   outcome=ok|refused|failed return=T, or outcome=unknown
 *   found=V           for get with outcome=ok: the value read; without it the key was absent
 *   number=N          with outcome=ok: for delete 1 if the key existed, otherwise 0; for add
 *                     the sum; for append and setrange the new size
 *   version=N         if the answer contained a version
 *
 *   key=cart process=3 invoke=120 op=put value="two words" outcome=ok return=188
 */
#ifndef TORC_TESTS_LIB_HISTORY_TEXT_H
#define TORC_TESTS_LIB_HISTORY_TEXT_H

#include "lib/base/status.h"
#include "tests/lib/history/check.h"

/* One history per key, in the order in which the keys first appeared. */
struct history_set {
    const struct base_allocator *allocator;
    struct history_values keys; /* The number of a key is 1 plus the index of its history. */
    struct history *histories;
    size_t count, capacity;
};

void history_set_init(struct history_set *set, const struct base_allocator *allocator);
void history_set_fini(struct history_set *set);
/* Returns the history of a key. Creates it if the key is new. Valid until the next key is
 * created. */
struct history *history_set_of(struct history_set *set, struct base_bytes key);
/* Returns the key of histories[place]. Valid until history_set_fini. */
struct base_bytes history_set_key(const struct history_set *set, size_t place);

/* Adds the operations in `text`. TORC_MALFORMED: *ret_line is the number of the first bad line. The
 * lines before it are added. */
enum torc_status history_text_read(struct history_set *set, struct base_bytes text,
                                   size_t *ret_line) TORC_MUST_CHECK;

/* A growing text. Always ends with a NUL, which `size` does not count. */
struct history_text {
    const struct base_allocator *allocator;
    char *data; /* NULL until something is written. */
    size_t size, capacity;
};

void history_text_fini(struct history_text *text);
/* Appends an operation as a line in the format of history_text_read. */
void history_text_write(struct history_text *text, struct base_bytes key,
                        const struct history *history, const struct history_op *op);
/* Appends the verdict. For a linearizable history this is one line. Otherwise it adds the end of
 * the longest linearizable prefix, the state after it, and the operations that could have come
 * next. */
void history_text_report(struct history_text *text, struct base_bytes key,
                         const struct history *history, const struct history_verdict *verdict);

#endif /* TORC_TESTS_LIB_HISTORY_TEXT_H */
