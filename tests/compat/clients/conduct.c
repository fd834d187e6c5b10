/*
 * A cluster for a client's driver: conduct PROGRAM [ARGUMENTS]. `PROGRAM ARGUMENTS check` is asked
 * first whether the client is on this machine: when it prints a line "SKIPPED: why", that is all.
 * Then a cluster is started and `PROGRAM ARGUMENTS PORT` is run, which uses its client and says on
 * standard output, a line each:
 *
 *     kill      kill -9 the node that leads group 1, and start it again once others lead
 *     router    kill -9 all routers, and start them again
 *
 * and reads "done" from its standard input when that has happened. Its other lines are for the log.
 * It ends with 0 when all was as it must be.
 *
 * Three routers share the port, so the kernel gives each connection to a random one, as a load balancer would.
 *
 * With --also-redis before PROGRAM, the driver then runs against redis-server too.
 *
 * With --secure instead, the cluster is secure. The environment then has CLIENT_CA_FILE, CLIENT_USER and
 * CLIENT_PASSWORD, and the driver has to use TLS and that user.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/redis.h"

enum { WAIT_MS = 30000, ARGUMENTS_MAX = 8, OUTPUT_SIZE = 1 << 16, OTHER_ROUTERS = 2 };

static pid_t other_routers[OTHER_ROUTERS]; /* `dev up` starts only r1. */

struct driver {
    pid_t pid;
    FILE *says, *hears;
};

/* Whether the client is here; else says why not. */
static bool is_here(const char **arguments, size_t count)
{
    static char output[OUTPUT_SIZE];
    arguments[count] = "check";
    int code = cluster_program(output, sizeof(output), arguments);
    printf("%s", output);
    if (code != 0)
        cluster_fail("the check ended with status %d", code);
    return strncmp(output, "SKIPPED: ", 9) != 0;
}

static struct driver driver_start(const char **arguments)
{
    int to[2], from[2];
    fflush(NULL);
    CLUSTER_CHECK(pipe2(to, O_CLOEXEC) == 0 && pipe2(from, O_CLOEXEC) == 0);
    pid_t pid = fork();
    CLUSTER_CHECK(pid >= 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL); /* The client program ends with the test. */
        signal(SIGPIPE, SIG_DFL);
        if (dup2(to[0], STDIN_FILENO) >= 0 && dup2(from[1], STDOUT_FILENO) >= 0)
            execv(arguments[0], (char *const *)(uintptr_t)arguments);
        _exit(127);
    }
    close(to[0]);
    close(from[1]);
    struct driver driver = {pid, fdopen(from[0], "r"), fdopen(to[1], "w")};
    CLUSTER_CHECK(driver.says != NULL && driver.hears != NULL);
    return driver;
}

static void leader_kill(const struct cluster *cluster)
{
    char id[CLUSTER_ID_SIZE];
    uint32_t leader = cluster_wait_leader(cluster, 1);
    snprintf(id, sizeof(id), "s%u", leader % 1000);
    cluster_signal(cluster, id, SIGKILL);
    cluster_wait_served(cluster, WAIT_MS);
    cluster_restart(cluster, id);
    cluster_wait_served(cluster, WAIT_MS);
}

static bool has_started(void *log)
{
    static char output[OUTPUT_SIZE];
    const char *arguments[] = {"/bin/grep", "-qw", "started", log, NULL};
    return cluster_program(output, sizeof(output), arguments) == 0;
}

/* They get the settings of r1. Returns when they listen. */
static void other_routers_start(const struct cluster *cluster)
{
    for (size_t i = 0; i < OTHER_ROUTERS; i++) {
        char config[SCRATCH_PATH_SIZE + 16], log[SCRATCH_PATH_SIZE + 16], id[16];
        (void)snprintf(config, sizeof(config), "%s/r1.yaml", cluster->dir);
        (void)snprintf(log, sizeof(log), "%s/r%zu.log", cluster->dir, i + 2);
        (void)snprintf(id, sizeof(id), "id=r%zu", i + 2);
        int log_fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        CLUSTER_CHECK(log_fd >= 0);
        other_routers[i] = fork();
        CLUSTER_CHECK(other_routers[i] >= 0);
        if (other_routers[i] == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            if (dup2(log_fd, STDERR_FILENO) >= 0)
                execl(cluster_router_binary(), "torc-router", "--config", config, "--set", id,
                      "--set", "resp.reuse_port=true", (char *)NULL);
            _exit(127);
        }
        close(log_fd);
        cluster_wait(has_started, log, WAIT_MS, "a further router listens");
    }
}

/* Fails if one of them has exited by itself: its clients may just have connected to another one. */
static void other_routers_kill(void)
{
    for (size_t i = 0; i < OTHER_ROUTERS; i++) {
        int status;
        CLUSTER_CHECK(kill(other_routers[i], SIGKILL) == 0);
        CLUSTER_CHECK(waitpid(other_routers[i], &status, 0) == other_routers[i]);
        CLUSTER_CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    }
}

static void routers_kill(const struct cluster *cluster)
{
    other_routers_kill();
    cluster_signal(cluster, "r1", SIGKILL);
    cluster_restart(cluster, "r1");
    other_routers_start(cluster);
}

/* Does as the driver says, until it ends. */
static void conduct(const struct cluster *cluster, struct driver *driver)
{
    char line[1024];
    int status;
    while (fgets(line, sizeof(line), driver->says) != NULL) {
        printf("%s", line);
        fflush(stdout);
        if (strcmp(line, "kill\n") == 0)
            leader_kill(cluster);
        else if (strcmp(line, "router\n") == 0)
            routers_kill(cluster);
        else
            continue;
        fputs("done\n", driver->hears);
        fflush(driver->hears);
    }
    CLUSTER_CHECK(waitpid(driver->pid, &status, 0) == driver->pid);
    fclose(driver->says);
    fclose(driver->hears);
    if (status != 0)
        cluster_fail("the driver ended with wait status %#x", (unsigned)status);
}

/* Runs the driver with `port` as its last argument. */
static void run(const struct cluster *cluster, const char **arguments, size_t count, uint16_t port)
{
    static char text[8];
    snprintf(text, sizeof(text), "%u", port);
    arguments[count] = text;
    struct driver driver = driver_start(arguments);
    conduct(cluster, &driver);
}

static void run_on_redis(const struct cluster *cluster, const char **arguments, size_t count)
{
    static struct redis_peer peer;
    uint16_t port;
    pid_t pid = redis_start(cluster->scratch, &port);
    redis_dial(&peer, port); /* Waits until it listens. */
    printf("on redis-server:\n");
    run(cluster, arguments, count, port);
    redis_stop(pid);
}

/* The driver does not learn the password of `default`, so it cannot pass without its user. */
static void user_make(const struct cluster *cluster)
{
    static char output[OUTPUT_SIZE];
    static const char script[] =
        "REDISCLI_AUTH=$(cat \"$0/password\") redis-cli --tls --cacert \"$CLIENT_CA_FILE\" -p $1 "
        "ACL SETUSER $CLIENT_USER on \">$CLIENT_PASSWORD\" allkeys allchannels allcommands";
    char ca_file[SCRATCH_PATH_SIZE + 16], port[8];
    (void)snprintf(ca_file, sizeof(ca_file), "%s/ca.crt", cluster->dir);
    (void)snprintf(port, sizeof(port), "%u", cluster->port);
    CLUSTER_CHECK(setenv("CLIENT_CA_FILE", ca_file, 1) == 0 &&
                  setenv("CLIENT_USER", "app", 1) == 0 &&
                  setenv("CLIENT_PASSWORD", "opensesame", 1) == 0);
    const char *arguments[] = {"/bin/sh", "-c", script, cluster->dir, port, NULL};
    if (cluster_program(output, sizeof(output), arguments) != 0 || strcmp(output, "OK\n") != 0)
        cluster_fail("ACL SETUSER: %s", output);
}

int main(int argc, char **argv)
{
    static struct cluster cluster;
    const char *arguments[ARGUMENTS_MAX + 2] = {NULL};
    bool also_redis = argc > 1 && strcmp(argv[1], "--also-redis") == 0;
    bool secure = argc > 1 && strcmp(argv[1], "--secure") == 0;
    size_t first = also_redis || secure ? 2 : 1, count = (size_t)argc - first;
    CLUSTER_CHECK(count >= 1 && count <= ARGUMENTS_MAX);
    for (size_t i = 0; i < count; i++)
        arguments[i] = argv[first + i];
    if (!is_here(arguments, count))
        return 0;
    cluster_start(&cluster,
                  &(struct cluster_options){.secure = secure, .sets = {"resp.reuse_port=true"}});
    if (secure)
        user_make(&cluster);
    other_routers_start(&cluster);
    run(&cluster, arguments, count, cluster.port);
    if (also_redis)
        run_on_redis(&cluster, arguments, count);
    other_routers_kill();
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_stop(&cluster);
    return 0;
}
