/* The commands that make a profile and keep its certificate and invites up to date. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/cluster/commands.h"
#include "admin/cluster/files.h"
#include "admin/cluster/hosts.h"
#include "admin/cluster/invite.h"
#include "base/assert.h"
#include "tls/issue.h"

enum {
    AUTHORITY_DAYS = 3650,
    CERTIFICATE_DAYS = 365,
    NODE_PORT = 7401,
    NAMES_MAX = 300,
    DIR_SIZE = 1024,
    SECRET = S_IRUSR | S_IWUSR,
};

struct profile {
    char dir[DIR_SIZE];
    struct net_cluster_file cluster;
    /* The certificate has these names, beside the hosts of the seeds. */
    char names[NAMES_MAX][NET_ADDRESS_HOST_SIZE];
    size_t name_count;
};

struct request {
    const char *hosts, *names;
    uint64_t port, days;
};
/* clang-format off */
#define CERTIFICATE_OPTIONS(request)                                                               \
    {"--names", ADMIN_OPTION_TEXT, "NAMES",                                                        \
     "further names or IP addresses by which clients reach routers, such as a load balancer's",    \
     &(request).names, 0, 0},                                                                      \
    {"--days", ADMIN_OPTION_NUMBER, "N", "how long the routers' certificate is valid (365)",       \
     &(request).days, 1, AUTHORITY_DAYS}
#define PROFILE_OPTION                                                                             \
    {"--profile", ADMIN_OPTION_CLUSTER, "DIR",                                                     \
     "the directory that `cluster new` made (TORC_PROFILE)", &admin_key_options.profile, 0, 0}
/* clang-format on */

static const char *path_of(const struct profile *profile, const char *name, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%s", profile->dir, name);
    return path;
}

static int write_secret(const struct profile *profile, const char *name, struct base_bytes content)
{
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    if (net_small_file_replace(path_of(profile, name, path), content, SECRET, NULL, error) !=
        TORC_OK)
        return admin_fail("%s", error);
    return 0;
}

/* ---- Hosts and names ---- */

static int add_name(struct profile *profile, const char *name)
{
    char address[NET_CLUSTER_SEED_SIZE];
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
    snprintf(profile->names[profile->name_count++], NET_ADDRESS_HOST_SIZE, "%s", name);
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
    while (code == 0 && (word = strsep(&rest, ", \t\r\n")) != NULL) {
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
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE], text[sizeof(file.bytes) + 1];
    enum torc_status status =
        net_small_file_read_text(path_of(profile, "names", path), error, &file);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? 0 : admin_refuse("%s", error);
    snprintf(text, sizeof(text), "%.*s", (int)file.size, (const char *)file.bytes);
    return add_each(profile, text, 0 /* port */);
}

static int write_names(const struct profile *profile)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < profile->name_count; i++)
        base_builder_format(&text, "%s\n", profile->names[i]);
    int code = write_secret(profile, "names", base_builder_bytes(&text));
    base_builder_fini(&text);
    return code;
}

static int replace_cluster_file(const struct profile *profile)
{
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    if (net_cluster_file_replace(path_of(profile, "cluster.yaml", path), &profile->cluster,
                                 error) != TORC_OK)
        return admin_fail("%s", error);
    return 0;
}

/* ---- The certificate and the invites ---- */

static int issue(const struct profile *profile, uint64_t days, bool with_authority)
{
    char ca_cert[PATH_MAX], ca_key[PATH_MAX], cert[PATH_MAX], key[PATH_MAX];
    char hosts[NET_CLUSTER_SEEDS_MAX][NET_ADDRESS_HOST_SIZE], text[TLS_TEXT_SIZE];
    char id[33], subject[64];
    const struct tls_issue_files authority = {path_of(profile, "ca.crt", ca_cert),
                                              path_of(profile, "ca.key", ca_key)};
    const struct tls_issue_files router = {path_of(profile, "tls.crt", cert),
                                           path_of(profile, "tls.key", key)};
    const char *all[3 + NET_CLUSTER_SEEDS_MAX + NAMES_MAX + 1] = {"localhost", "127.0.0.1", "::1"};
    size_t count = 3;
    for (size_t i = 0; i < profile->cluster.seed_count; i++) {
        admin_host_of(profile->cluster.seeds[i], hosts[i]);
        all[count++] = hosts[i];
    }
    for (size_t i = 0; i < profile->name_count; i++)
        all[count++] = profile->names[i];
    snprintf(subject, sizeof(subject), "torc %s",
             admin_id_text(profile->cluster.cluster, NET_CLUSTER_ID_SIZE, id));
    if (with_authority && tls_issue_authority(&authority, subject, AUTHORITY_DAYS, text) != TORC_OK)
        return admin_fail("%s", text);
    if (tls_issue_server(&router, &authority, all, (uint32_t)days, text) != TORC_OK)
        return admin_fail("%s", text);
    return 0;
}

static int write_invite(const struct profile *profile, const char *name,
                        const struct admin_invite *invite)
{
    static struct admin_invite parsed;
    char error[NET_KEY_ERROR_SIZE];
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_invite_write(invite, &text);
    int code = admin_invite_parse(base_builder_bytes(&text), error, &parsed)
                   ? write_secret(profile, name, base_builder_bytes(&text))
                   : admin_refuse("the files of %s make no invite: %s", profile->dir, error);
    base_builder_fini(&text);
    return code;
}

static int write_invites(const struct profile *profile)
{
    static struct admin_invite invite;
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    invite.made_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++) {
        path_of(profile, admin_invite_names[i], path);
        if (net_small_file_read_text(path, error, &invite.files[i]) != TORC_OK)
            return admin_refuse("%s", error);
    }
    int code = write_invite(profile, "invite", &invite);
    invite.files[ADMIN_INVITE_CLUSTER_KEY].size = 0;
    return code != 0 ? code : write_invite(profile, "invite-router", &invite);
}

/* ---- cluster new ---- */

static int fill(struct profile *profile, uint64_t days)
{
    static struct admin_cluster_files files;
    char password[ADMIN_CLUSTER_PASSWORD_SIZE];
    ssize_t got = getrandom(profile->cluster.cluster, NET_CLUSTER_ID_SIZE, 0);
    TORC_ASSERT(got == NET_CLUSTER_ID_SIZE);
    files.cluster = profile->cluster;
    admin_cluster_password_make(password);
    int code = admin_cluster_files_make(profile->dir, &files);
    if (code == 0)
        code = write_secret(profile, "password", base_bytes_text(password));
    if (code == 0)
        code = write_names(profile);
    if (code == 0)
        code = issue(profile, days, true /* with_authority */);
    return code != 0 ? code : write_invites(profile);
}

static void remove_unfinished(const char *dir)
{
    DIR *entries = opendir(dir);
    if (entries == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;)
        unlinkat(dirfd(entries), entry->d_name, 0);
    closedir(entries);
    rmdir(dir);
}

/* Fills another directory and renames it, so that a profile is whole or missing. */
static int make(struct profile *profile, const char *dir, uint64_t days)
{
    char path[PATH_MAX];
    snprintf(profile->dir, sizeof(profile->dir), "%s.unfinished-XXXXXX", dir);
    if (mkdtemp(profile->dir) == NULL)
        return admin_refuse("cannot make the directory %s: %s", dir, strerror(errno));
    int code = fill(profile, days);
    int parent = open(path_of(profile, "..", path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (code == 0 && rename(profile->dir, dir) != 0)
        code = admin_refuse("cannot make the profile %s: %s; name a directory that does not exist",
                            dir, strerror(errno));
    if (code != 0)
        remove_unfinished(profile->dir);
    else if (parent < 0 || fsync(parent) != 0)
        code = admin_fail("cannot sync the directory that has %s: %s", dir, strerror(errno));
    if (parent >= 0)
        close(parent);
    return code;
}

/* Prints the commands that take an invite to the hosts. */
static void print_setups(const struct profile *profile, const char *dir)
{
    for (size_t i = 0; i < profile->cluster.seed_count; i++) {
        char host[NET_ADDRESS_HOST_SIZE];
        admin_host_of(profile->cluster.seeds[i], host);
        printf("  ssh %s sudo torc-setup <", host);
        admin_word_write(dir, stdout);
        printf("/invite\n");
    }
}

static void print_next_steps(const struct profile *profile, const char *dir)
{
    char id[33];
    printf("%s is the profile of the new cluster %s.\n"
           "It has the cluster's keys and password: keep it secret, and keep a copy.\n",
           dir, admin_id_text(profile->cluster.cluster, NET_CLUSTER_ID_SIZE, id));
    if (profile->cluster.seed_count < 3)
        printf("note: a cluster needs three hosts to go on when one of them fails\n");
    printf("\nNext, set up each machine (without root: torc-setup --dir DIR):\n");
    print_setups(profile, dir);
    printf("Then create the cluster:\n  torc-admin init --profile ");
    admin_word_write(dir, stdout);
    printf("\n");
}

int admin_cluster_new_main(int argc, char **argv)
{
    static struct profile profile;
    struct request request = {.port = NODE_PORT, .days = CERTIFICATE_DAYS};
    const struct admin_option options[] = {
        {"--hosts", ADMIN_OPTION_TEXT, "HOSTS",
         "names or IP addresses of the machines that will run nodes, with commas between",
         &request.hosts, 0, 0},
        {"--port", ADMIN_OPTION_NUMBER, "PORT", "the port of the first node on each host (7401)",
         &request.port, 1024, ADMIN_HOST_PORT_MAX},
        CERTIFICATE_OPTIONS(request),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster new DIR --hosts HOSTS [OPTIONS]",
        "Makes the profile of a new cluster: a directory with its id, keys, certificate authority\n"
        "and password, and the invites that torc-setup reads. It asks no machine.\n"
        "docs/run/first-cluster.md has the next steps.\n",
        "  torc-admin cluster new prod --hosts a,b,c\n"
        "  torc-admin cluster new prod --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --names db.example.org\n",
        1, 1};
    size_t count;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &count);
    if (code >= 0)
        return code;
    char *dir = argv[1], path[PATH_MAX];
    for (size_t size = strlen(dir); size > 1 && dir[size - 1] == '/'; size--)
        dir[size - 1] = '\0';
    if (dir[0] == '\0' || strlen(dir) > DIR_SIZE - sizeof(".unfinished-XXXXXX"))
        return admin_refuse("DIR must be the name of a new directory, such as prod");
    snprintf(path, sizeof(path), "%s/cluster.yaml", dir);
    if (access(path, F_OK) == 0)
        return admin_refuse("%s has the files of a cluster already, and stays as it is. Go on with "
                            "torc-setup, or name a new directory",
                            dir);
    code = add_requested(&profile, &request);
    if (code == 0 && profile.cluster.seed_count == 0)
        code = admin_refuse("--hosts must name the machines, such as --hosts a,b,c");
    if (code == 0 && profile.name_count > 0 && request.names == NULL)
        printf("note: only the first %d hosts are seeds; the others need `torc-setup --host`, and "
               "`node add` after `init`\n",
               NET_CLUSTER_SEEDS_MAX);
    if (code == 0)
        code = make(&profile, dir, request.days);
    if (code == 0)
        print_next_steps(&profile, dir);
    return code;
}

/* ---- cluster cert, cluster invite ---- */

static int open_profile(struct profile *profile)
{
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    const char *dir = admin_keys_profile();
    if (dir == NULL || strlen(dir) >= DIR_SIZE)
        return admin_refuse("--profile (or TORC_PROFILE) must be the directory that `cluster new` "
                            "made");
    snprintf(profile->dir, sizeof(profile->dir), "%s", dir);
    if (net_cluster_file_read(path_of(profile, "cluster.yaml", path), error, &profile->cluster) !=
        TORC_OK)
        return admin_refuse("%s", error);
    return 0;
}

static int renew_invites(const struct profile *profile)
{
    int code = write_invites(profile);
    if (code != 0)
        return code;
    printf("The invites in %s are new. Give one to each machine, also to those with routers "
           "alone:\n",
           profile->dir);
    print_setups(profile, profile->dir);
    return 0;
}

int admin_cluster_cert_main(int argc, char **argv)
{
    static struct profile profile;
    struct request request = {.days = CERTIFICATE_DAYS};
    const struct admin_option options[] = {
        PROFILE_OPTION,
        {"--hosts", ADMIN_OPTION_TEXT, "HOSTS",
         "further machines that will run nodes; they also become seeds", &request.hosts, 0, 0},
        CERTIFICATE_OPTIONS(request),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster cert --profile DIR [OPTIONS]",
        "Makes a new certificate for the routers, and new invites. The certificate is for "
        "localhost,\n"
        "the seeds of DIR/cluster.yaml and the lines of DIR/names; the options add to those "
        "files.\n"
        "A machine gets it when torc-setup reads a new invite, and its routers load it without a\n"
        "restart. Clients keep their ca.crt.\n",
        "  torc-admin cluster cert --profile prod\n"
        "  torc-admin cluster cert --profile prod --hosts d\n",
        0, 0};
    size_t count;
    char host[NET_ADDRESS_HOST_SIZE];
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &count);
    if (code >= 0)
        return code;
    if (open_profile(&profile) != 0 || read_names(&profile) != 0)
        return 2;
    size_t seed_count = profile.cluster.seed_count;
    request.port = admin_host_of(profile.cluster.seeds[0], host);
    code = add_requested(&profile, &request);
    if (code == 0)
        code = issue(&profile, request.days, false /* with_authority */);
    if (code == 0 && profile.cluster.seed_count > seed_count)
        code = replace_cluster_file(&profile);
    if (code == 0)
        code = write_names(&profile);
    if (code != 0)
        return code;
    printf("%s/tls.crt is new, and valid for %u days.\n", profile.dir, (unsigned)request.days);
    return renew_invites(&profile);
}

int admin_cluster_invite_main(int argc, char **argv)
{
    static struct profile profile;
    const struct admin_option options[] = {PROFILE_OPTION};
    static const struct admin_usage usage = {
        "torc-admin cluster invite --profile DIR",
        "Writes DIR/invite and DIR/invite-router anew. Run it when you have changed cluster.yaml,\n"
        "cluster.key, router.key, tls.crt or tls.key in DIR.\n",
        "  torc-admin cluster invite --profile prod\n", 0, 0};
    size_t count;
    int code = admin_options_read(&usage, options, 1, argc, argv, &count);
    if (code >= 0)
        return code;
    code = open_profile(&profile);
    return code != 0 ? code : renew_invites(&profile);
}
