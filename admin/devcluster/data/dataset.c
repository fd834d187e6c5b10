#include "admin/devcluster/data/dataset.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "lib/base/alloc.h"
#include "lib/base/builder.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/text.h"

/* The cluster's limit. Checked here too, so that the error can name the line. */
enum { KEY_SIZE_MAX = 4096 };
enum { READ_SIZE = 64 << 10 };

/* ---- Pairs ---- */

/* Returns NULL, or what is wrong with the key. */
static const char *pair_add(struct admin_dataset *dataset, struct base_bytes key,
                            struct base_bytes value)
{
    if (key.size == 0)
        return "the key is empty; remove the line, or give it a key";
    if (key.size > KEY_SIZE_MAX)
        return "the key is longer than 4096 bytes";
    dataset->pairs = base_array_reserve(base_allocator_system(), dataset->pairs, &dataset->capacity,
                                        dataset->count + 1, sizeof(*dataset->pairs));
    dataset->pairs[dataset->count++] = (struct admin_pair){key, value};
    return NULL;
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

#define OR_VERBATIM ", or pass --verbatim to load it as it is"

static bool has(struct base_bytes text, const char *part)
{
    return memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Returns what follows the first `separator`, which must be there. */
static struct base_bytes behind(struct base_bytes line, const char *separator)
{
    const uint8_t *at = memmem(line.data, line.size, separator, strlen(separator));
    at += strlen(separator);
    return base_bytes_of(at, line.size - (size_t)(at - line.data));
}

static const char *row_add(struct admin_dataset *dataset, struct base_bytes line, bool verbatim)
{
    if (!has(line, "\t"))
        return "a TAB is missing between key and value; each line must be \"key<TAB>value\"";
    const struct base_bytes value = behind(line, "\t");
    if (!verbatim && has(value, "\t"))
        return "the line has more columns than \"key<TAB>value\"; remove them" OR_VERBATIM;
    if (!verbatim && (line.data[0] == '"' || has(line, "\t\"")))
        return "the key or the value begins with a quote; remove the quotes" OR_VERBATIM;
    if (!verbatim && line.data[0] == '#' && line.data[1] == ' ')
        return "the line looks like a comment; remove it" OR_VERBATIM;
    return pair_add(dataset, base_bytes_of(line.data, line.size - value.size - 1), value);
}

static const char *stanza_line_add(struct admin_dataset *dataset, struct base_bytes line,
                                   bool is_first, bool verbatim)
{
    /* A title such as "Exported: today" would otherwise turn the table below it into one value. */
    if (!verbatim && has(line, "\t"))
        return "the line has a TAB, but the file begins as a stanza; if the file is a table, "
               "remove its title" OR_VERBATIM;
    if (!is_first) {
        dataset->pairs[dataset->count - 1].value.size += 1 + line.size;
        return NULL;
    }
    if (!has(line, ": ") || (!verbatim && line.data[0] == '#'))
        return "the line must be \"key<TAB>value\", or \"Name: key\" to begin a stanza";
    const struct base_bytes key = behind(line, ": ");
    if (!verbatim && key.size > 0 && (key.data[0] == '"' || key.data[key.size - 1] == ' '))
        return "the key begins with a quote or ends with a space; remove that" OR_VERBATIM;
    return pair_add(dataset, key, line);
}

const char *admin_dataset_parse(uint8_t *text, size_t size, bool verbatim,
                                struct admin_dataset *ret_dataset, size_t *ret_line)
{
    struct admin_dataset dataset = {.text = text};
    const char *flaw = NULL;
    size_t number = 0;
    bool has_rows = false, follows_gap = true;
    for (size_t at = 0; at < size && flaw == NULL; number++) {
        const uint8_t *newline = memchr(text + at, '\n', size - at);
        const size_t end = newline != NULL ? (size_t)(newline - text) : size;
        const struct base_bytes line = base_bytes_of(text + at, end - at);
        while (at < end && text[at] == ' ')
            at++;
        const bool is_gap = at == end;
        if (dataset.count == 0)
            has_rows = has(line, "\t");
        if (!is_gap)
            flaw = has_rows ? row_add(&dataset, line, verbatim)
                            : stanza_line_add(&dataset, line, follows_gap, verbatim);
        follows_gap = is_gap;
        at = end + 1;
    }
    if (flaw == NULL && dataset.count == 0)
        flaw = "the file has no keys; it needs lines \"key<TAB>value\"";
    if (flaw != NULL) {
        pairs_free(&dataset);
        *ret_line = number > 0 ? number : 1;
        return flaw;
    }
    pairs_unite(&dataset);
    *ret_dataset = dataset;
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
    const char *flaw = base_text_read(base_bytes_of(text, size), BASE_TEXT_VALUES, text, &size);
    if (flaw == NULL)
        flaw = admin_dataset_parse(text, size, verbatim, ret_dataset, &line);
    if (flaw != NULL) {
        free(text);
        return line == 0 ? admin_refuse("%s: %s", path, flaw)
                         : admin_refuse("%s:%zu: %s", path, line, flaw);
    }
    ADMIN_STORE(ret_dataset->source, "%s", path);
    return 0;
}

bool admin_dataset_read_sample(struct admin_dataset *ret_dataset)
{
    size_t size = 0, line;
    /* NOLINTNEXTLINE(bugprone-command-processor): the command is a constant. */
    FILE *in = popen("apt-cache dumpavail 2>/dev/null", "re");
    uint8_t *text = in == NULL ? NULL : stream_read(in, &size);
    bool good = text != NULL;
    if (in != NULL && pclose(in) != 0)
        good = false;
    if (good && admin_dataset_parse(text, size, true /* verbatim */, ret_dataset, &line) == NULL) {
        ADMIN_STORE(ret_dataset->source, "apt-cache dumpavail");
        return true;
    }
    free(text);
    return false;
}

void admin_dataset_free(struct admin_dataset *dataset)
{
    free(dataset->text);
    pairs_free(dataset);
    memset(dataset, 0, sizeof(*dataset));
}
