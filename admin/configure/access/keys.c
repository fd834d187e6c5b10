/* The commands `access add` and `access revoke`. */
#include <string.h>

#include "admin/client/map.h"
#include "admin/configure/access/commands.h"
#include "admin/configure/access/harm.h"
#include "admin/client/access.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "lib/net/key.h"

static_assert((int)NET_KEY_SIZE == (int)ACCESS_KEY_SIZE, "the record has keys of CURVE");

#define RESULT_FIELDS                                                                              \
    "Fields of --json: name, role, public_key, version (of the access record), "                   \
    "unconfirmed_nodes\n"

struct job {
    struct admin_target_options where;
    struct cluster_map *map;
    struct access_record record;
    struct access_key key;
    uint64_t version; /* A record of this version has the change. */
};

static struct admin_target target;

/* Gets the map and the record. Call job_close in any case. */
static int job_open(struct job *job)
{
    access_record_init(&job->record, base_allocator_system());
    int code = admin_target_open(&job->where, &target, &job->map);
    if (code == 0)
        code = admin_access_read_or_fail(job->map, &job->record);
    return code;
}

static void job_close(struct job *job)
{
    access_record_fini(&job->record);
    admin_map_free(job->map);
}

/* Waits for the nodes, and prints the result. `meanwhile` says what an unconfirmed node does. Returns
 * whether all nodes have confirmed. */
static bool report(const struct job *job, const char *done, const char *meanwhile)
{
    static struct admin_access_survey survey;
    FILE *out = admin_out();
    bool all = admin_access_await(job->map, job->version, &survey);
    fprintf(out, "The key '%s' with the role %s is %s.%s\n", job->key.name,
            access_role_name(job->key.role), done, all ? " All nodes have confirmed it." : "");
    json_t *unconfirmed = json_array();
    for (size_t i = 0; i < survey.count; i++) {
        const struct admin_access_node *node = &survey.nodes[i];
        if (admin_access_has_confirmed(node, job->version))
            continue;
        json_array_append_new(unconfirmed, json_integer(node->id));
        fprintf(out, "Node %u at %s has not confirmed: it %s.\n", node->id, node->address,
                admin_access_obstacle(node, job->version));
    }
    if (!all)
        fprintf(out, "%s %s shows which nodes have confirmed.\n", meanwhile,
                ADMIN_COMMAND("access list"));
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("name", job->key.name, "role", access_role_name(job->key.role),
                                    "public_key", admin_key_text(job->key.key).text, "version",
                                    job->version, "unconfirmed_nodes", json_incref(unconfirmed)));
    json_decref(unconfirmed);
    admin_access_survey_fini(&survey);
    return all;
}

static void plan_note(const struct access_key *key)
{
    admin_json_plan(ADMIN_JSON("name", key->name, "role", access_role_name(key->role)));
}

/* ---- add ---- */

struct add_line {
    const char *role, *file, *public_key;
};

/* Fills in job->key. *ret_needs_file: `file` does not exist yet, so the key is still unknown. */
static int add_line_check(const struct add_line *line, const char *name, struct job *job,
                          bool *ret_needs_file)
{
    struct net_key_pair pair = {0};
    if (!access_key_name_fits(name))
        return admin_refuse(ACCESS_KEY_NAME_RULE);
    if (line->role == NULL || (job->key.role = access_role_parse(line->role)) == ACCESS_ROLE_NONE)
        return admin_refuse("--role must be " ACCESS_ROLE_NAMES);
    if ((line->file == NULL) == (line->public_key == NULL))
        return admin_refuse(
            "give either --file, which is made if it does not exist, or --public-key");
    if (line->public_key != NULL && !net_key_read(line->public_key, &pair.public_half))
        return admin_refuse("--public-key must be 64 hexadecimal digits");
    enum torc_status status =
        line->file == NULL ? TORC_OK : net_key_file_read(line->file, admin_why, &pair);
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return admin_refuse("%s", admin_why);
    *ret_needs_file = status == TORC_NOT_FOUND;
    memcpy(job->key.name, name, strlen(name));
    memcpy(job->key.key, pair.public_half.bytes, ACCESS_KEY_SIZE);
    return 0;
}

/* Nodes never look a cluster key up. In the record it would seem to have a role, and to be revocable. */
static bool is_cluster_key(const struct access_key *key)
{
    const struct net_keys *keys = admin_keys();
    for (size_t i = 0; keys != NULL && i < keys->file.key_count; i++) {
        if (memcmp(keys->file.keys[i].bytes, key->key, ACCESS_KEY_SIZE) == 0)
            return true;
    }
    return false;
}

/* The file comes before the change. So the record never has a key whose secret half is lost, and the same
 * command can finish an interrupted one. */
static int make_file(struct job *job, const char *path)
{
    const struct net_key_pair pair = net_key_pair_new();
    if (net_key_file_write(path, &pair, admin_why) != TORC_OK)
        return admin_fail("%s", admin_why);
    memcpy(job->key.key, pair.public_half.bytes, ACCESS_KEY_SIZE);
    return 0;
}

/* Ends a dry run. It tries the change on the tool's copy of the record, as the cluster would. */
static int add_show(struct job *job, const char *new_file)
{
    const char *refusal;
    FILE *out = admin_out();
    if (new_file != NULL)
        memcpy(job->key.key, net_key_pair_new().public_half.bytes, ACCESS_KEY_SIZE);
    const struct admin_access_edit edit = {job->record.version, &job->key, .add_count = 1};
    if (admin_change_access_copy(&job->record, &edit, &refusal) != TORC_OK)
        return admin_fail("%s", refusal);
    if (new_file != NULL)
        fprintf(out, "A new key goes into %s.\n", new_file);
    fprintf(out, "The nodes admit the key '%s' with the role %s.\n", job->key.name,
            access_role_name(job->key.role));
    plan_note(&job->key);
    return admin_dry_run_stops();
}

int admin_access_add_main(int argc, char **argv)
{
    struct job job = {0};
    struct add_line line = {0};
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--role", "ROLE", ACCESS_ROLE_NAMES, &line.role),
        ADMIN_TEXT_OPTION("--file", "FILE", "the file of the key to add; made if it does not exist",
                          &line.file),
        ADMIN_TEXT_OPTION("--public-key", "DIGITS", "instead: its public half", &line.public_key),
        ADMIN_TARGET_OPTIONS(job.where),
    };
    static const struct admin_usage usage = {
        "torc-admin access add NAME --role ROLE --file FILE [OPTIONS]",
        "Has the nodes admit an access key. The same command again changes nothing.\n"
        "\n"
        "  client  reads and writes through libtorc\n"
        "  reader  only reads through libtorc\n"
        "  router  runs torc-router\n"
        "  viewer  runs status, console, hot and other commands that read no data\n"
        "  backup  runs backup and history record, and so reads all data\n"
        "  admin   runs all commands\n"
        "\n"
        "Exit status:\n"
        "  0  the cluster has the key\n"
        "  1  something did not work\n"
        "  2  the command line or the file is wrong, and nothing was done\n"
        "\n" RESULT_FIELDS,
        "  torc-admin access add reports --role reader --file reports.key\n", 1, 1};
    bool needs_file = false;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0 || (code = add_line_check(&line, argv[1], &job, &needs_file)) != 0)
        return code;
    code = job_open(&job);
    if (code == 0 && is_cluster_key(&job.key))
        code = admin_refuse("that is the cluster key, which may do everything and has no role");
    if (code == 0 && needs_file && access_record_find_key_name(&job.record, job.key.name) != NULL)
        code = admin_fail("another key has the name '%s'; revoke that one, or choose another name",
                          job.key.name);
    if (code == 0 && admin_is_dry_run)
        code = add_show(&job, needs_file ? line.file : NULL);
    if (code == 0 && needs_file)
        code = make_file(&job, line.file);
    const struct admin_access_edit edit = {.add_keys = &job.key, .add_count = 1};
    if (code == 0)
        code = admin_outcome_check(admin_access_send(job.map, edit, &job.version));
    if (code == 0)
        (void)report(&job, "added", "Such a node admits the key once it hears from its peers.");
    job_close(&job);
    return code;
}

/* ---- revoke ---- */

static bool is_agreed(const struct job *job)
{
    static struct admin_status status;
    struct admin_routers routers;
    plan_note(&job->key);

    struct base_builder harm = base_builder_empty(base_allocator_system());
    admin_status_discover(&target, &status);
    admin_routers_join(&status, &routers);
    admin_access_harm(&job->key, &routers, &harm);
    admin_routers_free(&routers);
    admin_status_free(&status);
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%.*s", (int)harm.size, (const char *)harm.data);
    base_builder_fini(&harm);
    return admin_agree("Revoke the key?");
}

/* An unknown name is an error: after a mistyped name, the operator must not believe that the key is gone. */
static int revoke_key(struct job *job, const char *name)
{
    const struct access_key *key = access_record_find_key_name(&job->record, name);
    if (key == NULL)
        return admin_fail("no key has the name '%s'. %s shows the keys, and whether all nodes have "
                          "confirmed them",
                          name, ADMIN_COMMAND("access list"));
    job->key = *key;
    if (!is_agreed(job))
        return 1;
    const struct admin_access_edit edit = {.revoke_names = &name, .revoke_count = 1};
    if (admin_outcome_check(admin_access_send(job->map, edit, &job->version)) != 0)
        return 1;
    return report(job, "revoked", "Such a node may admit the key until it hears from its peers.")
               ? 0
               : ADMIN_ACCESS_UNCONFIRMED;
}

/* Nodes stop answering a key when it is revoked, so the command would never learn its outcome. */
static bool is_own_key(const struct job *job, const char *name)
{
    const struct access_key *key = access_record_find_key_name(&job->record, name);
    return key != NULL && admin_keys() != NULL &&
           memcmp(admin_keys()->own.public_half.bytes, key->key, ACCESS_KEY_SIZE) == 0;
}

int admin_access_revoke_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin access revoke NAME [OPTIONS]",
        "Has the nodes refuse an access key, also on connections that are open, and waits until\n"
        "each node has stored that. It first names the routers that use the key.\n"
        "\n"
        "Exit status:\n"
        "  0  the key is revoked, and all nodes have confirmed it\n"
        "  1  no key has this name, something did not work, or the answer was not yes\n"
        "  2  the command line is wrong, and nothing was done\n"
        "  3  the key is revoked, but the nodes that are named have not confirmed it\n"
        "\n" RESULT_FIELDS,
        "  torc-admin access revoke reports\n", 1, 1};
    struct job job = {0};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(job.where),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = job_open(&job);
    if (code == 0 && is_own_key(&job, argv[1]))
        code = admin_refuse("this command uses the key '%s' itself; revoke it with another admin "
                            "key, or with the cluster key",
                            argv[1]);
    if (code == 0)
        code = revoke_key(&job, argv[1]);
    job_close(&job);
    return code;
}
