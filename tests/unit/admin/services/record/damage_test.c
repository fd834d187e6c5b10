/* The recorder heals the damage that the scrubber has found. */
#include "tests/unit/admin/services/record/rig.h"

static void set_up(void)
{
    rig_set_up();
    rig_fill("key", 100, 1000);
    rig_start_recorder();
    rig_expect_model();
    rig_next_point();
}

TestSuite(recorder_damage, .init = set_up, .fini = rig_tear_down);

static const Torc__Wire__ToolReport *report_after(struct admin_history_finding finding)
{
    finding.text = "it is missing";
    admin_recorder_found(rig.recorder, &finding, trio_now_ms(rig.trio) * 1000);
    rig.due_us = 0;
    rig_run(10);
    return rig_status()->tools[0];
}

/* Returns the number of new images. */
static uint64_t lose_and_heal(struct admin_history_object culprit, struct admin_history_name name)
{
    uint64_t images = rig.status->images, lost_ms = rig.state->head.time_ms;
    cr_assert_eq(admin_objects_delete(rig.objects, name.text), ADMIN_OBJECTS_OK);
    const Torc__Wire__ToolReport *report = report_after(
        (struct admin_history_finding){.kind = ADMIN_FOUND_DAMAGE, .culprit = culprit});
    cr_assert(report->is_damaged && report->point == 0 && report->vnodes_missing > 0);
    rig_run(1000);
    rig_expect_model();
    report = rig_status()->tools[0];
    cr_assert(!report->is_damaged && report->point != 0 && report->oldest_ms > lost_ms);
    cr_assert_eq(rig.state->head.last_gap, 1, "a standby would load images");
    return rig.status->images - images;
}

Test(recorder_damage, a_lost_image_costs_only_its_vnodes)
{
    const struct admin_history_object object = rig.state->objects.at[1];
    cr_assert_lt(lose_and_heal(object, admin_history_object_name(&object)),
                 rig.state->vnode_count / 4);
}

/* A round that began before the loss must not widen the claim. A later one may, since the operator can repair objects. */
Test(recorder_damage, a_lost_point_costs_all_images_and_a_whole_point)
{
    uint64_t number = rig.state->head.number, time_ms = rig.state->head.time_ms;
    cr_assert_eq(lose_and_heal((struct admin_history_object){.point = number},
                               admin_history_point_name(number)),
                 rig.state->vnode_count);
    struct admin_history_finding round = {.kind = ADMIN_FOUND_ALL, .newest = number};
    cr_assert_gt(report_after(round)->oldest_ms, time_ms);
    round.newest = rig.state->head.number;
    cr_assert_lt(report_after(round)->oldest_ms, time_ms);
}

Test(recorder_damage, the_verdict_of_an_earlier_recorder_holds_until_a_later_round)
{
    uint64_t number = rig.state->head.number, time_ms = rig.state->head.time_ms;
    struct admin_history_finding finding = {.kind = ADMIN_FOUND_BOOKMARK,
                                            .verdict = {number, time_ms, time_ms - 60000}};
    cr_assert_eq(report_after(finding)->oldest_ms, time_ms);
    rig_run(1000);
    uint64_t age_ms = rig_status()->tools[0]->verified_age_ms;
    cr_assert(age_ms > 60000 && age_ms < 62000);
    finding = (struct admin_history_finding){.kind = ADMIN_FOUND_ALL, .newest = number - 1};
    cr_assert_eq(report_after(finding)->oldest_ms, time_ms);
    finding.newest = number;
    const Torc__Wire__ToolReport *report = report_after(finding);
    cr_assert(report->oldest_ms < time_ms && report->verified_age_ms < 1000);
}
