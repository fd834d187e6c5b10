#include "admin/cli/report.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/level_refusal.h"
#include "lib/base/log.h"
#include "lib/base/log_journal.h"
#include "lib/base/minmax.h"
#include "lib/base/slice.h"

/* ---- Commands in texts ---- */

#define COMMAND_MARK "`torc-admin "

enum { CLUSTER_OPTIONS_MAX = 6 }; /* --nodes, --dir, and the four for keys. */

static struct cluster_option {
    const char *name, *value;
} cluster_options[CLUSTER_OPTIONS_MAX];

void admin_cluster_option_add(const char *name, const char *value)
{
    size_t i = 0;
    while (i < CLUSTER_OPTIONS_MAX && cluster_options[i].name != NULL &&
           strcmp(cluster_options[i].name, name) != 0)
        i++;
    TORC_ASSERT(i < CLUSTER_OPTIONS_MAX);
    cluster_options[i] = (struct cluster_option){name, value}; /* The last value counts. */
}

const char *admin_command_begin(const char *text, size_t *ret_replaced)
{
    static const char *const names[][2] = {{"torc-admin dev ", "./dev "},
                                           {"torc-admin status", "./dev status"},
                                           {"torc-admin ", "./dev admin -- "}};
    for (size_t i = 0; i < 3 && getenv("TORC_DEV") != NULL; i++) {
        *ret_replaced = strlen(names[i][0]);
        if (strncmp(text, names[i][0], *ret_replaced) == 0)
            return names[i][1];
    }
    *ret_replaced = 0;
    return "";
}

void admin_word_write(const char *word, FILE *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "/._-:,=+@%";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        fputs(word, out);
        return;
    }
    fputc('\'', out);
    for (; *word != '\0'; word++)
        fputs(*word == '\'' ? "'\\''" : (char[]){*word, '\0'}, out);
    fputc('\'', out);
}

struct admin_text admin_word(const char *word)
{
    struct admin_text text = {""};
    FILE *out = fmemopen(text.text, sizeof(text.text) - 1, "w");
    TORC_ASSERT(out != NULL);
    admin_word_write(word, out);
    fclose(out);
    return text;
}

struct admin_text admin_quoted(struct base_bytes bytes, size_t size_max)
{
    struct admin_text text;
    base_log_quote(text.text, base_min(size_max, sizeof(text.text)), (const char *)bytes.data,
                   bytes.size);
    return text;
}

/* A few commands name their clusters in other ways. The first entry that matches counts. */
static bool takes_option(const char *command, const char *name)
{
    static const struct {
        const char *command, *options[2];
    } exceptions[] = {
        {"torc-admin init", {"", ""}}, /* Its --nodes needs ids, too. */
        {"torc-admin standby switch", {"", ""}},
        {"torc-admin cluster new", {"", ""}},
        {"torc-admin cluster rotate", {"--profile", "--nodes"}},
        {"torc-admin cluster ", {"--profile", ""}},
        {"torc-admin dev ", {"--dir", ""}},
    };
    for (size_t i = 0; i < sizeof(exceptions) / sizeof(exceptions[0]); i++) {
        const char *const *options = exceptions[i].options;
        if (base_starts_with(command, exceptions[i].command))
            return strcmp(options[0], name) == 0 || strcmp(options[1], name) == 0;
    }
    return true;
}

static bool is_default(const struct cluster_option *option)
{
    return strcmp(option->name, "--dir") == 0 && strcmp(option->value, ".torc") == 0;
}

/* A shell takes the brackets of an IPv6 address for a pattern of file names, and zsh fails if no file matches. */
static bool is_bare_ipv6_address(const char *word, size_t size)
{
    const char *open = memchr(word, '[', size), *close = memchr(word, ']', size);
    return open != NULL && close != NULL && open < close &&
           memchr(open, ':', (size_t)(close - open)) != NULL;
}

/* Writes the words, and returns a bit for each cluster option that is among them. */
static unsigned words_write(const char *words, const char *end, FILE *out)
{
    /* From the first quote on, the author of the command has seen to them. */
    bool has_quotes = false;
    unsigned given = 0;
    while (words < end) {
        const char *blank = memchr(words, ' ', (size_t)(end - words));
        const size_t size = (size_t)((blank != NULL ? blank : end) - words);
        const struct base_bytes name = base_bytes_of(words, base_min(size, strcspn(words, "=")));
        for (size_t i = 0; i < CLUSTER_OPTIONS_MAX && cluster_options[i].name != NULL; i++)
            given |= (unsigned)base_bytes_equal(name, base_bytes_text(cluster_options[i].name))
                     << i;
        has_quotes |= strcspn(words, "'\"") < size;
        bool quotes = !has_quotes && is_bare_ipv6_address(words, size);
        fprintf(out, quotes ? "'%.*s'%s" : "%.*s%s", (int)size, words, blank != NULL ? " " : "");
        words += size + (blank != NULL);
    }
    return given;
}

void admin_command_write(const char *command, size_t size, FILE *out)
{
    size_t replaced;
    fputs(admin_command_begin(command, &replaced), out);
    const unsigned given = words_write(command + replaced, command + size, out);
    for (size_t i = 0; i < CLUSTER_OPTIONS_MAX && cluster_options[i].name != NULL; i++) {
        const struct cluster_option *option = &cluster_options[i];
        if ((given >> i & 1) == 0 && !is_default(option) && takes_option(command, option->name)) {
            fprintf(out, " %s ", option->name);
            admin_word_write(option->value, out);
        }
    }
}

char *admin_shown(const char *message)
{
    char *complete;
    size_t size;
    FILE *out = open_memstream(&complete, &size);
    TORC_ASSERT(out != NULL);
    const char *rest = message, *begin, *end;
    while ((begin = strstr(rest, COMMAND_MARK)) != NULL && (end = strchr(begin + 1, '`')) != NULL) {
        fwrite(rest, 1, (size_t)(begin + 1 - rest), out);
        admin_command_write(begin + 1, (size_t)(end - begin - 1), out);
        fputc('`', out);
        rest = end + 1;
    }
    fputs(rest, out);
    fclose(out);
    return complete;
}

/* Returns the text with complete commands. The caller frees it. */
static char *text_format(const char *format, va_list arguments)
{
    char *plain;
    int size = vasprintf(&plain, format, arguments);
    TORC_ASSERT(size >= 0);
    char *complete = admin_shown(plain);
    free(plain);
    return complete;
}

void admin_print(FILE *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = text_format(format, arguments);
    va_end(arguments);
    fputs(text, out);
    free(text);
}

/* ---- Errors ---- */

const char *admin_program = "torc-admin";
static char said[ADMIN_SAID_SIZE];

static void say(const char *format, va_list arguments)
{
    char *text = text_format(format, arguments);
    ADMIN_STORE(said, "%s", text);
    fflush(stdout);
    fprintf(stderr, "%s%s: %s\n", base_log_journal_prefix(STDERR_FILENO, LOG_ERR), admin_program,
            text);
    free(text);
}

const char *admin_said(void)
{
    return said;
}

int admin_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return 1;
}

bool admin_fail_false(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return false;
}

bool admin_cannot_be(const char *path, const char *verb)
{
    return admin_fail_false("%s cannot be %s: %s", path, verb, strerror(errno));
}

void admin_warn(const char *format, ...)
{
    struct admin_text text;
    ADMIN_FORMAT(text.text, format);
    fprintf(stderr, "%swarning: %s\n", base_log_journal_prefix(STDERR_FILENO, LOG_WARNING),
            text.text);
}

int admin_level_require(uint32_t level, uint32_t needed, const char *purpose)
{
    if (level >= needed)
        return 0;
    return admin_fail("%s. Nothing was changed", base_level_refusal(level, needed, purpose).text);
}

int admin_refuse(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments);
    va_end(arguments);
    return 2;
}

/* ---- Time ---- */

uint64_t admin_now_ms(void)
{
    return base_clock_ms(CLOCK_MONOTONIC);
}

uint64_t admin_unix_ms(void)
{
    return base_clock_ms(CLOCK_REALTIME);
}
