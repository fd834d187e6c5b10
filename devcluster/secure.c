#include "devcluster/secure.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/codec.h"
#include "acl/user.h"
#include "admin/access/record.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/cluster/files.h"
#include "base/assert.h"
#include "net/small_file.h"
#include "tls/issue.h"
#include "tls/probe.h"

enum { AUTHORITY_DAYS = 3650, CERTIFICATE_DAYS = 365, PASSWORD_SIZE = 256, NAME_SIZE = 64 };

/* ---- Files ---- */

static int make_keys(const struct admin_dev *dev)
{
    static struct admin_cluster_files files;
    struct wire_id id;
    char dir[PATH_MAX];
    bool is_id = admin_id_read(dev->cluster, strlen(dev->cluster), &id);
    TORC_ASSERT(is_id);
    memset(&files, 0, sizeof(files));
    memcpy(files.cluster.cluster, id.bytes, WIRE_ID_SIZE);
    for (uint32_t i = 0; i < dev->node_count; i++)
        admin_dev_address(dev, i, files.cluster.seeds[files.cluster.seed_count++]);
    admin_dev_file_path(dev, "keys", dir);
    return admin_cluster_files_make(dir, &files);
}

static int make_certificates(const struct admin_dev *dev)
{
    static const char *const hosts[] = {"localhost", "127.0.0.1", NULL};
    char ca_cert[PATH_MAX], ca_key[PATH_MAX], cert[PATH_MAX], key[PATH_MAX];
    char name[NAME_SIZE], text[TLS_TEXT_SIZE];
    const struct tls_issue_files authority = {ca_cert, ca_key}, router = {cert, key};
    admin_dev_file_path(dev, ADMIN_SECURE_CA_CERT, ca_cert);
    admin_dev_file_path(dev, ADMIN_SECURE_CA_KEY, ca_key);
    admin_dev_file_path(dev, ADMIN_SECURE_TLS_CERT, cert);
    admin_dev_file_path(dev, ADMIN_SECURE_TLS_KEY, key);
    (void)snprintf(name, sizeof(name), "torc dev %s", dev->cluster);
    if ((access(ca_cert, F_OK) != 0 || access(ca_key, F_OK) != 0) &&
        tls_issue_authority(&authority, name, AUTHORITY_DAYS, text) != TORC_OK)
        return admin_fail("%s", text);
    enum torc_status status = tls_issue_server(&router, &authority, hosts, CERTIFICATE_DAYS, text);
    if (status == TORC_INVALID)
        return admin_fail("%s; delete %s, and the next start makes a new authority", text, ca_cert);
    return status == TORC_OK ? 0 : admin_fail("%s", text);
}

int admin_secure_make_files(const struct admin_dev *dev)
{
    TORC_ASSERT(dev->secure);
    int code = make_keys(dev);
    return code == 0 ? make_certificates(dev) : code;
}

/* ---- The password ---- */

/* Reads the first line of the file. False: it is missing, empty or too long. */
static bool password_read(const struct admin_dev *dev, char password[PASSWORD_SIZE])
{
    char path[PATH_MAX];
    admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = fd >= 0 ? read(fd, password, PASSWORD_SIZE - 1) : 0;
    if (fd >= 0)
        close(fd);
    password[size > 0 && size < PASSWORD_SIZE - 1 ? size : 0] = '\0';
    password[strcspn(password, "\n")] = '\0';
    return password[0] != '\0';
}

/* The file has no line end, so that programs can take all of it. */
static int password_write(const struct admin_dev *dev, const char *password)
{
    char path[PATH_MAX], error[NET_KEY_ERROR_SIZE];
    admin_dev_file_path(dev, ADMIN_SECURE_PASSWORD, path);
    enum torc_status status = net_small_file_replace(path, base_bytes_text(password),
                                                     S_IRUSR | S_IWUSR, NULL /* owner */, error);
    return status == TORC_OK ? 0 : admin_fail("%s", error);
}

/* Appends the rules of `default` with this password alone. `stored` may be NULL. */
static int rules_make(const struct access_user *stored, const char *password,
                      struct base_builder *out)
{
    char rule[PASSWORD_SIZE + 1];
    (void)snprintf(rule, sizeof(rule), ">%s", password);
    const struct base_bytes rules[] = {base_bytes_text("on"), base_bytes_text("resetpass"),
                                       base_bytes_text(rule)};
    struct acl_change change = {.text = stored ? stored->rules : base_bytes_text(ACL_DEFAULT_TEXT),
                                .rules = rules,
                                .rule_count = sizeof(rules) / sizeof(rules[0])};
    if (acl_rules_apply(&change, out))
        return 0;
    return admin_fail("the user default cannot get a password: %.*s", (int)out->size, out->data);
}

/* ---- The access record ---- */

struct admission {
    Torc__Wire__ChangeAccess change;
    struct access_key keys[2];
    Torc__Wire__AccessKey key_messages[2], *key_list[2];
    Torc__Wire__AccessUser user, *user_list;
    struct base_builder rules;
    char password[PASSWORD_SIZE];
    bool password_is_new;
};

/* Plans to add the key in keys/NAME.key, unless the record has it. */
static int plan_key(struct admission *plan, const struct admin_dev *dev,
                    const struct access_record *record, enum access_role role)
{
    size_t at = plan->change.n_add_keys;
    struct access_key *key = &plan->keys[at];
    struct net_key public_half;
    char name[NAME_SIZE], path[PATH_MAX];
    (void)snprintf(name, sizeof(name), "keys/%s.key", access_role_name(role));
    admin_dev_file_path(dev, name, path);
    int code = admin_cluster_key_make(path, &public_half);
    if (code != 0 || access_record_find_key(record, public_half.bytes) != NULL)
        return code;
    *key = (struct access_key){.role = role};
    memcpy(key->key, public_half.bytes, ACCESS_KEY_SIZE);
    (void)snprintf(key->name, sizeof(key->name), "%s", access_role_name(role));
    for (unsigned i = 2; access_record_find_key_name(record, key->name) != NULL; i++)
        (void)snprintf(key->name, sizeof(key->name), "%s-%u", access_role_name(role), i);
    if (record->version > 0)
        printf("the cluster lacks the key in %s, and gets it as `%s`\n", path, key->name);
    plan->key_messages[at] = access_key_message(key);
    plan->key_list[at] = &plan->key_messages[at];
    plan->change.add_keys = plan->key_list;
    plan->change.n_add_keys++;
    return 0;
}

static int plan_password(struct admission *plan, const struct admin_dev *dev,
                         const struct access_record *record)
{
    struct base_bytes name = base_bytes_text(ACL_DEFAULT_NAME);
    const struct access_user *stored = access_record_find_user(record, name);
    plan->password_is_new = !password_read(dev, plan->password);
    if (stored != NULL && !plan->password_is_new)
        return 0;
    if (plan->password_is_new)
        admin_cluster_password_make(plan->password);
    int code = rules_make(stored, plan->password, &plan->rules);
    torc__wire__access_user__init(&plan->user);
    plan->user.name = (ProtobufCBinaryData){name.size, (uint8_t *)name.data};
    plan->user.rules = (ProtobufCBinaryData){plan->rules.size, plan->rules.data};
    plan->user_list = &plan->user;
    plan->change.set_users = &plan->user_list;
    plan->change.n_set_users = 1;
    return code;
}

/* A new password is written last. After a crash its file is missing, and the next start sets another. */
static int admit(struct admission *plan, const struct admin_dev *dev, const Torc__Wire__Map *map,
                 struct access_record *record)
{
    static struct admin_access_survey survey;
    char text[ADMIN_PLACE_TEXT_SIZE];
    uint64_t version;
    if (admin_access_read(map, record, text) != TORC_OK)
        return admin_fail("the keys and users of the cluster cannot be read: %s", text);
    int code = plan_key(plan, dev, record, ACCESS_ROLE_ROUTER);
    if (code == 0 && record->version == 0)
        code = plan_key(plan, dev, record, ACCESS_ROLE_ADMIN);
    if (code == 0)
        code = plan_password(plan, dev, record);
    if (code != 0 || plan->change.n_add_keys + plan->change.n_set_users == 0)
        return code;
    if (admin_access_change(map, &plan->change, text, &version) != TORC_OK)
        return admin_fail("the router's key and the password cannot be stored: %s", text);
    (void)admin_access_await(map, version, &survey); /* A late node refuses the router meanwhile. */
    admin_access_survey_fini(&survey);
    return plan->password_is_new ? password_write(dev, plan->password) : 0;
}

int admin_secure_admit_router(const struct admin_dev *dev)
{
    static struct admin_target target;
    struct admission plan = {.change = TORC__WIRE__CHANGE_ACCESS__INIT,
                             .rules = base_builder_empty(base_allocator_system())};
    struct access_record record;
    Torc__Wire__Map *map;
    int code = admin_target_find(&(struct admin_target_options){.dir = dev->dir}, &target);
    if (code == 0)
        code = admin_target_map(&target, &map);
    if (code != 0)
        return code;
    access_record_init(&record, base_allocator_system());
    code = admit(&plan, dev, map, &record);
    access_record_fini(&record);
    base_builder_fini(&plan.rules);
    torc__wire__map__free_unpacked(map, NULL);
    return code;
}

/* ---- Clients ---- */

static bool begins_with(const char *text, const char *word)
{
    return strncmp(text, word, strlen(word)) == 0;
}

bool admin_secure_ping(const struct admin_dev *dev, unsigned timeout_ms)
{
    char ca_cert[PATH_MAX], password[PASSWORD_SIZE], question[2 * PASSWORD_SIZE];
    char text[TLS_TEXT_SIZE];
    admin_dev_file_path(dev, ADMIN_SECURE_CA_CERT, ca_cert);
    (void)password_read(dev, password);
    (void)snprintf(question, sizeof(question),
                   "*3\r\n$4\r\nAUTH\r\n$7\r\ndefault\r\n$%zu\r\n%s\r\n", strlen(password),
                   password);
    (void)signal(SIGPIPE, SIG_IGN);
    enum tls_probe_result result =
        tls_probe(&(struct tls_probe){dev->port, ca_cert, question, timeout_ms}, text);
    if (result == TLS_PROBE_REFUSED)
        printf("note: the router does not take a client that has only %s: %s\n", ca_cert, text);
    else if (begins_with(text, "-WRONGPASS"))
        printf("note: %s/" ADMIN_SECURE_PASSWORD
               " no longer admits the user default; if you delete "
               "the file, the next `up` sets a new password\n",
               dev->dir);
    return result == TLS_PROBE_REFUSED || begins_with(text, "-WRONGPASS") ||
           begins_with(text, "+OK");
}

/* Prints the path of a file of the cluster as one word of a shell. */
static void path_print(const struct admin_dev *dev, const char *name, FILE *out)
{
    char path[PATH_MAX];
    admin_dev_file_path(dev, name, path);
    admin_word_write(path, out);
}

/* The password goes through the environment, since other users can read a process's arguments. */
void admin_secure_print_client(const struct admin_dev *dev, FILE *out)
{
    (void)fputs("REDISCLI_AUTH=$(cat ", out);
    path_print(dev, ADMIN_SECURE_PASSWORD, out);
    (void)fputs(") redis-cli --tls --cacert ", out);
    path_print(dev, ADMIN_SECURE_CA_CERT, out);
    (void)fprintf(out, " -p %u", dev->port);
}
