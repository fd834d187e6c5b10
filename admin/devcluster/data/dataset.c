#include "admin/devcluster/data/dataset.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "admin/cli/report.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/text.h"
#include "admin/devcluster/data/encoding.h"
#include "admin/devcluster/data/tsv.h"

static const char words_path[] = "/usr/share/dict/words";
static const char manuals_path[] = "/usr/share/man";

/* The cluster's limit. Checked here too, so that the error can name the line. */
enum { KEY_SIZE_MAX = 4096 };
enum { READ_SIZE = 64 << 10 };

/* ---- Pairs ---- */

static void pair_add(struct admin_dataset *dataset, struct base_bytes key, struct base_bytes value)
{
    dataset->pairs = base_array_reserve(base_allocator_system(), dataset->pairs, &dataset->capacity,
                                        dataset->count + 1, sizeof(*dataset->pairs));
    dataset->pairs[dataset->count++] = (struct admin_pair){key, value};
}

static void pairs_free(struct admin_dataset *dataset)
{
    base_array_free(base_allocator_system(), dataset->pairs, &dataset->capacity,
                    sizeof(*dataset->pairs));
}

/* `index` has the positions of pairs. Returns NULL if none of them has the key. */
static struct admin_pair *pair_find(struct admin_dataset *dataset,
                                    const struct base_hash_table *index, struct base_bytes key)
{
    struct base_hash_search search = base_hash_table_search(index, base_hash(key));
    while (base_hash_search_next(&search)) {
        if (base_bytes_equal(dataset->pairs[search.item.number].key, key))
            return &dataset->pairs[search.item.number];
    }
    return NULL;
}

/* Keeps one pair for each key: the last value, at the position of the first. Counts the bytes. */
static void pairs_unite(struct admin_dataset *dataset)
{
    struct base_hash_table index = base_hash_table_empty(base_allocator_system());
    size_t kept = 0;
    base_hash_table_reserve(&index, dataset->count);
    for (size_t i = 0; i < dataset->count; i++) {
        struct admin_pair pair = dataset->pairs[i];
        struct admin_pair *first = pair_find(dataset, &index, pair.key);
        if (first == NULL) {
            base_hash_table_add(&index, base_hash(pair.key), base_hash_number(kept));
            dataset->pairs[kept++] = pair;
        } else {
            first->value = pair.value;
        }
    }
    base_hash_table_fini(&index);
    dataset->count = kept;
    dataset->bytes = 0;
    for (size_t i = 0; i < kept; i++)
        dataset->bytes += dataset->pairs[i].key.size + dataset->pairs[i].value.size;
}

/* ---- Text ---- */

/* A text while it is parsed. */
struct parser {
    struct admin_dataset dataset;
    bool verbatim;
    const uint8_t *end;
    size_t line; /* The number of the line that is read, or of the first line of the stanza. */
};

static void note(struct parser *parser, enum admin_dataset_note kind)
{
    if (parser->dataset.notes[kind].count++ == 0)
        parser->dataset.notes[kind].first_line = parser->line;
}

static bool has_only(struct base_bytes line, const char *bytes)
{
    size_t i = 0;
    while (i < line.size && line.data[i] != '\0' && strchr(bytes, line.data[i]) != NULL)
        i++;
    return i == line.size;
}

/* Spreadsheets save an empty row as TABs, and old programs end a file with Ctrl-Z. */
static bool is_blank(struct base_bytes line)
{
    return has_only(line, " \t\x1a");
}

static bool begins(struct base_bytes line, const char *text)
{
    return line.size >= strlen(text) && memcmp(line.data, text, strlen(text)) == 0;
}

static bool has_tab(struct base_bytes line)
{
    return memchr(line.data, '\t', line.size) != NULL;
}

/* A key may begin with '#', as the colour "#fff" does. So a line with a TAB is a comment only above
 * the first key, and with a space after the '#'. A code fence of Markdown and the line with which
 * Excel learns the separator count as comments too. */
static bool is_comment(const struct parser *parser, struct base_bytes line)
{
    if (parser->verbatim)
        return false;
    if (!has_tab(line))
        return begins(line, "#") || begins(line, "```");
    return parser->dataset.count == 0 && (begins(line, "# ") || begins(line, "## ") ||
                                          base_bytes_equal(line, base_bytes_text("sep=\t")));
}

/* Returns the line at `at` without its line end. *ret_next is the start of the next line. */
static struct base_bytes line_at(const uint8_t *at, const uint8_t *end, const uint8_t **ret_next)
{
    const uint8_t *stop = memchr(at, '\n', (size_t)(end - at));
    *ret_next = stop == NULL ? end : stop + 1;
    return base_bytes_of(at, (size_t)((stop == NULL ? end : stop) - at));
}

static const char *key_flaw(struct base_bytes key)
{
    if (key.size == 0)
        return "the key is empty";
    if (memchr(key.data, '\n', key.size) != NULL) /* The digest has one key in each line. */
        return "the key in quotes has a line end; only a value may";
    return key.size > KEY_SIZE_MAX ? "the key is longer than 4096 bytes" : NULL;
}

/* ---- Lines of keys and values ---- */

/* Whether the line is a title: one cell above the first key, with an empty row below it. If the cell
 * has TABs after it, it may be a key with an empty value, unless the empty row has TABs too. */
static bool is_title(const struct parser *parser, struct base_bytes line, const uint8_t *next)
{
    if (parser->verbatim || parser->dataset.count > 0 || next == parser->end)
        return false;
    struct base_bytes below = line_at(next, parser->end, &next);
    const uint8_t *tab = memchr(line.data, '\t', line.size);
    if (tab == NULL)
        return is_blank(below);
    return is_blank(base_bytes_of(tab, line.size - (size_t)(tab - line.data))) && is_blank(below) &&
           has_tab(below);
}

static const char *row_add(struct parser *parser, const struct admin_tsv_row *row)
{
    const char *flaw = key_flaw(row->key);
    if (flaw != NULL)
        return flaw;
    if (row->is_quoted)
        note(parser, ADMIN_DATASET_QUOTED);
    if (row->has_columns && !parser->verbatim)
        note(parser, ADMIN_DATASET_COLUMNS);
    if (parser->dataset.count == 0 && is_blank(row->value) && !parser->verbatim)
        note(parser, ADMIN_DATASET_HEADING);
    if (row->key.data[0] == ' ' || row->key.data[row->key.size - 1] == ' ')
        note(parser, ADMIN_DATASET_SPACED);
    if (parser->dataset.count == 0)
        parser->dataset.notes[ADMIN_DATASET_PADDED].first_line = parser->line;
    pair_add(&parser->dataset, row->key, row->value);
    return NULL;
}

/* A spreadsheet saves columns that were once used, although they are empty in all rows. */
static void columns_drop(struct admin_dataset *dataset, size_t count)
{
    for (size_t i = 0; i < dataset->count; i++)
        dataset->pairs[i].value.size -= count;
    dataset->notes[ADMIN_DATASET_PADDED].count = count > 0 ? dataset->count : 0;
}

static const char *rows_parse(struct parser *parser)
{
    uint8_t *text = parser->dataset.text;
    size_t empty_columns = parser->verbatim ? 0 : SIZE_MAX;
    const uint8_t *next;
    for (uint8_t *at = text; at < parser->end; at += next - at) {
        struct base_bytes line = line_at(at, parser->end, &next);
        struct admin_tsv_row row;
        parser->line++;
        if (parser->verbatim ? has_only(line, " ") : is_blank(line))
            continue;
        if (is_comment(parser, line) || is_title(parser, line, next)) {
            note(parser, ADMIN_DATASET_SKIPPED);
            continue;
        }
        const char *flaw = admin_tsv_read(at, parser->end, parser->verbatim, &row);
        if (flaw != NULL && parser->dataset.count == 0 && !parser->verbatim && !has_tab(line))
            return "a TAB is missing between key and value; if this line is a title, begin it with "
                   "\"# \"";
        if (flaw != NULL || (flaw = row_add(parser, &row)) != NULL)
            return flaw;
        empty_columns = row.empty_columns < empty_columns ? row.empty_columns : empty_columns;
        parser->line += row.line_count - 1;
        next = row.next;
    }
    columns_drop(&parser->dataset, empty_columns);
    return NULL;
}

/* ---- Stanzas ---- */

/* Adds the pair of a stanza, given without its last line end. Returns NULL or the flaw. */
static const char *stanza_add(struct parser *parser, struct base_bytes stanza)
{
    const uint8_t *next;
    struct base_bytes first = line_at(stanza.data, stanza.data + stanza.size, &next);
    const uint8_t *colon = memmem(first.data, first.size, ": ", 2);
    if (colon == NULL)
        return "it has neither a TAB between key and value nor, as the first line of a stanza, the "
               "form \"Name: key\". Commas, semicolons and spaces do not separate a key from its "
               "value: a spreadsheet saves the right form as \"Text (tab delimited)\"";
    struct base_bytes key = base_bytes_of(colon + 2, first.size - (size_t)(colon + 2 - first.data));
    while (key.size > 0 && key.data[key.size - 1] == ' ')
        key.size--;
    if (!parser->verbatim && key.size >= 2 && key.data[0] == '"' &&
        memchr(key.data + 1, '"', key.size - 1) == key.data + key.size - 1) {
        key = base_bytes_of(key.data + 1, key.size - 2);
        note(parser, ADMIN_DATASET_QUOTED);
    }
    const char *flaw = key_flaw(key);
    if (flaw == NULL)
        pair_add(&parser->dataset, key, stanza);
    return flaw;
}

static const char *stanzas_parse(struct parser *parser)
{
    const uint8_t *next, *stanza = NULL;
    const char *flaw = NULL;
    size_t line_number = 0;
    for (const uint8_t *at = parser->dataset.text; at < parser->end && flaw == NULL; at = next) {
        struct base_bytes line = line_at(at, parser->end, &next);
        bool separates = parser->verbatim ? line.size == 0 : is_blank(line);
        line_number++;
        if (stanza == NULL && !is_blank(line)) {
            parser->line = line_number;
            if (is_comment(parser, line))
                note(parser, ADMIN_DATASET_SKIPPED);
            else
                stanza = at;
        }
        if (stanza != NULL && (separates || next == parser->end)) {
            const uint8_t *stop = separates ? at - 1 : line.data + line.size;
            flaw = stanza_add(parser, base_bytes_of(stanza, (size_t)(stop - stanza)));
            stanza = NULL;
        }
    }
    if (parser->dataset.count == 1)
        note(parser, ADMIN_DATASET_ONE_STANZA);
    return flaw;
}

/* ---- The form of a text ---- */

/* Whether the line has a TAB, and is neither a field "Name: text" of a stanza nor continues one. */
static bool looks_like_row(struct base_bytes line)
{
    const uint8_t *tab = memchr(line.data, '\t', line.size);
    return tab != NULL && tab > line.data && line.data[0] != ' ' && tab[-1] != ':' &&
           memmem(line.data, (size_t)(tab - line.data), ": ", 2) == NULL;
}

/* The first line that is neither blank nor a comment usually decides. But a heading such as
 * "Exported: today" looks like a stanza, which would then hold the whole table. So a text with rows
 * needs a second stanza to be read as stanzas. */
static bool has_rows(const struct parser *parser)
{
    const uint8_t *next;
    size_t stanza_count = 0;
    bool is_first = true, begins_block = true, found = false;
    for (const uint8_t *at = parser->dataset.text; at < parser->end && stanza_count < 2;
         at = next) {
        struct base_bytes line = line_at(at, parser->end, &next);
        begins_block |= is_blank(line);
        if (is_blank(line) || is_comment(parser, line))
            continue;
        if (is_first && (has_tab(line) || parser->verbatim))
            return has_tab(line);
        found |= looks_like_row(line);
        stanza_count +=
            begins_block && !has_tab(line) && memmem(line.data, line.size, ": ", 2) != NULL;
        is_first = begins_block = false;
    }
    return found && stanza_count < 2;
}

const char *admin_dataset_parse(uint8_t *text, size_t size, bool verbatim,
                                struct admin_dataset *ret_dataset, size_t *ret_line)
{
    size = base_text_tidy(text, size, BASE_TEXT_VALUES);
    struct parser parser = {
        .dataset = {.text = text, .text_size = size}, .verbatim = verbatim, .end = text + size};
    const char *flaw = has_rows(&parser) ? rows_parse(&parser) : stanzas_parse(&parser);
    if (flaw == NULL && parser.dataset.count == 0)
        flaw = "the file has no keys; it needs lines \"key<TAB>value\"";
    if (flaw != NULL) {
        pairs_free(&parser.dataset);
        *ret_line = parser.line > 0 ? parser.line : 1;
        return flaw;
    }
    pairs_unite(&parser.dataset);
    *ret_dataset = parser.dataset;
    return NULL;
}

/* ---- Sources ---- */

/* Reads a whole stream into memory from malloc. Returns NULL and sets errno if that fails. */
static uint8_t *stream_read(FILE *in, size_t *ret_size)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    size_t size = 0, got;
    do {
        got = fread(base_builder_resize(&text, size + READ_SIZE) + size, 1, READ_SIZE, in);
        size += got;
    } while (got > 0);
    if (ferror(in)) {
        base_builder_fini(&text);
        return NULL;
    }
    *ret_size = size;
    return text.data;
}

/* Says where the file could have been read in another way. */
static void notes_print(const char *path, const struct admin_dataset *dataset)
{
    static const char *const texts[ADMIN_DATASET_NOTE_COUNT] = {
        [ADMIN_DATASET_SKIPPED] = "skipped as a comment or a title; --verbatim skips nothing",
        [ADMIN_DATASET_QUOTED] = "the quotes around a field are removed; --verbatim keeps them",
        [ADMIN_DATASET_PADDED] = "empty columns at the end are removed; --verbatim keeps them",
        [ADMIN_DATASET_COLUMNS] =
            "the row has more than two columns; all but the first are the value",
        [ADMIN_DATASET_HEADING] = "loaded as a key with an empty value; if this line is a title, "
                                  "begin it with \"# \"",
        [ADMIN_DATASET_SPACED] = "the key begins or ends with a space, and is loaded with it",
        [ADMIN_DATASET_ONE_STANZA] = "the whole file is read as one stanza, and gives one key; a "
                                     "table needs a TAB between key and value",
    };
    for (size_t i = 0; i < ADMIN_DATASET_NOTE_COUNT; i++) {
        size_t count = dataset->notes[i].count;
        if (count == 0)
            continue;
        fprintf(stderr, "%s:%zu", path, dataset->notes[i].first_line);
        if (count > 1)
            fprintf(stderr, " and %zu more", count - 1);
        fprintf(stderr, ": %s\n", texts[i]);
    }
}

int admin_dataset_read_file(const char *path, bool verbatim, struct admin_dataset *ret_dataset)
{
    size_t size = 0, line = 0;
    FILE *in = fopen(path, "re");
    uint8_t *text = in == NULL ? NULL : stream_read(in, &size);
    int error = errno;
    if (in != NULL)
        fclose(in);
    if (text == NULL)
        return admin_refuse("%s: %s", path, strerror(error));
    const char *flaw = admin_encoding_decode(&text, &size);
    if (flaw != NULL) {
        free(text);
        return admin_refuse("%s: %s", path, flaw);
    }
    bool is_utf8 = admin_encoding_is_utf8(base_bytes_of(text, size));
    flaw = admin_dataset_parse(text, size, verbatim, ret_dataset, &line);
    if (flaw != NULL) {
        free(text);
        return admin_refuse("%s:%zu: %s", path, line, flaw);
    }
    notes_print(path, ret_dataset);
    if (!is_utf8)
        fprintf(stderr,
                "%s: the file is not in UTF-8, and its bytes are loaded unchanged; clients that "
                "send UTF-8 will not find its keys with accents\n",
                path);
    snprintf(ret_dataset->source, sizeof(ret_dataset->source), "%s", path);
    return 0;
}

static bool packages_read(struct admin_dataset *ret_dataset)
{
    size_t size = 0, line;
    FILE *in = popen("apt-cache dumpavail 2>/dev/null", "re");
    uint8_t *text = in == NULL ? NULL : stream_read(in, &size);
    bool good = text != NULL;
    if (in != NULL && pclose(in) != 0)
        good = false;
    if (good && admin_dataset_parse(text, size, true /* verbatim */, ret_dataset, &line) == NULL) {
        snprintf(ret_dataset->source, sizeof(ret_dataset->source), "apt-cache dumpavail");
        return true;
    }
    free(text);
    return false;
}

/* Reads the word list. Each word is its own value. */
static bool words_read(struct admin_dataset *ret_dataset)
{
    size_t size = 0;
    FILE *in = fopen(words_path, "re");
    uint8_t *text = in == NULL ? NULL : stream_read(in, &size);
    if (in != NULL)
        fclose(in);
    if (text == NULL)
        return false;
    struct admin_dataset dataset = {.text = text, .text_size = size};
    const uint8_t *end = text + size, *next;
    for (const uint8_t *at = text; at < end; at = next) {
        struct base_bytes line = line_at(at, end, &next);
        if (key_flaw(line) == NULL)
            pair_add(&dataset, line, line);
    }
    pairs_unite(&dataset);
    snprintf(dataset.source, sizeof(dataset.source), "%s", words_path);
    *ret_dataset = dataset;
    return dataset.count > 0;
}

/* nftw passes no argument to its callback, so the callback appends each page to this stream: the
 * sizes of path and content (8 bytes each), the path and the content. */
static FILE *manuals_text;

static int manual_visit(const char *path, const struct stat *info, int type, struct FTW *place)
{
    (void)place;
    if (type != FTW_F || info->st_size > 1 << 20)
        return 0;
    FILE *in = fopen(path, "re");
    size_t size = 0;
    uint8_t *content = in == NULL ? NULL : stream_read(in, &size);
    if (in != NULL)
        fclose(in);
    if (content != NULL) {
        uint8_t head[16];
        base_put_le64(head, strlen(path));
        base_put_le64(head + 8, size);
        fwrite(head, 1, sizeof(head), manuals_text);
        fwrite(path, 1, strlen(path), manuals_text);
        fwrite(content, 1, size, manuals_text);
    }
    free(content);
    return 0;
}

/* Reads the manual pages. The key is the path of a page, the value is the content of its file. */
static bool manuals_read(struct admin_dataset *ret_dataset)
{
    char *text = NULL;
    size_t size = 0;
    manuals_text = open_memstream(&text, &size);
    if (manuals_text == NULL)
        return false;
    nftw(manuals_path, manual_visit, 32, FTW_PHYS);
    if (fclose(manuals_text) != 0) {
        free(text);
        return false;
    }
    struct admin_dataset dataset = {.text = (uint8_t *)text, .text_size = size};
    for (const uint8_t *at = dataset.text, *end = at + size; at < end;) {
        size_t key_size = base_get_le64(at), value_size = base_get_le64(at + 8);
        pair_add(&dataset, base_bytes_of(at + 16, key_size),
                 base_bytes_of(at + 16 + key_size, value_size));
        at += 16 + key_size + value_size;
    }
    pairs_unite(&dataset);
    snprintf(dataset.source, sizeof(dataset.source), "the manual pages in %s", manuals_path);
    *ret_dataset = dataset;
    return dataset.count > 0;
}

int admin_dataset_read_default(struct admin_dataset *ret_dataset)
{
    memset(ret_dataset, 0, sizeof(*ret_dataset));
    if (packages_read(ret_dataset))
        return 0;
    admin_dataset_free(ret_dataset);
    if (words_read(ret_dataset))
        return 0;
    admin_dataset_free(ret_dataset);
    if (manuals_read(ret_dataset))
        return 0;
    admin_dataset_free(ret_dataset);
    return admin_fail("there is nothing to load: `apt-cache dumpavail` prints nothing, there is no "
                      "%s and no page in %s; name a file with --load FILE, or pass --no-load",
                      words_path, manuals_path);
}

void admin_dataset_free(struct admin_dataset *dataset)
{
    free(dataset->text);
    pairs_free(dataset);
    memset(dataset, 0, sizeof(*dataset));
}
