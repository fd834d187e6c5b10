#include "lib/wire/routers.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"

const char *wire_router_state_name(enum wire_router_state state)
{
    static const char *const names[WIRE_ROUTER_STATE_COUNT] = {[WIRE_ROUTER_SERVING] = "serving",
                                                               [WIRE_ROUTER_REFUSED] = "refused",
                                                               [WIRE_ROUTER_UNREACHABLE] =
                                                                   "unreachable",
                                                               [WIRE_ROUTER_STOPPED] = "stopped"};
    TORC_ASSERT(state < WIRE_ROUTER_STATE_COUNT);
    return names[state];
}

static bool character_fits(char c)
{
    static const char marks[] = ".-_:[]%/+@?";
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           memchr(marks, c, sizeof(marks) - 1) != NULL;
}

bool wire_router_text_fits(const char *text)
{
    size_t size = 0;
    while (size < WIRE_ROUTER_TEXT_SIZE - 1 && character_fits(text[size]))
        size++;
    return text[size] == '\0';
}

char *wire_router_text_copy(const char *text, char copy[WIRE_ROUTER_TEXT_SIZE])
{
    size_t size = 0;
    for (; size < WIRE_ROUTER_TEXT_SIZE - 1 && text[size] != '\0'; size++)
        copy[size] = (char)(character_fits(text[size]) ? text[size] : '?');
    copy[size] = '\0';
    return copy;
}

bool wire_router_report_fits(const Torc__Wire__RouterReport *report)
{
    const char *const texts[] = {report->id,      report->zone,           report->advertise,
                                 report->listen,  report->host,           report->tls_listen,
                                 report->version, report->cluster_address};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (!wire_router_text_fits(texts[i]))
            return false;
    }
    if (report->old_logins != NULL && (!wire_router_text_fits(report->old_logins->names) ||
                                       !wire_router_text_fits(report->old_logins->last_name)))
        return false;
    return (report->listen[0] != '\0' || report->tls_listen[0] != '\0') &&
           torc__wire__router_report__get_packed_size(report) <= WIRE_ROUTER_REPORT_SIZE_MAX;
}

struct wire_router_address wire_router_address_of(const char *text)
{
    const struct wire_router_address none = {0};
    size_t size = strlen(text), digits = size;
    uint64_t port = 0;
    while (digits > 0 && text[digits - 1] >= '0' && text[digits - 1] <= '9')
        digits--;
    if (!wire_router_text_fits(text) || digits < 2 || text[digits - 1] != ':' ||
        size - digits > 5 || memchr(text, '/', size) != NULL)
        return none;
    (void)base_number_read_unsigned(base_bytes_text(text + digits), &port); /* No digits: 0. */
    struct base_bytes host = base_bytes_of(text, digits - 1);
    if (host.size > 2 && text[0] == '[' && text[host.size - 1] == ']')
        host = base_bytes_of(text + 1, host.size - 2);
    return port <= UINT16_MAX ? (struct wire_router_address){host, (uint16_t)port} : none;
}

bool wire_roster_entry_fits(const Torc__Wire__RosterEntry *entry)
{
    return entry != NULL && entry->rank <= INT64_MAX &&
           wire_router_address_of(entry->address).port != 0 &&
           wire_router_address_of(entry->master_address).port != 0;
}
