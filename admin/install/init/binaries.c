#include "admin/install/init/binaries.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"

/* Finds a program at BIN/NAME, EXE/NAME or EXE/../BUILT/NAME: the first one that can be run. BIN is
 * $TORC_BIN_DIR, and EXE is the directory of this program. */
static bool binary_find(const char *exe_dir, const char *name, const char *built,
                        char ret_path[PATH_MAX])
{
    const char *chosen = getenv("TORC_BIN_DIR");
    const struct admin_text places[] = {admin_path(chosen == NULL ? exe_dir : chosen, name),
                                        admin_path(exe_dir, name),
                                        admin_text("%s/../%s/%s", exe_dir, built, name)};
    for (size_t i = 0; i < 3; i++) {
        admin_store(ret_path, PATH_MAX, "%s", places[i].text);
        if (access(ret_path, X_OK) == 0)
            return true;
    }
    return admin_fail_false(
        "there is no %s: not at %s, %s or %s; install the package torc-server, build "
        "it (./dev build), or set TORC_BIN_DIR to the directory that holds it",
        name, places[0].text, places[1].text, places[2].text);
}

int admin_dev_find_binaries(struct admin_binaries *ret_binaries)
{
    char exe[PATH_MAX];
    ssize_t size = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
    if (size < 0)
        return admin_fail("/proc/self/exe: %s", strerror(errno));
    exe[size] = '\0';
    *strrchr(exe, '/') = '\0';
    if (!binary_find(exe, "torc-shard", "shard/driver", ret_binaries->shard) ||
        !binary_find(exe, "torc-router", "router/driver", ret_binaries->router))
        return 2;
    return 0;
}
