#include "admin/change/balance/wish.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/protocols.h"
#include "admin/cli/report.h"
#include "admin/change/rebalance/pace.h"
#include "ring/cluster/decision.h"

/* Reads "6:30", "06:30" or "24:00". Returns the rest of the text, or NULL. */
static const char *minute_read(const char *text, uint32_t *ret_minute)
{
    static const char digits[] = "0123456789";
    size_t size = strspn(text, digits);
    if (size < 1 || size > 2 || text[size] != ':' || strspn(text + size + 1, digits) != 2)
        return NULL;
    long hours = strtol(text, NULL, 10), minutes = strtol(text + size + 1, NULL, 10);
    if (minutes > 59 || hours * 60 + minutes > CLUSTER_MINUTES_PER_DAY)
        return NULL;
    *ret_minute = (uint32_t)(hours * 60 + minutes);
    return text + size + 3;
}

/* The map takes equal ends for the whole day, but somebody who types them may mean never. */
static bool window_read(const char *text, struct cluster_auto_balance *values)
{
    uint32_t from = 0, to = 0;
    if (strcmp(text, "always") != 0) {
        const char *rest = minute_read(text, &from);
        rest = rest != NULL && *rest == '-' ? minute_read(rest + 1, &to) : NULL;
        if (rest == NULL || *rest != '\0' || from == to || from == CLUSTER_MINUTES_PER_DAY)
            return false;
    }
    values->window_from_minute = from;
    values->window_to_minute = to % CLUSTER_MINUTES_PER_DAY;
    return true;
}

int admin_balance_wish_read(struct admin_balance_wish *wish)
{
    struct cluster_auto_balance *values = &wish->values;
    uint32_t mode = CLUSTER_AUTO_OFF, measure = CLUSTER_BY_VNODES;
    bool shows = wish->action != NULL && strcmp(wish->action, "show") == 0;
    wish->sets_mode = wish->action != NULL && !shows;
    if (wish->sets_mode && !admin_name_find(wish->action, cluster_auto_mode_name, 0 /* first */,
                                            CLUSTER_AUTO_ON, &mode))
        return admin_refuse("there is no action '%s'; it must be show, on, recommend or off. %s "
                            "balances the cluster once",
                            wish->action, ADMIN_COMMAND("rebalance"));
    if (shows && admin_balance_wish_changes(wish))
        return admin_refuse("'show' changes nothing; leave it out to change a setting");
    if (wish->by != NULL &&
        !admin_name_find(wish->by, cluster_measure_name, 0 /* first */, CLUSTER_BY_LOAD, &measure))
        return admin_refuse("--by is '%s'; it must be size, load or vnodes", wish->by);
    if (wish->throttle != NULL && admin_rate_read(wish->throttle, &values->bytes_max) != 0)
        return 2;
    if (wish->window != NULL && !window_read(wish->window, values))
        return admin_refuse("--window is '%s'; it must be two different times of the day in UTC, "
                            "such as 22:00-06:00, or always",
                            wish->window);
    values->mode = (enum cluster_auto_mode)mode;
    values->tolerance_percent = (uint32_t)wish->tolerance_percent;
    wish->measure = (enum cluster_measure)measure;
    return 0;
}

bool admin_balance_wish_changes(const struct admin_balance_wish *wish)
{
    return wish->sets_mode || wish->by != NULL || wish->after_ms != 0 || wish->throttle != NULL ||
           wish->window != NULL || wish->tolerance_percent != 0;
}

void admin_balance_wish_apply(const struct admin_balance_wish *wish,
                              struct cluster_balancing *balancing)
{
    struct cluster_auto_balance *automatic = &balancing->automatic;
    if (wish->sets_mode)
        automatic->mode = wish->values.mode;
    if (wish->tolerance_percent != 0)
        automatic->tolerance_percent = wish->values.tolerance_percent;
    if (wish->after_ms != 0)
        automatic->after_ms = wish->after_ms;
    if (wish->throttle != NULL)
        automatic->bytes_max = wish->values.bytes_max;
    if (wish->window != NULL) {
        automatic->window_from_minute = wish->values.window_from_minute;
        automatic->window_to_minute = wish->values.window_to_minute;
    }
    if (wish->by != NULL) {
        balancing->is_chosen = true;
        balancing->by = wish->measure;
    }
}
