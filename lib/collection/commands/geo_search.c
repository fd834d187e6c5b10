/*
 * lib/collection/commands/geo_search -- GEOSEARCH, GEORADIUS and their relatives. A search turns its area into a
 * few ranges of ranks. Only the members in these ranges, the *candidates*, are read and measured.
 */
#include "lib/collection/commands/geo_int.h"

#include "lib/base/sift.h"
#include "lib/wire/replies.h"

/* How a command differs from GEOSEARCH. */
enum form {
    FIXED_POSITION = 1, /* A position and a radius follow the key. */
    FIXED_MEMBER = 2,   /* A member and a radius do. */
    FIXED = FIXED_POSITION | FIXED_MEMBER,
    MAY_STORE = 4, /* It has the options STORE and STOREDIST, each with a key. */
    STORES = 8,    /* Its first key gets the result. */
};

enum { ANY_CANDIDATES_MIN = 256 };

/* A pass over the corners cannot pause. */
enum { CORNERS_MAX = 65536 };

struct hit {
    const uint8_t *name;
    uint32_t name_size, rank;
    double score, distance;
};

struct search {
    struct collection_run *run;
    unsigned form;
    struct collection *set; /* NULL: only the words are read. */
    struct collection_area area;
    struct base_builder corners; /* `area` borrows them. */
    double unit;                 /* In metres. */
    size_t member, target;       /* Words. 0: none. */
    bool has_position, has_radius;
    bool shows_distance, shows_score, shows_position, stores_distance, takes_any;
    int order;     /* 1: the nearest first. -1: the farthest first. 0: by scores. */
    int64_t limit; /* 0: none. */

    struct collection_range ranges[COLLECTION_COVER_MAX];
    size_t range_count;
    struct base_builder hits;
};

static unsigned form_of(enum collection_command_id id)
{
    switch (id) {
    case COLLECTION_GEORADIUS:
        return FIXED_POSITION | MAY_STORE;
    case COLLECTION_GEORADIUS_RO:
        return FIXED_POSITION;
    case COLLECTION_GEORADIUSBYMEMBER:
        return FIXED_MEMBER | MAY_STORE;
    case COLLECTION_GEORADIUSBYMEMBER_RO:
        return FIXED_MEMBER;
    default:
        return id == COLLECTION_GEOSEARCHSTORE ? STORES : 0;
    }
}

/* ---- The words. A function that returns false has failed the run. ---- */

static bool has_set(const struct search *search)
{
    return search->set != NULL && collection_exists(search->set);
}

static bool member_read(struct search *search, size_t word)
{
    struct collection_element member;
    search->member = word;
    if (!has_set(search))
        return true;
    if (!collection_element_find(search->set, search->run->args[word], &member))
        return collection_fail(search->run, "ERR could not decode requested zset member");
    search->area.centre = collection_position_of(member.score);
    return true;
}

static bool size_read(struct collection_run *run, size_t word, const char *name, double *ret_size)
{
    return collection_score_parse(run->args[word], true /* is_strict */, ret_size) ||
           collection_fail_with(run, "ERR need numeric %", base_bytes_text(name),
                                base_bytes_of(NULL, 0));
}

static bool radius_read(struct search *search, size_t word)
{
    struct collection_run *run = search->run;
    if (!size_read(run, word, "radius", &search->area.radius))
        return false;
    if (search->area.radius < 0)
        return collection_fail(run, "ERR radius cannot be negative");
    if (!collection_unit_read(run, word + 1, &search->unit))
        return false;
    search->area.radius *= search->unit;
    return search->has_radius = true;
}

static bool box_read(struct search *search, size_t word)
{
    struct collection_run *run = search->run;
    struct collection_area *area = &search->area;
    if (!size_read(run, word, "width", &area->width) ||
        !size_read(run, word + 1, "height", &area->height))
        return false;
    if (area->width < 0 || area->height < 0)
        return collection_fail(run, "ERR height or width cannot be negative");
    if (!collection_unit_read(run, word + 2, &search->unit))
        return false;
    area->width *= search->unit;
    area->height *= search->unit;
    return area->is_box = true;
}

/* Returns the number of words with the count of the corners. */
static size_t polygon_read(struct search *search, size_t word)
{
    struct collection_run *run = search->run;
    int64_t count;
    if (!base_number_read(run->args[word], &count) || count < INT32_MIN || count > INT32_MAX)
        (void)collection_fail(run, "ERR invalid number of vertices");
    else if (count < 3 || (uint64_t)count > (run->arg_count - word - 1) / 2)
        (void)collection_fail(run, "ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
    else if (count > CORNERS_MAX)
        (void)collection_fail(run, WIRE_REPLY(MANY_VERTICES));
    if (run->has_failed)
        return 1;
    struct collection_position *corners =
        (void *)base_builder_resize(&search->corners, (size_t)count * sizeof(*corners));
    for (size_t i = 0; i < (size_t)count; i++) {
        if (!collection_position_read(run, word + 1 + 2 * i, &corners[i]) ||
            !collection_goes_on(run, COLLECTION_WORK_NUMBER))
            return 1;
    }
    search->area.corners = corners;
    search->area.corner_count = (size_t)count;
    search->area.centre = collection_polygon_centre(&search->area);
    search->unit = 1;
    return 1 + 2 * (size_t)count;
}

/* Whether the word is this option, and has so many words behind it. */
static bool option_is(const struct search *search, size_t word, const char *name, size_t count)
{
    return word + count < search->run->arg_count && collection_word_is(search->run, word, name);
}

/* These three return the number of words that the option has. 0: the word is none of their options. */

static size_t area_option_read(struct search *search, size_t word)
{
    if (option_is(search, word, "BYPOLYGON", 2) && search->member == 0 && !search->has_position &&
        !search->has_radius && !search->area.is_box)
        return 1 + polygon_read(search, word + 1);
    if (search->area.corner_count > 0) /* A polygon has its own centre. */
        return 0;
    if (option_is(search, word, "FROMMEMBER", 1) && !search->has_position) {
        (void)member_read(search, word + 1);
        return 2;
    }
    if (option_is(search, word, "FROMLONLAT", 2) && search->member == 0) {
        search->has_position =
            collection_position_read(search->run, word + 1, &search->area.centre);
        return 3;
    }
    if (option_is(search, word, "BYRADIUS", 2) && !search->area.is_box) {
        (void)radius_read(search, word + 1);
        return 3;
    }
    if (option_is(search, word, "BYBOX", 3) && !search->has_radius) {
        (void)box_read(search, word + 1);
        return 4;
    }
    return 0;
}

static size_t store_option_read(struct search *search, size_t word)
{
    size_t key_count = (search->form & MAY_STORE) != 0;
    bool stores_distance = option_is(search, word, "STOREDIST", key_count);
    if (!stores_distance && (key_count == 0 || !option_is(search, word, "STORE", 1)))
        return 0;
    search->stores_distance = stores_distance;
    search->target = key_count > 0 ? word + 1 : search->target;
    return 1 + key_count;
}

static size_t result_option_read(struct search *search, size_t word)
{
    if (option_is(search, word, "COUNT", 1)) {
        if (collection_integer(search->run, word + 1, &search->limit) && search->limit <= 0)
            (void)collection_fail(search->run, "ERR COUNT must be > 0");
        return 2;
    }
    if (option_is(search, word, "WITHDIST", 0))
        search->shows_distance = true;
    else if (option_is(search, word, "WITHHASH", 0))
        search->shows_score = true;
    else if (option_is(search, word, "WITHCOORD", 0))
        search->shows_position = true;
    else if (option_is(search, word, "ANY", 0))
        search->takes_any = true;
    else if (option_is(search, word, "ASC", 0))
        search->order = 1;
    else if (option_is(search, word, "DESC", 0))
        search->order = -1;
    else
        return 0;
    return 1;
}

static unsigned shown_count(const struct search *search)
{
    return (unsigned)(search->shows_distance + search->shows_score + search->shows_position);
}

static bool options_check(const struct search *search)
{
    struct collection_run *run = search->run;
    const struct base_bytes none = {NULL, 0};
    bool is_fixed = (search->form & FIXED) != 0;
    bool has_area = is_fixed || search->area.corner_count > 0;
    if (search->target != 0 && shown_count(search) > 0)
        return collection_fail_with(
            run, "ERR % is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
            base_bytes_text(is_fixed ? "STORE option in GEORADIUS" : "GEOSEARCHSTORE"), none);
    if (!has_area && search->member == 0 && !search->has_position)
        return collection_fail_with(
            run, "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for %", run->args[0],
            none);
    if (!has_area && !search->has_radius && !search->area.is_box)
        return collection_fail_with(run,
                                    "ERR exactly one of BYRADIUS and BYBOX can be specified for %",
                                    run->args[0], none);
    return !search->takes_any || search->limit != 0 ||
           collection_fail(run, "ERR the ANY argument requires COUNT argument");
}

static bool words_read(struct search *search)
{
    struct collection_run *run = search->run;
    size_t word = 2;
    if ((search->form & FIXED_POSITION) != 0) {
        (void)(collection_position_read(run, 2, &search->area.centre) && radius_read(search, 4));
        word = 6;
    } else if ((search->form & FIXED_MEMBER) != 0) {
        /* For a key that does not exist, Redis takes any radius. */
        (void)(member_read(search, 2) && has_set(search) && radius_read(search, 3));
        word = 5;
    } else if ((search->form & STORES) != 0) {
        search->target = 1;
        word = 3;
    }
    while (word < run->arg_count && !run->has_failed) {
        size_t count = result_option_read(search, word);
        if (count == 0 && (search->form & (MAY_STORE | STORES)) != 0)
            count = store_option_read(search, word);
        if (count == 0 && (search->form & FIXED) == 0)
            count = area_option_read(search, word);
        if (count == 0)
            return collection_fail(run, COLLECTION_SYNTAX_ERROR);
        if (!collection_goes_on(run, COLLECTION_WORK_PAGE))
            return false;
        word += count;
    }
    if (search->limit != 0 && search->order == 0 && !search->takes_any)
        search->order = 1;
    return !run->has_failed && options_check(search);
}

/* ---- Finding ---- */

static size_t hit_count(const struct search *search)
{
    return search->hits.size / sizeof(struct hit);
}

static bool has_enough(const struct search *search)
{
    return search->takes_any && hit_count(search) == (uint64_t)search->limit;
}

/* Returns the number of candidates. It is wrong while a page is missing. */
static uint64_t ranges_find(struct search *search)
{
    struct collection_scores scores[COLLECTION_COVER_MAX];
    const struct base_bytes no_name = {NULL, 0};
    size_t count = collection_area_cover(&search->area, scores);
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t first = collection_element_rank(search->set, (double)scores[i].first, no_name);
        uint64_t end = collection_element_rank(search->set, (double)scores[i].end, no_name);
        if (end <= first)
            continue;
        search->ranges[search->range_count++] =
            (struct collection_range){.first = first, .count = end - first};
        total += end - first;
    }
    return total;
}

/* Asks for the pages of the first `count` candidates. False: some are missing. */
static bool candidates_want(struct search *search, uint64_t count)
{
    for (size_t i = 0; i < search->range_count && count > 0; i++) {
        uint64_t taken = search->ranges[i].count < count ? search->ranges[i].count : count;
        if (taken > 0)
            (void)collection_tree_want(collection_first_tree(search->set), search->ranges[i].first,
                                       taken);
        count -= taken;
    }
    return search->set->trouble == TORC_OK;
}

/* False: the search ends here. */
static bool candidate_measure(struct search *search, uint64_t rank)
{
    struct collection_run *run = search->run;
    struct collection_element member;
    double distance;
    if (!collection_goes_on(run, COLLECTION_WORK_PAGE + 4 * search->area.corner_count) ||
        !collection_element_at(search->set, rank, &member))
        return false;
    if (!collection_area_holds(&search->area, collection_position_of(member.score), &distance))
        return true;
    const struct hit hit = {member.name.data, (uint32_t)member.name.size, (uint32_t)rank,
                            member.score, distance};
    collection_pace_append(run->pace, &search->hits, base_bytes_of(&hit, sizeof(hit)));
    /* Hits can be larger than their pages. */
    run->is_too_large |= search->hits.size / 2 > run->reply_size_max;
    return !has_enough(search);
}

/* Measures the first `count` candidates, and takes them out of the ranges. False: the search ends here. */
static bool candidates_measure(struct search *search, uint64_t count)
{
    for (size_t i = 0; i < search->range_count; i++) {
        struct collection_range *range = &search->ranges[i];
        for (; range->count > 0 && count > 0; range->count--, count--) {
            if (!candidate_measure(search, range->first++))
                return false;
        }
    }
    return true;
}

/* With ANY the candidates come in growing steps, so that a large area costs only what is needed of it. */
static void hits_find(struct search *search)
{
    uint64_t rest = ranges_find(search);
    uint64_t step = search->takes_any ? ANY_CANDIDATES_MIN + (uint64_t)search->limit : rest;
    for (; rest > 0 && search->set->trouble == TORC_OK; step *= 4) {
        step = step < rest ? step : rest;
        if (!candidates_want(search, step) || search->run->is_trial ||
            !candidates_measure(search, step))
            return;
        rest -= step;
    }
}

/* ---- The order. A heap can pause, and orders only the hits that COUNT takes. ---- */

static bool is_before(const struct search *search, const struct hit *a, const struct hit *b)
{
    return a->distance != b->distance ? (a->distance < b->distance) == (search->order > 0)
                                      : a->rank < b->rank;
}

/* Each level of the heap counts as work. A command that is stopped needs no order. */
static void heap_sink(const struct search *search, struct hit *heap, size_t count, size_t at)
{
#define IS_BEFORE(a, b)   (!search->run->is_too_large && is_before(search, &(a), &(b)))
#define SPEND(hit, index) (void)collection_goes_on(search->run, COLLECTION_WORK_ITEM)
    BASE_SIFT_DOWN(heap, count, at, IS_BEFORE, SPEND);
#undef IS_BEFORE
#undef SPEND
}

/* Returns hit `i` of the result. The calls must go through the result from 0 on. */
static struct hit hit_take(struct search *search, size_t i)
{
    struct hit *hits = (struct hit *)(void *)search->hits.data;
    size_t count = hit_count(search) - i;
    if (search->order == 0)
        return hits[i];
    for (size_t parent = i == 0 ? count / 2 : 0; parent > 0; parent--)
        heap_sink(search, hits, count, parent - 1);
    const struct hit first = hits[0];
    hits[0] = hits[count - 1];
    heap_sink(search, hits, count - 1, 0);
    return first;
}

/* ---- The result ---- */

static void hits_reply(struct search *search, size_t count)
{
    struct collection_run *run = search->run;
    (void)collection_reply_list(run, COLLECTION_ARRAY, count);
    for (size_t i = 0; i < count && !run->is_too_large; i++) {
        const struct hit hit = hit_take(search, i);
        if (shown_count(search) > 0)
            (void)collection_reply_list(run, COLLECTION_ARRAY, 1 + shown_count(search));
        collection_reply_bulk(run, base_bytes_of(hit.name, hit.name_size));
        if (search->shows_distance)
            collection_reply_distance(run, hit.distance / search->unit);
        if (search->shows_score)
            collection_reply_integer(run, (int64_t)hit.score);
        if (search->shows_position)
            collection_reply_position(run, collection_position_of(hit.score));
    }
}

static void hits_store(struct search *search, size_t count)
{
    struct collection result;
    collection_result_init(search->run, search->set, BASE_TYPE_ZSET, &result);
    for (size_t i = 0; i < count && collection_goes_on(search->run, COLLECTION_WORK_ITEM); i++) {
        const struct hit hit = hit_take(search, i);
        const struct collection_element member = {
            .name = base_bytes_of(hit.name, hit.name_size),
            .score = search->stores_distance ? hit.distance / search->unit : hit.score};
        (void)collection_element_put(&result, member);
    }
    collection_store(search->run, search->target, &result);
}

static void search_answer(struct search *search)
{
    if (has_set(search))
        hits_find(search);
    size_t count = hit_count(search);
    if (search->limit != 0 && (uint64_t)search->limit < count)
        count = (size_t)search->limit;
    if (search->set->trouble == TORC_OK)
        (search->target != 0 ? hits_store : hits_reply)(search, count);
}

static void search_run(struct collection_run *run, enum collection_command_id id)
{
    const struct base_builder empty = base_builder_empty(run->allocator);
    struct search search = {.run = run, .form = form_of(id), .corners = empty, .hits = empty};
    search.set = collection_key(run, (search.form & STORES) != 0 ? 2 : 1, BASE_TYPE_ZSET);
    if (search.set != NULL && words_read(&search))
        search_answer(&search);
    base_builder_fini(&search.corners);
    base_builder_fini(&search.hits);
}

static enum collection_command_id stand_in_write(const struct search *search,
                                                 struct base_builder *words)
{
    const struct collection_area *area = &search->area;
    if (search->member != 0) {
        collection_word_append(words, search->run->args[search->member]);
        return COLLECTION_ZSCORE;
    }
    /* The centre of a polygon may have no score. */
    const struct collection_position position =
        area->corner_count > 0 ? area->corners[0] : area->centre;
    collection_position_word_append(words, position);
    collection_position_word_append(words, position);
    return COLLECTION_ZCOUNT;
}

enum collection_command_id collection_search_stand_in(struct collection_run *run,
                                                      enum collection_command_id id,
                                                      struct base_builder *words)
{
    struct search search = {
        .run = run, .form = form_of(id), .corners = base_builder_empty(run->allocator)};
    id = words_read(&search) ? stand_in_write(&search, words) : COLLECTION_NO_COMMAND;
    base_builder_fini(&search.corners);
    return id;
}

void collection_geosearch(struct collection_run *run)
{
    search_run(run, COLLECTION_GEOSEARCH);
}

void collection_geosearchstore(struct collection_run *run)
{
    search_run(run, COLLECTION_GEOSEARCHSTORE);
}

void collection_georadius(struct collection_run *run)
{
    search_run(run, COLLECTION_GEORADIUS);
}

void collection_georadius_ro(struct collection_run *run)
{
    search_run(run, COLLECTION_GEORADIUS_RO);
}

void collection_georadiusbymember(struct collection_run *run)
{
    search_run(run, COLLECTION_GEORADIUSBYMEMBER);
}

void collection_georadiusbymember_ro(struct collection_run *run)
{
    search_run(run, COLLECTION_GEORADIUSBYMEMBER_RO);
}
