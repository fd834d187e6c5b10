#include "admin/install/setup/trial.h"

#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_text text;

/* The server's stand-in prints its settings, and refuses a typo. */
#define SERVER "#!/bin/sh\n! grep typo \"$2\" >&2 && cat \"$2\"\n"

static bool passes(const char *settings)
{
    struct admin_setup_process router;
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_ROUTER, 1, &router);
    scratch_write(dir, "router-1.yaml", settings);
    return admin_setup_trial(&machine, &router, router.settings, &text);
}

/* The second address is reserved for documentation. The trial only tries to bind it. */
Test(admin_setup_trial, a_typo_and_an_address_of_another_machine_fail)
{
    fixture_begin(SERVER);
    cr_assert(passes("listen: 'tcp://127.0.0.1:1'\nhttp.listen: ''\n"), "%s", text.text);
    cr_assert_not(passes("typo: 1\n"));
    cr_assert_str_eq(text.text, "typo: 1");
    cr_assert_not(passes("listen: 'tcp://192.0.2.1:7401'\n"));
    cr_assert_not_null(strstr(text.text, "an IP address of this machine"));
}

/* A router starts with it, and clients refuse it. */
Test(admin_setup_trial, an_expired_certificate_fails)
{
    char settings[PATH_MAX];
    fixture_begin(SERVER);
    ADMIN_STORE(settings,
                "resp.tls_listen: '127.0.0.1:1'\ntls-cert-file: '%s/tls.crt'\n"
                "tls-key-file: '%s/tls.key'\n",
                dir, dir);
    craft((struct craft){.name = "tls", .hosts = "DNS:a"});
    cr_assert(passes(settings), "%s", text.text);
    craft((struct craft){.name = "tls", .hosts = "DNS:a", .shift_days = -5});
    cr_assert(!passes(settings) && strstr(text.text, "has expired") != NULL);
}
