#include "admin/devcluster/run_file.h"

#include <jansson.h>
#include <string.h>

#include "admin/cli/json.h"

static json_t *process_pack(struct admin_process process)
{
    return ADMIN_JSON("pid", json_integer(process.pid), "start_time", process.start_time);
}

static struct admin_process process_unpack(json_t *json)
{
    int pid;
    json_int_t start_time;
    if (json_unpack(json, "{s:i, s:I}", "pid", &pid, "start_time", &start_time) != 0)
        return (struct admin_process){0, 0};
    return (struct admin_process){pid, (uint64_t)start_time};
}

int admin_run_store(const struct admin_dev *dev, const struct admin_run *run)
{
    json_t *json = ADMIN_JSON("supervisor", process_pack(run->supervisor));
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        json_t *process = process_pack(run->processes[i]);
        ADMIN_JSON_SET(process, "http_port", run->http_ports[i]);
        ADMIN_JSON_SET(json, admin_dev_name(dev, i).text, process);
    }
    int code = admin_dev_store_json(dev, "run.json", json, false);
    json_decref(json);
    return code;
}

void admin_run_load(const struct admin_dev *dev, struct admin_run *ret_run)
{
    memset(ret_run, 0, sizeof(*ret_run));
    json_t *json = json_load_file(admin_dev_file_path(dev, "run.json").text, 0, NULL);
    if (json == NULL)
        return;
    ret_run->supervisor = process_unpack(json_object_get(json, "supervisor"));
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        json_t *process = json_object_get(json, admin_dev_name(dev, i).text);
        ret_run->processes[i] = process_unpack(process);
        ret_run->http_ports[i] = (uint16_t)admin_json_get_number(process, "http_port");
    }
    json_decref(json);
}

bool admin_run_alive(const struct admin_dev *dev, const struct admin_run *run, size_t index)
{
    const struct admin_text mark = admin_dev_is_recorder(dev, index)
                                       ? admin_dev_file_path(dev, ADMIN_DEV_ARCHIVE)
                                       : admin_dev_path(dev, index, ".yaml");
    return admin_process_runs(run->processes[index], mark.text);
}
