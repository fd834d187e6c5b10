#include "admin/data/backup/users.h"

#include <string.h>

#include "admin/client/access.h"
#include "lib/access/codec.h"
#include "router/acl/password.h"
#include "router/acl/user.h"
#include "admin/cli/frame.h"
#include "admin/configure/access/admission.h"
#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "admin/client/target.h"

enum { LISTED_MAX = 10 };

enum fate { /* The fate of the user `default`. */
            REPLACED,
            STAYS,
            KEEPS_LOGIN,      /* It has the rules of the backup, and only its present passwords. */
            KEEPS_PASSWORD,   /* It is that of the backup, with the profile's password added. */
            REFUSES_PASSWORD, /* It is that of the backup, which is off. */
};

struct plan {
    struct access_record backup, present;
    bool changes_nothing;
    enum fate fate;
    struct base_builder rules; /* The rules of `default`. Empty: those of the backup. */
};

static struct base_bytes default_rules(const struct access_record *record)
{
    const struct access_user *user =
        access_record_find_user(record, base_bytes_text(ACL_DEFAULT_NAME));
    return user != NULL ? user->rules : base_bytes_text(ACL_DEFAULT_TEXT);
}

/* Returns the empty text if the command has no profile. */
static struct admin_text password_path(void)
{
    const char *profile = admin_keys_profile();
    return profile != NULL ? admin_path(profile, "password") : admin_text("");
}

static bool add_password(struct plan *plan, const char *password)
{
    const struct admin_text text = admin_text(">%s", password);
    const struct base_bytes rule = base_bytes_text(text.text);
    return acl_rules_apply(
        &(struct acl_change){.text = default_rules(&plan->backup), .rules = &rule, .rule_count = 1},
        &plan->rules);
}

static bool swap_passwords(struct plan *plan, const struct acl_user *now)
{
    struct base_builder words = base_builder_empty(base_allocator_system());
    size_t count = now->passwords.count + 1, size = count * sizeof(struct base_bytes);
    struct base_bytes *rules = base_alloc(base_allocator_system(), size);
    for (size_t i = 0; i < now->passwords.count; i++) {
        base_builder_text(&words, "#");
        base_builder_append(&words, now->passwords.items[i].word);
    }
    rules[0] = base_bytes_text("resetpass");
    for (size_t i = 1; i < count; i++)
        rules[i] = base_bytes_of(words.data + (i - 1) * (ACL_HASH_SIZE + 1), ACL_HASH_SIZE + 1);
    bool good = acl_rules_apply(&(struct acl_change){.text = default_rules(&plan->backup),
                                                     .rules = rules,
                                                     .rule_count = count},
                                &plan->rules);
    base_free(base_allocator_system(), rules, size);
    base_builder_fini(&words);
    return good;
}

/* A password that the cluster refuses already is not brought back, unless `replaces`. */
static enum fate decide(struct plan *plan, bool replaces)
{
    char password[ADMIN_PASSWORD_SIZE];
    const struct base_bytes name = base_bytes_text(ACL_DEFAULT_NAME);
    struct acl_user *next =
        acl_user_new(base_allocator_system(), name, default_rules(&plan->backup));
    struct acl_user *now =
        acl_user_new(base_allocator_system(), name, default_rules(&plan->present));
    enum fate fate = REPLACED;
    bool keeps_login = !replaces && !acl_user_is_open(now);
    if (keeps_login && !acl_user_opens_more(next, now) && swap_passwords(plan, now)) {
        fate = next->is_on ? KEEPS_LOGIN : REFUSES_PASSWORD;
    } else if (keeps_login || acl_user_opens_more(next, now)) {
        fate = STAYS;
        base_builder_clear(&plan->rules);
        base_builder_append(&plan->rules, default_rules(&plan->present));
    } else if (admin_password_read(password_path().text, password) && !acl_user_is_open(now) &&
               acl_user_admits(now, base_bytes_text(password)) &&
               !acl_user_admits(next, base_bytes_text(password))) {
        fate = next->is_on && add_password(plan, password) ? KEEPS_PASSWORD : REFUSES_PASSWORD;
        plan->rules.size = fate == KEEPS_PASSWORD ? plan->rules.size : 0;
    }
    acl_user_release(next);
    acl_user_release(now);
    return fate;
}

/* Call plan_fini in any case. */
static void plan_begin(struct plan *plan)
{
    *plan = (struct plan){.rules = base_builder_empty(base_allocator_system())};
    access_record_init(&plan->backup, base_allocator_system());
    access_record_init(&plan->present, base_allocator_system());
}

static int plan_read(struct plan *plan, const struct cluster_map *map)
{
    if (map == NULL)
        return admin_fail("the users are not restored: no node answers");
    return admin_access_read(map, &plan->present)
               ? 0
               : admin_fail_for(
                     WIRE_REASON(USERS_UNRESTORED, WIRE_CAUSE(WIRE_REASON(ACCESS_UNREAD))));
}

/* A record does not tell what was revoked. So only a cluster that cannot have revoked anything takes users unasked:
 * one with just the record that `init` makes, or another cluster than the backup's that is open to everybody. */
static bool is_new(const struct access_record *record, bool is_source)
{
    const struct base_bytes name = base_bytes_text(ACL_DEFAULT_NAME);
    if (record->user_count == 0)
        return !is_source || record->version <= 1;
    if (record->version > 1 || record->user_count > 1 ||
        !acl_name_is_default(record->users[0].name))
        return false;
    struct acl_user *user = acl_user_new(base_allocator_system(), name, record->users[0].rules);
    struct acl_user *first =
        acl_user_new(base_allocator_system(), name, base_bytes_text(ACL_DEFAULT_TEXT));
    bool may_do_all = user->is_on && acl_selector_covers(&user->selectors[0], &first->selectors[0]);
    acl_user_release(first);
    acl_user_release(user);
    return may_do_all;
}

static int check_level_for_previous_release(const struct access_record *record,
                                            const struct cluster_map *map)
{
    int code = 0;
    for (size_t i = 0; i < record->user_count && code == 0; i++)
        code = admin_level_require(map->feature_level,
                                   acl_text_level_for_previous_release(record->users[i].rules),
                                   "users with rules on databases or limits");
    return code;
}

static int plan_init(struct plan *plan, const struct admin_backup_users *wish,
                     const struct cluster_map *map)
{

    plan_begin(plan);
    if (!admin_archive_users(wish->dir, wish->manifest, &plan->backup))
        return 2;
    if (plan_read(plan, map) != 0)
        return 1;
    const struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
    plan->changes_nothing =
        !wish->replaces &&
        !is_new(&plan->present, strcmp(cluster.text, wish->manifest->cluster) == 0);
    if (!plan->changes_nothing && admin_keys_profile() != NULL &&
        admin_password_check(password_path().text) != 0)
        return 2;
    if (!plan->changes_nothing && !wish->replaces && wish->read_newest != NULL &&
        !wish->read_newest(&plan->backup))
        return admin_fail("the newest users of the history cannot be read, and those of the point "
                          "may have been revoked since; give --keep-users or --replace-users");
    plan->fate = decide(plan, wish->replaces);
    return plan->changes_nothing ? 0 : check_level_for_previous_release(&plan->backup, map);
}

static void plan_fini(struct plan *plan)
{
    base_builder_fini(&plan->rules);
    access_record_fini(&plan->present);
    access_record_fini(&plan->backup);
}

/* Lists the users of `record` that `other` lacks, without `default`. */
static struct admin_text list_lacking(const struct access_record *record,
                                      const struct access_record *other)
{
    struct admin_text names = {""};
    size_t count = 0;
    for (size_t i = 0; i < record->user_count; i++) {
        const struct base_bytes name = record->users[i].name;
        if (acl_name_is_default(name) || access_record_find_user(other, name) != NULL ||
            count++ >= LISTED_MAX)
            continue;
        admin_text_add(&names, "%s%s", count == 1 ? "" : ", ", admin_escaped(name).text);
    }
    if (count > LISTED_MAX)
        admin_text_add(&names, " and %zu more", count - LISTED_MAX);
    return names;
}

static void plan_print(const struct plan *plan, const struct admin_backup_users *wish, FILE *out)
{
    static const char *const texts[] = {
        [REPLACED] = "Clients need the passwords from the time of the backup.",
        [STAYS] = "The user default stays as it is: with that of the backup, clients could do "
                  "more without a password.",
        [KEEPS_LOGIN] = "The user default keeps its present password, and gets none of the backup.",
        [KEEPS_PASSWORD] = "The user default takes the passwords from the time of the backup, and "
                           "still the profile's.",
        [REFUSES_PASSWORD] = "The user default is off in the backup, so the profile's password "
                             "stops working. --keep-users avoids that.",
    };
    const struct admin_text added = list_lacking(&plan->backup, &plan->present);
    const struct admin_text deleted = list_lacking(&plan->present, &plan->backup);
    const bool adds = added.text[0] != '\0';
    if (plan->changes_nothing) {
        fputs("The cluster keeps its users, passwords and rights.\n", out);
        if (adds)
            fprintf(out,
                    "Only the backup has these users, and --replace-users brings them back: %s.\n",
                    added.text);
        return;
    }
    bool is_newest = !wish->replaces && wish->read_newest != NULL;
    fprintf(out, "The users of the %s (%u) replace those of the cluster.\n%s\n",
            is_newest ? "history's newest point" : "backup", plan->backup.user_count,
            texts[plan->fate]);
    if (wish->replaces || (adds && !is_newest))
        admin_harm(ADMIN_IS_DOUBTFUL,
                   "Users, passwords and rights that were revoked since the backup work again%s%s.",
                   adds ? ". Check these users: " : "", added.text);
    if (deleted.text[0] != '\0')
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "These users are deleted, and their clients locked out: %s.", deleted.text);
}

int admin_backup_users_describe(const struct admin_backup_users *wish,
                                const struct cluster_map *map, FILE *out)
{
    struct plan plan;
    int code = plan_init(&plan, wish, map);
    if (code == 0)
        plan_print(&plan, wish, out);
    plan_fini(&plan);
    return code;
}

static int apply(const struct plan *plan, const struct cluster_map *map)
{
    static struct access_user users[ACCESS_USERS_MAX + 1];
    struct admin_access_edit edit = {.set_users = users, .deletes_all_users = true};
    uint64_t version;
    bool has_own_default = plan->rules.size > 0;
    for (size_t i = 0; i < plan->backup.user_count; i++) {
        if (!has_own_default || !acl_name_is_default(plan->backup.users[i].name))
            users[edit.set_count++] = plan->backup.users[i];
    }
    if (has_own_default)
        users[edit.set_count++] = (struct access_user){base_bytes_text(ACL_DEFAULT_NAME),
                                                       base_builder_bytes(&plan->rules)};
    const struct admin_outcome outcome = admin_access_send(map, edit, &version);
    return outcome.status == TORC_OK
               ? 0
               : admin_fail_for(WIRE_REASON(USERS_UNRESTORED,
                                            WIRE_CAUSE(ADMIN_REASON_OR(&outcome.why, QUOTED))));
}

int admin_backup_users_restore(const struct admin_backup_users *wish, const struct cluster_map *map)
{
    struct plan plan;
    int code = plan_init(&plan, wish, map);
    if (code == 0 && !plan.changes_nothing)
        code = apply(&plan, map);
    plan_fini(&plan);
    return code;
}

int admin_backup_users_replace(struct base_bytes record, const struct cluster_map *map)
{
    struct plan plan;
    plan_begin(&plan);
    int code = record.size == 0 || access_record_decode(record, &plan.backup) == TORC_OK
                   ? plan_read(&plan, map)
                   : admin_fail("the users of the point cannot be read; use the newest torc-admin");
    if (code == 0)
        code = check_level_for_previous_release(&plan.backup, map);
    if (code == 0) {
        plan.fate = decide(&plan, true /* replaces */);
        code = apply(&plan, map);
    }
    plan_fini(&plan);
    return code;
}
