#include "admin/change/rebalance/pace.h"

#include <string.h>

#include "admin/cli/options.h"
#include "admin/cli/text.h"

/* Within these bounds, the pause between two looks is a quarter of the time that is left. */
enum { LOOK_MS_MAX = 500, LOOK_MS_MIN = 50, LOOKS_LEFT = 4 };

void admin_pace_start(struct admin_pace *pace, const struct admin_moves *moves, uint64_t now_ms)
{
    *pace = (struct admin_pace){.start_ms = now_ms,
                                .changed_ms = now_ms,
                                .total = moves->left,
                                .left = moves->left,
                                .sent_bytes = moves->sent_bytes};
}

void admin_pace_take(struct admin_pace *pace, const struct admin_moves *moves, uint64_t now_ms)
{
    if (moves->left != pace->left || moves->sent_bytes != pace->sent_bytes)
        pace->changed_ms = now_ms;
    if (moves->left > pace->left)
        pace->total += moves->left - pace->left;
    pace->left = moves->left;
    pace->sent_bytes = moves->sent_bytes;
}

bool admin_pace_is_still(const struct admin_pace *pace, uint64_t now_ms)
{
    return pace->left > 0 && now_ms - pace->changed_ms >= ADMIN_PACE_STILL_MS;
}

unsigned admin_pace_look_ms(const struct admin_pace *pace)
{
    uint32_t moved = pace->total - pace->left;
    if (moved == 0)
        return LOOK_MS_MAX;
    uint64_t ms = (pace->changed_ms - pace->start_ms) * pace->left / moved / LOOKS_LEFT;
    return ms < LOOK_MS_MIN ? LOOK_MS_MIN : ms > LOOK_MS_MAX ? LOOK_MS_MAX : (unsigned)ms;
}

const struct admin_throttle admin_throttles[ADMIN_THROTTLE_COUNT] = {
    {"auto", MOVE_PACE_AUTO, "moves get a share of a busy node, and all of an idle one"},
    {"gentle", MOVE_PACE_GENTLE, "each shard sends so slowly that clients hardly notice it"},
    {"off", MOVE_PACE_UNLIMITED, "each shard sends as fast as it can, whatever clients notice"},
};

struct admin_text admin_rate_text(uint64_t bytes_max)
{
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++) {
        if (bytes_max == admin_throttles[i].bytes_max)
            return admin_text("%s", admin_throttles[i].text);
    }
    return admin_text("each shard sends at most %s per second", admin_bytes(bytes_max).text);
}

int admin_rate_read(const char *text, uint64_t *ret_bytes_max)
{
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++) {
        if (strcmp(text, admin_throttles[i].name) == 0) {
            *ret_bytes_max = admin_throttles[i].bytes_max;
            return 0;
        }
    }
    uint64_t bytes;
    const struct admin_option option = {.name = "--throttle",
                                        .type = ADMIN_OPTION_RATE,
                                        .target = &bytes,
                                        .min = 1,
                                        .max = UINT64_C(1) << 50};
    int code = admin_option_read_amount(&option, "auto, gentle, off", text);
    if (code != 0)
        return code;
    /* One rate stands for the gentle throttle, so it becomes a byte less. */
    *ret_bytes_max = bytes - (bytes == MOVE_PACE_GENTLE);
    return 0;
}
