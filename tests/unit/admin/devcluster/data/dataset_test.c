#include "admin/devcluster/data/dataset.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/scratch.h"

static struct admin_dataset dataset;
static bool verbatim;

static const char *parse(const char *text, size_t *ret_line)
{
    uint8_t *copy = (uint8_t *)strdup(text);
    const char *flaw = admin_dataset_parse(copy, strlen(text), verbatim, &dataset, ret_line);
    if (flaw != NULL)
        free(copy);
    return flaw;
}

static void expect_pair(size_t i, const char *key, const char *value)
{
    cr_assert(base_bytes_equal(dataset.pairs[i].key, base_bytes_text(key)));
    cr_assert(base_bytes_equal(dataset.pairs[i].value, base_bytes_text(value)), "%s", key);
}

/* The first TAB of a line ends the key. Blank lines have no effect, and the last line needs no line
 * end. */
Test(dataset, a_line_is_a_key_and_its_value)
{
    size_t line;
    cr_assert_null(parse("\na\t1\n\nb\tx\ty\nc\t", &line));
    cr_assert_eq(dataset.count, 3);
    expect_pair(0, "a", "1");
    expect_pair(1, "b", "x\ty");
    expect_pair(2, "c", "");
    cr_assert_eq(dataset.bytes, 3 + 1 + 3);
    admin_dataset_free(&dataset);
}

/* The key of a stanza is in its first line, and the value is the block without its last line
 * end. */
Test(dataset, a_stanza_has_its_key_in_the_first_line)
{
    size_t line;
    cr_assert_null(
        parse("\n\nPackage: a\nVersion: 1\n text\tx\n\n\nPackage: b\nVersion: 2", &line));
    cr_assert_eq(dataset.count, 2);
    expect_pair(0, "a", "Package: a\nVersion: 1\n text\tx");
    expect_pair(1, "b", "Package: b\nVersion: 2");
    admin_dataset_free(&dataset);
}

/* The marks and line ends that editors and spreadsheets add do not get into keys and values. */
Test(dataset, marks_and_line_ends_are_dropped)
{
    static const char *const texts[] = {"\xef\xbb\xbf"
                                        "a\t1\nb\t2 \r3\n",
                                        "a\t1\r\nb\t2 \r3\r\n", "   \na\t1\n  \nb\t2 \r3"};
    size_t line;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        cr_assert_null(parse(texts[i], &line));
        cr_assert_eq(dataset.count, 2);
        expect_pair(0, "a", "1");
        expect_pair(1, "b", "2 \r3");
        admin_dataset_free(&dataset);
    }
    cr_assert_null(parse("a\t1\rb\t2\r", &line));
    expect_pair(1, "b", "2");
    admin_dataset_free(&dataset);
    cr_assert_null(parse("Package: a\r\nVersion: 1\r\n\r\nPackage: b\r\n", &line));
    expect_pair(0, "a", "Package: a\nVersion: 1");
    expect_pair(1, "b", "Package: b");
    admin_dataset_free(&dataset);
}

/* The byte order mark tells the byte order of UTF-16. */
Test(dataset, files_in_utf16_are_read)
{
    static const uint8_t texts[2][12] = {
        {0xff, 0xfe, 0xfc, 0, '\t', 0, 0xac, 0x20, '\r', 0, '\n', 0},
        {0xfe, 0xff, 0, 0xfc, 0, '\t', 0x20, 0xac, 0, '\r', 0, '\n'}};
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/pairs.tsv", scratch_make(dir));
    for (size_t i = 0; i < 2; i++) {
        FILE *out = fopen(path, "we");
        cr_assert_eq(fwrite(texts[i], 1, sizeof(texts[i]), out), sizeof(texts[i]));
        fclose(out);
        cr_assert_eq(admin_dataset_read_file(path, false, &dataset), 0);
        cr_assert_eq(dataset.count, 1);
        expect_pair(0, "\xc3\xbc", "\xe2\x82\xac");
        admin_dataset_free(&dataset);
    }
    scratch_remove(dir);
}

/* A key that occurs several times has one pair, with its last value. */
Test(dataset, the_last_value_of_a_key_counts)
{
    size_t line;
    cr_assert_null(parse("a\t1\nb\t2\na\t3\nb\t4\na\t5\n", &line));
    cr_assert_eq(dataset.count, 2);
    expect_pair(0, "a", "5");
    expect_pair(1, "b", "4");
    admin_dataset_free(&dataset);
}

/* Each of many keys occurs twice, and keeps its second value. */
Test(dataset, many_repeated_keys_are_merged)
{
    enum { KEYS = 5000 };
    char *text;
    size_t size, line;
    FILE *out = open_memstream(&text, &size);
    for (int i = 0; i < 2 * KEYS; i++)
        fprintf(out, "key%d\t%d\n", i % KEYS, i);
    fclose(out);
    cr_assert_null(admin_dataset_parse((uint8_t *)text, size, false, &dataset, &line));
    cr_assert_eq(dataset.count, KEYS);
    for (size_t i = 0; i < KEYS; i++) {
        char key[16], value[16];
        snprintf(key, sizeof(key), "key%zu", i);
        snprintf(value, sizeof(value), "%zu", i + KEYS);
        expect_pair(i, key, value);
    }
    admin_dataset_free(&dataset);
}

/* The error about a bad line has the number of that line. */
Test(dataset, errors_name_the_line)
{
    size_t line = 0;
    cr_assert_str_eq(parse("a\t1\nb 2\n", &line), "a TAB is missing between key and value");
    cr_assert_eq(line, 2);
    cr_assert_str_eq(parse("a\t1\n\t2\n", &line), "the key is empty");
    cr_assert_eq(line, 2);
    cr_assert_not_null(parse("Package: a\n\nnonsense\n", &line));
    cr_assert_eq(line, 3);
    cr_assert_str_eq(parse("", &line), "the file has no keys; it needs lines \"key<TAB>value\"");
    cr_assert_str_eq(parse("\n\n", &line),
                     "the file has no keys; it needs lines \"key<TAB>value\"");
}

/* A missing file is refused. An existing file is read, and becomes the source. */
Test(dataset, files_are_read)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/pairs", scratch_make(dir));
    scratch_write(dir, "pairs", "k\tv\n");
    cr_assert_eq(admin_dataset_read_file(path, false, &dataset), 0);
    cr_assert_str_eq(dataset.source, path);
    expect_pair(0, "k", "v");
    admin_dataset_free(&dataset);
    scratch_remove(dir);
    cr_assert_eq(admin_dataset_read_file(path, false, &dataset), 2);
}

/* Parses the text, and compares its pairs with "key=value|key=value|". */
static void expect_pairs(const char *text, const char *expected)
{
    char got[256] = "";
    size_t line = 0, size = 0;
    const char *flaw = parse(text, &line);
    cr_assert_null(flaw, "%s: line %zu: %s", text, line, flaw);
    for (size_t i = 0; i < dataset.count; i++) {
        struct admin_pair pair = dataset.pairs[i];
        size += (size_t)snprintf(got + size, sizeof(got) - size, "%.*s=%.*s|", (int)pair.key.size,
                                 pair.key.data, (int)pair.value.size, pair.value.data);
    }
    cr_expect_str_eq(got, expected, "%s gives %s", text, got);
    admin_dataset_free(&dataset);
}

static void expect_flaw(const char *text, size_t expected_line, const char *part)
{
    size_t line = 0;
    const char *flaw = parse(text, &line);
    cr_assert_not_null(flaw, "%s", text);
    cr_expect_not_null(strstr(flaw, part), "%s: %s", text, flaw);
    cr_expect_eq(line, expected_line, "%s: line %zu", text, line);
}

/* The lines that exports, spreadsheets and people put around a table give no keys. */
Test(dataset, lines_around_a_table_are_skipped)
{
    static const char *const texts[] = {
        "# Exported: 2021-03-21\n# Source: shop\na\t1\nb\t2\n",
        "#Exported: 2021-03-21\n\na\t1\n# more\nb\t2\n# 2 rows",
        "# Exported: 2021-03-21\t\n# key\tvalue\na\t1\nb\t2\n",
        "Report\n\na\t1\nb\t2\n",
        "Report: March\n\na\t1\nb\t2\n",
        "Report\t\n\t\na\t1\nb\t2\n\t\n\t\t\n",
        "```tsv\na\t1\nb\t2\n```\n",
        "sep=\t\na\t1\r\r\n\xef\xbb\xbf\"b\"\t2\r\r\n\x1a",
        "a\t1\t\t\nb\t2\t\t\n",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        expect_pairs(texts[i], "a=1|b=2|");
    expect_pairs("# Exported: 2021-03-21\nName: a\n \n# next\nName: \"b\"\n# kept\n",
                 "a=Name: a|b=Name: \"b\"\n# kept|");
}

Test(dataset, rows_that_resemble_such_lines_are_kept)
{
    expect_pairs("#fff\twhite\n# of items\t3\n", "#fff=white|# of items=3|");
    expect_pairs("a\t\n\nb\t2\t\n", "a=|b=2\t|");
    expect_pairs("Name: a\nx\t1\n\nName: b\nx\t2\n", "a=Name: a\nx\t1|b=Name: b\nx\t2|");
    expect_pairs("Name: a\nSize:\t1\nText: x\ty\n", "a=Name: a\nSize:\t1\nText: x\ty|");
}

Test(dataset, quotes_around_a_field_are_removed)
{
    expect_pairs("\"a\"\t\"1\"\n\"b \"\"c\"\"\"\t\"\"", "a=1|b \"c\"=|");
    expect_pairs("\"a\tb\"\t\"1\"\t\"2\"\nc\t\"x\n\n\ty\"\n", "a\tb=1\t2|c=x\n\n\ty|");
    expect_pairs("\"a\"\t\"1\nb\t2\"\n\"# c\"\t\"3\t\"\n", "a=1\nb\t2|# c=3\t|");
    expect_pairs("5\" disk\t{\"a\": \"b\"}\n\"x\" y\t\"p\" or \"q\"\nz\t\"open\nw\t1\n",
                 "5\" disk={\"a\": \"b\"}|\"x\" y=\"p\" or \"q\"|z=\"open|w=1|");
}

/* A file that could be read in two ways is refused, and line numbers count the lines in quotes. */
Test(dataset, doubtful_files_are_refused)
{
    expect_flaw("Exported: 2021-03-21\na\t1\n", 1, "if this line is a title");
    expect_flaw("# Exported: 2021-03-21\na,1\nb,2\n", 2, "Commas");
    expect_flaw("# Exported: 2021-03-21\n", 1, "no keys");
    expect_flaw("a\t1\nb\t\"open\nc\t5\"\n", 2, "--verbatim");
    expect_flaw("a\t1\n\"b\nc\"\t2\n", 2, "line end");
    expect_flaw("a\t\"1\n2\"\n\"\"\t3\n", 3, "the key is empty");
}

Test(dataset, a_verbatim_file_has_no_comments_and_quotes)
{
    verbatim = true;
    expect_pairs("# a\t\"1\"\t\n\"b\"\t\"open\t\nc\t5\"\t\n",
                 "# a=\"1\"\t|\"b\"=\"open\t|c=5\"\t|");
    expect_flaw("a\t1\n# text\n", 2, "a TAB is missing");
}

Test(dataset, notes_name_the_first_line)
{
    size_t line;
    cr_assert_null(parse("\n# one\n# two\na\t1\n\"b\"\t2\nc \t3\t4\n", &line));
    cr_expect_eq(dataset.notes[ADMIN_DATASET_COLUMNS].first_line, 6);
    cr_expect_eq(dataset.notes[ADMIN_DATASET_SKIPPED].count, 2);
    cr_expect_eq(dataset.notes[ADMIN_DATASET_SKIPPED].first_line, 2);
    cr_expect_eq(dataset.notes[ADMIN_DATASET_QUOTED].first_line, 5);
    cr_expect_eq(dataset.notes[ADMIN_DATASET_SPACED].first_line, 6);
    cr_expect_eq(dataset.notes[ADMIN_DATASET_PADDED].count, 0);
    admin_dataset_free(&dataset);
}
