#include "admin/cli/command.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/slice.h"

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

struct admin_text admin_command(const char *format, ...)
{
    struct admin_text words = {"torc-admin "}, text = {""};
    const size_t used = strlen(words.text);
    ADMIN_FORMAT_SIZED(words.text + used, sizeof(words.text) - used, format);
    FILE *out = fmemopen(text.text, sizeof(text.text) - 1, "w");
    TORC_ASSERT(out != NULL);
    admin_command_write(words.text, strlen(words.text), out);
    fclose(out);
    return admin_text("`%s`", text.text);
}

static void command_append(char *text, size_t size, const char *words)
{
    admin_append(text, size, "%s", ADMIN_COMMAND("%s", words));
}

struct admin_text admin_worded(struct wire_reason reason)
{
    struct admin_text text;
    const bool is_worded = reason.code != WIRE_TROUBLE_NONE &&
                           wire_reason_word(&reason, command_append, text.text, sizeof(text.text));
    return is_worded ? text : admin_text("%s", reason.text);
}

struct admin_text admin_trouble(enum wire_trouble trouble)
{
    return admin_worded(wire_reason_of(trouble, ""));
}

struct admin_text admin_sentence(struct wire_sentence sentence)
{
    return admin_worded(wire_reason_read(sentence.text, sentence.code, base_bytes_of(NULL, 0)));
}

struct wire_reason admin_reply_reason(enum torc_status status, const char *error)
{
    return status == TORC_TIMEOUT || status == TORC_LOADING ? WIRE_REASON(SEE_STATUS, error)
           : status == TORC_TOO_LARGE                       ? WIRE_REASON(SEE_LIMITS, error)
                                                            : WIRE_REASON(QUOTED, error);
}

struct admin_text admin_reply_error(enum torc_status status, const char *error)
{
    return admin_worded(admin_reply_reason(status, error));
}
