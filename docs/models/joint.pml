/*
 * joint.pml -- the log of one group while its voters change, with Multi-Paxos or (-DRAFT) with Raft.
 *
 * Members are two sets of voters, the old and the new one, which are equal except during a swap. A quorum is a
 * majority of each. Every other replica is a learner, or has been removed: the model need not tell these apart.
 *
 * Only one leader acts at a time. That loses no behaviour: a replica never goes back to an earlier generation, and
 * takes a message only in the generation of its sender. So the steps of any run can be sorted by their generations,
 * and each replica still ends with the same log. The same argument makes an election one step.
 *
 * The leader has no name. Its proposals are kept apart from all logs, and its own log stores them like any other, or
 * never does. So a leader may also crash before its sync, or be no voter.
 *
 * Between two generations, `Check` tries every election and every set of survivors. -DONLY_SAFETY leaves out the
 * survivors, and -DONLY_SURVIVAL the elections, so that a planted bug has to violate the property that it is meant for.
 */
#ifndef N
#define N 4             /* Replicas, at most 5. */
#endif
#ifndef FIRST
#define FIRST 7         /* The first voters: replicas 0, 1 and 2. */
#endif
#ifndef NG
#define NG 2            /* Generations that propose. The election of one more is checked. */
#endif
#ifndef S
#define S 3             /* Slots. */
#endif
#ifndef TURN
#define TURN 12         /* The replicas that may become voters or cease to be voters: 2 and 3. */
#endif

/* ---- Sets of replicas, members and entries ---- */

#define ALL ((1 << N) - 1)
#define ONLY(r) (1 << (r))
#define HAS(set, r) (((set) >> (r)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define MAJORITY(set, voters) (2 * SIZE((set) & (voters)) > SIZE(voters))

#define MEMBERS(old, new) ((old) | (new) << 5)
#define OLD(m) ((m) & 31)
#define NEW(m) ((m) >> 5)
#define VOTERS(m) (OLD(m) | NEW(m))
#define BOTH(set, m) (MAJORITY(set, OLD(m)) && MAJORITY(set, NEW(m)))

/* An entry has its origin, and a change has members too. 0 is an empty slot. */
#define ENTRY(origin, m) ((origin) | (m) << 3)
#define ORIGIN(entry) ((entry) & 7)
#define CHANGE(entry) ((entry) >> 3)

#ifdef BUG_PROMOTE_THEN_REMOVE
#define QUORUM(set, m) MAJORITY(set, VOTERS(m))
#else
#define QUORUM(set, m) BOTH(set, m)
#endif

#if defined(BUG_OLD_ELECT)
#define ELECTS(set, m) MAJORITY(set, OLD(m))
#elif defined(BUG_NEW_ELECT)
#define ELECTS(set, m) MAJORITY(set, NEW(m))
#else
#define ELECTS(set, m) QUORUM(set, m)
#endif

#if defined(BUG_OLD_DECIDE)
#define DECIDES(set, m) MAJORITY(set, OLD(m))
#elif defined(BUG_NEW_DECIDE)
#define DECIDES(set, m) MAJORITY(set, NEW(m))
#else
#define DECIDES(set, m) QUORUM(set, m)
#endif

#ifdef BUG_NEW_CONFIRM
#define CONFIRMS(set, m) MAJORITY(set, NEW(m))
#else
#define CONFIRMS(set, m) QUORUM(set, m)
#endif

/* ---- The state ---- */

short logs[N * S];
#define LOG(r, s) logs[(r) * S + (s)]
#ifndef RAFT
byte ballots[N * S];    /* At which an entry was accepted. Multi-Paxos keeps neither below `known`. */
#define BALLOT(r, s) ballots[(r) * S + (s)]
#endif
byte known[N];          /* The replica knows so many slots to be decided. */

short chosen[S];        /* What any leader has decided, */
byte chosen_count;      /* in so many slots. */

byte generation = 1;
bit leads = 1;
short proposed[S];
byte last, decided;     /* The leader has so many entries, and has decided so many. */
#ifndef RAFT
byte first;             /* It proposes nothing below this slot, which it knew to be decided when it was elected. */
#endif
byte barrier;           /* The number of entries up to its barrier. 0: the barrier is decided. */
short members = MEMBERS(FIRST, FIRST);
short granters = MEMBERS(FIRST, FIRST);  /* A quorum of these confirms the leader's reads or its lease. 0: it has none. */

byte pick, slot;        /* The choices of one step. */
hidden byte i, r, set, asked, heard, standing, alive, candidate, able;
hidden int winners;

/* ---- What a candidate knows when the replicas of a set have answered ---- */

hidden short view[S], view_members, view_decided_members;
hidden byte view_known, view_last;

#ifdef RAFT
hidden byte newest, newness[N];

/* raft_is_behind: the later last term wins, then the longer log. */
inline rank_logs() {
  for (r : 0 .. N - 1) {
    newness[r] = 0;
    for (i : 0 .. S - 1) {
#ifdef BUG_LONGER_LOG
      if :: LOG(r, i) -> newness[r] = i + 1 :: else fi
#else
      if :: LOG(r, i) -> newness[r] = 8 * ORIGIN(LOG(r, i)) + i :: else fi
#endif
    }
  }
}

/* All of the set vote for the same replica, so that replica has the newest log among them. */
inline merge(from) {
  newest = N;
  for (r : 0 .. N - 1) {
    if :: HAS(from, r) && (newest == N || newness[r] > newness[newest]) -> newest = r :: else fi
  }
  view_known = known[newest];
  for (i : 0 .. S - 1) { view[i] = LOG(newest, i) }
}
#define COUNTS(s) true
#else
hidden byte best;
hidden short ranked;

/* paxos_on_promise: a decided entry, or else the one with the highest ballot. */
inline merge(from) {
  view_known = 0;
  for (r : 0 .. N - 1) { if :: HAS(from, r) && known[r] > view_known -> view_known = known[r] :: else fi }
  for (i : 0 .. S - 1) {
    view[i] = (i < view_known -> chosen[i] : 0); best = 0;
    for (r : 0 .. N - 1) {
      if :: i >= view_known && HAS(from, r) && BALLOT(r, i) > best -> best = BALLOT(r, i); view[i] = LOG(r, i)
         :: else fi
    }
  }
}
#define COUNTS(s) ((s) <= view_known)
#endif

/* replica_members_update: a change counts as soon as it is in the log. */
inline gather(from) {
  merge(from);
  view_members = MEMBERS(FIRST, FIRST); view_decided_members = view_members; view_last = 0;
  for (i : 0 .. S - 1) {
    if :: view[i] -> view_last = i + 1 :: else fi;
    if :: CHANGE(view[i]) && COUNTS(i) -> view_members = CHANGE(view[i]) :: else fi;
    if :: i < view_known -> view_decided_members = view_members :: else fi;
#if !defined(BUG_SECOND_CHANGE) && !defined(BUG_OVER_HOLE)
    assert(!CHANGE(view[i]) || i <= view_known)     /* At most one change is undecided. */
#endif
  }
}

#ifdef BUG_DECIDED_MEMBERS
#define WINS(set) ELECTS(set, view_decided_members)
#else
#define WINS(set) ELECTS(set, view_members)
#endif

/* ---- The leader ---- */

inline propose(m) {
  proposed[last] = ENTRY(generation, m); last++
}

/* raft_become_leader, paxos_become_leader: keeps what it has found, fills the holes, and adds its barrier. */
inline lead() {
  leads = 1; generation++; granters = 0; members = view_members; decided = view_known; last = view_last;
  for (i : 0 .. S - 1) { proposed[i] = (i < last && !view[i] -> ENTRY(generation, 0) : view[i]) }
#ifndef RAFT
  first = decided;
#endif
#ifndef BUG_NO_BARRIER
  barrier = last + 1;
  if :: last < S -> propose(0) :: else fi
#endif
}

/* The generation ends, for whatever reason. */
inline step_down() {
  leads = 0; last = 0; decided = 0; barrier = 0; members = 0;
  for (i : 0 .. S - 1) { proposed[i] = 0 }
#ifndef RAFT
  first = 0;
  /* This saves states: of the ballots in a slot, only their order matters, and only between different entries. */
  for (i : 0 .. S - 1) {
    best = 0; ranked = 0;
    for (heard : 1 .. generation) {
      for (r : 0 .. N - 1) {
        if :: BALLOT(r, i) == heard -> best = best + (LOG(r, i) != ranked); ranked = LOG(r, i); BALLOT(r, i) = best
           :: else fi
      }
    }
  }
#endif
}

#ifdef BUG_SECOND_CHANGE
#define MAY_CHANGE (leads && last < S && barrier == 0)
#else
#define MAY_CHANGE (leads && last < S && barrier == 0 && decided == last)
#endif
#define IS_JOINT (OLD(members) != NEW(members))

/* replica_change_try: the new members count at once, and the lease ends. */
inline change(old, new) {
  members = MEMBERS(old, new); propose(members);
#ifndef BUG_LEASE_KEPT
  granters = members
#endif
}

#define TURNED (NEW(members) ^ ONLY(pick) ^ ONLY(slot))

active proctype Leader() {
end: do
#ifdef OPERATIONS
  :: d_step { leads && last < S -> propose(0) }
#endif
  /* A swap begins: the voter `pick` is leaving, and the learner `slot` is joining. */
  :: atomic { MAY_CHANGE && !IS_JOINT -> select(pick : 0 .. N - 1); select(slot : 0 .. N - 1);
       d_step {
         if :: HAS(members, pick) && !HAS(members, slot) && HAS(TURN, pick) && HAS(TURN, slot) ->
#ifdef BUG_NO_JOINT_STEP
              change(TURNED, TURNED)
#else
              change(OLD(members), TURNED)
#endif
            :: else fi;
         pick = 0; slot = 0 } }
  /* The swap ends, or goes back. */
  :: d_step { MAY_CHANGE && IS_JOINT -> change(NEW(members), NEW(members)) }
  :: d_step { MAY_CHANGE && IS_JOINT -> change(OLD(members), OLD(members)) }
#ifdef SINGLES
  /* One learner is promoted, or one voter is removed. */
  :: atomic { MAY_CHANGE && !IS_JOINT -> select(pick : 0 .. N - 1);
       d_step {
         set = NEW(members) ^ ONLY(pick);
         if :: set != 0 && HAS(TURN, pick) -> change(set, set) :: else fi;
         pick = 0 } }
#endif
  :: d_step { leads -> step_down(); i = 0 }
  od
}

/* ---- Storing and deciding ---- */

inline decide() {
  assert(decided == chosen_count || chosen[decided] == proposed[decided]);      /* One value in a slot. */
  chosen[decided] = proposed[decided]; decided++;
  if :: decided > chosen_count -> chosen_count = decided :: else fi;
  if :: decided == barrier -> barrier = 0; granters = members :: else fi
}

#ifdef RAFT
#define STORED(r, s) (LOG(r, s) == proposed[s])
#ifdef BUG_NO_PREVIOUS
#define TAKES(r, s) (!STORED(r, s) && (s == 0 || LOG(r, s - 1)))
#else
#define TAKES(r, s) (!STORED(r, s) && (s == 0 || ORIGIN(LOG(r, s - 1)) == ORIGIN(proposed[s - 1])))
#endif
#define LEARNS(r, s) (s >= known[r] && CHANGE(LOG(r, s)) && LOG(r, s) == chosen[s])

inline learn(a, count) { known[a] = count }

/* raft_on_append, raft_truncate. */
inline store(a, s) {
  assert(LOG(a, s) == 0 || LOG(a, s) != chosen[s]);     /* No decided entry is truncated. */
  LOG(a, s) = proposed[s];
#ifndef BUG_TAIL_KEPT
  for (i : s + 1 .. S - 1) { LOG(a, i) = 0 }
#endif
  for (r : 0 .. N - 1) {                                /* Log matching. */
    set = 0;
    for (i : 0 .. S - 1) {
      assert(!set || LOG(a, i) == 0 || ORIGIN(LOG(a, i)) != ORIGIN(LOG(r, i)));
      set = set | (LOG(a, i) != LOG(r, i))
    }
  }
}

/* The leader counts the copies of its barrier and of later entries. Earlier ones are decided with them. */
#ifdef BUG_FIGURE_8
#define COUNTED decided
#else
#define COUNTED (barrier > 0 -> barrier - 1 : decided)
#endif
#else
#define STORED(r, s) (BALLOT(r, s) == generation || s < known[r])
#define TAKES(r, s) (!STORED(r, s) && s >= first)
#define LEARNS(r, s) (s >= known[r] && s < chosen_count && (CHANGE(chosen[s]) || CHANGE(LOG(r, s))))
#define COUNTED decided

inline learn(a, count) {
  known[a] = count;
  for (i : 0 .. known[a] - 1) { LOG(a, i) = 0; BALLOT(a, i) = 0 }
}

/* paxos_on_accept. */
inline store(a, s) { LOG(a, s) = proposed[s]; BALLOT(a, s) = generation }
#endif

active proctype Replicas() {
end: do
  /* A replica stores an entry. With a change, it has learned all that the leader had decided before. */
  :: atomic { leads && last > 0 -> select(pick : 0 .. N - 1); select(slot : 0 .. S - 1);
       d_step {
         if :: slot < last && TAKES(pick, slot) ->
              store(pick, slot);
#ifndef BUG_OVER_HOLE
              set = (slot < decided -> slot : decided);
              if :: CHANGE(proposed[slot]) && set > known[pick] -> learn(pick, set) :: else fi
#endif
            :: else fi;
         pick = 0; slot = 0 } }
  :: d_step { leads && COUNTED < last ->
       set = 0; heard = COUNTED;
       for (r : 0 .. N - 1) { if :: STORED(r, heard) -> set = set | ONLY(r) :: else fi }
       do :: decided <= heard && DECIDES(set, members) -> decide() :: else -> break od;
       set = 0 }
  od
}

/*
 * Only elections depend on whether a replica knows a change to be decided. So replicas learn that as late as they can:
 * one of a set just before the set elects, and any number of them after the last generation.
 */
active proctype Elections() {
end: do
  :: atomic { !leads && generation < NG -> select(pick : 1 .. ALL); select(slot : 0 .. S);
       d_step {
         candidate = 0;
         do :: !HAS(pick, candidate) -> candidate++ :: else -> break od;
         if :: slot < S && LEARNS(candidate, slot) -> learn(candidate, slot + 1) :: else fi;
#ifdef RAFT
         rank_logs();
#endif
         gather(pick);
         if :: WINS(pick) -> lead() :: else -> generation = NG fi;
         pick = 0; slot = 0 } }
  :: atomic { !leads && chosen_count > 0 -> select(pick : 0 .. N - 1); select(slot : 0 .. S - 1);
       d_step {
         if :: LEARNS(pick, slot) -> learn(pick, slot + 1); generation = NG :: else fi;
         pick = 0; slot = 0 } }
  od
}

/* ---- What must hold ---- */

inline check_elections() {
  winners = 0;
  for (set : 1 .. ALL) {
    gather(set);
    if :: WINS(set) ->
         /* Leader completeness. */
         for (i : 0 .. S - 1) { assert(i >= chosen_count || view[i] == chosen[i]) }
         /* The others cannot confirm a read of the last leader, or have granted its lease. */
         assert(granters == 0 || !CONFIRMS(ALL & ~set, granters));
#ifdef RAFT
         /* Election safety: the others cannot elect a second leader of the term. */
         for (asked : 1 .. set) { assert(!HAS(winners, asked - 1) || (asked & set) != 0) }
         winners = winners | ONLY(set - 1)
#endif
       :: else fi
  }
}

/* What each replica takes from its own log: the voters before and after an undecided change. */
hidden byte own_voters[N];
hidden short own_members[N], own_decided_members[N], in_force;

#if defined(BUG_LEARNER_IS_DEAF)
#define ANSWERS(r, c) HAS(own_voters[r], r)
#elif defined(BUG_STRANGER_IGNORED)
#define ANSWERS(r, c) HAS(own_voters[r], c)
#else
#define ANSWERS(r, c) true
#endif

#ifdef RAFT
/* raft_received: a replica that refuses a candidate for its older log stands itself, even if it is no voter. */
inline find_standing() {
  for (candidate : 0 .. N - 1) {
    for (r : 0 .. N - 1) {
      if :: HAS(alive & own_voters[candidate], candidate) && HAS(alive & own_voters[candidate], r) &&
            newness[r] > newness[candidate] -> standing = standing | ONLY(r)
         :: else fi
    }
  }
}

/* raft_has_won. */
inline try_election() {
  heard = ONLY(candidate);
  for (r : 0 .. N - 1) {
    if :: HAS(alive, r) && newness[r] <= newness[candidate] && ANSWERS(r, candidate) -> heard = heard | ONLY(r)
       :: else fi
  }
  able = ELECTS(heard, own_members[candidate]) && DECIDES(alive, own_members[candidate])
}
#else
/* paxos_has_won. The candidate asks the voters that it knows, and then those that the promises tell it of. */
inline try_election() {
  asked = ONLY(candidate);
  for (r : 0 .. N - 1) { if :: HAS(alive, r) && ANSWERS(r, candidate) -> asked = asked | ONLY(r) :: else fi }
  if :: ELECTS(asked, own_members[candidate]) || ELECTS(asked, own_decided_members[candidate]) ->
       heard = 0; set = ONLY(candidate);
       do :: set != heard && !able ->
            heard = set; gather(heard);
            able = WINS(heard) && HAS(VOTERS(view_members), candidate) && DECIDES(alive, view_members);
            set = VOTERS(view_members) | VOTERS(view_decided_members);
            set = (HAS(set, candidate) -> heard | (set & asked) : heard)
          :: else -> break od
     :: else fi
}
#endif

/* The change that a replica has in the first slot that no leader has decided. */
#define OPEN(r) (chosen_count < S -> CHANGE(LOG(r, chosen_count)) : 0)

/* If the survivors have a majority of the old and of the new voters, one of them can be elected and decide entries. */
inline check_survivors() {
  in_force = MEMBERS(FIRST, FIRST);
  for (i : 0 .. S - 1) { if :: CHANGE(chosen[i]) -> in_force = CHANGE(chosen[i]) :: else fi }
  for (candidate : 0 .. N - 1) {
    gather(ONLY(candidate));
    own_members[candidate] = view_members; own_decided_members[candidate] = view_decided_members;
    own_voters[candidate] = VOTERS(view_members) | VOTERS(view_decided_members)
  }
  for (alive : 1 .. ALL) {
    able = !BOTH(alive, in_force); standing = 0;
    for (r : 0 .. N - 1) {
      if :: HAS(alive, r) && OPEN(r) && !BOTH(alive, OPEN(r)) -> able = 1 :: else fi;
      standing = standing | (alive & own_voters[r] & ONLY(r))
    }
#if defined(RAFT) && !defined(BUG_LEARNER_WAITS)
    if :: !able -> find_standing() :: else fi;
#endif
    for (candidate : 0 .. N - 1) { if :: !able && HAS(standing, candidate) -> try_election() :: else fi }
    assert(able)
  }
}

active proctype Check() {
end: do
  :: d_step { !leads ->
#ifdef RAFT
       rank_logs();
#endif
#ifndef ONLY_SURVIVAL
       check_elections();
#endif
#ifndef ONLY_SAFETY
       check_survivors();
#endif
       i = 0 }
  od
}
