#include "admin/services/console/site.h"

#include <criterion/criterion.h>
#include <stdio.h>

static struct admin_site site;
static char bearer[64];

static void set_up(void)
{
    admin_site_init(&site);
    site.report = base_bytes_text("{}");
    snprintf(bearer, sizeof(bearer), "Bearer %s", site.token);
}

static enum http_status status_of(const char *path, const char *host, const char *authorization)
{
    struct http_response response =
        admin_site_answer(&site, &(struct admin_site_request){path, host, authorization});
    cr_assert(response.status == HTTP_OK || response.body.data != site.report.data);
    return response.status;
}

Test(site, the_report_needs_the_whole_token, .init = set_up)
{
    cr_assert_eq(status_of("/report", "127.0.0.1:80", bearer), HTTP_OK);
    cr_assert_eq(status_of("/report", "127.0.0.1:80", NULL), HTTP_FORBIDDEN);
    cr_assert_eq(status_of("/report", "127.0.0.1:80", "Bearer "), HTTP_FORBIDDEN);
    for (size_t i = 0; i <= strlen(bearer); i++) {
        char wrong[sizeof(bearer)];
        memcpy(wrong, bearer, sizeof(wrong));
        wrong[i] ^= 1;
        cr_assert_eq(status_of("/report", "127.0.0.1:80", wrong), HTTP_FORBIDDEN, "%s", wrong);
    }
    admin_site_init(&site);
    cr_assert_eq(status_of("/report", "127.0.0.1:80", bearer), HTTP_FORBIDDEN);
}

Test(site, the_usage_needs_the_token_too, .init = set_up)
{
    cr_assert_eq(status_of("/usage", "127.0.0.1:80", bearer), HTTP_OK);
    cr_assert_eq(status_of("/usage", "127.0.0.1:80", NULL), HTTP_FORBIDDEN);
}

Test(site, only_names_of_loopback_get_answers, .init = set_up)
{
    const char *good[] = {"127.0.0.1", "127.0.0.1:7400", "LocalHost:1", "[::1]:7400"};
    const char *bad[] = {NULL,           "", "a.test", "localhost.a.test", "127.0.0.1.a.test",
                         "localhost:1@a"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
        cr_assert_eq(status_of("/", good[i], NULL), HTTP_OK, "%s", good[i]);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        cr_assert_eq(status_of("/", bad[i], bearer), HTTP_FORBIDDEN, "%zu", i);
        cr_assert_eq(status_of("/report", bad[i], bearer), HTTP_FORBIDDEN, "%zu", i);
    }
}

Test(site, it_serves_only_the_embedded_files, .init = set_up)
{
    cr_assert_eq(status_of("/uplot/LICENSE", "localhost", NULL), HTTP_OK);
    cr_assert_eq(status_of("/../BUILD", "localhost", NULL), HTTP_NOT_FOUND);
    cr_assert_eq(status_of("", "localhost", NULL), HTTP_NOT_FOUND);
}
