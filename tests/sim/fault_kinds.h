/*
 * tests/sim/fault_kinds -- the kinds of faults. A name here is a word for --faults, and a row of
 * the coverage table that counts how often the fault happened.
 */
#ifndef TORC_TESTS_SIM_FAULT_KINDS_H
#define TORC_TESTS_SIM_FAULT_KINDS_H

#include <stdint.h>
#include <stdio.h>

/* The second value is an enum sim_need: every kind has to happen in a batch of 200 seeds. */
#define SIM_FAULT_LIST(X)                                                                          \
    /* Messages and links. */                                                                      \
    X(loss, true)        /* Messages are lost. */                                                  \
    X(duplicates, true)  /* Messages arrive twice. */                                              \
    X(damage, true)      /* One bit of a message flips. */                                         \
    X(reorder, true)     /* Messages of one link overtake each other by a little. */               \
    X(stragglers, true)  /* Messages arrive very late, some after their sender has given up. */    \
    X(lossy_links, true) /* A link loses 10 to 90 % of its messages for a while. */                \
    X(slow_links, true)  /* A link, or every link of a node, delays messages by up to 1 s. */      \
    X(partitions, true)  /* Links are cut: around a node, between two sides, or one way. */        \
    X(shapes, true)      /* Links are cut so that the nodes form a chain, ring, bridge or star. */ \
    X(singled, true)     /* A leader is cut off: fully, one way, or from all but one follower. */  \
    X(mending, true)     /* Cut links come back one by one. */                                     \
    X(flapping, true)    /* A link is cut and restored many times. */                              \
    /* Crashes. */                                                                                 \
    X(crashes, true) /* A process dies. What it wrote to files survives, synced or not. */         \
    X(power, true)   /* A machine loses power. Each unsynced sector is lost or kept. */            \
    X(traps, true)   /* A node dies at a chosen step between disk, state and network. */           \
    X(outages, true) /* Several nodes die at once, or all of them. */                              \
    X(ambush, true)  /* A node restarts while the leader is cut off. */                            \
    /* Leaders. */                                                                                 \
    X(deposed, true)        /* A leader hands over, and is cut off before it learns the result. */ \
    X(late_transfers, true) /* A hand-over message is late; its sender leads on meanwhile. */      \
    X(candidates, true)     /* A candidate dies after it asked for promises. */                    \
    X(usurpers, true)       /* The only follower that supports a lease restarts. */                \
    /* Starts. */                                                                                  \
    X(recovery, true)   /* A node dies again while it recovers. */                                 \
    X(birth, true)      /* Nodes die while the cluster is being created. */                        \
    X(latecomers, true) /* A node starts for the first time when the others already serve. */      \
    /* Disks. */                                                                                   \
    X(torn, true)         /* A power loss tears a sector in the middle. */                         \
    X(rot, true)          /* A bit of the log or of the superblock flips. */                       \
    X(state_rot, true)    /* Rows of the state become unreadable: their checksum fails. */         \
    X(misdirected, true)  /* A write to the log lands one sector further on. */                    \
    X(lost_writes, true)  /* A write to the log reports success and never lands. */                \
    X(lying, true)        /* Syncs of the log report success and do nothing; then power fails. */  \
    X(write_errors, true) /* A write or sync of the log fails. */                                  \
    X(sync_errors, true)  /* A sync fails, and the data that it was for is never written. */       \
    X(log_full, true)     /* The log cannot get a new segment. */                                  \
    X(slow_disks, true)   /* Syncs take 10 to 100 times as long for a while. */                    \
    X(busy, true)         /* The state's store refuses writes for a moment. */                     \
    X(full, true)         /* The state's store has no room for a while. */                         \
    X(flush, true)        /* The state's store delays its flushes, so a crash loses more. */       \
    /* Nodes and clocks. */                                                                        \
    X(pauses, true)      /* A process is suspended and continues. */                               \
    X(long_pauses, true) /* A process is suspended for longer than leases and request timeouts. */ \
    X(slow_nodes, true)  /* Every turn of a node or router takes long for a while. */              \
    X(memory, true)      /* A node's pool for entries has little room left. */                     \
    X(clocks, true)      /* Wall clocks are wrong, and clocks run a little fast or slow. */        \
    X(jumps, true)       /* A wall clock jumps, or one monotonic clock gains time. */              \
    X(drift, true)       /* A clock runs at half to twice its rate, where no lease trusts it. */   \
    X(wipes, true)       /* A node starts with an empty disk. */                                   \
    X(old_copies, true)  /* A node starts with an old copy of its disk. */                         \
    X(drains, true)      /* A node hands over leadership, or makes a planned stop. */              \
    X(routers, true)     /* A router dies, or makes a planned stop. */                             \
    /* Clients. */                                                                                 \
    X(quitters, true)     /* A client closes its connection while requests are under way. */       \
    X(slow_readers, true) /* A client reads no replies for a while. */                             \
    X(overload, true)     /* All clients send without pauses for a moment. */                      \
    X(garbage, true)      /* A client sends an invalid command. */                                 \
    X(late_copies, true)  /* A client repeats a request long after its answer. */                  \
    /* Moves. */                                                                                   \
    X(moves, true)     /* Vnodes move between groups; groups are added and removed. */             \
    X(handovers, true) /* Nodes fail, or orders change, while a vnode changes hands. */            \
    /* Members. */                                                                                 \
    X(repairs, true) /* Nodes and replicas come, go and die for good; logs are small. */           \
    /* Pacing. */                                                                                  \
    X(backlog, true) /* Stores report a backlog for a while, so that writes wait. */

enum sim_fault {
#define SIM_FAULT_ENUM(name, need) SIM_FAULT_##name,
    SIM_FAULT_LIST(SIM_FAULT_ENUM)
#undef SIM_FAULT_ENUM
        SIM_FAULT_COUNT, /* Where a kind is expected, it also stands for "none". */
};

#define SIM_FAULTS_ALL ((UINT64_C(1) << SIM_FAULT_COUNT) - 1)

/* With --messages, a run that has `drains` and no other kinds than these makes only planned changes. */
#define SIM_FAULTS_PLANNED                                                                         \
    (UINT64_C(1) << SIM_FAULT_drains | UINT64_C(1) << SIM_FAULT_routers |                          \
     UINT64_C(1) << SIM_FAULT_moves | UINT64_C(1) << SIM_FAULT_repairs)

/* Reads "none", "all", or names with commas between them. Returns false for an unknown name. */
bool sim_faults_parse(const char *text, uint64_t *ret_faults);
/* Writes a set of kinds as sim_faults_parse reads it. */
void sim_faults_print(uint64_t faults, FILE *out);

#endif /* TORC_TESTS_SIM_FAULT_KINDS_H */
