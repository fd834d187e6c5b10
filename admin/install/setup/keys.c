#include "admin/install/setup/keys.h"

#include <inttypes.h>
#include <stdlib.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/retired.h"
#include "admin/install/cluster/review.h"
#include "admin/install/setup/run.h"
#include "lib/base/slice.h"
#include "router/tls/facts.h"
#include "router/tls/inspect.h"

struct plan {
    const struct admin_setup_machine *machine;
    const struct admin_setup_writer *writer;
    const struct admin_setup_wishes *wishes;
    const struct admin_invite *invite;
    struct admin_setup_file *files;
};

/* ---- Outdated invites ---- */

#define RETIRED_NOTE "invite-retired"

struct comparison { /* The secrets of an invite and those of the machine. */
    struct admin_retired known;
    struct admin_secrets installed, invited;
    const struct admin_retired *told;
};

static void known_read(const struct admin_setup_machine *machine, struct admin_retired *ret_known)
{
    static struct net_small_file note;
    ret_known->count = 0;
    if (net_small_file_read(admin_path(machine->notes, RETIRED_NOTE).text, admin_why, &note) ==
        TORC_OK)
        admin_retired_read(admin_file_bytes(&note), ret_known);
}

static void compare(const struct admin_setup_machine *machine, const struct admin_invite *invite,
                    struct comparison *ret_comparison)
{
    static struct admin_invite found;
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++)
        (void)admin_file_try(admin_path(machine->etc, admin_invite_names[i]).text, &found.files[i]);
    if (!net_cluster_file_parse(admin_invite_content(&found, ADMIN_INVITE_CLUSTER_FILE), admin_why,
                                &found.cluster))
        found.cluster.key_count = 0;
    admin_secrets_of(&found, &ret_comparison->installed);
    explicit_bzero(&found, sizeof(found));
    admin_secrets_of(invite, &ret_comparison->invited);
    known_read(machine, &ret_comparison->known);
    ret_comparison->told = &invite->retired;
}

/* Whether the invite's profile has had the machine's secret, and has replaced it. An old copy never has. */
static bool replaces(const struct comparison *both, enum admin_secret kind)
{
    return admin_retired_hits(both->told, kind, &both->installed, &both->invited);
}

/* A rotation names its CA "torc ID DATE". That also tells the order of CAs from before invites had tags. */
static bool has_earlier_ca(const struct comparison *both)
{
    static const char prefix[] = "/CN=torc ";
    const char *invited = both->invited.issuer, *installed = both->installed.issuer;
    return base_starts_with(invited, prefix) &&
           strncmp(invited, installed, strlen(prefix) + (size_t)2 * NET_CLUSTER_ID_SIZE) == 0 &&
           strcmp(invited, installed) < 0;
}

static bool revives(const struct comparison *both, enum admin_secret kind)
{
    return !replaces(both, kind) &&
           (admin_retired_hits(&both->known, kind, &both->invited, &both->installed) ||
            (kind == ADMIN_SECRET_CA && has_earlier_ca(both)));
}

int admin_setup_keys_note(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_invite *invite, struct admin_batch *batch)
{
    struct admin_retired known;
    struct base_builder text = base_builder_empty(base_allocator_system());
    known_read(machine, &known);
    for (size_t i = 0; i < invite->retired.count; i++)
        admin_retired_add(&known, invite->retired.tags[i]);
    base_builder_format(&text, "%" PRIu64 "\n", invite->made_ms);
    int code = admin_setup_note(writer, "invite-made", base_builder_bytes(&text), batch);
    base_builder_clear(&text);
    admin_retired_write(&known, &text);
    if (code == 0 && known.count > 0)
        code = admin_setup_note(writer, RETIRED_NOTE, base_builder_bytes(&text), batch);
    base_builder_fini(&text);
    return code;
}

int admin_setup_keys_check_invite(const struct admin_setup_machine *machine,
                                  const struct admin_setup_writer *writer,
                                  const struct admin_invite *invite)
{
    static struct net_cluster_file found;
    static struct net_small_file note;
    if (net_cluster_file_read(admin_path(machine->etc, "cluster.yaml").text, admin_why, &found) ==
            TORC_OK &&
        memcmp(found.cluster, invite->cluster.cluster, NET_CLUSTER_ID_SIZE) != 0)
        return admin_refuse("%s belongs to another cluster, %s, and the invite is for %s. Check "
                            "the machine and the profile. To give the machine's cluster up, run "
                            "`torc-setup stop`, and delete this directory and the nodes' data",
                            machine->etc, admin_id_text(found.cluster, NET_CLUSTER_ID_SIZE).text,
                            admin_id_text(invite->cluster.cluster, NET_CLUSTER_ID_SIZE).text);
    struct comparison both;
    bool is_successor = false;
    compare(machine, invite, &both);
    /* With a retired TLS key, the machine only keeps its certificate. */
    for (enum admin_secret kind = 0; kind < ADMIN_SECRET_TLS_KEY && !writer->force; kind++) {
        if (revives(&both, kind))
            return admin_refuse("this invite has %s that was replaced, so it is from an old copy "
                                "of the profile; nothing was changed. Use the present profile. "
                                "--force brings the old secret back",
                                admin_secret_names[kind]);
        is_successor |= replaces(&both, kind) &&
                        !admin_retired_hits(&both.known, kind, &both.invited, &both.installed);
    }
    if (writer->force || is_successor ||
        net_small_file_read(admin_path(machine->notes, "invite-made").text, admin_why, &note) !=
            TORC_OK)
        return 0;
    uint64_t last_ms = strtoull(admin_text_of(admin_file_bytes(&note)).text, NULL, 10);
    if (invite->made_ms >= last_ms)
        return 0;
    return admin_refuse("this machine has read a newer invite (%s), and this one (%s) could bring "
                        "back a key that was replaced; give the newest invite of the profile",
                        admin_date(last_ms, "no date").text,
                        admin_date(invite->made_ms, "no date").text);
}

/* ---- Cluster keys ---- */

static bool lists_all(const struct net_cluster_file *file, const struct net_cluster_file *other)
{
    size_t i = 0;
    while (i < other->key_count && net_cluster_file_lists(file, &other->keys[i]))
        i++;
    return i == other->key_count;
}

static bool installed_key(const struct plan *plan, struct net_key *ret_key)
{
    struct net_key_pair pair;
    if (net_key_file_read(plan->files[ADMIN_INVITE_CLUSTER_KEY].path, admin_why, &pair) != TORC_OK)
        return false;
    *ret_key = pair.public_half;
    explicit_bzero(&pair, sizeof(pair));
    return true;
}

/* No process could start with a file that stays, and that it cannot read. */
static int check_kept_text(const struct admin_setup_file *file)
{
    static struct net_small_file found;
    if (file->outcome != ADMIN_SETUP_KEPT ||
        net_small_file_read(file->path, admin_why, &found) != TORC_OK)
        return 0; /* The router takes certificates that are too large for this check. */
    enum torc_status status = net_small_file_read_text(file->path, admin_why, &found);
    explicit_bzero(&found, sizeof(found));
    return status == TORC_OK ? 0 : admin_refuse("%s; nothing was changed", admin_why);
}

/* A rotation that skips this machine unnoticed cuts its processes off at a later step. */
static int check_kept_keys(const struct plan *plan, const struct net_cluster_file *installed)
{
    const struct net_cluster_file *wanted = &plan->invite->cluster;
    const struct admin_setup_file *list = &plan->files[ADMIN_INVITE_CLUSTER_FILE];
    const struct admin_setup_file *key = &plan->files[ADMIN_INVITE_CLUSTER_KEY], *differing = NULL;
    struct net_key own, invited;
    if (key->outcome == ADMIN_SETUP_KEPT &&
        (!installed_key(plan, &own) ||
         !admin_invite_key(plan->invite, ADMIN_INVITE_CLUSTER_KEY, &invited) ||
         !net_key_equal(&own, &invited)))
        differing = key;
    if (list->outcome == ADMIN_SETUP_KEPT &&
        (installed == NULL || !lists_all(installed, wanted) || !lists_all(wanted, installed)))
        differing = list;
    if (differing == NULL)
        return 0;
    return admin_refuse("%s was edited, and does not have the invite's cluster keys; nothing was "
                        "changed. Make the same change there, or move the file away and run this "
                        "command again",
                        differing->path);
}

/* Nodes load cluster.yaml at once, and their key only at a start. */
static int check_running_nodes(const struct plan *plan, const struct net_cluster_file *installed)
{
    const struct net_cluster_file *wanted = &plan->invite->cluster;
    struct net_key own;
    if (installed == NULL || lists_all(wanted, installed) || plan->wishes->nodes == 0)
        return 0;
    bool is_dropped = installed_key(plan, &own) && !net_cluster_file_lists(wanted, &own);
    for (unsigned number = 1; number <= plan->wishes->nodes; number++) {
        struct admin_setup_process node;
        admin_setup_process_of(plan->machine, plan->wishes, ADMIN_SETUP_NODE, number, &node);
        if (!admin_setup_runs(plan->machine, &node))
            continue;
        if (is_dropped)
            return admin_refuse(
                "%s runs with a cluster key that this invite no longer lists, and would be cut "
                "off; nothing was changed. First give every machine an invite that lists both "
                "keys, and restart them. If the other machines have dropped the key already, run "
                "`torc-setup stop`, and then this command",
                node.name);
        if (admin_setup_began_before(plan->machine, &node,
                                     plan->files[ADMIN_INVITE_CLUSTER_KEY].path))
            return admin_refuse("%s still runs with its former cluster key, which this invite no "
                                "longer lists; nothing was changed. First run `torc-setup "
                                "restart` on every machine",
                                node.name);
    }
    return 0;
}

static int check_cluster_keys(const struct plan *plan)
{
    static struct net_cluster_file found;
    const char *path = plan->files[ADMIN_INVITE_CLUSTER_FILE].path;
    const struct net_cluster_file *installed =
        net_cluster_file_read(path, admin_why, &found) == TORC_OK ? &found : NULL;
    return check_kept_keys(plan, installed) != 0 ? 2 : check_running_nodes(plan, installed);
}

/* ---- The certificate ---- */

static struct tls_context *load_installed(const struct plan *plan)
{
    return admin_review_load_files(plan->files[ADMIN_INVITE_TLS_CERT].path,
                                   plan->files[ADMIN_INVITE_TLS_KEY].path, admin_why);
}

/* NULL: `fresh` has all names of the installed certificate. */
static const char *first_lost_name(const struct plan *plan, const struct tls_context *fresh)
{
    static struct tls_facts installed;
    if (!tls_facts_read(plan->files[ADMIN_INVITE_TLS_CERT].path, admin_why, &installed))
        return NULL;
    for (size_t i = 0; i < installed.name_count; i++) {
        if (!tls_inspect_has_name(fresh, installed.names[i]))
            return installed.names[i];
    }
    return NULL;
}

/* A profile that was rebuilt from another machine, or from a copy, writes new invites with an old certificate. That
 * certificate lacks the names that were added since. Or its key was replaced, maybe because it was stolen. Returns
 * true if the installed pair stays for such a reason. */
static bool keep_newer_certificate(const struct plan *plan, const struct comparison *both,
                                   const struct tls_context *fresh)
{
    struct tls_context *old = plan->writer->force ? NULL : load_installed(plan);
    bool goes_back = old != NULL && admin_review_is_usable(old, admin_why) &&
                     tls_inspect_same_issuer(old, fresh) && !tls_inspect_is_newer(fresh, old);
    bool is_retired = old != NULL && revives(both, ADMIN_SECRET_TLS_KEY);
    tls_context_free(old);
    const char *lost = goes_back ? first_lost_name(plan, fresh) : NULL;
    if (lost == NULL && !is_retired)
        return false;
    printf("kept %s and its key, since the invite's certificate is older and %s%s; --force "
           "replaces them\n",
           plan->files[ADMIN_INVITE_TLS_CERT].path, lost != NULL ? "lacks " : "was replaced",
           lost != NULL ? lost : "");
    plan->files[ADMIN_INVITE_TLS_CERT] = plan->files[ADMIN_INVITE_TLS_KEY] =
        (struct admin_setup_file){0};
    return true;
}

static int compare_certificates(const struct plan *plan, const struct comparison *both,
                                const struct tls_context *fresh)
{
    struct admin_setup_file *cert = &plan->files[ADMIN_INVITE_TLS_CERT];
    struct admin_setup_file *key = &plan->files[ADMIN_INVITE_TLS_KEY];
    const struct admin_review_hosts own = {&plan->wishes->host, plan->wishes->host != NULL};
    struct admin_text harm = {""};
    struct tls_context *old = load_installed(plan);
    if (old == NULL)
        return 0;
    /* The profile has asked for a yes when it replaced the CA. */
    admin_review_lockouts(old, fresh, own, replaces(both, ADMIN_SECRET_CA), &harm);
    /* This may be the last copy of the pair that clients accept. */
    if (harm.text[0] != '\0' || !tls_inspect_same_issuer(old, fresh))
        cert->keeps_old = key->keeps_old = true;
    tls_context_free(old);
    admin_agree_name_cluster(plan->machine->etc, plan->invite->cluster.cluster);
    return admin_review_agree(ADMIN_INTERRUPTS_CLIENTS, "Install the new certificate?", harm.text)
               ? 0
               : 1;
}

static int check_certificate(const struct plan *plan, uint64_t *ret_expiry_ms)
{
    enum admin_setup_outcome of_key = plan->files[ADMIN_INVITE_TLS_KEY].outcome;
    enum admin_setup_outcome of_cert = plan->files[ADMIN_INVITE_TLS_CERT].outcome;
    const char *host = plan->wishes->host;
    struct admin_text why;
    if (of_key == ADMIN_SETUP_KEPT || of_cert == ADMIN_SETUP_KEPT)
        return 0;
    /* A pair that the machine has already must not keep the operator from repairing a node. */
    bool is_new = of_key == ADMIN_SETUP_WRITTEN || of_cert == ADMIN_SETUP_WRITTEN;
    struct tls_context *fresh = admin_review_load(plan->invite, "invite", why.text);
    struct comparison both;
    compare(plan->machine, plan->invite, &both);
    if (is_new && fresh != NULL && keep_newer_certificate(plan, &both, fresh)) {
        tls_context_free(fresh);
        return 0;
    }
    int code = 0;
    if (is_new && (fresh == NULL || !admin_review_is_usable(fresh, why.text)))
        code = admin_refuse("routers cannot serve with the invite's certificate, so nothing was "
                            "changed: %s. %s and `cluster invite` write new invites",
                            why.text, ADMIN_COMMAND("cluster cert"));
    else if (is_new)
        code = compare_certificates(plan, &both, fresh);
    if (code == 0 && fresh != NULL)
        *ret_expiry_ms = (uint64_t)tls_context_expiry_s(fresh) * 1000;
    if (code == 0 && fresh != NULL && host != NULL && !tls_inspect_has_name(fresh, host))
        printf("note: the certificate lacks %s, so clients that dial this name refuse the routers. "
               "To add it:\n  torc-admin cluster cert --%s %s --profile PROFILE\n",
               host, plan->wishes->nodes > 0 ? "hosts" : "names", host);
    tls_context_free(fresh);
    return code;
}

/* ---- All files ---- */

/* A machine gets only the secrets that its processes need. */
static void files_init(const struct plan *plan)
{
    static const char private_key[] = "PRIVATE KEY-----";
    const struct admin_setup_user *users = plan->machine->users;
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++) {
        struct admin_setup_file *file = &plan->files[i];
        *file = (struct admin_setup_file){.content = admin_invite_content(plan->invite, i),
                                          .is_settings = i == ADMIN_INVITE_CLUSTER_FILE};
        bool is_of_node = i == ADMIN_INVITE_CLUSTER_KEY;
        if (file->is_settings || (is_of_node ? plan->wishes->nodes : plan->wishes->routers) > 0)
            ADMIN_STORE(file->path, "%s/%s", plan->machine->etc, admin_invite_names[i]);
        /* Some CAs deliver the certificate and its key in one file. */
        bool has_key = memmem(file->content.data, file->content.size, private_key,
                              strlen(private_key)) != NULL;
        if (!file->is_settings && (i != ADMIN_INVITE_TLS_CERT || has_key))
            file->owner = &users[is_of_node ? ADMIN_SETUP_NODE : ADMIN_SETUP_ROUTER].owner;
    }
}

int admin_setup_keys_plan(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_setup_wishes *wishes,
                          const struct admin_invite *invite, struct admin_setup_keys *ret_keys)
{
    const struct plan plan = {machine, writer, wishes, invite, ret_keys->files};
    static_assert(ADMIN_INVITE_TLS_CERT == ADMIN_INVITE_TLS_KEY + 1, "they go together");
    ret_keys->expiry_ms = 0;
    files_init(&plan);
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_TLS_CERT; i++) {
        if (plan.files[i].path[0] != '\0' &&
            admin_setup_files_plan(writer, &plan.files[i], i == ADMIN_INVITE_TLS_KEY ? 2 : 1) != 0)
            return 1;
    }
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++) {
        if (plan.files[i].path[0] != '\0' && check_kept_text(&plan.files[i]) != 0)
            return 2;
    }
    if (check_cluster_keys(&plan) != 0)
        return 2;
    return wishes->routers > 0 ? check_certificate(&plan, &ret_keys->expiry_ms) : 0;
}
