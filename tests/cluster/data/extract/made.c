/*
 * Writes an archive of the model into the directory of its argument. Each line of the input makes one point:
 *
 *     STEP_MS WRITES DELETIONS DELETES_ALL GAPS READS LISTS
 *
 * For each point it prints the versions of all keys.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "tests/unit/admin/data/history/model.h"

int main(int argc, char **argv)
{
    struct admin_error failure;
    char line[256];
    struct model model;
    TORC_ASSERT(argc == 2);
    model_init(&model, admin_objects_directory(argv[1], true /* may_create */, &failure), 1);
    TORC_ASSERT(model.objects != NULL);
    while (fgets(line, sizeof(line), stdin) != NULL) {
        long numbers[7];
        char *at = line;
        for (int i = 0; i < 7; i++)
            numbers[i] = strtol(at, &at, 10);
        model_step(&model, (struct model_wish){.step_ms = numbers[0],
                                               .writes = (unsigned)numbers[1],
                                               .deletions = (unsigned)numbers[2],
                                               .deletes_all = numbers[3] != 0,
                                               .gaps = (unsigned)numbers[4],
                                               .reads = (unsigned)numbers[5],
                                               .lists = numbers[6] != 0});
        for (int key = 0; key < MODEL_KEYS; key++)
            printf("%" PRIu64 " ", model.points[model.newest].versions[key]);
        puts("");
        fflush(stdout);
    }
    admin_objects_close(model.objects);
    model_fini(&model);
    return 0;
}
