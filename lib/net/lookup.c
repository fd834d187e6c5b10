#include "lib/net/lookup.h"

#include <netdb.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

enum {
    LOOKUP_SLOW_MS = 100,     /* The shortest requests of tools have 300 ms. */
    LOOKUP_SHARED_MAX = 1024, /* The names of two clusters, and their seeds. */
};

struct ips {
    size_t count;
    char items[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
};

struct net_lookup {
    pthread_mutex_t lock; /* Protects the next three fields. */
    unsigned users; /* The owners, the thread and the table. The last user frees the lookup. */
    bool done;
    struct ips ips; /* A shared lookup begins with the addresses of the one before. */
    uint64_t began_ms;
    char host[]; /* Ends with a NUL. */
};

static void release_lookup(struct net_lookup *lookup)
{
    pthread_mutex_lock(&lookup->lock);
    bool last = --lookup->users == 0;
    pthread_mutex_unlock(&lookup->lock);
    if (!last)
        return;
    pthread_mutex_destroy(&lookup->lock);
    base_free(base_allocator_system(), lookup, sizeof(*lookup) + strlen(lookup->host) + 1);
}

static void take_family(struct ips *ips, const struct addrinfo *list, int family)
{
    for (; list != NULL && ips->count < NET_LOOKUP_IPS_MAX; list = list->ai_next) {
        if (list->ai_family == family &&
            getnameinfo(list->ai_addr, list->ai_addrlen, ips->items[ips->count], NET_LOOKUP_IP_SIZE,
                        NULL, 0, NI_NUMERICHOST) == 0)
            ips->count++;
    }
}

static void *lookup_thread(void *context)
{
    struct net_lookup *lookup = context;
    struct ips found = {0};
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM}, *list = NULL;
    if (getaddrinfo(lookup->host, NULL, &hints, &list) == 0) {
        take_family(&found, list, AF_INET);
        take_family(&found, list, AF_INET6);
        freeaddrinfo(list);
    }
    pthread_mutex_lock(&lookup->lock);
    if (found.count > 0)
        lookup->ips = found;
    lookup->done = true;
    pthread_mutex_unlock(&lookup->lock);
    release_lookup(lookup);
    return NULL;
}

static bool start_thread(struct net_lookup *lookup)
{
    pthread_t thread;
    bool started = base_thread_start(&thread, lookup_thread, lookup);
    if (started)
        pthread_detach(thread);
    return started;
}

static struct net_lookup *begin_lookup(const char *host, const struct ips *earlier)
{
    size_t size = strlen(host) + 1;
    struct net_lookup *lookup = base_alloc_zero(base_allocator_system(), sizeof(*lookup) + size);
    int failed = pthread_mutex_init(&lookup->lock, NULL);
    TORC_ASSERT(failed == 0);
    memcpy(lookup->host, host, size);
    lookup->ips = *earlier;
    lookup->began_ms = base_clock_ms(CLOCK_MONOTONIC);
    lookup->users = 2;
    if (!start_thread(lookup)) { /* If the system has no more threads, the lookup finds nothing. */
        lookup->users = 1;
        lookup->done = true;
    }
    return lookup;
}

struct net_lookup *net_lookup_new(const char *host)
{
    return begin_lookup(host, &(struct ips){0});
}

/* Returns false if the lookup is still running. */
static bool read_lookup(struct net_lookup *lookup, struct ips *ret_ips)
{
    pthread_mutex_lock(&lookup->lock);
    bool done = lookup->done;
    *ret_ips = lookup->ips;
    pthread_mutex_unlock(&lookup->lock);
    return done;
}

/* Returns the name's place in the table of the last shared lookups. A full table forgets its oldest lookup. */
static struct net_lookup **shared_place(const char *host)
{
    static struct net_lookup *table[LOOKUP_SHARED_MAX];
    struct net_lookup **oldest = table;
    for (struct net_lookup **place = table; place < table + LOOKUP_SHARED_MAX; place++) {
        if (*place == NULL || strcmp((*place)->host, host) == 0)
            return place;
        if ((*place)->began_ms < (*oldest)->began_ms)
            oldest = place;
    }
    release_lookup(*oldest);
    *oldest = NULL;
    return oldest;
}

struct net_lookup *net_lookup_new_shared(const char *host)
{
    static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
    struct ips earlier = {0};
    pthread_mutex_lock(&table_lock);
    struct net_lookup **place = shared_place(host);
    if (*place == NULL || read_lookup(*place, &earlier)) {
        net_lookup_free(*place);
        *place = begin_lookup(host, &earlier);
    }
    struct net_lookup *lookup = *place;
    pthread_mutex_lock(&lookup->lock);
    lookup->users++;
    pthread_mutex_unlock(&lookup->lock);
    pthread_mutex_unlock(&table_lock);
    return lookup;
}

bool net_lookup_is_done(struct net_lookup *lookup,
                        char ret_ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE], size_t *ret_count)
{
    struct ips ips;
    if (!read_lookup(lookup, &ips) &&
        (ips.count == 0 || base_clock_ms(CLOCK_MONOTONIC) - lookup->began_ms < LOOKUP_SLOW_MS))
        return false;
    memcpy(ret_ips, ips.items, sizeof(ips.items));
    *ret_count = ips.count;
    return true;
}

void net_lookup_free(struct net_lookup *lookup)
{
    if (lookup != NULL)
        release_lookup(lookup);
}
