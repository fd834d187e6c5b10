/* The commands `standby pause` and `standby resume`. */
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"

static int pause_run(struct admin_site *site, const char *archive)
{
    const struct admin_position *position = &site->standby->position;
    struct admin_history_head newest;
    int code = admin_site_look(site);
    if (code == 0 && site->view.map.settings.mark != WIRE_MARK_PAUSED) {
        if (position->base.number == 0)
            return admin_fail("the standby has no point yet; %s shows how far its loader is",
                              ADMIN_COMMAND("status"));
        if ((code = admin_site_equip(site, archive, &newest)) != 0)
            return code;
        admin_harm(ADMIN_ENDS_PROTECTION, "The standby loads no further point until %s.",
                   ADMIN_COMMAND("standby resume"));
        if (!admin_agree("Pause the standby?"))
            return 1;
        site->phase = "pausing";
        code = admin_site_reach(site, NULL /* any point */) == ADMIN_LOADER_OK
                   ? admin_site_conclude(site, admin_loader_pause)
                   : admin_fail("%s", admin_loader_failure(site->loader));
    }
    if (code == 0 && admin_is_json)
        admin_json_print(admin_standby_point_json(position->target));
    else if (code == 0)
        printf("The standby is paused at %s. Clients may read.\n"
               "It falls behind until you run %s.\n",
               admin_standby_point_text(position->target).text, ADMIN_COMMAND("standby resume"));
    return code;
}

int admin_standby_pause_main(int argc, char **argv)
{
    static struct admin_site site;
    struct admin_target_options where = {NULL, NULL};
    const char *archive = NULL;
    const struct admin_option options[] = {
        ADMIN_STANDBY_ARCHIVE_OPTION(archive),
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin standby pause [OPTIONS]",
        "Stops a standby at the point that it has or is loading, and lets clients read. Writes "
        "get\n"
        "the error READONLY. Keys still expire at their times.\n"
        "\n"
        "Exit status: 0, the standby is paused; 1, something did not work.\n"
        "\n"
        "Fields of --json: point, time_ms (its Unix time)\n",
        "  torc-admin standby pause --profile dr\n", 0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_site_open(&site, &where);
    if (code == 0)
        code = pause_run(&site, archive);
    admin_site_close(&site);
    return code;
}

static int resume_run(struct admin_site *site)
{
    bool was_paused = site->view.map.settings.mark == WIRE_MARK_PAUSED;
    bool has_loader = admin_site_has_loader(site);
    if (admin_site_look(site) != 0)
        return 1;
    if (was_paused)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "Clients that read from the standby get the error LOADING again.");
    if (!admin_agree("Let the standby follow again?") || admin_site_mark(site) != 0)
        return 1;
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("resumed", was_paused, "has_loader", has_loader));
    else
        printf("%s Clients get the error LOADING.\n%s",
               was_paused ? "The standby may load points again." : "The standby was not paused.",
               has_loader ? "" : "No loader runs for it; start `standby follow`.\n");
    return 0;
}

int admin_standby_resume_main(int argc, char **argv)
{
    static struct admin_site site;
    static const struct admin_usage usage = {
        "torc-admin standby resume [OPTIONS]",
        "Keeps clients out of a paused standby again, so that `standby follow` continues.\n"
        "\n"
        "Exit status: 0, the standby is not paused; 1, something did not work.\n"
        "\n"
        "Fields of --json: resumed (false: it was not paused), has_loader\n",
        "  torc-admin standby resume --profile dr\n", 0, 0};
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {ADMIN_TARGET_OPTIONS(where)};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_site_open(&site, &where);
    if (code == 0)
        code = resume_run(&site);
    admin_site_close(&site);
    return code;
}
