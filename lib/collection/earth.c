#include "lib/collection/earth.h"

#include <math.h>

#include "lib/base/assert.h"

/* Redis's values. Scores and distances depend on each digit. */
#define LATITUDE_MAX  85.05112878
#define LONGITUDE_MAX 180.0
#define EARTH_RADIUS  6372797.560856

#define PI                 3.14159265358979323846
#define RADIANS_PER_DEGREE (PI / 180)

enum { GRID_BITS = 26, GRID_SIZE = 1 << GRID_BITS };

/* ---- The grid ---- */

static double clamped(double value, double limit)
{
    return value < -limit ? -limit : value > limit ? limit : value;
}

/* Returns the column or row, on an axis from -limit to limit. */
static uint32_t cell_of(double degrees, double limit)
{
    return (uint32_t)((clamped(degrees, limit) + limit) / (2 * limit) * GRID_SIZE);
}

static double cell_middle(uint32_t cell, double limit)
{
    double low = (double)cell / GRID_SIZE * (2 * limit) - limit;
    double high = ((double)cell + 1) / GRID_SIZE * (2 * limit) - limit;
    return clamped((low + high) / 2, limit);
}

/* masks[i] has groups of 2^i ones, with as many zeros between them. */
static const uint64_t masks[] = {0x5555555555555555, 0x3333333333333333, 0x0f0f0f0f0f0f0f0f,
                                 0x00ff00ff00ff00ff, 0x0000ffff0000ffff, 0x00000000ffffffff};

/* Moves bit i to bit 2i. */
static uint64_t bits_spread(uint64_t bits)
{
    for (int i = 4; i >= 0; i--)
        bits = (bits | bits << (1 << i)) & masks[i];
    return bits;
}

/* Moves bit 2i to bit i, and drops the odd bits. */
static uint32_t bits_gather(uint64_t bits)
{
    bits &= masks[0];
    for (int i = 0; i <= 4; i++)
        bits = (bits | bits >> (1 << i)) & masks[i + 1];
    return (uint32_t)bits;
}

static uint64_t interleaved(uint32_t column, uint32_t row)
{
    return bits_spread(column) << 1 | bits_spread(row);
}

bool collection_position_is_valid(struct collection_position position)
{
    return fabs(position.longitude) <= LONGITUDE_MAX && fabs(position.latitude) <= LATITUDE_MAX;
}

uint64_t collection_position_score(struct collection_position position)
{
    TORC_ASSERT(collection_position_is_valid(position));
    return interleaved(cell_of(position.longitude, LONGITUDE_MAX),
                       cell_of(position.latitude, LATITUDE_MAX));
}

struct collection_position collection_position_of(double score)
{
    /* ZADD may have given any score. These are the bits that Redis on x86-64 reads then. */
    uint64_t bits = score >= 0x1p64   ? 0
                    : score >= 0      ? (uint64_t)score
                    : score > -0x1p63 ? (uint64_t)(int64_t)score
                                      : UINT64_C(1) << 63;
    return (struct collection_position){cell_middle(bits_gather(bits >> 1), LONGITUDE_MAX),
                                        cell_middle(bits_gather(bits), LATITUDE_MAX)};
}

void collection_position_geohash(struct collection_position position,
                                 char ret_text[COLLECTION_GEOHASH_SIZE])
{
    static const char digits[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    uint64_t bits =
        interleaved(cell_of(position.longitude, LONGITUDE_MAX), cell_of(position.latitude, 90));
    for (int i = 1; i < COLLECTION_GEOHASH_SIZE; i++)
        ret_text[i - 1] = digits[bits >> (2 * GRID_BITS - 5 * i) & 31];
    ret_text[COLLECTION_GEOHASH_SIZE - 1] = '0'; /* Two bits are too few for a digit. */
}

/* ---- Distances ---- */

static double radians(double degrees)
{
    return degrees * RADIANS_PER_DEGREE;
}

static double meridian_distance(double from, double to)
{
    return EARTH_RADIUS * fabs(radians(to) - radians(from));
}

/* The haversine formula. */
double collection_distance(struct collection_position from, struct collection_position to)
{
    double east = sin((radians(to.longitude) - radians(from.longitude)) / 2);
    if (east == 0)
        return meridian_distance(from.latitude, to.latitude);
    double north = sin((radians(to.latitude) - radians(from.latitude)) / 2);
    double haversine =
        north * north + cos(radians(from.latitude)) * cos(radians(to.latitude)) * east * east;
    return 2 * EARTH_RADIUS * asin(sqrt(clamped(haversine, 1)));
}

struct collection_position collection_polygon_centre(const struct collection_area *polygon)
{
    double x = 0, y = 0, z = 0;
    for (size_t i = 0; i < polygon->corner_count; i++) {
        double longitude = radians(polygon->corners[i].longitude);
        double latitude = radians(polygon->corners[i].latitude);
        x += cos(latitude) * cos(longitude);
        y += cos(latitude) * sin(longitude);
        z += sin(latitude);
    }
    return (struct collection_position){atan2(y, x) / RADIANS_PER_DEGREE,
                                        atan2(z, sqrt(x * x + y * y)) / RADIANS_PER_DEGREE};
}

/* A position is inside if a line from it to the east crosses an odd number of edges. */
static bool polygon_holds(const struct collection_area *polygon,
                          struct collection_position position)
{
    struct collection_position from = polygon->corners[polygon->corner_count - 1];
    bool is_inside = false;
    for (size_t i = 0; i < polygon->corner_count; from = polygon->corners[i++]) {
        const struct collection_position to = polygon->corners[i];
        if ((from.latitude > position.latitude) == (to.latitude > position.latitude))
            continue;
        double share = (position.latitude - from.latitude) / (to.latitude - from.latitude);
        is_inside ^= position.longitude < from.longitude + share * (to.longitude - from.longitude);
    }
    return is_inside;
}

bool collection_area_holds(const struct collection_area *area, struct collection_position position,
                           double *ret_distance)
{
    const struct collection_position abreast = {area->centre.longitude, position.latitude};
    if (area->is_box &&
        (meridian_distance(position.latitude, area->centre.latitude) > area->height / 2 ||
         collection_distance(position, abreast) > area->width / 2))
        return false;
    if (area->corner_count > 0 && !polygon_holds(area, position))
        return false;
    *ret_distance = collection_distance(area->centre, position);
    return area->is_box || area->corner_count > 0 || *ret_distance <= area->radius;
}

/* ---- Covers ---- */

/* Columns or rows, with both ends. */
struct span {
    uint32_t first, last;
};

/* The cells around an area. Across the date line they have two spans of columns. */
struct frame {
    struct span rows, columns[2];
    size_t column_span_count;
};

/* Returns the angle whose sine is sin(angle) / cos(latitude), or infinity if there is none. So many radians
 * of longitude lie between the middle and the side of a circle with this radius at this latitude. */
static double widened(double angle, double latitude)
{
    if (angle >= PI / 2)
        return INFINITY;
    double sine = sin(angle) / cos(radians(latitude));
    return sine < 1 - 1e-9 ? asin(sine)
                           : INFINITY; /* Close to 1, asin magnifies rounding errors. */
}

static struct span span_of(double low, double high, double limit)
{
    return (struct span){cell_of(low, limit), cell_of(high, limit)};
}

static struct frame frame_of(const struct collection_area *area)
{
    const double margin = 1e-7; /* Degrees. It is far more than all rounding errors. */
    const struct collection_position centre = area->centre;
    double north =
        (area->is_box ? area->height / 2 : area->radius) / EARTH_RADIUS / RADIANS_PER_DEGREE +
        margin;
    /* A box spans most degrees at the side that is nearer to a pole. */
    double angle = area->is_box ? 2 * widened(area->width / 4 / EARTH_RADIUS,
                                              clamped(fabs(centre.latitude) + north, LATITUDE_MAX))
                                : widened(area->radius / EARTH_RADIUS, centre.latitude);
    double east = angle / RADIANS_PER_DEGREE + margin;
    double low = centre.longitude - east, high = centre.longitude + east;
    struct frame frame = {
        .rows = span_of(centre.latitude - north, centre.latitude + north, LATITUDE_MAX),
        .columns = {span_of(low, high, LONGITUDE_MAX)},
        .column_span_count = 1};
    if (!isinf(east) && (low < -LONGITUDE_MAX || high > LONGITUDE_MAX)) {
        double turn = low < -LONGITUDE_MAX ? 2 * LONGITUDE_MAX : -2 * LONGITUDE_MAX;
        frame.columns[frame.column_span_count++] = span_of(low + turn, high + turn, LONGITUDE_MAX);
    }
    return frame;
}

static struct frame polygon_frame(const struct collection_area *polygon)
{
    struct collection_position low = polygon->corners[0], high = low;
    for (size_t i = 1; i < polygon->corner_count; i++) {
        const struct collection_position corner = polygon->corners[i];
        low.longitude = corner.longitude < low.longitude ? corner.longitude : low.longitude;
        low.latitude = corner.latitude < low.latitude ? corner.latitude : low.latitude;
        high.longitude = corner.longitude > high.longitude ? corner.longitude : high.longitude;
        high.latitude = corner.latitude > high.latitude ? corner.latitude : high.latitude;
    }
    return (struct frame){.rows = span_of(low.latitude, high.latitude, LATITUDE_MAX),
                          .columns = {span_of(low.longitude, high.longitude, LONGITUDE_MAX)},
                          .column_span_count = 1};
}

/* A square of a level has 2^level columns and rows. */
static uint64_t squares_along(struct span span, unsigned level)
{
    return (span.last >> level) - (span.first >> level) + 1;
}

static uint64_t squares_in(const struct frame *frame, unsigned level)
{
    uint64_t columns = 0;
    for (size_t i = 0; i < frame->column_span_count; i++)
        columns += squares_along(frame->columns[i], level);
    return columns * squares_along(frame->rows, level);
}

/* Keeps the ranges in their order. */
static void square_insert(struct collection_scores *ranges, size_t count, uint64_t square,
                          unsigned level)
{
    const struct collection_scores range = {square << 2 * level, (square + 1) << 2 * level};
    TORC_ASSERT(count < COLLECTION_COVER_MAX);
    for (; count > 0 && ranges[count - 1].first > range.first; count--)
        ranges[count] = ranges[count - 1];
    ranges[count] = range;
}

size_t collection_area_cover(const struct collection_area *area,
                             struct collection_scores ret_ranges[COLLECTION_COVER_MAX])
{
    const struct frame frame = area->corner_count > 0 ? polygon_frame(area) : frame_of(area);
    unsigned level = 0;
    size_t count = 0, last = 0;
    while (squares_in(&frame, level) > COLLECTION_COVER_MAX)
        level++;
    for (size_t i = 0; i < frame.column_span_count; i++) {
        const struct span columns = frame.columns[i];
        for (uint32_t x = columns.first >> level; x <= columns.last >> level; x++) {
            for (uint32_t y = frame.rows.first >> level; y <= frame.rows.last >> level; y++)
                square_insert(ret_ranges, count++, interleaved(x, y), level);
        }
    }
    for (size_t i = 1; i < count; i++) {
        if (ret_ranges[i].first <= ret_ranges[last].end)
            ret_ranges[last].end = ret_ranges[i].end;
        else
            ret_ranges[++last] = ret_ranges[i];
    }
    return last + 1;
}
