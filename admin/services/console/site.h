/*
 * admin/services/console/site -- decides what a request gets: a file of the page, the report about the cluster, the
 * usage of its vnodes, or a refusal.
 *
 * Other users of this machine can reach a loopback port, and so can any web page in the operator's browser.
 * So report and usage need the token. It comes in a header, because a browser would send a cookie to every local
 * port. The files are the same for everybody, and the browser needs them before it can send that header.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_SITE_H
#define TORC_ADMIN_SERVICES_CONSOLE_SITE_H

#include "lib/http/server.h"

enum { ADMIN_SITE_TOKEN_DIGITS = 32 };

struct admin_site {
    char token[ADMIN_SITE_TOKEN_DIGITS + 1];
    struct base_bytes report, usage; /* JSON. */
};

struct admin_site_request {
    const char *path;
    const char *host, *authorization; /* These headers, or NULL. */
};

extern const char admin_site_policy[]; /* The content security policy of all answers. */

/* Draws a token. */
void admin_site_init(struct admin_site *site);
/* The body is static memory, or the site's report or usage. */
struct http_response admin_site_answer(const struct admin_site *site,
                                       const struct admin_site_request *request);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_SITE_H */
