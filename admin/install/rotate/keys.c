/*
 * The steps of `cluster rotate keys`. The rotation's folder has the new cluster.key, router.key and admin.key,
 * and the old ones as old-cluster.key and so on. A profile that was rebuilt from a machine had no admin key.
 */
#include <string.h>

#include "admin/cli/directory.h"
#include "admin/client/access.h"
#include "admin/client/births.h"
#include "admin/configure/access/admission.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/files.h"
#include "admin/install/rotate/callers.h"

enum key { CLUSTER, ROUTER, ADMIN, KEY_COUNT };
static const char *const new_files[KEY_COUNT] = {"cluster.key", "router.key", "admin.key"};
static const char *const old_files[KEY_COUNT] = {"old-cluster.key", "old-router.key",
                                                 "old-admin.key"};

struct keys {
    struct net_key_pair old[KEY_COUNT], new[KEY_COUNT];
    bool is_rebuilt; /* The old admin key is unknown. */
};

static struct {                    /* The nodes' last answers about their callers. */
    bool is_seen[ACCESS_KEYS_MAX]; /* By the keys of the record: a process uses it now. */
    bool has_previous_release;     /* A node runs it, and cannot tell. */
} last_look;

static int keys_read(const struct admin_rotate *rotation, struct keys *ret_keys)
{
    const char *own = rotation->folder.own;
    *ret_keys = (struct keys){.is_rebuilt = !admin_has_file(own, old_files[ADMIN])};
    for (enum key key = CLUSTER; key < KEY_COUNT; key++) {
        if (net_key_file_read(admin_path(own, new_files[key]).text, admin_why,
                              &ret_keys->new[key]) != TORC_OK)
            return admin_fail("%s", admin_why);
        if ((key != ADMIN || !ret_keys->is_rebuilt) &&
            net_key_file_read(admin_path(own, old_files[key]).text, admin_why,
                              &ret_keys->old[key]) != TORC_OK)
            return admin_fail("%s", admin_why);
    }
    return 0;
}

static bool is_among(const struct access_key *key, const struct net_key_pair pairs[KEY_COUNT])
{
    for (enum key i = CLUSTER; i < KEY_COUNT; i++) {
        if (memcmp(key->key, pairs[i].public_half.bytes, ACCESS_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

/* A lost profile may have had further keys, from a rotation that was under way. */
static bool is_old(const struct keys *keys, const struct access_key *key)
{
    return !is_among(key, keys->new) &&
           (is_among(key, keys->old) || (keys->is_rebuilt && admin_admission_has_named(key)));
}

static int install(const struct admin_rotate *rotation, enum key key)
{
    const struct admin_rotate_folder *folder = &rotation->folder;
    return admin_rotate_copy(folder->own, new_files[key], folder->profile, new_files[key]);
}

static int cluster_file_write(const struct admin_rotate *rotation,
                              const struct net_cluster_file *file)
{
    if (net_cluster_file_replace(admin_path(rotation->folder.profile, "cluster.yaml").text, file,
                                 admin_why) != TORC_OK)
        return admin_fail("%s", admin_why);
    return admin_cluster_invites_write(rotation->folder.profile);
}

/* ---- Which keys the nodes really use, as dialing them with these keys shows ---- */

enum { ASK_MS = 2000 };

enum probe_result {
    PROBE_PASSES,  /* The node has answered, or was not dialed. */
    PROBE_REFUSED, /* It says that it does not admit the key. */
    PROBE_FAILS,   /* For any other reason. */
};

struct probe {
    const struct admin_rotate *rotation;
    struct net_keys keys;
    enum probe_result *results;
};

static void probe_node(struct admin_caller *caller, size_t index, void *context)
{
    const struct probe *probe = context;
    const struct cluster_map_node *node = &probe->rotation->map.nodes[index];
    probe->results[index] = PROBE_PASSES;
    if (!admin_rotate_has_node(probe->rotation, node))
        return;
    admin_caller_use_keys(caller, &probe->keys);
    enum torc_status status =
        admin_origin_ask(caller, node->address, ASK_MS, NULL /* known */).status;
    if (status != TORC_OK)
        probe->results[index] = admin_caller_failure_kind(caller, status) == ADMIN_FAILURE_STRANGER
                                    ? PROBE_REFUSED
                                    : PROBE_FAILS;
}

/* Dials each node for which admin_rotate_has_node holds, with the key `own`. The node must listen with the key
 * `listener`; NULL: with any of the cluster file. ret_results has the order of the map's nodes. */
static void probe_all(const struct admin_rotate *rotation, const struct net_key_pair *own,
                      const struct net_key *listener,
                      enum probe_result ret_results[CLUSTER_MAP_NODES_MAX])
{
    /* Without the path of the cluster file, the dialer does not read that again. */
    struct probe probe = {.rotation = rotation,
                          .keys = {.own = *own, .file = admin_keys()->file},
                          .results = ret_results};
    if (listener != NULL) {
        probe.keys.file.keys[0] = *listener;
        probe.keys.file.key_count = 1;
    }
    admin_ask_each(&rotation->map.cluster, rotation->map.node_count, probe_node, &probe);
    explicit_bzero(&probe.keys.own, sizeof(probe.keys.own));
}

/* ---- Checks ---- */

/* Waits for the nodes that do not answer, or lack the newest access record. */
static void need_nodes(struct admin_rotate *rotation)
{
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        const struct cluster_map_node *node = &rotation->map.nodes[at];
        const struct admin_node_report *report = admin_status_report(&rotation->status, node->id);
        if (admin_rotate_has_node(rotation, node) &&
            (report == NULL || report->access_stored_version < rotation->users.record.version))
            admin_rotate_wait_for(rotation, "node %u at %s %s", node->id, node->address,
                                  report == NULL ? "does not answer"
                                                 : "has not stored the newest access keys");
    }
}

/* Also waits for the nodes that a dialer with the new cluster key does not reach. */
static void need_new_key(struct admin_rotate *rotation, const struct keys *keys,
                         const struct net_key *listener, const char *lack)
{
    enum probe_result results[CLUSTER_MAP_NODES_MAX];
    need_nodes(rotation);
    probe_all(rotation, &keys->new[CLUSTER], listener, results);
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        const struct cluster_map_node *node = &rotation->map.nodes[at];
        if (results[at] != PROBE_PASSES && admin_status_report(&rotation->status, node->id) != NULL)
            admin_rotate_wait_for(rotation, "node %u at %s %s", node->id, node->address, lack);
    }
}

static void visit_unprepared(struct admin_rotate *rotation,
                             const struct admin_rotate_caller *caller, void *keys)
{
    if (caller->key != NULL)
        last_look.is_seen[caller->key - rotation->users.record.keys] = true;
    if (!admin_rotate_trusts(caller, &((const struct keys *)keys)->new[CLUSTER].public_half))
        admin_rotate_wait_for(rotation, "%s lacks the new cluster.yaml, or is too old to tell",
                              caller->name);
}

static void visit_with_old_key(struct admin_rotate *rotation,
                               const struct admin_rotate_caller *caller, void *context)
{
    const struct keys *keys = context;
    if (caller->key != NULL ? is_old(keys, caller->key)
                            : !net_key_equal(&caller->facts->key, &keys->new[CLUSTER].public_half))
        admin_rotate_wait_for(
            rotation, "%s still runs with that old key; restart it with the new one", caller->name);
}

static void visit_trusting_old(struct admin_rotate *rotation,
                               const struct admin_rotate_caller *caller, void *keys)
{
    if (admin_rotate_trusts(caller, &((const struct keys *)keys)->old[CLUSTER].public_half))
        admin_rotate_wait_for(rotation, "%s still trusts the old cluster key in its cluster.yaml",
                              caller->name);
}

static void need_callers(struct admin_rotate *rotation, admin_rotate_visit *visit,
                         struct keys *keys)
{
    memset(&last_look, 0, sizeof(last_look));
    last_look.has_previous_release = !admin_rotate_callers(rotation, visit, keys);
}

static void warn_of_unchecked(const struct admin_rotate *rotation)
{
    for (size_t i = 0; i < rotation->without.count; i++)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%s was not checked, and may be locked out.",
                   rotation->without.items[i]);
    if (last_look.has_previous_release)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "Nodes of the previous release cannot tell which services and libtorc programs "
                   "this locks out, such as the history's recorder.");
}

/* ---- Step 1 ---- */

/* The old keys are kept before the first new one exists. Later, the profile may have a new one. */
static int make_keys(const struct admin_rotate_folder *folder)
{
    struct net_key half;
    int code = admin_rotate_folder_make(folder);
    bool has_begun = admin_has_file(folder->own, new_files[CLUSTER]);
    for (enum key key = CLUSTER; key < KEY_COUNT && code == 0 && !has_begun; key++)
        code = admin_rotate_keep_old(folder, new_files[key]);
    for (enum key key = CLUSTER; key < KEY_COUNT && code == 0; key++)
        code = admin_cluster_key_make(admin_path(folder->own, new_files[key]).text, &half);
    return code;
}

static int admit(const struct admin_rotate *rotation, const struct keys *keys)
{
    static struct admin_access_survey survey;
    struct admin_admission plan;
    uint64_t version = 0;
    int code = 0;
    admin_admission_init(&plan, &rotation->users.record);
    admin_admission_add_key(&plan, &keys->new[ROUTER].public_half, ACCESS_ROLE_ROUTER);
    admin_admission_add_key(&plan, &keys->new[ADMIN].public_half, ACCESS_ROLE_ADMIN);
    if (plan.edit.add_count > 0)
        code = admin_outcome_check(admin_access_send(rotation->users.map, plan.edit, &version));
    admin_admission_fini(&plan);
    if (code == 0 && version > 0) {
        (void)admin_access_await(rotation->users.map, version, &survey); /* Step 2 checks it. */
        admin_access_survey_fini(&survey);
    }
    return code;
}

static int add_new(struct admin_rotate *rotation)
{
    struct net_cluster_file file = admin_keys()->file;
    struct keys keys;
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "Every node and router will have to restart.");
    if (!admin_agree("Begin?"))
        return 1;
    if (make_keys(&rotation->folder) != 0 || keys_read(rotation, &keys) != 0)
        return 1;
    if (!net_cluster_file_lists(&file, &keys.new[CLUSTER].public_half)) {
        if (file.key_count == NET_CLUSTER_KEYS_MAX)
            return admin_fail("%s/cluster.yaml lists %d cluster keys, and has no room for a new "
                              "one; remove those that no node uses",
                              rotation->folder.profile, NET_CLUSTER_KEYS_MAX);
        file.keys[file.key_count++] = keys.new[CLUSTER].public_half;
    }
    if (admit(rotation, &keys) != 0 || install(rotation, ADMIN) != 0)
        return 1;
    return cluster_file_write(rotation, &file);
}

static void advise_of_cluster_file(const struct admin_rotate *rotation)
{
    admin_rotate_print_install(rotation, false /* restarts */);
    const struct access_record *record = &rotation->users.record;
    fprintf(rotation->out,
            "Copy the new %s/cluster.yaml to all who have their own: the history's recorder, a "
            "standby\n"
            "loader, an importer, consoles, backups, libtorc programs and other operators.\n",
            rotation->folder.profile);
    for (uint32_t i = 0; i < record->key_count; i++) {
        if (!admin_admission_has_named(&record->keys[i]))
            fprintf(rotation->out, "  key '%s': %s\n", record->keys[i].name,
                    admin_rotate_holder(record->keys[i].role));
    }
}

/* ---- Step 2 ---- */

static int check_admitted(struct admin_rotate *rotation)
{
    struct keys keys;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    need_new_key(rotation, &keys, NULL /* listener */, "does not admit the new cluster key");
    need_callers(rotation, visit_unprepared, &keys);
    return 0;
}

static int switch_to_new(struct admin_rotate *rotation)
{
    const struct access_record *record = &rotation->users.record;
    struct keys keys;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    warn_of_unchecked(rotation);
    for (uint32_t i = 0; i < record->key_count && !last_look.has_previous_release; i++) {
        const struct access_key *key = &record->keys[i];
        if (!last_look.is_seen[i] && !is_old(&keys, key) && !is_among(key, keys.new) &&
            !admin_rotate_leaves_out(rotation, key))
            admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                       "The key '%s' (%s) is not in use now. Unless its holder has the new "
                       "cluster.yaml, it is locked out when the nodes restart.",
                       key->name, admin_rotate_holder(key->role));
    }
    for (enum key key = ROUTER; key < KEY_COUNT; key++) {
        if (access_record_find_key(record, keys.new[key].public_half.bytes) == NULL)
            admin_harm(ADMIN_ENDS_PROTECTION,
                       "Somebody has revoked the new %s, and this admits it again.",
                       new_files[key]);
    }
    if (!admin_agree("Hand out the new keys?") || admit(rotation, &keys) != 0 ||
        install(rotation, CLUSTER) != 0 || install(rotation, ROUTER) != 0)
        return 1;
    return admin_cluster_invites_write(rotation->folder.profile);
}

static void advise_restart(const struct admin_rotate *rotation)
{
    admin_rotate_print_install(rotation, true /* restarts */);
    fprintf(rotation->out,
            "Restart each service that runs with a key of the profile, such as %s/admin.key.\n",
            rotation->folder.profile);
}

/* ---- Step 3 ---- */

static int check_switched(struct admin_rotate *rotation)
{
    struct keys keys;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    need_new_key(rotation, &keys, &keys.new[CLUSTER].public_half,
                 "still runs with the old cluster key");
    admin_rotate_need_routers(rotation);
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        const struct access_key *key =
            access_record_find_key_name(&rotation->users.record, router->key);
        if (admin_rotate_has_router(rotation, router) && key != NULL && is_old(&keys, key))
            admin_rotate_wait_for(rotation, "the router at %s still runs with the old key '%s'",
                                  router->address, key->name);
    }
    need_callers(rotation, visit_with_old_key, &keys);
    return 0;
}

/* The names are borrowed from the record. */
static struct admin_access_edit revocation_of(const struct admin_rotate *rotation,
                                              const struct keys *keys)
{
    static const char *names[ACCESS_KEYS_MAX];
    const struct access_record *record = &rotation->users.record;
    struct admin_access_edit change = {.revoke_names = names};
    for (uint32_t i = 0; i < record->key_count; i++) {
        if (is_old(keys, &record->keys[i]))
            names[change.revoke_count++] = record->keys[i].name;
    }
    return change;
}

static int lock_old_out(struct admin_rotate *rotation)
{
    struct net_cluster_file file = admin_keys()->file;
    struct keys keys;
    uint64_t version;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    struct admin_access_edit change = revocation_of(rotation, &keys);
    struct admin_text names = {""};
    for (size_t i = 0; i < change.revoke_count; i++)
        admin_text_add(&names, ", the access key '%s'", change.revoke_names[i]);
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "This locks out the old cluster key%s, and so all older copies of the profile.",
               names.text);
    warn_of_unchecked(rotation);
    if (!rotation->routers.is_complete)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "These nodes cannot tell whether all routers have the new key.");
    if (!admin_agree("Lock them out?"))
        return 1;
    if (change.revoke_count > 0 &&
        admin_outcome_check(admin_access_send(rotation->users.map, change, &version)) != 0)
        return 1;
    file.keys[0] = keys.new[CLUSTER].public_half;
    file.key_count = 1;
    return cluster_file_write(rotation, &file);
}

/* ---- Step 4 ---- */

static int check_refused(struct admin_rotate *rotation)
{
    enum probe_result results[CLUSTER_MAP_NODES_MAX];
    struct keys keys;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    need_nodes(rotation);
    need_callers(rotation, visit_trusting_old, &keys);
    const struct admin_access_edit back = revocation_of(rotation, &keys);
    for (size_t i = 0; i < back.revoke_count; i++)
        admin_rotate_wait_for(rotation, "somebody has added an old key again: %s",
                              ADMIN_COMMAND("access revoke %s", back.revoke_names[i]));
    /* Silence proves nothing: the node must say that it refuses the key. */
    probe_all(rotation, &keys.old[CLUSTER], &keys.new[CLUSTER].public_half, results);
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        const struct cluster_map_node *node = &rotation->map.nodes[at];
        if (admin_rotate_has_node(rotation, node) &&
            admin_status_report(&rotation->status, node->id) != NULL &&
            results[at] != PROBE_REFUSED)
            admin_rotate_wait_for(rotation, "node %u at %s does not refuse the old cluster key",
                                  node->id, node->address);
    }
    return 0;
}

static int list_others(struct admin_rotate *rotation)
{
    const struct access_record *record = &rotation->users.record;
    struct keys keys;
    size_t count = 0;
    if (keys_read(rotation, &keys) != 0)
        return 1;
    for (uint32_t i = 0; i < record->key_count; i++) {
        if (is_among(&record->keys[i], keys.new))
            continue;
        if (count++ == 0)
            fprintf(rotation->out,
                    "These access keys stay. Run %s for each that you do not know, or that was "
                    "lost too:\n",
                    ADMIN_COMMAND("access revoke NAME"));
        fprintf(rotation->out, "  %s (%s)\n", record->keys[i].name,
                access_role_name(record->keys[i].role));
    }
    return 0;
}

static void advise_at_end(const struct admin_rotate *rotation)
{
    fputs("The keys are rotated, and every node refuses the old ones. Make a new copy of the "
          "profile.\n",
          rotation->out);
}

static const struct admin_rotate_step steps[] = {
    {"make new keys, and admit them beside the old ones", NULL, add_new, advise_of_cluster_file,
     NULL, true},
    {"give the nodes and routers their new keys", check_admitted, switch_to_new, advise_restart,
     NULL, true},
    {"lock the old keys out", check_switched, lock_old_out, advise_of_cluster_file, NULL, true},
    {"delete the old keys", check_refused, list_others, advise_at_end, NULL, false},
};

const struct admin_rotate_kind admin_rotate_of_keys = {"keys", steps,
                                                       sizeof(steps) / sizeof(steps[0])};
