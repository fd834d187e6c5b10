#include "admin/inspect/status/settings.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/configure/config/processes.h"

static_assert(ADMIN_CODE_COUNT <= 64, "a set of codes fits into 64 bits");
#define CODE(name) (UINT64_C(1) << ADMIN_##name)
#define TIMEOUTS   (CODE(COMMANDS_FAILING) | CODE(GROUP_UNREACHABLE))

/* No range has the setting's default. */
static const struct cause {
    const char *name;
    uint64_t least, most; /* In the units of admin_config_number. */
    uint64_t codes;
    uint64_t own_codes; /* For these, only the value on the problem's node counts. */
    const char *effect;
} causes[] = {
    {"rebuild_rate_max", 1, UINT64_MAX, CODE(NODE_COPYING) | CODE(GROUP_MISPLACED), 0,
     "limits the rate of copies"},
    {"rebuild_rate_max", 1, 1 << 20, CODE(GROUP_DEGRADED), 0, "limits the rate of copies"},
    {"replace_after", 0, 0, CODE(NODE_SILENT), CODE(REPLICA_LOST) | CODE(STATE_DAMAGED),
     "turns automatic repairs off"},
    {"state.free_size_min", 1, UINT64_MAX, CODE(WRITES_REFUSED), CODE(DISK_FULL) | CODE(DISK_LOW),
     "says how much must be free"},
    {"election_timeout_ms", 3000, UINT64_MAX, CODE(GROUP_LEADERLESS) | TIMEOUTS, 0,
     "delays elections"},
    {"election_timeout_ms", 1, 149, CODE(GROUP_LEADERLESS) | TIMEOUTS, 0,
     "causes needless elections"},
    {"retransmit_timeout_ms", 3000, UINT64_MAX, CODE(GROUP_DEGRADED) | CODE(COMMANDS_FAILING), 0,
     "delays the resending of lost entries"},
    {"request_time_max_ms", 1, 4999, CODE(COMMANDS_FAILING) | CODE(GROUP_OVERLOADED), 0,
     "leaves commands little time"},
    {"request_timeout_ms", 1, 999, TIMEOUTS | CODE(GROUP_OVERLOADED), 0,
     "leaves commands little time"},
    {"silence_timeout_ms", 3000, UINT64_MAX, TIMEOUTS | CODE(ROUTER_CUT_OFF), 0,
     "delays the search for a new leader"},
};

/* Names only the first process that has such a value, so that the text stays short. */
static void add_cause(const struct admin_config_processes *processes, const struct cause *cause,
                      struct admin_problem *problem)
{
    uint64_t code = UINT64_C(1) << problem->code;
    for (size_t i = 0; i < processes->count; i++) {
        const struct admin_config_process *process = &processes->list[i];
        uint64_t codes = cause->codes | (process->node == problem->node ? cause->own_codes : 0);
        const struct admin_setting_report *row =
            (codes & code) != 0 ? admin_config_row(process, cause->name) : NULL;
        if (row == NULL)
            continue;
        uint64_t value = admin_config_number(row->value);
        if (value < cause->least || value > cause->most)
            continue;
        if (problem->settings_at == 0)
            problem->settings_at = strlen(problem->text);
        if (strcmp(row->source, "cluster") == 0)
            ADMIN_APPEND(problem->text, ". The stored setting %s=%s %s", row->name, row->value,
                         cause->effect);
        else
            ADMIN_APPEND(problem->text, ". The setting %s=%s of %s %s %s", row->name, row->value,
                         admin_config_one(process->program), process->name, cause->effect);
        return;
    }
}

void admin_settings_blame(const struct admin_status *status, struct admin_health *health)
{
    struct admin_config_processes processes;
    if (health->count == 0)
        return;
    admin_config_processes_find(status, &processes);
    for (size_t c = 0; c < sizeof(causes) / sizeof(causes[0]); c++) {
        for (size_t i = 0; i < health->count; i++)
            add_cause(&processes, &causes[c], &health->problems[i]);
        for (size_t i = 0; i < health->kind_count; i++)
            add_cause(&processes, &causes[c], &health->kinds[i].first);
    }
    admin_config_processes_free(&processes);
}
