#include <criterion/criterion.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/collection/earth.h"
#include "lib/collection/elements.h"
#include "tests/unit/lib/collection/stored.h"

#define LATITUDE_MAX 85.05112878

enum { MEMBERS = 400 };

static struct stored stored;
static struct base_prng prng;

static struct member {
    int name;
    double score, distance;
} members[MEMBERS];

static double between(double low, double high)
{
    return low + (high - low) * (double)(base_prng_next(&prng) >> 11) * 0x1p-53;
}

static struct collection_position position_near(struct collection_position home, double reach)
{
    double longitude = home.longitude + between(-reach, reach);
    double latitude = home.latitude + between(-reach, reach);
    if (base_prng_chance(&prng, 1, 20))
        return home;
    return (struct collection_position){remainder(longitude, 360),
                                        fmax(-LATITUDE_MAX, fmin(LATITUDE_MAX, latitude))};
}

static int nearest_first(const void *first, const void *second)
{
    const struct member *a = first, *b = second;
    return a->distance != b->distance ? (a->distance > b->distance) - (a->distance < b->distance)
           : a->score != b->score     ? (a->score > b->score) - (a->score < b->score)
                                      : a->name - b->name;
}

/* Measures every member, and returns the reply that the search must have. */
static const char *plain_scan(const struct collection_area *area, int order, size_t limit)
{
    static char reply[8 * MEMBERS];
    struct member hits[MEMBERS];
    size_t count = 0;
    for (size_t i = 0; i < MEMBERS; i++) {
        struct member hit = members[i];
        if (!collection_area_holds(area, collection_position_of(hit.score), &hit.distance))
            continue;
        hit.distance *= order;
        hits[count++] = hit;
    }
    qsort(hits, count, sizeof(hits[0]), nearest_first);
    count = count < limit ? count : limit;
    size_t size = (size_t)snprintf(reply, sizeof(reply), "*%zu", count);
    for (size_t i = 0; i < count; i++)
        size += (size_t)snprintf(reply + size, sizeof(reply) - size, " %d", hits[i].name);
    return reply;
}

static void members_add(struct collection_position home, double reach)
{
    char line[LINE_SIZE_MAX];
    for (int i = 0; i < MEMBERS; i++) {
        struct collection_position at = position_near(home, i % 8 == 0 ? 180 : reach);
        members[i] = (struct member){1000 + i, (double)collection_position_score(at), 0};
        snprintf(line, sizeof(line), "GEOADD f %.17g %.17g %d", at.longitude, at.latitude,
                 members[i].name);
        cr_assert_str_eq(stored_run(&stored, line), "i1");
    }
}

/* Returns whether the search has found something. */
static bool search_check(struct collection_position home, double reach)
{
    static const char *const orders[] = {"DESC", "ANY", "ASC"};
    char line[LINE_SIZE_MAX];
    double metres = base_prng_chance(&prng, 1, 30) ? INFINITY : reach * pow(10, between(3.5, 6));
    const struct collection_area area = {.centre = position_near(home, reach),
                                         .is_box = base_prng_chance(&prng, 1, 2),
                                         .radius = metres,
                                         .width = metres,
                                         .height = metres * pow(10, between(-2, 2))};
    size_t order = base_prng_range(&prng, 0, 2), limit = base_prng_range(&prng, 1, 2 * MEMBERS);
    size_t size =
        (size_t)snprintf(line, sizeof(line), "GEOSEARCH f FROMLONLAT %.17g %.17g COUNT %zu %s",
                         area.centre.longitude, area.centre.latitude, limit, orders[order]);
    if (area.is_box)
        snprintf(line + size, sizeof(line) - size, " BYBOX %.17g %.17g m", area.width, area.height);
    else
        snprintf(line + size, sizeof(line) - size, " BYRADIUS %.17g m", area.radius);
    const char *expected = plain_scan(&area, (int)order - 1, limit);
    cr_assert_str_eq(stored_run(&stored, line), expected, "%s", line);
    return strcmp(expected, "*0") != 0;
}

Test(geo_search, finds_what_a_plain_scan_finds)
{
    static const struct collection_position homes[] = {
        {180, 0},     {-180, 60}, {0, LATITUDE_MAX}, {180, LATITUDE_MAX}, {-180, -LATITUDE_MAX},
        {-90, -84.5}, {0, 0},     {13.4, 52.5}};
    static const double reaches[] = {0.0001, 0.1, 8, 180};
    unsigned found = 0;
    for (uint64_t seed = 0; seed < 32; seed++) {
        prng = base_prng_seeded(seed);
        stored_init(&stored, 256);
        members_add(homes[seed % 8], reaches[seed / 8]);
        stored.is_cold = seed % 3 == 0;
        for (int i = 0; i < 60; i++)
            found += search_check(homes[seed % 8], reaches[seed / 8]);
        stored_fini(&stored);
    }
    cr_assert_gt(found, 1000);
}

/* Returns the pages that a search reads. The members are 0.01 degrees apart, in a square. */
static uint64_t pages_read(int side, const char *line, const char *reply_start)
{
    struct collection_element member = {.name = {NULL, 0}};
    stored_init(&stored, 2048);
    struct collection *set = stored_open(&stored, 'f');
    collection_start(set, BASE_TYPE_ZSET);
    for (int i = 0; i < side * side; i++) {
        char name[16];
        int row = i / side;
        member.name = base_bytes_of(name, (size_t)snprintf(name, sizeof(name), "%d", i));
        member.score = (double)collection_position_score(
            (struct collection_position){10 + 0.01 * (i % side), 10 + 0.01 * row});
        (void)collection_element_put(set, member);
    }
    stored_close(&stored, true /* keeps */);
    const char *reply = stored_run(&stored, line);
    cr_assert_eq(strncmp(reply, reply_start, strlen(reply_start)), 0, "%.80s", reply);
    uint64_t gets = stored.gets;
    stored_fini(&stored);
    return gets;
}

/* 40,000 members fill about 700 pages of the tree of scores. */
Test(geo_search, reads_only_the_pages_around_its_area)
{
    cr_assert_leq(pages_read(200, "GEORADIUS f 11 11 2.3 km", "*13 "), 12);
    cr_assert_leq(pages_read(200, "GEORADIUS f 11 11 9000 km COUNT 5 ANY", "*5 "), 20);
}

/* The square has 5 by 5 members, and the notch in its northern side leaves out 3 by 2. */
Test(geo_search, a_polygon_may_be_concave)
{
    cr_assert_leq(
        pages_read(200,
                   "GEOSEARCH f BYPOLYGON 8 10.995 10.995 11.045 10.995 11.045 11.045 "
                   "11.035 11.045 11.035 11.025 11.005 11.025 11.005 11.045 10.995 11.045",
                   "*19 "),
        16);
}
