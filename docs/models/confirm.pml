/*
 * Reads that the router confirms (docs/understand/reads.md), in a group that runs Multi-Paxos, or Raft with -DRAFT.
 *
 * The group has one write, and three changes of voters: {0,1,2}, {0,1,2,3}, {0,2,3}, {0,2,3,4}. Replica 4 is the successor of
 * replica 1 on the same node. No leader steps down by a timeout, so a deposed leader answers for as long as nobody tells it.
 * One read begins after somebody has seen the write. If the router accepts an answer, the answer must have the write.
 *
 * A log is one number, made of the generation of its last barrier, its newest voters, and whether it has the write. Each entry
 * raises that number, so the greater number is the more up-to-date log.
 */
#ifndef NG
#define NG 2 /* Generations. */
#endif

#define LOG(generation, rest) ((generation) * 8 + (rest))
#define REST(log) ((log) % 8)
#define HAS_WRITE(log) ((log) % 2)
#define CHANGES(log) (REST(log) / 2)
#define VOTERS(log) (CHANGES(log) == 0 -> 7 : (CHANGES(log) == 1 -> 15 : (CHANGES(log) == 2 -> 13 : 29)))

/* Sets of replicas are bit masks. */
#define BIT(r) (1 << (r))
#define IN(set, r) (((set) >> (r)) & 1)
#define SIZE(set) (IN(set, 0) + IN(set, 1) + IN(set, 2) + IN(set, 3) + IN(set, 4))
#define MAJORITY(set, voters) (2 * SIZE((set) & (voters)) > SIZE(voters))
#define SAME(r, s) ((log[r] == log[s]) << (s))
#define COPIES(r) ((SAME(r, 0) | SAME(r, 1) | SAME(r, 2) | SAME(r, 3) | SAME(r, 4)) & ~amnesiac)
#define ON_NODE(n) ((n) == 1 && IN(exists, 4) -> 4 : (n))

byte generation[5], log[5];
byte exists = 15, amnesiac, newest = 1;
byte leads;      /* Leaders, each of its own generation. The next four sets are parts of this one. */
byte serves;     /* Leaders that have applied their barrier. */
byte settled;    /* Leaders whose whole log is decided. */
byte knows;      /* Leaders that know the write to be decided. */
byte applied;    /* Leaders that have applied the write. */
bool decided;    /* From now on a follower may apply the write, and show it. */
bool is_removed; /* The removal of replica 1 is decided. */

byte target; /* The generation of the leader that gets the read. */
bool began, answered, has_write;
byte named;     /* The voters in the leader's answer. */
byte confirmed; /* The replicas that the router counts. */

/* A replica that takes a higher generation leads no more. */
inline raise(r, to) {
    if
    :: generation[r] < to ->
        generation[r] = to;
        leads = leads & ~BIT(r);
        serves = serves & leads;
        settled = settled & leads;
        knows = knows & leads;
        applied = applied & leads
    :: else
    fi
}

/* A Raft voter refuses a candidate whose log is behind. A Multi-Paxos candidate adopts the newest log that is reported, and then
 * needs a majority of that log's voters too. */
inline elect(r) {
    select (quorum : 3 .. 29);
    d_step {
        best = 0;
        for (i : 0 .. 4) {
            best = (IN(quorum, i) && log[i] > best -> log[i] : best)
        }
        if
        :: IN(quorum, r) && (quorum & (~exists | amnesiac)) == 0 && SIZE(quorum) <= 3 &&
#ifdef RAFT
           best == log[r] &&
#endif
           MAJORITY(quorum, VOTERS(log[r])) && MAJORITY(quorum, VOTERS(best)) ->
            assert(!decided || HAS_WRITE(best)); /* Otherwise the model's consensus itself is wrong. */
            newest++;
            for (i : 0 .. 4) {
                if
                :: IN(quorum, i) -> raise(i, newest)
                :: else
                fi
            }
            log[r] = LOG(newest, REST(best));
            leads = leads | BIT(r)
        :: else
        fi;
        quorum = 0; best = 0; i = 0
    }
}

#define MAY_COPY(r, s) (IN(leads, r) && IN(exists & VOTERS(log[r]), s) && generation[s] <= generation[r] && log[s] != log[r])
#define COPY(r, s) d_step { MAY_COPY(r, s) -> raise(s, generation[r]); log[s] = log[r] }

#ifdef BUG_NO_BARRIER
#define MAY_ANSWER(r) (IN(leads, r) && IN(applied, r) == IN(knows, r))
#elif defined BUG_UNAPPLIED
#define MAY_ANSWER(r) IN(serves, r)
#else
#define MAY_ANSWER(r) (IN(serves, r) && IN(applied, r) == IN(knows, r))
#endif

proctype Replica(byte me) {
    byte quorum, best, i;
end:
    do
    :: atomic { newest < NG && IN(exists & ~amnesiac & VOTERS(log[me]), me) -> elect(me) }
    :: COPY(me, (me + 1) % 5)
    :: COPY(me, (me + 2) % 5)
    :: COPY(me, (me + 3) % 5)
    :: COPY(me, (me + 4) % 5)
    :: d_step { /* Decides its log, among the newest voters in it. A barrier is applied with all entries before it. */
        IN(leads & ~settled, me) && MAJORITY(COPIES(me), VOTERS(log[me])) ->
        settled = settled | BIT(me);
        knows = knows | HAS_WRITE(log[me]) << me;
        applied = (IN(serves, me) -> applied : applied | knows & BIT(me));
        serves = serves | BIT(me);
        decided = decided || HAS_WRITE(log[me]);
        is_removed = is_removed || CHANGES(log[me]) >= 2
    }
    :: d_step { IN(knows & ~applied, me) -> applied = applied | BIT(me) }
    :: d_step { /* Proposes the write. */
        IN(settled, me) && !HAS_WRITE(log[me]) ->
        log[me]++;
        settled = settled & ~BIT(me)
    }
    :: d_step { /* Proposes a change of voters, which counts at once. It may be its own removal. */
        IN(settled, me) && CHANGES(log[me]) < (IN(exists, 4) -> 3 : 2) ->
        log[me] = log[me] + 2;
        settled = settled & ~BIT(me)
    }
    :: d_step { /* Answers the read, without a round. */
        began && !answered && generation[me] == target && MAY_ANSWER(me) ->
        answered = true;
        has_write = IN(applied, me);
        confirmed = confirmed | BIT(me);
#ifdef BUG_OLD_VOTERS
        named = VOTERS(0)
#elif defined BUG_UNNAMED_LEADER
        named = VOTERS(log[me]);
        confirmed = (IN(named, me) -> confirmed : confirmed | 1) /* Takes the place of a voter. */
#else
        named = VOTERS(log[me])
#endif
    }
#ifdef LOST_LOG
    :: d_step { /* Starts with a damaged log. */
        amnesiac == 0 && IN(exists, me) ->
        raise(me, NG + 1);
        amnesiac = BIT(me);
        generation[me] = 0;
        log[me] = 0
    }
#endif
    od
}

#ifdef BUG_EARLY_QUESTION
#define IS_ASKED true
#else
#define IS_ASKED began
#endif
#ifdef BUG_AMNESIAC_CONFIRMS
#define WOULD_VOTE(r) true
#else
#define WOULD_VOTE(r) !IN(amnesiac, r)
#endif
#ifdef BUG_BY_NODE
#define ASK(n) d_step { IS_ASKED && WOULD_VOTE(ON_NODE(n)) && generation[ON_NODE(n)] <= target -> confirmed = confirmed | BIT(n) }
#else
#define ASK(n) d_step { IS_ASKED && WOULD_VOTE(ON_NODE(n)) && generation[ON_NODE(n)] == target -> confirmed = confirmed | BIT(ON_NODE(n)) }
#endif

/* The voters' answers may come before the leader's, or after it. */
proctype Router() {
end:
    do
    :: d_step { decided && !began -> began = true }
    :: ASK(0)
    :: ASK(1)
    :: ASK(2)
    :: ASK(3)
    :: d_step { answered && MAJORITY(confirmed, named) -> assert(has_write) }
    od
}

init {
    byte r;
    atomic {
        select (target : 1 .. NG);
        for (r : 0 .. 2) {
            generation[r] = 1;
            log[r] = LOG(1, 0)
        }
        if /* Replica 1 will be removed, and replica 0 will not. Replica 2 is like replica 0. */
        :: leads = BIT(0)
        :: leads = BIT(1)
        fi;
        serves = leads;
        settled = leads;
        for (r : 0 .. 4) {
            run Replica(r)
        }
        run Router()
    }
end:
    d_step { /* Node 1 deletes its replica, and builds an empty successor. */
        is_removed ->
        raise(1, NG + 1);
        generation[1] = 0;
        log[1] = 0;
        amnesiac = amnesiac & ~BIT(1);
        exists = 29
    }
}
