/*
 * The survivors here are a script, with the real changes of the map. The simulator runs the same machine against
 * real nodes.
 */
#include "admin/client/recovery/run.h"

#include <criterion/criterion.h>

#include "ring/cluster/recovery.h"
#include "shard/move/vnode.h"
#include "tests/unit/admin/client/recovery/disaster.h"

enum { MESSAGE_SIZE_MAX = 4096, VNODES = 1 << VNODE_BITS, LEADER = 2 };

static struct admin_recover_run *run;
static struct cluster_map map; /* That of the nodes. */
static uint64_t now_ms;
static struct {
    uint32_t silent_node;
    unsigned lost_one_in; /* Every so many answers, one is lost. */
    Torc__Wire__Recover__Step step;
    enum torc_status status; /* The answer to that step. */
} faults;
static unsigned answer_count, changes;
static size_t won[GROUPS];

static void answer(uint32_t node, enum wire_type type, const ProtobufCMessage *body)
{
    uint8_t bytes[MESSAGE_SIZE_MAX];
    if (faults.lost_one_in > 0 && ++answer_count % faults.lost_one_in == 0)
        return;
    cr_assert_leq(protobuf_c_message_get_packed_size(body), sizeof(bytes));
    const struct wire_envelope envelope = {
        .type = type, .node = node, .body = {bytes, protobuf_c_message_pack(body, bytes)}};
    admin_recover_run_receive(run, &envelope, body);
    admin_recover_run_receive(run, &envelope, body);
}

/* Shard 1 owns vnodes 0 to 2, and no shard has vnode 3. */
static void answer_report(Torc__Wire__RecoverReply *reply, uint32_t group)
{
    Torc__Wire__VnodeReport vnodes[VNODES], *list[VNODES];
    Torc__Wire__ShardReport report = TORC__WIRE__SHARD_REPORT__INIT;
    for (uint32_t i = 0; group == 1 && i < VNODES - 1; i++) {
        torc__wire__vnode_report__init(list[report.n_vnodes++] = &vnodes[i]);
        vnodes[i].vnode = i;
        vnodes[i].state = MOVE_OWNED;
        vnodes[i].epoch = 1;
    }
    report.vnodes = list;
    report.was_forced = replica_of(LEADER, group)->forced;
    report.time_ms = replica_of(LEADER, group)->time_ms;
    reply->report = &report;
    answer(LEADER, WIRE_TYPE_RECOVER_REPLY, &reply->base);
}

static void take_step(uint32_t node, const Torc__Wire__Recover *request)
{
    changes++;
    if (request->step == TORC__WIRE__RECOVER__STEP__FENCE) {
        fence(node, request->number, request->n_survivors);
        /* Node 2 was behind in the plan, and has caught up before its fence. */
        for (uint32_t g = 0; node == LEADER && g < GROUPS; g++)
            replica_of(node, g)->decided = replica_of(node, g)->kept = 11;
    }
    for (size_t i = 0; request->step == TORC__WIRE__RECOVER__STEP__FORCE && i < request->n_groups;
         i++) {
        cr_assert(node == LEADER && survivors[0].look.number == request->number);
        cr_assert_not_null(request->map);
        force(node, request->groups[i]);
        replica_of(node, request->groups[i])->leads = true;
    }
    if (request->step == TORC__WIRE__RECOVER__STEP__SETTLE)
        won[request->group] = request->n_won;
}

static void on_recover(uint32_t node, const Torc__Wire__Recover *request)
{
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    Torc__Wire__RecoverLook *look = &survivors[node - 1].look;
    reply.id = request->id;
    if (faults.status != TORC_OK && request->step == faults.step) {
        reply.status = faults.status;
        reply.text = "because";
    } else if (request->step >= TORC__WIRE__RECOVER__STEP__REPORT && node != LEADER) {
        reply.status = TORC_NOT_LEADER;
    } else if (request->step == TORC__WIRE__RECOVER__STEP__REPORT) {
        answer_report(&reply, request->group);
        return;
    } else if (request->step != TORC__WIRE__RECOVER__STEP__LOOK) {
        take_step(node, request);
    }
    look->map_version = map.version;
    look->hold = look->number > map.recovery.ended ? look->number : 0;
    reply.look = look;
    answer(node, WIRE_TYPE_RECOVER_REPLY, &reply.base);
}

static void on_place(uint32_t node, const Torc__Wire__Place *place)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    struct access_record record = {0};
    const char *text = "";
    bool opens = place->change_case == TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN;
    cr_assert(!opens || won[1] + won[2] == VNODES);
    result.id = place->id;
    result.status = node != LEADER ? TORC_NOT_LEADER
                    : opens        ? cluster_recovery_end(&map, place->recover_open, &text)
                            : cluster_recovery_begin(&map, &record, place->recover_members, &text);
    result.text = (char *)text;
    answer(node, WIRE_TYPE_RESULT, &result.base);
}

/* The machine does not expect an answer during its own call, so the questions wait here. */
static struct letter {
    uint32_t node;
    enum wire_type type;
    ProtobufCMessage *body;
} letters[GROUPS];
static size_t letter_count;

static void post(void *context, uint32_t node, enum wire_type type, const ProtobufCMessage *body)
{
    uint8_t bytes[MESSAGE_SIZE_MAX];
    (void)context;
    cr_assert(node <= SURVIVORS && letter_count < GROUPS);
    size_t size = protobuf_c_message_pack(body, bytes);
    letters[letter_count++] =
        (struct letter){node, type, protobuf_c_message_unpack(body->descriptor, NULL, size, bytes)};
}

static void deliver(const struct letter *letter)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    if (letter->type == WIRE_TYPE_RECOVER) {
        on_recover(letter->node, (const Torc__Wire__Recover *)letter->body);
    } else if (letter->type == WIRE_TYPE_PLACE) {
        on_place(letter->node, (const Torc__Wire__Place *)letter->body);
    } else {
        reply.map = simple_map_message(&map);
        answer(letter->node, WIRE_TYPE_MAP, &reply.base);
        torc__wire__map__free_unpacked(reply.map, NULL);
    }
}

/* Lets 20 seconds pass, and returns the step. */
static enum admin_recover_step go_on(void)
{
    for (uint64_t end_ms = now_ms + 20000; now_ms < end_ms; now_ms += 50) {
        admin_recover_run_tick(run, now_ms, TIME_MS + now_ms);
        for (size_t i = 0; i < letter_count; i++) {
            if (letters[i].node != faults.silent_node)
                deliver(&letters[i]);
            protobuf_c_message_free_unpacked(letters[i].body, NULL);
        }
        letter_count = 0;
    }
    return admin_recover_run_step(run);
}

static enum admin_recover_step begin(void)
{
    const struct admin_recover_config config = {.allocator = base_allocator_system(),
                                                .map = &survey.map,
                                                .wish = wish,
                                                .id = now_ms + 1,
                                                .send = post};
    admin_recover_run_free(run);
    run = admin_recover_run_new(&config);
    return go_on();
}

static enum admin_recover_step apply(void)
{
    cr_assert_eq(begin(), ADMIN_RECOVER_PLANNED, "%s", admin_recover_run_text(run));
    admin_recover_run_apply(run);
    return go_on();
}

static void set_up_run(void)
{
    set_up();
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, &survey.map);
}

static void tear_down_run(void)
{
    admin_recover_run_free(run);
    cluster_map_fini(&map);
    tear_down();
}

TestSuite(run, .init = set_up_run, .fini = tear_down_run);

static void expect_recovered(uint32_t number)
{
    const struct cluster_map *newest = admin_recover_run_map(run);
    const struct cluster_map_report *report = &newest->recovery.report;
    cr_assert_eq(admin_recover_run_step(run), ADMIN_RECOVER_DONE, "%s",
                 admin_recover_run_text(run));
    cr_assert_eq(newest->recovery.ended, number);
    cr_assert(newest->owners[1] == 1 && newest->owners[3] == 2);
    cr_assert(report->group_count == 2 && report->times_ms[1] == TIME_MS);
    cr_assert(report->listed_count == 1 && report->listed[0] == 3);
    cr_assert(report->lost_count == 3 && report->ended_ms > TIME_MS);
}

Test(run, a_plan_changes_nothing)
{
    cr_assert_eq(begin(), ADMIN_RECOVER_PLANNED);
    cr_assert_eq(admin_recover_run_plan(run)->groups[1].node, 1);
    cr_assert_eq(changes, 0);
}

Test(run, replicas_are_chosen_after_the_fence_and_lost_answers_do_no_harm)
{
    faults.lost_one_in = 3;
    apply();
    expect_recovered(1);
    cr_assert_eq(admin_recover_run_plan(run)->groups[1].node, LEADER);
}

Test(run, it_says_what_it_waits_for)
{
    faults.silent_node = 2;
    cr_assert_eq(begin(), ADMIN_RECOVER_LOOK);
    cr_assert_str_eq(admin_recover_run_text(run), "node 2 does not answer");
    faults.silent_node = 0;
    faults.step = TORC__WIRE__RECOVER__STEP__REPORT;
    faults.status = TORC_BUSY;
    cr_assert_eq(apply(), ADMIN_RECOVER_DRAIN);
    cr_assert_str_eq(admin_recover_run_text(run), "shard 1: because");
    faults.status = TORC_OK;
    go_on();
    expect_recovered(1);
}

Test(run, a_second_run_finishes_what_the_first_has_begun)
{
    faults.step = TORC__WIRE__RECOVER__STEP__SETTLE;
    faults.status = TORC_STALE;
    cr_assert_eq(apply(), ADMIN_RECOVER_FAILED);
    cr_assert_str_eq(admin_recover_run_text(run), "node 2 has refused a step: because");
    faults.status = TORC_OK;
    apply();
    expect_recovered(2);
    cr_assert_eq(begin(), ADMIN_RECOVER_REFUSED);
    cr_assert_eq(admin_recover_run_plan(run)->refusal.kind, ADMIN_RECOVER_ENDED);
}

Test(run, a_damaged_survivor_and_no_survivor_are_refused)
{
    faults.status = TORC_DAMAGED;
    cr_assert_eq(begin(), ADMIN_RECOVER_REFUSED);
    cr_assert_eq(admin_recover_run_plan(run)->refusal.kind, ADMIN_RECOVER_UNFIT_SURVIVOR);
    faults.status = TORC_OK;
    lost[3] = 1;
    lost[4] = 2;
    wish.lost_count = NODES;
    cr_assert_eq(begin(), ADMIN_RECOVER_REFUSED);
    cr_assert_eq(admin_recover_run_plan(run)->refusal.kind, ADMIN_RECOVER_NO_SURVIVOR);
}
