#include "admin/data/objects/s3_profile.h"

#include <ctype.h>
#include <curl/curl.h>
#include <errno.h>
#include <ini.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/array.h"
#include "admin/cli/text.h"
#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/text.h"
#include "lib/base/whole_file.h"

#define BLANKS " \t"

enum { FILE_SIZE_MAX = 1 << 20, LINE_SIZE = 64 << 10, TRIES_MAX = 100 };

struct file {
    char path[PATH_MAX];
    char *text;
};

struct sources {
    const char *profile;
    struct file credentials, config;
    json_t *keys, *settings;    /* The profile in the file that has its keys, and in both files. */
    struct admin_error failure; /* The first one stays, so the steps need not check each other. */
};

/* ---- One section of a file ---- */

struct reader {
    const char *kind, *name; /* The section that is wanted: [KIND NAME]. */
    json_t *settings, *last;
    const char *line, *rest, *flaw;
    size_t indent, key_indent; /* A line that is indented more than the last key belongs to it. */
    int line_number;
    bool is_wanted, was_found;
};

/* Debian's libinih has its options in variables, so they are set before any thread starts. */
__attribute__((constructor)) static void ini_options_set(void)
{
    static char prefixes[] = ";#";
    ini_max_line = LINE_SIZE;
    ini_inline_comment_prefixes = prefixes;
    ini_stop_on_first_error = true;
}

/* libinih cuts the name of a section after 49 bytes, and would then mix two profiles. So this compares the line. */
static bool is_header_of(const char *line, const char *kind, const char *name)
{
    line += 1 + strspn(line + 1, BLANKS);
    size_t size = strlen(kind);
    if (strncmp(line, kind, size) != 0 || (size > 0 && !isblank((unsigned char)line[size])))
        return false;
    line += size + strspn(line + size, BLANKS "\"'");
    size = strlen(name);
    return strncmp(line, name, size) == 0 && line[size + strspn(line + size, BLANKS "\"'")] == ']';
}

/* Gives libinih the next line. It takes any indented line for a continuation, so only those keep their indent. */
static char *line_give(char *to, int room, void *context)
{
    struct reader *reader = context;
    if (reader->rest[0] == '\0')
        return NULL;
    reader->indent = strspn(reader->rest, BLANKS);
    const bool continues = reader->indent > reader->key_indent;
    const char *line = reader->line = reader->rest + reader->indent, *end = strchrnul(line, '\n');
    reader->rest = end + (*end == '\n');
    reader->line_number++;
    if (snprintf(to, (size_t)room, "%s%.*s", continues ? " " : "", (int)(end - line), line) >= room)
        reader->flaw = "has 64 KiB or more";
    if (line[0] == '[') {
        const char *after = line + strcspn(line, "]\n");
        if (continues || *after != ']' || !strchr("#;\n", after[1 + strspn(after + 1, BLANKS)]))
            reader->flaw = "must have a [name] alone, and no more indent than the setting above";
        reader->is_wanted = is_header_of(line, reader->kind, reader->name);
        reader->was_found |= reader->is_wanted;
        reader->key_indent = SIZE_MAX;
    }
    return reader->flaw == NULL ? to : NULL;
}

static json_t *member_set(json_t *object, const char *name, json_t *value)
{
    char key[64] = ""; /* No setting that torc knows has so long a name. */
    for (size_t i = 0; name[i] != '\0' && i + 1 < sizeof(key); i++)
        key[i] = (char)tolower((unsigned char)name[i]);
    int error = json_object_set_new_nocheck(object, key, value);
    TORC_ASSERT(error == 0);
    return value;
}

static int member_take(void *group, const char *, const char *name, const char *value)
{
    return member_set(group, name, json_string_nocheck(value)) != NULL;
}

/* A setting without a value, such as "s3 =", becomes an object of the indented settings below it. */
static int setting_take(void *context, const char *section, const char *name, const char *value)
{
    struct reader *reader = context;
    const bool continues = reader->indent > reader->key_indent;
    reader->key_indent = continues ? reader->key_indent : reader->indent;
    if (!reader->is_wanted)
        return section[0] != '\0';
    if (continues)
        return json_is_object(reader->last) &&
               ini_parse_string(value, member_take, reader->last) == 0;
    size_t size = strlen(value);
    /* The shell gets the whole command, since only it can tell a comment from a quoted #. */
    if (size > 0 && strcasecmp(name, "credential_process") == 0) {
        value = strstr(strpbrk(reader->line, "=:") + 1, value);
        if (value[size + strspn(value + size, BLANKS)] == ';')
            reader->flaw = "has a ; after a blank, which may begin a comment or a command. Remove "
                           "the comment or the blank";
        size = strcspn(value, "\n");
    }
    reader->last = member_set(reader->settings, name,
                              size > 0 ? json_stringn_nocheck(value, size) : json_object());
    return reader->flaw == NULL;
}

/* Adds the settings of [KIND NAME] to `settings`. Returns whether the file has that section. */
static bool section_read(struct sources *sources, const struct file *file, const char *kind,
                         const char *name, json_t *settings)
{
    struct reader reader = {.kind = kind,
                            .name = name,
                            .settings = settings,
                            .rest = file->text,
                            .key_indent = SIZE_MAX};
    if (ini_parse_stream(line_give, &reader, setting_take, &reader) != 0 && reader.flaw == NULL)
        reader.flaw = reader.indent > reader.key_indent
                          ? "continues the value above it. Write each value on one line"
                          : "must be a [profile], or a name = value below one";
    if (reader.flaw != NULL)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure), "line %d of %.512s %s",
                        reader.line_number, file->path, reader.flaw);
    return reader.was_found;
}

/* ---- Variables and files ---- */

/* An empty variable counts as unset. */
static const char *variable(const char *name, const char *otherwise)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

static const char *member(struct sources *sources, const json_t *object, const char *key,
                          const char *otherwise)
{
    const json_t *value = json_object_get(object, key);
    if (json_object_size(value) > 0)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "%s of the profile [%.64s] must have its value on the same line", key,
                        sources->profile);
    return json_string_length(value) > 0 ? json_string_value(value) : otherwise;
}

static const char *setting(struct sources *sources, const char *key, const char *otherwise)
{
    return member(sources, sources->settings, key, otherwise);
}

/* A missing file is empty. So is a default file in a home that the process may not enter, as under systemd. */
static void file_read(struct sources *sources, const char *name_variable, const char *default_name,
                      struct file *file)
{
    const char *name = variable(name_variable, default_name), *home = variable("HOME", NULL);
    bool is_at_home = strncmp(name, "~/", 2) == 0;
    file->text = admin_array(1, FILE_SIZE_MAX + 2);
    if (is_at_home && home == NULL)
        return;
    ADMIN_STORE(file->path, "%s%s", is_at_home ? home : "", name + is_at_home);
    if (access(file->path, F_OK) != 0 && (errno == ENOENT || name == default_name))
        return;
    size_t size = FILE_SIZE_MAX + 1, kept = 0;
    const char *flaw = !base_whole_file_read(file->path, file->text, size, &size) ? strerror(errno)
                       : size > FILE_SIZE_MAX
                           ? "it is larger than 1 MiB"
                           : base_text_read(base_bytes_of(file->text, size), BASE_TEXT_WORDS,
                                            (uint8_t *)file->text, &kept);
    explicit_bzero(file->text + kept, size - kept);
    if (flaw != NULL)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure), "%.512s cannot be read: %s", file->path,
                        flaw);
}

static void sources_open(struct sources *sources)
{
    const char *name = variable("AWS_PROFILE", variable("AWS_DEFAULT_PROFILE", "default"));
    const bool is_default = strcmp(name, "default") == 0;
    *sources = (struct sources){.profile = name};
    file_read(sources, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", &sources->credentials);
    file_read(sources, "AWS_CONFIG_FILE", "~/.aws/config", &sources->config);
    json_t *keys = json_object(), *config = json_object();
    bool exists = section_read(sources, &sources->credentials, "", name, keys);
    if (is_default)
        section_read(sources, &sources->config, "", name, config);
    exists |= section_read(sources, &sources->config, "profile", name, config);
    sources->settings = json_deep_copy(keys);
    json_object_update_recursive(sources->settings, config);
    const bool has_keys = member(sources, keys, "aws_access_key_id", NULL) != NULL ||
                          member(sources, keys, "aws_secret_access_key", NULL) != NULL;
    sources->keys = has_keys ? keys : config;
    json_decref(has_keys ? config : keys);
    if (!exists && !is_default)
        ADMIN_FAIL_INTO(
            admin_if_first(&sources->failure),
            "there is no profile [%.64s] in ~/.aws/credentials or AWS_SHARED_CREDENTIALS_FILE, and "
            "no [profile %.64s] in ~/.aws/config or AWS_CONFIG_FILE. Check AWS_PROFILE",
            name, name);
}

/* Returns whether nothing has failed. */
static bool sources_close(struct sources *sources)
{
    explicit_bzero(sources->credentials.text, strlen(sources->credentials.text));
    explicit_bzero(sources->config.text, strlen(sources->config.text));
    free(sources->credentials.text);
    free(sources->config.text);
    json_decref(sources->keys);
    json_decref(sources->settings);
    return sources->failure.text[0] == '\0';
}

/* ---- Settings ---- */

/* Drops the line end that `$(cat FILE)` leaves of a file with CRLF. False: too long, or a control character. */
static bool copy(const char *value, char *to, size_t room)
{
    size_t size = strlen(value);
    while (size > 0 && (unsigned char)value[size - 1] <= ' ')
        size--;
    memset(to, 0, room);
    for (size_t i = 0; i < size; i++) {
        if (size >= room || (unsigned char)value[i] < ' ')
            return false;
        to[i] = value[i];
    }
    return true;
}

static bool is_visible(const char *text)
{
    while (*text > ' ' && *text < 0x7f)
        text++;
    return *text == '\0';
}

bool admin_s3_credentials_set(struct admin_s3_credentials *credentials, const char *const values[3])
{
    return copy(values[0], credentials->key_id, sizeof(credentials->key_id)) &&
           copy(values[1], credentials->secret, sizeof(credentials->secret)) &&
           copy(values[2], credentials->token, sizeof(credentials->token)) &&
           is_visible(credentials->key_id) && is_visible(credentials->secret) &&
           is_visible(credentials->token) && credentials->key_id[0] != '\0' &&
           credentials->secret[0] != '\0';
}

/* With these settings, Amazon's tools would sign as somebody else. */
static void identity_check(struct sources *sources, bool has_keys)
{
    static const char *const others[] = {"source_profile", "credential_source", "mfa_serial",
                                         "external_id",    "sso_session",       "sso_start_url",
                                         "sso_account_id", "sso_role_name",     "login_session"};
    const char *other = NULL;
    for (size_t i = 0; other == NULL && i < sizeof(others) / sizeof(others[0]); i++)
        other = setting(sources, others[i], NULL) != NULL ? others[i] : NULL;
    if (other == NULL && setting(sources, "role_arn", NULL) != NULL &&
        (has_keys || setting(sources, "credential_process", NULL) != NULL))
        other = "role_arn without a web identity as its only source";
    if (other != NULL)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "the profile [%.64s] has %s, which torc does not follow. Choose another "
                        "profile that has only: credential_process = aws configure "
                        "export-credentials --profile %.64s --format process",
                        sources->profile, other, sources->profile);
}

/* All three values come from one place, since parts of different credentials never fit. If no place has keys, the
 * credentials stay as they are. */
static void credentials_read(struct sources *sources, struct admin_s3_credentials *credentials)
{
    const char *values[] = {variable("AWS_ACCESS_KEY_ID", ""),
                            variable("AWS_SECRET_ACCESS_KEY", ""),
                            variable("AWS_SESSION_TOKEN", "")};
    const bool is_in_files = values[0][0] == '\0' && values[1][0] == '\0';
    if (is_in_files) {
        values[0] = member(sources, sources->keys, "aws_access_key_id", "");
        values[1] = member(sources, sources->keys, "aws_secret_access_key", "");
        values[2] = member(sources, sources->keys, "aws_session_token",
                           member(sources, sources->keys, "aws_security_token", ""));
        identity_check(sources, values[0][0] != '\0');
    }
    if ((values[0][0] == '\0') != (values[1][0] == '\0'))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure), "only one of %s is set",
                        is_in_files ? "aws_access_key_id and aws_secret_access_key of the profile"
                                    : "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    if (values[0][0] != '\0' && !admin_s3_credentials_set(credentials, values))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "the credentials for S3 are too long, or have a blank "
                        "or a character that is not ASCII");
}

bool admin_s3_region_is_valid(const char *region)
{
    size_t size =
        strspn(region, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
    return size > 0 && size < ADMIN_S3_REGION_SIZE && region[size] == '\0';
}

/* With such a setting, Amazon's tools would send their requests to another host. */
static void host_check(struct sources *sources, const char *name, const char *key)
{
    const char *value = member(sources, json_object_get(sources->settings, "s3"), key,
                               setting(sources, key, "false"));
    if (strcasecmp(variable(name, value), "false") != 0)
        ADMIN_FAIL_INTO(
            admin_if_first(&sources->failure),
            "torc does not follow %s. Turn it off, and name the host in AWS_ENDPOINT_URL_S3",
            variable(name, NULL) != NULL ? name : key);
}

/* `own` is the variable for this service alone. */
static void endpoint_read(struct sources *sources, const char *service, const char *own,
                          char endpoint[ADMIN_S3_ENDPOINT_SIZE])
{
    const char *name = setting(sources, "services", NULL),
               *text = setting(sources, "endpoint_url", NULL);
    json_t *services = json_object();
    if (name != NULL && !section_read(sources, &sources->config, "services", name, services))
        ADMIN_FAIL_INTO(
            admin_if_first(&sources->failure),
            "~/.aws/config or AWS_CONFIG_FILE lacks the [services NAME] that the profile names");
    text = member(sources, json_object_get(sources->settings, service), "endpoint_url", text);
    text = member(sources, json_object_get(services, service), "endpoint_url", text);
    text = variable(own, variable("AWS_ENDPOINT_URL", text));
    CURLU *url = curl_url();
    if (text != NULL &&
        (!copy(text, endpoint, ADMIN_S3_ENDPOINT_SIZE) || !is_visible(endpoint) ||
         strpbrk(endpoint, "@?#") != NULL ||
         curl_url_set(url, CURLUPART_URL, endpoint, 0) != CURLUE_OK ||
         (strncmp(endpoint, "https://", 8) != 0 && strncmp(endpoint, "http://", 7) != 0)))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "the endpoint (AWS_ENDPOINT_URL) must look like https://HOST or "
                        "http://HOST:PORT, without a user or a query");
    for (size_t size = strlen(endpoint); size > 0 && endpoint[size - 1] == '/'; size--)
        endpoint[size - 1] = '\0';
    curl_url_cleanup(url);
    json_decref(services);
}

static void settings_read(struct sources *sources, struct admin_s3_profile *profile)
{
    uint64_t tries = ADMIN_S3_TRIES_DEFAULT;
    const char *region = variable("AWS_DEFAULT_REGION", setting(sources, "region", "us-east-1"));
    if (!copy(variable("AWS_REGION", region), profile->region, sizeof(profile->region)) ||
        !admin_s3_region_is_valid(profile->region))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "the region (AWS_REGION) must look like eu-west-1");
    if (!copy(variable("AWS_CA_BUNDLE", setting(sources, "ca_bundle", "")), profile->ca_bundle,
              sizeof(profile->ca_bundle)))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "AWS_CA_BUNDLE must be the path of a file");
    const char *attempts = variable("AWS_MAX_ATTEMPTS", setting(sources, "max_attempts", NULL));
    if ((attempts != NULL && !base_number_read_unsigned(base_bytes_text(attempts), &tries)) ||
        tries == 0 || tries > TRIES_MAX)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "AWS_MAX_ATTEMPTS must be a number from 1 to %d", TRIES_MAX);
    profile->tries_max = (uint32_t)tries;
    const char *style =
        member(sources, json_object_get(sources->settings, "s3"), "addressing_style", "auto");
    profile->style = strcasecmp(style, "path") == 0      ? ADMIN_S3_STYLE_PATH
                     : strcasecmp(style, "virtual") == 0 ? ADMIN_S3_STYLE_VIRTUAL
                                                         : ADMIN_S3_STYLE_AUTO;
    if (profile->style == ADMIN_S3_STYLE_AUTO && strcasecmp(style, "auto") != 0)
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "addressing_style must be auto, path or virtual");
    host_check(sources, "AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint");
    host_check(sources, "AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint");
    host_check(sources, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls");
    host_check(sources, "", "use_accelerate_endpoint");
    endpoint_read(sources, "s3", "AWS_ENDPOINT_URL_S3", profile->endpoint);
}

static void issuer_read(struct sources *sources, struct admin_s3_profile *profile)
{
    struct admin_s3_issuer *issuer = &profile->issuer;
    if (!copy(setting(sources, "credential_process", ""), issuer->command, sizeof(issuer->command)))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "credential_process is too long, or has a control character");
    if (issuer->command[0] != '\0')
        return;
    if (!copy(variable("AWS_WEB_IDENTITY_TOKEN_FILE",
                       setting(sources, "web_identity_token_file", "")),
              issuer->token_file, sizeof(issuer->token_file)))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "AWS_WEB_IDENTITY_TOKEN_FILE must be the path of a file");
    if (issuer->token_file[0] == '\0')
        ADMIN_FAIL_INTO(
            admin_if_first(&sources->failure),
            "there are no credentials for S3. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
            "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. Or put both keys or credential_process "
            "into the profile [%.64s] of ~/.aws/credentials or AWS_SHARED_CREDENTIALS_FILE. "
            "Instance roles and SSO work only through credential_process",
            sources->profile);
    if (!copy(variable("AWS_ROLE_ARN", setting(sources, "role_arn", "")), issuer->role,
              sizeof(issuer->role)) ||
        issuer->role[0] == '\0')
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "a web identity token needs a role in AWS_ROLE_ARN");
    /* Kubernetes sets the variable for the whole pod, so it need not be the operator's choice. */
    if (strcmp(issuer->role, setting(sources, "role_arn", issuer->role)) != 0)
        ADMIN_FAIL_INTO(
            admin_if_first(&sources->failure),
            "AWS_ROLE_ARN and role_arn of the profile name different roles. Remove one");
    if (!copy(
            variable("AWS_ROLE_SESSION_NAME", setting(sources, "role_session_name", "torc-admin")),
            issuer->session_name, sizeof(issuer->session_name)))
        ADMIN_FAIL_INTO(admin_if_first(&sources->failure),
                        "AWS_ROLE_SESSION_NAME may have up to 64 characters");
    ADMIN_STORE(issuer->endpoint, "%s", admin_s3_amazon("sts", profile->region).text);
    endpoint_read(sources, "sts", "AWS_ENDPOINT_URL_STS", issuer->endpoint);
}

bool admin_s3_profile_read(struct admin_s3_profile *profile, struct admin_error *failure)
{
    struct sources sources;
    memset(profile, 0, sizeof(*profile));
    sources_open(&sources);
    credentials_read(&sources, &profile->credentials);
    settings_read(&sources, profile);
    if (profile->credentials.key_id[0] == '\0')
        issuer_read(&sources, profile);
    ADMIN_FAIL_INTO(failure, "%s", sources.failure.text);
    return sources_close(&sources);
}

bool admin_s3_credentials_renew(struct admin_s3_credentials *credentials)
{
    struct sources sources;
    if (variable("AWS_ACCESS_KEY_ID", NULL) != NULL)
        return false;
    struct admin_s3_credentials fresh = *credentials;
    sources_open(&sources);
    credentials_read(&sources, &fresh);
    bool has_changed = sources_close(&sources) && memcmp(&fresh, credentials, sizeof(fresh)) != 0;
    if (has_changed)
        *credentials = fresh;
    explicit_bzero(&fresh, sizeof(fresh));
    return has_changed;
}
