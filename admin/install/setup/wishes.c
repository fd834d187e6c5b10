#include "admin/install/setup/wishes.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/install/cluster/hosts.h"
#include "admin/install/setup/host.h"
#include "lib/base/assert.h"
#include "lib/base/cgroup.h"
#include "ring/cluster/map.h"

enum { RESP_PORT = 7379, PATH_SIZE = 200 /* All paths together fit into a small file. */ };

void admin_setup_wishes_init(struct admin_setup_wishes *wishes,
                             struct admin_option ret_options[ADMIN_SETUP_OPTIONS])
{
    const struct admin_option options[] = {
        {"--nodes", ADMIN_OPTION_NUMBER, "N",
         "nodes on this machine, about one for four CPUs (as --size says; 0 with invite-router)",
         &wishes->nodes, 0, ADMIN_SETUP_NODES_MAX},
        {"--routers", ADMIN_OPTION_NUMBER, "N",
         "routers on this machine; they share one port (as --size says)", &wishes->routers, 0,
         ADMIN_SETUP_ROUTERS_MAX},
        ADMIN_TEXT_OPTION("--host", "NAME",
                          "the name or IP address by which others reach this machine (the host of "
                          "the invite that has one of this machine's addresses, or its host name)",
                          &wishes->host),
        ADMIN_TEXT_OPTION("--zone", "NAME", "the machine's zone, such as a rack", &wishes->zone),
        {"--memory", ADMIN_OPTION_SIZE, "SIZE",
         "for all processes together, such as 16GiB (half of the machine's memory)",
         &wishes->memory, BASE_MEMORY_MIN, UINT64_C(1) << 40},
        ADMIN_TEXTS_OPTION(
            "--data", "DIR",
            "the data directory of the first node; again for the second, and so on "
            "(/var/lib/torc/node-1, ...). With --size auto, give it once for each disk",
            &wishes->data),
        ADMIN_TEXT_OPTION(
            "--listen", "IP",
            "listen only on this address; * is all of IPv4 (::, which is all of IPv4 and IPv6)",
            &wishes->listen),
        {"--port", ADMIN_OPTION_NUMBER, "PORT",
         "the port of the first node; the others take the next ones (as in the invite)",
         &wishes->port, 1024, ADMIN_HOST_PORT_MAX},
        {"--resp-port", ADMIN_OPTION_NUMBER, "PORT", "for Redis clients, with TLS (7379)",
         &wishes->resp_port, 1024, ADMIN_HOST_PORT_MAX},
        {"--cluster-port", ADMIN_OPTION_NUMBER, "PORT",
         "only for cluster and Sentinel clients, with TLS; further routers take the next ports (0: "
         "none)",
         &wishes->cluster_port, 0, ADMIN_HOST_PORT_MAX},
        ADMIN_TEXT_OPTION("--metrics", "WHEN",
                          "on: other machines may read /metrics, without a login; off: only this "
                          "one; cluster: as `torc-admin config` says (cluster)",
                          &wishes->metrics),
    };
    static_assert(sizeof(options) == ADMIN_SETUP_OPTIONS * sizeof(options[0]), "all are counted");
    memcpy(ret_options, options, sizeof(options));
    *wishes = (struct admin_setup_wishes){0};
    wishes->nodes = wishes->routers = wishes->port = wishes->resp_port = wishes->cluster_port =
        wishes->memory = ADMIN_SETUP_UNSET;
}

/* ---- The file has one option in each line. ---- */

int admin_setup_wishes_read(const char *path, struct admin_setup_wishes *ret_wishes)
{
    static struct net_small_file file;
    static char text[sizeof(file.bytes) + 1];
    static const struct admin_usage usage = {"one option in each line", "", "", 0, 0};
    struct admin_option options[ADMIN_SETUP_OPTIONS];
    char *words[1 + ADMIN_SETUP_OPTIONS + ADMIN_TEXTS_MAX] = {text};
    char *rest = NULL;
    size_t count = 1, none;
    admin_setup_wishes_init(ret_wishes, options);
    enum torc_status status = net_small_file_read_text(path, admin_why, &file);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? 0 : admin_fail("%s", admin_why);
    ADMIN_STORE(text, "%.*s", (int)file.size, (const char *)file.bytes);
    while (count < sizeof(words) / sizeof(words[0]) &&
           (words[count] = strtok_r(count == 1 ? text : NULL, "\r\n", &rest)) != NULL)
        count++;
    const bool has_yes = admin_has_yes; /* Reading options forgets the --yes of the command line. */
    const int code =
        admin_options_read(&usage, options, ADMIN_SETUP_OPTIONS, (int)count, words, &none);
    admin_has_yes = has_yes;
    return code < 0 ? 0
                    : admin_refuse("%s is damaged; delete it, and give all options again", path);
}

void admin_setup_wishes_write(const struct admin_setup_wishes *wishes, struct base_builder *out)
{
    struct admin_setup_wishes copy;
    struct admin_option options[ADMIN_SETUP_OPTIONS];
    admin_setup_wishes_init(&copy, options);
    copy = *wishes;
    for (size_t i = 0; i < ADMIN_SETUP_OPTIONS; i++) {
        const char *name = options[i].name;
        if (options[i].type == ADMIN_OPTION_TEXTS) {
            for (size_t j = 0; j < copy.data.count; j++)
                base_builder_format(out, "%s=%s\n", name, copy.data.items[j]);
        } else if (options[i].type == ADMIN_OPTION_TEXT) {
            if (*(const char **)options[i].target != NULL)
                base_builder_format(out, "%s=%s\n", name, *(const char **)options[i].target);
        } else if (*(uint64_t *)options[i].target != ADMIN_SETUP_UNSET) {
            base_builder_format(out, "%s=%" PRIu64 "\n", name, *(uint64_t *)options[i].target);
        }
    }
}

/* ---- Paths ---- */

/* Resolves the part of the path that exists, so that two spellings give the same settings. */
static bool resolve(const char *path, char ret_path[PATH_MAX])
{
    char known[PATH_SIZE];
    size_t size = strlen(path);
    while (snprintf(known, sizeof(known), "%.*s", (int)size, path) >= 0 &&
           realpath(size > 0 ? known : ".", ret_path) == NULL) {
        if (errno != ENOENT || size == 0)
            return false;
        do
            size--;
        while (size > 0 && path[size - 1] != '/');
    }
    for (const char *rest = path + size; *(rest += strspn(rest, "/")) != '\0'; rest += size) {
        size = strcspn(rest, "/");
        admin_append(ret_path, PATH_MAX, "%s%.*s", ret_path[1] != '\0' ? "/" : "", (int)size, rest);
    }
    return true;
}

int admin_setup_absolute(const char *option, const char **path)
{
    static char all[1 + 2 * ADMIN_TEXTS_MAX][PATH_SIZE];
    static size_t count;
    char full[PATH_MAX];
    bool is_plain = **path != '\0' && strlen(*path) < PATH_SIZE;
    if (is_plain && !resolve(*path, full))
        return admin_refuse("%s %s: %s", option, *path, strerror(errno));
    /* Settings and units then need no escapes. */
    for (size_t i = 0; is_plain && full[i] != '\0'; i++)
        is_plain =
            i + 1 < PATH_SIZE && !iscntrl((unsigned char)full[i]) && !strchr("'\"\\%", full[i]);
    if (!is_plain)
        return admin_refuse("%s must be a directory whose whole path has fewer than %d bytes, and "
                            "no quote, backslash, %% or control character",
                            option, PATH_SIZE);
    TORC_ASSERT(count < sizeof(all) / sizeof(all[0]));
    *path = memcpy(all[count++], full, strlen(full) + 1);
    return 0;
}

/* ---- Defaults and checks ---- */

static void settle(uint64_t *value, uint64_t earlier, uint64_t preset)
{
    if (*value == ADMIN_SETUP_UNSET)
        *value = earlier != ADMIN_SETUP_UNSET ? earlier : preset;
}

static int settle_host(struct admin_setup_wishes *wishes, const struct admin_setup_wishes *earlier,
                       const struct net_cluster_file *cluster)
{
    static char found[NET_ADDRESS_HOST_SIZE];
    char address[NET_CLUSTER_SEED_SIZE], host[NET_ADDRESS_HOST_SIZE];
    struct admin_text hosts = {""};
    /* Another spelling of the earlier host must not change the node's label. */
    if (wishes->host != NULL && earlier->host != NULL &&
        net_address_equal(wishes->host, earlier->host) && admin_host_read(wishes->host, host))
        wishes->host = earlier->host;
    else if (wishes->host != NULL && admin_host_read(wishes->host, found))
        wishes->host = found;
    if (wishes->host == NULL && earlier->host != NULL && admin_setup_host_rank(earlier->host) > 0)
        wishes->host = earlier->host;
    if (wishes->host == NULL && wishes->nodes > 0 && admin_setup_host_find(cluster, found))
        wishes->host = found;
    wishes->host = wishes->host != NULL ? wishes->host : earlier->host;
    if (wishes->host != NULL && !admin_host_address(wishes->host, UINT16_MAX, address))
        return admin_refuse("--host is '%s'; it must be a name or an IP address, without a port",
                            wishes->host);
    if (wishes->host != NULL || wishes->nodes == 0)
        return 0;
    for (size_t i = 0; i < cluster->seed_count; i++)
        admin_text_add(&hosts, "%s%s", i == 0 ? "" : ", ",
                       net_address_host(cluster->seeds[i], host));
    return admin_refuse("neither the addresses nor the name of this machine tell which of the "
                        "invite's hosts (%s) it is; give --host NAME, with the name or IP address "
                        "by which the other machines reach this one",
                        hosts.text);
}

static int settle_listen(struct admin_setup_wishes *wishes,
                         const struct admin_setup_wishes *earlier)
{
    static char spelled[NET_ADDRESS_TEXT_SIZE];
    struct net_address address;
    wishes->listen = wishes->listen != NULL ? wishes->listen : earlier->listen;
    /* Several setups can then share a machine, as 127.0.0.1, 127.0.0.2 and so on. */
    if (wishes->listen == NULL && wishes->host != NULL && net_address_is_loopback(wishes->host) &&
        !net_address_equal(wishes->host, "::1"))
        wishes->listen = wishes->host;
    /* The file of options may be lost, or the operator has written the settings. The ports of such a machine must not
     * open for IPv6 unasked, since its firewall may have no rules for that family. */
    if (wishes->listen == NULL)
        wishes->listen = earlier->is_of_ipv4 ? "*" : "::";
    if (!net_address_read(wishes->listen, &address) || address.has_port ||
        net_address_flaw(admin_address(address.host, 1).text, true /* insecure */) != NULL)
        return admin_refuse("--listen is '%s'; it must be an IP address of this machine, or :: for "
                            "all of them, without a port",
                            wishes->listen);
    wishes->listen = net_address_write(&address, spelled);
    return 0;
}

static int settle_metrics(struct admin_setup_wishes *wishes, const char *earlier)
{
    const char *word = wishes->metrics != NULL ? wishes->metrics : earlier;
    wishes->metrics = word != NULL && strcmp(word, "cluster") != 0 ? word : NULL;
    if (wishes->metrics != NULL && strcmp(word, "on") != 0 && strcmp(word, "off") != 0)
        return admin_refuse("--metrics is '%s'; it must be on, off or cluster", word);
    return 0;
}

static bool overlap(uint64_t first, uint64_t count, uint64_t other_first, uint64_t other_count)
{
    return count > 0 && other_count > 0 && first < other_first + other_count &&
           other_first < first + count;
}

static int check_cluster_port(const struct admin_setup_wishes *wishes)
{
    uint64_t first = wishes->cluster_port, count = wishes->routers;
    if (first == ADMIN_SETUP_UNSET || count == 0)
        return 0;
    if (wishes->host == NULL)
        return admin_refuse("--cluster-port needs --host NAME, with the name or IP address by "
                            "which clients reach this machine");
    if (first < 1024 || overlap(first, count, wishes->resp_port, 1) ||
        overlap(first, count, wishes->port, wishes->nodes) ||
        overlap(first, count, wishes->resp_port + ADMIN_HOST_HTTP_OFFSET, count) ||
        overlap(first, count, wishes->port + ADMIN_HOST_HTTP_OFFSET, wishes->nodes))
        return admin_refuse("the routers' cluster ports, %" PRIu64 " to %" PRIu64
                            ", are below 1024, or "
                            "overlap other ports of torc; give another --cluster-port",
                            first, first + count - 1);
    return 0;
}

static int check(struct admin_setup_wishes *wishes, bool has_cluster_key)
{
    uint64_t count = wishes->nodes + wishes->routers;
    if (count == 0)
        return admin_refuse("--nodes and --routers are both 0; a machine needs one process");
    if (wishes->nodes > 0 && !has_cluster_key)
        return admin_refuse("this invite is for routers alone, and the machine is to run nodes; "
                            "give it the file `invite`, or --nodes 0");
    if (wishes->memory / count < BASE_MEMORY_MIN)
        return admin_refuse("--memory must be at least %" PRIu64 "MiB for %" PRIu64 " processes",
                            count * (BASE_MEMORY_MIN >> 20), count);
    if (wishes->zone != NULL && !cluster_label_fits(wishes->zone, CLUSTER_ZONE_SIZE))
        return admin_refuse("--zone must have at most %d letters, digits, '.', '-' and '_'",
                            CLUSTER_ZONE_SIZE - 1);
    if (overlap(wishes->port, wishes->nodes, wishes->resp_port, wishes->routers))
        return admin_refuse("the nodes' ports, from %" PRIu64 " on, are too near to the routers' "
                            "port %" PRIu64 "; give another --resp-port",
                            wishes->port, wishes->resp_port);
    if (wishes->data.count > wishes->nodes)
        return admin_refuse("--data names more directories than there are nodes; give --nodes %zu",
                            wishes->data.count);
    for (size_t i = 0; i < wishes->data.count; i++) {
        if (admin_setup_absolute("--data", &wishes->data.items[i]) != 0)
            return 2;
    }
    return check_cluster_port(wishes);
}

int admin_setup_wishes_complete(struct admin_setup_wishes *wishes,
                                const struct admin_setup_wishes *earlier,
                                const struct admin_invite *invite)
{
    bool has_cluster_key = invite->files[ADMIN_INVITE_CLUSTER_KEY].size > 0;
    settle(&wishes->nodes, earlier->nodes, has_cluster_key ? 1 : 0);
    settle(&wishes->routers, earlier->routers, 1);
    settle(&wishes->resp_port, earlier->resp_port, RESP_PORT);
    settle(&wishes->cluster_port, earlier->cluster_port, ADMIN_SETUP_UNSET);
    if (wishes->cluster_port == 0) /* The option takes the port away. */
        wishes->cluster_port = ADMIN_SETUP_UNSET;
    settle(&wishes->memory, earlier->memory, ADMIN_SETUP_UNSET);
    wishes->zone = wishes->zone != NULL ? wishes->zone : earlier->zone;
    if (wishes->data.count == 0) {
        wishes->data = earlier->data;
        wishes->data.count =
            earlier->data.count < wishes->nodes ? earlier->data.count : wishes->nodes;
    }
    if (settle_host(wishes, earlier, &invite->cluster) != 0 ||
        settle_listen(wishes, earlier) != 0 || settle_metrics(wishes, earlier->metrics) != 0)
        return 2;
    unsigned port = wishes->host != NULL ? admin_host_port(&invite->cluster, wishes->host) : 0;
    settle(&wishes->port, earlier->port,
           port != 0 ? port : net_address_port(invite->cluster.seeds[0]));
    return check(wishes, has_cluster_key);
}
