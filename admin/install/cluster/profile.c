/* The commands that make a profile and keep its certificate and invites up to date. */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/names.h"
#include "admin/client/target.h"
#include "admin/install/cluster/batch.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/hosts.h"
#include "admin/install/cluster/retired.h"
#include "admin/install/cluster/review.h"
#include "admin/install/cluster/source.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "router/tls/issue.h"

enum {
    NODE_PORT = 7401,
    NAMES_MAX = 300,
    DIR_SIZE = 1024,
    LOCAL_NAMES = 3,
};

#define HOST_SEPARATORS ", \t\r\n"

struct profile {
    char dir[DIR_SIZE];
    struct net_cluster_file cluster;
    /* The certificate has these names, beside the hosts of the seeds. */
    char names[NAMES_MAX][NET_ADDRESS_HOST_SIZE];
    size_t name_count;
    bool is_auto; /* The file `size` says that machines size themselves. */
    int lock_fd;
    struct admin_source_profile source;

    /* The content of the next invite. A file that is marked as new is not yet on the disk. */
    struct admin_invite invite;
    struct change {
        bool is_new, keeps_old;
    } changes[ADMIN_INVITE_FILES];
    bool has_new_names, has_new_size;
    int64_t expiry_s; /* Known once the invites are written. */
};

struct request {
    const char *source;
    const char *hosts, *names, *size;
    uint64_t port;
    uint64_t valid_ms; /* The lifetime of the certificate. 0: the default. */
    bool replaces, force;
};
/* clang-format off */
#define CERTIFICATE_OPTIONS(request)                                                               \
    ADMIN_TEXT_OPTION("--names", "NAMES",                                                          \
        "further names or IP addresses by which clients reach routers, such as a load balancer's", \
        &(request).names),                                                                         \
    ADMIN_TEXT_OPTION("--standby-of", "DIR",                                                       \
        "take the CA, the names and the password from this profile, so that its clients can use "  \
        "both clusters",                                                                           \
        &(request).source),                                                                        \
    {"--days", ADMIN_OPTION_DURATION_OR_DAYS, "DURATION",                                          \
     "how long the routers' certificate is valid (365d)",                                          \
     &(request).valid_ms, BASE_DAY_MS, ADMIN_CA_DAYS * BASE_DAY_MS}
#define SIZE_OPTION(size)                                                                          \
    ADMIN_TEXT_OPTION("--size", "HOW",                                                             \
        "what a first torc-setup starts. auto: as many nodes and routers as suit the machine, with " \
        "a port for each node; one: one of each (the last choice; at first one)",                  \
        &(size))
#define PROFILE_OPTION                                                                             \
    ADMIN_CLUSTER_OPTION("--profile", "DIR",                                                       \
        "the directory that `cluster new` made (TORC_PROFILE)", &admin_key_options.profile)
/* clang-format on */

static struct admin_text path_of(const struct profile *profile, const char *name)
{
    return admin_text("%s/%s", profile->dir, name);
}

/* The source's CA comes into the profile only together with the certificate that it has issued. */
static struct admin_text ca_path_of(const struct profile *profile, const char *name)
{
    return admin_text("%s/%s", profile->source.dir != NULL ? profile->source.dir : profile->dir,
                      name);
}

/* ---- Hosts and names ---- */

static int add_name(struct profile *profile, const char *name)
{
    char address[NET_CLUSTER_SEED_SIZE], host[NET_ADDRESS_HOST_SIZE];
    if (admin_host_read(name, host))
        name = host;
    if (!admin_host_address(strncmp(name, "*.", 2) == 0 ? name + 2 : name, 1, address))
        return admin_refuse("'%s' cannot be in a certificate; it must be a name such as "
                            "db.example.org or *.example.org, or an IP address",
                            name);
    for (size_t i = 0; i < profile->name_count; i++) {
        if (strcasecmp(profile->names[i], name) == 0)
            return 0;
    }
    if (profile->name_count == NAMES_MAX)
        return admin_refuse("the certificate takes at most %d further names; use a wildcard such "
                            "as *.example.org",
                            NAMES_MAX);
    admin_store(profile->names[profile->name_count++], NET_ADDRESS_HOST_SIZE, "%s", name);
    return 0;
}

/* A host for which the seeds have no room is only a name of the certificate. */
static int add_host(struct profile *profile, const char *host, unsigned port)
{
    struct net_cluster_file *file = &profile->cluster;
    char address[NET_CLUSTER_SEED_SIZE];
    if (!admin_host_address(host, port, address))
        return admin_refuse("--hosts: '%s' is no host; it must be a name or an IP address of at "
                            "most %d characters, without a port, such as db1.example.org",
                            host, NET_CLUSTER_SEED_SIZE - (int)sizeof("tcp://:65535"));
    if (admin_host_port(file, host) != 0)
        return 0;
    if (file->seed_count == NET_CLUSTER_SEEDS_MAX)
        return add_name(profile, host);
    memcpy(file->seeds[file->seed_count++], address, sizeof(address));
    return 0;
}

/* Adds each word of a list: as a host whose first node has this port, or as a name if the port is 0. */
static int add_each(struct profile *profile, const char *list, unsigned port)
{
    char *copy = strdup(list != NULL ? list : ""), *rest = copy, *word;
    int code = 0;
    TORC_ASSERT(copy != NULL);
    while (code == 0 && (word = strsep(&rest, HOST_SEPARATORS)) != NULL) {
        if (word[0] != '\0')
            code = port != 0 ? add_host(profile, word, port) : add_name(profile, word);
    }
    free(copy);
    return code;
}

static int add_requested(struct profile *profile, const struct request *request)
{
    int code = add_each(profile, request->hosts, (unsigned)request->port);
    return code != 0 ? code : add_each(profile, request->names, 0 /* port */);
}

static int read_names(struct profile *profile)
{
    static struct net_small_file file;
    enum torc_status status =
        net_small_file_read_text(path_of(profile, "names").text, admin_why, &file);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? 0 : admin_refuse("%s", admin_why);
    return add_each(profile, admin_text_of(admin_file_bytes(&file)).text, 0 /* port */);
}

/* Returns localhost's names, the hosts of the seeds and the further names, followed by NULL. */
static const char *const *all_names(const struct profile *profile, size_t *ret_count)
{
    static char hosts[NET_CLUSTER_SEEDS_MAX][NET_ADDRESS_HOST_SIZE];
    static const char *all[LOCAL_NAMES + NET_CLUSTER_SEEDS_MAX + NAMES_MAX + 1] = {
        "localhost", "127.0.0.1", "::1"};
    size_t count = LOCAL_NAMES;
    for (size_t i = 0; i < profile->cluster.seed_count; i++)
        all[count++] = net_address_host(profile->cluster.seeds[i], hosts[i]);
    for (size_t i = 0; i < profile->name_count; i++)
        all[count++] = profile->names[i];
    all[count] = NULL;
    *ret_count = count;
    return all;
}

/* Valid until the profile gets further hosts or names. */
static struct admin_review_hosts hosts_of(const struct profile *profile)
{
    size_t count;
    const char *const *all = all_names(profile, &count);
    return (struct admin_review_hosts){all + LOCAL_NAMES, count - LOCAL_NAMES};
}

/* ---- The size of machines ---- */

static int choose_size(struct profile *profile, const char *word)
{
    profile->has_new_size = word != NULL;
    if (word != NULL && !admin_invite_size_read(word, &profile->is_auto))
        return admin_refuse("--size is '%s'; it must be auto or one", word);
    return 0;
}

static int read_size(struct profile *profile)
{
    static struct net_small_file file;
    struct admin_text path = path_of(profile, "size");
    enum torc_status status = net_small_file_read_text(path.text, admin_why, &file);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? 0 : admin_refuse("%s", admin_why);
    struct admin_text word = admin_text_of(admin_file_bytes(&file));
    word.text[strcspn(word.text, HOST_SEPARATORS)] = '\0';
    if (!admin_invite_size_read(word.text, &profile->is_auto))
        return admin_refuse("%s must have the word auto or one", path.text);
    return 0;
}

/* Hosts for which the seeds have no room are among the names. Other names then count too, which only leaves room. */
static uint16_t host_count(const struct profile *profile)
{
    bool is_full = profile->cluster.seed_count == NET_CLUSTER_SEEDS_MAX;
    return (uint16_t)(admin_host_count(&profile->cluster) + (is_full ? profile->name_count : 0));
}

/* ---- New contents, in memory ---- */

static int put(struct profile *profile, enum admin_invite_file which,
               const struct base_builder *content, bool keeps_old)
{
    struct net_small_file *file = &profile->invite.files[which];
    if (content->size > sizeof(file->bytes))
        return admin_refuse("%s would have more than 16KiB; use fewer or shorter names, or a "
                            "wildcard such as *.example.org",
                            admin_invite_names[which]);
    memcpy(file->bytes, content->data, content->size);
    file->size = content->size;
    profile->changes[which] = (struct change){.is_new = true, .keeps_old = keeps_old};
    return 0;
}

static int issue(struct profile *profile, uint64_t days, bool keeps_old)
{
    struct admin_text ca_cert = ca_path_of(profile, "ca.crt");
    struct admin_text ca_key = ca_path_of(profile, "ca.key");
    const struct tls_issue_files authority = {ca_cert.text, ca_key.text};
    struct tls_issue_texts texts = tls_issue_texts_empty();
    size_t count;
    if (tls_issue_server_texts(&authority, all_names(profile, &count),
                               days != 0 ? (uint32_t)days : ADMIN_CERTIFICATE_DAYS, admin_why,
                               &texts) != TORC_OK)
        return admin_fail("%s", admin_why);
    int code = put(profile, ADMIN_INVITE_TLS_KEY, &texts.key, keeps_old);
    if (code == 0)
        code = put(profile, ADMIN_INVITE_TLS_CERT, &texts.cert, keeps_old);
    tls_issue_texts_fini(&texts);
    return code;
}

/* The new text lacks the operator's comments, so a file with any edits is kept. */
static int put_cluster_file(struct profile *profile, const struct net_cluster_file *before)
{
    static struct net_small_file found;
    struct base_builder text = base_builder_empty(base_allocator_system());
    net_cluster_file_format(before, &text);
    bool is_plain = admin_file_try(path_of(profile, "cluster.yaml").text, &found) &&
                    base_bytes_equal(admin_file_bytes(&found), base_builder_bytes(&text));
    base_builder_clear(&text);
    net_cluster_file_format(&profile->cluster, &text);
    int code = put(profile, ADMIN_INVITE_CLUSTER_FILE, &text, !is_plain);
    base_builder_fini(&text);
    return code;
}

static int read_other_files(struct profile *profile)
{
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++) {
        if (!profile->changes[i].is_new &&
            net_small_file_read_text(path_of(profile, admin_invite_names[i]).text, admin_why,
                                     &profile->invite.files[i]) != TORC_OK)
            return admin_refuse("%s", admin_why);
    }
    return 0;
}

/* ---- A standby's profile ---- */

/* The source's hosts become names, since an operator may move a host's name or address to the other site. */
static int add_source_names(struct profile *profile)
{
    const struct admin_source_profile *source = &profile->source;
    char host[NET_ADDRESS_HOST_SIZE];
    int code =
        add_each(profile, admin_text_of(admin_file_bytes(&source->names)).text, 0 /* port */);
    for (size_t i = 0; i < source->cluster.seed_count && code == 0; i++) {
        net_address_host(source->cluster.seeds[i], host);
        code = admin_host_port(&profile->cluster, host) == 0 ? add_name(profile, host) : 0;
    }
    return code;
}

/* Gives the profile a certificate that the source's clients accept. */
static int follow_source(struct profile *profile, uint64_t days, bool keeps_old)
{
    struct admin_source_profile *source = &profile->source;
    if (add_source_names(profile) != 0)
        return 2;
    if (source->can_issue)
        return issue(profile, days, keeps_old);
    if (days != 0)
        return admin_refuse("%s cannot issue its certificate, so the standby gets a copy of it; "
                            "leave --days out",
                            source->dir);
    profile->invite.files[ADMIN_INVITE_TLS_KEY] = source->key;
    profile->invite.files[ADMIN_INVITE_TLS_CERT] = source->cert;
    profile->changes[ADMIN_INVITE_TLS_KEY] = profile->changes[ADMIN_INVITE_TLS_CERT] =
        (struct change){.is_new = true, .keeps_old = keeps_old};
    return 0;
}

static void link_with_source(const struct profile *profile, const char *dir, const char *names)
{
    admin_source_profile_link(&profile->source, dir, profile->cluster.cluster);
    printf("Clients need no other settings for %s than for %s: both have the same ca.crt and "
           "password.\n",
           dir, profile->source.dir);
    admin_source_profile_check_names(&profile->source, names);
}

/* ---- The invites ---- */

/* NULL: the profile has no invite of this cluster. */
static const struct admin_invite *previous_invite(const struct profile *profile)
{
    static struct admin_invite previous;
    FILE *in = fopen(path_of(profile, "invite").text, "re");
    if (in == NULL)
        return NULL;
    bool is_read = admin_invite_read(in, NULL /* error */, &previous);
    fclose(in);
    return is_read && memcmp(previous.cluster.cluster, profile->cluster.cluster,
                             NET_CLUSTER_ID_SIZE) == 0
               ? &previous
               : NULL;
}

static int add_file(const struct profile *profile, struct admin_batch *batch, const char *name,
                    struct admin_batch_file file)
{
    struct net_file_owner owner;
    struct admin_text path = path_of(profile, name);
    file.path = path.text;
    file.owner = admin_cluster_files_owner(profile->dir, &owner);
    file.mode = strcmp(name, "cluster.yaml") == 0 || strcmp(name, "tls.crt") == 0
                    ? ADMIN_BATCH_PUBLIC
                    : ADMIN_BATCH_SECRET;
    return admin_batch_add(batch, &file);
}

/* Empties the text. */
static int add_text(const struct profile *profile, struct admin_batch *batch, const char *name,
                    struct base_builder *text)
{
    int code = add_file(profile, batch, name,
                        (struct admin_batch_file){.content = base_builder_bytes(text)});
    base_builder_clear(text);
    return code;
}

static int add_files(struct profile *profile, struct admin_batch *batch, struct base_builder *text)
{
    if (profile->source.dir != NULL &&
        admin_source_profile_copy(&profile->source, profile->dir, batch) != 0)
        return 1;
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++) {
        const struct admin_batch_file file = {.content = admin_invite_content(&profile->invite, i),
                                              .keeps_old = profile->changes[i].keeps_old};
        if (profile->changes[i].is_new &&
            add_file(profile, batch, admin_invite_names[i], file) != 0)
            return 1;
    }
    for (size_t i = 0; profile->has_new_names && i < profile->name_count; i++)
        base_builder_format(text, "%s\n", profile->names[i]);
    if (profile->has_new_names && add_text(profile, batch, "names", text) != 0)
        return 1;
    const struct admin_batch_file size = {
        .content = base_bytes_text(profile->is_auto ? "auto\n" : "one\n")};
    if (profile->has_new_size && add_file(profile, batch, "size", size) != 0)
        return 1;
    admin_invite_write(&profile->invite, text);
    if (add_text(profile, batch, "invite", text) != 0)
        return 1;
    profile->invite.files[ADMIN_INVITE_CLUSTER_KEY].size = 0;
    admin_invite_write(&profile->invite, text);
    return add_text(profile, batch, "invite-router", text);
}

/* Checks the profile as it would be, and only then writes its new files and both invites. */
static int publish(struct profile *profile, bool agreed)
{
    static struct admin_invite parsed;
    struct admin_batch batch;
    if (read_other_files(profile) != 0)
        return 2;
    const struct admin_invite *previous = previous_invite(profile);
    /* Machines refuse an older invite, and this machine's clock may have been ahead. */
    profile->invite.made_ms = admin_unix_ms();
    if (previous != NULL && previous->made_ms >= profile->invite.made_ms)
        profile->invite.made_ms = previous->made_ms + 1;
    profile->invite.cluster = profile->cluster;
    if (previous != NULL)
        admin_retired_inherit(previous, &profile->invite);
    profile->invite.auto_hosts = profile->is_auto ? host_count(profile) : 0;
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_invite_write(&profile->invite, &text);
    struct admin_error error = {0};
    int code = admin_invite_parse(base_builder_bytes(&text), &error, &parsed)
                   ? admin_review_invite(&profile->invite, previous, profile->dir,
                                         ca_path_of(profile, "ca.crt").text, hosts_of(profile),
                                         agreed, &profile->expiry_s)
                   : admin_refuse("the files of %s make no invite: %s", profile->dir, error.text);
    base_builder_clear(&text);
    if (code == 0) {
        admin_batch_begin(&batch);
        code = admin_batch_end(&batch, add_files(profile, &batch, &text));
    }
    base_builder_fini(&text);
    return code;
}

/* ---- cluster new ---- */

static int fill(struct profile *profile, uint64_t days)
{
    static struct admin_cluster_files files;
    char password[ADMIN_CLUSTER_PASSWORD_SIZE];
    base_entropy_fill(profile->cluster.cluster, NET_CLUSTER_ID_SIZE);
    const struct admin_text subject =
        admin_text("torc %s", admin_id_text(profile->cluster.cluster, NET_CLUSTER_ID_SIZE).text);
    files.cluster = profile->cluster;
    admin_cluster_password_make(password);
    int code = admin_cluster_files_make(profile->dir, &files);
    profile->cluster = files.cluster;
    profile->has_new_names = true;
    if (code == 0 && profile->source.shared[ADMIN_SHARED_PASSWORD].size == 0 &&
        net_small_file_make(path_of(profile, "password").text, base_bytes_text(password),
                            ADMIN_BATCH_SECRET, admin_why) != TORC_OK)
        code = admin_fail("%s", admin_why);
    if (code == 0 && profile->source.dir != NULL)
        code = follow_source(profile, days, false /* keeps_old */);
    else if (code == 0)
        code = admin_cluster_ca_make(profile->dir, subject.text) != 0
                   ? 1
                   : issue(profile, days, false /* keeps_old */);
    return code != 0 ? code : publish(profile, true /* agreed */);
}

/* Fills another directory and renames it, so that a profile is whole or missing. */
static int make(struct profile *profile, const char *dir, uint64_t days)
{
    ADMIN_STORE(profile->dir, "%s.unfinished-XXXXXX", dir);
    if (mkdtemp(profile->dir) == NULL)
        return admin_refuse("cannot make the directory %s: %s", dir, strerror(errno));
    int code = fill(profile, days);
    int parent = open(path_of(profile, "..").text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (code == 0 && rename(profile->dir, dir) != 0)
        code = admin_refuse("cannot make the profile %s: %s; name a directory that does not exist",
                            dir, strerror(errno));
    if (code != 0)
        admin_cluster_folder_remove(profile->dir);
    else if (parent < 0 || fsync(parent) != 0)
        code = admin_fail("cannot sync the directory that has %s: %s", dir, strerror(errno));
    if (parent >= 0)
        close(parent);
    return code;
}

/* Prints the commands that take an invite to the hosts. A host names the same harms again, and has no terminal. */
static void print_setups(const struct profile *profile, const char *dir)
{
    for (size_t i = 0; i < profile->cluster.seed_count; i++)
        printf("  ssh %s sudo torc-setup %s<%s/invite\n",
               admin_address_host(profile->cluster.seeds[i]).text,
               admin_has_agreed() ? "--yes " : "", admin_word(dir).text);
}

static bool is_in_pods(const struct profile *profile)
{
    struct admin_pod pod;
    return admin_names_pod(profile->cluster.seeds[0], &pod);
}

static void print_next_steps(const struct profile *profile, const char *dir)
{
    printf("%s is the profile of the new cluster %s.\n"
           "It has the cluster's keys and password: keep it secret, and keep a copy.\n",
           dir, admin_id_text(profile->cluster.cluster, NET_CLUSTER_ID_SIZE).text);
    if (profile->cluster.seed_count < 3)
        printf("note: a cluster needs three hosts to keep serving when one of them fails\n");
    if (is_in_pods(profile)) {
        printf("\nNext, put these files into Secrets, as docs/run/kubernetes.md shows.\n");
        return;
    }
    printf("\nNext, set up each machine (without root: torc-setup --dir DIR):\n");
    print_setups(profile, dir);
    printf("Then create the cluster:\n  torc-admin init --profile %s\n", admin_word(dir).text);
}

int admin_cluster_new_main(int argc, char **argv)
{
    static struct profile profile;
    struct request request = {.port = NODE_PORT};
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION(
            "--hosts", "HOSTS",
            "names or IP addresses of the machines that will run nodes, with commas between",
            &request.hosts),
        {"--port", ADMIN_OPTION_NUMBER, "PORT", "the port of the first node on each host (7401)",
         &request.port, 1024, ADMIN_HOST_PORT_MAX},
        SIZE_OPTION(request.size),
        CERTIFICATE_OPTIONS(request),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster new DIR --hosts HOSTS [OPTIONS]",
        "Makes the profile of a new cluster: a directory with its id, keys, certificate authority\n"
        "and password, and the invites that torc-setup reads. It asks no machine.\n"
        "docs/run/first-cluster.md has the next steps.\n",
        "  torc-admin cluster new prod --hosts a,b,c --size auto\n"
        "  torc-admin cluster new prod --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --names db.example.org\n"
        "  torc-admin cluster new dr --hosts x,y,z --standby-of prod\n",
        1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    char *dir = argv[1];
    memset(&profile, 0, sizeof(profile));
    for (size_t size = strlen(dir); size > 1 && dir[size - 1] == '/'; size--)
        dir[size - 1] = '\0';
    if (dir[0] == '\0' || strlen(dir) > DIR_SIZE - sizeof(".unfinished-XXXXXX"))
        return admin_refuse("DIR must be the name of a new directory, such as prod");
    if (admin_has_file(dir, "cluster.yaml"))
        return admin_refuse("%s has the files of a cluster already, and stays as it is. Continue "
                            "with torc-setup, or name a new directory",
                            dir);
    code = choose_size(&profile, request.size) != 0 ? 2 : add_requested(&profile, &request);
    if (code == 0 && profile.cluster.seed_count == 0)
        code = admin_refuse("--hosts must name the machines, such as --hosts a,b,c");
    if (code == 0 && profile.name_count > 0 && request.names == NULL)
        printf("note: only the first %d hosts are seeds; the others need `torc-setup --host`, and "
               "`grow` after `init`\n",
               NET_CLUSTER_SEEDS_MAX);
    if (code == 0 && request.source != NULL)
        code = admin_source_profile_read(request.source, &profile.source);
    sigset_t signals;
    admin_interrupts_hold(&signals); /* An unfinished directory would stay, with secrets in it. */
    if (code == 0)
        code = make(&profile, dir, request.valid_ms / BASE_DAY_MS);
    admin_interrupts_restore(&signals);
    if (code == 0 && request.source != NULL)
        link_with_source(&profile, dir, request.names);
    if (code == 0)
        print_next_steps(&profile, dir);
    return code;
}

/* ---- cluster cert, cluster invite ---- */

/* Call close_profile afterwards, also after a failure. */
static int open_profile(struct profile *profile, const char *dir, bool locks)
{
    memset(profile, 0, sizeof(*profile));
    profile->lock_fd = -1;
    if (dir == NULL || strlen(dir) >= DIR_SIZE)
        return admin_refuse("--profile (or TORC_PROFILE) must be the directory that `cluster new` "
                            "made");
    ADMIN_STORE(profile->dir, "%s", dir);
    profile->lock_fd = locks ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (profile->lock_fd >= 0 && !admin_lock(profile->lock_fd))
        return admin_fail("another command uses the profile %s; wait until it has finished", dir);
    if (net_cluster_file_read(path_of(profile, "cluster.yaml").text, admin_why,
                              &profile->cluster) != TORC_OK)
        return admin_refuse("%s", admin_why);
    return read_size(profile) != 0 ? 2 : read_names(profile);
}

static void close_profile(struct profile *profile)
{
    if (profile->lock_fd >= 0)
        close(profile->lock_fd);
    explicit_bzero(profile, sizeof(*profile));
}

int admin_cluster_invites_write(const char *dir)
{
    static struct profile profile;
    int code = open_profile(&profile, dir, false /* locks */);
    if (code == 0)
        code = publish(&profile, true /* agreed */);
    close_profile(&profile);
    return code;
}

static int renew_invites(struct profile *profile)
{
    int code = publish(profile, false /* agreed */);
    if (code != 0)
        return code;
    printf("%s/tls.crt %s valid until %s.\n", profile->dir,
           profile->changes[ADMIN_INVITE_TLS_CERT].is_new ? "is new, and" : "is",
           admin_date((uint64_t)profile->expiry_s * 1000, "an unknown date").text);
    if (is_in_pods(profile)) {
        printf(
            "Put tls.crt and tls.key into the routers' Secret, as docs/run/kubernetes.md shows.\n");
        return 0;
    }
    printf("The invites in %s are new. Give one to each machine, also to those with routers "
           "alone:\n",
           profile->dir);
    print_setups(profile, profile->dir);
    return 0;
}

#define OWN_HELP                                                                                   \
    "from your CA, put it and its key into the profile as tls.crt and tls.key, and run "
#define REPLACE_HELP                                                                               \
    "--replace makes one with the profile's CA instead, which clients must then trust"

/* Checks that the operator's certificate has the names that the request adds. `had_hosts`: it has one of the
 * earlier seeds. If it has none, clients reach the routers in another way, as through a load balancer. */
static int check_own_names(const struct profile *profile, const struct request *request,
                           const struct tls_context *context, bool had_hosts)
{
    static struct profile added;
    struct admin_text lacking;
    const struct request needed = {
        .hosts = had_hosts ? request->hosts : NULL, .names = request->names, .port = request->port};
    memset(&added, 0, sizeof(added));
    if (add_requested(&added, &needed) != 0)
        return 2;
    if (request->force || admin_review_lacking(context, NULL, hosts_of(&added), &lacking) == 0)
        return 0;
    return admin_refuse(
        "%s/tls.crt is your own certificate, and lacks %s; nothing was changed. Get "
        "one with all names " OWN_HELP "this command again. --force continues "
        "without these names, and " REPLACE_HELP,
        profile->dir, lacking.text);
}

/* The profile cannot make the operator's certificate again. So it stays, and only the lists grow. */
static int keep_own_certificate(struct profile *profile, const struct request *request)
{
    if (request->valid_ms != 0 || (request->hosts == NULL && request->names == NULL))
        return admin_refuse("%s/tls.crt is not from the profile's CA, so this command cannot renew "
                            "it; nothing was changed. Get a new one " OWN_HELP "%s. " REPLACE_HELP,
                            profile->dir, ADMIN_COMMAND("cluster invite"));
    if (read_other_files(profile) != 0)
        return 2;
    struct tls_context *context = admin_review_load(&profile->invite, profile->dir, admin_why);
    if (context == NULL)
        return admin_refuse("no router could start: %s; nothing was changed", admin_why);
    struct admin_review_hosts seeds = {hosts_of(profile).items, profile->cluster.seed_count};
    bool had_hosts =
        admin_review_lacking(context, NULL /* old */, seeds, &(struct admin_text){}) < seeds.count;
    int code = check_own_names(profile, request, context, had_hosts);
    tls_context_free(context);
    return code != 0 ? code : add_requested(profile, request);
}

/* A key that does not match may be the operator's, whose certificate was still to come. */
static bool has_matching_key(const struct profile *profile)
{
    struct tls_context *context = admin_review_load_files(
        path_of(profile, "tls.crt").text, path_of(profile, "tls.key").text, admin_why);
    bool matches = context != NULL;
    tls_context_free(context);
    return matches;
}

/* A machine may get its name later, so this is no error. */
static void warn_of_unresolved(const char *hosts)
{
    char *copy = strdup(hosts != NULL ? hosts : ""), *rest = copy, *host;
    TORC_ASSERT(copy != NULL);
    while ((host = strsep(&rest, HOST_SEPARATORS)) != NULL) {
        struct addrinfo *found;
        char plain[NET_ADDRESS_HOST_SIZE];
        if (!admin_host_read(host, plain))
            continue;
        if (getaddrinfo(plain, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) == 0)
            freeaddrinfo(found);
        else
            fprintf(stderr,
                    "warning: the host '%s' does not resolve on this machine. If it is a typo, "
                    "delete it from the profile's cluster.yaml or names, and run this command "
                    "with the right name.\n",
                    host);
    }
    free(copy);
}

static int take_source(struct profile *profile, const struct request *request, bool keeps_old)
{
    if (admin_source_profile_read(request->source, &profile->source) != 0)
        return 2;
    if (memcmp(profile->source.cluster.cluster, profile->cluster.cluster, NET_CLUSTER_ID_SIZE) == 0)
        return admin_refuse("--profile and --standby-of name the same cluster");
    if (request->replaces)
        return admin_refuse("--standby-of replaces the certificate in any case; leave --replace "
                            "out");
    /* The last step of that rotation would put its own CA back. */
    if (access(path_of(profile, "rotation-clients").text, F_OK) == 0)
        return admin_refuse("%s is in the middle of %s; finish that first", profile->dir,
                            ADMIN_COMMAND("cluster rotate clients"));
    return add_requested(profile, request) != 0
               ? 2
               : follow_source(profile, request->valid_ms / BASE_DAY_MS, keeps_old);
}

static int renew_certificate(struct profile *profile, struct request *request)
{
    static struct net_cluster_file before;
    size_t name_count = profile->name_count;
    before = profile->cluster;
    request->port = net_address_port(before.seeds[0]);
    struct admin_text cert = path_of(profile, "tls.crt");
    bool is_made_here = tls_issue_has_made(cert.text, path_of(profile, "ca.crt").text);
    bool keeps_old = !is_made_here || !has_matching_key(profile);
    int code;
    if (request->source != NULL) {
        code = take_source(profile, request, keeps_old);
    } else if (is_made_here || request->replaces ||
               (access(cert.text, F_OK) != 0 && errno == ENOENT)) {
        code = add_requested(profile, request);
        if (code == 0)
            code = issue(profile, request->valid_ms / BASE_DAY_MS, keeps_old);
    } else {
        code = keep_own_certificate(profile, request);
    }
    profile->has_new_names = profile->name_count > name_count;
    if (code == 0 && profile->cluster.seed_count > before.seed_count)
        code = put_cluster_file(profile, &before);
    if (code == 0)
        code = renew_invites(profile);
    if (code == 0 && request->source != NULL)
        link_with_source(profile, profile->dir, request->names);
    if (code == 0)
        warn_of_unresolved(request->hosts);
    return code;
}

int admin_cluster_cert_main(int argc, char **argv)
{
    static struct profile profile;
    struct request request = {0};
    const struct admin_option options[] = {
        PROFILE_OPTION,
        ADMIN_TEXT_OPTION("--hosts", "HOSTS",
                          "further machines that will run nodes; they also become seeds",
                          &request.hosts),
        CERTIFICATE_OPTIONS(request),
        ADMIN_FLAG_OPTION(
            "--replace",
            "replace your own certificate by one from the profile's CA; yours stays as tls.crt.old",
            &request.replaces),
        ADMIN_FLAG_OPTION("--force", "add hosts and names that your own certificate lacks",
                          &request.force),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster cert --profile DIR [OPTIONS]",
        "Makes a new certificate for the routers, and new invites. The certificate is for "
        "localhost,\n"
        "the seeds of DIR/cluster.yaml and the lines of DIR/names; the options add to those "
        "files.\n"
        "A machine gets it when torc-setup reads a new invite, and its routers load it without a\n"
        "restart. Clients keep their ca.crt.\n\n"
        "A certificate from your own CA stays as it is, and --hosts only adds the seeds.\n\n"
        "--standby-of replaces the profile's CA and password, and keeps them as NAME.old. Repeat "
        "it\n"
        "when the source has got further names or another CA "
        "(docs/run/standby.md).\n" ADMIN_EXIT_HELP,
        "  torc-admin cluster cert --profile prod\n"
        "  torc-admin cluster cert --profile prod --hosts d\n"
        "  torc-admin cluster cert --profile dr --standby-of prod\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = open_profile(&profile, admin_keys_profile(), true /* locks */);
    if (code == 0)
        code = renew_certificate(&profile, &request);
    close_profile(&profile);
    return code;
}

int admin_cluster_invite_main(int argc, char **argv)
{
    static struct profile profile;
    const char *size = NULL;
    const struct admin_option options[] = {PROFILE_OPTION, SIZE_OPTION(size)};
    static const struct admin_usage usage = {
        "torc-admin cluster invite --profile DIR [--size HOW] [--yes]",
        "Writes DIR/invite and DIR/invite-router again. Run it when you have changed "
        "cluster.yaml,\n"
        "cluster.key, router.key, tls.crt or tls.key in DIR.\n\n"
        "It refuses files with which no router could serve. If the change can lock clients or\n"
        "nodes out, as another CA does, it needs a yes, and so does torc-setup.\n" ADMIN_EXIT_HELP,
        "  torc-admin cluster invite --profile prod\n", 0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = open_profile(&profile, admin_keys_profile(), true /* locks */);
    if (code == 0)
        code = choose_size(&profile, size);
    if (code == 0)
        code = renew_invites(&profile);
    close_profile(&profile);
    return code;
}
