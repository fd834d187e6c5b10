#include "admin/install/setup/keys.h"

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/retired.h"
#include "router/tls/inspect.h"
#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_setup_keys keys;

/* Installs the invite's files. */
static int take(void)
{
    struct admin_batch batch;
    int code = admin_setup_keys_plan(&machine, &writer, &wishes, &invite, &keys);
    admin_batch_begin(&batch);
    if (code == 0)
        code = admin_setup_keys_note(&machine, &writer, &invite, &batch);
    for (size_t i = 0; code == 0 && i < ADMIN_INVITE_FILES; i++) {
        if (keys.files[i].path[0] != '\0')
            code = admin_setup_file_stage(&writer, &keys.files[i], &batch);
    }
    return admin_batch_end(&batch, code);
}

static void format_cluster_file(void)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    net_cluster_file_format(&invite.cluster, &text);
    memcpy(invite.files[ADMIN_INVITE_CLUSTER_FILE].bytes, text.data, text.size);
    invite.files[ADMIN_INVITE_CLUSTER_FILE].size = text.size;
    base_builder_fini(&text);
}

static void begin(void)
{
    fixture_begin("");
    invite.cluster.key_count = 1;
    format_cluster_file();
    cr_assert(admin_setup_wishes_complete(&wishes, &earlier, &invite) == 0 && take() == 0);
}

Test(admin_setup_keys, an_unusable_certificate_does_not_replace_a_good_one)
{
    begin();
    fixture_certificate((struct craft){.shift_days = -5});
    cr_assert(take() == 2 && strstr(admin_said(), "has expired") != NULL);
    fixture_certificate((struct craft){.shift_days = 5});
    cr_assert(take() == 2 && strstr(admin_said(), "not valid before") != NULL);
    invite.files[ADMIN_INVITE_TLS_KEY] = invite.files[ADMIN_INVITE_ROUTER_KEY];
    cr_assert(take() == 2 && strstr(admin_said(), "no complete private key") != NULL);
}

Test(admin_setup_keys, an_installed_file_that_is_not_utf8_is_refused)
{
    begin();
    FILE *file = fopen("tls.crt", "ae");
    cr_assert(fputs("# caf\xe9\n", file) >= 0 && fclose(file) == 0);
    cr_assert(take() == 2 && strstr(admin_said(), "save the file as UTF-8") != NULL);
}

Test(admin_setup_keys, the_pair_of_another_ca_is_kept)
{
    begin();
    fixture_certificate((struct craft){0});
    cr_assert(take() == 0 && access("tls.key.old", F_OK) != 0);
    craft((struct craft){.name = "ca"});
    fixture_certificate((struct craft){0});
    cr_assert(take() == 1 && access("tls.key.old", F_OK) != 0);
    admin_has_yes = true;
    cr_assert(take() == 0 && access("tls.key.old", F_OK) == 0 && access("tls.crt.old", F_OK) == 0);
}

Test(admin_setup_keys, a_certificate_file_with_a_key_is_a_secret)
{
    struct net_small_file *cert = &invite.files[ADMIN_INVITE_TLS_CERT];
    const struct net_small_file *key = &invite.files[ADMIN_INVITE_TLS_KEY];
    struct stat facts;
    begin();
    memcpy(cert->bytes + cert->size, key->bytes, key->size);
    cert->size += key->size;
    cr_assert(take() == 0 && stat("tls.crt", &facts) == 0 && (facts.st_mode & 0777) == 0600);
}

Test(admin_setup_keys, an_edited_cluster_file_does_not_miss_a_rotation)
{
    begin();
    FILE *file = fopen("cluster.yaml", "ae");
    cr_assert(fputs("# mine\n", file) >= 0 && fclose(file) == 0);
    cr_assert(take() == 0 && keys.files[ADMIN_INVITE_CLUSTER_FILE].outcome == ADMIN_SETUP_KEPT);
    invite.cluster.keys[invite.cluster.key_count++].bytes[0] = 1;
    format_cluster_file();
    cr_assert_eq(take(), 2);
    writer.force = true;
    cr_assert(take() == 0 && access("cluster.yaml.old", F_OK) == 0);
}

static bool serves_as(const char *name)
{
    struct tls_context *context = craft_load("tls");
    bool has_name = tls_inspect_has_name(context, name);
    tls_context_free(context);
    return has_name;
}

Test(admin_setup_keys, only_force_or_a_newer_certificate_takes_a_name_away)
{
    static struct admin_invite first;
    const struct craft wider = {.hosts = "IP:127.0.0.1,DNS:lb"};
    begin();
    first = invite;
    fixture_certificate(wider);
    cr_assert_eq(take(), 0);
    invite = first;
    cr_assert(take() == 0 && serves_as("lb"));
    writer.force = true;
    cr_assert(take() == 0 && !serves_as("lb"));
    writer.force = false;
    fixture_certificate(wider);
    cr_assert(take() == 0 && serves_as("lb"));
    fixture_certificate((struct craft){.shift_days = 1});
    cr_assert(take() == 0 && !serves_as("lb"));
}

static int check_and_take(void)
{
    return admin_setup_keys_check_invite(&machine, &writer, &invite) != 0 ? 2 : take();
}

/* The old copy writes its invite later than the profile, as a renewal does. */
Test(admin_setup_keys, an_old_copy_brings_no_replaced_ca_back)
{
    static struct admin_invite old, present;
    begin();
    old = invite;
    craft((struct craft){.name = "ca"});
    fixture_certificate((struct craft){0});
    admin_retired_inherit(&old, &invite);
    cr_assert_eq(check_and_take(), 0, "the profile has asked already, so no yes is needed");
    present = invite;
    invite = old;
    invite.made_ms++;
    cr_assert(check_and_take() == 2 && strstr(admin_said(), "a CA that was replaced") != NULL);
    invite = present;
    cr_assert_eq(check_and_take(), 0);
    invite = old; /* The present profile goes back on purpose. */
    admin_retired_inherit(&present, &invite);
    cr_assert_eq(check_and_take(), 0);
}

Test(admin_setup_keys, an_old_copy_brings_no_replaced_cluster_key_back)
{
    static struct admin_invite old;
    begin();
    invite.cluster.keys[invite.cluster.key_count++].bytes[0] = 1;
    format_cluster_file();
    cr_assert_eq(check_and_take(), 0);
    old = invite;
    invite.cluster.key_count--;
    format_cluster_file();
    admin_retired_inherit(&old, &invite);
    cr_assert_eq(check_and_take(), 0);
    invite = old;
    cr_assert(check_and_take() == 2 && strstr(admin_said(), "a cluster key that was") != NULL);
    writer.force = true;
    cr_assert_eq(check_and_take(), 0);
}

Test(admin_setup_keys, an_old_copy_brings_no_replaced_tls_key_back)
{
    static struct admin_invite old;
    begin();
    old = invite;
    fixture_certificate((struct craft){0});
    admin_retired_inherit(&old, &invite);
    cr_assert_eq(check_and_take(), 0);
    invite = old;
    cr_assert(check_and_take() == 0 && keys.files[ADMIN_INVITE_TLS_KEY].path[0] == '\0');
}
