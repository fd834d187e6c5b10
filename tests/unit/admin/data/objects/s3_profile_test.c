#include "admin/data/objects/s3_profile.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_error failure;
static struct admin_s3_profile profile;

static void begin(void)
{
    cr_assert(chdir(scratch_make(dir)) == 0 && mkdir(".aws", 0700) == 0);
    clearenv();
    setenv("HOME", dir, 1);
    scratch_write(
        ".aws", "credentials",
        "\xef\xbb\xbf[default]\r\naws_access_key_id=ID1\r\naws_secret_access_key = a#b=c \r\n"
        "; a comment\r\n[ dr ]\r\n  AWS_ACCESS_KEY_ID = ID2 # why\r\n"
        "  aws_secret_access_key = two\r\n  aws_session_token = token");
    scratch_write(".aws", "config",
                  "[default]\nregion = eu-west-1\nec2 =\n  region = wrong\n"
                  "[profile dr]\ns3 =\n  addressing_style = virtual\nregion = eu-north-1\n"
                  "services = own\nendpoint_url = http://all.test\nca_bundle = /my ca.pem\n"
                  "[services own]\ns3 =\n  endpoint_url = https://s3.test/\n"
                  "[profile both]\naws_access_key_id = ID3\naws_secret_access_key = three\n");
}

static void end(void)
{
    scratch_remove(dir);
}

TestSuite(s3_profile, .init = begin, .fini = end);

static void expect(const char *key_id, const char *secret, const char *token, const char *region,
                   const char *endpoint)
{
    cr_assert(admin_s3_profile_read(&profile, &failure), "%s", failure.text);
    cr_assert_str_eq(profile.credentials.key_id, key_id);
    cr_assert_str_eq(profile.credentials.secret, secret);
    cr_assert_str_eq(profile.credentials.token, token);
    cr_assert_str_eq(profile.region, region);
    cr_assert_str_eq(profile.endpoint, endpoint);
}

/* The files may come from any editor. */
Test(s3_profile, files_have_profiles)
{
    expect("ID1", "a#b=c", "", "eu-west-1", "");
    setenv("AWS_PROFILE", "dr", 1);
    expect("ID2", "two", "token", "eu-north-1", "https://s3.test");
    cr_assert(profile.style == ADMIN_S3_STYLE_VIRTUAL &&
              strcmp(profile.ca_bundle, "/my ca.pem") == 0);
    setenv("AWS_PROFILE", "both", 1);
    expect("ID3", "three", "", "us-east-1", "");
}

/* Keys of the environment do not get the token of a file. */
Test(s3_profile, variables_come_first)
{
    setenv("AWS_PROFILE", "dr", 1);
    setenv("AWS_ACCESS_KEY_ID", "ID4\r", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "four\n", 1);
    setenv("AWS_DEFAULT_REGION", "second", 1);
    setenv("AWS_ENDPOINT_URL", "http://second.test", 1);
    expect("ID4", "four", "", "second", "http://second.test");
    setenv("AWS_REGION", "first", 1);
    setenv("AWS_ENDPOINT_URL_S3", "http://first.test", 1);
    expect("ID4", "four", "", "first", "http://first.test");
}

/* The file of credentials may have settings too, also beside keys in variables. */
Test(s3_profile, both_files_have_settings)
{
    scratch_write(".aws", "credentials",
                  "[own]\naws_access_key_id=ID\naws_secret_access_key=one\nregion=ap-south-1\n");
    setenv("AWS_PROFILE", "own", 1);
    expect("ID", "one", "", "ap-south-1", "");
    setenv("AWS_ACCESS_KEY_ID", "ID4", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "four", 1);
    expect("ID4", "four", "", "ap-south-1", "");
}

/* Fixed keys come first, then a command, then a web identity. Reading a profile sends no request. */
Test(s3_profile, issuers_stand_in_for_keys)
{
    setenv("AWS_ENDPOINT_URL_STS", "http://127.0.0.1:1", 1);
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "token", 1);
    scratch_write(".aws", "config",
                  "[profile run]\ncredential_process = get keys\n[profile pod]\nrole_arn = role\n"
                  "[profile other]\n");
    cr_assert(admin_s3_profile_read(&profile, &failure) && !admin_s3_has_issuer(&profile));
    setenv("AWS_PROFILE", "run", 1);
    cr_assert(admin_s3_profile_read(&profile, &failure) &&
              strcmp(profile.issuer.command, "get keys") == 0);
    setenv("AWS_PROFILE", "pod", 1);
    cr_assert(admin_s3_profile_read(&profile, &failure) &&
              strcmp(profile.issuer.role, "role") == 0);
    cr_assert_str_eq(profile.issuer.endpoint, "http://127.0.0.1:1");
    setenv("AWS_PROFILE", "other", 1);
    cr_assert(!admin_s3_profile_read(&profile, &failure) &&
              strstr(failure.text, "needs a role") != NULL);
}

/* A failure says what is wrong, and quotes no value. */
Test(s3_profile, bad_values_are_refused)
{
    static const char *const cases[][3] = {
        {"AWS_PROFILE", "absent", "profile [absent]"},
        {"AWS_SHARED_CREDENTIALS_FILE", "absent", "no credentials"},
        {"AWS_SHARED_CREDENTIALS_FILE", "/dev/zero", "larger than"},
        {"AWS_CONFIG_FILE", ".aws", "Is a directory"},
        {"AWS_SECRET_ACCESS_KEY", "SECRET", "only one of"},
        {"AWS_REGION", "SECRET.test/", "region"},
        {"AWS_ENDPOINT_URL", "https://user:SECRET@store.test", "endpoint"},
        {"AWS_ENDPOINT_URL", "store.test:9000", "endpoint"},
        {"AWS_ENDPOINT_URL", "https://", "endpoint"},
        {"AWS_ENDPOINT_URL", "https://store.test:SECRET", "endpoint"},
        {"AWS_DEFAULT_PROFILE", "absent", "profile [absent]"},
        {"AWS_USE_FIPS_ENDPOINT", "true", "AWS_USE_FIPS_ENDPOINT"},
        {"AWS_MAX_ATTEMPTS", "0", "1 to 100"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        setenv(cases[i][0], cases[i][1], 1);
        cr_assert_not(admin_s3_profile_read(&profile, &failure), "%s", cases[i][1]);
        cr_assert(strstr(failure.text, cases[i][2]) != NULL &&
                      strstr(failure.text, "SECRET ") == NULL &&
                      strstr(failure.text, ".test") == NULL,
                  "%s", failure.text);
        unsetenv(cases[i][0]);
    }
    setenv("AWS_ACCESS_KEY_ID", "ID", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    setenv("AWS_SESSION_TOKEN", "token\r\nanother: header", 1);
    cr_assert_not(admin_s3_profile_read(&profile, &failure));
}

#define KEYS "aws_access_key_id = ID\naws_secret_access_key = SECRET\n"
#define LONG "a-name-that-is-longer-than-the-names-that-libinih-keeps"

Test(s3_profile, no_profile_lends_its_settings)
{
    static const char *const cases[][2] = {{"default", "one"},
                                           {"live", "two"},
                                           {"my own", "three"},
                                           {LONG "1", "four"},
                                           {LONG "2", "five"}};
    scratch_write(".aws", "credentials", "");
    scratch_write(
        ".aws", "config",
        "[default]\nregion = one\noutput = json\n" KEYS "[profile live]# why\nregion = two\n" KEYS
        "[profile sso]\nsso_session = x\ncredential_process = a\n  --b\n"
        "[profile  'my own'] ; why\nregion: three\nuse_fips_endpoint = False\n" KEYS
        "[profile " LONG "1]\nregion = four\n" KEYS "[profile " LONG "2]\nregion = five\n" KEYS);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        setenv("AWS_PROFILE", cases[i][0], 1);
        expect("ID", "SECRET", "", cases[i][1], "");
    }
}

Test(s3_profile, no_value_is_cut)
{
    static char text[1 << 17];
    snprintf(text, sizeof(text), "[default]\n" KEYS "aws_session_token = %016000d\n", 1);
    scratch_write(".aws", "credentials", text);
    cr_assert(admin_s3_profile_read(&profile, &failure), "%s", failure.text);
    cr_assert_eq(strlen(profile.credentials.token), 16000);
    snprintf(text, sizeof(text), "[default]\n" KEYS "# %070000d\n", 1);
    scratch_write(".aws", "credentials", text);
    cr_assert(!admin_s3_profile_read(&profile, &failure) &&
              strstr(failure.text, "line 4 of") != NULL);
    scratch_write(".aws", "credentials", "[default]\r\ncredential_process = a; b 'c #1' # why\r\n");
    cr_assert(admin_s3_profile_read(&profile, &failure), "%s", failure.text);
    cr_assert_str_eq(profile.issuer.command, "a; b 'c #1' # why");
}

/* The variables of a pod offer another identity, which must not stand in for the profile's. */
Test(s3_profile, nothing_that_matters_is_skipped)
{
    static const char *const cases[][2] = {
        {"[default]\ncredential_process = get\n  --role SECRET\n", "line 3 of"},
        {"[default]\ncredential_process = get\n  [ SECRET ]\n", "line 3 of"},
        {"[default]\ncredential_process = get ; SECRET\n", "line 2 of"},
        {"[default]\ncredential_process =\n  get --role=SECRET\n", "same line"},
        {"[default]\nendpoint_url =\n  http://SECRET\n", "same line"},
        {"[default]\noutput = json\n  endpoint_url = http://SECRET\n", "line 3 of"},
        {"[default]\nendpoint_url SECRET\n", "line 2 of"},
        {"[default] endpoint_url = http://SECRET\n", "line 1 of"},
        {"[default]\n[profile live\n" KEYS, "line 2 of"},
        {KEYS, "line 1 of"},
        {"[default]\naws_secret_access_key = SECRET\n", "only one of"},
        {"[default]\nrole_arn = pod\nsource_profile = other\n", "source_profile"},
        {"[default]\ncredential_source = Environment\n", "credential_source"},
        {"[default]\nsso_session = mine\n", "sso_session"},
        {"[default]\nrole_arn = pod\n" KEYS, "role_arn"},
        {"[default]\nrole_arn = pod\ncredential_process = get\n", "role_arn"},
        {"[default]\nrole_arn = other\n", "different roles"},
        {"[default]\nservices = absent\n", "[services NAME]"},
        {"[default]\ns3 =\n  use_accelerate_endpoint = true\n", "use_accelerate_endpoint"},
        {"[default]\ns3 =\n  addressing_style = paht\n", "addressing_style"},
        {"[default]\nignore_configured_endpoint_urls = true\n", "ignore_configured"},
    };
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "token", 1);
    setenv("AWS_ROLE_ARN", "pod", 1);
    for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++) {
        scratch_write(".aws", "credentials", i % 2 == 0 ? cases[i / 2][0] : "");
        scratch_write(".aws", "config", i % 2 == 1 ? cases[i / 2][0] : "");
        cr_expect(!admin_s3_profile_read(&profile, &failure) &&
                      strstr(failure.text, cases[i / 2][1]) != NULL &&
                      strstr(failure.text, "SECRET") == NULL,
                  "%s: %s", cases[i / 2][0], failure);
    }
}
