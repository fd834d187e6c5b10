#include <netdb.h>
#include <sys/stat.h>

#include "tests/unit/admin/install/cluster/fixture.h"
#include "tests/unit/router/tls/craft.h"

/* Replaces the C library's function, so that the made-up hosts of these tests reach no name server. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret_list)
{
    (void)host, (void)service, (void)hints, (void)ret_list;
    return EAI_NONAME;
}

enum { NOBODY = 65534 };

static struct admin_invite invite;

static int cert(const char *options)
{
    return command(admin_cluster_cert_main, options);
}

/* Returns the hash of its key. */
static uint64_t own_certificate(const char *hosts)
{
    craft((struct craft){.name = "company"});
    craft((struct craft){.name = "prod/tls", .issuer = "company", .hosts = hosts});
    cr_assert_eq(command(admin_cluster_invite_main, "--yes"), 0);
    return hash_of("prod/tls.key");
}

Test(admin_profile, the_operators_certificate_stays)
{
    profile_begin();
    uint64_t key = own_certificate("DNS:a,DNS:b,DNS:c,DNS:d"), crt = hash_of("prod/tls.crt");
    cr_assert(cert("") == 2 && cert("--hosts d --days 9") == 2);
    cr_assert(cert("--hosts d,e") == 2 && has_said("lacks e;") && cert("--names lb") == 2);
    cr_assert(cert("--hosts d") == 0 && cert("--hosts e --force") == 0);
    invite_load("prod/invite", &invite);
    cr_assert_eq(invite.cluster.seed_count, 5);
    cr_assert_eq(base_hash(admin_invite_content(&invite, ADMIN_INVITE_TLS_KEY)), key);
    cr_assert(hash_of("prod/tls.key") == key && hash_of("prod/tls.crt") == crt);
    cr_assert(cert("--replace --yes") == 0 && hash_of("prod/tls.key") != key);
    cr_assert(hash_of("prod/tls.key.old") == key && hash_of("prod/tls.crt.old") == crt);
    cr_assert(cert("") == 0 && hash_of("prod/tls.key.old.2") == 0);
}

/* The manual says to append the root to ca.crt, and the name is an obvious one. */
Test(admin_profile, the_operators_certificate_may_have_the_name_of_the_profiles)
{
    static struct net_small_file root;
    char error[NET_KEY_ERROR_SIZE];
    profile_begin();
    craft((struct craft){.name = "company"});
    craft((struct craft){.name = "torc-router", .issuer = "company", .hosts = "DNS:a"});
    cr_assert(rename("torc-router.crt", "prod/tls.crt") == 0 &&
              rename("torc-router.key", "prod/tls.key") == 0);
    cr_assert_eq(net_small_file_read("company.crt", error, &root), TORC_OK);
    FILE *file = fopen("prod/ca.crt", "ae");
    cr_assert(fwrite(root.bytes, root.size, 1, file) == 1 && fclose(file) == 0);
    cr_assert_eq(cert(""), 2);
}

/* Its clients dial a load balancer. */
Test(admin_profile, a_certificate_without_any_host_needs_no_new_one)
{
    profile_begin();
    own_certificate("DNS:db.example.org");
    cr_assert_eq(cert("--hosts d"), 0);
}

Test(admin_profile, a_lone_key_and_comments_are_kept)
{
    profile_begin();
    craft((struct craft){.name = "own"});
    uint64_t key = hash_of("own.key");
    FILE *file = fopen("prod/cluster.yaml", "ae");
    cr_assert(fputs("# mine\n", file) >= 0 && fclose(file) == 0);
    uint64_t commented = hash_of("prod/cluster.yaml");
    cr_assert(rename("own.key", "prod/tls.key") == 0 && cert("--hosts d") == 0);
    cr_assert(hash_of("prod/tls.key.old") == key && hash_of("prod/cluster.yaml.old") == commented);
    cr_assert(cert("--hosts e") == 0 && hash_of("prod/cluster.yaml.old.2") == 0);
}

/* The key and the certificate fit, and the invite does not. */
Test(admin_profile, a_full_disk_changes_no_file)
{
    profile_begin();
    uint64_t key = hash_of("prod/tls.key"), seeds = hash_of("prod/cluster.yaml");
    files_limit(1200);
    int code = cert("--hosts d");
    files_limit(RLIM_INFINITY);
    cr_assert(code == 1 && has_said("prod/invite"), "%s", admin_said());
    cr_assert(hash_of("prod/tls.key") == key && hash_of("prod/cluster.yaml") == seeds);
}

Test(admin_profile, an_expired_ca_issues_nothing)
{
    profile_begin();
    uint64_t key = hash_of("prod/tls.key");
    craft((struct craft){.name = "prod/ca", .shift_days = -5});
    cr_assert(cert("--replace") == 2 && has_said("has expired") && hash_of("prod/tls.key") == key);
}

Test(admin_profile, an_invite_is_newer_than_the_last_whatever_the_clock_says)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    profile_begin();
    invite_load("prod/invite", &invite);
    uint64_t future_ms = invite.made_ms *= 2;
    admin_invite_write(&invite, &text);
    base_builder_append(&text, base_bytes_of("", 1));
    scratch_write(".", "prod/invite", (const char *)text.data);
    base_builder_fini(&text);
    cr_assert_eq(cert(""), 0);
    invite_load("prod/invite-router", &invite);
    cr_assert_gt(invite.made_ms, future_ms);
}

Test(admin_profile, files_stay_their_owners_under_sudo)
{
    static const char *const paths[] = {"prod/tls.key", "prod/invite", "prod/cluster.yaml",
                                        "prod/names", "prod/next.key"};
    struct stat facts;
    profile_begin();
    if (geteuid() != 0 || chown("prod", NOBODY, NOBODY) != 0)
        cr_skip_test("it needs root");
    cr_assert_eq(cert("--hosts d --names lb"), 0);
    cr_assert_eq(command(admin_cluster_keygen_main, "prod/next.key"), 0);
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        cr_assert(stat(paths[i], &facts) == 0 && facts.st_uid == NOBODY, "%s", paths[i]);
}

Test(admin_profile, cluster_keys_refuses_what_it_would_not_do)
{
#define KEYS "keys --cluster 00112233445566778899aabbccddeeff --seeds tcp://a:1"
    profile_begin();
    cr_assert_eq(command(admin_cluster_keys_main, KEYS), 0);
    cr_assert_eq(command(admin_cluster_keys_main, KEYS), 0);
    cr_assert_eq(command(admin_cluster_keys_main, KEYS ",tcp://b:1"), 2);
    cr_assert(unlink("keys/cluster.key") == 0 && command(admin_cluster_keys_main, KEYS) == 2);
}

static unsigned auto_hosts_of(const char *path)
{
    static struct admin_invite found;
    invite_load(path, &found);
    return found.auto_hosts;
}

Test(admin_profile_size, later_invites_keep_the_choice_and_count_the_hosts)
{
    profile_begin();
    cr_assert_eq(auto_hosts_of("prod/invite"), 0);
    cr_assert_eq(command(admin_cluster_invite_main, "--size big"), 2);
    cr_assert_eq(command(admin_cluster_invite_main, "--size auto"), 0);
    cr_assert_eq(auto_hosts_of("prod/invite-router"), 3);
    cr_assert_eq(command(admin_cluster_cert_main, "--hosts 127.0.0.4 --names db"), 0);
    cr_assert_eq(auto_hosts_of("prod/invite"), 4);
    cr_assert_eq(command(admin_cluster_invite_main, "--size one"), 0);
    cr_assert_eq(auto_hosts_of("prod/invite"), 0);
    char line[240] = "large --size auto --hosts ";
    for (int i = 0; i < 40; i++)
        admin_append(line, sizeof(line), "h%d,", i);
    cr_assert_eq(command(admin_cluster_new_main, line), 0);
    cr_assert_eq(auto_hosts_of("large/invite"), 40);
}
