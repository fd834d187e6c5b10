#include "admin/cli/notes.h"

#include <string.h>

#include "admin/cli/command.h"

static const char *const *const notes[] = {
#define COMMAND(words)   "", words, ""
#define NOTE(name, text) (const char *const[]){text, NULL},
#include "admin/cli/notes.def"
};

/* The pieces share one list of arguments, in which no function can skip. So this formats all pieces up to each one,
 * and takes what that one has added. */
struct admin_text admin_pieces_text(const char *const *pieces, va_list arguments)
{
    struct admin_text format = {""}, filled = {""}, text = {""};
    for (size_t i = 0; pieces[i] != NULL; i++) {
        const char *piece = filled.text + strlen(filled.text);
        va_list copy;
        admin_text_add(&format, "%s", pieces[i]);
        va_copy(copy, arguments);
        (void)vsnprintf(filled.text, sizeof(filled.text), format.text, copy);
        va_end(copy);
        admin_text_add(&text, "%s", i % 2 == 0 ? piece : ADMIN_COMMAND("%s", piece));
    }
    return text;
}

struct admin_text admin_row_text(enum admin_note row, const char *, ...)
{
    va_list arguments;
    va_start(arguments);
    const struct admin_text text = admin_pieces_text(notes[row], arguments);
    va_end(arguments);
    return text;
}
