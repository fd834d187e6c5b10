#include "admin/data/source/visit.h"

#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

bool admin_source_visit_begin(const struct admin_source *source,
                              const struct admin_source_peer *peer, unsigned limit_ms,
                              struct admin_source_visit *ret_visit)
{
    struct admin_error error = {0};
    struct admin_source_reply reply;
    const struct itimerspec limit = {.it_value = {limit_ms / 1000, limit_ms % 1000 * 1000000L}};
    struct admin_source_visit visit = {.timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)};
    if (visit.timer_fd < 0)
        return false;
    struct admin_source server = *source;
    bool has_info =
        timerfd_settime(visit.timer_fd, 0, &limit, NULL) == 0 &&
        (peer == NULL || admin_source_move(&server, peer->host, peer->port)) &&
        admin_source_link_open(&server, visit.timer_fd, &error, &visit.link) == TORC_OK &&
        admin_source_ask(visit.link, &reply, "INFO") == TORC_OK;
    explicit_bzero(&server, sizeof(server));
    if (!has_info) {
        admin_source_visit_end(&visit);
        return false;
    }
    visit.info = reply.text;
    *ret_visit = visit;
    return true;
}

void admin_source_visit_end(struct admin_source_visit *visit)
{
    admin_source_link_close(visit->link);
    close(visit->timer_fd);
}
