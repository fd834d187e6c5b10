/* Reads any bytes as a key file and as a cluster file. What is accepted must be within the limits. */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/net/address.h"
#include "lib/net/cluster_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char error[NET_KEY_ERROR_SIZE] = "";
    struct net_key_pair pair;
    struct net_cluster_file file;
    bool is_key = net_key_pair_parse(base_bytes_of(data, size), error, &pair);
    TORC_ASSERT(is_key || error[0] != '\0');
    if (!net_cluster_file_parse(base_bytes_of(data, size), error, &file))
        return 0;
    TORC_ASSERT(!is_key && file.key_count >= 1 && file.key_count <= NET_CLUSTER_KEYS_MAX);
    TORC_ASSERT(file.seed_count >= 1 && file.seed_count <= NET_CLUSTER_SEEDS_MAX);
    for (size_t i = 0; i < file.seed_count; i++)
        TORC_ASSERT(net_address_is_peer(file.seeds[i]));
    return 0;
}
