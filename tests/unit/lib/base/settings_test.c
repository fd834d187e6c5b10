#include "lib/base/settings.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

struct config {
    bool insecure;
    uint64_t timeout_ms, cache, pause_ms, wait_ms;
    char *listen;
    struct base_settings_list seeds;
    int level;
    uint8_t cluster[BASE_SETTINGS_ID_SIZE];
};

static const char *address_check(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 ? NULL : "an address such as tcp://127.0.0.1:7401";
}

static const char *const levels[] = {"debug", "info", "warn", NULL};

#define AT(field) offsetof(struct config, field)
static const struct base_settings_item items[] = {
    {"insecure", BASE_SETTINGS_BOOL, 0, 0, "false", AT(insecure), "Listens anywhere.", NULL, NULL,
     0, BASE_SETTINGS_LOCAL, NULL},
    {"election_timeout_ms", BASE_SETTINGS_INTEGER, 50, 60000, "300", AT(timeout_ms),
     "Milliseconds.", NULL, NULL, 0, BASE_SETTINGS_LOCAL, NULL},
    {"state.cache_size", BASE_SETTINGS_SIZE, 1024, UINT64_C(1) << 40, "64MiB", AT(cache), "Cache.",
     NULL, NULL, 0, BASE_SETTINGS_LOCAL, NULL},
    {"state.pause", BASE_SETTINGS_DURATION, 1, 7200000, "1500ms", AT(pause_ms), "Pause.", NULL,
     NULL, 0, BASE_SETTINGS_LOCAL, NULL},
    {"listen", BASE_SETTINGS_STRING, 0, 0, "tcp://127.0.0.1:7401", AT(listen), "Address.", NULL,
     address_check, 0, BASE_SETTINGS_LOCAL, NULL},
    {"seeds", BASE_SETTINGS_LIST, 0, 0, "", AT(seeds), "Some nodes.", NULL, address_check, 0,
     BASE_SETTINGS_LOCAL, NULL},
    {"log.level", BASE_SETTINGS_ENUM, 0, 0, "info", AT(level), "Least level.", levels, NULL, 0,
     BASE_SETTINGS_LOCAL, NULL},
    {"wait_ms", BASE_SETTINGS_DURATION, 0, 10000, "1s", AT(wait_ms), "Wait.", NULL, NULL, 0,
     BASE_SETTINGS_LOCAL, NULL},
    {"cluster", BASE_SETTINGS_ID, 0, 0, NULL, AT(cluster), "The cluster's id.", NULL, NULL, 0,
     BASE_SETTINGS_LOCAL, NULL},
};
enum { ITEM_COUNT = sizeof(items) / sizeof(items[0]) };

static struct config config;
static struct base_settings *settings;
static struct base_settings_error error;

static void set_up(void)
{
    settings = base_settings_new(items, ITEM_COUNT, &config);
}

static void tear_down(void)
{
    base_settings_free(settings);
}

static enum torc_status parse(const char *text)
{
    return base_settings_parse(settings, "f.yaml", base_bytes_text(text), &error);
}

static void expect_refusal(const char *text, const char *message)
{
    cr_assert_eq(parse(text), TORC_MALFORMED, "%s", text);
    cr_assert_str_eq(error.text, message);
    base_settings_free(settings);
    settings = base_settings_new(items, ITEM_COUNT, &config);
}

static const char *value_of(const char *name)
{
    static char buffer[256];
    for (size_t i = 0; i < base_settings_count(settings); i++) {
        if (strcmp(base_settings_name(settings, i), name) == 0)
            return base_settings_value(settings, i, buffer, sizeof(buffer));
    }
    return "no such setting";
}

/* Settings that are not given have their default. */
TEST_BODY(settings, defaults_fill_the_target, set_up, tear_down)
{
    cr_assert_eq(config.timeout_ms, 300);
    cr_assert_eq(config.cache, 64 << 20);
    cr_assert_eq(config.pause_ms, 1500);
    cr_assert_str_eq(config.listen, "tcp://127.0.0.1:7401");
    cr_assert_eq(config.seeds.count, 0);
    cr_assert_eq(config.level, 1);
    cr_assert(!config.insecure);
}

/* A file can set every type. Nested names are the same as dotted names. */
TEST_BODY(settings, file_sets_every_type, set_up, tear_down)
{
    cr_assert_eq(parse("# a comment\n"
                       "insecure: true\n"
                       "election_timeout_ms: 500\n"
                       "state:\n"
                       "  cache_size: 1GiB\n"
                       "  pause: 2m\n"
                       "listen: 'tcp://127.0.0.1:1'\n"
                       "seeds: [tcp://a:1, \"tcp://b:2\"]\n"
                       "log.level: warn\n"
                       "cluster: 00112233445566778899aabbccddeeff\n"),
                 TORC_OK, "%s", error.text);
    cr_assert(config.insecure);
    cr_assert_eq(config.timeout_ms, 500);
    cr_assert_eq(config.cache, 1 << 30);
    cr_assert_eq(config.pause_ms, 120000);
    cr_assert_str_eq(config.listen, "tcp://127.0.0.1:1");
    cr_assert_eq(config.seeds.count, 2);
    cr_assert_str_eq(config.seeds.items[1], "tcp://b:2");
    cr_assert_eq(config.level, 2);
    cr_assert_eq(config.cluster[15], 0xff);
    cr_assert_eq(base_settings_complete(settings, &error), TORC_OK);
}

/* An empty file, a file with only a comment, and a file with only "---" are valid. */
TEST_BODY(settings, empty_files_are_right, set_up, tear_down)
{
    cr_assert_eq(parse(""), TORC_OK);
    cr_assert_eq(parse("# nothing\n"), TORC_OK);
    cr_assert_eq(parse("---\n"), TORC_OK);
    cr_assert_eq(parse("log:\n#  level: info\n"), TORC_OK);
}

/* An error names the file, line and column, the value found, and what is expected. */
TEST_BODY(settings, wrong_values_are_placed_and_explained, set_up, tear_down)
{
    expect_refusal("insecure: true\nelection_timeout_ms: fast\n",
                   "f.yaml:2:22: election_timeout_ms is fast; it must be a whole number from 50 to "
                   "60000");
    expect_refusal("election_timeout_ms: 49\n",
                   "f.yaml:1:22: election_timeout_ms is 49; it must be a whole number from 50 to "
                   "60000");
    expect_refusal("election_timeout_ms: 18446744073709551666\n",
                   "f.yaml:1:22: election_timeout_ms is 18446744073709551666; it must be a whole "
                   "number from 50 to 60000");
    expect_refusal("state: {cache_size: 16777217TiB}\n",
                   "f.yaml:1:21: state.cache_size is 16777217TiB; it must be a size from 1KiB to "
                   "1TiB, such as 64MiB (units: B, KiB, MiB, GiB, TiB, kB, MB, GB, TB)");
    expect_refusal("state.pause: 10\n",
                   "f.yaml:1:14: state.pause is 10; it must be a duration from 1ms to 2h, such as "
                   "300ms or 10s (units: ms, s, m, h, d, w)");
    expect_refusal("insecure: 1\n", "f.yaml:1:11: insecure is 1; it must be true or false");
    expect_refusal("log: {level: \"lo ud\\n\"}\n",
                   "f.yaml:1:14: log.level is \"lo ud\\x0a\"; it must be one of debug, info, warn");
    expect_refusal("cluster: 00112233-4455-6677-8899-aabbccddeeff\n",
                   "f.yaml:1:10: cluster is 00112233-4455-6677-8899-aabbccddeeff; it must be 32 "
                   "hexadecimal digits (0-9, a-f)");
    expect_refusal("seeds:\n  - tcp://a:1\n  - b\n",
                   "f.yaml:3:5: seeds is b; it must be an address such as tcp://127.0.0.1:7401");
    expect_refusal(
        "listen: 7401\n",
        "f.yaml:1:9: listen is 7401; it must be an address such as tcp://127.0.0.1:7401");
}

/* Values have several spellings. All that are unambiguous are accepted. */
TEST_BODY(settings, ordinary_spellings_are_taken, set_up, tear_down)
{
    static const char *const texts[][3] = {
        {"insecure: yes\n", "insecure", "true"},
        {"insecure: True\n", "insecure", "true"},
        {"insecure: OFF\n", "insecure", "false"},
        {"state: {cache_size: 128 MiB}\n", "state.cache_size", "128MiB"},
        {"state.cache_size: 128mib\n", "state.cache_size", "128MiB"},
        {"state.pause: 10 s\n", "state.pause", "10s"},
        {"wait_ms: 200\n", "wait_ms", "200ms"},
        {"wait_ms: 2s\n", "wait_ms", "2s"},
        {"log.level: WARN\n", "log.level", "warn"},
        {"seeds: tcp://a:1, tcp://b:1\n", "seeds", "tcp://a:1,tcp://b:1"},
        {"cluster: 00112233445566778899AABBCCDDEEFF\n", "cluster",
         "00112233445566778899aabbccddeeff"},
        {"\xef\xbb\xbflog:\r\n  level:\twarn\r\n", "log.level", "warn"},
        {"# one\r\n\xef\xbb\xbflog:\t\r\n\t\r\n  level: warn\r", "log.level", "warn"},
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        cr_assert_eq(parse(texts[i][0]), TORC_OK, "%s: %s", texts[i][0], error.text);
        cr_assert_str_eq(value_of(texts[i][1]), texts[i][2]);
        base_settings_free(settings);
        settings = base_settings_new(items, ITEM_COUNT, &config);
    }
    /* "M" is refused: it may mean 1,000,000 or 1,048,576 bytes. */
    cr_assert_eq(parse("state.cache_size: 128 M\n"), TORC_MALFORMED);
    cr_assert_not_null(strstr(error.text, "units: B, KiB, MiB, GiB, TiB"));
}

/* All errors of a file are reported at once, and the valid values are set. */
TEST_BODY(settings, all_errors_are_reported, set_up, tear_down)
{
    expect_refusal("election_timeout_ms: 1\n"
                   "volume: {deep: [a, {b: c}]}\n"
                   "log: info\n"
                   "[a, b]: {c: d}\n"
                   "seeds: [x, tcp://a:1, [y]]\n"
                   "insecure: {a: b}\n"
                   "state: {cache_size: 1, pause: 1s}\n",
                   "f.yaml:1:22: election_timeout_ms is 1; it must be a whole number from 50 to "
                   "60000\n"
                   "f.yaml:2:1: there is no setting volume; --help lists all\n"
                   "f.yaml:3:6: log is a group of settings, such as log.level, not a setting\n"
                   "f.yaml:4:1: expected the name of a setting\n"
                   "f.yaml:5:9: seeds is x; it must be an address such as tcp://127.0.0.1:7401\n"
                   "f.yaml:5:23: an element of a list must be a plain text\n"
                   "f.yaml:6:11: insecure must be true or false, not a mapping\n"
                   "f.yaml:7:21: state.cache_size is 1; it must be a size from 1KiB to 1TiB, such "
                   "as 64MiB (units: B, KiB, MiB, GiB, TiB, kB, MB, GB, TB)");
    cr_assert_eq(parse("election_timeout_ms: 1\nstate.pause: 3s\nlisten: 'x"), TORC_MALFORMED);
    cr_assert_eq(error.count, 2);
    cr_assert_str_eq(value_of("state.pause"), "3s");
}

/* If there are too many errors, the message says that there are more. */
TEST_BODY(settings, many_flaws_are_cut, set_up, tear_down)
{
    static char text[20000];
    size_t used = 0;
    for (int i = 0; i < 500; i++)
        used += (size_t)snprintf(text + used, sizeof(text) - used, "unknown-%d: 1\n", i);
    cr_assert_eq(parse(text), TORC_MALFORMED);
    cr_assert_eq(error.count, 500);
    cr_assert(strlen(error.text) < sizeof(error.text));
    const char *end = error.text + strlen(error.text) - strlen("\n(there are more errors)");
    cr_assert_str_eq(end, "\n(there are more errors)");
}

/* An error about two settings names both values and the place that set one of them. It is left out
 * if one of the values was refused already. */
TEST_BODY(settings, rules_name_the_place_and_the_value, set_up, tear_down)
{
    error = (struct base_settings_error){0};
    cr_assert_eq(parse("\nelection_timeout_ms: 60\n"), TORC_OK);
    base_settings_flaw(settings, &error, "state.pause", "election_timeout_ms", "must be %s",
                       "less");
    cr_assert_str_eq(error.text, "f.yaml:2: state.pause (1500ms) must be less");
    error = (struct base_settings_error){0};
    base_settings_flaw(settings, &error, "state.pause", NULL, "is odd");
    cr_assert_str_eq(error.text, "state.pause (1500ms) is odd");
    cr_assert_eq(base_settings_set(settings, "state.pause=2s", &error), TORC_OK);
    base_settings_flaw(settings, &error, "state.pause", NULL, "is odd");
    cr_assert_str_eq(error.text, "--set: state.pause (2s) is odd");
    cr_assert_eq(base_settings_set(settings, "state.pause=x", &error), TORC_MALFORMED);
    error = (struct base_settings_error){0};
    base_settings_flaw(settings, &error, "election_timeout_ms", "state.pause", "is odd");
    cr_assert_eq(error.count, 0);
}

/* A list may require a minimum number of elements, in a file and with --set. */
Test(settings, lists_can_need_elements)
{
    struct config plain;
    const struct base_settings_item item = {
        "seeds", BASE_SETTINGS_LIST,  1,   0, NULL, AT(seeds), "Some nodes.", NULL, address_check,
        0,       BASE_SETTINGS_LOCAL, NULL};
    const char wanted[] = "seeds is empty; it must be a list of at least 1: an address such as "
                          "tcp://127.0.0.1:7401";
    struct base_settings *one = base_settings_new(&item, 1, &plain);
    cr_assert_eq(base_settings_parse(one, "f", base_bytes_text("seeds: []\n"), &error),
                 TORC_MALFORMED);
    cr_assert_str_eq(error.text + strlen("f:1:8: "), wanted);
    cr_assert_eq(base_settings_set(one, "seeds=", &error), TORC_MALFORMED);
    cr_assert_str_eq(error.text + strlen("--set: "), wanted);
    /* The value is wrong, but not missing. */
    cr_assert_eq(base_settings_complete(one, &error), TORC_OK);
    cr_assert_eq(base_settings_set(one, "seeds=tcp://a:1", &error), TORC_OK);
    base_settings_free(one);
}

/* An error about an unknown name gives its line and column, and a similar known name. */
TEST_BODY(settings, unknown_names_are_refused_with_the_nearest, set_up, tear_down)
{
    expect_refusal("insecure: true\nvolume: 3\n",
                   "f.yaml:2:1: there is no setting volume; --help lists all");
    expect_refusal("lo: {level: info}\n", "f.yaml:1:1: there is no setting lo; --help lists all");
    expect_refusal("elction_timeout_ms: 3\n", "f.yaml:1:1: there is no setting elction_timeout_ms; "
                                              "did you mean election_timeout_ms?");
    expect_refusal("log:\n  levle: info\n",
                   "f.yaml:2:3: there is no setting log.levle; did you mean log.level?");
}

/* Each YAML structure that settings do not allow has its own error. */
TEST_BODY(settings, wrong_shapes_are_refused, set_up, tear_down)
{
    expect_refusal("- a\n", "f.yaml:1:1: settings must be written as \"name: value\" lines");
    expect_refusal("insecure\n", "f.yaml:1:1: settings must be written as \"name: value\" lines");
    expect_refusal("insecure: [true]\n", "f.yaml:1:11: insecure must be true or false, not a list");
    expect_refusal("listen: {a: b}\n", "f.yaml:1:9: listen must be a text, not a mapping");
    expect_refusal("log: info\n",
                   "f.yaml:1:6: log is a group of settings, such as log.level, not a setting");
    expect_refusal("[a]: b\n", "f.yaml:1:1: expected the name of a setting");
    expect_refusal("seeds: [[a]]\n", "f.yaml:1:9: an element of a list must be a plain text");
    expect_refusal("listen: \"tcp://a\\0b\"\n", "f.yaml:1:9: a text must not hold a NUL byte");
    expect_refusal("insecure: true\n---\ninsecure: true\n",
                   "f.yaml:2:1: settings must be a single document: remove the line \"---\"");
    expect_refusal("insecure: true\ninsecure: true\n",
                   "f.yaml:2:1: insecure is given twice; the first is on line 1: remove one of "
                   "them");
    expect_refusal("listen: 'x\n", "f.yaml:2:1: this is not YAML: found unexpected end of stream");
}

/* Invalid YAML is refused wherever it is in the file, and so is a NUL byte. */
TEST_BODY(settings, invalid_yaml_is_refused_everywhere, set_up, tear_down)
{
    static const char *const texts[] = {"\"",
                                        "%YAML 9.9\n---\n",
                                        "listen: 'x",
                                        "log: {",
                                        "log: {level: 'x",
                                        "log: \"",
                                        "seeds: [",
                                        "log: 'x",
                                        "seeds: [tcp://a, 'x",
                                        "insecure: true\n\"",
                                        "--- {}\n%",
                                        "insecure: true\n...\n%",
                                        "--- \"",
                                        "{'x"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        cr_assert_eq(parse(texts[i]), TORC_MALFORMED, "%s", texts[i]);
        cr_assert_not_null(strstr(error.text, "this is not YAML: "), "%s: %s", texts[i],
                           error.text);
        base_settings_free(settings);
        settings = base_settings_new(items, ITEM_COUNT, &config);
    }
    cr_assert_eq(base_settings_parse(settings, "f.yaml", base_bytes_of("\xff\xff", 2), &error),
                 TORC_MALFORMED);
    cr_assert_not_null(strstr(error.text, "f.yaml: line 1 is not UTF-8"));
    cr_assert_eq(parse("insecure: true\n# \x1a \n"), TORC_MALFORMED);
    cr_assert_not_null(strstr(error.text, "f.yaml:2:"), "%s", error.text);
    cr_assert_not_null(strstr(error.text, "save the file as UTF-8"), "%s", error.text);
    expect_refusal("seeds: [\"tcp://a\\0b\"]\n", "f.yaml:1:9: a text must not hold a NUL byte");
    expect_refusal("\"insecure\\0b\": true\n", "f.yaml:1:1: a text must not hold a NUL byte");
    expect_refusal("insecure: &a true\nlisten: *a\n",
                   "f.yaml:2:9: listen must be a text, not an alias");
}

/* An element of a list must not be empty, and must not have a comma. */
TEST_BODY(settings, elements_of_lists_have_no_comma, set_up, tear_down)
{
    static const char *const refused[] = {"", "tcp://a,tcp://b"};
    struct config plain;
    const struct base_settings_item item = {
        "names", BASE_SETTINGS_LIST,  0,   0, "", AT(seeds), "Some names.", NULL, NULL,
        0,       BASE_SETTINGS_LOCAL, NULL};
    for (size_t i = 0; i < 2; i++) {
        struct base_settings *names = base_settings_new(&item, 1, &plain);
        char text[64];
        snprintf(text, sizeof(text), "names: [a, '%s']\n", refused[i]);
        cr_assert_eq(base_settings_parse(names, "f.yaml", base_bytes_text(text), &error),
                     TORC_MALFORMED);
        cr_assert_not_null(strstr(error.text, "it must be a text that is not empty and has no "
                                              "comma"));
        base_settings_free(names);
    }
    struct base_settings *names = base_settings_new(&item, 1, &plain);
    cr_assert_eq(base_settings_set(names, "names=a,,b", &error), TORC_MALFORMED);
    cr_assert_eq(plain.seeds.count, 0);
    cr_assert_eq(base_settings_set(names, "names=a,b", &error), TORC_OK);
    cr_assert_eq(plain.seeds.count, 2);
    cr_assert_eq(base_settings_set(names, "names=", &error), TORC_OK);
    cr_assert_eq(plain.seeds.count, 0);
    base_settings_free(names);
}

/* An id has exactly 32 hexadecimal digits. */
TEST_BODY(settings, ids_are_digits_at_each_place, set_up, tear_down)
{
    static const char others[] = {'/', ':', '`', 'g', '@', 'G', ' '};
    for (size_t at = 0; at < 2 * BASE_SETTINGS_ID_SIZE; at++) {
        for (size_t i = 0; i < sizeof(others); i++) {
            char text[] = "cluster=00112233445566778899aabbccddeeff";
            text[strlen("cluster=") + at] = others[i];
            cr_assert_eq(base_settings_set(settings, text, &error), TORC_MALFORMED, "%s", text);
        }
    }
    cr_assert_eq(base_settings_set(settings, "cluster=0011", &error), TORC_MALFORMED);
}

/* A name that is longer than every setting's name is unknown, and the error shows only a part of
 * it. */
TEST_BODY(settings, long_names_are_unknown, set_up, tear_down)
{
    char name[600], text[700];
    memset(name, 'n', sizeof(name) - 1);
    for (size_t size = 100; size < sizeof(name); size += 1) {
        name[size] = '\0';
        snprintf(text, sizeof(text), "log:\n  %s: info\n", name);
        cr_assert_eq(parse(text), TORC_MALFORMED);
        cr_assert_eq(strncmp(error.text, "f.yaml:2:3: there is no setting log.nnn", 38), 0, "%s",
                     error.text);
        snprintf(text, sizeof(text), "%s=info", name);
        cr_assert_eq(base_settings_set(settings, text, &error), TORC_MALFORMED);
        base_settings_free(settings);
        settings = base_settings_new(items, ITEM_COUNT, &config);
        name[size] = 'n';
    }
    cr_assert_eq(base_settings_set(settings, "=info", &error), TORC_MALFORMED);
    cr_assert_not_null(strstr(error.text, "it must be NAME=VALUE"));
}

/* A minimum of 0 is allowed. A string without a check accepts any text. */
Test(settings, least_values_and_plain_texts)
{
    static const struct base_settings_item plain[] = {
        {"size", BASE_SETTINGS_SIZE, 0, 2048, "0", AT(cache), "A size.", NULL, NULL, 0,
         BASE_SETTINGS_LOCAL, NULL},
        {"name", BASE_SETTINGS_STRING, 0, 0, "", AT(listen), "A name.", NULL, NULL, 0,
         BASE_SETTINGS_LOCAL, NULL},
    };
    struct config target;
    char buffer[64];
    struct base_settings *two = base_settings_new(plain, 2, &target);
    cr_assert_str_eq(base_settings_value(two, 0, buffer, sizeof(buffer)), "0B");
    cr_assert_eq(base_settings_set(two, "size=3KiB", &error), TORC_MALFORMED);
    cr_assert_str_eq(error.text, "--set: size is 3KiB; it must be a size from 0B to 2KiB, such as "
                                 "2KiB (units: B, KiB, MiB, GiB, TiB, kB, MB, GB, TB)");
    cr_assert_eq(base_settings_set(two, "name=a, b", &error), TORC_OK);
    cr_assert_str_eq(target.listen, "a, b");
    base_settings_free(two);
}

/* NULL is a no-op. */
Test(settings, free_takes_null)
{
    base_settings_free(NULL);
}

/* A file that is too large, cannot be opened or cannot be read is refused. */
TEST_BODY(settings, files_that_cannot_be_read_are_refused, set_up, tear_down)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    scratch_make(dir);
    cr_assert_eq(base_settings_load(settings, dir, &error), TORC_IO);
    cr_assert_not_null(strstr(error.text, "cannot be read: "));
    snprintf(path, sizeof(path), "%s/f.yaml", dir);
    cr_assert_eq(base_settings_load(settings, path, &error), TORC_IO);
    cr_assert_not_null(strstr(error.text, "cannot be opened: "));
    char *large = malloc(BASE_SETTINGS_FILE_SIZE_MAX + 2);
    memset(large, '#', BASE_SETTINGS_FILE_SIZE_MAX + 1);
    large[BASE_SETTINGS_FILE_SIZE_MAX + 1] = '\0';
    scratch_write(dir, "f.yaml", large);
    cr_assert_eq(base_settings_load(settings, path, &error), TORC_MALFORMED);
    cr_assert_not_null(strstr(error.text, "bytes; at most"));
    large[BASE_SETTINGS_FILE_SIZE_MAX] = '\0';
    scratch_write(dir, "f.yaml", large);
    cr_assert_eq(base_settings_load(settings, path, &error), TORC_OK);
    free(large);
    scratch_remove(dir);
}

/* --check-config prints the origin of each value, and leaves out settings without a value. */
TEST_BODY(settings, printed_values_name_their_origin, set_up, tear_down)
{
    char *text;
    size_t size;
    cr_assert_eq(parse("\nlog.level: warn\n"), TORC_OK);
    cr_assert_eq(base_settings_set(settings, "insecure=true", &error), TORC_OK);
    FILE *out = open_memstream(&text, &size);
    base_settings_print(settings, out);
    fclose(out);
    cr_assert_not_null(strstr(text, "log.level: 'warn'  # line 2\n"));
    cr_assert_not_null(strstr(text, "insecure: 'true'  # --set\n"));
    cr_assert_not_null(strstr(text, "listen: 'tcp://127.0.0.1:7401'  # default\n"));
    cr_assert_null(strstr(text, "cluster"));
    free(text);
}

/* --set takes precedence over the file. An invalid --set changes nothing. */
TEST_BODY(settings, set_overrides_and_refuses, set_up, tear_down)
{
    cr_assert_eq(parse("seeds: [tcp://a:1]\nstate.cache_size: 1MiB\n"), TORC_OK);
    cr_assert_eq(base_settings_set(settings, "seeds=tcp://b:1,tcp://c:1", &error), TORC_OK);
    cr_assert_eq(config.seeds.count, 2);
    cr_assert_str_eq(config.seeds.items[0], "tcp://b:1");
    cr_assert_eq(base_settings_set(settings, "state.cache_size=2KiB", &error), TORC_OK);
    cr_assert_eq(config.cache, 2048);

    cr_assert_eq(base_settings_set(settings, "seeds=tcp://d:1,no", &error), TORC_MALFORMED);
    cr_assert_str_eq(error.text, "--set: seeds is tcp://d:1,no; it must be an address such as "
                                 "tcp://127.0.0.1:7401");
    cr_assert_str_eq(config.seeds.items[0], "tcp://b:1");
    cr_assert_eq(base_settings_set(settings, "seeds", &error), TORC_MALFORMED);
    cr_assert_str_eq(error.text,
                     "--set seeds: it must be NAME=VALUE, such as --set log.level=debug");
    cr_assert_eq(base_settings_set(settings, "sed=1", &error), TORC_MALFORMED);
    cr_assert_str_eq(error.text, "--set: there is no setting sed; did you mean seeds?");
}

/* Settings without a default are required. */
TEST_BODY(settings, missing_required_settings_are_named, set_up, tear_down)
{
    cr_assert_eq(base_settings_complete(settings, &error), TORC_INVALID);
    cr_assert_str_eq(error.text, "cluster is missing; it must be 32 hexadecimal digits (0-9, a-f) "
                                 "(The cluster's id.)");
    cr_assert_str_eq(value_of("cluster"), "");
    cr_assert_eq(base_settings_set(settings, "cluster=00112233445566778899aabbccddeeff", &error),
                 TORC_OK);
    cr_assert_eq(base_settings_complete(settings, &error), TORC_OK);
    cr_assert_str_eq(value_of("cluster"), "00112233445566778899aabbccddeeff");
}

/* Values are printed in the largest unit that is exact. */
TEST_BODY(settings, values_print_as_they_are_written, set_up, tear_down)
{
    cr_assert_str_eq(value_of("state.cache_size"), "64MiB");
    cr_assert_str_eq(value_of("state.pause"), "1500ms");
    cr_assert_str_eq(value_of("log.level"), "info");
    cr_assert_eq(base_settings_set(settings, "state.cache_size=65535KiB", &error), TORC_OK);
    cr_assert_str_eq(value_of("state.cache_size"), "65535KiB");
    cr_assert_eq(base_settings_set(settings, "state.cache_size=1500", &error), TORC_OK);
    cr_assert_str_eq(value_of("state.cache_size"), "1500B");
    cr_assert_eq(base_settings_set(settings, "seeds=tcp://b,tcp://c", &error), TORC_OK);
    cr_assert_str_eq(value_of("seeds"), "tcp://b,tcp://c");
}

/* The output of --check-config is a valid file with the same settings. */
TEST_BODY(settings, printed_values_read_back, set_up, tear_down)
{
    cr_assert_eq(parse("seeds: [\"tcp://it's\", 'tcp://#: {b}']\nstate: {pause: 61s}\n"
                       "cluster: 00112233445566778899aabbccddeeff\n"),
                 TORC_OK);
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    base_settings_print(settings, out);
    fclose(out);
    struct config again;
    struct base_settings *other = base_settings_new(items, ITEM_COUNT, &again);
    cr_assert_eq(base_settings_parse(other, "printed", base_bytes_of(text, size), &error), TORC_OK,
                 "%s", error.text);
    for (size_t i = 0; i < ITEM_COUNT; i++) {
        char a[256], b[256];
        cr_assert_str_eq(base_settings_value(settings, i, a, sizeof(a)),
                         base_settings_value(other, i, b, sizeof(b)));
    }
    base_settings_free(other);
    free(text);
}

/* A value that does not fit into the buffer is cut. */
TEST_BODY(settings, long_values_are_cut, set_up, tear_down)
{
    cr_assert_eq(base_settings_set(settings, "listen=tcp://0123456789", &error), TORC_OK);
    cr_assert_eq(base_settings_set(settings, "cluster=00112233445566778899aabbccddeeff", &error),
                 TORC_OK);
    for (size_t i = 0; i < ITEM_COUNT; i++) {
        char buffer[9] = "12345678";
        base_settings_value(settings, i, buffer, 8);
        cr_assert(strlen(buffer) < 8);
        cr_assert_eq(buffer[8], '\0');
    }
}

static void always_odd(const struct base_settings *checked, const void *target,
                       struct base_settings_error *flaws, struct base_settings_error *notes)
{
    (void)notes;
    cr_assert_eq(target, &config);
    if (config.timeout_ms == 333)
        base_settings_flaw(checked, flaws, "election_timeout_ms", NULL, "is odd");
}

static int start(char **words)
{
    static const char *const commands[] = {"format", NULL};
    static const struct base_settings_program program = {"torc-test", "torc-test --config FILE\n",
                                                         commands, always_odd};
    int count = 0;
    while (words[count] != NULL)
        count++;
    int code = base_settings_start(settings, &program, count, words);
    base_settings_free(settings);
    settings = base_settings_new(items, ITEM_COUNT, &config);
    return code;
}
#define START(...) start((char *[]){(char *)"torc-test", __VA_ARGS__, NULL})
#define WORD(text) (char *)(uintptr_t)(text)

/* base_settings_start returns -1 only if everything is valid. The file may come after --set. */
TEST_BODY(settings, start_reads_the_command_line, set_up, tear_down)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/f.yaml", scratch_make(dir));
    scratch_write(dir, "f.yaml", "cluster: 00112233445566778899aabbccddeeff\nlog.level: debug\n");
    cr_assert_eq(START(WORD("--set=log.level=warn"), WORD("--config"), path), -1);
    cr_assert_eq(START(WORD("--config"), path, WORD("--check-config")), 0);
    cr_assert_eq(START(WORD("--help")), 0);
    cr_assert_eq(START(WORD("help")), 0);
    cr_assert_eq(START(WORD("-h")), 0);
    cr_assert_eq(START(WORD("--version")), 0);
    cr_assert_eq(START(WORD("-V")), 0);
    const char *const wrong[] = {"--sat", "--settle", "--set", "--config", "fromat", path};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_eq(START(WORD("--config"), path, WORD(wrong[i])), 2, "%s", wrong[i]);
    cr_assert_eq(START(WORD("--config"), path, WORD("--set"), WORD("a=b")), 2);
    cr_assert_eq(START(WORD("--check-config")), 2); /* The cluster id is missing. */
    scratch_remove(dir);
    cr_assert_eq(START(WORD("--config"), path), 2);
}

/* If a file is not valid YAML, missing settings are not reported: they may be in the rest of the
 * file. */
TEST_BODY(settings, broken_files_miss_nothing, set_up, tear_down)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16], said[1024];
    snprintf(path, sizeof(path), "%s/f.yaml", scratch_make(dir));
    scratch_write(dir, "f.yaml",
                  "log:\n\tlevel: info\ncluster: 00112233445566778899aabbccddeeff\n");
    cr_redirect_stderr();
    cr_assert_eq(START(WORD("--config"), path), 2);
    fflush(stderr);
    said[fread(said, 1, sizeof(said) - 1, cr_get_redirected_stderr())] = '\0';
    cr_assert_not_null(strstr(said, "f.yaml:2:"), "%s", said);
    cr_assert_not_null(strstr(said, "spaces"), "%s", said);
    cr_assert_null(strstr(said, "missing"), "%s", said);
    scratch_remove(dir);
}

/* A start and --check-config apply the same rules. */
TEST_BODY(settings, start_and_check_refuse_the_same, set_up, tear_down)
{
    char cluster[] = "--set=cluster=00112233445566778899aabbccddeeff";
    char odd[] = "--set=election_timeout_ms=333";
    cr_assert_eq(START(cluster), -1);
    cr_assert_eq(START(cluster, odd), 2);
    cr_assert_eq(START(cluster, odd, WORD("--check-config")), 2);
    cr_assert_eq(START(odd), 2); /* The cluster id is missing too. */
}

Test(settings, an_integer_that_counts_time_takes_a_duration_and_stays_a_bare_number)
{
    static const struct {
        enum base_settings_type type;
        const char *assignment, *written;
    } cases[] = {
        {BASE_SETTINGS_SECONDS, "x=7", "7"},
        {BASE_SETTINGS_SECONDS, "x=1.5m", "90"},
        {BASE_SETTINGS_SECONDS, "x=500ms", NULL},
        {BASE_SETTINGS_SECONDS, "x=6M", NULL},
        {BASE_SETTINGS_MILLISECONDS, "x=2.000", NULL},
        {BASE_SETTINGS_MILLISECONDS, "x=7", "7"},
        {BASE_SETTINGS_MILLISECONDS, "x=2s", "2000"},
        {BASE_SETTINGS_MICROSECONDS, "x=7", "7"},
        {BASE_SETTINGS_MICROSECONDS, "x=0.5ms", "500"},
        {BASE_SETTINGS_INTEGER, "x=1kB", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct base_settings_item item = {
            .name = "x", .type = cases[i].type, .max = 5000, .preset = "1"};
        uint64_t field;
        char text[BASE_SETTINGS_NUMBER_SIZE];
        struct base_settings *one = base_settings_new(&item, 1, &field);
        cr_assert_eq(base_settings_set(one, cases[i].assignment, &error) == TORC_OK,
                     cases[i].written != NULL);
        cr_assert_str_eq(base_settings_value(one, 0, text, sizeof(text)),
                         cases[i].written != NULL ? cases[i].written : "1");
        base_settings_free(one);
    }
}
