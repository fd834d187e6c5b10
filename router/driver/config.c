#include "router/driver/config.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/cgroup.h"
#include "lib/base/key.h"
#include "lib/base/log.h"
#include "lib/base/settings_stored.h"
#include "lib/net/address.h"
#include "ring/cluster/map.h"
#include "router/courier/courier.h"
#include "router/driver/unix_socket.h"
#include "lib/wire/routers.h"

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};
static const char *const log_formats[] = {"logfmt", "json", NULL};
/* In the order of enum collection_xinfo_version. */
static const char *const xinfo_versions[] = {"7.0", "7.2", "8.8", NULL};
/* In the order of enum router_order. */
static const char *const pipeline_orders[] = {"auto", "strict", "keys", NULL};
static const char *const auth_clients[] = {[TLS_AUTH_CLIENTS_NO] = "no",
                                           [TLS_AUTH_CLIENTS_YES] = "yes",
                                           [TLS_AUTH_CLIENTS_OPTIONAL] = "optional",
                                           NULL};

static const char *const confirm_modes[] = {[ROUTER_CONFIRM_NEVER] = "never",
                                            [ROUTER_CONFIRM_AUTO] = "auto",
                                            [ROUTER_CONFIRM_ALWAYS] = "always",
                                            NULL};

static const char *check_seed(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5 &&
                   strlen(text) < ROUTER_ADDRESS_SIZE_MAX
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

static const char *check_listen(const char *text)
{
    const char *colon = strrchr(text, ':');
    if (text[0] == '\0')
        return NULL;
    return colon != NULL && colon > text && colon[1] != '\0' ? NULL
                                                             : "an address such as 127.0.0.1:7379";
}

static const char *check_socket_path(const char *text)
{
    return text[0] == '\0' || router_unix_socket_path_fits(text)
               ? NULL
               : "an absolute path of at most 107 bytes without blanks, such as "
                 "/run/torc-router/redis.sock";
}

static const char *check_socket_mode(const char *text)
{
    const char *digits = text + (text[0] == '0' && strlen(text) == 4);
    return strlen(digits) == 3 && strspn(digits, "01234567") == 3
               ? NULL
               : "three octal digits, such as 660";
}

/* A manifest may join a pod's IPv6 address and a port without brackets, as Redis writes them in MOVED. These settings
 * must have a port, so the last group is that port. */
static const char *spell_advertise(const char *text, char *buffer, size_t buffer_size)
{
    const struct wire_router_address joined = wire_router_address_of(text);
    struct net_address address;
    if (joined.port != 0 && buffer_size >= NET_ADDRESS_TEXT_SIZE &&
        net_address_read_part((const char *)joined.host.data, joined.host.size, &address) &&
        !address.has_port)
        return net_address_join(address.host, joined.port, buffer);
    return net_address_spell(text, buffer, buffer_size);
}

static const char *check_advertise(const char *text)
{
    return text[0] == '\0' ||
                   (wire_router_address_of(text).port != 0 && net_address_port(text) != 0)
               ? NULL
               : "a host and a port, such as redis.example.com:7379 or [fd00::1]:7379";
}

/* An operator who has set another value may have plain clients on the cluster port, and those cannot follow MOVED. */
static const char *check_moved(const char *text)
{
    return strcasecmp(text, "always") == 0
               ? NULL
               : "always. Move plain clients to the ordinary port before you set it";
}

static const char *check_master_name(const char *text)
{
    return text[0] != '\0' && wire_router_text_fits(text) ? NULL : "a name such as mymaster";
}

static const char *check_zone(const char *text)
{
    return cluster_label_fits(text, CLUSTER_ZONE_SIZE)
               ? NULL
               : "a name of at most 63 letters, digits, '.', '-' and '_'";
}

static const char *check_version(const char *text)
{
    int end = 0;
    (void)sscanf(text, "%*3[0-9].%*3[0-9].%*3[0-9]%n", &end);
    return text[end] == '\0' ? NULL : "three numbers such as 7.4.0";
}

struct tls_context_config router_driver_tls(const struct router_driver_config *config)
{
    return (struct tls_context_config){.cert_file = config->tls_cert_file,
                                       .key_file = config->tls_key_file,
                                       .ca_cert_file = config->tls_ca_cert_file,
                                       .auth_clients =
                                           (enum tls_auth_clients)config->tls_auth_clients};
}

/* ---- Memory ---- */

enum {
    MIB = 1 << 20,
    PROGRAM_SIZE = 32 * MIB, /* Code, stacks, the map and the tables of connections. */
    /* The rest is shared out in units: 4 for clients, 1 for operations in flight and 2 for their
     * copies in messages, 2 for transactions, 1.25 for scripts, and the rest for the allocator. */
    UNITS = 11,
    UNIT_SIZE_MAX =
        256 * MIB, /* Larger limits would only let one client hold up the others longer. */
};

static void settle(size_t *setting, size_t share)
{
    if (*setting == 0)
        *setting = share;
}

static void derive(void *target)
{
    struct router_driver_config *config = target;
    if (config->memory == 0)
        config->memory = base_cgroup_budget("", 1);
    size_t unit = (config->memory - PROGRAM_SIZE) / UNITS / MIB * MIB;
    if (unit > UNIT_SIZE_MAX)
        unit = UNIT_SIZE_MAX;
    settle(&config->clients_size_max, 4 * unit);
    /* One client may have half of that, up to the limits that suit Redis programs. */
    settle(&config->client_output_max, 2 * unit < UNIT_SIZE_MAX ? 2 * unit : UNIT_SIZE_MAX);
    settle(&config->client_input_max, unit < UNIT_SIZE_MAX / 2 ? unit : UNIT_SIZE_MAX / 2);
    settle(&config->inflight_size_max, unit);
    settle(&config->transaction_size_max, unit);
    settle(&config->script_memory_max, unit);
    /* The cache borrows a unit from the clients, and gets half of what the units have left. */
    settle(&config->cache_size_max,
           unit + (config->memory - PROGRAM_SIZE - UNITS * unit) / 2 / MIB * MIB);
}

void router_driver_log_memory(const struct router_driver_config *config)
{
    base_log(
        BASE_LOG_INFO, "memory",
        "id=%s budget=%lluMiB clients=%zuMiB inflight=%zuMiB transactions=%zuMiB scripts=%zuMiB",
        config->id, (unsigned long long)(config->memory / MIB), config->clients_size_max / MIB,
        config->inflight_size_max / MIB, 2 * config->transaction_size_max / MIB,
        config->script_memory_max / MIB);
}

/* ---- The table ---- */

#define BASE_SETTING_TARGET struct router_driver_config

static const struct base_settings_item items[] = {
    ROUTER_SETTINGS(BASE_SETTING_ITEM, BASE_SETTING_ITEM, BASE_SETTING_ITEM)};

static void supply(struct base_settings *settings, const void *target)
{
    const struct router_driver_config *config = target;
    net_key_settings_supply(settings, config->cluster_file);
}

struct base_settings *router_driver_settings(struct router_driver_config *config)
{
    struct base_settings *settings =
        base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
    base_settings_derive_with(settings, derive);
    base_settings_supply_with(settings, supply);
    base_settings_store_with(settings, sizeof(*config), NULL /* relate */);
    return settings;
}
