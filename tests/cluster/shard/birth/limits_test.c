/* `init` sets the limits of sizes, and other limits make another cluster. */
#include <string.h>

#include "tests/cluster/shard/birth/operator.h"
#include "tests/cluster/lib/client.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000, KEY_SIZE_MAX = 8192 };

static struct operator operator;
static char key[KEY_SIZE_MAX + 2];

static int init(const char *option)
{
    const char *arguments[] = {
        "init", "--cluster", operator.id, "--nodes", operator_nodes(&operator, 3), option, NULL};
    return operator_admin(&operator, arguments);
}

static bool takes_the_key(void *client)
{
    return client_command(client, "SET", key, "value", NULL).outcome == CLIENT_OK;
}

int main(void)
{
    operator_begin(&operator);
    for (uint32_t node = 1; node <= OPERATOR_NODES; node++) {
        operator_format(&operator, node);
        operator_start(&operator, node);
    }
    CLUSTER_CHECK(init("--key-size-max=1GiB") == 2);
    operator_expect(&operator, "from 64B to 32KiB");
    CLUSTER_CHECK(init("--key-size-max=8KiB") == 0);
    operator_start_router(&operator);
    struct client *client = client_open(operator.cluster.port, CLIENT_MS);
    memset(key, 'k', KEY_SIZE_MAX);
    cluster_wait(takes_the_key, client, WAIT_MS, "the cluster takes the longest key");
    key[KEY_SIZE_MAX] = 'k';
    CLUSTER_CHECK(!takes_the_key(client));
    CLUSTER_CHECK(init(NULL) == 1);
    operator_expect(&operator, "it has 8192 as key_size_max, given were 4096");
    client_close(client);
    operator_end(&operator);
    return 0;
}
