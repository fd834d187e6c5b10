#include "admin/install/init/profile.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/wait.h"
#include "admin/client/access.h"
#include "admin/client/map.h"
#include "lib/base/minmax.h"
#include "router/acl/user.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/names.h"
#include "admin/client/status.h"
#include "admin/install/init/survey.h"

enum { PAUSE_MS = 100, QUIET_MS = 5000, ROUTER_PORT = 7379 };

#define FILES_HELP "; `init --profile` needs the directory that `cluster new` made"

/* ---- Files ---- */

static int key_read(const char *dir, const char *name, struct net_key *ret_key)
{
    struct net_key_pair pair;
    if (net_key_file_read(admin_path(dir, name).text, admin_why, &pair) != TORC_OK)
        return admin_refuse("%s" FILES_HELP, admin_why);
    *ret_key = pair.public_half;
    explicit_bzero(&pair, sizeof(pair));
    return 0;
}

int admin_profile_open(struct admin_profile *profile, const char *dir)
{
    const struct admin_text path = admin_path(dir, "password");
    profile->dir = dir;
    profile->lock_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (profile->lock_fd < 0)
        return admin_refuse("%s cannot be opened: %s", dir, strerror(errno));
    if (!admin_lock(profile->lock_fd))
        return admin_fail("another `init` uses the profile %s; wait until that has ended", dir);
    int code = key_read(dir, "router.key", &profile->router);
    if (code == 0)
        code = key_read(dir, "admin.key", &profile->admin);
    if (code == 0)
        code = admin_password_check(path.text);
    if (code == 0 && !admin_password_read(path.text, profile->password))
        code = admin_refuse("%s is missing or empty" FILES_HELP, path.text);
    return code;
}

void admin_profile_close(struct admin_profile *profile)
{
    if (profile->lock_fd >= 0)
        close(profile->lock_fd);
    explicit_bzero(profile, sizeof(*profile));
}

/* ---- The saved map ---- */

/* Returns the nodes of the spec and the seeds, in static memory. */
static struct admin_target *target_of(const struct admin_map_spec *spec)
{
    static struct admin_target target;
    const struct net_cluster_file *file = &admin_keys()->file;
    target.cluster = spec->cluster;
    target.count = 0;
    for (uint32_t i = 0; i < spec->node_count; i++)
        memcpy(target.addresses[target.count++], spec->nodes[i].address, CLUSTER_ADDRESS_SIZE);
    /* All nodes of the first map may have been replaced since. */
    for (size_t i = 0; i < file->seed_count && target.count < ADMIN_TARGET_NODES_MAX; i++) {
        size_t at = 0;
        while (at < target.count && strcmp(target.addresses[at], file->seeds[i]) != 0)
            at++;
        if (at == target.count)
            memcpy(target.addresses[target.count++], file->seeds[i], NET_CLUSTER_SEED_SIZE);
    }
    return &target;
}

static bool waits_for(const struct admin_node_report *report, const struct admin_map_spec *spec)
{
    for (uint32_t i = 0; report != NULL && !report->initialised && i < spec->node_count; i++) {
        if (report->has_storage &&
            memcmp(&report->storage, &spec->nodes[i].storage, WIRE_ID_SIZE) == 0)
            return true;
    }
    return false;
}

bool admin_profile_is_made(const struct admin_saved *saved)
{
    static struct admin_status status;
    admin_status_discover(target_of(&saved->spec), &status);
    bool is_made = status.map != NULL && status.map->access_version > 0;
    for (size_t i = 0; i < status.count; i++)
        is_made &= !waits_for(status.nodes[i].report, &saved->spec);
    admin_status_free(&status);
    return is_made;
}

/* Returns a node that may have the map of `spec`, or NULL. */
static const struct cluster_map_node *possible_holder(const struct admin_map_spec *spec)
{
    static struct admin_survey_answer answers[CLUSTER_MAP_NODES_MAX];
    admin_survey_ask(spec, answers);
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (answers[i].status != TORC_OK || answers[i].initialised ||
            memcmp(&answers[i].storage, &spec->nodes[i].storage, WIRE_ID_SIZE) != 0)
            return &spec->nodes[i];
    }
    return NULL;
}

int admin_profile_give_up(const char *dir, const struct admin_saved *saved,
                          struct admin_map_spec *spec, const struct admin_renew_options *options)
{
    struct base_builder reason = base_builder_empty(base_allocator_system());
    enum admin_renew_outcome outcome = admin_renew(spec, options, &reason);
    if (outcome == ADMIN_RENEW_REFUSED)
        admin_fail("init: that cluster stays:%s", admin_long_text(&reason));
    base_builder_fini(&reason);
    if (outcome == ADMIN_RENEW_REFUSED)
        return 1;
    const struct cluster_map_node *holder = possible_holder(&saved->spec);
    if (holder != NULL)
        return admin_fail("init: node %u of that cluster, at %s, has the map, does not answer, or "
                          "has lost its data directory.\n" ADMIN_SAVED_HELP,
                          holder->id, holder->address, ADMIN_COMMAND("replace"), dir);
    if (outcome == ADMIN_RENEW_UNFIT)
        admin_harm(ADMIN_DELETES_DATA, "The profile forgets its saved map, which no node has.");
    if (!admin_agree("Give it up?"))
        return 1;
    return admin_saved_remove(dir);
}

/* ---- Keys and the password ---- */

/* The change is for version 0 of the access record. So it does nothing if the cluster has ever had a key or
 * a user, even if `map` is old: a revoked key and an old password never come back. */
static int admit(const struct admin_profile *profile, const struct cluster_map *map,
                 uint64_t step_ms)
{
    static struct admin_access_survey survey;
    struct admin_admission plan;
    struct access_record empty;
    access_record_init(&empty, base_allocator_system());
    admin_admission_init(&plan, &empty);
    admin_admission_add_key(&plan, &profile->router, ACCESS_ROLE_ROUTER);
    admin_admission_add_key(&plan, &profile->admin, ACCESS_ROLE_ADMIN);
    int code = admin_admission_set_password(&plan, profile->password);
    struct admin_outcome outcome = {.status = TORC_OK};
    if (code == 0) {
        struct admin_change change = admin_change_access(&plan.edit);
        change.timeout_ms = (unsigned)base_max(step_ms, ADMIN_PLACE_TIMEOUT_MS);
        outcome = admin_change_send(map, change);
    }
    admin_admission_fini(&plan);
    access_record_fini(&empty);
    if (outcome.status != TORC_OK && outcome.status != TORC_STALE)
        return admin_fail("init: the keys and the password cannot be stored: %s. Run the same "
                          "command again",
                          outcome.why.text);
    if (code == 0) {
        (void)admin_access_await(map, 1, &survey); /* A late node refuses routers meanwhile. */
        admin_access_survey_fini(&survey);
    }
    return code;
}

/* Somebody may have revoked a key, or changed the record before `init` could. */
static void warn_of_missing_keys(const struct admin_profile *profile, const struct cluster_map *map)
{
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    if (admin_access_read(map, &record) && record.version > 0) {
        for (int i = 0; i < 2; i++) {
            const struct net_key *key = i == 0 ? &profile->router : &profile->admin;
            if (access_record_find_key(&record, key->bytes) == NULL)
                fprintf(stderr,
                        "warning: the cluster does not admit %s/%s.key, and `init` adds keys only "
                        "to a cluster that has never had any; see %s\n",
                        profile->dir, i == 0 ? "router" : "admin", ADMIN_COMMAND("access list"));
        }
    }
    access_record_fini(&record);
}

/* ---- The end ---- */

static int await_leaders(const struct admin_target *target, uint64_t step_ms)
{
    static struct admin_status status;
    struct admin_wait wait = admin_wait_for(step_ms, PAUSE_MS);
    wait.quiet_ms = QUIET_MS;
    for (;;) {
        admin_status_discover(target, &status);
        struct admin_text flaw = admin_status_flaw(&status, admin_status_group_max(&status));

        admin_status_free(&status);
        if (flaw.text[0] == '\0')
            return 0;
        if (!admin_wait_next(&wait))
            return admin_fail("init: the cluster is made, but %s. %s says more", flaw.text,
                              ADMIN_COMMAND("status"));
        admin_wait_say(&wait, "waiting: %s", flaw.text);
    }
}

/* A busy disk that the nodes share may stall all of them at once. */
static void await_map(const struct admin_target *target, uint64_t step_ms)
{
    static struct admin_status status;
    struct admin_wait wait = admin_wait_for(step_ms, PAUSE_MS);
    wait.quiet_ms = QUIET_MS;
    for (bool goes_on = true; goes_on;) {
        admin_status_discover(target, &status);
        goes_on = status.map == NULL && admin_wait_next(&wait);
        admin_status_free(&status);
        if (goes_on)
            admin_wait_say(&wait, "waiting for a node that has the initial configuration");
    }
}

/* Somebody may have changed the password since, or restored other users. If no node says, it counts as good. */
static bool refuses_password(const struct admin_profile *profile, const struct cluster_map *map)
{
    const struct base_bytes name = base_bytes_text(ACL_DEFAULT_NAME);
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    const struct access_user *stored =
        admin_access_read(map, &record) ? access_record_find_user(&record, name) : NULL;
    struct acl_user *user =
        stored != NULL ? acl_user_new(base_allocator_system(), name, stored->rules) : NULL;
    bool refuses = user != NULL && !acl_user_admits(user, base_bytes_text(profile->password));
    acl_user_release(user);
    access_record_fini(&record);
    return refuses;
}

static void print_password_advice(const char *dir)
{
    struct admin_text password = admin_path(dir, "password");
    printf("All shards serve, but the user default does not take the password in %s: it was "
           "changed, or came with a restore.\nWrite the present password into that file. Or make "
           "the file's password the only one, which locks out clients with any other:\n",
           password.text);
    printf("  %s\n", ADMIN_COMMAND("user set default on --password-file %s", password.text));
}

/* A node's pod has no router, and the tool's pod has only a part of the profile, at a path that no client has. */
static void print_client_of_pods(const char *namespace)
{
    printf("All shards serve. A client connects to the routers' Service, by default at port %d. It "
           "needs\n"
           "TLS, the cluster's ca.crt and its password. To list the Services:\n"
           "  kubectl get services --namespace %s\n",
           ROUTER_PORT, namespace);
}

static void print_client(const char *dir, const char *seed)
{
    const char *host = seed + strlen("tcp://"), *end = strrchr(seed, ':');
    int brackets = host[0] == '[';
    printf("All shards serve. A client connects to the router of any host. With the default "
           "port:\n  ");
    admin_admission_print_client(admin_path(dir, "password").text, admin_path(dir, "ca.crt").text,
                                 stdout);
    printf(" -h %.*s -p %d\n", (int)(end - host) - 2 * brackets, host + brackets, ROUTER_PORT);
}

int admin_profile_finish(const struct admin_profile *profile, const struct admin_map_spec *spec,
                         uint64_t step_ms)
{
    struct admin_target *target = target_of(spec);
    struct admin_pod pod;
    struct cluster_map *map;
    await_map(target, step_ms);
    int code = admin_target_map(target, &map);
    if (code != 0)
        return code;
    code = map->access_version == 0 ? admit(profile, map, step_ms) : 0;
    if (code == 0)
        warn_of_missing_keys(profile, map);
    bool is_password_wrong = code == 0 && refuses_password(profile, map);
    admin_map_free(map);
    if (code == 0)
        code = await_leaders(target, step_ms);
    if (code == 0 && is_password_wrong)
        print_password_advice(profile->dir);
    else if (code == 0 && admin_names_pod(admin_keys()->file.seeds[0], &pod))
        print_client_of_pods(pod.namespace);
    else if (code == 0)
        print_client(profile->dir, admin_keys()->file.seeds[0]);
    return code;
}
