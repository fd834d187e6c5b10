/* tests/cluster/data/moving_in has the checks that need a rate of writes. */
#include "admin/data/source/checks.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>

#include "admin/cli/report.h"
#include "lib/base/slice.h"
#include "tests/unit/admin/data/source/mock.h"

#define PLAIN "redis_version:7.0.15\nrole:master\nused_memory:1000\ndb0:keys=5\n"

static struct mock *mock;
static struct admin_source_checks checks;
static char printed[8192], codes[256];

static bool has_command(struct base_bytes name)
{
    return base_slice_is(name, "set");
}

static void setup(void)
{
    cr_redirect_stderr();
    mock = mock_start();
    checks = (struct admin_source_checks){.source = mock_source(mock),
                                          .spool_dir = ".",
                                          .database_count = 16,
                                          .has_command = has_command};
    mock_on_text(mock, "INFO\n", PLAIN "module:name=lua,ver=1\n");
    mock_on_text(mock, "INFO commandstats", "cmdstat_set:calls=1\ncmdstat_lolwut:calls=1\n");
    mock_on(mock, "COMMAND INFO", MOCK_WHOLE, "*1\r\n*3\r\n+x\r\n:1\r\n*1\r\n+readonly\r\n");
    mock_on(mock, "PSYNC ? probe", MOCK_WHOLE, "-ERR value is not an integer or out of range\r\n");
    mock_on(mock, "CONFIG GET", MOCK_WHOLE, "*2\r\n+name\r\n+normal 0 0 0 slave 9 9 60\r\n");
}

TestSuite(checks, .init = setup);

/* Each code of a finding that stops gets an exclamation mark. */
static void expect(int code, const char *expected)
{
    json_t *json = NULL;
    checks.out = fmemopen(printed, sizeof(printed), "w");
    cr_assert_eq(admin_source_check(&checks, &json), code, "%s", admin_said());
    fclose(checks.out);
    codes[0] = '\0';
    const json_t *findings = json_object_get(json, "findings");
    for (size_t i = 0; i < json_array_size(findings); i++)
        admin_append(codes, sizeof(codes), "%s%s ",
                     json_string_value(json_object_get(json_array_get(findings, i), "code")),
                     json_is_true(json_object_get(json_array_get(findings, i), "stops")) ? "!"
                                                                                         : "");
    cr_assert_str_eq(codes, expected);
    json_decref(json);
}

/* Commands that only read do not matter. */
Test(checks, a_plain_source_passes)
{
    expect(0, "");
    cr_assert(strstr(printed, "is Redis 7.0.15, with 5 keys") != NULL, "%s", printed);
    cr_assert_eq(mock_count(mock, "PSYNC"), 1);
}

/* All findings come at once. */
Test(checks, it_names_what_torc_lacks)
{
    mock_on_text(mock, "INFO\n",
                 PLAIN "db16:keys=1\nmodule:name=ReJSON,ver=1\nmaxmemory:9\n"
                       "maxmemory_policy:allkeys-lru\nmin_slaves_good_slaves:1\n");
    mock_on_text(mock, "INFO commandstats", "cmdstat_JSON.SET:calls=1\ncmdstat_json.del:calls=0\n");
    mock_on(mock, "COMMAND INFO json.", MOCK_WHOLE,
            "*1\r\n*3\r\n+x\r\n:1\r\n*2\r\n+fast\r\n+write\r\n");
    mock_on(mock, "CONFIG", MOCK_WHOLE, "-NOPERM no\r\n");
    checks.spool_size_max = 999;
    expect(2, "databases! modules eviction min_replicas commands! spool_room buffer_unchecked ");
    cr_assert(strstr(printed, "lacks: json.set.") != NULL && strstr(printed, "+config|get") != NULL,
              "%s", printed);
    cr_assert(strstr(printed, "should be at least 2mb") != NULL, "%s", printed); /* Never 0. */
}

/* These servers cannot be followed at all. */
Test(checks, other_servers_are_refused)
{
    mock_on(mock, "PSYNC", MOCK_WHOLE, "-ERR unknown command 'PSYNC'\r\n");
    expect(1, "");
    cr_assert(strstr(admin_said(), "takes no replicas") != NULL);
    mock_on_text(mock, "INFO", "redis_mode:sentinel\n");
    expect(2, "sentinel! ");
    mock_on_text(mock, "INFO", "role:slave\nmaster_host:first.test\nmaster_port:7\n");
    expect(2, "replica! ");
    cr_assert(strstr(printed, "host first.test, port 7") != NULL);
}
