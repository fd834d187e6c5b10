#include "admin/client/reports.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "paxos/consensus.h"
#include "tests/unit/admin/blank.h"

static Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
static const struct admin_node_report *report;

static void decode(void)
{
    admin_report_free(report);
    report = decoded(&reply);
}

static void tear_down(void)
{
    admin_report_free(report);
}

TestSuite(reports, .fini = tear_down);

Test(reports, other_bytes_are_no_report)
{
    cr_assert_null(
        admin_report_decode(base_allocator_system(), base_bytes_text("\x08\x01\xff"), NULL));
}

/* Early releases send neither a version nor levels. */
Test(reports, a_silent_version_follows_from_the_level)
{
    decode();
    cr_assert(report->level_min == TORC_LEVEL_MIN && report->level == TORC_LEVEL_MIN &&
              !report->has_storage);
    reply.level_max = 9;
    reply.version = "0.1.0";
    decode();
    cr_assert_str_eq(report->version, "0.9.0");
    reply.version = "0.23.2";
    decode();
    cr_assert_str_eq(report->version, "0.23.2");
}

Test(reports, known_counters_become_fields)
{
    Torc__Wire__Counter budget = TORC__WIRE__COUNTER__INIT, *list = &budget;
    budget.name = "memory_budget";
    budget.value = 7;
    reply.counters = &list;
    reply.n_counters = 1;
    decode();
    cr_assert(report->memory_budget == 7 && report->memory_resident == 0 &&
              report->counters[0].value == 7);
}

/* A time to catch up counts only beside its member, and a lost replica has no rank. */
Test(reports, a_replica_has_its_members_and_its_rank)
{
    Torc__Wire__ReplicaStatus sent = TORC__WIRE__REPLICA_STATUS__INIT, *list = &sent;
    Torc__Wire__Replica member = TORC__WIRE__REPLICA__INIT, *members = &member;
    Torc__Wire__Generation generation = TORC__WIRE__GENERATION__INIT;
    generation.round = member.id = sent.group = 4;
    member.joining = sent.serving = true;
    sent.role = CONSENSUS_LEADER;
    sent.generation = &generation;
    sent.members = &members;
    sent.catch_up_ms = (uint64_t[]){10, 20};
    sent.n_catch_up_ms = 2;
    sent.n_members = reply.n_replicas = 1;
    reply.replicas = &list;
    decode();
    const struct admin_replica_report *replica = admin_report_replica(report, 4);
    cr_assert(admin_report_leads(replica) && admin_report_rank(replica).round == 4 &&
              replica->rebuild == NULL);
    cr_assert(replica->members.swap.joining == 4 && replica->catch_up_count == 1 &&
              replica->catch_up_ms[0] == 10);
    sent.lost = true;
    decode();
    cr_assert_eq(admin_report_rank(report->replicas).round, 0);
}

Test(reports, settings_come_from_outside)
{
    Torc__Wire__SettingReport row = TORC__WIRE__SETTING_REPORT__INIT, *list = &row;
    Torc__Wire__ConfigReport config = TORC__WIRE__CONFIG_REPORT__INIT;
    uint8_t bytes[64];
    decode();
    cr_assert_null(report->config);
    row.value = "a\033b\xff";
    config.settings = &list;
    config.n_settings = 1;
    reply.config = (ProtobufCBinaryData){torc__wire__config_report__pack(&config, bytes), bytes};
    decode();
    cr_assert_str_eq(report->config->settings[0].value, "a?b?");
    bytes[0] = 0xff;
    decode();
    cr_assert_null(report->config);
}

/* One row lacks its report, one has an unknown state, and one a text that is unfit for a terminal. */
Test(reports, rows_of_routers_that_make_no_sense_are_left_out)
{
    Torc__Wire__RouterReport sent = TORC__WIRE__ROUTER_REPORT__INIT;
    Torc__Wire__RouterTable table = TORC__WIRE__ROUTER_TABLE__INIT;
    Torc__Wire__KnownRouter rows[4], *list[4];
    uint8_t bytes[64];
    sent.listen = "a:1";
    for (uint32_t i = 0; i < 4; i++) {
        torc__wire__known_router__init(list[i] = &rows[i]);
        rows[i].instance = i;
        rows[i].report =
            (ProtobufCBinaryData){torc__wire__router_report__pack(&sent, bytes), bytes};
    }
    rows[0].report.len = 0;
    rows[1].state = WIRE_ROUTER_STATE_COUNT;
    table.refused_peer = rows[3].peer = "\033[K";
    table.routers = list;
    table.n_routers = 4;
    reply.routers = &table;
    decode();
    cr_assert(report->routers->count == 1 && report->routers->routers[0].instance == 2);
    cr_assert_str_eq(report->routers->routers[0].report->listen, "a:1");
    cr_assert_str_empty(report->routers->refused_peer);
}

static struct admin_text word_here(struct wire_reason reason)
{
    return admin_text("here: %s", reason.text);
}

Test(reports, the_tool_words_known_codes_and_keeps_other_sentences)
{
    uint8_t bytes[1024];
    const struct wire_reason time = WIRE_REASON(CLOCK_ALONE, 2),
                             archive = WIRE_REASON(ARCHIVE_FAILS, "a\033[2J");
    Torc__Wire__ToolReport tool = TORC__WIRE__TOOL_REPORT__INIT, *list = &tool;
    WIRE_REASON_SET(&tool, trouble, &archive);
    WIRE_REASON_SET(&reply, no_time, &time);
    reply.tools = &list;
    reply.n_tools = 1;
    reply.trouble = "a later version says this";
    reply.trouble_code = WIRE_TROUBLE_COUNT;
    report = admin_report_decode(
        base_allocator_system(),
        base_bytes_of(bytes, torc__wire__status_reply__pack(&reply, bytes)), word_here);
    const struct admin_text expected = word_here(time);
    cr_assert_str_eq(report->no_time, expected.text);
    cr_assert_str_eq(report->tools[0].trouble, "here: the archive cannot be used: a?[2J");
    cr_assert_str_eq(report->trouble, "a later version says this");
}
