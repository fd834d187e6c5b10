#include "lib/access/change.h"

#include <string.h>

#include "lib/access/codec.h"
#include "lib/base/search.h"

/* The record while it is changed. Its users borrow their bytes from the old record and from the change. */
struct draft {
    struct access_record record;
    struct access_key keys[2 * ACCESS_KEYS_MAX];
    struct access_user users[2 * ACCESS_USERS_MAX];
};

bool access_change_has_keys(const Torc__Wire__ChangeAccess *change)
{
    return change->n_add_keys > 0 || change->n_revoke_keys > 0;
}

bool access_change_has_users(const Torc__Wire__ChangeAccess *change)
{
    return change->n_set_users > 0 || change->n_delete_users > 0 || change->deletes_all_users;
}

bool access_change_stores_user(const struct access_record *record,
                               const Torc__Wire__ChangeAccess *change)
{
    for (size_t i = 0; i < change->n_set_users; i++) {
        struct access_user user = access_user_read(change->set_users[i]);
        const struct access_user *stored = access_record_find_user(record, user.name);
        if (stored == NULL || !base_bytes_equal(stored->rules, user.rules))
            return true;
    }
    return false;
}

bool access_change_is_unknown(const Torc__Wire__ChangeAccess *change)
{
    bool is_unknown = change->base.n_unknown_fields > 0;
    for (size_t i = 0; i < change->n_add_keys; i++)
        is_unknown |= change->add_keys[i]->base.n_unknown_fields > 0;
    for (size_t i = 0; i < change->n_set_users; i++)
        is_unknown |= change->set_users[i]->base.n_unknown_fields > 0;
    return is_unknown;
}

static void revoke_key(struct draft *draft, const char *name)
{
    const struct access_key *found = access_record_find_key_name(&draft->record, name);
    if (found == NULL)
        return;
    size_t at = (size_t)(found - draft->keys);
    draft->record.key_count--;
    memmove(&draft->keys[at], &draft->keys[at + 1],
            (draft->record.key_count - at) * sizeof(*found));
}

static enum torc_status add_key(struct draft *draft, const Torc__Wire__AccessKey *message,
                                const char **ret_text)
{
    struct access_key key;
    const char *flaw = access_key_read(message, &key);
    if (flaw != NULL) {
        *ret_text = flaw;
        return TORC_INVALID;
    }
    const struct access_key *named = access_record_find_key_name(&draft->record, key.name);
    const struct access_key *same = access_record_find_key(&draft->record, key.key);
    if (named != NULL && named == same && named->role == key.role)
        return TORC_OK;
    if (named != NULL || same != NULL) {
        *ret_text = named == NULL ? "the cluster has this key under another name"
                    : named == same
                        ? "the key has another role; revoke it first"
                        : "another key has this name; revoke that one, or choose another name";
        return TORC_EXISTS;
    }
    size_t count = draft->record.key_count++;
    size_t at =
        BASE_LOWER_BOUND(i, count, memcmp(draft->keys[i].key, key.key, ACCESS_KEY_SIZE) < 0);
    memmove(&draft->keys[at + 1], &draft->keys[at], (count - at) * sizeof(key));
    draft->keys[at] = key;
    return TORC_OK;
}

static void delete_user(struct draft *draft, struct base_bytes name)
{
    const struct access_user *found = access_record_find_user(&draft->record, name);
    if (found == NULL)
        return;
    size_t at = (size_t)(found - draft->users);
    draft->record.user_count--;
    memmove(&draft->users[at], &draft->users[at + 1],
            (draft->record.user_count - at) * sizeof(*found));
}

static void set_user(struct draft *draft, struct access_user user)
{
    delete_user(draft, user.name);
    size_t count = draft->record.user_count++;
    size_t at = BASE_LOWER_BOUND(i, count, base_bytes_compare(draft->users[i].name, user.name) < 0);
    memmove(&draft->users[at + 1], &draft->users[at], (count - at) * sizeof(user));
    draft->users[at] = user;
}

static enum torc_status make_draft(struct draft *draft, const struct access_record *record,
                                   const Torc__Wire__ChangeAccess *change, const char **ret_text)
{
    draft->record =
        (struct access_record){.version = record->version + 1,
                               .key_count = record->key_count,
                               .user_count = change->deletes_all_users ? 0 : record->user_count,
                               .keys = draft->keys,
                               .users = draft->users};
    for (uint32_t i = 0; i < draft->record.key_count; i++)
        draft->keys[i] = record->keys[i];
    for (uint32_t i = 0; i < draft->record.user_count; i++)
        draft->users[i] = record->users[i];
    for (size_t i = 0; i < change->n_revoke_keys; i++)
        revoke_key(draft, change->revoke_keys[i]);
    for (size_t i = 0; i < change->n_add_keys; i++) {
        enum torc_status status = add_key(draft, change->add_keys[i], ret_text);
        if (status != TORC_OK)
            return status;
    }
    for (size_t i = 0; i < change->n_delete_users; i++)
        delete_user(draft,
                    base_bytes_of(change->delete_users[i].data, change->delete_users[i].len));
    for (size_t i = 0; i < change->n_set_users; i++)
        set_user(draft, access_user_read(change->set_users[i]));
    const char *flaw = access_record_flaw(&draft->record);
    if (flaw == NULL)
        return TORC_OK;
    *ret_text = flaw;
    return TORC_INVALID;
}

static bool has_same_content(const struct access_record *a, const struct access_record *b)
{
    bool is_same = a->key_count == b->key_count && a->user_count == b->user_count;
    for (uint32_t i = 0; is_same && i < a->key_count; i++)
        is_same = memcmp(a->keys[i].key, b->keys[i].key, ACCESS_KEY_SIZE) == 0 &&
                  a->keys[i].role == b->keys[i].role &&
                  strcmp(a->keys[i].name, b->keys[i].name) == 0;
    for (uint32_t i = 0; is_same && i < a->user_count; i++)
        is_same = base_bytes_equal(a->users[i].name, b->users[i].name) &&
                  base_bytes_equal(a->users[i].rules, b->users[i].rules);
    return is_same;
}

enum torc_status access_change_apply(struct access_record *record,
                                     const Torc__Wire__ChangeAccess *change, const char **ret_text)
{
    *ret_text = "";
    if (change->n_add_keys > ACCESS_KEYS_MAX || change->n_revoke_keys > ACCESS_KEYS_MAX ||
        change->n_set_users > ACCESS_USERS_MAX || change->n_delete_users > ACCESS_USERS_MAX) {
        *ret_text = "a cluster has at most 1,024 access keys and 1,024 users";
        return TORC_INVALID;
    }
    struct draft *draft = base_alloc(record->allocator, sizeof(*draft));
    enum torc_status status = make_draft(draft, record, change, ret_text);
    bool is_done = status == TORC_OK && has_same_content(&draft->record, record);
    if (!is_done && change->version != record->version) {
        *ret_text = "another command has changed the keys or the users meanwhile; try again";
        status = TORC_STALE;
    }
    if (!is_done && status == TORC_OK)
        access_record_set(record, &draft->record);
    base_free(record->allocator, draft, sizeof(*draft));
    return status;
}
