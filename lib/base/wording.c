#include "lib/base/wording.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

/* Whole words, in which # stands for a number. The first phrase that matches counts. */
static const struct phrase {
    const char *for_programs, *for_operators;
} phrases[] = {
    {"the placement group (group 0, which keeps the cluster map)",
     "shard 0 (which keeps the cluster map)"},
    {"the placement group (group 0)", "shard 0 (which keeps the cluster map)"},
    {"the placement group", "shard 0"},
    {"placement group", "shard 0"},
    {"a first map", "an initial configuration"},
    {"first map", "initial configuration"},
    {"GROUP NODE", "SHARD NODE"},
    {"a group of settings", "a group of settings"}, /* These are no shards. */
    {"group #", "shard #"},
    {"# groups", "# shards"},
    {"a group", "a shard"},
    {"the group", "the shard"},
    {"The group", "The shard"},
    {"the groups", "the shards"},
    {"its group", "its shard"},
    {"its groups", "its shards"},
    {"each group", "each shard"},
    {"more groups", "more shards"},
    {"no group", "no shard"},
    {"list of groups", "list of shards"},
    {"other group", "other shard"},
    {"another group", "another shard"},
    {"which group", "which shard"},
    {"groups are", "shards are"},
};

static const char digits[] = "0123456789";

/* Returns true if a word ends before `at`. A dot or colon with more behind it is part of a name. */
static bool ends_word(const char *at)
{
    if (*at == '.' || *at == ':')
        at++;
    return *at == '\0' || isspace((unsigned char)*at) || strchr(",;)'`", *at) != NULL;
}

/* Returns how many bytes at the beginning of the text are the phrase, or 0. */
static size_t match(const char *text, const char *phrase)
{
    const char *at = text;
    for (; *phrase != '\0'; phrase++) {
        size_t size = *phrase == '#' ? strspn(at, digits) : (size_t)(*at == *phrase);
        if (size == 0)
            return 0;
        at += size;
    }
    return ends_word(at) ? (size_t)(at - text) : 0;
}

/* Writes the operator's words for a phrase at the beginning of the text. Returns how many bytes of
 * the text they replace, or 0 if no phrase stands there. */
static size_t phrase_write(const char *text, FILE *out)
{
    for (size_t i = 0; i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        size_t size = match(text, phrases[i].for_programs);
        if (size == 0)
            continue;
        const char *number = text + strcspn(text, digits);
        for (const char *at = phrases[i].for_operators; *at != '\0'; at++) {
            if (*at == '#')
                fwrite(number, 1, strspn(number, digits), out);
            else
                fputc(*at, out);
        }
        return size;
    }
    return 0;
}

char *base_wording_for_operators(const char *text)
{
    char *worded;
    size_t worded_size;
    FILE *out = open_memstream(&worded, &worded_size);
    TORC_ASSERT(out != NULL);
    for (const char *at = text; *at != '\0';) {
        bool begins_word = at == text || isspace((unsigned char)at[-1]) || at[-1] == '(';
        size_t replaced = begins_word ? phrase_write(at, out) : 0;
        if (replaced == 0)
            fputc(*at++, out);
        at += replaced;
    }
    fclose(out);
    return worded;
}
