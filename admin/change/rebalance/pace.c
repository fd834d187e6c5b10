#include "admin/change/rebalance/pace.h"

#include <string.h>

#include "admin/cli/options.h"
#include "admin/cli/text.h"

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
