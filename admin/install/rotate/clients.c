/*
 * The steps of `cluster rotate clients`. Between the first two, clients may use the old or the new secrets.
 */
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/configure/trust/sites.h"
#include "admin/configure/trust/trust.h"
#include "admin/install/rotate/certificates.h"
#include "admin/install/rotate/passwords.h"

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
                admin_rotate_exists(folder->own, "old-ca.crt")
                    ? "has the old CA and the new one"
                    : "has ONLY the new CA: append it to the ca.crt that clients have");
    if (admin_rotate_exists(folder->profile, "password"))
        fprintf(rotation->out, "  %s/password   for the user default\n", folder->profile);
    if (admin_rotate_exists(folder->profile, "passwords"))
        fprintf(rotation->out, "  %s/passwords  for the other users, one on each line\n",
                folder->profile);
    if (!admin_certificates_rotate(rotation))
        admin_print(rotation->out,
                    "WARNING: the routers' certificate is of your own CA, and stays. If its key is "
                    "lost, get a new key\nand certificate, install them with `torc-admin cluster "
                    "invite`, and have your CA revoke the old one.\n");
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
        fputs("  ", rotation->out);
        admin_trust_command_write(is_found ? other : "STANDBY", profile, rotation->out);
        fputc('\n', rotation->out);
    }
}

static void advise_to_install(const struct admin_rotate *rotation)
{
    if (!admin_certificates_rotate(rotation))
        return;
    admin_rotate_print_install(rotation, "--yes " /* The CA changes. */, false /* restarts */);
    advise_on_other_sites(rotation);
}

/* ---- Step 3 ---- */

/* `user load` may have brought an old password back. */
static int delete_old(struct admin_rotate *rotation)
{
    if (admin_passwords_print_foreign(
            rotation, "These users have no password, or one that this rotation has not made. Check "
                      "them with `torc-admin user list`:\n") != 0 ||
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
    fputs("The clients' secrets are rotated. Connections that logged in earlier stay open until "
          "their\nrouter restarts. Make a new copy of the profile.\n",
          rotation->out);
}

static const struct admin_rotate_step steps[] = {
    {"make a new CA and new passwords, beside the old ones", NULL, add_new, advise_to_hand_out,
     false, true},
    {"switch to the new CA, and remove the old passwords", NULL, lock_old_out, advise_to_install,
     true, true},
    {"delete the old CA", admin_certificates_check, delete_old, advise_at_end, false, false},
};

const struct admin_rotate_kind admin_rotate_of_clients = {"clients", steps,
                                                          sizeof(steps) / sizeof(steps[0])};
