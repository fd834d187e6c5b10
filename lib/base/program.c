#include "lib/base/program.h"

#include <string.h>

#include "lib/base/version.h"

enum { PROGRAM_COLUMNS = 100 };

/* Defined by //lib/base:commit. The reference is weak so that tests can link this file without that library.
 * Otherwise each commit would relink and repeat them. */
extern const char base_program_commit[] __attribute__((weak));

bool base_program_asks_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

bool base_program_asks_version(const char *word)
{
    return strcmp(word, "--version") == 0 || strcmp(word, "-V") == 0;
}

int base_program_print_version(const char *program)
{
    printf("%s %s", program, TORC_VERSION);
    if (base_program_commit != NULL)
        printf(" (commit %s)", base_program_commit);
    putchar('\n');
    return 0;
}

void base_program_print_text(FILE *out, const char *text, size_t column, size_t indent)
{
    for (bool first = true; *text != '\0'; first = false) {
        size_t size = strcspn(text, " ");
        if (!first && column + 1 + size > PROGRAM_COLUMNS) {
            fprintf(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (!first) {
            fputc(' ', out);
            column++;
        }
        fwrite(text, 1, size, out);
        column += size;
        text += size + (text[size] == ' ');
    }
    fputc('\n', out);
}

/* The number of characters to insert, delete or replace to turn a into b. Both have at most
 * BASE_NEAREST_SIZE_MAX characters. This is the usual dynamic program, with one row of its table in
 * memory. */
static size_t edit_distance(const char *a, const char *b, size_t b_size)
{
    size_t row[BASE_NEAREST_SIZE_MAX + 1];
    for (size_t j = 0; j <= b_size; j++)
        row[j] = j;
    for (size_t i = 0; a[i] != '\0'; i++) {
        size_t diagonal = row[0];
        row[0] = i + 1;
        for (size_t j = 1; j <= b_size; j++) {
            size_t best = diagonal + (a[i] == b[j - 1] ? 0 : 1);
            diagonal = row[j];
            if (row[j] + 1 < best)
                best = row[j] + 1;
            if (row[j - 1] + 1 < best)
                best = row[j - 1] + 1;
            row[j] = best;
        }
    }
    return row[b_size];
}

void base_nearest_offer(struct base_nearest *nearest, const char *name)
{
    size_t word_size = strlen(nearest->word), name_size = strlen(name);
    if (word_size > BASE_NEAREST_SIZE_MAX || name_size > BASE_NEAREST_SIZE_MAX)
        return;
    size_t least = nearest->name == NULL ? word_size / 3 + 2 : nearest->distance;
    size_t distance = edit_distance(nearest->word, name, name_size);
    if (distance < least) {
        nearest->name = name;
        nearest->distance = distance;
    }
}
