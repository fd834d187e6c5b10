#include "admin/devcluster/start.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/cgroup.h"
#include "admin/devcluster/secure.h"
#include "lib/base/entropy.h"
#include "lib/base/hex.h"

enum { PROGRAM_OUTPUT_SIZE_MAX = 16384 };

/* ---- Checks by the programs ---- */

/* Runs a program to its end. Writes its output and its errors into `output`, NUL-terminated.
 * Returns its exit status, or -1 if it could not be started or was killed. */
static int program_run(char *const *argv, char output[PROGRAM_OUTPUT_SIZE_MAX])
{
    int fds[2];
    output[0] = '\0';
    if (pipe2(fds, O_CLOEXEC) != 0)
        return -1;
    pid_t pid = fork();
    if (pid == 0) {
        if (dup2(fds[1], STDOUT_FILENO) >= 0 && dup2(fds[1], STDERR_FILENO) >= 0)
            execv(argv[0], argv);
        fprintf(stderr, "%s: %s\n", argv[0], strerror(errno));
        _exit(127);
    }
    close(fds[1]);
    size_t used = 0;
    char rest[256]; /* Takes output that does not fit, so that the program can end. */
    for (ssize_t size; pid > 0;) {
        size_t room = PROGRAM_OUTPUT_SIZE_MAX - 1 - used;
        size = room > 0 ? read(fds[0], output + used, room) : read(fds[0], rest, sizeof(rest));
        if (size <= 0)
            break;
        used += room > 0 ? (size_t)size : 0;
    }
    output[used] = '\0';
    close(fds[0]);
    int wait_status;
    if (pid <= 0 || waitpid(pid, &wait_status, 0) != pid || !WIFEXITED(wait_status))
        return -1;
    return WEXITSTATUS(wait_status);
}

/* Lets a program check its settings file together with the given --set values. Returns the exit
 * status of the program. */
static int settings_check(const struct admin_dev *dev, const char *binary, size_t index,
                          const struct admin_texts *sets, char output[PROGRAM_OUTPUT_SIZE_MAX])
{
    const struct admin_text config = admin_dev_path(dev, index, ".yaml");
    const char *argv[3 + 2 * ADMIN_TEXTS_MAX + 2] = {binary, "--config", config.text};
    size_t count = 3;
    for (size_t i = 0; i < sets->count; i++) {
        argv[count++] = "--set";
        argv[count++] = sets->items[i];
    }
    argv[count++] = "--check-config";
    return program_run((char *const *)(uintptr_t)argv, output);
}

int admin_dev_check_settings(const struct admin_dev *dev, size_t index)
{
    static const struct admin_texts none;
    static struct admin_binaries binaries;
    static char output[PROGRAM_OUTPUT_SIZE_MAX];
    if (admin_dev_find_binaries(&binaries) != 0)
        return 2;
    const char *binary = admin_dev_is_router(dev, index) ? binaries.router : binaries.shard;
    if (settings_check(dev, binary, index, &none, output) == 0)
        return 0;
    return admin_refuse("the process would not start, so nothing was stopped:\n%s", output);
}

/* Returns true if a program has the setting that "name=value" sets. `output` comes from a
 * successful check, which prints every setting as "name: value". */
static bool setting_known(const char *output, const char *assignment)
{
    size_t size = strcspn(assignment, "=");
    for (const char *line = output; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, assignment, size) == 0 && line[size] == ':')
            return true;
    }
    return false;
}

int admin_dev_sort_sets(const struct admin_dev *dev, const struct admin_binaries *binaries,
                        const struct admin_texts *sets, struct admin_texts *ret_shard,
                        struct admin_texts *ret_router)
{
    static const struct admin_texts none;
    const struct {
        const char *name, *binary;
        size_t index;
        struct admin_texts *sets;
    } kinds[] = {{"torc-shard", binaries->shard, 0, ret_shard},
                 {"torc-router", binaries->router, dev->node_count, ret_router}};
    static char outputs[2][PROGRAM_OUTPUT_SIZE_MAX];
    if (sets->count == 0)
        return 0;
    for (size_t kind = 0; kind < 2; kind++) {
        if (settings_check(dev, kinds[kind].binary, kinds[kind].index, &none, outputs[kind]) != 0)
            return admin_refuse("%s refuses the settings of this cluster:\n%s", kinds[kind].name,
                                outputs[kind]);
    }
    for (size_t i = 0; i < sets->count; i++) {
        bool known = false;
        for (size_t kind = 0; kind < 2; kind++) {
            if (!setting_known(outputs[kind], sets->items[i]))
                continue;
            kinds[kind].sets->items[kinds[kind].sets->count++] = sets->items[i];
            known = true;
        }
        if (known)
            continue;
        const struct admin_texts one = {{sets->items[i]}, 1};
        for (size_t kind = 0; kind < 2; kind++)
            settings_check(dev, kinds[kind].binary, kinds[kind].index, &one, outputs[kind]);
        return admin_refuse("neither program knows --set %s\n  torc-shard: %s  torc-router: %s",
                            sets->items[i], outputs[0], outputs[1]);
    }
    /* Check all values together: a rule may concern two of them. */
    for (size_t kind = 0; kind < 2; kind++) {
        if (settings_check(dev, kinds[kind].binary, kinds[kind].index, kinds[kind].sets,
                           outputs[kind]) != 0)
            return admin_refuse("%s refuses what --set gives:\n%s", kinds[kind].name,
                                outputs[kind]);
    }
    return 0;
}

/* ---- Ports ---- */

static int port_check(const struct admin_dev *dev, size_t index, uint16_t port)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int one = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return admin_fail("socket: %s", strerror(errno));
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    int error = bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 ? 0 : errno;
    if (error == 0 && listen(fd, 1) != 0)
        error = errno;
    close(fd);
    if (error == 0)
        return 0;
    return admin_fail("port %u, which %s (%s) needs, cannot be used: %s; stop what uses it, or "
                      "make a cluster elsewhere with --dir DIR --port P",
                      (unsigned)port, admin_dev_name(dev, index).text,
                      admin_dev_is_router(dev, index) ? "RESP" : "node", strerror(error));
}

int admin_dev_check_ports(const struct admin_dev *dev)
{
    int code = port_check(dev, dev->node_count, dev->port);
    return code != 0 ? code : admin_dev_check_node_ports(dev, 0 /* first */);
}

int admin_dev_check_node_ports(const struct admin_dev *dev, uint32_t first)
{
    int code = 0;
    for (uint32_t i = first; i < dev->node_count && code == 0; i++)
        code = port_check(dev, i, (uint16_t)(dev->port + 1 + i));
    return code;
}

/* ---- Data directories ---- */

static bool id_text_valid(const char *text)
{
    return strspn(text, BASE_HEX_DIGITS) == ADMIN_ID_TEXT_SIZE - 1;
}

static void id_make(char ret_text[ADMIN_ID_TEXT_SIZE])
{
    uint8_t bytes[(ADMIN_ID_TEXT_SIZE - 1) / 2];
    base_entropy_fill(bytes, sizeof(bytes));
    base_hex_write(bytes, sizeof(bytes), ret_text);
}

int admin_dev_format_node(struct admin_dev *dev, const struct admin_binaries *binaries,
                          uint32_t index)
{
    char output[PROGRAM_OUTPUT_SIZE_MAX];
    struct admin_text node = admin_text("%u", admin_dev_node_id(dev, index));
    struct admin_text size = admin_text("%lu", (unsigned long)dev->segment_size);
    struct admin_text dir = admin_dev_path(dev, index, "");
    const char *argv[] = {binaries->shard,  "format",     "--dir",  dir.text,
                          "--cluster",      dev->cluster, "--node", node.text,
                          "--segment-size", size.text,    NULL};
    if (dev->segment_size == 0)
        argv[8] = NULL;
    int code = program_run((char *const *)(uintptr_t)argv, output);
    const char *storage = strstr(output, "storage=");
    if (code != 0 || storage == NULL || !id_text_valid(storage + strlen("storage=")))
        return admin_fail("torc-shard format --dir %s failed (status %d): %s", dir.text, code,
                          output);
    memcpy(dev->storage[index], storage + strlen("storage="), ADMIN_ID_TEXT_SIZE - 1);
    return 0;
}

int admin_dev_format(struct admin_dev *dev, const struct admin_binaries *binaries)
{
    id_make(dev->cluster);
    dev->phase = ADMIN_DEV_FORMATTING;
    int code = admin_dev_store(dev);
    for (uint32_t i = 0; i < dev->node_count && code == 0; i++)
        code = admin_dev_format_node(dev, binaries, i);
    if (code != 0)
        return code;
    dev->phase = ADMIN_DEV_FORMATTED;
    return admin_dev_store(dev);
}

bool admin_dev_has_data(const struct admin_dev *dev, size_t index)
{
    return access(admin_dev_path(dev, index, "/superblock.0").text, F_OK) == 0 ||
           access(admin_dev_path(dev, index, "/superblock.1").text, F_OK) == 0;
}

int admin_dev_lost_data_fail(const struct admin_dev *dev, uint32_t index)
{
    struct admin_text dir = admin_dev_path(dev, index, "");
    return admin_fail(
        "%s must hold the data of node %u (storage id %s), but %s; put it back, or let the other "
        "nodes fill a new one with %s, or remove %s to lose this cluster and begin a new one",
        dir.text, admin_dev_node_id(dev, index), dev->storage[index],
        access(dir.text, F_OK) == 0 ? "it holds no superblock" : "it is missing",
        ADMIN_COMMAND("dev replace s%u", index + 1), dev->dir);
}

int admin_dev_check_dirs(const struct admin_dev *dev)
{
    for (uint32_t i = 0; i < dev->node_count; i++) {
        if (admin_dev_has_data(dev, i))
            return 0;
    }
    return admin_dev_lost_data_fail(dev, 0 /* index */);
}

/* ---- Settings files ---- */

/* Writes a setting whose value is a single-quoted YAML string. */
static void quoted_write(FILE *out, const char *name, const char *text)
{
    fprintf(out, "%s: '", name);
    for (; *text != '\0'; text++) {
        fputc(*text, out);
        if (*text == '\'')
            fputc('\'', out);
    }
    fputs("'\n", out);
}

static void seeds_write(const struct admin_dev *dev, FILE *out)
{
    fputs("seeds:\n", out);
    for (uint32_t i = 0; i < dev->node_count; i++)
        fprintf(out, "  - '%s'\n", admin_dev_address(dev, i).text);
}

static void path_write(const struct admin_dev *dev, FILE *out, const char *name, const char *file)
{
    quoted_write(out, name, admin_dev_file_path(dev, file).text);
}

static void security_write(const struct admin_dev *dev, bool router, FILE *out)
{
    path_write(dev, out, "cluster_file", ADMIN_SECURE_CLUSTER_FILE);
    path_write(dev, out, "key_file", router ? ADMIN_SECURE_ROUTER_KEY : ADMIN_SECURE_CLUSTER_KEY);
    if (!router)
        return;
    (void)fputs("resp.listen: ''\ntls-auth-clients: 'no'\n", out);
    path_write(dev, out, "tls-cert-file", ADMIN_SECURE_TLS_CERT);
    path_write(dev, out, "tls-key-file", ADMIN_SECURE_TLS_KEY);
    path_write(dev, out, "tls-ca-cert-file", ADMIN_SECURE_CA_CERT);
}

static void settings_write(const struct admin_dev *dev, size_t index, FILE *out)
{
    fputs("# Written anew by every `torc-admin dev up`.\n", out);
    quoted_write(out, "cluster", dev->cluster);
    /* With `auto`, each process would take half of the machine. */
    fprintf(out, "memory: %" PRIu64 "MiB\n", base_cgroup_budget("", dev->node_count + 1) >> 20);
    if (admin_dev_is_router(dev, index)) {
        (void)fprintf(out, "id: r1\nresp.%s: '127.0.0.1:%u'\n",
                      dev->secure ? "tls_listen" : "listen", dev->port);
        seeds_write(dev, out);
    } else {
        fprintf(out, "node: %u\n", admin_dev_node_id(dev, index));
        quoted_write(out, "listen", admin_dev_address(dev, index).text);
        quoted_write(out, "dir", admin_dev_path(dev, index, "").text);
        struct admin_text zone = admin_dev_zone(dev, index);
        if (zone.text[0] != '\0')
            quoted_write(out, "zone", zone.text);
    }
    if (dev->secure)
        security_write(dev, admin_dev_is_router(dev, index), out);
}

int admin_dev_write_settings(const struct admin_dev *dev)
{
    for (size_t i = 0; i <= dev->node_count; i++) { /* The nodes and the router. */
        struct admin_text path = admin_dev_path(dev, i, ".yaml");
        FILE *out = fopen(path.text, "we");
        bool good = out != NULL;
        if (good)
            settings_write(dev, i, out);
        if (good && (ferror(out) | fclose(out)) != 0)
            good = false;
        if (!good)
            return admin_fail("%s: %s", path.text, strerror(errno));
    }
    return 0;
}
