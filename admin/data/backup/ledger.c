#include "admin/data/backup/ledger.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "router/resp/empty_key.h"

/* A byte of a key takes up to five in a line. */
enum { LINE_SIZE_MAX = 5 * UINT16_MAX + 1024 };

const char *admin_fate_name(enum admin_fate fate)
{
    static const char *const names[ADMIN_FATES] = {"restored", "exists", "expired", "too_large",
                                                   "busy"};
    return names[fate];
}

void admin_numbers_add(struct base_builder *numbers, uint64_t number)
{
    if (number / 8 >= numbers->size) {
        size_t more = number / 8 + 1 - numbers->size;
        memset(base_builder_grow(numbers, more), 0, more);
    }
    numbers->data[number / 8] |= (uint8_t)(1U << number % 8);
}

bool admin_numbers_have(const struct base_builder *numbers, uint64_t number)
{
    return number / 8 < numbers->size && (numbers->data[number / 8] >> number % 8 & 1) != 0;
}

void admin_ledger_init(struct admin_ledger *ledger, bool is_dry)
{
    *ledger = (struct admin_ledger){.left = json_array(),
                                    .differences = json_array(),
                                    .settled = base_builder_empty(base_allocator_system()),
                                    .is_dry = is_dry};
}

void admin_ledger_fini(struct admin_ledger *ledger)
{
    if (ledger->log != NULL)
        fclose(ledger->log);
    json_decref(ledger->left);
    json_decref(ledger->differences);
    base_builder_fini(&ledger->settled);
}

/* admin_ledger_flush reports a failure. */
static void line_write(struct admin_ledger *ledger, const json_t *line)
{
    json_dumpf(line, ledger->log, JSON_COMPACT);
    fputc('\n', ledger->log);
}

/* ---- Reading the log ---- */

static bool line_take(struct admin_ledger *ledger, json_t *line, uint64_t key_count)
{
    json_int_t number;
    const char *fate;
    int is_dry = 0;
    if (json_unpack(line, "{s:I, s:s, s?b}", "number", &number, "outcome", &fate, "dry_run",
                    &is_dry) != 0 ||
        number < 1 || (uint64_t)number > key_count)
        return false;
    if (!is_dry && (strcmp(fate, admin_fate_name(ADMIN_FATE_RESTORED)) == 0 ||
                    strcmp(fate, admin_fate_name(ADMIN_FATE_EXISTS)) == 0))
        admin_numbers_add(&ledger->settled, (uint64_t)number);
    return true;
}

/* Returns the size of the whole lines, or -1. A kill may have cut the last line short, but never the first,
 * so a file of another kind is not taken for an empty log. */
static off_t lines_take(struct admin_ledger *ledger, const json_t *run, uint64_t key_count)
{
    static char text[LINE_SIZE_MAX];
    off_t size = 0;
    while (fgets(text, sizeof(text), ledger->log) != NULL) {
        if (size > 0 && feof(ledger->log))
            break;
        json_t *line = feof(ledger->log) ? NULL : json_loads(text, 0, NULL);
        bool good = line != NULL &&
                    (size == 0 ? json_equal(line, run) != 0 : line_take(ledger, line, key_count));
        json_decref(line);
        if (!good)
            return -1;
        size = ftello(ledger->log);
    }
    return ferror(ledger->log) ? -1 : size;
}

bool admin_ledger_open(struct admin_ledger *ledger, const char *path, const json_t *run,
                       uint64_t key_count)
{
    struct stat facts;
    int fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    ledger->path = path;
    if (fd < 0)
        return admin_cannot_be(path, "opened");
    ledger->log = fdopen(fd, "a+");
    TORC_ASSERT(ledger->log != NULL);
    if (fstat(fd, &facts) != 0 || !S_ISREG(facts.st_mode))
        return admin_fail_false("%s is no regular file; give --log a new file", path);
    if (!admin_lock(fd))
        return admin_fail_false("another restore is writing %s", path);
    off_t size = lines_take(ledger, run, key_count);
    if (size < 0)
        return admin_fail_false(
            "%s is no log of this backup, cluster, --into and --replace; give --log a new file",
            path);
    if (ftruncate(fd, size) != 0 || fseeko(ledger->log, 0, SEEK_END) != 0)
        return admin_cannot_be(path, "written");
    if (size == 0)
        line_write(ledger, run);
    return admin_ledger_flush(ledger);
}

/* ---- Noting keys ---- */

/* Like admin_json_escaped, for a name of any size. */
static json_t *name_json(struct base_bytes name)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    for (size_t at = 0; at < name.size; at += ADMIN_ESCAPED_SIZE_MAX)
        base_builder_text(&text, admin_escaped(base_bytes_of(name.data + at, name.size - at)).text);
    *base_builder_grow(&text, 1) = '\0';
    json_t *json = json_string((const char *)text.data);
    base_builder_fini(&text);
    return json;
}

void admin_ledger_note(struct admin_ledger *ledger, uint64_t number, struct base_bytes key,
                       enum admin_fate fate)
{
    TORC_ASSERT(!admin_numbers_have(&ledger->settled, number));
    admin_numbers_add(&ledger->settled, number);
    ledger->counts[fate]++;
    bool is_listed = fate >= ADMIN_FATE_TOO_LARGE && json_array_size(ledger->left) < ADMIN_LEFT_MAX;
    if (!is_listed && ledger->log == NULL)
        return;
    struct base_key read = base_key_read(key);
    json_t *line = ADMIN_JSON("outcome", admin_fate_name(fate), "database", read.database, "key",
                              name_json(router_key_given(read.name)), "number", number);
    if (ledger->is_dry)
        ADMIN_JSON_SET(line, "dry_run", json_true());
    if (is_listed)
        json_array_append(ledger->left, line);
    if (ledger->log != NULL)
        line_write(ledger, line);
    json_decref(line);
}

void admin_ledger_note_difference(struct admin_ledger *ledger, struct base_bytes key,
                                  const char *text)
{
    struct base_key read = base_key_read(key);
    ADMIN_JSON_APPEND(ledger->differences, "database", read.database, "key",
                      name_json(router_key_given(read.name)), "text", text);
}

bool admin_ledger_flush(struct admin_ledger *ledger)
{
    if (ledger->log == NULL || (fflush(ledger->log) == 0 && !ferror(ledger->log)))
        return true;
    return admin_cannot_be(ledger->path, "written");
}
