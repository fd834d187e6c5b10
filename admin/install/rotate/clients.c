/*
 * The steps of `cluster rotate clients`. Between the first two, clients may use the old or the new secrets.
 */
#include <string.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/configure/trust/sites.h"
#include "admin/configure/trust/trust.h"
#include "admin/install/rotate/certificates.h"
#include "admin/install/rotate/passwords.h"

enum { RECENT_LOGIN_MS = 15 * 60 * 1000 };

/* ---- Clients with old passwords ---- */

/* A router that has not seen the last change of the users would judge its clients wrongly. */
static int check_reports(struct admin_rotate *rotation)
{
    admin_rotate_need_routers(rotation);
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        if (admin_rotate_has_router(rotation, router) && router->report->logins != NULL &&
            router->report->logins->users_version < rotation->users.record.version)
            admin_rotate_wait_for(rotation,
                                  "the router at %s has not reported the newest users yet",
                                  router->address);
    }
    return 0;
}

/* Returns sentences, or nothing. `with_past`: also about clients that have left, since many connect for each request. */
static struct admin_text old_logins_text(const struct admin_rotate *rotation,
                                         const struct admin_router *router, bool with_past)
{
    const struct admin_old_logins *old = router->report->logins;
    struct admin_text text = {""};
    if (!admin_rotate_has_router(rotation, router) || rotation->users.record.user_count == 0)
        return text;
    if (old == NULL && with_past) /* It runs the previous release. */
        admin_text_add(&text, "The router at %s is too old to tell who uses an old password. ",
                       router->address);
    if (old != NULL && old->connections > 0)
        admin_text_add(&text, "The router at %s has %u connection%s with an old password: %s. ",
                       router->address, old->connections, old->connections == 1 ? "" : "s",
                       old->names);
    if (old != NULL && with_past && old->last_name[0] != '\0' && old->last_age_ms < RECENT_LOGIN_MS)
        admin_text_add(&text, "%s has logged in at %s with an old password %s ago. ",
                       old->last_name, router->address, admin_duration(old->last_age_ms).text);
    if (text.text[0] != '\0')
        text.text[strlen(text.text) - 1] = '\0';
    return text;
}

/* Returns whether it has named any. */
static bool warn_of_old_logins(const struct admin_rotate *rotation, bool with_past)
{
    bool has_any = false;
    for (size_t i = 0; i < rotation->routers.count; i++) {
        const struct admin_text text =
            old_logins_text(rotation, &rotation->routers.list[i], with_past);
        if (text.text[0] != '\0')
            admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%s", text.text);
        has_any |= text.text[0] != '\0';
    }
    return has_any;
}

static void show_old_logins(const struct admin_rotate *rotation)
{
    if (!warn_of_old_logins(rotation, true /* with_past */))
        fputs("No client is connected with an old password, or has used one for 15 minutes.\n",
              rotation->out);
}

/* ---- Step 1 ---- */

static int add_new(struct admin_rotate *rotation)
{
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "Every Redis client will need new files.");
    if (!admin_agree("Begin?"))
        return 1;
    if (admin_rotate_folder_make(&rotation->folder) != 0 || admin_passwords_begin(rotation) != 0 ||
        admin_certificates_add(rotation) != 0)
        return 1;
    return admin_passwords_add(rotation);
}

static void advise_to_hand_out(const struct admin_rotate *rotation)
{
    const struct admin_rotate_folder *folder = &rotation->folder;
    fputs("Give every client its new secrets. The old ones still work.\n", rotation->out);
    if (admin_certificates_rotate(rotation))
        fprintf(rotation->out, "  %s/ca.crt     %s\n", folder->profile,
                admin_has_file(folder->own, "old-ca.crt")
                    ? "has the old CA and the new one"
                    : "has ONLY the new CA: append it to the ca.crt that clients have");
    if (admin_has_file(folder->profile, "password"))
        fprintf(rotation->out, "  %s/password   for the user default\n", folder->profile);
    if (admin_has_file(folder->profile, "passwords"))
        fprintf(rotation->out, "  %s/passwords  for the other users, one on each line\n",
                folder->profile);
    if (!admin_certificates_rotate(rotation))
        fprintf(rotation->out,
                "WARNING: the routers' certificate is of your own CA, and stays. If its key is "
                "lost, get a new key\n"
                "and certificate, install them with %s, and have your CA revoke the old one.\n",
                ADMIN_COMMAND("cluster invite"));
}

/* ---- Step 2 ---- */

static int lock_old_out(struct admin_rotate *rotation)
{
    if (admin_certificates_rotate(rotation))
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "Clients that trust only the old CA cannot connect "
                                             "once the routers have the new invite.");
    if (admin_passwords_print_old(rotation, "The old passwords of these users stop working at "
                                            "once:\n") != 0)
        return 1;
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Clients that still have an old password cannot log in any more.");
    show_old_logins(rotation);
    if (!admin_agree("Do all clients have the new secrets?"))
        return 1;
    return admin_certificates_switch(rotation) != 0 ? 1 : admin_passwords_retire(rotation);
}

/* Clients drop the old CA after the last step, and would then refuse a standby that still has it. */
static void advise_on_other_sites(const struct admin_rotate *rotation)
{
    const char *profile = rotation->folder.profile;
    uint64_t tags[ADMIN_SITES_MAX];
    char other[PATH_MAX];
    size_t count = admin_sites_read(profile, tags), found = 0;
    if (count > 0)
        fputs("Give each standby the new CA too, and install its invite in the same way:\n",
              rotation->out);
    for (size_t i = 0; i < count; i++) {
        bool is_found = admin_sites_find(profile, tags[i], other);
        found += is_found;
        if (!is_found && (found > 0 || i + 1 < count))
            continue;
        fprintf(rotation->out, "  `torc-admin cluster cert --profile %s --standby-of %s`\n",
                admin_word(is_found ? other : "STANDBY").text, admin_word(profile).text);
    }
}

static void advise_to_install(const struct admin_rotate *rotation)
{
    if (!admin_certificates_rotate(rotation))
        return;
    admin_rotate_print_install(rotation, false /* restarts */);
    advise_on_other_sites(rotation);
}

/* ---- Step 3 ---- */

static int check_switched(struct admin_rotate *rotation)
{
    return check_reports(rotation) != 0 ? 1 : admin_certificates_check(rotation);
}

/* `user load` may have brought an old password back. */
static int delete_old(struct admin_rotate *rotation)
{
    /* As in Redis, a connection stays logged in when its password is removed. It may be a thief's. */
    if (warn_of_old_logins(rotation, false /* with_past */))
        fputs("These connections stay logged in until CLIENT KILL or a restart of their router "
              "ends them.\n",
              rotation->out);
    if (!admin_agree("End the rotation anyway?"))
        return 1;
    if (admin_passwords_print_foreign(rotation,
                                      admin_text("These users have no password, or one that this "
                                                 "rotation has not made. Check them with %s:\n",
                                                 ADMIN_COMMAND("user list"))
                                          .text) != 0 ||
        admin_certificates_retire(rotation) != 0)
        return 1;
    if (admin_certificates_rotate(rotation))
        fprintf(rotation->out,
                "%s/ca.crt has only the new CA now. Give it to every client once more: a client "
                "that\nstill trusts the old CA also trusts whoever has the old TLS key.\n",
                rotation->folder.profile);
    return 0;
}

static void advise_at_end(const struct admin_rotate *rotation)
{
    fputs("The clients' secrets are rotated. Make a new copy of the profile.\n", rotation->out);
}

static const struct admin_rotate_step steps[] = {
    {"make a new CA and new passwords, beside the old ones", admin_certificates_check_profile,
     add_new, advise_to_hand_out, NULL, true},
    {"switch to the new CA, and remove the old passwords", check_reports, lock_old_out,
     advise_to_install, show_old_logins, true},
    {"delete the old CA", check_switched, delete_old, advise_at_end, NULL, true},
};

const struct admin_rotate_kind admin_rotate_of_clients = {"clients", steps,
                                                          sizeof(steps) / sizeof(steps[0])};
