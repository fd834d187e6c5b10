#include "lib/net/address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/number.h"

#define SCHEME          "tcp://"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

enum { PORT_DIGITS_MAX = 5, MAPPED_PREFIX_SIZE = 12 };

static const char shape_flaw[] =
    "expected an IP address and a port, for example 127.0.0.1:7401 or [::1]:7401";
static const char open_flaw[] =
    "it can be reached from other machines, and nothing guards it (see docs/run/security.md): "
    "listen on 127.0.0.1 or [::1], or set insecure: true";

/* ---- Reading ---- */

static bool is_name(const char *text, size_t size_max)
{
    size_t size = strlen(text);
    return size > 0 && size <= size_max && strspn(text, NAME_CHARACTERS) == size;
}

static bool port_read(const char *text, struct net_address *address)
{
    uint64_t number;
    address->has_port = true;
    if (strlen(text) > PORT_DIGITS_MAX ||
        !base_number_read_unsigned(base_bytes_text(text), &number))
        return strcmp(text, "*") == 0;
    address->port = (uint16_t)number;
    return number >= 1 && number <= UINT16_MAX;
}

/* A link-local address may name its interface, as in fe80::1%eth0. Cuts the text there. */
static bool ipv6_read(char *text, struct net_address *address)
{
    struct in6_addr six;
    char ip[INET6_ADDRSTRLEN], *interface = strchr(text, '%');
    if (interface != NULL)
        *interface++ = '\0';
    if (inet_pton(AF_INET6, text, &six) != 1 ||
        (interface != NULL && !is_name(interface, IF_NAMESIZE - 1)))
        return false;
    /* A socket of both families shows its IPv4 peers in this form. */
    if (IN6_IS_ADDR_V4MAPPED(&six)) {
        address->kind = NET_HOST_IPV4;
        inet_ntop(AF_INET, six.s6_addr + MAPPED_PREFIX_SIZE, address->host, sizeof(address->host));
        return interface == NULL;
    }
    address->kind = NET_HOST_IPV6;
    inet_ntop(AF_INET6, &six, ip, sizeof(ip));
    snprintf(address->host, sizeof(address->host), "%s%s%s", ip, interface != NULL ? "%" : "",
             interface != NULL ? interface : "");
    return true;
}

static bool host_read(char *text, struct net_address *address)
{
    struct in_addr four;
    if (strchr(text, ':') != NULL)
        return ipv6_read(text, address);
    bool is_star = strcmp(text, "*") == 0;
    if (!is_star && !is_name(text, sizeof(address->host) - 1))
        return false;
    memcpy(address->host, text, strlen(text) + 1);
    address->kind = is_star                                ? NET_HOST_STAR
                    : inet_pton(AF_INET, text, &four) == 1 ? NET_HOST_IPV4
                                                           : NET_HOST_NAME;
    return true;
}

bool net_address_read_part(const char *text, size_t size, struct net_address *ret_address)
{
    char copy[NET_ADDRESS_TEXT_SIZE], *host = copy, *colon;
    struct net_address address = {0};
    if (size == 0 || size >= sizeof(copy) || memchr(text, '\0', size) != NULL)
        return false;
    memcpy(copy, text, size);
    copy[size] = '\0';
    if (strncmp(host, SCHEME, strlen(SCHEME)) == 0)
        host += strlen(SCHEME);
    if (*host == '[') {
        char *bracket = strchr(++host, ']');
        if (bracket == NULL || (bracket[1] != '\0' && bracket[1] != ':'))
            return false;
        *bracket = '\0';
        colon = bracket[1] == ':' ? bracket + 1 : NULL;
    } else {
        /* Several colons belong to an IPv6 address. */
        colon = strchr(host, ':') == strrchr(host, ':') ? strchr(host, ':') : NULL;
    }
    if (colon != NULL)
        *colon = '\0';
    if (!host_read(host, &address) || (colon != NULL && !port_read(colon + 1, &address)))
        return false;
    *ret_address = address;
    return true;
}

bool net_address_read(const char *text, struct net_address *ret_address)
{
    return net_address_read_part(text, strlen(text), ret_address);
}

/* ---- Writing ---- */

static const char *write_after(const char *scheme, const struct net_address *address, char *text,
                               size_t text_size)
{
    char port[sizeof(":65535")] = "";
    bool is_six = address->kind == NET_HOST_IPV6;
    if (address->port != 0)
        snprintf(port, sizeof(port), ":%u", address->port);
    else if (address->has_port)
        snprintf(port, sizeof(port), ":*");
    snprintf(text, text_size, "%s%s%s%s%s", scheme, is_six ? "[" : "", address->host,
             is_six ? "]" : "", port);
    return text;
}

const char *net_address_write(const struct net_address *address, char text[NET_ADDRESS_TEXT_SIZE])
{
    return write_after("", address, text, NET_ADDRESS_TEXT_SIZE);
}

const char *net_address_write_node(const struct net_address *address,
                                   char text[NET_ADDRESS_TEXT_SIZE])
{
    return write_after(SCHEME, address, text, NET_ADDRESS_TEXT_SIZE);
}

/* A text that is no address becomes a name, so that a message can still show it. */
static struct net_address read_or_quote(const char *text)
{
    struct net_address address = {.kind = NET_HOST_NAME};
    if (!net_address_read(text, &address))
        snprintf(address.host, sizeof(address.host), "%s", text);
    return address;
}

const char *net_address_join(const char *host, unsigned port, char text[NET_ADDRESS_TEXT_SIZE])
{
    struct net_address address = read_or_quote(host);
    address.has_port = true;
    address.port = (uint16_t)port;
    return net_address_write(&address, text);
}

static const char *spell_after(const char *scheme, const char *text, char *buffer,
                               size_t buffer_size)
{
    struct net_address address;
    if (buffer_size < NET_ADDRESS_TEXT_SIZE || !net_address_read(text, &address) ||
        !address.has_port)
        return text;
    return write_after(scheme, &address, buffer, buffer_size);
}

const char *net_address_spell(const char *text, char *buffer, size_t buffer_size)
{
    return spell_after("", text, buffer, buffer_size);
}

const char *net_address_spell_node(const char *text, char *buffer, size_t buffer_size)
{
    return spell_after(SCHEME, text, buffer, buffer_size);
}

const char *net_address_unmapped(const char *ip)
{
    static const char prefix[] = "::ffff:";
    bool is_mapped = strncmp(ip, prefix, strlen(prefix)) == 0 && strchr(ip, '.') != NULL;
    return is_mapped ? ip + strlen(prefix) : ip;
}

/* ---- Questions ---- */

const char *net_address_host(const char *text, char host[NET_ADDRESS_HOST_SIZE])
{
    const struct net_address address = read_or_quote(text);
    return memcpy(host, address.host, sizeof(address.host));
}

uint16_t net_address_port(const char *text)
{
    return read_or_quote(text).port;
}

bool net_address_equal(const char *one, const char *other)
{
    struct net_address a, b;
    return net_address_read(one, &a) && net_address_read(other, &b) &&
           strcasecmp(a.host, b.host) == 0 && a.has_port == b.has_port && a.port == b.port;
}

bool net_address_has_host(const char *address, const char *host)
{
    struct net_address a, b;
    return net_address_read(address, &a) && net_address_read(host, &b) && !b.has_port &&
           strcasecmp(a.host, b.host) == 0;
}

bool net_address_is_loopback(const char *text)
{
    const struct net_address address = read_or_quote(text);
    return address.kind == NET_HOST_IPV4 ? strncmp(address.host, "127.", strlen("127.")) == 0
                                         : strcmp(address.host, "::1") == 0;
}

bool net_address_is_wildcard(const char *text)
{
    const struct net_address address = read_or_quote(text);
    return address.kind == NET_HOST_STAR || strcmp(address.host, "0.0.0.0") == 0 ||
           strcmp(address.host, "::") == 0;
}

const char *net_address_flaw(const char *address, bool insecure)
{
    const struct net_address read = read_or_quote(address);
    if (!read.has_port || read.kind == NET_HOST_NAME || strchr(read.host, '%') != NULL)
        return shape_flaw;
    return insecure || net_address_is_loopback(address) ? NULL : open_flaw;
}

bool net_address_is_peer(const char *address)
{
    const struct net_address read = read_or_quote(address);
    return strncmp(address, SCHEME, strlen(SCHEME)) == 0 && read.port != 0 &&
           read.kind != NET_HOST_STAR;
}
