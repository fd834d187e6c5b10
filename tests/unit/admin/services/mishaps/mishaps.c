#include "admin/client/recovery/run.h"
#include "admin/cli/report.h"
#include "lib/collection/bundle.h"
#include "lib/collection/head.h"
#include "tests/unit/admin/services/mishaps/day.h"
#include "tests/unit/lib/collection/lines.h"

#define TELL(...) admin_append(day.story, sizeof(day.story), __VA_ARGS__)

/* ---- Objects ---- */

struct choice {
    uint64_t count, count_max;
    struct admin_history_name name;
};

/* A low `count_max` favours the newest objects. */
static bool name_choose(void *context, const char *name, uint64_t size)
{
    struct choice *choice = context;
    (void)size;
    if (day_draw(0, base_earlier(choice->count++, choice->count_max)) == 0)
        snprintf(choice->name.text, sizeof(choice->name.text), "%s", name);
    return true;
}

static bool name_delete(void *context, const char *name, uint64_t size)
{
    (void)context, (void)size;
    return admin_objects_delete(rig.objects, name) == ADMIN_OBJECTS_OK;
}

static struct admin_objects_query some_folder(void)
{
    static const char *const folders[] = {"points/", "points/", "rows/", "rows/", "rows/", "kept/"};
    return (struct admin_objects_query){.prefix = folders[day_draw(0, 5)]};
}

static void object_harm(void)
{
    struct choice choice = {.count_max = day_draw(0, 1) == 0 ? 3 : UINT64_MAX};
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    const char *name = choice.name.text;
    TORC_ASSERT(admin_objects_list(rig.objects, some_folder(), name_choose, &choice) ==
                ADMIN_OBJECTS_OK);
    if (admin_objects_get(rig.objects, name, &bytes) != ADMIN_OBJECTS_OK)
        return;
    if (bytes.size == 0 || day_draw(0, 2) == 0) {
        TELL("%s is lost\n", name);
        TORC_ASSERT(name_delete(NULL, name, 0));
    } else {
        size_t at = day_draw(0, bytes.size - 1);
        TELL("%s is damaged\n", name);
        bytes.data[at] ^= 4;
        bytes.size = day_draw(0, 3) == 0 ? at : bytes.size;
        TORC_ASSERT(admin_objects_put(rig.objects, name, base_builder_bytes(&bytes)) ==
                    ADMIN_OBJECTS_OK);
    }
    base_builder_fini(&bytes);
}

static void folder_lose(void)
{
    const struct admin_objects_query query = some_folder();
    TELL("%s is lost\n", query.prefix);
    TORC_ASSERT(admin_objects_list(rig.objects, query, name_delete, NULL) == ADMIN_OBJECTS_OK);
}

static void right_refuse(void)
{
    day.refused |= 1U << day_draw(0, 3);
    TELL("the store refuses the rights %u\n", day.refused);
}

/* ---- Tools ---- */

static void clock_slip(void)
{
    static const int shifts_ms[] = {-600000, -2000, 2000, 86400000};
    bool is_of_nodes = day_draw(0, 1) == 0;
    int shift_ms = shifts_ms[day_draw(0, 3)];
    rig.clock_shift_ms = is_of_nodes ? 0 : shift_ms;
    rig.nodes_shift_ms = is_of_nodes ? shift_ms : 0;
    TELL("the clock of the %s slips by %d ms\n", is_of_nodes ? "nodes" : "recorder", shift_ms);
}

static struct admin_record_job late;

static bool commit_delay(struct admin_record_job *job)
{
    if (job->kind != ADMIN_RECORD_PUT_NEW) {
        admin_record_job_run(job, &day.store);
    } else if (late.bytes.size == 0) {
        late.name = job->name;
        base_builder_append(&late.bytes, base_builder_bytes(&job->bytes));
    }
    return job->kind != ADMIN_RECORD_PUT_NEW;
}

/* The first recorder's last commit may race with that of the second. */
static void recorder_replace(void)
{
    TELL("a second recorder with a short --keep takes over\n");
    late = (struct admin_record_job){.kind = ADMIN_RECORD_PUT_NEW,
                                     .bytes = base_builder_empty(base_allocator_system())};
    rig.runs_job = commit_delay;
    rig_run(day_draw(0, 2 * RIG_INTERVAL_MS));
    day_restart_recorder(1000);
    rig_run(day_draw(0, 20));
    if (late.bytes.size > 0)
        admin_record_job_run(&late, &day.store);
    base_builder_fini(&late.bytes);
}

static void loader_kill(void)
{
    struct world *world = day.world;
    TELL("the standby's loader dies in a step\n");
    rig_fill("key", 10, 2000);
    rig_run(2 * RIG_INTERVAL_MS);
    world->kill_at_ms = trio_now_ms(world->trio) + day_draw(1, 6);
    if (admin_loader_has_taken(world->loader) &&
        admin_loader_step(world->loader, &world->input, UINT64_MAX) == ADMIN_LOADER_OK)
        TELL("but has finished it\n");
    world_restart_loader(world);
    TORC_ASSERT(admin_loader_take(world->loader) == ADMIN_LOADER_OK);
}

/* ---- An interrupted restore ---- */

static void loading_set(enum wire_mark mark, bool begins)
{
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = (char[]){"backup"};
    change.mark = mark;
    change.begins = begins;
    change.settings_version = trio_newest_map(rig.trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    trio_change(rig.trio, &place);
}

static void collection_write(struct wire_op op, const char *key)
{
    op.key = base_bytes_text(key);
    rig_write(&op, 1);
    store_batch_delete(rig.model, op.key); /* The model has only strings. */
}

/* Leaves what the first part of a large collection leaves: a head that names pages which have not come. */
static void restore_interrupt(void)
{
    if (day.has_recovered || day.has_unfinished_key)
        return;
    struct store_batch *dump = store_batch_new(base_allocator_system());
    struct base_builder bytes = base_builder_empty(base_allocator_system()), bundle = bytes;
    struct collection_head head;
    struct base_bytes row;
    TELL("a restore is interrupted, and the cluster is opened\n");
    collection_write(line_call("RPUSH list 1..200:#x*40"), "list");
    uint32_t group = trio_group_of(rig.trio, "list");
    trio_run(rig.trio, 20);
    dump_add(dump, trio_kv(rig.trio, trio_leader(rig.trio, group)), group);
    TORC_ASSERT(store_batch_find(dump, base_bytes_text("list"), &row) == TORC_OK);
    TORC_ASSERT(collection_head_read(dump_row(row).value, &head) && head.next_page > 1);
    head.next_page = 1;
    collection_head_write(&head, &bytes);
    collection_bundle_begin(&bundle, base_builder_bytes(&bytes), base_bytes_of(NULL, 0));
    collection_write(
        (struct wire_op){.type = WIRE_OP_STORE_ADD, .value = base_builder_bytes(&bundle)},
        "unfinished");
    day.has_unfinished_key = true;
    loading_set(WIRE_MARK_RESTORE, true);
    day_run(day_draw(0, 400));
    loading_set(WIRE_MARK_RESTORE, false);
    base_builder_fini(&bytes);
    base_builder_fini(&bundle);
    store_batch_free(dump);
}

/* ---- A switch, and old disks ---- */

/* Takes the stages of a switch until the standby has the last point. The source then reopens, so that the day goes on. */
void mishap_switch(void)
{
    if (day.has_recovered)
        return;
    TELL("a switch closes the source, and is given up\n");
    rig_fill("key", 5, 100);
    loading_set(WIRE_MARK_STANDBY, true);
    uint64_t points = rig.status->points;
    rig_run(4 * RIG_INTERVAL_MS);
    if (rig.status->points >= points + 2)
        claims_demand_switch();
    loading_set(WIRE_MARK_STANDBY, false);
}

static void disks_go_back(void)
{
    const struct admin_position *position = &day.world->standby->position;
    if (day.has_recovered || day.has_gone_back)
        return;
    mishaps_end();
    day_heal();
    TELL("the source starts from old disks\n");
    uint64_t last = rig.state->head.number + 1;
    rig_go_back();
    day.has_unfinished_key = false;
    while (day.breach[0] == '\0' && rig.state->head.last_complete <= last)
        day_run(RIG_INTERVAL_MS);
    day_run(DAY_ROUND_MS);
    if (position->target.number > last)
        day_breach("the standby follows its source back in time");
    day.has_gone_back = true;
}

/* ---- A recovery ---- */

static struct admin_recover_run *recovery;

static void recovery_send(void *context, uint32_t node, enum wire_type type,
                          const ProtobufCMessage *body)
{
    (void)context;
    if (trio_node(rig.trio, node) != NULL)
        trio_send(rig.trio, node, type, body);
}

static void recovery_receive(void *context, struct base_bytes message)
{
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    (void)context;
    TORC_ASSERT(wire_envelope_read(message, &envelope) == TORC_OK);
    TORC_ASSERT(wire_body_read(rig.arena, &envelope, &body) == TORC_OK);
    admin_recover_run_receive(recovery, &envelope, body);
}

/* The survivor has all writes, so the truth stays known. The trio has one connection, so the recorder stands still. */
static void majority_lose(void)
{
    static const uint32_t lost[] = {2, 3};
    if (day.has_recovered)
        return;
    TELL("two nodes are lost, and the third is recovered\n");
    rig_run(100);
    trio_kill(rig.trio, lost[0]);
    trio_kill(rig.trio, lost[1]);
    rig_run(3000);
    recovery = admin_recover_run_new(
        &(struct admin_recover_config){.allocator = base_allocator_system(),
                                       .map = trio_newest_map(rig.trio),
                                       .wish = {.lost = lost, .lost_count = 2},
                                       .id = 1,
                                       .send = recovery_send});
    trio_pass_messages(rig.trio, recovery_receive, NULL);
    for (int i = 0; i < 3000 && admin_recover_run_step(recovery) < ADMIN_RECOVER_DONE; i++) {
        if (admin_recover_run_step(recovery) == ADMIN_RECOVER_PLANNED)
            admin_recover_run_apply(recovery);
        admin_recover_run_tick(recovery, trio_now_ms(rig.trio), trio_wall_ms(rig.trio));
        trio_run(rig.trio, 10);
    }
    cr_assert_eq(admin_recover_run_step(recovery), ADMIN_RECOVER_DONE, "%s",
                 admin_recover_run_text(recovery));
    admin_recover_run_free(recovery);
    rig_listen();
    day.has_recovered = true;
}

void mishap_happen(void)
{
    static void (*const mishaps[])(void) = {
        object_harm,      object_harm,  object_harm,       object_harm,   object_harm,
        folder_lose,      right_refuse, right_refuse,      clock_slip,    recorder_replace,
        recorder_replace, loader_kill,  restore_interrupt, majority_lose, clock_slip,
        mishap_switch,    disks_go_back};
    TELL("%d: ", (int)rig.state->head.number);
    mishaps[day_draw(0, sizeof(mishaps) / sizeof(mishaps[0]) - 1)]();
}

void mishaps_end(void)
{
    TELL("rights and clocks are back\n");
    day.refused = 0;
    rig.clock_shift_ms = rig.nodes_shift_ms = 0;
}
