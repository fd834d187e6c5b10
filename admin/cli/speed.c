#include "admin/cli/speed.h"

/* The speed covers at least so much time and so many steps, once there have been as many. */
enum { SPEED_MS = 8000, SPEED_STEPS = 10 };

struct admin_speed admin_speed_start(uint64_t now_ms)
{
    return (struct admin_speed){.older.ms = now_ms, .newer.ms = now_ms};
}

double admin_speed_take(struct admin_speed *speed, uint64_t done, uint64_t now_ms)
{
    if (now_ms - speed->newer.ms >= SPEED_MS && done >= speed->newer.done + SPEED_STEPS) {
        speed->older = speed->newer;
        speed->newer = (struct admin_speed_mark){now_ms, done};
    }
    uint64_t ms = now_ms - speed->older.ms;
    return (double)(done - speed->older.done) * 1000 / (double)(ms == 0 ? 1 : ms);
}
