#include "admin/install/setup/amend.h"

#include "admin/install/setup/lines.h"

struct rule {
    const char *name;
    bool is_given; /* This run's command line names the value. */
    /* It names a part of the value. That beats an edit only if the option has changed: a script that repeats
     * --host must not undo an address that the operator has set for NAT. */
    bool has_given_part;
};

static bool applies(const struct admin_setup_amendment *amendment, const struct rule *rule,
                    struct base_bytes text)
{
    if (admin_setup_lines_agree(text, amendment->wanted, rule->name))
        return false;
    if (rule->is_given)
        return true;
    return !admin_setup_lines_agree(amendment->earlier, amendment->wanted, rule->name) &&
           (rule->has_given_part || admin_setup_lines_agree(text, amendment->earlier, rule->name));
}

static void describe(const char *name, struct base_bytes text, struct base_bytes wanted,
                     struct base_builder *report)
{
    const struct admin_text before = admin_setup_lines_value(text, name),
                            after = admin_setup_lines_value(wanted, name);
    if (after.text[0] == '\0')
        base_builder_format(report, "  %s is removed (was %.200s)\n", name, before.text);
    else
        base_builder_format(report, "  %s: %.200s (was %.200s)\n", name, after.text,
                            before.text[0] != '\0' ? before.text : "not set");
}

bool admin_setup_amend(const struct admin_setup_amendment *amendment, struct base_builder *text,
                       struct base_builder *report)
{
    const struct admin_setup_wishes *given = amendment->given;
    bool has_port = given->port != ADMIN_SETUP_UNSET;
    bool has_resp_port = given->resp_port != ADMIN_SETUP_UNSET;
    bool has_cluster_port = given->cluster_port != ADMIN_SETUP_UNSET;
    bool has_zone = admin_setup_lines_find(amendment->wanted, "zone").size > 0;
    const struct rule rules[] = {
        {"dir", given->data.count > 0, false},
        {"listen", given->listen != NULL || has_port, false},
        {"advertise", false, given->host != NULL || has_port},
        {"host", false, given->host != NULL},
        {"zone", given->zone != NULL && has_zone, false},
        {"host_ports", false, has_port},
        {"resp.tls_listen", given->listen != NULL || has_resp_port, false},
        {"resp.advertise", false, given->host != NULL || has_resp_port},
        {"resp.cluster_listen", has_cluster_port, given->listen != NULL},
        {"resp.cluster_advertise", false, given->host != NULL || has_cluster_port},
        /* See write_moved_for_previous_release. The line comes and goes only with the port. */
        {"resp.moved", false, false},
        {"memory", given->memory != ADMIN_SETUP_UNSET, false},
        {"http.listen", false, false},
        {"metrics", given->metrics != NULL, false},
    };
    bool is_changed = false;
    for (const struct rule *rule = rules; rule < rules + sizeof(rules) / sizeof(rules[0]); rule++) {
        if (!applies(amendment, rule, base_builder_bytes(text)))
            continue;
        describe(rule->name, base_builder_bytes(text), amendment->wanted, report);
        admin_setup_lines_copy(text, amendment->wanted, rule->name);
        is_changed = true;
    }
    return is_changed;
}
