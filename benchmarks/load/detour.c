/*
 * A library for LD_PRELOAD that leads the connections of nodes and routers through the relay of
 * benchmarks/run/distance.py. A connection to the port P goes to the port $DETOUR_P instead, if that is set.
 */
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static in_port_t detour_of(in_port_t port)
{
    char name[16];
    snprintf(name, sizeof(name), "DETOUR_%u", (unsigned)ntohs(port));
    const char *other = getenv(name);
    return other == NULL ? port : htons((uint16_t)strtoul(other, NULL, 10));
}

int connect(int fd, __CONST_SOCKADDR_ARG addr, socklen_t len)
{
    int (*real)(int, const struct sockaddr *, socklen_t);
    *(void **)&real = dlsym(RTLD_NEXT, "connect");
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } copy = {0};
    if (len > sizeof(copy) || strcmp(program_invocation_short_name, "torc-admin") == 0)
        return real(fd, addr.__sockaddr__, len);
    memcpy(&copy, addr.__sockaddr__, len);
    if (copy.any.sa_family == AF_INET)
        copy.v4.sin_port = detour_of(copy.v4.sin_port);
    else if (copy.any.sa_family == AF_INET6)
        copy.v6.sin6_port = detour_of(copy.v6.sin6_port);
    return real(fd, &copy.any, len);
}
