#include "tests/unit/lib/net/name_server.h"

#include <dlfcn.h>
#include <netdb.h>
#include <pthread.h>
#include <stddef.h>
#include <string.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t released = PTHREAD_COND_INITIALIZER;
static const char *ips[2];
static bool held;
static unsigned waiting;

void name_server_set(const char *ip, const char *second_ip)
{
    pthread_mutex_lock(&lock);
    ips[0] = ip;
    ips[1] = second_ip;
    pthread_mutex_unlock(&lock);
}

void name_server_hold(void)
{
    pthread_mutex_lock(&lock);
    held = true;
    pthread_mutex_unlock(&lock);
}

void name_server_release(void)
{
    pthread_mutex_lock(&lock);
    held = false;
    pthread_cond_broadcast(&released);
    pthread_mutex_unlock(&lock);
}

unsigned name_server_waiting(void)
{
    pthread_mutex_lock(&lock);
    unsigned count = waiting;
    pthread_mutex_unlock(&lock);
    return count;
}

static bool is_ours(const char *node)
{
    size_t size = node == NULL ? 0 : strlen(node);
    return size > 5 && strcmp(node + size - 5, ".test") == 0;
}

typedef int lookup(const char *node, const char *service, const struct addrinfo *hints,
                   struct addrinfo **ret_list);

int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret_list)
{
    lookup *usual = (lookup *)dlsym(RTLD_NEXT, "getaddrinfo");
    if (!is_ours(node))
        return usual(node, service, hints, ret_list);
    pthread_mutex_lock(&lock);
    waiting++;
    while (held)
        pthread_cond_wait(&released, &lock);
    waiting--;
    const char *first = ips[0], *second = ips[1];
    pthread_mutex_unlock(&lock);
    if (first == NULL)
        return EAI_NONAME;
    int failed = usual(first, service, hints, ret_list);
    if (failed != 0 || second == NULL)
        return failed;
    struct addrinfo *last = *ret_list;
    while (last->ai_next != NULL)
        last = last->ai_next;
    return usual(second, service, hints, &last->ai_next);
}
