/* The command `user load`. */
#include "router/acl/file.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/user/commands.h"
#include "admin/configure/user/users.h"

enum { FILE_SIZE_MAX = 4 << 20 };

struct load {
    struct acl_file file;
    size_t deleted_count;
};

/* A user that exists keeps its `born`, so that its clients stay connected. */
static int user_plan(struct admin_users *users, struct base_bytes name, struct base_bytes text)
{
    struct base_builder stored = base_builder_empty(base_allocator_system());
    struct acl_user *old = acl_user_new(stored.allocator, name, admin_users_text(users, name));
    const struct acl_change change = {
        .text = text, .born = old->text.size > 0 ? old->born : users->record.version + 1};
    int code = 0;
    if (acl_rules_apply(&change, &stored))
        admin_users_set(users, name, base_builder_bytes(&stored));
    else
        code = admin_refuse("%.*s", (int)stored.size, (const char *)stored.data);
    acl_user_release(old);
    base_builder_fini(&stored);
    return code;
}

static int plan(struct admin_users *users, void *context)
{
    struct load *load = context;
    const struct acl_list *names = &load->file.names;
    for (size_t i = 0; i < users->record.user_count; i++) {
        struct base_bytes name = users->record.users[i].name;
        if (!acl_name_is_default(name) && acl_list_find(names, name) == names->count)
            admin_users_delete(users, name);
    }
    load->deleted_count = users->deleted.count;
    for (size_t i = 0; i < names->count; i++) {
        int code = user_plan(users, names->items[i].word, load->file.texts.items[i].word);
        if (code != 0)
            return code;
    }
    fprintf(admin_out(), "Users in the file: %zu. Other users, which will be deleted: %zu.\n",
            names->count, load->deleted_count);
    admin_users_warn(users);
    return admin_agree("Replace the users?") ? 0 : 1;
}

static int file_read(const char *path, struct acl_file *ret_file)
{
    struct base_builder text = base_builder_empty(base_allocator_system()), error = text;
    int code = admin_users_file(path, FILE_SIZE_MAX, BASE_TEXT_WORDS, &text);
    if (code == 0 && !acl_file_read(base_builder_bytes(&text), ret_file, &error))
        code = admin_refuse("%s, %.*s", path, (int)error.size, (const char *)error.data);
    base_builder_fini(&text);
    base_builder_fini(&error);
    return code;
}

int admin_user_load_main(int argc, char **argv)
{
    static struct admin_users users;
    struct admin_target_options where = {NULL, NULL};
    struct load load = {0};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin user load FILE [OPTIONS]",
        "Replaces all users of Redis clients by those of an ACL file of Redis, in one change. If "
        "the\n"
        "file lacks the user default, that stays as it is.\n"
        "\n"
        "Exit status:\n"
        "  0  the cluster has the users of the file\n"
        "  1  something did not work, or the answer was not yes\n"
        "  2  the command line or the file is wrong, and nothing was done\n"
        "\n"
        "Fields of --json: loaded, deleted (numbers of users)\n",
        "  torc-admin user load /etc/redis/users.acl --nodes tcp://10.0.0.1:7380\n", 1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = file_read(argv[1], &load.file);
    if (code == 0) {
        code = admin_users_open(&users, &where);
        if (code == 0)
            code = admin_users_change(&users, plan, &load);
        admin_users_close(&users);
    }
    if (code == 0 && admin_is_json)
        admin_json_print(
            ADMIN_JSON("loaded", load.file.names.count, "deleted", load.deleted_count));
    else if (code == 0)
        puts("Loaded.");
    acl_file_clear(base_allocator_system(), &load.file);
    return code;
}
