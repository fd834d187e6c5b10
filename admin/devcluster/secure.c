#include "admin/devcluster/secure.h"

#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/client/access.h"
#include "admin/client/map.h"
#include "lib/base/slice.h"
#include "router/acl/user.h"
#include "admin/configure/access/admission.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/install/cluster/files.h"
#include "lib/base/assert.h"
#include "lib/net/small_file.h"
#include "router/tls/issue.h"
#include "router/tls/probe.h"

/* ---- Files ---- */

static int make_keys(const struct admin_dev *dev)
{
    static struct admin_cluster_files files;
    struct wire_id id;
    bool is_id = admin_id_read(dev->cluster, strlen(dev->cluster), &id);
    TORC_ASSERT(is_id);
    memset(&files, 0, sizeof(files));
    memcpy(files.cluster.cluster, id.bytes, WIRE_ID_SIZE);
    for (uint32_t i = 0; i < dev->node_count; i++)
        ADMIN_STORE(files.cluster.seeds[files.cluster.seed_count++], "%s",
                    admin_dev_address(dev, i).text);
    return admin_cluster_files_make(admin_dev_file_path(dev, "keys").text, &files);
}

static int make_certificates(const struct admin_dev *dev)
{
    static const char *const hosts[] = {"localhost", "127.0.0.1", "::1", NULL};
    const struct admin_text ca_cert = admin_dev_file_path(dev, ADMIN_SECURE_CA_CERT);
    const struct admin_text ca_key = admin_dev_file_path(dev, ADMIN_SECURE_CA_KEY);
    const struct admin_text cert = admin_dev_file_path(dev, ADMIN_SECURE_TLS_CERT);
    const struct admin_text key = admin_dev_file_path(dev, ADMIN_SECURE_TLS_KEY);
    const struct tls_issue_files authority = {ca_cert.text, ca_key.text},
                                 router = {cert.text, key.text};
    if ((access(ca_cert.text, F_OK) != 0 || access(ca_key.text, F_OK) != 0) &&
        tls_issue_authority(&authority, admin_text("torc dev %s", dev->cluster).text, ADMIN_CA_DAYS,
                            admin_why) != TORC_OK)
        return admin_fail("%s", admin_why);
    enum torc_status status =
        tls_issue_server(&router, &authority, hosts, ADMIN_CERTIFICATE_DAYS, admin_why);
    if (status == TORC_INVALID)
        return admin_fail("%s; delete %s, and the next start makes a new CA", admin_why,
                          ca_cert.text);
    return status == TORC_OK ? 0 : admin_fail("%s", admin_why);
}

int admin_secure_make_files(const struct admin_dev *dev)
{
    TORC_ASSERT(dev->secure);
    int code = admin_password_check(admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD).text);
    if (code == 0)
        code = make_keys(dev);
    return code == 0 ? make_certificates(dev) : code;
}

/* ---- The password ---- */

static bool password_read(const struct admin_dev *dev, char password[ADMIN_PASSWORD_SIZE])
{
    return admin_password_read(admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD).text, password);
}

/* The file has no line end, so that programs can take all of it. */
static int password_write(const struct admin_dev *dev, const char *password)
{
    struct admin_text path = admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD);
    enum torc_status status = net_small_file_replace(
        path.text, base_bytes_text(password), S_IRUSR | S_IWUSR, NULL /* owner */, admin_why);
    return status == TORC_OK ? 0 : admin_fail("%s", admin_why);
}

/* ---- The access record ---- */

/* Plans to add the key in keys/NAME.key, unless the record has it. */
static int plan_key(struct admin_admission *plan, const struct admin_dev *dev,
                    enum access_role role)
{
    struct net_key public_half;
    struct admin_text path =
        admin_dev_file_path(dev, admin_text("keys/%s.key", access_role_name(role)).text);
    int code = admin_cluster_key_make(path.text, &public_half);
    const char *added = code != 0 ? NULL : admin_admission_add_key(plan, &public_half, role);
    if (added != NULL && plan->record->version > 0)
        printf("the cluster lacks the key in %s, and gets it as `%s`\n", path.text, added);
    return code;
}

static bool default_is_open(const struct access_record *record)
{
    const struct access_user *stored =
        access_record_find_user(record, base_bytes_text(ACL_DEFAULT_NAME));
    if (stored == NULL)
        return true;
    struct acl_user *user = acl_user_new(base_allocator_system(), stored->name, stored->rules);
    bool is_open = acl_user_is_open(user);
    acl_user_release(user);
    return is_open;
}

/* A new password is written last. After a crash its file is missing, and the next start sets another. */
static int admit(struct admin_admission *plan, const struct admin_dev *dev,
                 const struct cluster_map *map)
{
    static struct admin_access_survey survey;
    char password[ADMIN_PASSWORD_SIZE];
    uint64_t version;
    bool password_is_new = !password_read(dev, password);
    if (password_is_new)
        admin_cluster_password_make(password);
    int code = plan_key(plan, dev, ACCESS_ROLE_ROUTER);
    if (code == 0 && plan->record->version == 0)
        code = plan_key(plan, dev, ACCESS_ROLE_ADMIN);
    if (code == 0 && (password_is_new || default_is_open(plan->record)))
        code = admin_admission_set_password(plan, password);
    if (code != 0 || plan->edit.add_count + plan->edit.set_count == 0)
        return code;
    const struct admin_outcome outcome = admin_access_send(map, plan->edit, &version);
    if (outcome.status != TORC_OK)
        return admin_fail("the router's key and the password cannot be stored: %s",
                          outcome.why.text);
    (void)admin_access_await(map, version, &survey); /* A late node refuses the router meanwhile. */
    admin_access_survey_fini(&survey);
    return password_is_new ? password_write(dev, password) : 0;
}

int admin_secure_admit_router(const struct admin_dev *dev)
{
    static struct admin_target target;
    struct admin_admission plan;
    struct access_record record;
    struct cluster_map *map;
    int code = admin_target_open(&(struct admin_target_options){.dir = dev->dir}, &target, &map);
    if (code != 0)
        return code;
    access_record_init(&record, base_allocator_system());
    if (!admin_access_read(map, &record))
        code =
            admin_fail("the keys and users of the cluster cannot be read: %s", ADMIN_ACCESS_UNREAD);
    admin_admission_init(&plan, &record);
    if (code == 0)
        code = admit(&plan, dev, map);
    admin_admission_fini(&plan);
    access_record_fini(&record);
    admin_map_free(map);
    return code;
}

/* ---- Clients ---- */

bool admin_secure_ping(const struct admin_dev *dev, unsigned timeout_ms)
{
    char password[ADMIN_PASSWORD_SIZE];
    struct admin_text answer;
    struct admin_text ca_cert = admin_dev_file_path(dev, ADMIN_SECURE_CA_CERT);
    (void)password_read(dev, password);
    const struct admin_text question = admin_text(
        "*3\r\n$4\r\nAUTH\r\n$7\r\ndefault\r\n$%zu\r\n%s\r\n", strlen(password), password);
    (void)signal(SIGPIPE, SIG_IGN);
    enum tls_probe_result result = tls_probe(
        &(struct tls_probe){dev->port, ca_cert.text, question.text, timeout_ms}, answer.text);
    if (result == TLS_PROBE_REFUSED)
        printf("note: the router does not take a client that has only %s: %s\n", ca_cert.text,
               answer.text);
    else if (base_starts_with(answer.text, "-WRONGPASS"))
        printf("note: %s/" ADMIN_SECURE_PASSWORD
               " no longer admits the user default; if you delete "
               "the file, the next `up` sets a new password\n",
               dev->dir);
    return result == TLS_PROBE_REFUSED || base_starts_with(answer.text, "-WRONGPASS") ||
           base_starts_with(answer.text, "+OK");
}

void admin_secure_print_client(const struct admin_dev *dev, FILE *out)
{
    admin_admission_print_client(admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD).text,
                                 admin_dev_file_path(dev, ADMIN_SECURE_CA_CERT).text, out);
    (void)fprintf(out, " -p %u", dev->port);
}
