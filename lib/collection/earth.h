/*
 * lib/collection/earth -- positions as scores of a sorted set, distances, and the scores that an area covers.
 *
 * A grid of 2^26 columns and 2^26 rows lies over the map. A score interleaves the bits of a column and a
 * row, so each square of 2^k by 2^k cells that begins at multiples of 2^k is one range of scores. The
 * eastern and the northern edge of the map are one further column and row.
 *
 * Distances and areas use the C library's trigonometry, whose last bit may differ between machines. So only
 * routers may call these functions, and never a shard.
 */
#ifndef TORC_LIB_COLLECTION_EARTH_H
#define TORC_LIB_COLLECTION_EARTH_H

#include <stddef.h>
#include <stdint.h>

enum { COLLECTION_GEOHASH_SIZE = 11, COLLECTION_COVER_MAX = 32 };

/* In degrees. */
struct collection_position {
    double longitude, latitude;
};

/* A circle, a box whose sides follow the parallels, or a polygon. Sizes are metres, and may be infinite. */
struct collection_area {
    struct collection_position centre;
    bool is_box;
    double radius, width, height;
    /* Borrowed. The edges are straight on a map of degrees, so none crosses the date line. */
    const struct collection_position *corners;
    size_t corner_count; /* 0: the area is no polygon. */
};

/* The scores from `first` on that are below `end`. */
struct collection_scores {
    uint64_t first, end;
};

/* The map ends at about 85 degrees north and south, as the Web Mercator projection does. */
bool collection_position_is_valid(struct collection_position position);

/* The position must be valid. */
uint64_t collection_position_score(struct collection_position position);

/* Returns the middle of the score's cell. Any score has a valid position. */
struct collection_position collection_position_of(double score);

/* Writes the public geohash, whose grid reaches the poles. It has no zero byte at its end. */
void collection_position_geohash(struct collection_position position,
                                 char ret_text[COLLECTION_GEOHASH_SIZE]);

/* Returns the metres along a great circle. */
double collection_distance(struct collection_position from, struct collection_position to);

/* Returns the point of the surface above the mean of the corners. It may lie beyond the map. */
struct collection_position collection_polygon_centre(const struct collection_area *polygon);

/* If the position is in the area, *ret_distance is its distance from the centre. */
bool collection_area_holds(const struct collection_area *area, struct collection_position position,
                           double *ret_distance);

/* Finds ranges that have the scores of all positions in the area, and of some around it. They rise, and do
 * not touch. Returns their number. */
size_t collection_area_cover(const struct collection_area *area,
                             struct collection_scores ret_ranges[COLLECTION_COVER_MAX]);

#endif /* TORC_LIB_COLLECTION_EARTH_H */
