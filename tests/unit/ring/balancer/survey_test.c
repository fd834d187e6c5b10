#include "ring/balancer/survey.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/balancer/rig.h"

/* A shard's load is the one by which torc-admin plans. A node bears the reads of the shards that it is to lead,
 * and the writes of all that it has. */
Test(balancer, survey_adds_up_shards_and_nodes)
{
    static struct rig rig;
    static struct balancer_survey survey;
    const struct ring_usage usage = {.traffic = {100, 10, 1 << 20, 1 << 16}};
    uint64_t lead = ring_usage_leader_load(&usage), follow = ring_usage_follower_load(&usage);
    struct balancer_report vnodes[RIG_VNODES];
    const struct balancer_reports reports = {.count = RIG_VNODES, .vnodes = vnodes};
    uint64_t samples[2 * RIG_VNODES];
    rig_init(&rig, CLUSTER_BY_LOAD);
    rig.map.groups[2].wanted_leader = 3;
    rig.map.groups[3].wanted_leader = 9; /* It has no replica. */
    for (uint32_t v = 0; v < RIG_VNODES; v++)
        vnodes[v] = (struct balancer_report){.bytes = 7,
                                             .leader_load = lead,
                                             .follower_load = follow,
                                             .group = rig.map.owners[v],
                                             .node = 1};
    cr_assert_eq(balancer_sample_count(&rig.map, CLUSTER_BY_LOAD), 2 * RIG_VNODES);
    balancer_samples_read(&reports, CLUSTER_BY_LOAD, samples);
    balancer_survey_take(&survey, &rig.counting.allocator, &rig.facts, &reports, samples, samples);
    cr_assert_eq(balancer_survey_amount(&survey, 5), ring_usage_load(&usage));
    cr_assert_eq(survey.shards.holders[0].capacity, 0);
    cr_assert_eq(survey.shards.holders[1].mean, 16 * ring_usage_load(&usage));
    cr_assert_eq(survey.mean[1].bytes, 16 * 7);
    cr_assert_eq(survey.nodes.holders[0].mean, 16 * (3 * lead + follow));
    cr_assert_eq(survey.nodes.holders[1].mean, 16 * (4 * follow));
    cr_assert_eq(survey.nodes.holders[2].present, 16 * (lead + 3 * follow));
    balancer_survey_clear(&survey, &rig.counting.allocator);
    rig_fini(&rig);
}
