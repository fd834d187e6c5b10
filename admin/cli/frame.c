#include "admin/cli/frame.h"

#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/base/log_journal.h"
#include "lib/base/program.h"

enum { ANSWER_SIZE = 16 };

static const struct kind {
    enum admin_trait trait;
    const char *name; /* For --json. */
    const char *help;
} kinds[] = {
    {ADMIN_DELETES_DATA, "deletes_data", "delete data"},
    {ADMIN_ENDS_PROTECTION, "ends_protection", "end a protection"},
    {ADMIN_INTERRUPTS_CLIENTS, "interrupts_clients", "interrupt clients"},
    {ADMIN_IS_DOUBTFUL, "doubtful", "take a doubtful argument"},
    {ADMIN_MOVES_DATA, "moves_data", "move data"},
};
enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };

bool admin_is_dry_run, admin_has_yes, admin_is_json;

static unsigned declared = ADMIN_HARMS | ADMIN_PLANS;
static bool has_harm; /* The command has named one that nobody has agreed to yet. */
static bool has_agreed, has_stopped;
static char cluster_where[PATH_MAX], cluster_id[2 * ADMIN_AGREE_ID_SIZE + 1];

/* ---- The traits ---- */

void admin_frame_begin(unsigned traits)
{
    declared = traits;
}

bool admin_frame_has(enum admin_trait trait)
{
    return (declared & trait) != 0;
}

void admin_frame_help_print(void)
{
    struct admin_text text = {""};
    unsigned left = declared & ADMIN_HARMS;
    if (!admin_frame_has(ADMIN_PLANS) || !admin_frame_has(ADMIN_HARMS))
        return;
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        if ((left & kind->trait) == 0)
            continue;
        left &= ~(unsigned)kind->trait;
        admin_text_add(&text, "%s%s",
                       text.text[0] == '\0' ? "This command can "
                       : left == 0          ? " or "
                                            : ", ",
                       kind->help);
    }
    admin_text_add(
        &text, ". It then warns first, and needs a yes: it asks on a terminal, and a script must "
               "give --yes. With --dry-run, --json has the warnings in harms[] (kind, text).");
    putchar('\n');
    base_program_print_text(stdout, text.text, 0 /* column */, 0 /* indent */);
}

int admin_frame_end(int code)
{
    if (code != 0 && !has_stopped)
        return code;
    if (has_stopped || (admin_is_dry_run && !admin_is_json))
        fputs("This was a dry run: nothing was changed.\n", stderr);
    if (admin_is_json && (has_stopped || admin_frame_has(ADMIN_PRINTS_ONLY_TEXT)))
        admin_json_conclude(admin_is_dry_run);
    return 0;
}

FILE *admin_out(void)
{
    return admin_is_json ? stderr : stdout;
}

/* ---- Harm ---- */

void admin_harm(enum admin_trait kind, const char *format, ...)
{
    size_t at = 0;
    while (at < KINDS && kinds[at].trait != kind)
        at++;
    TORC_ASSERT(at < KINDS);
    TORC_ASSERT(admin_frame_has(kind)); /* Otherwise the help and the manual would be wrong. */
    char *text;
    va_list arguments;
    va_start(arguments, format);
    int size = vasprintf(&text, format, arguments);
    va_end(arguments);
    TORC_ASSERT(size > 0);
    has_harm = true;
    if (admin_is_dry_run) /* The result of a real run keeps the fields that scripts know. */
        admin_json_harm(kinds[at].name, text);
    fflush(stdout);
    fprintf(stderr, "%swarning: %s\n", base_log_journal_prefix(STDERR_FILENO, LOG_WARNING), text);
    free(text);
}

void admin_harm_of_moves(void)
{
    if (admin_frame_has(ADMIN_MOVES_DATA))
        admin_harm(ADMIN_MOVES_DATA, "Clients may get slower replies while data moves.");
}

/* ---- Questions ---- */

void admin_agree_name_cluster(const char *where, const uint8_t id[ADMIN_AGREE_ID_SIZE])
{
    static const uint8_t unknown[ADMIN_AGREE_ID_SIZE];
    if (where != NULL)
        ADMIN_STORE(cluster_where, "%s", where);
    if (id != NULL && memcmp(id, unknown, sizeof(unknown)) != 0)
        base_hex_write(id, ADMIN_AGREE_ID_SIZE, cluster_id);
}

bool admin_has_terminal(void)
{
    return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

bool admin_can_ask(void)
{
    return !admin_has_yes && !admin_is_dry_run && admin_has_terminal();
}

bool admin_refuses_harm(void)
{
    return !admin_has_yes && !admin_is_dry_run && !admin_has_terminal();
}

bool admin_ask(const char *question)
{
    char line[ANSWER_SIZE];
    fflush(stdout);
    if (cluster_where[0] != '\0' && cluster_id[0] != '\0')
        fprintf(stderr, "Cluster: %s (id %s)\n", cluster_where, cluster_id);
    else if (cluster_where[0] != '\0' || cluster_id[0] != '\0')
        fprintf(stderr, "Cluster: %s%s\n", cluster_where, cluster_id);
    fprintf(stderr, "%s [yes/no] ", question);
    clearerr(stdin); /* The operator may have ended a password with Ctrl-D. */
    return fgets(line, sizeof(line), stdin) != NULL &&
           (strcasecmp(line, "yes\n") == 0 || strcasecmp(line, "y\n") == 0);
}

/* ---- The gate ---- */

bool admin_dry_run_stops(void)
{
    has_stopped = admin_is_dry_run;
    return has_stopped;
}

bool admin_dry_run_has_stopped(void)
{
    return has_stopped;
}

bool admin_agree(const char *question)
{
    if (admin_dry_run_stops())
        return false;
    if (has_harm && admin_refuses_harm()) {
        admin_fail("nothing was changed: there is no terminal to ask at; the same command with "
                   "--yes continues");
        return false;
    }
    if (has_harm && admin_can_ask() && !admin_ask(question)) {
        admin_fail("nothing was changed");
        return false;
    }
    has_agreed |= has_harm;
    has_harm = false;
    return true;
}

bool admin_has_agreed(void)
{
    return has_agreed;
}
