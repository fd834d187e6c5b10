#include "router/driver/certificate.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <unistd.h>

#include "lib/base/hangup.h"
#include "tests/lib/logged.h"
#include "tests/unit/router/tls/craft.h"
#include "tests/unit/router/tls/rig.h"

/* tests/cluster/router/tls has files that change while a router serves. */

static void hang_up(uv_loop_t *loop, const char *line)
{
    unsigned before = logged_count(line);
    cr_assert_eq(raise(SIGHUP), 0);
    while (logged_count(line) == before)
        uv_run(loop, UV_RUN_ONCE);
}

/* The last SIGHUP leaves a look under way when the certificate is closed. */
Test(router_certificate, wrong_files_leave_the_old_ones_in_force, .timeout = 60)
{
    uv_loop_t loop;
    struct rig_files files;
    struct router_certificate *certificate;
    char text[TLS_TEXT_SIZE];
    base_hangup_block();
    logged_begin();
    uv_loop_init(&loop);
    rig_files_make(&files);
    cr_assert_eq(router_certificate_new(&loop, &files.config, text, &certificate), TORC_OK);
    int64_t expiry_s = tls_context_expiry_s(router_certificate_context(certificate));

    scratch_write(files.dir, "server.key", "nonsense");
    hang_up(&loop, "event=tls_reload_failed");
    cr_assert_not(router_certificate_is_fresh(certificate));
    cr_assert_eq(tls_context_expiry_s(router_certificate_context(certificate)), expiry_s);

    cr_assert_eq(chdir(files.dir), 0);
    craft((struct craft){.name = "server", .hosts = "DNS:localhost", .usage = "clientAuth"});
    hang_up(&loop, "is not for servers");
    cr_assert_eq(tls_context_expiry_s(router_certificate_context(certificate)), expiry_s);

    rig_files_renew(&files, RIG_DAYS + 1);
    hang_up(&loop, "event=tls_loaded");
    cr_assert(router_certificate_is_fresh(certificate));
    cr_assert_gt(tls_context_expiry_s(router_certificate_context(certificate)), expiry_s);

    cr_assert_eq(raise(SIGHUP), 0);
    uv_run(&loop, UV_RUN_NOWAIT);
    router_certificate_close(certificate);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&loop), 0);
    scratch_remove(files.dir);
}
