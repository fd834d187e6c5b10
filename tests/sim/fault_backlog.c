/* A node's store reports a backlog now and then, so that paced writes meet all other faults. */
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum { BEGIN_PER_MILLE = 30, END_PER_MILLE = 80 }; /* For each report. */

/* Level 0 is nearly full, and its compaction gets nowhere. So the node takes its lowest rate, which follows from
 * the size of a file: from less than one write per second to more than the clients send. */
struct store_intake_facts fault_backlog(struct sim *sim, struct sim_host *host)
{
    uint64_t *size = &host->backlog_file_size;
    if (!sim->born || sim->healed || sim->now_us < sim->quiet_until_us) {
        *size = 0;
    } else if (sim_chance(sim, *size == 0 ? BEGIN_PER_MILLE : END_PER_MILLE)) {
        *size = *size == 0 ? UINT64_C(1024) << sim_draw(sim, 0, 8) : 0;
        sim_happened(sim, SIM_FAULT_backlog);
        sim_trace(sim, "backlog", host->index, *size, 0, 0);
    }
    uint64_t files = *size == 0 ? 0 : STORE_INTAKE_FILES_MAX - 1;
    return (struct store_intake_facts){.written_bytes = store_sim_kv_counters(host->kv).written,
                                       .file_size = *size,
                                       .level0_files = files,
                                       .level0_backlog_bytes = files * *size,
                                       .backlog_bytes = files * *size,
                                       .is_compacting = files > 0};
}
