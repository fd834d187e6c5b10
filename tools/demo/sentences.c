/* The words of the demo: an introduction for each protocol, and a sentence for each type of event. */
#include <string.h>

#include "tools/demo/demo.h"

#define TIMES "A message takes 1 ms here, and so does a sync. "
#define ONE_SHARD                                                                                  \
    "Shard A has three replicas and, just now, no leader. It stores alice = 100, and a client "    \
    "takes 30 from that. " TIMES "Heartbeats show only when they bring news."
#define TWO_SHARDS                                                                                 \
    "A client moves 30 from alice (100, in shard A) to bob (100, in shard B). A coordinates. "     \
    "Each "                                                                                        \
    "shard has three replicas, and \"on disk in a shard\" means synced by two of them. " TIMES     \
    "A message to a shard goes to all its nodes, and its leader acts on it. Repetitions show "     \
    "once."

const char *demo_introduction(const struct lockstep_plan *plan)
{
    if (plan->commit == LOCKSTEP_TWO_PHASE)
        return "Two-phase commit: all shards vote, then one decides. " TWO_SHARDS;
    if (plan->commit == LOCKSTEP_THREE_PHASE)
        return "Three-phase commit: all shards vote, all learn the result, then they commit. A "
               "shard that hears nothing decides alone. " TWO_SHARDS;
    if (plan->consensus == LOCKSTEP_RAFT)
        return "Raft: replicas agree on a log by copying that of an elected leader. " ONE_SHARD;
    return "Multi-Paxos: replicas agree on a value for each slot of a log. " ONE_SHARD;
}

/* The first row that fits an event explains it. A name or variant of NULL fits all. */
struct row {
    enum lockstep_kind kind;
    const char *name, *variant;
    const char *sentence;
};

static const struct row paxos[] = {
    {LOCKSTEP_SYNCS, "promise", "own",
     "The candidate takes a ballot above all that it has seen, and first stores it itself."},
    {LOCKSTEP_SENDS, "PREPARE", NULL,
     "Phase 1, once for all later slots: the others are asked to refuse lower ballots."},
    {LOCKSTEP_SYNCS, "promise", NULL,
     "A promise is synced before it is sent, so that a crash cannot take it back."},
    {LOCKSTEP_SENDS, "PROMISE", "earlier",
     "The promise reports a value that may be chosen, so the candidate must keep it."},
    {LOCKSTEP_SENDS, "PROMISE", NULL,
     "A promise reports accepted values. Only a slot without a report is free for a new one."},
    {LOCKSTEP_LEADS, NULL, NULL,
     "A majority has promised, so no earlier leader can get a value chosen."},
    {LOCKSTEP_SENDS, "ACCEPT", "earlier",
     "The new leader proposes the value of its predecessor again, under its own ballot."},
    {LOCKSTEP_SENDS, "ACCEPT", NULL,
     "Phase 2: the leader proposes a value for a slot, and begins to write it to its disk."},
    {LOCKSTEP_SYNCS, "entry", "own",
     "The leader's own copy is durable. One of three is no majority, so it must wait."},
    {LOCKSTEP_SYNCS, "entry", NULL,
     "A majority has the value on disk, so it is chosen. No replica knows that yet."},
    {LOCKSTEP_SENDS, "ACCEPTED", NULL,
     "A follower answers only after its sync. With the leader, one follower is a majority."},
    {LOCKSTEP_APPLIES, "barrier", NULL,
     "The barrier is a leader's first entry. All slots before it are settled, so it serves."},
    {LOCKSTEP_APPLIES, NULL, NULL, "The leader knows that the slot is chosen, and executes it."},
    {LOCKSTEP_SENDS, "HEARTBEAT", NULL,
     "The leader's next message says what is chosen. No client waits for that."},
    {LOCKSTEP_SENDS, "LEARN", NULL, "The follower lacks a chosen value, and asks for it."},
    {LOCKSTEP_SENDS, "LEARNED", NULL, "The leader sends values that are chosen already."},
    {LOCKSTEP_SENDS, "REFUSED", NULL, "The replica has promised a higher ballot."},
    {0},
};

static const struct row raft[] = {
    {LOCKSTEP_SYNCS, "promise", "own",
     "The candidate begins a new term, and stores its vote for itself."},
    {LOCKSTEP_SENDS, "REQUEST_VOTE", NULL,
     "A replica votes only for a candidate whose log is at least as new as its own."},
    {LOCKSTEP_SYNCS, "promise", NULL,
     "Term and vote are synced first, so that no replica votes twice in a term."},
    {LOCKSTEP_SENDS, "VOTE", NULL,
     "A vote carries no entries: the winner has all committed ones already."},
    {LOCKSTEP_LEADS, NULL, NULL, "A majority has voted for it, so this term has no other leader."},
    {LOCKSTEP_SENDS, "APPEND", NULL,
     "A follower appends only if it has the entry before, so the logs match up to there."},
    {LOCKSTEP_SYNCS, "entry", "own",
     "The leader's own copy is durable. One of three is no majority, so it must wait."},
    {LOCKSTEP_SYNCS, "entry", NULL,
     "A majority has the log up to here on disk. The leader does not know that yet."},
    {LOCKSTEP_SENDS, "APPENDED", NULL,
     "A follower answers only after its sync. With the leader, one follower is a majority."},
    {LOCKSTEP_SENDS, "MISMATCH", NULL,
     "The follower lacks the entry before, so the leader goes back."},
    {LOCKSTEP_APPLIES, "barrier", NULL,
     "The barrier is a term's first entry, and empty. It commits all entries before it."},
    {LOCKSTEP_APPLIES, "write", "earlier",
     "An earlier term's entry commits only with one of this term, never by counting copies."},
    {LOCKSTEP_APPLIES, NULL, NULL,
     "A majority has this entry of the leader's own term, so it is committed."},
    {LOCKSTEP_SENDS, "HEARTBEAT", NULL,
     "The leader's next message says what is committed. No client waits for that."},
    {LOCKSTEP_SENDS, "REFUSED", NULL,
     "The replica is in a later term, has voted, or has a newer log."},
    {0},
};

static const struct row three_phase[] = {
    {LOCKSTEP_TELLS, "PREPARE", "again",
     "A new attempt begins with canCommit. It needs a vote and locks of its own."},
    {LOCKSTEP_TELLS, "PREPARE", NULL,
     "Phase 1, canCommit: the coordinator asks the participant whether it can do its part."},
    {LOCKSTEP_TELLS, "VOTE", "yes",
     "The participant can commit. If it hears no more, it aborts by itself after a timeout."},
    {LOCKSTEP_APPLIES, "PRECOMMIT", NULL,
     "The shard knows that ALL voted yes. If it hears no more, it commits after a timeout."},
    {LOCKSTEP_TELLS, "PRECOMMIT", NULL,
     "Phase 2, preCommit: all shards learn the result of the vote before one commits."},
    {LOCKSTEP_TELLS, "PRECOMMITTED", NULL, "The participant has the preCommit on disk."},
    {LOCKSTEP_APPLIES, "DO_COMMIT", NULL,
     "The shard commits: the others have pre-committed, or are silent and taken for dead."},
    {LOCKSTEP_TELLS, "COMMIT", NULL,
     "Phase 3, doCommit: the coordinator tells the participant to commit."},
    {LOCKSTEP_APPLIES, "END", "abort",
     "The shard aborts: it was told to, or has waited in vain for a preCommit."},
    {LOCKSTEP_TELLS, "ABORTED", NULL,
     "The participant has aborted already, and cannot take that back."},
    {LOCKSTEP_TELLS, "ASK", NULL,
     "The participant has waited long, and asks before it decides alone."},
    {LOCKSTEP_NETWORK_HEALS, NULL, "",
     "No lock is left: with three phases, a prepared shard decides alone after a timeout."},
    {0},
};

static const struct row two_phase[] = {
    {LOCKSTEP_TELLS, "PREPARE", "again",
     "A new attempt begins. It needs a vote of its own, and locks of its own."},
    {LOCKSTEP_TELLS, "PREPARE", NULL,
     "Phase 1: the coordinator asks the participant whether it can do its part."},
    {LOCKSTEP_TELLS, "VOTE", "yes",
     "With its yes the participant gives up its say: it must keep the lock until it is told."},
    {LOCKSTEP_APPLIES, "DECIDE", NULL,
     "The commit point. ALL have voted yes: the coordinator's own vote and its decision share one "
     "entry. From here on no failure undoes the transaction."},
    {LOCKSTEP_APPLIES, "COMMIT", NULL, "The commit point: ALL shards have voted yes."},
    {LOCKSTEP_TELLS, "COMMIT", NULL,
     "Phase 2: the coordinator tells its decision, and repeats it until it is acknowledged."},
    {LOCKSTEP_TELLS, "ASK", NULL,
     "The participant has waited long. It must not decide alone, so it asks the coordinator."},
    {LOCKSTEP_NETWORK_HEALS, NULL, "locked",
     "Two-phase commit blocks: the prepared shard kept its lock, and guessed nothing."},
    {0},
};

static const struct row any_commit[] = {
    {LOCKSTEP_APPLIES, "PREPARE", NULL,
     "The shard has locked its key and stored the change. It can commit even after a crash."},
    {LOCKSTEP_TELLS, "VOTE", NULL,
     "The participant has not prepared. One such vote aborts the attempt."},
    {LOCKSTEP_TELLS, "ABORT", NULL,
     "The coordinator's log has no commit of this attempt and never will, so it is aborted."},
    {LOCKSTEP_APPLIES, "END", "commit",
     "The shard makes its change visible, and releases the lock."},
    {LOCKSTEP_APPLIES, "END", NULL, "The shard drops the prepared change, and releases the lock."},
    {LOCKSTEP_TELLS, "ACKNOWLEDGE", NULL,
     "The participant has ended the attempt on disk, and will not ask about it."},
    {LOCKSTEP_APPLIES, "FORGET", NULL,
     "All shards have ended the attempt, so the coordinator drops its record."},
    {LOCKSTEP_LEADS, NULL, NULL,
     "The shard has elected a new leader, which finds open transactions in its log."},
    {0},
};

static const struct row any[] = {
    {LOCKSTEP_SENDS, "CANVASS", NULL,
     "After an election timeout without a leader, a replica asks whether it would get votes."},
    {LOCKSTEP_SENDS, "CANVASS_REPLY", "yes",
     "A replica agrees only if it hears no leader either, so a working one is not disturbed."},
    {LOCKSTEP_SENDS, "CANVASS_REPLY", NULL,
     "This replica still hears a leader, or knows more of the log than the candidate."},
    {LOCKSTEP_SENDS, "REQUEST", "again",
     "The client repeats its request under the same id, so it takes effect only once."},
    {LOCKSTEP_SENDS, "REQUEST", NULL, "The client sends its request to the leader."},
    {LOCKSTEP_SENDS, "REPLY", "not done",
     "The node has not done the request, so the client must try again."},
    {LOCKSTEP_SENDS, "REPLY", "recorded",
     "The request was executed already, so the leader returns the recorded outcome."},
    {LOCKSTEP_SENDS, "REPLY", NULL,
     "The outcome is durable on a majority, so the leader may answer."},
    {LOCKSTEP_HAS_REPLY, "done", NULL, "The request is acknowledged, and must never be lost."},
    {LOCKSTEP_HAS_REPLY, NULL, NULL, "The client's time is up."},
    {LOCKSTEP_FOLLOWS, NULL, NULL,
     "Followers execute the same entries in the same order as the leader."},
    {LOCKSTEP_DIES, NULL, NULL,
     "Its unsynced records and its messages under way are lost. Its peers hear only silence."},
    {LOCKSTEP_NETWORK_CUT, NULL, NULL,
     "Messages between the shards are lost, those under way too. Neither shard can tell that from "
     "the other's death."},
    {LOCKSTEP_NETWORK_HEALS, NULL, NULL, "Messages pass again."},
    {0},
};

static const char *search(const struct row *row, const struct lockstep_event *event)
{
    for (; row->sentence != NULL; row++) {
        if (row->kind == event->kind &&
            (row->name == NULL || strcmp(row->name, event->name) == 0) &&
            (row->variant == NULL || strcmp(row->variant, event->variant) == 0))
            break;
    }
    return row->sentence;
}

const char *demo_sentence(const struct lockstep_plan *plan, const struct lockstep_event *event)
{
    const char *sentence = NULL;
    if (plan->commit != LOCKSTEP_ONE_SHARD) {
        sentence = search(plan->commit == LOCKSTEP_TWO_PHASE ? two_phase : three_phase, event);
        sentence = sentence != NULL ? sentence : search(any_commit, event);
    }
    if (sentence == NULL)
        sentence = search(plan->consensus == LOCKSTEP_RAFT ? raft : paxos, event);
    return sentence != NULL ? sentence : search(any, event);
}
