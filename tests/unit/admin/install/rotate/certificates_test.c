#include "admin/install/rotate/certificates.h"

#include "tests/unit/admin/install/cluster/fixture.h"
#include "tests/unit/router/tls/craft.h"
#include "router/tls/inspect.h"

static struct admin_rotate rotation;

static void begin(void)
{
    rotation.folder = (struct admin_rotate_folder){"prod", "prod/rotation-clients", 0};
    cr_assert(admin_keys_load(NULL) == 0 && admin_rotate_folder_make(&rotation.folder) == 0);
}

static bool trusts(const char *ca_file)
{
    char text[TLS_TEXT_SIZE];
    int64_t expiry_s;
    struct tls_context *context = craft_load("prod/tls");
    bool is_trusted = tls_inspect_trust(context, ca_file, text, &expiry_s) == TLS_TRUST_VERIFIED &&
                      tls_inspect_has_name(context, "b") && tls_inspect_has_name(context, "lb");
    tls_context_free(context);
    return is_trusted;
}

/* Each step is taken twice, as after a crash. */
Test(rotation_certificates, the_first_bundle_serves_before_and_after_the_switch)
{
    profile_begin();
    cr_assert_eq(command(admin_cluster_cert_main, "--names lb"), 0);
    cr_assert_eq(admin_rotate_copy("prod", "ca.crt", ".", "old.crt"), 0);
    begin();
    cr_assert_eq(admin_certificates_add(&rotation), 0);
    cr_assert_eq(admin_rotate_copy("prod", "ca.crt", ".", "both.crt"), 0);
    cr_assert(admin_certificates_add(&rotation) == 0 && trusts("both.crt") && trusts("old.crt"));
    for (int i = 0; i < 2; i++)
        cr_assert_eq(admin_certificates_switch(&rotation), 0);
    cr_assert(trusts("both.crt") && !trusts("old.crt"));
    cr_assert(command(admin_cluster_cert_main, "") == 0 && trusts("both.crt"));
    cr_assert(admin_certificates_retire(&rotation) == 0 && trusts("prod/ca.crt"));
    cr_assert_eq(hash_of("prod/ca.crt"), hash_of("prod/rotation-clients/ca.crt"));
}

Test(rotation_certificates, a_rebuilt_profile_gets_its_names_back)
{
    profile_begin();
    cr_assert_eq(command(admin_cluster_cert_main, "--names lb"), 0);
    uint64_t names = hash_of("prod/names");
    cr_assert_eq(unlink("prod/names") + unlink("prod/ca.crt") + unlink("prod/ca.key"), 0);
    begin();
    cr_assert(admin_certificates_add(&rotation) == 0 && admin_certificates_switch(&rotation) == 0);
    cr_assert(trusts("prod/ca.crt") && hash_of("prod/names") == names);
}

Test(rotation_certificates, the_operators_certificate_stays)
{
    profile_begin();
    craft((struct craft){.name = "company"});
    craft((struct craft){.name = "prod/tls", .issuer = "company", .hosts = "DNS:a"});
    uint64_t key = hash_of("prod/tls.key"), authority = hash_of("prod/ca.crt");
    begin();
    cr_assert(admin_certificates_add(&rotation) == 0 && !admin_certificates_rotate(&rotation));
    cr_assert_eq(admin_certificates_switch(&rotation) + admin_certificates_retire(&rotation), 0);
    cr_assert(hash_of("prod/tls.key") == key && hash_of("prod/ca.crt") == authority);
}

Test(rotation_certificates, a_rebuilt_profile_learns_the_machines_that_joined_later)
{
    struct cluster_map_node nodes[] = {{.id = 1, .address = "tcp://d:7401"},
                                       {.id = 2, .address = "tcp://d:7402"},
                                       {.id = 3, .address = "tcp://e.db.test:7401"},
                                       {.id = 4, .address = "tcp://stolen:7401"}};
    const struct admin_router_report report = {.id = "", .host = ""};
    struct admin_router router = {
        .state = WIRE_ROUTER_SERVING, .address = "lb:7379", .peer = "", .report = &report};
    profile_begin();
    cr_assert_eq(command(admin_cluster_cert_main, "--names *.db.test,d,lb"), 0);
    uint64_t names = hash_of("prod/names");
    cr_assert(unlink("prod/names") == 0 &&
              command(admin_cluster_cert_main, "--names *.db.test") == 0);
    cr_assert_eq(unlink("prod/names") + unlink("prod/ca.key"), 0);
    begin();
    rotation.map = (struct cluster_map){.nodes = nodes, .node_count = 4};
    rotation.routers = (struct admin_routers){.list = &router, .count = 1};
    rotation.without = (struct admin_texts){{"4"}, 1};
    cr_assert(admin_certificates_add(&rotation) == 0 && admin_certificates_switch(&rotation) == 0);
    cr_assert(trusts("prod/ca.crt") && hash_of("prod/names") == names);
}
