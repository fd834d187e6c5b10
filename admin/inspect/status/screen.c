#include "admin/inspect/status/screen.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "admin/cli/report.h"

enum { INDENT = 4 };

struct admin_screen admin_screen_of(FILE *out)
{
    struct admin_screen screen = {.out = out, .columns = ADMIN_SCREEN_COLUMNS};
    struct winsize size = {0};
    screen.wraps = fileno(out) >= 0 && ioctl(fileno(out), TIOCGWINSZ, &size) == 0;
    if (size.ws_col >= ADMIN_SCREEN_COLUMNS_MIN && size.ws_col < ADMIN_SCREEN_COLUMNS)
        screen.columns = size.ws_col;
    return screen;
}

/* Returns the size of the next word, with the spaces before it. A command in back quotes is one word. */
static size_t word_size(const char *text)
{
    size_t size = strspn(text, " ");
    for (; text[size] != '\0' && text[size] != ' '; size++) {
        const char *closing = text[size] == '`' ? strchr(text + size + 1, '`') : NULL;
        if (closing != NULL)
            size = (size_t)(closing - text);
    }
    return size;
}

static void words_print(struct admin_screen *screen, const char *text)
{
    const size_t lead = strspn(text, " "), indent = lead < INDENT ? INDENT : lead + 2;
    size_t column = 0;
    while (*text != '\0') {
        size_t size = word_size(text);
        if (column > indent && column + size > screen->columns) {
            screen->rows += (column + screen->columns - 1) / screen->columns;
            column = indent - 1; /* The word brings one space along. */
            if (screen->out != NULL && screen->wraps)
                (void)fprintf(screen->out, "\n%*s", (int)indent - 1, "");
        }
        if (screen->out != NULL)
            (void)fwrite(text, 1, size, screen->out);
        column += size;
        text += size;
    }
    screen->rows += column == 0 ? 0 : (column - 1) / screen->columns;
    admin_screen_gap(screen);
}

void admin_screen_text(struct admin_screen *screen, const char *format, ...)
{
    struct admin_text plain;
    ADMIN_FORMAT(plain.text, format);
    words_print(screen, plain.text);
}

void admin_screen_item(struct admin_screen *screen, const char *label, const char *text)
{
    if (text[0] != '\0')
        admin_screen_text(screen, "%s%s", label, text);
}

void admin_screen_row(struct admin_screen *screen, const char *format, ...)
{
    struct admin_text row;
    ADMIN_FORMAT(row.text, format);
    size_t size = strlen(row.text);
    while (size > 0 && row.text[size - 1] == ' ')
        size--;
    bool is_cut = size > screen->columns;
    if (screen->out != NULL)
        (void)fprintf(screen->out, "%.*s%s", (int)(is_cut ? screen->columns - 3 : size), row.text,
                      is_cut ? "..." : "");
    admin_screen_gap(screen);
}

void admin_screen_gap(struct admin_screen *screen)
{
    if (screen->out != NULL)
        (void)fputc('\n', screen->out);
    screen->rows++;
}
