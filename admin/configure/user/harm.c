#include "admin/configure/user/harm.h"

#include "router/acl/user.h"
#include "admin/cli/json.h"

static bool loses_password(const struct acl_user *before, const struct acl_user *after)
{
    for (size_t i = 0; i < before->passwords.count; i++) {
        if (acl_list_find(&after->passwords, before->passwords.items[i].word) ==
            after->passwords.count)
            return true;
    }
    return false;
}

static bool loses_rights(const struct acl_user *before, const struct acl_user *after)
{
    for (size_t i = 0; i < before->selector_count; i++) {
        size_t j = 0;
        while (j < after->selector_count &&
               !acl_selector_covers(&after->selectors[j], &before->selectors[i]))
            j++;
        if (j == after->selector_count)
            return true;
    }
    return false;
}

/* Returns the end of a sentence about the user's clients, or NULL. A user that is off may still have clients
 * that logged in earlier. */
static const char *harm_of(const struct acl_user *before, const struct acl_user *after)
{
    if (after->text.size == 0)
        return "are disconnected, since the user is deleted";
    if (before->is_on && !after->is_on)
        return "cannot log in any more, since the user is turned off";
    if (before->is_on && !after->needs_no_password && before->needs_no_password)
        return "need a password from now on";
    if (before->is_on && !after->needs_no_password && loses_password(before, after))
        return "cannot log in with the old password any more";
    return loses_rights(before, after) ? "may lose commands, keys, channels or databases" : NULL;
}

void admin_user_harm(struct base_bytes name, struct base_bytes before, struct base_bytes after,
                     struct base_builder *out)
{
    if (before.size == 0)
        return;
    struct acl_user *present = acl_user_new(out->allocator, name, before);
    struct acl_user *next = acl_user_new(out->allocator, name, after);
    const char *harm = harm_of(present, next);
    if (harm != NULL) {
        json_t *escaped = admin_json_escaped(name);
        base_builder_format(out, "%sClients of the user '%s'%s %s.", out->size > 0 ? "\n" : "",
                            json_string_value(escaped),
                            acl_name_is_default(name) ? " (all that name no user)" : "", harm);
        json_decref(escaped);
    }
    acl_user_release(present);
    acl_user_release(next);
}

static bool is_open(struct base_bytes name, struct base_bytes text)
{
    struct acl_user *user = acl_user_new(base_allocator_system(), name, text);
    bool admits = user->is_on && user->needs_no_password;
    acl_user_release(user);
    return admits;
}

bool admin_user_opens(struct base_bytes name, struct base_bytes before, struct base_bytes after)
{
    return before.size > 0 && after.size > 0 && !is_open(name, before) && is_open(name, after);
}
