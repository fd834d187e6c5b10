#include "admin/services/follow/contents.h"

#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#include "lib/base/slice.h"

/* Replies are written as words: `*2` begins an array, `%2` a map of two items, `:1` is an integer, `,1` a score, and `_`
 * is null. In the source's reply, `a|b` stands for a word that is a in an equal key, and b in a different one. */
struct exchange {
    const char *read, *ours, *theirs;
};

static struct torc_value ours_read(struct base_bytes *rest, struct torc_value **spare)
{
    const struct base_bytes word = base_slice_split(rest, ' ');
    const char mark = (char)word.data[0];
    const double number = strtod((const char *)word.data + 1, NULL);
    if (mark == ':')
        return (struct torc_value){.kind = TORC_VALUE_INTEGER, .integer = (int64_t)number};
    if (mark == '-')
        return (struct torc_value){.kind = TORC_VALUE_ERROR};
    if (mark == ',')
        return (struct torc_value){.kind = TORC_VALUE_DOUBLE, .real = number};
    if (mark != '*' && mark != '%')
        return (struct torc_value){.kind = TORC_VALUE_BYTES,
                                   .bytes = torc_bytes(word.data, word.size)};
    struct torc_value *items = *spare;
    *spare += (size_t)number;
    for (size_t i = 0; i < (size_t)number; i++)
        items[i] = ours_read(rest, spare);
    return (struct torc_value){.kind = mark == '*' ? TORC_VALUE_ARRAY : TORC_VALUE_MAP,
                               .items = items,
                               .count = (size_t)number};
}

/* Counts `choice` down at each word with two forms, and takes the second form at 0. */
static struct admin_source_reply theirs_read(const char *text, int *choice,
                                             struct base_builder *resp)
{
    struct admin_source_reply reply;
    resp->size = 0;
    for (struct base_bytes rest = base_bytes_text(text); rest.size > 0;) {
        struct base_bytes other = base_slice_split(&rest, ' ');
        struct base_bytes word = base_slice_split(&other, '|');
        if (other.size > 0 && (*choice)-- == 0)
            word = other;
        if (strchr("*:_", word.data[0]) == NULL)
            base_builder_format(resp, "$%zu\r\n", word.size);
        base_builder_append(resp, word.data[0] == '_' ? base_bytes_text("$-1") : word);
        base_builder_text(resp, "\r\n");
    }
    cr_assert_eq(admin_source_reply_read(&(struct admin_source_scan){0}, base_builder_bytes(resp),
                                         &reply, &(size_t){0}),
                 ROUTER_TOKEN_WHOLE);
    return reply;
}

static enum admin_contents_verdict play(const struct exchange *at, int *choice)
{
    struct admin_contents contents;
    struct base_builder resp = base_builder_empty(base_allocator_system());
    enum admin_contents_verdict verdict = ADMIN_CONTENTS_OPEN;
    admin_contents_init(&contents, base_allocator_system(), base_bytes_text("k"));
    for (; verdict == ADMIN_CONTENTS_OPEN; at++) {
        struct torc_value values[32], *spare = values;
        struct admin_source_reply theirs;
        cr_assert_not_null(at->read);
        struct base_bytes expected = base_bytes_text(at->read), text = base_bytes_text(at->ours);
        const struct admin_follow_words read = admin_contents_ask(&contents, 2 /* elements */);
        for (size_t i = 0; i < read.count; i++)
            cr_assert(base_bytes_equal(read.words[i], base_slice_split(&expected, ' ')), "%s",
                      at->read);
        cr_assert_eq(expected.size, 0);
        const struct torc_value ours = ours_read(&text, &spare);
        if (at->theirs != NULL)
            theirs = theirs_read(at->theirs, choice, &resp);
        verdict = admin_contents_judge(&contents, &ours, at->theirs != NULL ? &theirs : NULL);
    }
    cr_assert(verdict == ADMIN_CONTENTS_DIFFERENT || at->read == NULL);
    admin_contents_fini(&contents);
    base_builder_fini(&resp);
    return verdict;
}

/* Plays the exchanges with each difference alone, and at last with none. */
static void each_difference_is_found(const struct exchange *exchanges)
{
    for (int i = 0, choice = -1; choice < 0; i++) {
        choice = i;
        const enum admin_contents_verdict verdict = play(exchanges, &choice);
        cr_assert_eq(verdict, choice < 0 ? ADMIN_CONTENTS_DIFFERENT : ADMIN_CONTENTS_EQUAL, "%d",
                     i);
    }
}

#define EXCHANGES(...) ((const struct exchange[]){__VA_ARGS__, {NULL, NULL, NULL}})

Test(contents, compares_strings_lists_and_sorted_sets_to_their_ends)
{
    each_difference_is_found(EXCHANGES({"TYPE k", "string", "string|list"},
                                       {"STRLEN k", ":2", ":2|:3"},
                                       {"GETRANGE k 0 1048575", "ab", "ab|ac"}));
    each_difference_is_found(EXCHANGES(
        {"TYPE k", "string", "string"}, {"STRLEN k", ":1048577", ":1048577"},
        {"GETRANGE k 0 1048575", "-ERR", "ab"}, {"GETRANGE k 0 524287", "a", "a|b"},
        {"GETRANGE k 524288 1048575", "b", "b|c"}, {"GETRANGE k 1048576 1572863", "c", "c|d"}));
    each_difference_is_found(EXCHANGES({"TYPE k", "list", "list"},
                                       {"LRANGE k 0 1", "*2 a b", "*2|*1 a b|c"},
                                       {"LRANGE k 2 3", "*0", "*0|*1 c"}));
    each_difference_is_found(
        EXCHANGES({"TYPE k", "zset", "zset"},
                  {"ZRANGE k 0 1 WITHSCORES", "*1 *2 a ,0.1", "*2|*4 a|b 1e-1|0.2 c 1"}));
}

Test(contents, asks_the_source_for_each_member_that_the_cluster_lists)
{
    each_difference_is_found(EXCHANGES({"TYPE k", "set", "set"}, {"SCARD k", ":3", ":3|:4"},
                                       {"SSCAN k 0 COUNT 2", "*2 7 *0", NULL},
                                       {"SSCAN k 7 COUNT 2", "*2 0 *3 key b c", NULL},
                                       {"SMISMEMBER k key b", "*2 :1 :1", "*2 :1 :1|:0"},
                                       {"SMISMEMBER k c", "*1 :1", "*1 :1|:0"}));
    each_difference_is_found(EXCHANGES(
        {"TYPE k", "hash", "hash"}, {"HLEN k", ":2", ":2|:3"},
        {"HSCAN k 0 COUNT 2 NOVALUES", "*2 7 *1 a", NULL}, {"HMGET k a", "*1 v", "*1 v|_"},
        {"HPEXPIRETIME k FIELDS 1 a", "*1 :5", "*1 :5|:-1"},
        {"HSCAN k 7 COUNT 2 NOVALUES", "*2 0 *1 b", NULL}, {"HMGET k b", "*1 v", "*1 v|w"},
        {"HPEXPIRETIME k FIELDS 1 b", "*1 :-1", NULL}));
}

Test(contents, compares_the_entries_and_groups_of_a_stream)
{
    each_difference_is_found(EXCHANGES(
        {"TYPE k", "stream", "stream"},
        {"XINFO STREAM k", "%4 radix-tree-keys :1 last-generated-id 3-0",
         "*4 radix-tree-keys :2 last-generated-id 3-0|4-0"},
        {"XRANGE k 0 + COUNT 2", "*2 *2 1-0 *2 f v *2 2-0 *2 f v",
         "*2 *2 1-0|1-1 *2 f v *2 2-0 *2 f v|w"},
        {"XRANGE k (2-0 + COUNT 2", "*0", "*0"},
        {"XINFO GROUPS k", "*2 %2 name g %4 name h last-delivered-id 1-0",
         "*2|*1 *2 name g|f *4 name h last-delivered-id 1-0|2-0"},
        {"XINFO CONSUMERS k g", "*0", "*0|*1 *2 name c"}, {"XPENDING k g 0 + 2", "*0", "*0"},
        {"XINFO CONSUMERS k h", "*1 %4 name c idle :1", "*1 *4 name c|d idle :2"},
        {"XPENDING k h 0 + 2", "*1 *4 1-0 c :8 :1", "*1|*0 *4 1-0|2-0 c|d :9 :1|:2"}));
}

Test(contents, a_key_differs_if_the_source_cannot_show_it)
{
    cr_assert_eq(
        play(EXCHANGES({"TYPE k", "list", "list"}, {"LRANGE k 0 1", "*0", NULL}), &(int){0}),
        ADMIN_CONTENTS_DIFFERENT);
}
