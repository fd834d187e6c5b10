/*
 * lib/collection/commands/geo -- commands that give positions to the members of a sorted set, or read them.
 */
#include "lib/collection/commands/geo_int.h"

/* ---- Words and replies ---- */

bool collection_position_read(struct collection_run *run, size_t word,
                              struct collection_position *ret_position)
{
    *ret_position = (struct collection_position){0, 0};
    if (!collection_score_parse(run->args[word], true /* is_strict */, &ret_position->longitude) ||
        !collection_score_parse(run->args[word + 1], true /* is_strict */, &ret_position->latitude))
        return collection_fail(run, COLLECTION_NO_FLOAT);
    if (collection_position_is_valid(*ret_position))
        return true;
    struct base_builder pair = base_builder_empty(run->allocator);
    base_builder_format(&pair, "%f,%f", ret_position->longitude, ret_position->latitude);
    (void)collection_fail_with(run, "ERR invalid longitude,latitude pair %",
                               base_builder_bytes(&pair), base_bytes_of(NULL, 0));
    base_builder_fini(&pair);
    return false;
}

bool collection_unit_read(struct collection_run *run, size_t word, double *ret_metres)
{
    static const struct {
        char name[3];
        double metres;
    } units[] = {{"M", 1}, {"KM", 1000}, {"FT", 0.3048}, {"MI", 1609.34}};
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        *ret_metres = units[i].metres;
        if (collection_word_is(run, word, units[i].name))
            return true;
    }
    return collection_fail(run, "ERR unsupported unit provided. please use M, KM, FT, MI");
}

void collection_reply_position(struct collection_run *run, struct collection_position position)
{
    (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
    collection_reply_part(
        run, (struct collection_part){.kind = COLLECTION_DEGREES, .score = position.longitude});
    collection_reply_part(
        run, (struct collection_part){.kind = COLLECTION_DEGREES, .score = position.latitude});
}

void collection_reply_distance(struct collection_run *run, double distance)
{
    collection_reply_part(run,
                          (struct collection_part){.kind = COLLECTION_DISTANCE, .score = distance});
}

void collection_position_word_append(struct base_builder *words,
                                     struct collection_position position)
{
    char text[sizeof("-9223372036854775808")];
    size_t size = base_number_write((int64_t)collection_position_score(position), text);
    collection_word_append(words, base_bytes_of(text, size));
}

/* ---- GEOADD ---- */

bool collection_geoadd_words(struct collection_run *run, struct base_builder *words)
{
    struct collection_position position;
    bool has_nx = false, has_xx = false;
    size_t word = 2;
    for (; collection_goes_on(run, COLLECTION_WORK_ITEM); word++) {
        if (collection_word_is(run, word, "NX"))
            has_nx = true;
        else if (collection_word_is(run, word, "XX"))
            has_xx = true;
        else if (!collection_word_is(run, word, "CH"))
            break;
        collection_word_append(words, run->args[word]);
    }
    if (word == run->arg_count || (run->arg_count - word) % 3 != 0 || (has_nx && has_xx))
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    for (; word < run->arg_count; word += 3) {
        struct base_bytes name = run->args[word + 2];
        if (!collection_goes_on(run, COLLECTION_WORK_NUMBER + name.size) ||
            !collection_position_read(run, word, &position))
            return false;
        collection_pace_reserve(run->pace, words, name.size);
        collection_position_word_append(words, position);
        collection_word_append(words, name);
    }
    return true;
}

void collection_geoadd(struct collection_run *run)
{
    struct base_builder words = base_builder_empty(run->allocator);
    const struct base_bytes *own_args = run->args;
    size_t own_count = run->arg_count, count = 2;
    if (collection_geoadd_words(run, &words)) {
        struct base_bytes *args = base_alloc(run->allocator, own_count * sizeof(*args));
        args[0] = own_args[0];
        args[1] = own_args[1];
        for (size_t at = 0; collection_word_next(base_builder_bytes(&words), &at, &args[count]);)
            count++;
        run->args = args;
        run->arg_count = count;
        collection_zadd(run);
        run->args = own_args;
        run->arg_count = own_count;
        base_free(run->allocator, args, own_count * sizeof(*args));
    }
    base_builder_fini(&words);
}

/* ---- Reading ---- */

static void reply_geohash(struct collection_run *run, struct collection_position position)
{
    char text[COLLECTION_GEOHASH_SIZE];
    collection_position_geohash(position, text);
    collection_reply_bulk(run, base_bytes_of(text, sizeof(text)));
}

static void members_reply(struct collection_run *run,
                          void (*reply)(struct collection_run *, struct collection_position),
                          enum collection_part_kind absent)
{
    struct collection *set = collection_key(run, 1, BASE_TYPE_ZSET);
    struct collection_element member;
    (void)collection_reply_list(run, COLLECTION_ARRAY, run->arg_count - 2);
    for (size_t i = 2; set != NULL && i < run->arg_count; i++) {
        if (collection_element_find(set, run->args[i], &member))
            reply(run, collection_position_of(member.score));
        else
            collection_reply(run, absent);
    }
}

void collection_geopos(struct collection_run *run)
{
    members_reply(run, collection_reply_position, COLLECTION_NULL_ARRAY);
}

void collection_geohash(struct collection_run *run)
{
    members_reply(run, reply_geohash, COLLECTION_NULL);
}

void collection_geodist(struct collection_run *run)
{
    struct collection_element from, to;
    double unit = 1;
    if (run->arg_count > 5) {
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        return;
    }
    struct collection *set = run->arg_count == 4 || collection_unit_read(run, 4, &unit)
                                 ? collection_key(run, 1, BASE_TYPE_ZSET)
                                 : NULL;
    if (set == NULL)
        return;
    /* Both lookups run, so that one round fetches the pages of both. */
    bool has_from = collection_element_find(set, run->args[2], &from);
    if (!collection_element_find(set, run->args[3], &to) || !has_from) {
        collection_reply(run, COLLECTION_NULL);
        return;
    }
    double metres =
        collection_distance(collection_position_of(from.score), collection_position_of(to.score));
    collection_reply_distance(run, metres / unit);
}
