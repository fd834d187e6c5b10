#include "admin/configure/config/catalog.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/configure/config/processes.h"
#include "lib/base/assert.h"
#include "lib/base/program.h"
#include "router/driver/config.h"
#include "shard/driver/config.h"

int admin_config_programs_read(const char *text, unsigned *ret_programs)
{
    unsigned programs = text == NULL ? ADMIN_CONFIG_BOTH : 0;
    for (enum cluster_program program = 0; text != NULL && program < CLUSTER_PROGRAMS; program++) {
        if (strcmp(text, admin_config_all(program)) == 0)
            programs = 1U << program;
    }
    if (programs == 0)
        return admin_refuse("--for is '%s'; it must be nodes or routers. A single process takes "
                            "its own values from its settings file",
                            text);
    *ret_programs = programs;
    return 0;
}

struct base_settings *admin_config_table(enum cluster_program program)
{
    static struct shard_driver_config node;
    static struct router_driver_config router;
    static struct base_settings *tables[CLUSTER_PROGRAMS];
    static struct base_settings_error error;
    if (tables[program] != NULL)
        return tables[program];
    tables[program] = program == CLUSTER_FOR_NODES ? shard_driver_settings(&node)
                                                   : router_driver_settings(&router);
    /* A value must fit the sizes of the largest machine, and not those of this one. */
    enum torc_status status = base_settings_set(tables[program], "memory=1TiB", &error);
    TORC_ASSERT(status == TORC_OK);
    return tables[program];
}

const struct base_settings_item *admin_config_item(enum cluster_program program, const char *name)
{
    const struct base_settings *table = admin_config_table(program);
    size_t i = base_settings_find(table, name);
    return i < base_settings_count(table) ? base_settings_item(table, i) : NULL;
}

const char *admin_config_applies(enum cluster_program program, const char *name)
{
    const struct base_settings_item *item = admin_config_item(program, name);
    return item == NULL ? "unknown" : base_settings_storage_name(item->storage);
}

bool admin_config_is_storable(enum cluster_program program, const char *name)
{
    const struct base_settings_item *item = admin_config_item(program, name);
    return item != NULL && item->storage != BASE_SETTINGS_LOCAL;
}

int admin_config_refuse_name(unsigned programs, const char *name)
{
    struct base_nearest nearest = {.word = name};
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct base_settings *table = admin_config_table(program);
        if (admin_config_item(program, name) != NULL)
            return admin_refuse("only %s have the setting %s; leave out --for",
                                admin_config_all(program), name);
        for (size_t i = 0; (programs & 1U << program) != 0 && i < base_settings_count(table); i++)
            base_nearest_offer(&nearest, base_settings_name(table, i));
    }
    if (nearest.name != NULL)
        return admin_refuse("there is no setting '%s'; did you mean %s?", name, nearest.name);
    return admin_refuse("there is no setting '%s'; %s lists those that can be stored", name,
                        ADMIN_COMMAND("config get --all"));
}
