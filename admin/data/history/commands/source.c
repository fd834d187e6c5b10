#include "admin/data/history/commands/source.h"

#include <inttypes.h>
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/data/backup/archive.h"
#include "admin/cli/report.h"
#include "admin/data/objects/open.h"
#include "lib/base/assert.h"

enum { CLOCK_SLACK_MS = 5000 };

struct admin_text admin_history_point_text(uint64_t number, uint64_t time_ms)
{
    return admin_text("point %" PRIu64 " (%s)", number, admin_history_time_text(time_ms).text);
}

json_t *admin_history_point_json(uint64_t number, uint64_t time_ms)
{
    return number == 0 ? json_null()
                       : ADMIN_JSON("point", number, "time", admin_history_utc_text(time_ms).text,
                                    "time_ms", time_ms);
}

/* ---- Opening ---- */

int admin_history_source_open(struct admin_history_source *source, const char *location,
                              bool may_be_empty)
{
    size_t size;
    *source = (struct admin_history_source){.location = location};
    FILE *word = open_memstream(&source->word, &size);
    TORC_ASSERT(word != NULL);
    admin_word_write(location, word);
    fclose(word);
    struct admin_error failure = {0};
    source->objects = admin_objects_open(location, false /* may_create */, &failure);
    if (source->objects == NULL)
        return admin_refuse("%s", failure.text);
    source->reader = admin_history_reader_new(source->objects, ADMIN_HISTORY_THREADS);
    enum torc_status status = admin_history_read_span(source->reader, &source->span);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    if (source->span.newest > 0)
        return 0;
    if (admin_archive_exists(location))
        return admin_refuse(
            "%s is a backup of one instant, and not the archive of a history. %s restores it",
            location, ADMIN_COMMAND("restore %s", source->word));
    return may_be_empty ? 0
                        : admin_refuse("%s has no points of a history. Name the place that "
                                       "`history record` writes to; %s shows it",
                                       location, ADMIN_COMMAND("status"));
}

void admin_history_source_close(struct admin_history_source *source)
{
    admin_history_reader_free(source->reader);
    admin_objects_close(source->objects);
    free(source->word);
    *source = (struct admin_history_source){.location = NULL};
}

bool admin_history_source_exists(const char *location)
{
    struct admin_objects *objects = admin_objects_try(location);
    uint64_t newest;
    if (objects == NULL)
        return false;
    struct admin_history_reader *reader = admin_history_reader_new(objects, 0 /* threads */);
    bool exists = admin_history_read_newest(reader, 0, &newest) == TORC_OK && newest > 0;
    admin_history_reader_free(reader);
    admin_objects_close(objects);
    return exists;
}

/* ---- Failures ---- */

/* No point needs an object of a later one, nor one from before its oldest image and its last whole point. */
static struct admin_text unharmed_describe(struct admin_history_source *source, uint64_t harmed)
{
    struct admin_text text = {""};
    struct admin_history_reader *reader = source->reader;
    uint64_t oldest = source->span.kept.oldest;
    struct admin_history_head head;
    if (harmed > oldest && admin_history_read_head(reader, harmed - 1, &head) == TORC_OK &&
        head.last_complete >= oldest)
        admin_text_add(&text, "The points up to %s do not need that object. ",
                       admin_history_point_text(head.last_complete, head.last_complete_ms).text);
    if (admin_history_read_head(reader, source->span.newest, &head) == TORC_OK &&
        head.oldest_image > harmed && head.last_whole > harmed)
        admin_text_add(&text, "The newest one, %s, does not need it. ",
                       admin_history_point_text(head.number, head.time_ms).text);
    return text;
}

int admin_history_source_fail(struct admin_history_source *source, enum torc_status status)
{
    const struct admin_history_object culprit = admin_history_reader_culprit(source->reader);
    struct admin_text failure = admin_text("%s", admin_history_reader_failure(source->reader));
    if (status == TORC_CLOSED)
        return 1;
    if (!admin_history_is_damage(status))
        return admin_fail("%s", failure.text);
    if (admin_history_read_span(source->reader, &source->span) == TORC_OK &&
        admin_history_is_pruned(source->span.kept, &culprit))
        return admin_fail("%s: the recorder has deleted it meanwhile, since it is older than its "
                          "--keep. Choose a later time, or raise --keep",
                          failure.text);
    struct admin_text unharmed = unharmed_describe(source, culprit.point);
    if (source->offers_partial)
        admin_text_add(&unharmed, "--partial brings back the keys that are sound. ");
    return admin_refuse("%s. %s%s lists all times that can be restored", failure.text,
                        unharmed.text, ADMIN_COMMAND("history check %s", source->word));
}

/* ---- Choosing a point ---- */

int admin_history_option_read(const char *option, const char *text,
                              struct admin_history_moment *ret_moment)
{
    const char *flaw = admin_history_moment_read(text, admin_unix_ms(), ret_moment);
    return flaw == NULL ? 0 : admin_refuse("%s: '%s' %s", option, text, flaw);
}

int admin_history_at_read(const char *at, uint64_t point, struct admin_history_moment *ret_moment)
{
    if (at != NULL && point != 0)
        return admin_refuse("give either --at or --point");
    if (at == NULL && point == 0)
        return admin_refuse("--at TIME is missing. Write " ADMIN_HISTORY_TIME_FORMS);
    if (at != NULL)
        return admin_history_option_read("--at", at, ret_moment);
    *ret_moment = (struct admin_history_moment){.kind = ADMIN_MOMENT_POINT, .point = point};
    return 0;
}

static bool complete_take(void *context, uint64_t, const struct admin_history_summary *summary)
{
    if (summary == NULL || summary->vnodes_missing > 0)
        return true;
    *(struct admin_history_summary *)context = *summary;
    return false;
}

enum torc_status admin_history_next_complete(struct admin_history_source *source, uint64_t first,
                                             struct admin_history_summary *ret_summary)
{
    const struct admin_history_span *span = &source->span;
    ret_summary->number = 0;
    enum torc_status status = admin_history_read_summaries(
        source->reader, span, first > span->kept.oldest ? first : span->kept.oldest, span->newest,
        complete_take, ret_summary);
    return status == TORC_CLOSED ? TORC_OK : status;
}

int admin_history_locate(struct admin_history_source *source,
                         const struct admin_history_moment *moment, uint64_t *ret_number)
{
    struct admin_history_head before, after;
    if (moment->kind != ADMIN_MOMENT_TIME) {
        *ret_number = moment->kind == ADMIN_MOMENT_POINT ? moment->point : source->span.newest;
        return 0;
    }
    enum torc_status status =
        admin_history_find_time(source->reader, &source->span, moment->time_ms, &before, &after);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    *ret_number = before.number;
    return 0;
}

static struct admin_text moment_text(const struct admin_history_moment *moment)
{
    if (moment->kind == ADMIN_MOMENT_TIME)
        return admin_text("%s", admin_history_time_text(moment->time_ms).text);
    if (moment->kind == ADMIN_MOMENT_POINT)
        return admin_text("point %" PRIu64, moment->point);
    return admin_text("the newest point");
}

static int early_refuse(struct admin_history_source *source,
                        const struct admin_history_moment *moment, uint64_t number)
{
    struct admin_history_summary next;
    enum torc_status status = admin_history_next_complete(source, number, &next);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    if (next.number == 0)
        return admin_refuse("%s has no complete point yet: the recorder has not copied all vnodes. "
                            "%s shows how far it is",
                            source->location, ADMIN_COMMAND("status"));
    return admin_refuse("%s is too early: %s can be restored from %s on", moment_text(moment).text,
                        source->location, admin_history_point_text(next.number, next.time_ms).text);
}

/* `found` is the last point at or before the moment. It has a complete one at or before it. */
static int distance_judge(struct admin_history_source *source,
                          const struct admin_history_moment *moment,
                          const struct admin_history_head *found)
{
    struct admin_text later = {"There is no later one"};
    struct admin_history_summary next;
    uint64_t wanted_ms = moment->kind == ADMIN_MOMENT_TIME ? moment->time_ms : admin_unix_ms();
    uint64_t age_ms = wanted_ms > found->last_complete_ms ? wanted_ms - found->last_complete_ms : 0;
    bool is_gap = found->vnodes_missing > 0;
    if (!is_gap &&
        (moment->kind == ADMIN_MOMENT_POINT || !admin_history_is_pause(age_ms, found->interval_ms)))
        return 0;
    enum torc_status status = admin_history_next_complete(source, found->number + 1, &next);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    if (next.number != 0)
        later = admin_text("The next one is %s",
                           admin_history_point_text(next.number, next.time_ms).text);
    const struct admin_text last =
        admin_history_point_text(found->last_complete, found->last_complete_ms);
    if (moment->kind == ADMIN_MOMENT_POINT)
        return admin_refuse("%s lies in a gap of the history, and cannot be restored. The last "
                            "complete point before it is %s. %s",
                            moment_text(moment).text, last.text, later.text);
    fprintf(stderr, "warning: %s %s. The last complete point, %s, lacks the writes of %s. %s.\n",
            is_gap                              ? moment_text(moment).text
            : moment->kind == ADMIN_MOMENT_TIME ? "no points were recorded just before that time;"
                                                : "no points were recorded lately;",
            is_gap ? "lies in a gap of the history" : "the recorder's log says why", last.text,
            admin_duration(age_ms).text, later.text);
    return 0;
}

int admin_history_choose(struct admin_history_source *source,
                         const struct admin_history_moment *moment,
                         struct admin_history_head *ret_head)
{
    const struct admin_history_span *span = &source->span;
    struct admin_history_head found;
    uint64_t number = 0, now_ms = admin_unix_ms();
    int code = admin_history_locate(source, moment, &number);
    if (code != 0)
        return code;
    if (number > span->newest)
        return admin_refuse("there is no point %" PRIu64 ": the newest one is %" PRIu64
                            ". A Unix time is written as @SECONDS",
                            number, span->newest);
    if (number < span->kept.oldest)
        return early_refuse(source, moment, number);
    enum torc_status status = admin_history_read_head(source->reader, number, &found);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    if (moment->kind == ADMIN_MOMENT_TIME && number == span->newest &&
        moment->time_ms > now_ms + CLOCK_SLACK_MS && moment->time_ms > found.time_ms)
        return admin_refuse("%s is in the future: this machine's clock says %s. Check the zone, or "
                            "write --at latest for the newest point",
                            moment_text(moment).text, admin_history_time_text(now_ms).text);
    if (found.last_complete < span->kept.oldest)
        return early_refuse(source, moment, number);
    code = distance_judge(source, moment, &found);
    if (code != 0)
        return code;
    status = admin_history_read_head(source->reader, found.last_complete, ret_head);
    return status == TORC_OK ? 0 : admin_history_source_fail(source, status);
}
