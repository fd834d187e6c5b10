#include "tests/cluster/change/repair/hosts.h"

#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "tests/cluster/lib/beside.h"
#include "tests/cluster/change/repair/delay.h"

#define ID "7c1f0e2d3b4a59687796a5b4c3d2e1f0"

static char dir[SCRATCH_PATH_SIZE], storages[HOSTS_COUNT + 1][CLUSTER_ID_DIGITS + 1];
static const char *node_settings;
static bool has_zones;
static pid_t pids[HOSTS_COUNT + 1]; /* The first is the router. */

static bool write_text(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    return file != NULL && (fputs(text, file) >= 0) & (fclose(file) == 0);
}

static bool enter_namespaces(void)
{
    char users[32], groups[32];
    snprintf(users, sizeof(users), "0 %u 1", geteuid());
    snprintf(groups, sizeof(groups), "0 %u 1", getegid());
    if (geteuid() != 0 &&
        (unshare(CLONE_NEWUSER) != 0 || !write_text("/proc/self/setgroups", "deny") ||
         !write_text("/proc/self/uid_map", users) || !write_text("/proc/self/gid_map", groups)))
        return false;
    /* `ip netns` keeps its names under /run, of which the test gets its own. */
    return unshare(CLONE_NEWNET | CLONE_NEWNS) == 0 &&
           mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           mount("none", "/run", "tmpfs", 0, NULL) == 0 &&
           write_text("/proc/sys/net/ipv4/ip_forward", "1");
}

bool hosts_isolate(void)
{
    if (!enter_namespaces())
        return false;
    CLUSTER_CHECK(setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin", 1) == 0);
    shell(0, "ip link set lo up");
    return true;
}

static void make_network(void)
{
    if (!hosts_isolate()) {
        printf("SKIPPED: this system does not let the test make network namespaces\n");
        exit(0);
    }
    shell(0, "nft 'add table ip test; add chain ip test drops { type filter "
             "hook forward priority 0; }'");
    shell(0,
          "for n in $(seq %d); do ip netns add host$n;"
          " ip link add name to$n type veth peer name eth0 netns host$n;"
          " ip address add 10.77.$n.1/24 dev to$n; ip link set to$n up;"
          " ip -n host$n address add 10.77.$n.2/24 dev eth0; ip -n host$n link set eth0 up;"
          " ip -n host$n route add default via 10.77.$n.1; done",
          HOSTS_COUNT);
}

/* Routes the packets between zones through the delay, after which they take their usual way. The rule for local
 * addresses must come after these rules, or packets to the router would not be delayed. With early
 * demultiplexing, the kernel would find their socket first, and then refuse to forward them. */
static void move_zones_apart(unsigned delay_ms)
{
    delay_start("far", delay_ms);
    shell(0, "cd /proc/sys/net/ipv4; echo 0 > ip_early_demux; cd conf; echo 1 > far/accept_local;"
             " for f in */rp_filter; do echo 0 > $f; done;"
             " ip address add 10.77.0.2/32 dev far; ip link set far txqueuelen 4096 up;"
             " ip route add default dev far src 10.77.0.2 table 7;"
             " ip rule add pref 100 lookup local; ip rule del pref 0");
    for (unsigned from = 0; from <= HOSTS_COUNT; from++) {
        char device[8] = "lo", rules[512] = "";
        if (from != 0)
            snprintf(device, sizeof(device), "to%u", from);
        for (unsigned to = 0; to <= HOSTS_COUNT; to++) {
            if (from != to && (from == 0 || to == 0 || HOSTS_ZONE(from) != HOSTS_ZONE(to)))
                snprintf(rules + strlen(rules), sizeof(rules) - strlen(rules),
                         "ip rule add pref 10 iif %s to 10.77.%u.2 lookup 7; ", device, to);
        }
        shell(0, "%s", rules);
    }
}

void hosts_start(unsigned host)
{
    char line[3 * SCRATCH_PATH_SIZE], log[SCRATCH_PATH_SIZE + 16];
    snprintf(log, sizeof(log), "%s/s%u.log", dir, host);
    if (host == 0)
        snprintf(line, sizeof(line), "exec '%s' --config '%s/router.yaml'", cluster_router_binary(),
                 dir);
    else
        snprintf(line, sizeof(line),
                 "TORC_TEST_DIR='%s/s%u' exec nsenter --net=/run/netns/host%u '%s' --config "
                 "'%s/s%u.yaml'",
                 dir, host, host, cluster_shard_binary(), dir, host);
    pids[host] = beside_start(log, (const char *[]){"/bin/sh", "-c", line, NULL});
}

void hosts_format(unsigned host, unsigned node)
{
    char name[16], settings[2 * SCRATCH_PATH_SIZE];
    const char *output = shell(0,
                               "d='%s/s%u'; rm -rf \"$d\"; '%s' format --dir \"$d\" --cluster " ID
                               " --node %u --segment-size 20971520",
                               dir, host, cluster_shard_binary(), node);
    CLUSTER_CHECK(sscanf(output, "storage=%32s", storages[host]) == 1);
    snprintf(name, sizeof(name), "s%u.yaml", host);
    snprintf(settings, sizeof(settings),
             "cluster: '" ID
             "'\nnode: %u\ndir: '%s/s%u'\nlisten: 'tcp://10.77.%u.2:7380'\ninsecure: true\n%s",
             node, dir, host, host, node_settings);
    if (has_zones)
        snprintf(settings + strlen(settings), sizeof(settings) - strlen(settings),
                 "host: host%u\nzone: z%u\n", host, HOSTS_ZONE(host));
    scratch_write(dir, name, settings);
    hosts_start(host);
    /* `node add` gives a node five seconds to answer, and a first start on a busy disk may take longer. */
    snprintf(settings, sizeof(settings), "event=started node=%u ", node);
    hosts_await_log(host, settings);
}

void hosts_kill(unsigned host)
{
    if (!beside_runs(pids[host]))
        cluster_fail("process %u has ended by itself:\n%s", host,
                     shell(SHELL_ANY, "tail '%s/s%u.log'", dir, host));
    kill(pids[host], SIGKILL);
    beside_stop(pids[host]);
    pids[host] = 0;
}

void hosts_pause(unsigned host, bool pauses)
{
    CLUSTER_CHECK(kill(pids[host], pauses ? SIGSTOP : SIGCONT) == 0);
}

static void make_cluster(unsigned count, const char *settings, const char *router_settings)
{
    char nodes[512] = "", router[1024];
    scratch_make(dir);
    node_settings = settings;
    for (unsigned host = 1; host <= count; host++) {
        hosts_format(host, host);
        snprintf(nodes + strlen(nodes), sizeof(nodes) - strlen(nodes),
                 ",%u=tcp://10.77.%u.2:7380=%s", host, host, storages[host]);
    }
    shell(0, "'%s' init --cluster " ID " --nodes %s", cluster_admin_binary(), nodes + 1);
    /* The router has to go on when its only seed leaves. */
    snprintf(router, sizeof(router),
             "cluster: '" ID
             "'\nresp.listen: '127.0.0.1:7379'\nseeds: ['" HOSTS_ADDRESS(1) "']\n%s",
             router_settings);
    scratch_write(dir, "router.yaml", router);
    hosts_start(0);
    shell_aim("--nodes", HOSTS_ADDRESS(3));
    shell(0,
          "for i in $(seq 300); do redis-cli -p %d dbsize 2>&1 | grep -qx 0 && exit; sleep 0.1; "
          "done; false",
          HOSTS_RESP_PORT);
}

void hosts_begin(const char *settings)
{
    make_network();
    make_cluster(3, settings, "");
}

void hosts_begin_in_zones(const char *settings, const char *router_settings, unsigned delay_ms)
{
    make_network();
    move_zones_apart(delay_ms);
    has_zones = true;
    make_cluster(HOSTS_COUNT, settings, router_settings);
}

void hosts_end(void)
{
    for (unsigned host = 0; host <= HOSTS_COUNT; host++) {
        if (pids[host] != 0)
            hosts_kill(host);
    }
    scratch_remove(dir);
}

const char *hosts_dir(void)
{
    return dir;
}

void hosts_drop(unsigned from, unsigned to)
{
    shell(0, "nft add rule ip test drops ip saddr 10.77.%u.2 ip daddr 10.77.%u.2 counter drop",
          from, to);
}

void hosts_cut_off(unsigned zone)
{
    char set[128] = "";
    for (unsigned host = zone; host <= HOSTS_COUNT; host += HOSTS_ZONES)
        snprintf(set + strlen(set), sizeof(set) - strlen(set), "10.77.%u.2,", host);
    shell(0,
          "nft 'add rule ip test drops ip saddr {%s} ip daddr != {%s} counter drop;"
          " add rule ip test drops ip saddr != {%s} ip daddr {%s} counter drop'",
          set, set, set, set);
}

void hosts_heal(void)
{
    CLUSTER_CHECK(strstr(shell(0, "nft list chain ip test drops; nft flush chain ip test drops"),
                         "packets 0 ") == NULL);
}

void hosts_await_log(unsigned host, const char *pattern)
{
    int name = host == HOSTS_ANY ? '?' : '0' + (int)host;
    shell(0,
          "cd '%s'; for i in $(seq 600); do grep -Em1 '%s' s%c.log && exit; sleep 0.1; done; sort "
          "s%c.log; false",
          dir, pattern, name, name);
}
