#include "admin/cli/json.h"

#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"

static bool written;
static json_t *plan;

void admin_json_write(json_t *json, size_t flags, FILE *out)
{
    TORC_ASSERT(json != NULL);
    json_dumpf(json, out, flags);
    fputc('\n', out);
    fflush(out);
    json_decref(json);
    written = true;
}

void admin_json_print(json_t *json)
{
    admin_json_write(json, JSON_COMPACT, stdout);
}

json_t *admin_json_number(bool is_known, uint64_t number)
{
    return is_known ? json_integer((json_int_t)number) : json_null();
}

json_t *admin_json_label(const char *label)
{
    json_t *json = label[0] == '\0' ? NULL : json_string(label);
    return json == NULL ? json_null() : json;
}

json_t *admin_json_escaped(struct base_bytes bytes)
{
    char text[4 * ADMIN_ESCAPED_SIZE_MAX + 1] = "";
    size_t size = 0;
    for (size_t i = 0; i < bytes.size && i < ADMIN_ESCAPED_SIZE_MAX; i++) {
        uint8_t byte = bytes.data[i];
        bool plain = byte >= ' ' && byte <= '~' && byte != '\\' && byte != '"';
        size += (size_t)snprintf(text + size, sizeof(text) - size, plain ? "%c" : "\\x%02x", byte);
    }
    return json_string(text);
}

json_t *admin_json_error(int code)
{
    char text[ADMIN_SAID_SIZE];
    if (code == 0 || admin_said()[0] == '\0')
        return json_null();
    json_t *error = json_string(admin_said());
    if (error != NULL)
        return error;
    /* A word of the command line may have any bytes, but JSON allows only UTF-8. */
    size_t size = strlen(admin_said());
    for (size_t i = 0; i <= size; i++)
        text[i] = (char)((unsigned char)admin_said()[i] < 0x80 ? admin_said()[i] : '?');
    return json_string(text);
}

void admin_json_plan(json_t *fields)
{
    TORC_ASSERT(json_is_object(fields));
    if (plan == NULL)
        plan = json_object();
    json_object_update(plan, fields);
    json_decref(fields);
}

int admin_json_end(int argc, char **argv, int code)
{
    bool wanted = false;
    for (int i = 1; i < argc; i++)
        wanted = wanted || strcmp(argv[i], "--json") == 0;
    if (wanted && !written && code != 0)
        admin_json_print(
            json_pack("{s:o, s:i}", "error", admin_json_error(code), "exit_status", code));
    else if (wanted && !written && admin_dry_run_has_stopped())
        admin_json_print(json_pack("{s:b, s:O*}", "dry_run", true, "plan", plan));
    json_decref(plan);
    plan = NULL;
    return code;
}
