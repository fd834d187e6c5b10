#include "admin/services/console/site.h"

#include <string.h>
#include <strings.h>

#include "admin/services/console/files.h"
#include "lib/base/entropy.h"
#include "lib/base/hex.h"

/* Trusted types make the browser refuse innerHTML and its like, so stored text cannot become markup even by
 * a mistake in the page. */
const char admin_site_policy[] = "default-src 'none'; script-src 'self'; style-src 'self'; "
                                 "img-src 'self'; connect-src 'self'; base-uri 'none'; "
                                 "form-action 'none'; frame-ancestors 'none'; "
                                 "require-trusted-types-for 'script'; trusted-types 'none'";

void admin_site_init(struct admin_site *site)
{
    uint8_t bytes[ADMIN_SITE_TOKEN_DIGITS / 2];
    base_entropy_fill(bytes, sizeof(bytes));
    *site = (struct admin_site){.usage = base_bytes_text("null")};
    base_hex_write(bytes, sizeof(bytes), site->token);
}

/* A foreign page can let its own host name resolve to 127.0.0.1, but its requests then carry that name.
 * The port may be any, because a tunnel of ssh has its own. */
static bool is_loopback(const char *host)
{
    static const char *const names[] = {"127.0.0.1", "localhost", "[::1]"};
    for (size_t i = 0; host != NULL && i < sizeof(names) / sizeof(names[0]); i++) {
        size_t size = strlen(names[i]);
        if (strncasecmp(host, names[i], size) != 0)
            continue;
        const char *rest = host + size;
        return rest[0] == '\0' ||
               (rest[0] == ':' && rest[1 + strspn(rest + 1, "0123456789")] == '\0');
    }
    return false;
}

/* Takes the same time wherever a wrong token differs. */
static bool has_token(const struct admin_site *site, const char *authorization)
{
    static const char scheme[] = "Bearer ";
    const size_t start = sizeof(scheme) - 1;
    if (authorization == NULL || strlen(authorization) != start + ADMIN_SITE_TOKEN_DIGITS ||
        strncmp(authorization, scheme, start) != 0)
        return false;
    volatile int difference = 0;
    for (size_t i = 0; i < ADMIN_SITE_TOKEN_DIGITS; i++)
        difference |= authorization[start + i] ^ site->token[i];
    return difference == 0;
}

static const char *type_of(const char *path)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    const char *ending = strrchr(path, '.');
    for (size_t i = 0; ending != NULL && i < sizeof(types) / sizeof(types[0]); i++) {
        if (strcmp(ending, types[i][0]) == 0)
            return types[i][1];
    }
    return "text/plain; charset=utf-8";
}

static struct http_response respond(enum http_status status, const char *type,
                                    struct base_bytes body)
{
    return (struct http_response){.status = status, .content_type = type, .body = body};
}

static struct http_response refuse(enum http_status status, const char *why)
{
    return respond(status, "text/plain; charset=utf-8", base_bytes_text(why));
}

static struct http_response json_answer(const struct admin_site *site, const char *authorization,
                                        struct base_bytes json)
{
    if (!has_token(site, authorization))
        return refuse(HTTP_FORBIDDEN, "the token is missing or wrong: open the whole address that "
                                      "`torc-admin console` has printed\n");
    return respond(HTTP_OK, "application/json", json);
}

struct http_response admin_site_answer(const struct admin_site *site,
                                       const struct admin_site_request *request)
{
    if (!is_loopback(request->host))
        return refuse(HTTP_FORBIDDEN, "the console answers only as 127.0.0.1 or localhost\n");
    if (strcmp(request->path, "/report") == 0)
        return json_answer(site, request->authorization, site->report);
    if (strcmp(request->path, "/usage") == 0)
        return json_answer(site, request->authorization, site->usage);
    const char *path = strcmp(request->path, "/") == 0 ? "/index.html" : request->path;
    for (const struct admin_file *file = admin_console_files; file->path != NULL; file++) {
        if (strcmp(file->path, path) == 0)
            return respond(HTTP_OK, type_of(path), file->bytes);
    }
    return refuse(HTTP_NOT_FOUND, "there is no such file; the console is at /\n");
}
