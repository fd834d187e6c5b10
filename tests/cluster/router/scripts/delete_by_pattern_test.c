/* Scripts that delete by pattern, with real processes. A SCAN loop needs few round trips beside many
 * other keys. Without long transactions, a script that deletes too many keys by their names is refused,
 * and deletes none. A script that lists them commits in parts all the same. */
#include <string.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

static const char fill[] = "for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. i, 1) end return 0";
/* Returns the number of pages. */
static const char by_scan[] =
    "local at, pages = '0', 0 "
    "repeat "
    "  local page = redis.call('SCAN', at, 'MATCH', ARGV[1]) "
    "  at, pages = page[1], pages + 1 "
    "  for _, name in ipairs(page[2]) do assert(redis.call('DEL', name) == 1) end "
    "until at == '0' "
    "return pages";
static const char by_keys[] = "local names = redis.call('KEYS', ARGV[1]) "
                              "for i = 1, #names, 1000 do "
                              "  redis.call('DEL', unpack(names, i, math.min(i + 999, #names))) "
                              "end "
                              "return #names";
static const char by_names[] = "for i = 1, 16383 do redis.call('DEL', 'a:' .. i) end "
                               "for i = 1, 30 do redis.call('DEL', 'b:' .. i) end";

static int64_t integer_of(struct client_answer answer)
{
    if (answer.outcome != CLIENT_OK || answer.kind != CLIENT_INTEGER)
        cluster_fail("the reply is '%.*s'", (int)answer.bytes.size, answer.bytes.data);
    return answer.integer;
}

int main(void)
{
    static struct cluster cluster;
    const struct cluster_options options = {
        .sets = {"request_timeout_ms=50s", "long_timeout_ms=0"}};
    cluster_start(&cluster, &options);
    struct client *client = client_open(cluster.port, 60000);
    integer_of(client_command(client, "EVAL", fill, "0", "a:", "16383", NULL));
    integer_of(client_command(client, "EVAL", fill, "0", "b:", "30", NULL));

    CLUSTER_CHECK(integer_of(client_command(client, "EVAL", by_scan, "0", "b:*", NULL)) < 100);
    CLUSTER_CHECK(integer_of(client_command(client, "DBSIZE", NULL)) == 16383);

    integer_of(client_command(client, "EVAL", fill, "0", "b:", "30", NULL));
    struct client_answer answer = client_command(client, "EVAL", by_names, "0", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_REFUSED);
    CLUSTER_CHECK(memmem(answer.bytes.data, answer.bytes.size, "32767", 5) != NULL);
    CLUSTER_CHECK(integer_of(client_command(client, "EVAL", by_keys, "0", "*", NULL)) == 16413);
    CLUSTER_CHECK(integer_of(client_command(client, "DBSIZE", NULL)) == 0);
    client_close(client);
    cluster_stop(&cluster);
    return 0;
}
