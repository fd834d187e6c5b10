#include "lib/base/conditions.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/search.h"

enum news_kind { NEWS_ENDED, NEWS_BEGUN, NEWS_LASTS, NEWS_NONE };

struct base_condition {
    uint32_t id;
    bool is_noted; /* In this round. */
    bool holds;
    bool is_told; /* The log has its beginning, and not yet its end. */
    uint64_t since_ms, tell_at_ms;
};

void base_conditions_fini(struct base_conditions *conditions)
{
    base_array_free(base_allocator_system(), conditions->list, &conditions->capacity,
                    sizeof(*conditions->list));
}

static size_t position_of(const struct base_conditions *conditions, uint32_t id)
{
    return BASE_LOWER_BOUND(i, conditions->count, conditions->list[i].id < id);
}

bool base_conditions_hold(const struct base_conditions *conditions, uint32_t id)
{
    size_t at = position_of(conditions, id);
    return at < conditions->count && conditions->list[at].id == id && conditions->list[at].holds;
}

void base_conditions_note(struct base_conditions *conditions, uint32_t id, bool holds,
                          uint64_t age_ms, uint64_t now_ms)
{
    size_t at = position_of(conditions, id);
    if (at == conditions->count || conditions->list[at].id != id) {
        if (!holds)
            return;
        conditions->list =
            base_array_reserve(base_allocator_system(), conditions->list, &conditions->capacity,
                               conditions->count + 1, sizeof(*conditions->list));
        memmove(&conditions->list[at + 1], &conditions->list[at],
                (conditions->count++ - at) * sizeof(*conditions->list));
        uint64_t since_ms = age_ms < now_ms ? now_ms - age_ms : 0;
        conditions->list[at] = (struct base_condition){
            .id = id, .since_ms = since_ms, .tell_at_ms = since_ms + conditions->delay_ms};
    }
    conditions->list[at].is_noted = true;
    conditions->list[at].holds = holds;
}

static enum news_kind kind_of(const struct base_condition *condition, uint64_t now_ms)
{
    if (!condition->is_noted)
        return NEWS_NONE;
    if (!condition->holds)
        return condition->is_told ? NEWS_ENDED : NEWS_NONE;
    if (now_ms < condition->tell_at_ms)
        return NEWS_NONE;
    return condition->is_told ? NEWS_LASTS : NEWS_BEGUN;
}

static void news_add(struct base_news *news, const struct base_condition *condition,
                     uint64_t now_ms)
{
    size_t size = strlen(news->ids);
    unsigned seconds = (unsigned)((now_ms - condition->since_ms + 500) / 1000);
    if (news->count == 0)
        news->first_id = condition->id;
    if (news->count < BASE_NEWS_IDS_MAX)
        (void)snprintf(news->ids + size, sizeof(news->ids) - size, "%s%u", size > 0 ? "," : "",
                       condition->id);
    else if (news->count == BASE_NEWS_IDS_MAX)
        (void)snprintf(news->ids + size, sizeof(news->ids) - size, ",...");
    news->count++;
    news->seconds = seconds > news->seconds ? seconds : news->seconds;
}

static void round_end(struct base_conditions *conditions)
{
    size_t kept = 0;
    for (size_t i = 0; i < conditions->count; i++) {
        if (!conditions->list[i].is_noted || !conditions->list[i].holds)
            continue;
        conditions->list[kept] = conditions->list[i];
        conditions->list[kept++].is_noted = false;
    }
    conditions->count = kept;
}

bool base_conditions_news(struct base_conditions *conditions, uint64_t now_ms,
                          struct base_news *ret_news)
{
    for (enum news_kind kind = NEWS_ENDED; kind < NEWS_NONE && conditions->count > 0; kind++) {
        *ret_news = (struct base_news){.has_ended = kind == NEWS_ENDED};
        for (size_t i = 0; i < conditions->count; i++) {
            struct base_condition *condition = &conditions->list[i];
            if (kind_of(condition, now_ms) != kind)
                continue;
            news_add(ret_news, condition, now_ms);
            condition->is_told = condition->holds;
            condition->tell_at_ms = now_ms + BASE_REMINDER_MS;
        }
        if (ret_news->count > 0)
            return true;
    }
    round_end(conditions);
    return false;
}
