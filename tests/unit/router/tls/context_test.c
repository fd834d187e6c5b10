#include "router/tls/context.h"

#include <criterion/criterion.h>
#include <time.h>

#include "tests/unit/router/tls/rig.h"

enum { DAY_S = 86400 };

Test(tls_context, the_key_must_belong_to_the_certificate)
{
    struct rig_files files;
    struct tls_context *context;
    char text[TLS_TEXT_SIZE];
    rig_files_make(&files);
    files.config.key_file = files.ca_key;
    cr_assert_eq(tls_context_load(&files.config, text, &context), TORC_INVALID);
    cr_assert(strstr(text, "is not the key of") && strstr(text, files.ca_key), "%s", text);
    scratch_remove(files.dir);
}

Test(tls_context, authorities_are_read_only_to_check_clients)
{
    struct rig_files files;
    struct tls_context *context;
    char text[TLS_TEXT_SIZE];
    rig_files_make(&files);
    files.config.ca_cert_file = files.dir;
    tls_context_free(rig_context(&files));
    files.config.auth_clients = TLS_AUTH_CLIENTS_OPTIONAL;
    cr_assert_eq(tls_context_load(&files.config, text, &context), TORC_INVALID);
    cr_assert_eq(strstr(text, "tls-ca-cert-file"), text, "%s", text);
    scratch_remove(files.dir);
}

Test(tls_context, a_certificate_is_current_between_its_dates)
{
    struct rig_files files;
    struct timespec now;
    char text[TLS_TEXT_SIZE], date[TLS_DATE_SIZE];
    rig_files_make(&files);
    struct tls_context *context = rig_context(&files);
    clock_gettime(CLOCK_REALTIME, &now);
    int64_t expiry_s = tls_context_expiry_s(context);
    cr_assert_leq(llabs(expiry_s - now.tv_sec - (int64_t)RIG_DAYS * DAY_S), 600);
    cr_assert(tls_context_is_current(context, expiry_s, text));
    cr_assert_not(tls_context_is_current(context, expiry_s + 1, text));
    cr_assert_not_null(strstr(text, tls_context_expiry_date(context, date)), "%s", text);
    cr_assert_not(tls_context_is_current(context, now.tv_sec - DAY_S, text));
    cr_assert_not_null(strstr(text, "not valid before"), "%s", text);
    tls_context_free(context);
    scratch_remove(files.dir);
}
