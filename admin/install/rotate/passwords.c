#include "admin/install/rotate/passwords.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/directory.h"
#include "router/acl/password.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/files.h"

/* The file has the seed, and then a line for each old hash. */
#define FILE_NAME "passwords-begun"
enum { SEED_SIZE = ADMIN_CLUSTER_PASSWORD_SIZE - 1, FILE_SIZE_MAX = 2 * ACCESS_USERS_SIZE_MAX };

struct passwords {
    struct base_builder file;
    bool retires;
    /* The users that the last plan has given a new password. */
    struct base_builder of_default, of_others;
};

struct fresh {
    char password[ACL_HASH_SIZE + 1], hash[ACL_HASH_SIZE + 1];
};

static struct acl_user *user_at(const struct access_record *record, uint32_t at)
{
    return acl_user_new(base_allocator_system(), record->users[at].name, record->users[at].rules);
}

int admin_passwords_begin(const struct admin_rotate *rotation)
{
    const struct access_record *record = &rotation->users.record;
    char seed[ADMIN_CLUSTER_PASSWORD_SIZE];
    if (admin_has_file(rotation->folder.own, FILE_NAME))
        return 0;
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_cluster_password_make(seed);
    base_builder_format(&text, "%s\n", seed);
    for (uint32_t at = 0; at < record->user_count; at++) {
        struct acl_user *user = user_at(record, at);
        for (size_t i = 0; i < user->passwords.count; i++) {
            base_builder_append(&text, user->passwords.items[i].word);
            base_builder_text(&text, "\n");
        }
        acl_user_release(user);
    }
    int code = admin_rotate_keep_old(&rotation->folder, "password");
    if (code == 0)
        code = admin_rotate_write(rotation->folder.own, FILE_NAME, base_builder_bytes(&text));
    base_builder_fini(&text);
    return code;
}

/* Call passwords_close in any case. */
static int passwords_open(const struct admin_rotate *rotation, struct passwords *ret_passwords)
{
    const struct base_builder empty = base_builder_empty(base_allocator_system());
    *ret_passwords = (struct passwords){.file = empty, .of_default = empty, .of_others = empty};
    struct admin_text path = admin_path(rotation->folder.own, FILE_NAME);
    if (admin_users_file(path.text, FILE_SIZE_MAX, BASE_TEXT_WORDS, &ret_passwords->file) != 0)
        return 1;
    return ret_passwords->file.size >= SEED_SIZE ? 0 : admin_fail("%s is damaged", path.text);
}

static void passwords_close(struct passwords *passwords)
{
    base_builder_fini(&passwords->file);
    base_builder_fini(&passwords->of_default);
    base_builder_fini(&passwords->of_others);
}

static bool is_old(const struct passwords *passwords, struct base_bytes hash)
{
    return memmem(passwords->file.data + SEED_SIZE, passwords->file.size - SEED_SIZE, hash.data,
                  hash.size) != NULL;
}

static bool has_old(const struct passwords *passwords, const struct acl_user *user)
{
    for (size_t i = 0; i < user->passwords.count; i++) {
        if (is_old(passwords, user->passwords.items[i].word))
            return true;
    }
    return false;
}

static struct fresh fresh_of(const struct passwords *passwords, const struct acl_user *user)
{
    struct fresh fresh;
    struct base_builder source = base_builder_empty(base_allocator_system());
    base_builder_append(&source, base_bytes_of(passwords->file.data, SEED_SIZE));
    base_builder_append(&source, base_builder_bytes(&user->name));
    acl_password_hash(acl_password_hash(base_builder_bytes(&source), fresh.password), fresh.hash);
    base_builder_fini(&source);
    return fresh;
}

/* ---- Changes ---- */

/* A user that loses its old passwords always gets the new one, even if `user load` has removed that. */
static int plan_user(struct admin_users *users, const struct passwords *passwords,
                     const struct acl_user *user, const struct fresh *fresh)
{
    char(*words)[ACL_HASH_SIZE + 2] = admin_array(user->passwords.count + 1, sizeof(*words));
    struct base_bytes *rules = admin_array(user->passwords.count + 1, sizeof(*rules));
    size_t count = 0;
    admin_store(words[count++], sizeof(*words), "#%s", fresh->hash);
    for (size_t i = 0; i < user->passwords.count && passwords->retires; i++) {
        struct base_bytes hash = user->passwords.items[i].word;
        if (is_old(passwords, hash))
            admin_store(words[count++], sizeof(*words), "!%.*s", ACL_HASH_SIZE,
                        (const char *)hash.data);
    }
    for (size_t i = 0; i < count; i++)
        rules[i] = base_bytes_text(words[i]);
    struct base_builder text = base_builder_empty(base_allocator_system());
    const struct acl_change change = {
        .text = base_builder_bytes(&user->text), .rules = rules, .rule_count = count};
    int code = 0;
    if (acl_rules_apply(&change, &text))
        admin_users_set(users, base_builder_bytes(&user->name), base_builder_bytes(&text));
    else
        code = admin_fail("a user cannot get a new password: %.*s", (int)text.size,
                          (const char *)text.data);
    base_builder_fini(&text);
    free(rules);
    free(words);
    return code;
}

static void note(struct passwords *passwords, const struct acl_user *user,
                 const struct fresh *fresh)
{
    if (acl_name_is_default(base_builder_bytes(&user->name))) {
        base_builder_text(&passwords->of_default, fresh->password);
        return;
    }
    base_builder_append(&passwords->of_others, base_builder_bytes(&user->name));
    base_builder_format(&passwords->of_others, " %s\n", fresh->password);
}

static int plan(struct admin_users *users, void *context)
{
    struct passwords *passwords = context;
    int code = 0;
    passwords->of_default.size = passwords->of_others.size = 0;
    for (uint32_t at = 0; at < users->record.user_count && code == 0; at++) {
        struct acl_user *user = user_at(&users->record, at);
        if (has_old(passwords, user)) {
            const struct fresh fresh = fresh_of(passwords, user);
            code = plan_user(users, passwords, user, &fresh);
            note(passwords, user, &fresh);
        }
        acl_user_release(user);
    }
    return code;
}

static int write_files(const struct admin_rotate *rotation, const struct passwords *passwords)
{
    const char *profile = rotation->folder.profile;
    if (passwords->of_default.size > 0 &&
        admin_rotate_write(profile, "password", base_builder_bytes(&passwords->of_default)) != 0)
        return 1;
    if (passwords->of_others.size == 0)
        return 0;
    return admin_rotate_write(profile, "passwords", base_builder_bytes(&passwords->of_others));
}

static int change(struct admin_rotate *rotation, bool retires)
{
    struct passwords passwords;
    int code = passwords_open(rotation, &passwords);
    passwords.retires = retires;
    if (code == 0 && passwords.file.size > SEED_SIZE + 1)
        code = admin_users_change(&rotation->users, plan, &passwords);
    if (code == 0 && !retires)
        code = write_files(rotation, &passwords);
    passwords_close(&passwords);
    return code;
}

int admin_passwords_add(struct admin_rotate *rotation)
{
    return change(rotation, false /* retires */);
}

int admin_passwords_retire(struct admin_rotate *rotation)
{
    return change(rotation, true /* retires */);
}

/* ---- Lists ---- */

static bool has_foreign(const struct passwords *passwords, const struct acl_user *user)
{
    const struct fresh fresh = fresh_of(passwords, user);
    size_t at = acl_list_find(&user->passwords, base_bytes_text(fresh.hash));
    return acl_user_is_open(user) || user->passwords.count > (at < user->passwords.count ? 1 : 0);
}

static int print_users(const struct admin_rotate *rotation, const char *title,
                       bool (*is_listed)(const struct passwords *, const struct acl_user *))
{
    const struct access_record *record = &rotation->users.record;
    struct passwords passwords;
    size_t count = 0;
    int code = passwords_open(rotation, &passwords);
    for (uint32_t at = 0; at < record->user_count && code == 0; at++) {
        struct acl_user *user = user_at(record, at);
        if (is_listed(&passwords, user)) {
            fprintf(rotation->out, "%s", count++ == 0 ? title : "");
            fprintf(rotation->out, "  %s\n", admin_escaped(record->users[at].name).text);
        }
        acl_user_release(user);
    }
    passwords_close(&passwords);
    return code;
}

int admin_passwords_print_old(const struct admin_rotate *rotation, const char *title)
{
    return print_users(rotation, title, has_old);
}

int admin_passwords_print_foreign(const struct admin_rotate *rotation, const char *title)
{
    return print_users(rotation, title, has_foreign);
}
