#include "admin/client/proxies.h"

#include <pthread.h>
#include <signal.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "lib/base/alloc.h"
#include "lib/base/descriptors.h"
#include "lib/net/call.h"
#include "lib/wire/paths.h"

enum {
    LINKS_MAX = 2 * CLUSTER_MAP_NODES_MAX, /* A switch to a standby talks to two clusters. */
    /* A search needs about twelve file descriptors, beside those of the command. */
    DESCRIPTORS = 4096,
    SEARCHES_MAX = 48,
    SEARCHES_MIN = 8,
    PAUSE_MS_MIN = 500, /* Between two searches for a node. It doubles while they fail. */
    PAUSE_MS_MAX = 8000,
    RECHECK_MS = 5000, /* While a proxy works, the direct link is tried so often. */
};

struct link {
    char address[CLUSTER_ADDRESS_SIZE];
    struct wire_id cluster; /* The cluster in the last direct answer. */
    uint64_t answers;       /* Direct ones. */
    bool is_silent;
    struct admin_path path;
    uint64_t used_ms, heard_ms, searched_ms, pause_ms;

    bool is_searched; /* A thread then reads the addresses, so the link must not be reused. */
    bool is_recheck;  /* The search began while the proxy was answering. */
    char map_address[CLUSTER_ADDRESS_SIZE];
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* Guards the next three. */
static struct link links[LINKS_MAX];
static size_t link_count, search_count;
static bool (*run_search)(const struct admin_proxy_search *,
                          struct admin_path *) = admin_proxy_search;

static_assert(SEARCHES_MAX < LINKS_MAX, "a full table has a link to reuse");

void admin_proxies_search_with(bool (*search)(const struct admin_proxy_search *search,
                                              struct admin_path *ret_path))
{
    run_search = search;
}

/* ---- The table ---- */

/* Adds the link if it is new. A full table forgets the link that was unused for longest. */
static struct link *link_to(const char *address)
{
    struct link *oldest = links;
    for (struct link *link = links; link < links + link_count; link++) {
        if (strncmp(link->address, address, sizeof(link->address) - 1) == 0)
            return link;
        if (oldest->is_searched || (!link->is_searched && link->used_ms < oldest->used_ms))
            oldest = link;
    }
    struct link *link = link_count < LINKS_MAX ? &links[link_count++] : oldest;
    *link = (struct link){.used_ms = admin_now_ms()};
    ADMIN_STORE(link->address, "%s", address);
    return link;
}

static bool is_of(const struct wire_id *wanted, const struct wire_id *cluster)
{
    static const struct wire_id any;
    return memcmp(wanted, &any, sizeof(any)) == 0 || memcmp(wanted, cluster, sizeof(any)) == 0;
}

static bool is_silent(const char *address)
{
    pthread_mutex_lock(&mutex);
    const struct link *link = link_to(address);
    bool silent = link->is_silent || link->path.proxy != 0;
    pthread_mutex_unlock(&mutex);
    return silent;
}

static void note_silence(const char *address)
{
    pthread_mutex_lock(&mutex);
    link_to(address)->is_silent = true;
    pthread_mutex_unlock(&mutex);
}

void admin_proxies_heard(const char *address, const struct wire_id *cluster)
{
    pthread_mutex_lock(&mutex);
    struct link *link = link_to(address);
    link->cluster = *cluster;
    link->answers++;
    link->heard_ms = admin_now_ms();
    link->is_silent = false;
    link->pause_ms = base_earlier(link->pause_ms, PAUSE_MS_MIN);
    pthread_mutex_unlock(&mutex);
}

/* ---- A search's thread ---- */

struct searcher {
    struct link *link;
    struct net_client *client; /* The last probe's client, or NULL. */
    /* A copy, since the command may load its keys again, or those of another cluster, while the search runs. */
    bool has_keys;
    struct net_keys keys;
};

static struct searcher *searcher_new(struct link *link)
{
    const struct net_keys *keys = admin_keys();
    struct searcher *searcher = base_alloc_zero(base_allocator_system(), sizeof(*searcher));
    searcher->link = link;
    searcher->has_keys = keys != NULL;
    if (keys != NULL)
        searcher->keys = *keys;
    return searcher;
}

static void searcher_free(struct searcher *searcher)
{
    net_client_close(searcher->client);
    explicit_bzero(&searcher->keys.own, sizeof(searcher->keys.own));
    base_free(base_allocator_system(), searcher, sizeof(*searcher));
}

/* A link with a wrong MTU passes small messages. So the probe is padded, and asks for the whole map. */
static struct admin_echo send_probe(void *context, const struct admin_probe *probe)
{
    static const uint8_t padding[WIRE_PATH_PADDING_SIZE];
    const Torc__Wire__MapRequest map = TORC__WIRE__MAP_REQUEST__INIT;
    const Torc__Wire__StatusRequest state = TORC__WIRE__STATUS_REQUEST__INIT;
    const struct admin_path *path = &probe->path;
    struct searcher *searcher = context;
    struct net_client **client = &searcher->client;
    uint64_t began_ms = admin_now_ms();
    net_client_close(*client);
    *client = NULL;
    if (net_client_open(path->proxy != 0 ? path->proxy_address : probe->address, &path->cluster,
                        client) != TORC_OK)
        return (struct admin_echo){.body = NULL};
    net_client_use_keys(*client, searcher->has_keys ? &searcher->keys : NULL);
    net_client_forward_to(*client, path->node);
    bool wants_map = probe->type == WIRE_TYPE_MAP_REQUEST;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    enum torc_status status = net_client_call(
        *client, probe->type, wants_map ? &map.base : &state.base,
        base_bytes_of(padding, sizeof(padding)), wants_map ? WIRE_TYPE_MAP : WIRE_TYPE_STATUS,
        probe->timeout_ms, &answer, &body);
    if (status == TORC_TIMEOUT && path->proxy == 0)
        note_silence(probe->address); /* The next search asks another node for the map. */
    return (struct admin_echo){.body = status == TORC_OK ? body : NULL,
                               .is_silent = status == TORC_TIMEOUT &&
                                            net_client_silence(*client) == NET_SILENCE_NODE,
                               .took_ms = (unsigned)(admin_now_ms() - began_ms)};
}

static void *search_main(void *context)
{
    struct searcher *searcher = context;
    struct link *link = searcher->link;
    struct admin_path path;
    pthread_mutex_lock(&mutex);
    uint64_t answers = link->answers;
    const struct admin_proxy_search search = {.address = link->address,
                                              .map_address = link->map_address,
                                              .present_proxy = link->path.proxy,
                                              .seed = admin_now_ms() + (uint64_t)(link - links),
                                              .probe = send_probe,
                                              .is_silent = is_silent,
                                              .context = searcher};
    pthread_mutex_unlock(&mutex);
    bool is_reached = run_search(&search, &path);
    searcher_free(searcher);

    pthread_mutex_lock(&mutex);
    /* A pause of this process fails probes too. So failed probes never end a path that still brings answers. */
    if (link->path.proxy == 0 ? link->answers == answers : is_reached || !link->is_recheck)
        link->path = path;
    link->is_silent &= !is_reached;
    link->pause_ms = is_reached || link->pause_ms == 0
                         ? PAUSE_MS_MIN
                         : base_earlier(2 * link->pause_ms, PAUSE_MS_MAX);
    link->searched_ms = admin_now_ms();
    link->is_searched = false;
    search_count--;
    pthread_mutex_unlock(&mutex);
    return NULL;
}

/* ---- Starting a search ---- */

/* Returns the node of the cluster that has answered last, or NULL. */
static const struct link *last_heard(const struct wire_id *cluster)
{
    const struct link *last = NULL;
    for (const struct link *link = links; link < links + link_count; link++) {
        if (link->answers > 0 && !link->is_silent && link->path.proxy == 0 &&
            is_of(cluster, &link->cluster) && (last == NULL || link->heard_ms > last->heard_ms))
            last = link;
    }
    return last;
}

static void start_search(struct link *link, const struct wire_id *cluster)
{
    const struct link *other = last_heard(cluster);
    if ((other == NULL && link->path.proxy == 0) || search_count == SEARCHES_MAX ||
        (search_count >= SEARCHES_MIN && base_descriptors_raise(DESCRIPTORS) < DESCRIPTORS))
        return;
    memcpy(link->map_address, other != NULL ? other->address : link->path.proxy_address,
           sizeof(link->map_address));
    /* Signals must interrupt the command's own threads. */
    sigset_t all, before;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    struct searcher *searcher = searcher_new(link);
    if (pthread_create(&thread, NULL, search_main, searcher) == 0) {
        pthread_detach(thread);
        link->is_searched = true;
        search_count++;
    } else {
        searcher_free(searcher);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

struct admin_path admin_proxies_path(const char *address, const struct wire_id *cluster,
                                     uint64_t waited_ms)
{
    pthread_mutex_lock(&mutex);
    struct link *link = link_to(address);
    link->used_ms = admin_now_ms();
    uint64_t age_ms = link->used_ms - link->searched_ms;
    bool is_overdue = waited_ms >= WIRE_PATH_ROUND_MS;
    link->is_silent |= is_overdue;
    if (!link->is_searched &&
        (is_overdue ? age_ms >= link->pause_ms : link->path.proxy != 0 && age_ms >= RECHECK_MS)) {
        link->is_recheck = !is_overdue;
        start_search(link, cluster);
    }
    struct admin_path path =
        is_of(cluster, &link->path.cluster) ? link->path : (struct admin_path){0};
    pthread_mutex_unlock(&mutex);
    return path;
}
