#include "admin/configure/user/users.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/array.h"
#include "admin/cli/wait.h"
#include "admin/client/access.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/user/harm.h"
#include "lib/base/whole_file.h"

enum { STALE_PAUSE_MS = 20 };

int admin_users_open(struct admin_users *users, const struct admin_target_options *where)
{
    access_record_init(&users->record, base_allocator_system());
    int code = admin_target_open(where, &users->target, &users->map);
    if (code == 0)
        code = admin_access_read_or_fail(users->map, &users->record);
    return code;
}

static void change_clear(struct admin_users *users)
{
    acl_list_clear(base_allocator_system(), &users->set_names);
    acl_list_clear(base_allocator_system(), &users->set_texts);
    acl_list_clear(base_allocator_system(), &users->deleted);
}

void admin_users_close(struct admin_users *users)
{
    change_clear(users);
    access_record_fini(&users->record);
    admin_map_free(users->map);
}

struct base_bytes admin_users_text(const struct admin_users *users, struct base_bytes name)
{
    const struct access_user *user = access_record_find_user(&users->record, name);
    return user != NULL ? user->rules
                        : base_bytes_text(acl_name_is_default(name) ? ACL_DEFAULT_TEXT : "");
}

/* ---- Changes ---- */

void admin_users_delete(struct admin_users *users, struct base_bytes name)
{
    acl_list_add(base_allocator_system(), &users->deleted, (struct acl_item){.word = name});
}

void admin_users_set(struct admin_users *users, struct base_bytes name, struct base_bytes text)
{
    if (acl_user_is_implied(name, text)) {
        admin_users_delete(users, name);
        return;
    }
    acl_list_add(base_allocator_system(), &users->set_names, (struct acl_item){.word = name});
    acl_list_add(base_allocator_system(), &users->set_texts, (struct acl_item){.word = text});
}

static void user_warn(const struct admin_users *users, struct base_bytes name,
                      struct base_bytes after)
{
    struct base_bytes before = admin_users_text(users, name);
    struct base_builder harm = base_builder_empty(base_allocator_system());
    admin_user_harm(name, before, after, &harm);
    if (harm.size > 0)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%.*s", (int)harm.size, (const char *)harm.data);
    base_builder_fini(&harm);
    if (!admin_user_opens(name, before, after))
        return;
    json_t *escaped = admin_json_escaped(name);
    admin_harm(ADMIN_ENDS_PROTECTION,
               "Anybody can log in as the user '%s' from now on, without a password.",
               json_string_value(escaped));
    json_decref(escaped);
}

void admin_users_warn(const struct admin_users *users)
{
    for (size_t i = 0; i < users->deleted.count; i++) {
        struct base_bytes name = users->deleted.items[i].word;
        user_warn(users, name, base_bytes_text(acl_name_is_default(name) ? ACL_DEFAULT_TEXT : ""));
    }
    for (size_t i = 0; i < users->set_names.count; i++)
        user_warn(users, users->set_names.items[i].word, users->set_texts.items[i].word);
}

static struct admin_outcome change_send(const struct admin_users *users)
{
    struct access_user *set = admin_array(users->set_names.count + 1, sizeof(*set));
    struct base_bytes *deleted = admin_array(users->deleted.count + 1, sizeof(*deleted));
    struct admin_access_edit edit = {users->record.version, .set_users = set,
                                     .delete_users = deleted};
    for (size_t i = 0; i < users->set_names.count; i++)
        set[edit.set_count++] =
            (struct access_user){users->set_names.items[i].word, users->set_texts.items[i].word};
    for (size_t i = 0; i < users->deleted.count; i++)
        deleted[edit.delete_count++] = users->deleted.items[i].word;
    const struct admin_change change = admin_change_access(&edit);
    free(set);
    free(deleted);
    return admin_change_send(users->map, change);
}

/* Ends a dry run. */
static int change_show(const struct admin_users *users)
{
    json_t *set = json_array(), *deleted = json_array();
    for (size_t i = 0; i < users->set_names.count; i++)
        json_array_append_new(
            set, admin_user_json(users->set_names.items[i].word, users->set_texts.items[i].word));
    for (size_t i = 0; i < users->deleted.count; i++) {
        struct base_bytes name = users->deleted.items[i].word;
        if (acl_name_is_default(name)) /* Without a stored text, this user has its first rules. */
            json_array_append_new(set, admin_user_json(name, base_bytes_text(ACL_DEFAULT_TEXT)));
        else if (admin_users_text(users, name).size > 0)
            json_array_append_new(deleted, admin_json_escaped(name));
    }
    for (size_t i = 0; i < json_array_size(set); i++)
        fprintf(stderr, "The user '%s' gets the rules: %s\n",
                admin_json_get_text(json_array_get(set, i), "name"),
                admin_json_get_text(json_array_get(set, i), "rules"));
    if (json_array_size(set) + json_array_size(deleted) == 0)
        fputs("No user is changed or deleted.\n", stderr);
    admin_json_plan(ADMIN_JSON("set", set, "deleted", deleted));
    return 1;
}

int admin_users_change(struct admin_users *users, admin_users_plan *plan, void *context)
{
    struct admin_wait wait = admin_wait_for(ADMIN_PLACE_TIMEOUT_MS, STALE_PAUSE_MS);
    do {
        change_clear(users);
        int code = plan(users, context);
        for (size_t i = 0; i < users->set_texts.count && code == 0; i++)
            code = admin_level_require(
                users->map->feature_level,
                acl_text_level_for_previous_release(users->set_texts.items[i].word),
                "rules on databases or limits");
        if (code == 0 ? admin_dry_run_stops() : admin_dry_run_has_stopped())
            return change_show(users);
        if (code != 0)
            return code;
        const struct admin_outcome outcome = change_send(users);
        /* Rules that are applied twice may add a selector. */
        if (outcome.status == TORC_STALE && outcome.is_repeated)
            return admin_fail("another command has changed the users at the same time, and this "
                              "change may have been made before it; see %s",
                              ADMIN_COMMAND("user list"));
        if (outcome.status != TORC_STALE || !admin_wait_next(&wait))
            return admin_outcome_check(outcome);
    } while (admin_access_read_or_fail(users->map, &users->record) == 0);
    return 1;
}

/* ---- Files and output ---- */

static int bytes_read(const char *path, size_t size_max, struct base_builder *out)
{
    uint8_t *room = base_builder_resize(out, size_max + 1);
    bool is_read = strcmp(path, "-") == 0
                       ? base_read_all(STDIN_FILENO, room, size_max + 1, &out->size)
                       : base_whole_file_read(path, room, size_max + 1, &out->size);
    if (!is_read)
        return admin_refuse("%s cannot be read: %s", path, strerror(errno));
    return out->size <= size_max ? 0 : admin_refuse("%s has more than %zu bytes", path, size_max);
}

int admin_users_file(const char *path, size_t size_max, enum base_text_kind kind,
                     struct base_builder *out)
{
    int code = bytes_read(path, size_max, out);
    if (code != 0)
        return code;
    if (kind == BASE_TEXT_VALUES && base_text_has_mark(base_builder_bytes(out)))
        fprintf(stderr, "warning: %s has a byte order mark. Clients must not send the mark.\n",
                path);
    const char *flaw = base_text_read(base_builder_bytes(out), kind, out->data, &out->size);
    return flaw == NULL ? 0 : admin_refuse("%s: %s", path, flaw);
}

/* An unreadable user shows its stored text, which is all that this version knows of it. */
static struct base_builder line_of(struct base_bytes name, struct base_bytes text)
{
    struct base_builder line = base_builder_empty(base_allocator_system());
    struct acl_user *user = acl_user_new(line.allocator, name, text);
    acl_user_write(user, &line);
    if (user->is_unreadable) {
        line.size = strlen("user  ") + name.size;
        base_builder_append(&line, text);
    }
    acl_user_release(user);
    return line;
}

void admin_user_print(struct base_bytes name, struct base_bytes text)
{
    struct base_builder line = line_of(name, text);
    for (size_t i = 0; i < line.size; i++)
        printf(line.data[i] < ' ' || line.data[i] == 0x7f ? "\\x%02x" : "%c", line.data[i]);
    putchar('\n');
    base_builder_fini(&line);
}

static json_t *escaped(struct base_bytes bytes)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < bytes.size; i++) {
        uint8_t byte = bytes.data[i];
        base_builder_format(&text, byte < ' ' || byte > '~' || byte == '\\' ? "\\x%02x" : "%c",
                            byte);
    }
    json_t *json = json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);
    base_builder_fini(&text);
    return json;
}

json_t *admin_user_json(struct base_bytes name, struct base_bytes text)
{
    struct base_builder line = line_of(name, text);
    struct base_bytes rules =
        acl_word_from(base_builder_bytes(&line), strlen("user  ") + name.size);
    json_t *json = ADMIN_JSON("name", escaped(name), "rules", escaped(rules));
    base_builder_fini(&line);
    return json;
}
