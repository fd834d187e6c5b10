#include "admin/install/rotate/certificates.h"

#include <string.h>

#include "admin/cli/directory.h"
#include "admin/cli/report.h"
#include "admin/configure/trust/trust.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/files.h"
#include "admin/install/cluster/hosts.h"
#include "admin/install/cluster/review.h"
#include "lib/net/small_file.h"
#include "router/tls/facts.h"
#include "router/tls/inspect.h"
#include "router/tls/issue.h"

static struct tls_facts present; /* Describes the profile's tls.crt. */

/* *ret_is_own: the CA of a profile has issued it, which may be that of another site. The CA itself may be lost, so the
 * name decides. */
static int present_read(const struct admin_rotate *rotation, bool *ret_is_own)
{
    uint64_t maker;
    if (!tls_facts_read(admin_path(rotation->folder.profile, "tls.crt").text, admin_why, &present))
        return admin_fail("%s", admin_why);
    *ret_is_own = admin_trust_is_profile_ca(present.issuer, &maker);
    return 0;
}

bool admin_certificates_rotate(const struct admin_rotate *rotation)
{
    return admin_has_file(rotation->folder.own, "ca.crt");
}

/* Joins files of the rotation's folder into the profile's ca.crt. A rebuilt profile has no old CA. */
static int bundle_write(const struct admin_rotate_folder *folder, const char *first,
                        const char *second)
{
    static struct net_small_file file;
    struct base_builder bundle = base_builder_empty(base_allocator_system());
    int code = 0;
    for (size_t i = 0; i < 2 && code == 0; i++) {
        struct admin_text path = admin_path(folder->own, i == 0 ? first : second);
        enum torc_status status = net_small_file_read_text(path.text, admin_why, &file);
        if (status == TORC_OK)
            base_builder_append(&bundle, admin_file_bytes(&file));
        else if (status != TORC_NOT_FOUND)
            code = admin_fail("%s", admin_why);
        if (bundle.size > 0 && bundle.data[bundle.size - 1] != '\n')
            base_builder_text(&bundle, "\n");
    }
    if (code == 0)
        code = admin_rotate_write(folder->profile, "ca.crt", base_builder_bytes(&bundle));
    base_builder_fini(&bundle);
    return code;
}

/* The new CA gets another name, since some clients try only the first CA of a name. That name begins with the one that
 * `cluster new` gives to the first CA. */
static int authority_make(const struct admin_rotate_folder *folder)
{
    if (admin_rotate_keep_old(folder, "ca.crt") != 0 ||
        admin_rotate_keep_old(folder, "ca.key") != 0)
        return 1;
    const struct admin_text name = admin_text(
        "torc %s %s", admin_id_text(admin_keys()->file.cluster, NET_CLUSTER_ID_SIZE).text,
        admin_date(admin_unix_ms(), "new").text);
    return admin_cluster_ca_make(folder->own, name.text);
}

int admin_certificates_add(const struct admin_rotate *rotation)
{
    bool is_own = false;
    if (present_read(rotation, &is_own) != 0)
        return 1;
    if (!is_own)
        return 0;
    if (!admin_certificates_rotate(rotation) && authority_make(&rotation->folder) != 0)
        return 1;
    return bundle_write(&rotation->folder, "old-ca.crt", "ca.crt");
}

/* Adds the host of the address to `present`, unless the certificate covers it, as a wildcard may. */
static void host_add(const struct tls_context *context, const char *address)
{
    char host[NET_ADDRESS_HOST_SIZE];
    if (!net_address_is_peer(address) || present.name_count == TLS_FACTS_NAMES_MAX)
        return;
    net_address_host(address, host);
    for (size_t i = 0; i < present.name_count; i++) {
        if (strcasecmp(present.names[i], host) == 0)
            return;
    }
    if (context == NULL || !tls_inspect_has_name(context, host))
        admin_store(present.names[present.name_count++], TLS_FACTS_NAME_SIZE, "%s", host);
}

/* A rebuilt profile has the certificate of one machine, which lacks the machines that joined after its last invite. */
static void hosts_restore(const struct admin_rotate *rotation)
{
    const char *profile = rotation->folder.profile;
    if (admin_has_file(rotation->folder.own, "old-ca.key"))
        return;
    /* After a crash in the middle of the switch, the key does not match. All hosts are then added. */
    struct tls_context *context = admin_review_load_files(
        admin_path(profile, "tls.crt").text, admin_path(profile, "tls.key").text, admin_why);
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        if (admin_rotate_has_node(rotation, &rotation->map.nodes[at]))
            host_add(context, rotation->map.nodes[at].address);
    }
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        if (admin_rotate_has_router(rotation, router))
            host_add(context, admin_text("tcp://%s", router->address).text);
    }
    tls_context_free(context);
}

/* `cluster cert` takes the further names from this file, which a rebuilt profile lacks. */
static int names_restore(const char *profile)
{
    if (admin_has_file(profile, "names"))
        return 0;
    struct base_builder text = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < present.name_count; i++) {
        const char *name = present.names[i];
        if (admin_host_port(&admin_keys()->file, name) == 0 && strcmp(name, "localhost") != 0 &&
            strcmp(name, "127.0.0.1") != 0 && strcmp(name, "::1") != 0)
            base_builder_format(&text, "%s\n", name);
    }
    int code = admin_rotate_write(profile, "names", base_builder_bytes(&text));
    base_builder_fini(&text);
    return code;
}

static int server_issue(const struct admin_rotate_folder *folder)
{
    const char *hosts[TLS_FACTS_NAMES_MAX + 1] = {"localhost"};
    const struct admin_text ca_cert = admin_path(folder->own, "ca.crt"),
                            ca_key = admin_path(folder->own, "ca.key");
    const struct admin_text cert = admin_path(folder->own, "tls.crt"),
                            key = admin_path(folder->own, "tls.key");
    const struct tls_issue_files authority = {ca_cert.text, ca_key.text},
                                 server = {cert.text, key.text};
    for (size_t i = 0; i < present.name_count; i++)
        hosts[i] = present.names[i];
    if (tls_issue_server(&server, &authority, hosts, ADMIN_CERTIFICATE_DAYS, admin_why) != TORC_OK)
        return admin_fail("%s", admin_why);
    return 0;
}

int admin_certificates_switch(const struct admin_rotate *rotation)
{
    static const char *const files[] = {"ca.key", "tls.key", "tls.crt"};
    const struct admin_rotate_folder *folder = &rotation->folder;
    bool is_own = false;
    if (present_read(rotation, &is_own) != 0)
        return 1;
    if (!is_own || !admin_certificates_rotate(rotation))
        return 0;
    hosts_restore(rotation);
    if (server_issue(folder) != 0 || names_restore(folder->profile) != 0 ||
        bundle_write(folder, "ca.crt", "old-ca.crt") != 0)
        return 1;
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        if (admin_rotate_copy(folder->own, files[i], folder->profile, files[i]) != 0)
            return 1;
    }
    return admin_cluster_invites_write(folder->profile);
}

/* Routers report only when their certificate expires. That differs between two certificates, unless they were
 * issued within one second. */
int admin_certificates_check(struct admin_rotate *rotation)
{
    bool is_own = false;
    if (present_read(rotation, &is_own) != 0)
        return 1;
    if (!is_own || !admin_certificates_rotate(rotation))
        return 0;
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        uint64_t expiry_s = router->report->certificate_expiry_s;
        if (admin_rotate_has_router(rotation, router) && expiry_s != 0 &&
            expiry_s != (uint64_t)present.expiry_s)
            admin_rotate_wait_for(rotation, "the router at %s still has another certificate",
                                  router->address);
    }
    return 0;
}

int admin_certificates_check_profile(struct admin_rotate *rotation)
{
    bool is_own = false, has_other = false, has_same = false;
    if (present_read(rotation, &is_own) != 0)
        return 1;
    if (!is_own || !admin_has_file(rotation->folder.profile, "ca.key"))
        return 0;
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        uint64_t expiry_s = admin_router_expiry_ms(router) / 1000;
        has_same |= expiry_s == (uint64_t)present.expiry_s;
        has_other |= expiry_s != 0 && admin_rotate_has_router(rotation, router);
    }
    if (has_other && !has_same)
        admin_rotate_wait_for(rotation, "no router has this profile's certificate. Use the present "
                                        "profile, or install this one's invite first");
    return 0;
}

int admin_certificates_retire(const struct admin_rotate *rotation)
{
    const struct admin_rotate_folder *folder = &rotation->folder;
    if (!admin_certificates_rotate(rotation))
        return 0;
    /* If the operator has brought a certificate meanwhile, the switch has not installed the CA's key. */
    if (admin_rotate_copy(folder->own, "ca.key", folder->profile, "ca.key") != 0)
        return 1;
    return admin_rotate_copy(folder->own, "ca.crt", folder->profile, "ca.crt");
}
