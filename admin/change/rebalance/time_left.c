#include "admin/change/rebalance/time_left.h"

#include "admin/cli/speed.h"
#include "lib/base/alloc.h"

struct admin_source {
    uint32_t left, left_before; /* Vnodes to give, now and at the last look. */
    uint64_t given;
    struct admin_speed speed;
};

static struct admin_source *source_of(struct admin_time_left *time_left, uint32_t shard)
{
    time_left->sources =
        base_array_reserve(base_allocator_system(), time_left->sources, &time_left->capacity,
                           (size_t)shard + 1, sizeof(*time_left->sources));
    while (time_left->count <= shard)
        time_left->sources[time_left->count++] = (struct admin_source){0};
    return &time_left->sources[shard];
}

static uint64_t source_ms(struct admin_source *source, uint64_t now_ms)
{
    if (source->left_before == 0)
        *source = (struct admin_source){.left = source->left, .speed = admin_speed_start(now_ms)};
    if (source->left < source->left_before)
        source->given += source->left_before - source->left;
    double speed = admin_speed_take(&source->speed, source->given, now_ms);
    return source->left == 0 ? 0
           : speed > 0       ? (uint64_t)(source->left * 1000.0 / speed)
                             : UINT64_MAX;
}

uint64_t admin_time_left_take(struct admin_time_left *time_left, const struct admin_moves *moves,
                              uint64_t now_ms)
{
    for (size_t i = 0; i < time_left->count; i++) {
        time_left->sources[i].left_before = time_left->sources[i].left;
        time_left->sources[i].left = 0;
    }
    for (uint32_t v = 0; v < moves->count; v++) {
        const struct admin_move *move = &moves->items[v];
        if (move->step != ADMIN_MOVE_NONE && move->step != ADMIN_MOVE_CLEANED)
            source_of(time_left, move->from)->left++;
    }
    uint64_t longest_ms = 0;
    for (size_t i = 0; i < time_left->count; i++) {
        uint64_t ms = source_ms(&time_left->sources[i], now_ms);
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

void admin_time_left_free(struct admin_time_left *time_left)
{
    base_array_free(base_allocator_system(), time_left->sources, &time_left->capacity,
                    sizeof(*time_left->sources));
    *time_left = (struct admin_time_left){0};
}
