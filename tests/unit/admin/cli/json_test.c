#include "admin/cli/json.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/change/grow/commands.h"
#include "admin/change/rebalance/explain.h"
#include "admin/change/rebalance/move_compare.h"
#include "admin/change/rebalance/move_list.h"
#include "admin/configure/settings/upgrade.h"
#include "admin/change/shards/shard.h"
#include "admin/inspect/status/inspect.h"
#include "admin/inspect/status/show.h"
#include "admin/inspect/verify/verify.h"
#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 65536 };

static struct mock mock;
static char text[TEXT_SIZE], help[TEXT_SIZE];

Test(json, the_type_of_a_value_decides_its_form)
{
    const bool truth = true;
    const uint64_t large = UINT64_C(1) << 40;
    const char *none = NULL;
    json_t *json = ADMIN_JSON("truth", truth, "large", large, "signed", -1L, "real", 0.5, "none",
                              none, "absent", (json_t *)NULL, "inner", ADMIN_JSON("text", "a\xff"));
    char *dumped = json_dumps(json, JSON_COMPACT);
    cr_assert_str_eq(dumped, "{\"truth\":true,\"large\":1099511627776,\"signed\":-1,\"real\":0.5,"
                             "\"none\":null,\"inner\":{\"text\":\"a?\"}}");
    free(dumped);
    json_decref(json);
}

/* ---- Every field is described ---- */

/* Returns true if the help has the field's name as a word of its own. */
static bool is_described(const char *field)
{
    size_t size = strlen(field);
    const char *fields = strstr(help, "of --json"), *at = fields;
    while (at != NULL && (at = strstr(at, field)) != NULL) {
        char before = at[-1], after = at[size];
        if (strchr(" \n(", before) != NULL && strchr(" ,:;[)\n", after) != NULL)
            return true;
        at += size;
    }
    return false;
}

static void fields_check(const char *command, json_t *json)
{
    const char *name;
    json_t *value;
    size_t i;
    json_object_foreach(json, name, value)
    {
        cr_expect(is_described(name), "%s --help says nothing about the field '%s'", command, name);
        fields_check(command, value);
    }
    json_array_foreach(json, i, value) fields_check(command, value);
}

/* Reads the first JSON value in the output. Text for people may come before it. */
static json_t *value_read(void)
{
    const char *at = text[0] == '{' ? text : strstr(text, "\n{");
    cr_assert_not_null(at, "%s", text);
    json_t *json = json_loads(at, JSON_DISABLE_EOF_CHECK, NULL);
    cr_assert_not_null(json, "%s", text);
    return json;
}

struct described {
    const char *name;
    int (*run)(int argc, char **argv);
    const char *word; /* An argument, or NULL. */
};

static void described_check(const struct described *command)
{
    mock_run(&mock, command->run, help, sizeof(help), "--help", NULL);
    mock_run(&mock, command->run, text, sizeof(text), "--json", command->word, NULL);
    json_t *json = value_read();
    cr_expect_gt(json_object_size(json), 0);
    fields_check(command->name, json);
    json_decref(json);
}

/* The help of each command describes every field that its JSON output has. */
Test(json, each_field_is_described, .timeout = 60)
{
    static const struct mock_options options = {
        .shards = 4, .empty_shards = 1, .obstacle = "its disk is full", .outage_ms = 5};
    static const struct described commands[] = {
        {"explain", admin_explain_main, "bash"},
        {"key", admin_key_main, "bash"},
        {"move compare", admin_move_compare_main, NULL},
        {"move list", admin_move_list_main, NULL},
        {"rebalance", admin_rebalance_main, "--dry-run"},
        {"ring plan", admin_ring_plan_main, NULL},
        {"ring show", admin_ring_main, NULL},
        {"shard list", admin_shard_list_main, NULL},
        {"status", admin_status_main, NULL},
        {"upgrade", admin_upgrade_main, NULL},
        {"verify", admin_verify_main, NULL},
    };
    mock_start(&mock, &options);
    mock.map->ring->targets[0] = 4;
    mock.arrived = 1;
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
        described_check(&commands[i]);
    mock_stop(&mock);
}

/* ---- Failures ---- */

static int fail(int argc, char **argv)
{
    return admin_json_end(argc, argv, admin_fail("no \"such\" %s", "thing"));
}

static int fail_beside_a_value(int argc, char **argv)
{
    admin_json_print(json_pack("{s:i}", "keys", 3));
    return fail(argc, argv);
}

static int fail_with_odd_bytes(int argc, char **argv)
{
    return admin_json_end(argc, argv, admin_refuse("'%s' is wrong", "a\xff"));
}

static int succeed(int argc, char **argv)
{
    return admin_json_end(argc, argv, 0);
}

/* With --json, a failed command also prints the reason and the exit status as a JSON value. */
Test(json, failures_print_a_value, .timeout = 60)
{
    static const struct mock_options options = {.shards = 1};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, fail, text, sizeof(text), NULL), 1);
    cr_assert_str_eq(text, "torc-admin: no \"such\" thing\n");
    cr_assert_eq(mock_run(&mock, succeed, text, sizeof(text), "--json", NULL), 0);
    cr_assert_str_eq(text, "");
    cr_assert_eq(mock_run(&mock, fail, text, sizeof(text), "--json", NULL), 1);
    cr_assert_str_eq(text, "torc-admin: no \"such\" thing\n"
                           "{\"error\":\"no \\\"such\\\" thing\",\"exit_status\":1}\n");
    mock_stop(&mock);
}

/* A word of the command line may be in any encoding, but the JSON value stays valid. */
Test(json, odd_bytes_give_valid_json, .timeout = 60)
{
    static const struct mock_options options = {.shards = 1};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, fail_with_odd_bytes, text, sizeof(text), "--json", NULL), 2);
    cr_assert_not_null(strstr(text, "{\"error\":\"'a?' is wrong\",\"exit_status\":2}\n"), "%s",
                       text);
    mock_stop(&mock);
}

/* A command that has printed its result as JSON prints no second value when it fails. */
Test(json, a_failure_after_a_result_prints_nothing, .timeout = 60)
{
    static const struct mock_options options = {.shards = 1};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, fail_beside_a_value, text, sizeof(text), "--json", NULL), 1);
    cr_assert_null(strstr(text, "exit_status"), "%s", text);
    mock_stop(&mock);
}
