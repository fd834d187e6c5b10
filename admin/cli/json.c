#include "admin/cli/json.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"

static bool written;
static json_t *plan, *harms;
static FILE *diverted; /* The original standard output. */

void admin_json_write(json_t *json, size_t flags, FILE *out)
{
    TORC_ASSERT(json != NULL);
    if (harms != NULL && json_is_object(json)) {
        json_object_set_new(json, "harms", harms);
        harms = NULL;
    }
    json_dumpf(json, out, flags);
    fputc('\n', out);
    fflush(out);
    json_decref(json);
    written = true;
}

void admin_json_print(json_t *json)
{
    admin_json_write(json, JSON_COMPACT, diverted != NULL ? diverted : stdout);
}

json_t *admin_json_set(json_t *object, const struct admin_json_field *fields)
{
    for (const struct admin_json_field *field = fields; field->name != NULL; field++) {
        if (field->value != NULL)
            json_object_set_new(object, field->name, field->value);
    }
    return object;
}

json_t *admin_json_same(json_t *json)
{
    return json;
}

json_t *admin_json_truth(bool truth)
{
    return json_boolean(truth);
}

json_t *admin_json_count(uint64_t count)
{
    return json_integer((json_int_t)count);
}

json_t *admin_json_text(const char *text)
{
    json_t *json = text == NULL ? json_null() : json_string(text);
    if (json != NULL)
        return json;
    struct admin_text plain = admin_text("%s", text);
    for (char *at = plain.text; *at != '\0'; at++)
        *at = (char)((unsigned char)*at < 0x80 ? *at : '?');
    return json_string(plain.text);
}

json_t *admin_json_number(bool is_known, uint64_t number)
{
    return is_known ? admin_json_count(number) : json_null();
}

json_t *admin_json_label(const char *label)
{
    json_t *json = label[0] == '\0' ? NULL : json_string(label);
    return json == NULL ? json_null() : json;
}

json_t *admin_json_shared(json_t *json)
{
    return json == NULL ? json_null() : json_incref(json);
}

json_t *admin_json_ids(const uint32_t *ids, size_t count)
{
    json_t *array = json_array();
    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, json_integer(ids[i]));
    return array;
}

json_int_t admin_json_get_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

const char *admin_json_get_text(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

bool admin_json_get_truth(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

json_t *admin_json_escaped(struct base_bytes bytes)
{
    return json_string(admin_escaped(bytes).text);
}

json_t *admin_json_error(int code)
{
    return code == 0 || admin_said()[0] == '\0' ? json_null() : admin_json_text(admin_said());
}

void admin_json_plan(json_t *fields)
{
    TORC_ASSERT(json_is_object(fields));
    if (plan == NULL)
        plan = json_object();
    json_object_update(plan, fields);
    json_decref(fields);
}

void admin_json_harm(const char *kind, const char *text)
{
    if (harms == NULL)
        harms = json_array();
    json_array_append_new(harms, ADMIN_JSON("kind", kind, "text", text));
}

void admin_json_divert_text(void)
{
    if (diverted != NULL)
        return;
    fflush(stdout);
    diverted = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1), "w");
    dup2(STDERR_FILENO, STDOUT_FILENO);
}

void admin_json_conclude(bool is_dry_run)
{
    if (!written)
        admin_json_print(is_dry_run ? ADMIN_JSON("dry_run", json_true(), "plan", json_incref(plan))
                                    : ADMIN_JSON("done", json_true()));
}

int admin_json_end(int argc, char **argv, int code)
{
    bool wanted = false;
    for (int i = 1; i < argc; i++)
        wanted = wanted || strcmp(argv[i], "--json") == 0;
    if (wanted && !written && code != 0)
        admin_json_print(
            ADMIN_JSON("error", admin_json_error(code), "exit_status", json_integer(code)));
    json_decref(plan);
    json_decref(harms);
    plan = harms = NULL;
    return code;
}
