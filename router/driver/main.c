#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/base/hangup.h"
#include "lib/base/heap.h"
#include "lib/base/log.h"
#include "lib/base/program.h"
#include "lib/base/scheduling.h"
#include "lib/monitor/driver/endpoint.h"
#include "lib/net/address.h"
#include "lib/net/process_id.h"
#include "router/driver/announced.h"
#include "router/driver/config.h"
#include "router/driver/host.h"
#include "router/driver/stored.h"

/* `may_be_open`: other machines may reach the address. */
static void check_address(const struct base_settings *settings, const char *name, const char *value,
                          bool may_be_open, struct base_settings_error *flaws)
{
    if (net_address_flaw(value, true /* insecure */) != NULL)
        base_settings_flaw(settings, flaws, name, NULL,
                           "must be an address such as 127.0.0.1:7379 or [::1]:7379, with an IP "
                           "address of this machine, or [::] for all of them. Only this setting "
                           "takes no host name: seeds "
                           "may be names, and clients may connect by a name");
    else if (net_address_flaw(value, may_be_open) != NULL)
        base_settings_flaw(settings, flaws, name, "insecure",
                           "is refused: it can be reached from other machines, and has no "
                           "encryption: listen on 127.0.0.1 or [::1], use resp.tls_listen, or set "
                           "insecure: true");
}

static void check_listen(const struct base_settings *settings,
                         const struct router_driver_config *config,
                         struct base_settings_error *flaws)
{
    if (config->resp_listen[0] != '\0')
        check_address(settings, "resp.listen", config->resp_listen, config->insecure, flaws);
    else if (config->resp_tls_listen[0] == '\0' && config->unix_socket[0] == '\0')
        base_settings_flaw(settings, flaws, "resp.listen", NULL,
                           "must be an address such as 127.0.0.1:7379, unless resp.tls_listen is "
                           "set, or unixsocket");
    else if (config->resp_tls_listen[0] == '\0' && config->resp_cluster_listen[0] != '\0')
        base_settings_flaw(
            settings, flaws, "resp.cluster_listen", NULL,
            "needs resp.listen or resp.tls_listen, to which it sends Sentinel clients");
    /* router/driver/clients.c checks each client of another machine. */
    if (config->resp_tls_listen[0] != '\0')
        check_address(settings, "resp.tls_listen", config->resp_tls_listen, true, flaws);
}

static void check_cluster_port(const struct base_settings *settings,
                               const struct router_driver_config *config,
                               struct base_settings_error *flaws, struct base_settings_error *notes)
{
    const char *listen = config->resp_cluster_listen;
    bool advertises = config->resp_cluster_advertise[0] != '\0';
    if (listen[0] == '\0') {
        if (advertises)
            base_settings_flaw(settings, notes, "resp.cluster_advertise", NULL,
                               "has no effect without resp.cluster_listen");
        return;
    }
    check_address(settings, "resp.cluster_listen", listen,
                  config->insecure || config->resp_tls_listen[0] != '\0', flaws);
    if (net_address_is_wildcard(listen) && !advertises && config->resp_advertise[0] == '\0')
        base_settings_flaw(settings, flaws, "resp.cluster_listen", NULL,
                           "names no address that clients could be sent to: set "
                           "resp.cluster_advertise to this router's own host and port");
}

static void check_tls_files(const struct base_settings *settings,
                            const struct tls_context_config *files,
                            struct base_settings_error *flaws, struct base_settings_error *notes)
{
    struct tls_context *context;
    struct timespec now;
    char text[TLS_TEXT_SIZE];
    if (tls_context_load(files, text, &context) != TORC_OK) {
        base_settings_flaw(settings, flaws, "resp.tls_listen", NULL, "cannot be served: %s", text);
        return;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    if (!tls_context_is_usable(context, now.tv_sec, text))
        base_settings_flaw(settings, notes, "resp.tls_listen", NULL,
                           "will be refused by clients: %s", text);
    tls_context_free(context);
}

static void check_tls(const struct base_settings *settings,
                      const struct router_driver_config *config, struct base_settings_error *flaws,
                      struct base_settings_error *notes)
{
    struct tls_context_config files = router_driver_tls(config);
    if (config->resp_tls_listen[0] == '\0') {
        if (files.cert_file[0] != '\0')
            base_settings_flaw(settings, notes, "tls-cert-file", NULL,
                               "has no effect without resp.tls_listen");
    } else if (files.cert_file[0] == '\0' || files.key_file[0] == '\0') {
        base_settings_flaw(settings, flaws, "resp.tls_listen", NULL,
                           "needs the settings tls-cert-file and tls-key-file");
    } else if (files.auth_clients != TLS_AUTH_CLIENTS_NO && files.ca_cert_file[0] == '\0') {
        base_settings_flaw(settings, flaws, "tls-auth-clients", "resp.tls_listen",
                           "needs tls-ca-cert-file, the CAs of the clients' certificates. If "
                           "clients have none, set tls-auth-clients: no");
    } else {
        check_tls_files(settings, &files, flaws, notes);
    }
}

/* A wrong seed is only a warning if another seed is right. */
static void check_seeds(const struct base_settings *settings,
                        const struct router_driver_config *config,
                        struct base_settings_error *flaws, struct base_settings_error *notes)
{
    size_t good = 0;
    for (size_t i = 0; i < config->seeds.count; i++)
        good += net_address_is_peer(config->seeds.items[i]);
    if (good < config->seeds.count)
        base_settings_flaw(settings, good == 0 ? flaws : notes, "seeds", NULL,
                           "must be addresses of nodes, such as tcp://127.0.0.1:7401; %zu of %zu "
                           "cannot be connected to",
                           config->seeds.count - good, config->seeds.count);
}

static struct net_key_settings key_settings(const struct router_driver_config *config)
{
    return (struct net_key_settings){.key_file = config->key_file,
                                     .cluster_file = config->cluster_file,
                                     .rollout = config->key_rollout,
                                     .cluster = config->cluster};
}

/* Checks the settings before every start, and for --check-config. */
static void check(const struct base_settings *settings, const void *target,
                  struct base_settings_error *flaws, struct base_settings_error *notes)
{
    const struct router_driver_config *config = target;
    check_listen(settings, config, flaws);
    check_cluster_port(settings, config, flaws, notes);
    check_tls(settings, config, flaws, notes);
    monitor_endpoint_check(settings, config->http_listen, config->http_remote || config->insecure,
                           flaws);
    check_seeds(settings, config, flaws, notes);
    const struct net_key_settings keys = key_settings(config);
    net_key_settings_check(settings, &keys, flaws);
}

static const char usage[] = "torc-router --config FILE [--set NAME=VALUE]... [--check-config]\n\n"
                            "Serves Redis clients from a torc cluster until SIGTERM or SIGINT.\n\n"
                            "Example of FILE:\n"
                            "  cluster: 5f0c2e1d4b3a69788796a5b4c3d2e1f0\n"
                            "  seeds: [tcp://127.0.0.1:7401, tcp://127.0.0.1:7402]\n"
                            "  resp.listen: 127.0.0.1:7379\n";
static const char *const commands[] = {"help", NULL};
static const struct base_settings_program program = {"torc-router", usage, commands, check};

static int run(struct router_driver_config *config, struct base_settings *settings)
{
    char who[128];
    snprintf(who, sizeof(who), "id=%s", config->id);
    const struct net_key_settings keys = key_settings(config);
    if (!net_key_settings_load(&keys, who, &config->keys))
        return BASE_EXIT_USAGE;
    config->clients_max = router_stored_fit_clients(config);
    return config->clients_max > 0 ? router_host_run(config, settings) : 1;
}

int main(int argc, char **argv)
{
    base_hangup_block();
    struct router_driver_config config;
    memset(&config, 0, sizeof(config));
    struct base_settings *settings = router_driver_settings(&config);
    int code = base_settings_start(settings, &program, argc, argv);
    if (code < 0) {
        signal(SIGPIPE, SIG_IGN);
        net_process_id_remember();
        base_log_open_queued((enum base_log_level)config.log_level,
                             (enum base_log_format)config.log_format);
        if (config.resp_tls_listen[0] == '\0') /* Else SIGHUP loads the TLS files again. */
            base_hangup_log();
        base_scheduling_batch();
        base_heap_fit(config.memory);
        router_driver_log_memory(&config);
        code = run(&config, settings);
    }
    base_settings_free(settings);
    return code;
}
