#include "router/libtorc/reports.h"

#include <criterion/criterion.h>

#include "router/libtorc/reply.h"
#include "tests/unit/router/courier/courier_rig.h"

enum { SECOND_US = 1000000 };

static struct rig rig;
static struct libtorc_reports reports;

static void set_up(void)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1});
    rig_send(&rig);
}

static void tear_down(void)
{
    rig_end(&rig);
}

TestSuite(libtorc_reports, .init = set_up, .fini = tear_down);

static void call_end(enum torc_status status, uint64_t took_us, bool blocks)
{
    uint64_t now_us = router_courier_now_us(rig.courier);
    struct torc_reply reply = {.status = status};
    struct libtorc_commands commands = {.blocks = blocks};
    const struct libtorc_call call = {
        .began_us = now_us - took_us, .reply = &reply, .commands = &commands};
    libtorc_reports_count(&reports, &call, now_us);
}

/* Lets a second pass. Returns the node that gets a report, or 0. */
static uint32_t receiver(void)
{
    const struct router_message *messages;
    uint32_t node = 0;
    rig_turn(&rig, SECOND_US);
    libtorc_reports_send(&reports, rig.courier);
    for (size_t i = router_courier_messages(rig.courier, &messages); i-- > 0;) {
        if (messages[i].type != WIRE_TYPE_MAP_REQUEST)
            continue;
        Torc__Wire__MapRequest *request =
            torc__wire__map_request__unpack(NULL, messages[i].body.size, messages[i].body.data);
        cr_assert(request->calls == NULL || node == 0);
        node = request->calls != NULL ? messages[i].node : node;
        torc__wire__map_request__free_unpacked(request, NULL);
    }
    return node;
}

Test(libtorc_reports, neither_a_failed_condition_nor_blocking_counts_against_the_cluster)
{
    rig_turn(&rig, SECOND_US);
    call_end(TORC_OK, 300, false);
    call_end(TORC_OK, 900000, true /* blocks */);
    call_end(TORC_CONDITION, 300, false);
    call_end(TORC_UNKNOWN, 5000, false);
    call_end(TORC_TOO_LARGE, 0, false);
    cr_assert(reports.unsent.commands == 5 && reports.unsent.times.sum_us == 5600);
    cr_assert_arr_eq(reports.unsent.errors, ((uint64_t[]){0, 1, 0, 1}),
                     sizeof(reports.unsent.errors));
}

Test(libtorc_reports, an_idle_program_sends_nothing)
{
    libtorc_reports_hear(&reports, 2);
    cr_assert_eq(libtorc_reports_due_us(&reports), BASE_NEVER);
    cr_assert_eq(receiver(), 0);
    call_end(TORC_OK, 0, false);
    cr_assert_eq(receiver(), 2);
    cr_assert_eq(libtorc_reports_due_us(&reports), BASE_NEVER);
}

Test(libtorc_reports, they_stay_with_a_node_that_answers_and_wait_while_none_does)
{
    call_end(TORC_OK, 0, false);
    libtorc_reports_hear(&reports, 2);
    cr_assert_eq(receiver(), 2);
    call_end(TORC_OK, 0, false);
    for (uint32_t node = 1; node <= 3; node++)
        libtorc_reports_hear(&reports, node);
    cr_assert_eq(receiver(), 2);
    call_end(TORC_TIMEOUT, 0, false);
    cr_assert_eq(receiver(), 0);
    cr_assert_gt(libtorc_reports_due_us(&reports), router_courier_now_us(rig.courier));
    cr_assert_eq(reports.unsent.errors[MONITOR_ERROR_TIMEOUT], 1);
    libtorc_reports_hear(&reports, 3);
    cr_assert_eq(receiver(), 3);
}
