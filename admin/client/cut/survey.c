#include "admin/client/cut/survey.h"

#include <stdlib.h>

#include "lib/base/search.h"

enum { VOTERS_MAX = CLUSTER_REPLICAS_MAX + 1 };

void admin_cut_survey_fini(struct admin_cut_survey *survey)
{
    base_array_free(survey->allocator, survey->replicas, &survey->capacity,
                    sizeof(*survey->replicas));
}

static struct admin_seen_replica seen_of(const struct admin_replica_report *status, uint32_t node)
{
    struct admin_seen_replica seen = {.shard = status->group,
                                      .node = node,
                                      .id = status->replica,
                                      .generation = admin_report_rank(status),
                                      .leads = admin_report_leads(status),
                                      .is_counting = status->counting,
                                      .count_differs = status->count_differs,
                                      .commits_long = status->commits_long,
                                      .clock = status->clock,
                                      .clock_ahead_ms = status->clock_ahead_ms};

    for (size_t i = 0; i < status->members.count; i++) {
        if (status->members.list[i].voter && seen.voter_count++ < VOTERS_MAX)
            seen.voters[seen.voter_count - 1] = status->members.list[i].replica;
    }
    return seen;
}

void admin_cut_survey_add(struct admin_cut_survey *survey, const struct admin_node_report *report)
{
    for (size_t i = 0; i < report->replica_count && i < CLUSTER_GROUPS_MAX; i++) {
        survey->replicas =
            base_array_reserve(survey->allocator, survey->replicas, &survey->capacity,
                               survey->count + 1, sizeof(*survey->replicas));
        survey->replicas[survey->count++] = seen_of(&report->replicas[i], report->node);
    }
}

static int compare(const void *first, const void *second)
{
    const struct admin_seen_replica *a = first, *b = second;
    if (a->shard != b->shard)
        return a->shard < b->shard ? -1 : 1;
    return (a->node > b->node) - (a->node < b->node);
}

void admin_cut_survey_sort(struct admin_cut_survey *survey)
{
    if (survey->count > 0)
        qsort(survey->replicas, survey->count, sizeof(*survey->replicas), compare);
}

/* Returns the position of the shard's first replica, if it has any. */
static size_t first_of(const struct admin_cut_survey *survey, uint32_t shard)
{
    return BASE_LOWER_BOUND(i, survey->count, survey->replicas[i].shard < shard);
}

static const struct admin_seen_replica *find(const struct admin_cut_survey *survey, uint32_t shard,
                                             uint64_t id)
{
    for (size_t i = first_of(survey, shard);
         i < survey->count && survey->replicas[i].shard == shard; i++) {
        if (survey->replicas[i].id == id)
            return &survey->replicas[i];
    }
    return NULL;
}

const struct admin_seen_replica *admin_cut_survey_leader(const struct admin_cut_survey *survey,
                                                         uint32_t shard)
{
    const struct admin_seen_replica *leader = NULL;
    for (size_t i = first_of(survey, shard);
         i < survey->count && survey->replicas[i].shard == shard; i++) {
        const struct admin_seen_replica *seen = &survey->replicas[i];
        if (admin_rank_wins(seen->leads, seen->generation,
                            leader == NULL ? NULL : &leader->generation))
            leader = seen;
    }
    return leader;
}

bool admin_cut_survey_confirms(const struct admin_cut_survey *survey,
                               const struct admin_seen_replica *leader)
{
    size_t loyal = 0;
    for (size_t i = 0; i < leader->voter_count && i < VOTERS_MAX; i++) {
        const struct admin_seen_replica *voter = find(survey, leader->shard, leader->voters[i]);
        loyal +=
            voter != NULL && base_generation_compare(voter->generation, leader->generation) == 0;
    }
    return loyal > leader->voter_count / 2;
}

uint32_t admin_cut_survey_differing(const struct admin_cut_survey *survey,
                                    const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct admin_seen_replica *seen = find(survey, group->id, group->replicas[i].id);
        if (seen != NULL && seen->count_differs)
            return seen->node;
    }
    return 0;
}
