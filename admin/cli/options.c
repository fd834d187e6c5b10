#include "admin/cli/options.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/program.h"

enum { HELP_INDENT = 23 }; /* Column where the help of an option begins. */
enum { OPTIONS_MAX = 64 };

/* ---- Amounts ---- */

static const struct amount {
    enum base_quantity quantity;
    uint64_t bare;
    const char *bare_name, *noun, *units;
} amounts[] = {
    [ADMIN_OPTION_DURATION] = {BASE_MILLISECONDS, 0, NULL, "a duration", BASE_DURATION_UNITS},
    [ADMIN_OPTION_DURATION_OR_MS] = {BASE_MILLISECONDS, 1, "milliseconds", "a duration",
                                     BASE_DURATION_UNITS},
    [ADMIN_OPTION_DURATION_OR_SECONDS] = {BASE_MILLISECONDS, BASE_SECOND_MS, "seconds",
                                          "a duration", BASE_DURATION_UNITS},
    [ADMIN_OPTION_DURATION_OR_DAYS] = {BASE_MILLISECONDS, BASE_DAY_MS, "days", "whole days",
                                       "h, d, w"},
    [ADMIN_OPTION_SIZE] = {BASE_BYTES, 1, "bytes", "a size", BASE_SIZE_UNITS},
    [ADMIN_OPTION_RATE] = {BASE_BYTES_PER_SECOND, 0, NULL, "a size per second, such as 50MiB,",
                           BASE_SIZE_UNITS},
    [ADMIN_OPTION_RATE_OR_MIB] = {BASE_BYTES_PER_SECOND, 1 << 20, "MiB",
                                  "a size per second, such as 50MiB,", BASE_SIZE_UNITS},
    [ADMIN_OPTION_COUNT_RATE] = {BASE_COUNT_PER_SECOND, 1, NULL, "a whole number", "/s, or none"},
};

static struct admin_text bound_text(enum base_quantity quantity, uint64_t bound)
{
    if (quantity == BASE_COUNT_PER_SECOND || bound == 0)
        return admin_text("%" PRIu64, bound);
    if (quantity != BASE_MILLISECONDS)
        return admin_size_word(bound);
    return bound % BASE_DAY_MS == 0 ? admin_text("%" PRIu64 "d", bound / BASE_DAY_MS)
                                    : admin_duration_word(bound);
}

static const char *range_flaw(const struct admin_option *option, uint64_t value)
{
    if (value < option->min)
        return "is too small";
    if (value > option->max)
        return "is too large";
    if (option->type == ADMIN_OPTION_DURATION_OR_DAYS && value % BASE_DAY_MS != 0)
        return "has a fraction of a day";
    return NULL;
}

int admin_option_read_amount(const struct admin_option *option, const char *words, const char *text)
{
    const struct amount *amount = &amounts[option->type];
    TORC_ASSERT(amount->noun != NULL);
    TORC_ASSERT(option->min < option->max);
    /* `--keep 6M` must not delete all but six minutes of a history. */
    const struct base_units_form form = {.quantity = amount->quantity,
                                         .bare = amount->bare,
                                         .refuses_months = option->max >= 28 * BASE_DAY_MS};
    uint64_t value;
    const char *flaw = base_units_read(form, text, &value);
    if (flaw == NULL)
        flaw = range_flaw(option, value);
    if (flaw == NULL) {
        *(uint64_t *)option->target = value;
        return 0;
    }
    struct admin_text bare = {""};
    if (amount->bare_name != NULL)
        bare = admin_text("; a bare number counts %s", amount->bare_name);
    return admin_refuse("%s is '%s', which %s; it must be %s%s%s from %s to %s (units: %s%s)",
                        option->name, text, flaw, words, words[0] != '\0' ? ", or " : "",
                        amount->noun, bound_text(form.quantity, option->min).text,
                        bound_text(form.quantity, option->max).text, amount->units, bare.text);
}

/* Explains each kind of amount that the command takes. */
static void units_help_print(const struct admin_option *options, size_t option_count)
{
    static const char *const kinds[][2] = {
        {"DURATION", "500ms, 30s, 10m, 1.5h or 1d12h"},
        {"SIZE", "64KiB, 1.5GiB or 20MB (20,000,000 bytes)"},
        {"RATE", "20MiB, 20MiB/s or 20MB (20,000,000 bytes per second)"},
    };
    const char *gap = "\n";
    for (size_t kind = 0; kind < sizeof(kinds) / sizeof(kinds[0]); kind++) {
        struct admin_text text = {""};
        for (size_t i = 0; i < option_count; i++) {
            const struct amount *amount = &amounts[options[i].type];
            if (options[i].value == NULL || strcmp(options[i].value, kinds[kind][0]) != 0)
                continue;
            if (text.text[0] == '\0')
                admin_text_add(&text, "Write a %s as %s.", kinds[kind][0], kinds[kind][1]);
            if (amount->bare_name != NULL && amount->quantity != BASE_BYTES)
                admin_text_add(&text, " Without a unit, %s counts %s.", options[i].name,
                               amount->bare_name);
        }
        if (text.text[0] == '\0')
            continue;
        fputs(gap, stdout);
        base_program_print_text(stdout, text.text, 0 /* column */, 0 /* indent */);
        gap = "";
    }
}

/* ---- Help ---- */

/* Returns command lines as the user types them. */
static struct admin_text as_typed(const char *lines)
{
    struct admin_text typed = {""};
    for (size_t replaced; *lines != '\0'; lines += replaced > 0 ? replaced : 1) {
        const char *begin = admin_command_begin(lines, &replaced);
        admin_text_add(&typed, "%s%.*s", begin, replaced == 0, lines);
    }
    return typed;
}

static bool has_option(const struct admin_option *options, size_t option_count, const char *name)
{
    size_t i = 0;
    while (i < option_count && strcmp(options[i].name, name) != 0)
        i++;
    return i < option_count;
}

/* A script may give --json and --yes to all of its commands, also to those that never ask. */
static bool ignores_yes(const struct admin_option *options, size_t option_count)
{
    return has_option(options, option_count, "--json") &&
           !has_option(options, option_count, "--yes");
}

static void help_print(const struct admin_usage *usage, const struct admin_option *options,
                       size_t option_count)
{
    printf("Usage: %s\n\n%s\nOptions:\n", as_typed(usage->synopsis).text, usage->description);
    for (size_t i = 0; i < option_count; i++) {
        struct admin_text name =
            admin_text("%s%s %s", strcmp(options[i].name, "--yes") == 0 ? "-y, " : "",
                       options[i].name, options[i].value == NULL ? "" : options[i].value);
        int column = printf("  %-20s ", name.text);
        base_program_print_text(stdout, options[i].help, (size_t)column, HELP_INDENT);
    }
    if (ignores_yes(options, option_count))
        printf("  %-20s %s\n", "-y, --yes", "has no effect: this command does not ask");
    printf("  %-20s %s\n", "-h, --help", "this text");
    units_help_print(options, option_count);
    admin_frame_help_print();
    if (has_option(options, option_count, "--json"))
        printf("\nWith --json, a command that fails and has no result prints\n"
               "{\"error\": TEXT, \"exit_status\": NUMBER} on standard output.\n"
               "A command that Ctrl-C kills prints no JSON, and shells report the status 130.\n");
    printf("\nExamples:\n%s", as_typed(usage->examples).text);
}

/* ---- The command line ---- */

/* Whether `word`, up to any "=", is the option `name`. */
static bool is_option(const char *word, const char *name)
{
    size_t size = strcspn(word, "=");
    if (size == strlen("-y") && strncmp(word, "-y", size) == 0)
        return strcmp(name, "--yes") == 0;
    return strlen(name) == size && strncmp(name, word, size) == 0;
}

int admin_options_span(const struct admin_option *options, size_t option_count, int argc,
                       char **argv)
{
    int count = 0;
    while (count < argc) {
        size_t i = 0;
        while (i < option_count && !is_option(argv[count], options[i].name))
            i++;
        if (i == option_count)
            return count;
        count += options[i].type == ADMIN_OPTION_FLAG || strchr(argv[count], '=') != NULL ? 1 : 2;
    }
    return argc;
}

/* Stores the value of an option. Returns 0, or 2 after it has printed why it refuses the value. */
static int option_take(const struct admin_option *option, const char *value)
{
    switch (option->type) {
    case ADMIN_OPTION_FLAG:
        *(bool *)option->target = true;
        return 0;
    case ADMIN_OPTION_NUMBER: {
        uint64_t number;
        if (!base_number_read_unsigned(base_bytes_text(value), &number) || number < option->min ||
            number > option->max)
            return admin_refuse("%s is '%s'; it must be a whole number from %" PRIu64
                                " to %" PRIu64,
                                option->name, value, option->min, option->max);
        *(uint64_t *)option->target = number;
        return 0;
    }
    case ADMIN_OPTION_CLUSTER:
    case ADMIN_OPTION_TEXT:
        if (*value == '\0')
            return admin_refuse("%s is empty; it must be %s", option->name, option->value);
        *(const char **)option->target = value;
        if (option->type == ADMIN_OPTION_CLUSTER)
            admin_cluster_option_add(option->name, value);
        return 0;
    case ADMIN_OPTION_TEXTS: {
        struct admin_texts *texts = option->target;
        if (texts->count == ADMIN_TEXTS_MAX)
            return admin_refuse("%s is given more than %d times", option->name, ADMIN_TEXTS_MAX);
        texts->items[texts->count++] = value;
        return 0;
    }
    default:
        return admin_option_read_amount(option, "" /* words */, value);
    }
}

/* Returns the option that `word` names in full: getopt_long also takes abbreviations, which the next new option could
 * break. `found` is its result for the word. Returns NULL after it has printed what is wrong. */
static const struct admin_option *option_find(const struct admin_usage *usage,
                                              const struct admin_option *options,
                                              size_t option_count, const char *word, int found)
{
    for (size_t j = 0; j < option_count; j++) {
        if (!is_option(word, options[j].name))
            continue;
        if (found == '?')
            admin_refuse("%s takes no value", options[j].name);
        else if (found == ':')
            admin_refuse("%s needs a value: %s %s", options[j].name, options[j].name,
                         options[j].value);
        return found == '?' || found == ':' ? NULL : &options[j];
    }
    struct admin_text typed;
    struct base_nearest nearest = {.word = typed.text};
    typed = admin_text("%.*s", (int)strcspn(word, "="), word);
    for (size_t j = 0; j < option_count; j++)
        base_nearest_offer(&nearest, options[j].name);
    base_nearest_offer(&nearest, "--help");
    if (nearest.name != NULL)
        admin_refuse("there is no option %s; did you mean %s?", word, nearest.name);
    else
        admin_refuse("there is no option %s; usage: %s (--help says more)", word,
                     as_typed(usage->synopsis).text);
    return NULL;
}

static int words_read(const struct admin_usage *usage, const struct admin_option *options,
                      size_t option_count, int argc, char **argv, size_t *ret_positional_count)
{
    struct option longs[OPTIONS_MAX + 1] = {0};
    for (size_t i = 0; i < option_count; i++)
        longs[i] = (struct option){
            options[i].name + 2,
            options[i].type == ADMIN_OPTION_FLAG ? no_argument : required_argument, NULL, 0};
    size_t positional_count = 0;
    optind = 0; /* Starts anew, since one command may run another. */
    for (int at = 1, found; (found = getopt_long(argc, argv, "-:y", longs, NULL)) != -1;
         at = optind) {
        char *word = argv[at];
        if (found == 1) {                          /* The word is no option. */
            argv[at] = argv[1 + positional_count]; /* admin_json_end must still find --json. */
            argv[1 + positional_count++] = word;
        } else if (base_program_asks_help(word)) {
            help_print(usage, options, option_count);
            return 0;
        } else if (!is_option(word, "--yes") || strchr(word, '=') != NULL ||
                   !ignores_yes(options, option_count)) {
            const struct admin_option *option =
                option_find(usage, options, option_count, word, found);
            if (option == NULL || option_take(option, optarg) != 0)
                return 2;
        }
    }
    for (int at = optind; at < argc; at++) { /* The words after "--". */
        char *word = argv[at];
        argv[at] = argv[1 + positional_count];
        argv[1 + positional_count++] = word;
    }
    if (positional_count < usage->positional_min || positional_count > usage->positional_max) {
        const char *problem =
            positional_count == 0 ? "an argument is missing" : "the number of arguments is wrong";
        return admin_refuse("%s; usage: %s (--help says more)", problem,
                            as_typed(usage->synopsis).text);
    }
    *ret_positional_count = positional_count;
    return -1;
}

int admin_options_read(const struct admin_usage *usage, const struct admin_option *options,
                       size_t option_count, int argc, char **argv, size_t *ret_positional_count)
{
    static const struct admin_option of_frame[] = {
        ADMIN_FLAG_OPTION("--dry-run", "show what would happen, and change nothing",
                          &admin_is_dry_run),
        ADMIN_YES_OPTION,
        ADMIN_FLAG_OPTION("--json", "the result for programs; the rest on standard error",
                          &admin_is_json),
    };
    struct admin_option all[OPTIONS_MAX];
    size_t count = 0;
    TORC_ASSERT(option_count + sizeof(of_frame) / sizeof(of_frame[0]) <= OPTIONS_MAX);
    for (; count < option_count; count++)
        all[count] = options[count];
    for (size_t i = 0; i < sizeof(of_frame) / sizeof(of_frame[0]); i++) {
        *(bool *)of_frame[i].target = false; /* One command may run another. */
        if (admin_frame_has(ADMIN_PLANS))
            all[count++] = of_frame[i];
    }
    size_t unused;
    int code = words_read(usage, all, count, argc, argv,
                          ret_positional_count != NULL ? ret_positional_count : &unused);
    if (code < 0 && admin_is_json && admin_frame_has(ADMIN_PRINTS_ONLY_TEXT))
        admin_json_divert_text();
    return code;
}
