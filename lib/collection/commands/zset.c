/*
 * lib/collection/commands/zset -- commands that give scores to the members of a sorted set, or find their
 * ranks.
 */
#include <math.h>

#include "lib/collection/commands/commands_int.h"

enum { NX = 1, XX = 2, GT = 4, LT = 8, CH = 16, INCR = 32 };

/* Returns the index of the first score. */
static size_t options_read(const struct collection_run *run, unsigned *options)
{
    static const char names[][5] = {"NX", "XX", "GT", "LT", "CH", "INCR"};
    for (size_t word = 2;; word++) {
        size_t i = 0;
        while (i < sizeof(names) / sizeof(names[0]) && !collection_word_is(run, word, names[i]))
            i++;
        if (i == sizeof(names) / sizeof(names[0]))
            return word;
        *options |= 1U << i;
    }
}

static bool words_check(struct collection_run *run, unsigned options, size_t first)
{
    unsigned conditions = options & (NX | GT | LT);
    size_t rest = run->arg_count - first;
    double score;
    if (rest == 0 || rest % 2 != 0)
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if ((options & (NX | XX)) == (NX | XX))
        return collection_fail(run, "ERR XX and NX options at the same time are not compatible");
    if ((conditions & (conditions - 1)) != 0)
        return collection_fail(run,
                               "ERR GT, LT, and/or NX options at the same time are not compatible");
    if ((options & INCR) != 0 && rest > 2)
        return collection_fail(run, "ERR INCR option supports a single increment-element pair");
    for (size_t i = first; i < run->arg_count; i += 2) {
        if (!collection_score_parse(run->args[i], true /* is_strict */, &score))
            return collection_fail(run, COLLECTION_NO_FLOAT);
    }
    return true;
}

enum outcome { SKIPPED, KEPT, CHANGED, ADDED };

/* With INCR, member->score becomes the sum. */
static enum outcome member_add(struct collection_run *run, struct collection *set, unsigned options,
                               struct collection_element *member)
{
    struct collection_element old;
    bool exists = collection_element_find(set, member->name, &old);
    if ((options & (exists ? NX : XX)) != 0)
        return SKIPPED;
    if (exists && (options & INCR) != 0)
        member->score += old.score;
    if (isnan(member->score)) {
        (void)collection_fail(run, "ERR resulting score is not a number (NaN)");
        return SKIPPED;
    }
    if (exists && (((options & GT) != 0 && member->score <= old.score) ||
                   ((options & LT) != 0 && member->score >= old.score)))
        return SKIPPED;
    if (exists && member->score == old.score)
        return KEPT;
    (void)collection_element_put(set, *member);
    return exists ? CHANGED : ADDED;
}

static void add_run(struct collection_run *run, unsigned options)
{
    size_t first = options_read(run, &options);
    struct collection_element member = {.score = 0};
    enum outcome outcome = SKIPPED;
    uint64_t count = 0;
    if (!words_check(run, options, first))
        return;
    struct collection *set =
        ((options & XX) != 0 ? collection_key : collection_key_to_fill)(run, 1, BASE_TYPE_ZSET);
    for (size_t i = first; set != NULL && i < run->arg_count; i += 2) {
        member.name = run->args[i + 1];
        (void)collection_score_parse(run->args[i], true /* is_strict */, &member.score);
        outcome = member_add(run, set, options, &member);
        count += outcome == ADDED || (outcome == CHANGED && (options & CH) != 0);
    }
    if ((options & INCR) == 0)
        collection_reply_count(run, count);
    else if (outcome == SKIPPED)
        collection_reply(run, COLLECTION_NULL);
    else
        collection_reply_score(run, member.score);
}

void collection_zadd(struct collection_run *run)
{
    add_run(run, 0);
}

void collection_zincrby(struct collection_run *run)
{
    add_run(run, INCR);
}

static void rank_run(struct collection_run *run, bool is_reverse)
{
    bool shows_score = run->arg_count > 3;
    struct collection_element member;
    if (run->arg_count > 4)
        (void)collection_fail_arity(run, is_reverse ? "zrevrank" : "zrank");
    else if (shows_score && !collection_word_is(run, 3, "WITHSCORE"))
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    struct collection *set = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_ZSET);
    if (set == NULL || !collection_element_find(set, run->args[2], &member)) {
        collection_reply(run, shows_score ? COLLECTION_NULL_ARRAY : COLLECTION_NULL);
        return;
    }
    uint64_t rank = collection_element_rank(set, member.score, member.name);
    if (shows_score)
        (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
    collection_reply_count(run, is_reverse ? collection_count(set) - 1 - rank : rank);
    if (shows_score)
        collection_reply_score(run, member.score);
}

void collection_zrank(struct collection_run *run)
{
    rank_run(run, false /* is_reverse */);
}

void collection_zrevrank(struct collection_run *run)
{
    rank_run(run, true /* is_reverse */);
}
