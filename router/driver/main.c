#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/descriptors.h"
#include "base/hangup.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/scheduling.h"
#include "monitor/driver/endpoint.h"
#include "net/address.h"
#include "router/driver/config.h"
#include "router/driver/host.h"

enum { CHECK_ADDRESS_SIZE_MAX = 1024 };

static void check_listen(const struct base_settings *settings,
                         const struct router_driver_config *config,
                         struct base_settings_error *flaws)
{
    char address[CHECK_ADDRESS_SIZE_MAX];
    snprintf(address, sizeof(address), "tcp://%s", config->resp_listen);
    const char *flaw = net_address_flaw(address, config->insecure);
    if (net_address_flaw(address, true /* insecure */) != NULL)
        base_settings_flaw(settings, flaws, "resp.listen", NULL,
                           "must be an address such as 127.0.0.1:7379 or [::1]:7379, with an IP "
                           "address of this machine. Only this setting takes no host name: seeds "
                           "may be names, and clients may connect by a name");
    else if (flaw != NULL)
        base_settings_flaw(settings, flaws, "resp.listen", "insecure", "is refused: %s", flaw);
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

/* Checks the settings before every start, and for --check-config. */
static void check(const struct base_settings *settings, const void *target,
                  struct base_settings_error *flaws, struct base_settings_error *notes)
{
    const struct router_driver_config *config = target;
    check_listen(settings, config, flaws);
    monitor_endpoint_check(settings, config->http_listen, config->insecure, flaws);
    check_seeds(settings, config, flaws, notes);
}

static const char usage[] = "torc-router --config FILE [--set NAME=VALUE]... [--check-config]\n\n"
                            "Serves Redis clients from a torc cluster until SIGTERM or SIGINT.\n\n"
                            "Example of FILE:\n"
                            "  cluster: 5f0c2e1d4b3a69788796a5b4c3d2e1f0\n"
                            "  seeds: [tcp://127.0.0.1:7401, tcp://127.0.0.1:7402]\n"
                            "  resp.listen: 127.0.0.1:7379\n";
static const char *const commands[] = {"help", NULL};
static const struct base_settings_program program = {"torc-router", usage, commands, check};

/* Descriptors that clients cannot have: for the loop, the log, and two for each node. */
enum { OTHER_DESCRIPTORS = 64 };

int main(int argc, char **argv)
{
    base_hangup_block();
    struct router_driver_config config;
    memset(&config, 0, sizeof(config));
    struct base_settings *settings = router_driver_settings(&config);
    int code = base_settings_start(settings, &program, argc, argv);
    if (code < 0) {
        signal(SIGPIPE, SIG_IGN);
        base_log_open_queued((enum base_log_level)config.log_level,
                             (enum base_log_format)config.log_format);
        base_hangup_log();
        base_scheduling_batch();
        base_heap_fit(config.memory);
        router_driver_log_memory(&config);
        config.clients_max =
            (uint32_t)base_descriptors_fit(OTHER_DESCRIPTORS, "clients_max", config.clients_max);
        code = config.clients_max > 0 ? router_host_run(&config, settings) : 1;
    }
    base_settings_free(settings);
    return code;
}
