/* The state that only Multi-Paxos has, and the functions of this folder. A replica's promise is
 * replica.highest. */
#ifndef TORC_PAXOS_MULTIPAXOS_PAXOS_INT_H
#define TORC_PAXOS_MULTIPAXOS_PAXOS_INT_H

#include "paxos/multipaxos/paxos.h"
#include "paxos/shared/replica_int.h"

struct paxos {
    struct replica replica;

    /* Candidate. */
    struct replica_window reported; /* The best entry that any promise reported for each slot. */
    bool change_reported;           /* A promise had a change of members. */
    /* For each peer, the first slot that it has not reported yet. */
    uint64_t promise_next[REPLICA_PEERS_MAX];

    /* Leader. */
    uint64_t sent;         /* The highest slot that was sent at this ballot. */
    uint64_t own_acked;    /* The highest slot whose own record is known to be durable. */
    uint64_t resend_at_ms; /* When to repeat unanswered entries. BASE_NEVER: there are none. */
    uint64_t resent_ms[REPLICA_PEERS_MAX]; /* When each peer was last sent entries again. */

    /* Learner. */
    uint64_t learn_at_ms; /* When to send LEARN again. BASE_NEVER: no answer is expected. */
    uint64_t learn_first; /* The first slot of the last LEARN, */
    uint64_t learn_ms;    /* and its time. */
    /* Highest slot counted in counters.generation_mismatch, so that each slot counts once. */
    uint64_t mismatch_counted;
};

static inline struct paxos *paxos_of(struct replica *replica)
{
    return (struct paxos *)replica;
}

static inline const struct paxos *paxos_of_const(const struct replica *replica)
{
    return (const struct paxos *)replica;
}

/* ---- acceptor.c ---- */
enum torc_status paxos_on_prepare(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status paxos_on_accept(struct replica *replica, uint32_t from,
                                 const struct consensus_message *message);
void paxos_send_reply(struct replica *replica, uint32_t member,
                      const struct consensus_message *reply);
bool paxos_merge_replies(struct consensus_message *old, const struct consensus_message *message);

/* ---- candidate.c ---- */
void paxos_phase_1_begin(struct replica *replica);
void paxos_prepare_send(struct replica *replica, uint32_t member);
bool paxos_has_won(const struct replica *replica);
enum torc_status paxos_on_promise(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);

/* ---- leader.c ---- */
/* Phase 1 is complete: proposes the reported entries again, no-ops for empty slots, then the
 * barrier. */
void paxos_become_leader(struct replica *replica);
/* Returns the better of the own and the reported entry of a slot: a chosen one, else the one with the
 * higher ballot. NULL: there is neither. */
const struct replica_slot *paxos_best_slot(const struct replica *replica, uint64_t s);
void paxos_count_own_accepts(struct replica *replica);
/* Sends the entries that were proposed since the last call. */
void paxos_leader_flush(struct replica *replica);
void paxos_resend(struct replica *replica);
enum torc_status paxos_on_accepted(struct replica *replica, uint32_t from,
                                   const struct consensus_message *message);

/* ---- learner.c ---- */
/* Raises the chosen index as far as the leader's chosen index and the accepted entries allow. */
void paxos_mark_chosen(struct replica *replica);
/* Does the same, and asks the leader for missing entries. */
void paxos_learn(struct replica *replica);
void paxos_loaded(struct replica *replica, uint32_t member, uint64_t first,
                  const struct consensus_entry *entries, uint32_t count);
enum torc_status paxos_on_learn(struct replica *replica, uint32_t from,
                                const struct consensus_message *message);
enum torc_status paxos_on_learned(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);

#endif /* TORC_PAXOS_MULTIPAXOS_PAXOS_INT_H */
