/* The command `user list`. */
#include "admin/cli/json.h"
#include "admin/configure/user/commands.h"
#include "admin/configure/user/users.h"

/* `list` NULL: for people. */
static void show(json_t *list, struct base_bytes name, struct base_bytes text)
{
    if (list != NULL)
        json_array_append_new(list, admin_user_json(name, text));
    else
        admin_user_print(name, text);
}

int admin_user_list_main(int argc, char **argv)
{
    static struct admin_users users;
    static const struct admin_usage usage = {
        "torc-admin user list [OPTIONS]",
        "Prints the users of Redis clients as an ACL file, `default` first. It has the hashes of\n"
        "their passwords.\n" ADMIN_EXIT_HELP
        "\nFields of --json: users, each with name and rules\n",
        "  torc-admin user list --nodes tcp://10.0.0.1:7380\n", 0, 0};
    struct admin_command_line line;
    int code = admin_command_line_read(&usage, NULL, argc, argv, &line);
    if (code >= 0)
        return code;
    code = admin_users_open(&users, &line.where);
    if (code == 0) {
        const struct base_bytes first = base_bytes_text(ACL_DEFAULT_NAME);
        json_t *list = line.json ? json_array() : NULL;
        show(list, first, admin_users_text(&users, first));
        for (size_t i = 0; i < users.record.user_count; i++) {
            if (!acl_name_is_default(users.record.users[i].name))
                show(list, users.record.users[i].name, users.record.users[i].rules);
        }
        if (line.json)
            admin_json_print(ADMIN_JSON("users", list));
    }
    admin_users_close(&users);
    return code;
}
