#include "lib/collection/earth.h"

#include <criterion/criterion.h>
#include <math.h>
#include <string.h>

#include "lib/base/prng.h"

#define LATITUDE_MAX 85.05112878

static double between(struct base_prng *prng, double low, double high)
{
    return low + (high - low) * (double)(base_prng_next(prng) >> 11) * 0x1p-53;
}

/* The figures are what redis-server replies. */
Test(earth, scores_and_distances_are_those_of_redis)
{
    const struct collection_position palermo = collection_position_of(3479099956230698),
                                     catania = collection_position_of(3479447370796909);
    char text[COLLECTION_GEOHASH_SIZE];
    cr_assert_eq(collection_position_score((struct collection_position){13.361389, 38.115556}),
                 3479099956230698);
    cr_assert_eq(collection_position_score((struct collection_position){180, LATITUDE_MAX}),
                 13510798882111488);
    cr_assert(palermo.longitude == 13.36138933897018433 &&
              palermo.latitude == 38.11555639549629859);
    cr_assert_float_eq(collection_distance(palermo, catania), 166274.1516, 0.00005);
    collection_position_geohash(palermo, text);
    cr_assert_eq(memcmp(text, "sqc8b49rny0", sizeof(text)), 0);
}

Test(earth, any_score_has_a_valid_position)
{
    static const double scores[] = {-INFINITY, -1e30, -5, -0.5, 1.5, 1e17, 1e19, 1e30, INFINITY};
    for (size_t i = 0; i < sizeof(scores) / sizeof(scores[0]); i++)
        cr_assert(collection_position_is_valid(collection_position_of(scores[i])), "%g", scores[i]);
}

/* Half of the values are on an edge of the map, or close to one. */
static double degrees_pick(struct base_prng *prng, double limit)
{
    double inward = base_prng_chance(prng, 1, 2)   ? between(prng, 0, limit)
                    : base_prng_chance(prng, 1, 4) ? 0
                                                   : pow(10, between(prng, -7, 1));
    return base_prng_chance(prng, 1, 2) ? limit - inward : inward - limit;
}

/* The area just reaches the position, so that any cover that is too tight misses it. */
Test(earth, a_cover_has_the_rim_of_its_area)
{
    struct base_prng prng = base_prng_seeded(1);
    struct collection_scores ranges[COLLECTION_COVER_MAX];
    for (int round = 0; round < 100000; round++) {
        struct collection_position centre = {degrees_pick(&prng, 180),
                                             degrees_pick(&prng, LATITUDE_MAX)};
        double reach = pow(10, between(&prng, -6, 2.6)), distance;
        struct collection_position near = {
            remainder(centre.longitude + between(&prng, -reach, reach), 360),
            fmax(-LATITUDE_MAX,
                 fmin(LATITUDE_MAX, centre.latitude + between(&prng, -reach, reach)))};
        double score = (double)collection_position_score(near);
        near = collection_position_of(score);
        const struct collection_position abreast = {centre.longitude, near.latitude};
        const struct collection_area area = {.centre = centre,
                                             .is_box = round % 2 == 0,
                                             .radius = collection_distance(centre, near),
                                             .width = 2 * collection_distance(near, abreast),
                                             .height = 2 * collection_distance(centre, abreast)};
        size_t count = collection_area_cover(&area, ranges), covering = 0;
        bool rises = true;
        for (size_t i = 0; i < count; i++) {
            covering += score >= (double)ranges[i].first && score < (double)ranges[i].end;
            rises &= i == 0 || ranges[i].first > ranges[i - 1].end;
        }
        if (!collection_area_holds(&area, near, &distance) || covering != 1 || !rises)
            cr_assert_fail("round %d", round);
    }
}
