/* Node 1 of five is silent. The address of each node is its number. */
#include "admin/client/proxy_search.h"

#include <criterion/criterion.h>

enum { NODES = 5 };

static struct fake {
    bool is_silent, misses_target, reaches_target;
    unsigned questions, forwards;
} fakes[NODES + 1];
static unsigned silent_probes = 2; /* So many direct probes of node 1 get no answer. */
static bool refuses_key;
static struct admin_path path;

static const ProtobufCMessage *map_reply(void)
{
    static char addresses[NODES][2];
    static uint8_t cluster[WIRE_ID_SIZE] = {7};
    static Torc__Wire__Node nodes[NODES], *pointers[NODES];
    static Torc__Wire__Map map = {
        .cluster = {WIRE_ID_SIZE, cluster}, .n_nodes = NODES, .nodes = pointers};
    static const Torc__Wire__MapReply reply = {.map = &map};
    for (uint32_t i = 0; i < NODES; i++) {
        addresses[i][0] = (char)('1' + i);
        nodes[i] = (Torc__Wire__Node){.id = i + 1, .address = addresses[i]};
        pointers[i] = &nodes[i];
    }
    return &reply.base;
}

static const ProtobufCMessage *status_of(uint32_t node)
{
    static Torc__Wire__SilentPeer peer = {.node = 1}, *peers = &peer;
    static Torc__Wire__StatusReply reply = {.silent_peers = &peers};
    reply.node = node;
    reply.n_silent_peers = fakes[node].misses_target;
    return &reply.base;
}

static struct admin_echo answer(void *context, const struct admin_probe *probe)
{
    (void)context;
    uint32_t node = (uint32_t)(probe->address[0] - '0'), proxy = probe->path.proxy;
    fakes[proxy].forwards++;
    fakes[node].questions += proxy == 0;
    if (proxy != 0 ? !fakes[proxy].reaches_target
                   : node == 1 && fakes[1].questions <= silent_probes)
        return (struct admin_echo){.is_silent = !refuses_key};
    return (struct admin_echo){.body = probe->type == WIRE_TYPE_MAP_REQUEST ? map_reply()
                                                                            : status_of(node)};
}

static bool is_silent(const char *address)
{
    return fakes[address[0] - '0'].is_silent;
}

static bool search(uint32_t present_proxy, uint64_t seed)
{
    const struct admin_proxy_search options = {"1",    "2",       present_proxy, seed,
                                               answer, is_silent, NULL};
    fakes[1].questions = 0;
    return admin_proxy_search(&options, &path);
}

Test(admin_proxy_search, only_a_node_that_can_forward_gets_a_forward)
{
    fakes[3].misses_target = fakes[4].is_silent = fakes[5].reaches_target = true;
    for (uint64_t seed = 0; seed < 20; seed++)
        cr_assert(search(0, seed) && path.proxy == 5);
    cr_assert(path.node == 1 && path.cluster.bytes[0] == 7 && path.proxy_address[0] == '5');
    cr_assert(fakes[3].forwards == 0 && fakes[4].questions == 0);
}

Test(admin_proxy_search, a_dead_node_loses_its_proxy)
{
    cr_assert(!search(3, 0) && path.proxy == 0);
}

Test(admin_proxy_search, a_working_proxy_stays)
{
    fakes[2].reaches_target = fakes[3].reaches_target = true;
    for (uint64_t seed = 0; seed < 20; seed++)
        cr_assert(search(3, seed) && path.proxy == 3);
}

Test(admin_proxy_search, a_slow_question_or_a_pause_keeps_the_direct_link)
{
    fakes[2].reaches_target = true;
    silent_probes = 0;
    cr_assert(search(2, 0) && path.proxy == 0 && fakes[2].questions == 0);
    silent_probes = 1;
    cr_assert(search(0, 0) && path.proxy == 0 && fakes[2].forwards == 1);
}

Test(admin_proxy_search, no_proxy_hides_a_refused_key)
{
    refuses_key = fakes[2].reaches_target = true;
    cr_assert(!search(0, 0) && fakes[2].questions == 0);
}
