/* The commands `user set` and `user delete`. */
#include <ctype.h>
#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/user/commands.h"
#include "admin/configure/user/users.h"

/* ---- user set ---- */

struct setting {
    struct base_bytes name;
    struct base_bytes *rules;
    size_t rule_count;
    struct base_builder password; /* As a rule. */
    struct base_builder text;
    bool must_be_new, is_new;
};

/* Whether a client could log in as the user, and run some command. */
static bool is_usable(const struct setting *setting)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct acl_user *user =
        acl_user_new(allocator, setting->name, base_builder_bytes(&setting->text));
    struct acl_user *keyed =
        acl_user_new(allocator, setting->name, base_bytes_text("off ~* &* -@all"));
    bool has_commands = false;
    for (size_t i = 0; i < user->selector_count; i++)
        has_commands |= !acl_selector_covers(&keyed->selectors[0], &user->selectors[i]);
    bool logs_in = user->is_on && (user->needs_no_password || user->passwords.count > 0);
    acl_user_release(keyed);
    acl_user_release(user);
    return logs_in && has_commands;
}

static int set_plan(struct admin_users *users, void *context)
{
    struct setting *setting = context;
    struct base_bytes text = admin_users_text(users, setting->name);
    const struct acl_change change = {.text = text,
                                      .born = text.size == 0 ? users->record.version + 1 : 0,
                                      .rules = setting->rules,
                                      .rule_count = setting->rule_count};
    setting->text.size = 0;
    if (!acl_rules_apply(&change, &setting->text))
        return admin_refuse("%.*s", (int)setting->text.size, (const char *)setting->text.data);
    setting->is_new = text.size == 0;
    if (setting->must_be_new && !setting->is_new)
        return admin_fail("that user exists already, so nothing was changed; leave --new out");
    /* Such rules were probably meant for another user, which would keep its rights or its password. */
    if (setting->is_new && !setting->must_be_new && !is_usable(setting))
        return admin_fail("there is no such user, so nothing was changed; %s shows the names. A "
                          "new user needs `on`, a password and a command, or else --new",
                          ADMIN_COMMAND("user list"));
    admin_users_set(users, setting->name, base_builder_bytes(&setting->text));
    admin_users_warn(users);
    return admin_agree("Change the user?") ? 0 : 1;
}

static int password_add(struct setting *setting, const char *path)
{
    struct base_builder *text = &setting->text;
    int code = admin_users_file(path, ACL_TEXT_SIZE_MAX, BASE_TEXT_VALUES, text);
    if (code != 0)
        return code;
    while (text->size > 0 &&
           (text->data[text->size - 1] == '\n' || text->data[text->size - 1] == '\r'))
        text->size--;
    if (text->size == 0 || memchr(text->data, '\n', text->size) != NULL)
        return admin_refuse("%s must have one line, the password", path);
    if (isblank(text->data[0]) || isblank(text->data[text->size - 1]))
        fprintf(stderr,
                "warning: the password in %s begins or ends with a blank. Clients must send "
                "that too.\n",
                path);
    base_builder_text(&setting->password, ">");
    base_builder_append(&setting->password, base_builder_bytes(text));
    setting->rules[setting->rule_count++] = base_bytes_text("resetpass");
    setting->rules[setting->rule_count++] = base_builder_bytes(&setting->password);
    return 0;
}

/* `words` has the name and the rules. */
static int setting_read(struct setting *setting, char **words, size_t count,
                        const char *password_file)
{
    setting->name = base_bytes_text(words[0]);
    setting->rules = admin_array(count + 2, sizeof(*setting->rules));
    if (acl_name_flaw(setting->name) != NULL)
        return admin_refuse("%s", acl_name_flaw(setting->name));
    for (size_t i = 1; i < count; i++) {
        if (words[i][0] == '>' || words[i][0] == '<')
            return admin_refuse("all users of this machine can read a command line, so it must "
                                "have no password; use --password-file, or #HASH and !HASH");
        setting->rules[setting->rule_count++] = base_bytes_text(words[i]);
    }
    return password_file != NULL ? password_add(setting, password_file) : 0;
}

int admin_user_set_main(int argc, char **argv)
{
    static struct admin_users users;
    struct admin_target_options where = {NULL, NULL};
    const char *password_file = NULL;
    bool must_be_new = false;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_TEXT_OPTION("--password-file", "FILE",
                          "its line becomes the user's only password; -: standard input",
                          &password_file),
        ADMIN_FLAG_OPTION("--new", "create the user, even one that can do nothing yet",
                          &must_be_new),
    };
    static const struct admin_usage usage = {
        "torc-admin user set NAME [OPTIONS] [--] [RULE...]",
        "Creates a user of Redis clients, or adds rules to it, as ACL SETUSER does. Put -- before\n"
        "the rules if one begins with a minus. It ends once all routers follow. It needs a yes\n"
        "before clients lose their login or some of their rights.\n"
        "\n"
        "A name may be misspelt. So without --new it only creates a user that is `on`, and has a\n"
        "password (or nopass) and a command.\n"
        "\n"
        "Exit status: 0, done; 1, something did not work, or the answer was not yes; 2, a rule is\n"
        "wrong, and nothing was done.\n"
        "\n"
        "Fields of --json: name, rules, created\n",
        "  torc-admin user set default --password-file secret\n"
        "  torc-admin user set shop --password-file secret -- on '~shop:*' +@all -@dangerous\n",
        1, SIZE_MAX};
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    struct setting setting = {.must_be_new = must_be_new,
                              .password = base_builder_empty(base_allocator_system()),
                              .text = base_builder_empty(base_allocator_system())};
    code = setting_read(&setting, argv + 1, count, password_file);
    if (code == 0) {
        code = admin_users_open(&users, &where);
        if (code == 0)
            code = admin_users_change(&users, set_plan, &setting);
        admin_users_close(&users);
    }
    if (code == 0 && setting.is_new)
        fputs("Created a new user.\n", admin_out());
    if (code == 0 && admin_is_json) {
        json_t *json = admin_user_json(setting.name, base_builder_bytes(&setting.text));
        ADMIN_JSON_SET(json, "created", setting.is_new);
        admin_json_print(json);
    } else if (code == 0) {
        admin_user_print(setting.name, base_builder_bytes(&setting.text));
    }
    free(setting.rules);
    base_builder_fini(&setting.password);
    base_builder_fini(&setting.text);
    return code;
}

/* ---- user delete ---- */

struct deletion {
    struct base_bytes name;
    bool may_be_absent, existed;
};

static int delete_plan(struct admin_users *users, void *context)
{
    struct deletion *deletion = context;
    deletion->existed = admin_users_text(users, deletion->name).size > 0;
    /* After a misspelt name, the operator must not believe that the user is gone. */
    if (!deletion->existed && !deletion->may_be_absent)
        return admin_fail("there is no such user, so nothing was deleted; %s shows the names",
                          ADMIN_COMMAND("user list"));
    admin_users_delete(users, deletion->name);
    admin_users_warn(users);
    return admin_agree("Delete the user?") ? 0 : 1;
}

int admin_user_delete_main(int argc, char **argv)
{
    static struct admin_users users;
    static const struct admin_usage usage = {
        "torc-admin user delete NAME [OPTIONS]",
        "Deletes a user of Redis clients. All routers close its connections.\n"
        "\n"
        "Exit status: 0, the user is deleted; 1, there is no such user, something did not work, "
        "or\n"
        "the answer was not yes.\n"
        "\n"
        "Fields of --json: deleted (false: there was no such user)\n",
        "  torc-admin user delete shop --nodes tcp://10.0.0.1:7380\n", 1, 1};
    struct admin_command_line line = {0};
    struct deletion deletion = {0};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(line.where),
        ADMIN_FLAG_OPTION("--if-exists", "exit with 0 also if there is no such user",
                          &deletion.may_be_absent),
    };
    int code =
        admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &line.positional_count);
    if (code >= 0)
        return code;
    deletion.name = base_bytes_text(argv[1]);
    if (acl_name_flaw(deletion.name) != NULL)
        return admin_refuse("%s", acl_name_flaw(deletion.name));
    if (acl_name_is_default(deletion.name))
        return admin_refuse("the user default cannot be deleted; %s lets nobody log in as it",
                            ADMIN_COMMAND("user set default off"));
    code = admin_users_open(&users, &line.where);
    if (code == 0)
        code = admin_users_change(&users, delete_plan, &deletion);
    if (code == 0 && admin_is_json)
        admin_json_print(ADMIN_JSON("deleted", deletion.existed));
    else if (code == 0)
        puts(deletion.existed ? "Deleted." : "There is no such user, so nothing was deleted.");
    admin_users_close(&users);
    return code;
}
