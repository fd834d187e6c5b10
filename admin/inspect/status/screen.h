/*
 * admin/inspect/status/screen -- fits texts into the rows of a screen.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_SCREEN_H
#define TORC_ADMIN_INSPECT_STATUS_SCREEN_H

#include <stddef.h>
#include <stdio.h>

enum { ADMIN_SCREEN_ROWS = 40, ADMIN_SCREEN_COLUMNS = 100, ADMIN_SCREEN_COLUMNS_MIN = 60 };

struct admin_screen {
    FILE *out; /* NULL: rows are only counted. */
    size_t columns;
    /* Only a terminal gets line breaks inside a text. Scripts expect each problem on one line. */
    bool wraps;
    size_t rows; /* Used so far. A text that is not wrapped counts as if it were. */
};

struct admin_screen admin_screen_of(FILE *out);

/* Prints a text, and ends the line. It never breaks a command, so each can be pasted. */
void admin_screen_text(struct admin_screen *screen, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Does the same with a label and a text, unless the text is empty. */
void admin_screen_item(struct admin_screen *screen, const char *label, const char *text);
/* Prints one row of a table, without the spaces at its end. A row that is too long is cut, and ends in "...". */
void admin_screen_row(struct admin_screen *screen, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void admin_screen_gap(struct admin_screen *screen);

#endif /* TORC_ADMIN_INSPECT_STATUS_SCREEN_H */
