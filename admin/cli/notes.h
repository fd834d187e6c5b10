/*
 * admin/cli/notes -- words the rows of notes.def, with the commands of this run.
 */
#ifndef TORC_ADMIN_CLI_NOTES_H
#define TORC_ADMIN_CLI_NOTES_H

#include "admin/cli/protocols.h"
#include "admin/cli/text.h"

enum admin_note {
#define NOTE(name, ...) ADMIN_NOTE_##name,
#include "admin/cli/notes.def"
    ADMIN_NOTE_DISTRUST, /* Stands for the row that admin_trust_flaw chooses. */
    ADMIN_NOTE_LIMIT /* Plus an enum monitor_limit: the notes on pacing share a line for each limit. */
};

/* The texts as arrays. Functions take them only so that the compiler checks the arguments. */
#define NOTE(name, text) static const char admin_note_##name[] = text;
#define COMMAND(words)   words
#include "admin/cli/notes.def"
#undef COMMAND

/* Returns the text of a row, with the arguments of its format. */
#define ADMIN_ROW_TEXT(name, ...)                                                                  \
    admin_row_text(ADMIN_NOTE_##name, admin_note_##name __VA_OPT__(, ) __VA_ARGS__)
struct admin_text admin_row_text(enum admin_note row, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The same for a format in pieces: plain text and the words of a command take turns, and NULL ends them. */
struct admin_text admin_pieces_text(const char *const *pieces, va_list arguments);

#endif /* TORC_ADMIN_CLI_NOTES_H */
