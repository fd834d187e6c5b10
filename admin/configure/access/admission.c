#include "admin/configure/access/admission.h"

#include <string.h>

#include "router/acl/user.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/text.h"
#include "lib/net/small_file.h"

void admin_admission_init(struct admin_admission *plan, const struct access_record *record)
{
    *plan = (struct admin_admission){.record = record,
                                     .rules = base_builder_empty(base_allocator_system())};
    plan->edit =
        (struct admin_access_edit){record->version, plan->keys, .set_users = &plan->password_user};
}

void admin_admission_fini(struct admin_admission *plan)
{
    base_builder_fini(&plan->rules);
}

const char *admin_admission_add_key(struct admin_admission *plan, const struct net_key *key,
                                    enum access_role role)
{
    if (access_record_find_key(plan->record, key->bytes) != NULL)
        return NULL;
    size_t at = plan->edit.add_count++;
    TORC_ASSERT(at < ADMIN_ADMISSION_KEYS_MAX);
    struct access_key *added = &plan->keys[at];
    added->role = role;
    memcpy(added->key, key->bytes, ACCESS_KEY_SIZE);
    ADMIN_STORE(added->name, "%s", access_role_name(role));
    for (unsigned i = 2; access_record_find_key_name(plan->record, added->name) != NULL; i++)
        ADMIN_STORE(added->name, "%s-%u", access_role_name(role), i);
    return added->name;
}

bool admin_admission_has_named(const struct access_key *key)
{
    const char *role = access_role_name(key->role), *rest = key->name + strlen(role);
    if ((key->role != ACCESS_ROLE_ROUTER && key->role != ACCESS_ROLE_ADMIN) ||
        strncmp(key->name, role, strlen(role)) != 0)
        return false;
    return rest[0] == '\0' ||
           (rest[0] == '-' && rest[1] != '\0' && rest[1 + strspn(rest + 1, "0123456789")] == '\0');
}

int admin_admission_set_password(struct admin_admission *plan, const char *password)
{
    char rule[ADMIN_PASSWORD_SIZE + 1];
    ADMIN_STORE(rule, ">%s", password);
    const struct base_bytes name = base_bytes_text(ACL_DEFAULT_NAME);
    const struct access_user *stored = access_record_find_user(plan->record, name);
    const struct base_bytes rules[] = {base_bytes_text("on"), base_bytes_text("resetpass"),
                                       base_bytes_text(rule)};
    struct acl_change change = {.text = stored ? stored->rules : base_bytes_text(ACL_DEFAULT_TEXT),
                                .rules = rules,
                                .rule_count = sizeof(rules) / sizeof(rules[0])};
    if (!acl_rules_apply(&change, &plan->rules))
        return admin_fail("the user default cannot get a password: %.*s", (int)plan->rules.size,
                          plan->rules.data);
    plan->password_user = (struct access_user){name, base_builder_bytes(&plan->rules)};
    plan->edit.set_count = 1;
    return 0;
}

/* Unless TORC_OK, admin_why says what is wrong. */
static enum torc_status password_read(const char *path, char ret_password[ADMIN_PASSWORD_SIZE])
{
    struct net_small_file file;
    ret_password[0] = '\0';
    enum torc_status status = net_small_file_read(path, admin_why, &file);
    if (status != TORC_OK)
        return status;
    const char *flaw = base_text_read(base_bytes_of(file.bytes, file.size), BASE_TEXT_VALUES,
                                      file.bytes, &file.size);
    if (flaw == NULL && file.size >= ADMIN_PASSWORD_SIZE - 1)
        flaw = "it is too long for a password";
    if (flaw == NULL)
        admin_store(ret_password, ADMIN_PASSWORD_SIZE, "%.*s", (int)file.size, file.bytes);
    else
        ADMIN_STORE(admin_why, "%.200s: %s", path, flaw);
    ret_password[strcspn(ret_password, "\n")] = '\0';
    explicit_bzero(&file, sizeof(file));
    return flaw == NULL ? TORC_OK : TORC_INVALID;
}

bool admin_password_read(const char *path, char ret_password[ADMIN_PASSWORD_SIZE])
{
    return password_read(path, ret_password) == TORC_OK && ret_password[0] != '\0';
}

int admin_password_check(const char *path)
{
    char password[ADMIN_PASSWORD_SIZE];
    enum torc_status status = password_read(path, password);
    explicit_bzero(password, sizeof(password));
    return status == TORC_OK || status == TORC_NOT_FOUND ? 0 : admin_refuse("%s", admin_why);
}

/* The password goes through the environment, since other users can read a process's arguments. */
void admin_admission_print_client(const char *password_path, const char *authority_path, FILE *out)
{
    fprintf(out, "REDISCLI_AUTH=$(cat %s) redis-cli --tls --cacert %s",
            admin_word(password_path).text, admin_word(authority_path).text);
}
