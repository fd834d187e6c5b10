#include "lib/net/lookup.h"

#include <netdb.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/thread.h"

struct net_lookup {
    pthread_mutex_t lock; /* Protects the next two fields. */
    unsigned users;       /* The owner and the thread. The last user frees the lookup. */
    bool done;
    size_t count;
    char ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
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

static void take_family(struct net_lookup *lookup, const struct addrinfo *list, int family)
{
    for (; list != NULL && lookup->count < NET_LOOKUP_IPS_MAX; list = list->ai_next) {
        if (list->ai_family == family &&
            getnameinfo(list->ai_addr, list->ai_addrlen, lookup->ips[lookup->count],
                        NET_LOOKUP_IP_SIZE, NULL, 0, NI_NUMERICHOST) == 0)
            lookup->count++;
    }
}

static void *lookup_thread(void *context)
{
    struct net_lookup *lookup = context;
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM}, *list = NULL;
    if (getaddrinfo(lookup->host, NULL, &hints, &list) == 0) {
        take_family(lookup, list, AF_INET);
        take_family(lookup, list, AF_INET6);
        freeaddrinfo(list);
    }
    pthread_mutex_lock(&lookup->lock);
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

struct net_lookup *net_lookup_new(const char *host)
{
    size_t size = strlen(host) + 1;
    struct net_lookup *lookup = base_alloc_zero(base_allocator_system(), sizeof(*lookup) + size);
    int failed = pthread_mutex_init(&lookup->lock, NULL);
    TORC_ASSERT(failed == 0);
    memcpy(lookup->host, host, size);
    lookup->users = 2;
    if (!start_thread(lookup)) { /* If the system has no more threads, the lookup finds nothing. */
        lookup->users = 1;
        lookup->done = true;
    }
    return lookup;
}

bool net_lookup_is_done(struct net_lookup *lookup,
                        char ret_ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE], size_t *ret_count)
{
    pthread_mutex_lock(&lookup->lock);
    bool done = lookup->done;
    pthread_mutex_unlock(&lookup->lock);
    if (done) {
        memcpy(ret_ips, lookup->ips, sizeof(lookup->ips));
        *ret_count = lookup->count;
    }
    return done;
}

void net_lookup_free(struct net_lookup *lookup)
{
    if (lookup != NULL)
        release_lookup(lookup);
}
