#include "admin/data/history/time/times.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "lib/base/units.h"

#define DURATION_MS_MAX (36525 * BASE_DAY_MS)

static const char no_form[] = "is no time. Write " ADMIN_HISTORY_TIME_FORMS;
static const char no_date[] =
    "is not in the calendar. The order is year-month-day hours:minutes:seconds";

/* ---- Pieces of text. These move *at behind what they have read. ---- */

static bool digits_take(const char **at, size_t count_max, uint64_t *ret_number)
{
    const size_t count = strspn(*at, "0123456789");
    *ret_number = strtoull(*at, NULL, 10);
    *at += count;
    return count > 0 && count <= count_max;
}

static bool word_take(const char **at, const char *word)
{
    bool is_there = strncasecmp(*at, word, strlen(word)) == 0;
    *at += is_there ? strlen(word) : 0;
    return is_there;
}

static bool is_end(const char *at)
{
    return at[strspn(at, " ")] == '\0';
}

/* Takes ".5" or ",123456", if it is there. Digits beyond milliseconds are dropped. */
static uint64_t fraction_take(const char **at)
{
    uint64_t ms = 0;
    if ((**at != '.' && **at != ',') || !isdigit((unsigned char)(*at)[1]))
        return 0;
    ++*at;
    for (uint64_t weight = 100; isdigit((unsigned char)**at); weight /= 10)
        ms += weight * (uint64_t)(*(*at)++ - '0');
    return ms;
}

/* ---- Dates ---- */

struct date {
    struct tm fields;
    uint64_t ms;
    bool has_day, has_zone;
};

/* strptime also takes one digit for two. But "14:2" may be 14:02, or what is left of 14:20. */
static bool fields_take(const char **at, const char *format, struct tm *fields)
{
    *at = strptime(*at, format, fields);
    return *at != NULL && isdigit((unsigned char)(*at)[-2]);
}

/* Returns NULL, or what is wrong. */
static const char *date_read(const char *at, struct date *date)
{
    const size_t digit_count = strspn(at, "0123456789");
    date->has_day = digit_count == 4 && at[4] == '-';
    if (!date->has_day && at[digit_count] != ':')
        return no_form;
    if (date->has_day && !fields_take(&at, "%Y-%m-%d", &date->fields))
        return no_date;
    if (date->has_day && is_end(at))
        return NULL;
    if (date->has_day && !word_take(&at, "T") && !word_take(&at, " "))
        return no_form;
    if (!fields_take(&at, "%H:%M", &date->fields))
        return at == NULL || isdigit((unsigned char)*at) ? no_date : no_form;
    if (*at == ':') {
        if (!fields_take(&at, ":%S", &date->fields))
            return no_date;
        date->ms = fraction_take(&at);
    }
    at += strspn(at, " ");
    date->has_zone = *at != '\0';
    if (date->has_zone && !word_take(&at, "Z") && !word_take(&at, "UTC"))
        at = strptime(at, "%z", &date->fields);
    return at != NULL && is_end(at) && labs(date->fields.tm_gmtoff) < 86400 ? NULL : no_form;
}

long admin_history_zone_offset_s(uint64_t unix_ms)
{
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm local;
    tzset();
    return localtime_r(&seconds, &local) != NULL ? local.tm_gmtoff : 0;
}

/* `wall_ms` is what the clock on the wall shows. A zone changes its offset at most once within two days. */
static const char *local_to_unix(uint64_t wall_ms, uint64_t *ret_ms)
{
    const long offsets[] = {admin_history_zone_offset_s(wall_ms - BASE_DAY_MS),
                            admin_history_zone_offset_s(wall_ms + BASE_DAY_MS)};
    int count = 0;
    for (int i = 0; i < (offsets[0] == offsets[1] ? 1 : 2); i++) {
        uint64_t unix_ms = wall_ms - (uint64_t)(offsets[i] * 1000);
        if (admin_history_zone_offset_s(unix_ms) != offsets[i])
            continue;
        *ret_ms = unix_ms;
        count++;
    }
    return count == 1   ? NULL
           : count == 0 ? "does not exist in this machine's zone, whose clocks skipped it. Add a "
                          "zone, such as Z or +01:00"
                        : "occurs twice in this machine's zone, whose clocks went back. Add a "
                          "zone, such as Z or +01:00";
}

static const char *date_to_unix(const struct date *date, uint64_t *ret_ms)
{
    struct tm fields = date->fields;
    time_t seconds = timegm(&fields);
    if (fields.tm_mon != date->fields.tm_mon || fields.tm_mday != date->fields.tm_mday ||
        fields.tm_hour != date->fields.tm_hour || fields.tm_min != date->fields.tm_min)
        return no_date;
    if (fields.tm_year <= 70)
        return "is before the year 1971";
    uint64_t wall_ms = (uint64_t)seconds * 1000 + date->ms;
    if (!date->has_zone)
        return local_to_unix(wall_ms, ret_ms);
    *ret_ms = wall_ms - (uint64_t)(date->fields.tm_gmtoff * 1000);
    return NULL;
}

/* Sets the day to that of 12 hours ago, or to today if the time would then be longer ago. */
static void day_choose(struct date *date, uint64_t now_ms)
{
    long offset_s = date->has_zone ? date->fields.tm_gmtoff : admin_history_zone_offset_s(now_ms);
    time_t now_s = (time_t)(now_ms / 1000) + offset_s;
    time_t given_s = (date->fields.tm_hour * 60L + date->fields.tm_min) * 60 + date->fields.tm_sec;
    struct tm day = {.tm_mday = 1};
    if (given_s - now_s % 86400 > 43200)
        now_s -= 86400;
    (void)gmtime_r(&now_s, &day);
    date->fields.tm_year = day.tm_year;
    date->fields.tm_mon = day.tm_mon;
    date->fields.tm_mday = day.tm_mday;
}

const char *admin_history_moment_read(const char *text, uint64_t now_ms,
                                      struct admin_history_moment *ret_moment)
{
    struct admin_history_moment moment = {.kind = ADMIN_MOMENT_TIME, .moves = true};
    const struct base_units_form duration = {.quantity = BASE_MILLISECONDS, .refuses_months = true};
    struct date date = {.ms = 0};
    const char *flaw = NULL;
    uint64_t number;
    text += strspn(text, " ");
    const char *latest = text, *point = text, *unix_time = text, *ago = text;
    if ((word_take(&latest, "latest") || word_take(&latest, "now")) && is_end(latest)) {
        moment.kind = ADMIN_MOMENT_LATEST;
    } else if (digits_take(&point, 18, &number) && is_end(point)) {
        moment = (struct admin_history_moment){.kind = ADMIN_MOMENT_POINT, .point = number};
    } else if (word_take(&unix_time, "@") && digits_take(&unix_time, 11, &number)) {
        moment.time_ms = number * 1000 + fraction_take(&unix_time);
        moment.moves = false;
        flaw = is_end(unix_time) ? NULL : no_form;
    } else if (base_units_take(duration, &ago, &number) == NULL && number <= DURATION_MS_MAX) {
        moment.time_ms = now_ms > number ? now_ms - number : 0;
        flaw = is_end(ago) ? "is a duration. Add ' ago', as in '10m ago'"
               : word_take(&ago, "ago") && is_end(ago) ? NULL
                                                       : no_form;
    } else if ((flaw = date_read(text, &date)) == NULL) {
        moment.moves = !date.has_day;
        if (!date.has_day)
            day_choose(&date, now_ms);
        flaw = date_to_unix(&date, &moment.time_ms);
    }
    if (flaw == NULL)
        *ret_moment = moment;
    return flaw;
}

/* ---- Writing ---- */

static struct admin_text time_text(uint64_t unix_ms, long offset_s)
{
    struct admin_text time = {""};
    time_t seconds = (time_t)(unix_ms / 1000) + offset_s;
    struct tm fields = {.tm_mday = 1};
    unsigned minutes = (unsigned)(labs(offset_s) / 60);
    (void)gmtime_r(&seconds, &fields);
    (void)strftime(time.text, sizeof(time.text), "%Y-%m-%dT%H:%M:%S", &fields);
    if (offset_s == 0)
        return admin_text("%s.%03uZ", time.text, (unsigned)(unix_ms % 1000));
    return admin_text("%s.%03u%c%02u:%02u", time.text, (unsigned)(unix_ms % 1000),
                      offset_s < 0 ? '-' : '+', minutes / 60 % 100, minutes % 60);
}

struct admin_text admin_history_time_text(uint64_t unix_ms)
{
    return time_text(unix_ms, admin_history_zone_offset_s(unix_ms));
}

struct admin_text admin_history_utc_text(uint64_t unix_ms)
{
    return time_text(unix_ms, 0);
}
