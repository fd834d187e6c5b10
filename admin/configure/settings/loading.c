/* The loading mark, and the command `loading end`. */
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/mark.h"
#include "admin/configure/settings/commands.h"
#include "ring/cluster/settings.h"

int admin_loading_set(struct admin_view *view, const char *source, bool begins)
{
    const struct admin_loading loading = {source, begins,
                                          .settings_version = view->map.settings.version};
    return admin_outcome_check(admin_settings_send(view, admin_change_loading(loading)));
}

int admin_loading_refuse(const char *source, const char *undone)
{
    const struct admin_mark mark = admin_mark_decode(source);
    if (mark.kind == ADMIN_MARK_SUPERSEDED)
        return admin_fail(WIRE_SUPERSEDED_TEXT ", so nothing was %s. %s says what to do", undone,
                          ADMIN_COMMAND("status"));
    if (mark.kind == ADMIN_MARK_STANDBY)
        return admin_fail("the cluster is a standby, so nothing was %s. Give the profile of the "
                          "site that takes writes: the standby then gets the change too",
                          undone);
    if (mark.kind == ADMIN_MARK_FOLLOWER)
        return admin_fail(
            "the cluster follows %s, so nothing was %s. End that with %s, or give it up with %s",
            source, undone, ADMIN_COMMAND("import --finish"), ADMIN_COMMAND("loading end"));
    return admin_fail("the %s of %s has not ended, so nothing was %s. Finish it with the same %s, "
                      "or give it up with %s",
                      mark.command, source, undone, mark.input, ADMIN_COMMAND("loading end"));
}

static int end(struct admin_view *view)
{
    bool was_loading = cluster_map_is_loading(&view->map);
    /* Between two points, a standby has parts of transactions, and collections that lack pages. */
    if (cluster_map_is_standby(&view->map))
        return admin_loading_refuse(view->map.settings.loading, "changed");
    if (was_loading) {
        const char *command = admin_mark_decode(view->map.settings.loading).command;
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "The %s of %s has not ended, so keys may be missing. "
                   "If the %s still runs, it will fail.",
                   command, view->map.settings.loading, command);
        admin_json_plan(ADMIN_JSON("command", command, "source", view->map.settings.loading));
        if (!admin_agree("Let clients use the cluster as it is?") ||
            admin_loading_set(view, view->map.settings.loading, false) != 0)
            return 1;
    }
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("ended", was_loading));
    else
        puts(was_loading ? "The cluster is open." : "No restore or import is in progress.");
    return 0;
}

int admin_loading_end_main(int argc, char **argv)
{
    static struct admin_view view;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin loading end [OPTIONS]",
        "Gives an unfinished restore or import up, and lets clients use the cluster with the keys\n"
        "that it has. To finish it instead, run it again with the same backup or files.\n"
        "\n"
        "Exit status: 0, the cluster is open; 1, something did not work, or the answer was not "
        "yes.\n"
        "\n"
        "Fields of --json: ended (false: no restore was in progress)\n",
        "  torc-admin loading end --nodes tcp://10.0.1.1:7380\n", 0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_view_open(&view, &where);
    if (code == 0)
        code = end(&view);
    admin_view_close(&view);
    return code;
}
