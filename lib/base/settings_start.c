#include <stdarg.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/program.h"
#include "lib/base/settings_int.h"
#include "lib/base/settings_stored.h"
#include "lib/base/units.h"

/* Describes the values of a setting without the units, which the text above a list explains. */
static const char *values_text(const struct base_settings_item *item,
                               char buffer[SETTINGS_TEXT_SIZE_MAX])
{
    const char *wanted = settings_value_wanted(item, buffer, SETTINGS_TEXT_SIZE_MAX);
    if (settings_value_has_units(item))
        buffer[strcspn(buffer, ",")] = '\0';
    return wanted;
}

void base_settings_print_help(const struct base_settings *settings, FILE *out)
{
    char buffer[SETTINGS_TEXT_SIZE_MAX], text[2 * SETTINGS_TEXT_SIZE_MAX];
    for (size_t i = 0; i < settings->count; i++) {
        const struct base_settings_item *item = &settings->items[i];
        fprintf(out, "  %s\n      ", item->name);
        base_program_print_text(out, item->help, 6, 6);
        snprintf(text, sizeof(text), "%s; %s%s", values_text(item, buffer),
                 item->preset == NULL ? "required" : "default: ",
                 item->preset == NULL      ? ""
                 : item->preset[0] == '\0' ? "empty"
                                           : item->preset);
        fputs("      ", out);
        base_program_print_text(out, text, 6, 6);
    }
}

void base_settings_print_table(const struct base_settings *settings, FILE *out)
{
    char buffer[SETTINGS_TEXT_SIZE_MAX];
    fputs("| setting | default | values | stored | meaning |\n|---|---|---|---|---|\n", out);
    for (size_t i = 0; i < settings->count; i++) {
        const struct base_settings_item *item = &settings->items[i];
        fprintf(out, "| `%s` | ", item->name);
        if (item->preset == NULL || item->preset[0] == '\0')
            fputs(item->preset == NULL ? "required" : "empty", out);
        else
            fprintf(out, "`%s`", item->preset);
        fprintf(out, " | %s | %s | %s |\n", values_text(item, buffer),
                base_settings_storage_name(item->storage), item->help);
    }
}

void base_settings_print(const struct base_settings *settings, FILE *out)
{
    char buffer[4096];
    for (size_t i = 0; i < settings->count; i++) {
        const struct settings_origin *origin = &settings->origins[i];
        const char *value = base_settings_value(settings, i, buffer, sizeof(buffer));
        if (origin->kind == SETTINGS_ORIGIN_NONE)
            continue;
        /* In single quotes, YAML takes every byte literally; only a quote is doubled. */
        fprintf(out, "%s: '", settings->items[i].name);
        for (const char *at = value; *at != '\0'; at++) {
            fputc(*at, out);
            if (*at == '\'')
                fputc(*at, out);
        }
        fprintf(out, "'");
        if (origin->derived)
            fprintf(out, "  # auto\n");
        else if (origin->kind == SETTINGS_ORIGIN_FILE)
            fprintf(out, "  # line %zu\n", origin->line);
        else
            fprintf(out, "  # %s\n", origin->kind == SETTINGS_ORIGIN_SET ? "--set" : "default");
    }
}

static void usage_print(const struct base_settings *settings,
                        const struct base_settings_program *program, FILE *out)
{
    fprintf(
        out,
        "Usage: %s\n"
        "Options:\n"
        "  --config FILE      settings, as YAML: \"name: value\" lines\n"
        "  --set NAME=VALUE   one setting, over the file's; may be given again\n"
        "  --check-config     say whether a start would take these settings, print their\n"
        "                     effective values, and exit\n"
        "  -h, --help         this text\n"
        "  -V, --version      the version and the commit\n\n"
        "Exit status: 2 when the command line or a setting is wrong.\n\n"
        "Settings. Sizes have a unit (" BASE_SIZE_UNITS "), and so have\n"
        "durations (" BASE_DURATION_UNITS "): 1.5GiB, 1h30m. MB is 1,000,000 bytes.\n"
        "In a file \"log.level: warn\" may also be written as \"log: {level: warn}\".\n"
        "`torc-admin config` stores many of them for the whole cluster; a file and --set win.\n\n",
        program->usage);
    base_settings_print_help(settings, out);
}

static void print_error(const struct base_settings_program *program, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void print_error(const struct base_settings_program *program, const char *format, ...)
{
    va_list arguments;
    fprintf(stderr, "%s: ", program->name);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fputs(" (--help lists all options)\n", stderr);
}

static void refuse_word(const struct base_settings_program *program, const char *word)
{
    static const char *const options[] = {"--config", "--set", "--check-config", "--help",
                                          "--version"};
    if (strcmp(word, "--config") == 0 || strcmp(word, "--set") == 0) {
        print_error(program, "%s needs a value: %s", word,
                    word[2] == 'c' ? "--config FILE" : "--set NAME=VALUE");
        return;
    }
    char quoted[SETTINGS_NAME_SIZE_MAX];
    struct base_nearest nearest = {.word = word};
    base_log_quote(quoted, sizeof(quoted), word, strlen(word));
    for (size_t i = 0; word[0] == '-' && i < sizeof(options) / sizeof(options[0]); i++)
        base_nearest_offer(&nearest, options[i]);
    for (size_t i = 0; program->commands != NULL && program->commands[i] != NULL; i++)
        base_nearest_offer(&nearest, program->commands[i]);
    if (nearest.name != NULL)
        print_error(program, "there is no %s %s; did you mean %s?",
                    word[0] == '-' ? "option" : "command", quoted, nearest.name);
    else if (word[0] == '-')
        print_error(program, "there is no option %s", quoted);
    else
        print_error(program, "unexpected argument %s; to give a settings file, use --config FILE",
                    quoted);
}

/* Which options a command line has. Their values stay in `argv`. */
struct request {
    bool check, files, assignments;
};

/* The value of option `name` at argv[*i], written as "--name=value" or "--name value". NULL:
 * argv[*i] is another option, or the value is missing. */
static const char *option_value(const char *name, int argc, char **argv, int *i)
{
    size_t size = strlen(name);
    if (strncmp(argv[*i], name, size) != 0)
        return NULL;
    if (argv[*i][size] == '=')
        return argv[*i] + size + 1;
    if (argv[*i][size] != '\0' || *i + 1 >= argc)
        return NULL;
    const char *value = argv[++*i];
    TORC_ASSERT(value != NULL); /* Only argv[argc] is NULL. */
    return value;
}

/* Returns false, after an error message, if an argument is unknown. */
static bool words_check(const struct base_settings_program *program, int argc, char **argv,
                        struct request *ret_request)
{
    for (int i = 1; i < argc; i++) {
        if (option_value("--config", argc, argv, &i) != NULL) {
            ret_request->files = true;
        } else if (option_value("--set", argc, argv, &i) != NULL) {
            ret_request->assignments = true;
        } else if (strcmp(argv[i], "--check-config") == 0) {
            ret_request->check = true;
        } else {
            refuse_word(program, argv[i]);
            return false;
        }
    }
    return true;
}

/* Prints the errors of a call, if there are any. Returns true if there are none. */
static bool print_errors(enum torc_status status, const struct base_settings_error *error)
{
    if (status != TORC_OK)
        fprintf(stderr, "%s\n", error->text);
    return status == TORC_OK;
}

/* Reads the files first, wherever they are on the command line, so that --set takes precedence.
 * Prints all errors. TORC_INVALID: a value is wrong or missing. TORC_IO: a file cannot be read, and
 * the other settings were not checked. */
static enum torc_status values_take(struct base_settings *settings, int argc, char **argv)
{
    static struct base_settings_error error;
    bool good = true;
    for (int i = 1; i < argc; i++) {
        const char *file = option_value("--config", argc, argv, &i);
        enum torc_status status = TORC_OK;
        if (file == NULL)
            option_value("--set", argc, argv, &i); /* Skip the value of --set. */
        else
            status = base_settings_load(settings, file, &error);
        good &= print_errors(status, &error);
        if (status == TORC_IO)
            return TORC_IO;
    }
    for (int i = 1; i < argc; i++) {
        const char *file = option_value("--config", argc, argv, &i);
        const char *assignment = file == NULL ? option_value("--set", argc, argv, &i) : NULL;
        if (assignment != NULL)
            good &= print_errors(base_settings_set(settings, assignment, &error), &error);
    }
    if (settings->supply != NULL)
        settings->supply(settings, settings->target);
    if (!settings->cut)
        good &= print_errors(base_settings_complete(settings, &error), &error);
    return good ? TORC_OK : TORC_INVALID;
}

/* Logs one line per error. */
static void flaws_log(const struct base_settings_program *program,
                      const struct base_settings_error *flaws)
{
    for (const char *line = flaws->text; *line != '\0';) {
        char quoted[2 * SETTINGS_LINE_SIZE_MAX];
        size_t size = strcspn(line, "\n");
        base_log(BASE_LOG_ERROR, "refused", "program=%s why=%s", program->name,
                 base_log_quote(quoted, sizeof(quoted), line, size));
        line += size + (line[size] == '\n');
    }
}

/* Returns -1 if the settings are valid, otherwise the exit status. */
static int settings_apply(struct base_settings *settings,
                          const struct base_settings_program *program,
                          const struct request *request, int argc, char **argv)
{
    static struct base_settings_error flaws, notes;
    enum torc_status status = values_take(settings, argc, argv);
    flaws = notes = (struct base_settings_error){0};
    if (program->check != NULL && status != TORC_IO)
        program->check(settings, settings->target, &flaws, &notes);
    if (status == TORC_OK && flaws.count > 0 && !request->check) {
        flaws_log(program, &flaws);
        return BASE_EXIT_USAGE;
    }
    print_errors(flaws.count == 0 ? TORC_OK : TORC_INVALID, &flaws);
    if (status != TORC_OK && !request->files && !request->assignments)
        print_error(program, "give the settings with --config FILE");
    if (status != TORC_OK || flaws.count > 0)
        return BASE_EXIT_USAGE;
    if (request->check && notes.count > 0)
        fprintf(stderr, "%s: note: %s\n", program->name, notes.text);
    return -1;
}

int base_settings_start(struct base_settings *settings, const struct base_settings_program *program,
                        int argc, char **argv)
{
    struct request request = {0};
    for (int i = 1; i < argc; i++) {
        if (base_program_asks_help(argv[i]) || (i == 1 && strcmp(argv[i], "help") == 0)) {
            usage_print(settings, program, stdout);
            return 0;
        }
        if (base_program_asks_version(argv[i]))
            return base_program_print_version(program->name);
    }
    if (!words_check(program, argc, argv, &request))
        return BASE_EXIT_USAGE;
    int code = settings_apply(settings, program, &request, argc, argv);
    if (code >= 0 || !request.check)
        return code;
    base_settings_print(settings, stdout);
    return 0;
}
