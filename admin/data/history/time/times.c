#include "admin/data/history/time/times.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "lib/base/units.h"

#define DURATION_MS_MAX (36525 * BASE_DAY_MS)

static const char no_form[] = "is no time. Write " ADMIN_HISTORY_TIME_FORMS;

/* ---- Pieces of text. These move *at behind what they have read. ---- */

static bool is_digit(char letter)
{
    return letter >= '0' && letter <= '9';
}

static bool digits_take(const char **at, int count_min, int count_max, uint64_t *ret_number)
{
    int count = 0;
    for (*ret_number = 0; count < count_max && is_digit(**at); count++)
        *ret_number = *ret_number * 10 + (uint64_t)(*(*at)++ - '0');
    return count >= count_min;
}

static bool field_take(const char **at, int count_min, int count_max, int *ret_number)
{
    uint64_t number;
    bool good = digits_take(at, count_min, count_max, &number);
    *ret_number = (int)number;
    return good;
}

static bool word_take(const char **at, const char *word)
{
    bool is_there = strncasecmp(*at, word, strlen(word)) == 0;
    *at += is_there ? strlen(word) : 0;
    return is_there;
}

static void spaces_skip(const char **at)
{
    *at += strspn(*at, " ");
}

static bool is_end(const char *at)
{
    spaces_skip(&at);
    return *at == '\0';
}

/* Takes ".5" or ",123456", if it is there. Digits beyond milliseconds are dropped. */
static uint64_t fraction_take(const char **at)
{
    uint64_t ms = 0;
    if ((**at != '.' && **at != ',') || !is_digit((*at)[1]))
        return 0;
    ++*at;
    for (uint64_t weight = 100; is_digit(**at); weight /= 10)
        ms += weight * (uint64_t)(*(*at)++ - '0');
    return ms;
}

/* ---- Durations ---- */

static bool duration_take(const char **at, uint64_t *ret_ms)
{
    const struct base_units_form form = {.quantity = BASE_MILLISECONDS, .refuses_months = true};
    uint64_t ms;
    if (base_units_take(form, at, &ms) != NULL || ms > DURATION_MS_MAX)
        return false;
    *ret_ms = ms;
    return true;
}

/* ---- Dates ---- */

struct date {
    struct tm fields;
    uint64_t ms;
    bool has_day, has_zone;
    long offset_s;
};

static bool day_take(const char **at, struct tm *fields)
{
    if (!field_take(at, 4, 4, &fields->tm_year) || !word_take(at, "-") ||
        !field_take(at, 2, 2, &fields->tm_mon) || !word_take(at, "-") ||
        !field_take(at, 2, 2, &fields->tm_mday))
        return false;
    fields->tm_year -= 1900;
    fields->tm_mon--;
    return true;
}

static bool clock_take(const char **at, struct date *date)
{
    struct tm *fields = &date->fields;
    if (!field_take(at, 1, 2, &fields->tm_hour) || !word_take(at, ":") ||
        !field_take(at, 2, 2, &fields->tm_min))
        return false;
    if (!word_take(at, ":"))
        return true;
    bool good = field_take(at, 2, 2, &fields->tm_sec);
    date->ms = fraction_take(at);
    return good;
}

static bool zone_take(const char **at, struct date *date)
{
    int hours, minutes = 0;
    spaces_skip(at);
    date->has_zone = !is_end(*at);
    if (!date->has_zone || word_take(at, "Z") || word_take(at, "UTC"))
        return true;
    bool is_west = word_take(at, "-");
    if ((!is_west && !word_take(at, "+")) || !field_take(at, 2, 2, &hours))
        return false;
    if ((word_take(at, ":") || is_digit(**at)) && !field_take(at, 2, 2, &minutes))
        return false;
    date->offset_s = (is_west ? -60L : 60L) * (hours * 60 + minutes);
    return hours < 24 && minutes < 60;
}

static bool date_take(const char *at, struct date *date)
{
    date->has_day = strspn(at, "0123456789") == 4;
    if (date->has_day && !day_take(&at, &date->fields))
        return false;
    if (date->has_day && is_end(at))
        return true;
    if (date->has_day && !word_take(&at, "T") && !word_take(&at, " "))
        return false;
    return clock_take(&at, date) && zone_take(&at, date) && is_end(at);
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
    return count == 1 ? NULL
           : count == 0
               ? "does not exist in this machine's zone, whose clocks skipped it. Add a "
                 "zone, such as Z or +01:00"
               : "occurs twice in this machine's zone, whose clocks went back. Add a zone, "
                 "such as Z or +01:00";
}

static const char *date_to_unix(const struct date *date, uint64_t *ret_ms)
{
    struct tm fields = date->fields;
    time_t seconds = timegm(&fields);
    if (fields.tm_mon != date->fields.tm_mon || fields.tm_mday != date->fields.tm_mday ||
        fields.tm_hour != date->fields.tm_hour || fields.tm_min != date->fields.tm_min)
        return "is not in the calendar. The order is year-month-day hours:minutes:seconds";
    if (fields.tm_year <= 70)
        return "is before the year 1971";
    uint64_t wall_ms = (uint64_t)seconds * 1000 + date->ms;
    if (!date->has_zone)
        return local_to_unix(wall_ms, ret_ms);
    *ret_ms = wall_ms - (uint64_t)(date->offset_s * 1000);
    return NULL;
}

/* Sets the day to that of 12 hours ago, or to today if the time would then be longer ago. */
static void day_choose(struct date *date, uint64_t now_ms)
{
    long offset_s = date->has_zone ? date->offset_s : admin_history_zone_offset_s(now_ms);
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
    struct date date = {.ms = 0};
    const char *flaw = NULL;
    uint64_t number;
    spaces_skip(&text);
    const char *latest = text, *point = text, *unix_time = text, *ago = text;
    if ((word_take(&latest, "latest") || word_take(&latest, "now")) && is_end(latest)) {
        moment.kind = ADMIN_MOMENT_LATEST;
    } else if (digits_take(&point, 1, 18, &number) && is_end(point)) {
        moment = (struct admin_history_moment){.kind = ADMIN_MOMENT_POINT, .point = number};
    } else if (word_take(&unix_time, "@") && digits_take(&unix_time, 1, 11, &number)) {
        moment.time_ms = number * 1000 + fraction_take(&unix_time);
        moment.moves = false;
        flaw = is_end(unix_time) ? NULL : no_form;
    } else if (duration_take(&ago, &number)) {
        moment.time_ms = now_ms > number ? now_ms - number : 0;
        flaw = is_end(ago) ? "is a duration. Add ' ago', as in '10m ago'"
               : word_take(&ago, "ago") && is_end(ago) ? NULL
                                                       : no_form;
    } else if (date_take(text, &date)) {
        moment.moves = !date.has_day;
        if (!date.has_day)
            day_choose(&date, now_ms);
        flaw = date_to_unix(&date, &moment.time_ms);
    } else {
        flaw = no_form;
    }
    if (flaw == NULL)
        *ret_moment = moment;
    return flaw;
}

/* ---- Writing ---- */

static struct admin_history_time_text time_text(uint64_t unix_ms, long offset_s)
{
    struct admin_history_time_text time = {""};
    time_t seconds = (time_t)(unix_ms / 1000) + offset_s;
    struct tm fields = {.tm_mday = 1};
    char zone[8] = "Z";
    unsigned minutes = (unsigned)(labs(offset_s) / 60);
    (void)gmtime_r(&seconds, &fields);
    if (offset_s != 0)
        snprintf(zone, sizeof(zone), "%c%02u:%02u", offset_s < 0 ? '-' : '+', minutes / 60 % 100,
                 minutes % 60);
    size_t size = strftime(time.text, sizeof(time.text), "%Y-%m-%dT%H:%M:%S", &fields);
    snprintf(time.text + size, sizeof(time.text) - size, ".%03u%s", (unsigned)(unix_ms % 1000),
             zone);
    return time;
}

struct admin_history_time_text admin_history_time_text(uint64_t unix_ms)
{
    return time_text(unix_ms, admin_history_zone_offset_s(unix_ms));
}

struct admin_history_time_text admin_history_utc_text(uint64_t unix_ms)
{
    return time_text(unix_ms, 0);
}
