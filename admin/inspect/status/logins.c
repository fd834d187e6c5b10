#include "admin/inspect/status/logins.h"

#include <string.h>

#include "admin/client/access.h"
#include "router/acl/user.h"
#include "admin/client/call.h"
#include "admin/client/keys.h"

static bool has_command(const struct acl_user *user)
{
    for (size_t i = 0; i < user->selector_count; i++) {
        for (size_t command = 0; command < ACL_COMMAND_COUNT; command++) {
            if (user->selectors[i].allowed[command])
                return true;
        }
    }
    return false;
}

/* A user with a rule of a later version may work on the routers of that version. */
static bool may_work(const struct access_user *stored)
{
    struct acl_user *user = acl_user_new(base_allocator_system(), stored->name, stored->rules);
    bool has_login = user->is_on && (user->needs_no_password || user->passwords.count > 0);
    bool works = user->is_unreadable || (has_login && has_command(user));
    acl_user_release(user);
    return works;
}

bool admin_logins_lock_all_out(const struct access_record *record)
{
    for (size_t i = 0; i < record->user_count; i++) {
        if (may_work(&record->users[i]))
            return false;
    }
    /* `default` is open unless it is stored. */
    return access_record_find_user(record, base_bytes_text(ACL_DEFAULT_NAME)) != NULL;
}

/* Nodes write each denial to the audit log, and no message tells a caller its role. So a viewer's monitoring
 * job must not try: only the cluster key and a key with the name of a profile's admin key do. */
static bool has_key_for_users(void)
{
    const struct net_keys *keys = admin_keys();
    if (keys == NULL)
        return true;
    const char *path = admin_keys_path(), *slash = strrchr(path, '/');
    return strcmp(slash != NULL ? slash + 1 : path, "admin.key") == 0 ||
           net_cluster_file_lists(&keys->file, &keys->own.public_half);
}

static const struct admin_status_node *node_with_newest_map(const struct admin_status *status)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (!admin_report_is_in_trouble(at.report) &&
            at.report->map_version >= status->map->version)
            return at.node;
    }
    return NULL;
}

/* Returns false if a later try may tell more. */
static bool ask(const struct admin_status *status, const char *address, bool *ret_is_locked)
{
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    struct admin_caller *caller = admin_caller_new(&status->cluster);
    enum torc_status outcome = admin_access_ask_users(caller, address, &record);
    bool is_current = outcome == TORC_OK && record.version >= status->map->access_version;
    *ret_is_locked = is_current && admin_logins_lock_all_out(&record);
    admin_caller_free(caller);
    access_record_fini(&record);
    return is_current || outcome == TORC_DENIED;
}

bool admin_logins_are_locked(const struct admin_status *status)
{
    static struct wire_id cluster;
    static uint64_t version;
    static bool is_locked;
    if (status->map == NULL || status->map->access_version == 0 || !has_key_for_users())
        return false;
    if (version == status->map->access_version &&
        memcmp(&cluster, &status->cluster, sizeof(cluster)) == 0)
        return is_locked;
    const struct admin_status_node *node = node_with_newest_map(status);
    if (node == NULL)
        return false;
    cluster = status->cluster;
    version = ask(status, node->address, &is_locked) ? status->map->access_version : 0;
    return is_locked;
}
