#include "tests/cluster/shard/birth/operator.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WAIT_MS = 30000 };

static const char cluster_text[] = "5f0c2e1d4b3a69788796a5b4c3d2e1f0";

void operator_begin(struct operator* operator)
{
    struct cluster_options options = {.nodes = OPERATOR_NODES};
    memset(operator, 0, sizeof(*operator));
    cluster_prepare(&operator->cluster, &options);
    operator->id = cluster_text;
    CLUSTER_CHECK(mkdir(operator->cluster.dir, 0755) == 0);
    for (uint32_t i = 0; i < OPERATOR_NODES; i++)
        snprintf(operator->nodes[i].address, OPERATOR_ADDRESS_SIZE,
                 "tcp://127.0.0.1:%u", operator->cluster.port + i + 1);
}

static pid_t program_start(const struct operator* operator, const char * binary, const char *name)
{
    char config[SCRATCH_PATH_SIZE + 32], log[SCRATCH_PATH_SIZE + 32];
    snprintf(config, sizeof(config), "%s/%s.yaml", operator->cluster.dir, name);
    snprintf(log, sizeof(log), "%s/%s.log", operator->cluster.dir, name);
    pid_t pid = fork();
    CLUSTER_CHECK(pid >= 0);
    if (pid > 0)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int fd = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd >= 0 && dup2(fd, STDOUT_FILENO) >= 0 && dup2(fd, STDERR_FILENO) >= 0)
        execl(binary, binary, "--config", config, (char *)NULL);
    _exit(127);
}

static void program_stop(pid_t *pid)
{
    int status;
    if (*pid == 0)
        return;
    CLUSTER_CHECK(kill(*pid, SIGTERM) == 0);
    CLUSTER_CHECK(waitpid(*pid, &status, 0) == *pid);
    *pid = 0;
}

void operator_end(struct operator* operator)
{
    operator_stop_router(operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++)
        operator_stop(operator, node);
    scratch_remove(operator->cluster.scratch);
}

void operator_format(struct operator* operator, uint32_t node)
{
    char dir[SCRATCH_PATH_SIZE + 8], number[8], name[16], settings[1024];
    struct operator_node *made = &operator->nodes[node - 1];
    snprintf(dir, sizeof(dir), "%s/s%u", operator->cluster.dir, node);
    snprintf(number, sizeof(number), "%u", node);
    if (access(dir, F_OK) == 0)
        scratch_remove(dir);
    const char *shard = cluster_shard_binary(), *id = operator->id;
    const char *size = CLUSTER_SEGMENT_SIZE_SMALL;
    const char *argv[] = {shard,    "format", "--dir",          dir,  "--cluster", id,
                          "--node", number,   "--segment-size", size, NULL};
    if (cluster_program(operator->output, sizeof(operator->output), argv) != 0 ||
        sscanf(operator->output, "storage=%32s", made->storage) != 1)
        cluster_fail("format: %s", operator->output);
    snprintf(name, sizeof(name), "s%u.yaml", node);
    snprintf(settings, sizeof(settings),
             "cluster: '%s'\nnode: %u\ndir: '%s'\nlisten: '%s'\n", operator->id, node, dir,
             made->address);
    scratch_write(operator->cluster.dir, name, settings);
}

struct answering {
    struct operator* operator;
    uint32_t node;
};

/* `status` fails without a map, but its output still says whether the node answers. */
static bool node_answers(void *context)
{
    const struct answering *answering = context;
    const char *address = answering->operator->nodes[answering->node - 1].address;
    const char *arguments[] = {"status", "--nodes", address, "--json", NULL};
    operator_admin(answering->operator, arguments);
    return strstr(answering->operator->output, "\"answers\": true") != NULL;
}

void operator_start(struct operator* operator, uint32_t node)
{
    char name[16];
    struct answering answering = {operator, node };
    snprintf(name, sizeof(name), "s%u", node);
    operator->nodes[node - 1].pid = program_start(operator, cluster_shard_binary(), name);
    cluster_wait(node_answers, &answering, WAIT_MS, "the node answers");
}

void operator_stop(struct operator* operator, uint32_t node)
{
    program_stop(&operator->nodes[node - 1].pid);
}

void operator_start_router(struct operator* operator)
{
    char settings[1024];
    uint32_t first = operator->first_seed == 0 ? 0 : operator->first_seed - 1;
    snprintf(settings, sizeof(settings),
             "cluster: '%s'\nresp.listen: '127.0.0.1:%u'\nseeds: ['%s', '%s', '%s']\n",
             operator->id, operator->cluster.port,
                           operator->nodes[first].address,
                           operator->nodes[(first + 1) % OPERATOR_NODES].address,
                           operator->nodes[(first + 2) % OPERATOR_NODES].address);
    scratch_write(operator->cluster.dir, "r1.yaml", settings);
    operator->router = program_start(operator, cluster_router_binary(), "r1");
}

void operator_stop_router(struct operator* operator)
{
    program_stop(&operator->router);
}

int operator_admin(struct operator* operator, const char * const * arguments)
{
    return cluster_admin(operator->output, sizeof(operator->output), arguments);
}

int operator_init(struct operator* operator, const char * nodes, const char *more)
{
    const char *arguments[] = {"init", "--cluster", operator->id, "--nodes", nodes, more, NULL};
    return operator_admin(operator, arguments);
}

const char *operator_nodes(const struct operator* operator, uint32_t count)
{
    static char text[OPERATOR_NODES * 128];
    size_t used = 0;
    for (uint32_t i = 0; i < count; i++)
        used += (size_t)snprintf(text + used, sizeof(text) - used, "%s%u=%s=%s", i == 0 ? "" : ",",
                                 i + 1, operator->nodes[i].address, operator->nodes[i].storage);
    return text;
}

void operator_expect(const struct operator* operator, const char * text)
{
    if (strstr(operator->output, text) == NULL)
        cluster_fail("the output does not say '%s':\n%s", text, operator->output);
}
