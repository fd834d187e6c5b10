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
    cr_assert_null(parse("\na\t1\n  \nb\tx y\nc\t", &line));
    cr_assert_eq(dataset.count, 3);
    expect_pair(0, "a", "1");
    expect_pair(1, "b", "x y");
    expect_pair(2, "c", "");
    cr_assert_eq(dataset.bytes, 3 + 1 + 3);
    admin_dataset_free(&dataset);
}

/* The key of a stanza is in its first line, and the value is the block without its last line
 * end. */
Test(dataset, a_stanza_has_its_key_in_the_first_line)
{
    size_t line;
    cr_assert_null(parse("\n\nPackage: a\nVersion: 1\n text\n\n\nPackage: b\nVersion: 2", &line));
    cr_assert_eq(dataset.count, 2);
    expect_pair(0, "a", "Package: a\nVersion: 1\n text");
    expect_pair(1, "b", "Package: b\nVersion: 2");
    admin_dataset_free(&dataset);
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
    cr_assert_not_null(strstr(parse("a\t1\nb 2\n", &line), "must be \"key<TAB>value\""));
    cr_assert_eq(line, 2);
    cr_assert_str_eq(parse("a\t1\n\t2\n", &line),
                     "the key is empty; remove the line, or give it a key");
    cr_assert_eq(line, 2);
    cr_assert_not_null(parse("Package: a\n\nnonsense\n", &line));
    cr_assert_eq(line, 3);
    cr_assert_str_eq(parse("", &line), "the file has no keys; it needs lines \"key<TAB>value\"");
    cr_assert_str_eq(parse("\n\n", &line),
                     "the file has no keys; it needs lines \"key<TAB>value\"");
}

/* A file is read without its byte order mark and CRs. One that is missing or not UTF-8 is refused. */
Test(dataset, files_are_read)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/pairs", scratch_make(dir));
    scratch_write(dir, "pairs", "\xef\xbb\xbfk\tv\r\n");
    cr_assert_eq(admin_dataset_read_file(path, false, &dataset), 0);
    cr_assert_str_eq(dataset.source, path);
    expect_pair(0, "k", "v");
    admin_dataset_free(&dataset);
    scratch_write(dir, "pairs", "k\xfc\tv\n");
    cr_assert_eq(admin_dataset_read_file(path, true, &dataset), 2);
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

/* Titles, comments and quotes never become keys or values in silence. */
Test(dataset, doubtful_lines_are_refused)
{
    expect_flaw("Report\n\na\t1\n", 1, "key<TAB>value");
    expect_flaw("a,1\nb,2\n", 1, "key<TAB>value");
    expect_flaw("Exported: 2021-03-21\na\t1\n", 2, "remove its title");
    expect_flaw("Exported: 2021-03-21\n\na: b\t1\n", 3, "remove its title");
    expect_flaw("# Exported: 2021-03-21\nName: a\n", 1, "Name: key");
    expect_flaw("# key\tvalue\na\t1\n", 1, "comment");
    expect_flaw("a\t1\n\"b\"\t2\n", 2, "quote");
    expect_flaw("a\t\"1\n2\"\n", 1, "quote");
    expect_flaw("Name: \"a\"\n", 1, "quote");
    expect_flaw("a\t1\t\n", 1, "columns");
    expect_pairs("#fff\twhite\n5\" disk\t{\"a\": \"b\"}\n", "#fff=white|5\" disk={\"a\": \"b\"}|");
}

Test(dataset, a_verbatim_file_is_loaded_as_it_is)
{
    verbatim = true;
    expect_pairs("# a\t\"1\"\t\n\"b\"\t\"open\t\nc\t5\"\t\n",
                 "# a=\"1\"\t|\"b\"=\"open\t|c=5\"\t|");
    expect_pairs("Name: a\nSize:\t1\n", "a=Name: a\nSize:\t1|");
    expect_flaw("a\t1\n# text\n", 2, "a TAB is missing");
}
