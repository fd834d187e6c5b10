/*
 * recover_nodes.pml -- tools fence the survivors, force a replica, and change the map (docs/adr/0039).
 *
 * Nodes 0 and 1 survive, each with a replica of one shard that has lost its majority. Two tools run at once, and
 * each may stop at any step. Nodes crash, and then have an older map. Node 0 may be given up too, and yet go on
 * running. The lost nodes return together at any moment. In the end a third tool runs alone, and has to finish.
 *
 * The map's version stands for all counters that a recovery raises. The maps from before the recovery are:
 *
 *     1  does not have the shard yet         3  has dropped the replica on node 0
 *     2  has both replicas                   4  has a new node; only the lost nodes know this map
 */
#define BIT(i) (1 << (i))
#define BASE(number) (6 * (number))

/* A map has a version, the number of the last recovery that has ended, and the nodes of the shard's replicas. */
#define MAP(version, ended, replicas) ((version) * 32 + (ended) * 4 + (replicas))
#define VERSION(map) ((map) / 32)
#define ENDED(map) ((map) / 4 % 8)
#define REPLICAS(map) ((map) % 4)
#define MAX(a, b) ((a) > (b) -> (a) : (b))

short map[2], stored_map[2];
byte note[2], note_survivors[2];               /* note: the number of the recovery. 0: there is no note. */
byte slot[2];                                  /* The replica's decided slot. 0: the node has no replica. */
bool stopped[2], forced[2];                    /* forced: the replica is the only voter. */
byte alive = 3;                                /* The nodes that a new plan takes for survivors. */
bool last_run;

/* Only the assertions read these. */
bool was_fenced[2], was_told;
byte shut_out[2]; /* The nodes that any fence at this node has left out. */
int versions;     /* One bit for each version that a recovery has given out. */

#define HOLDS(i) (note[i] > ENDED(map[i]))
#define HEARS(i, j) (!note[i] || note_survivors[i] & BIT(j))
#define LEADS(i) (forced[i] && !stopped[i])

/* ---- Survivors ---- */

/* The rule of is_removed: a map from before the birth of a replica says nothing about it. */
#define IS_REMOVED(i) (VERSION(map[i]) > 1 && !(REPLICAS(map[i]) & BIT(i)))

#if defined(BUG_DELETES_GO_ON)
#define MAY_DELETE(i) true
#elif defined(BUG_TOOL_ENDS_HOLD)
bool released[2];
#define MAY_DELETE(i) (!note[i] || released[i])
#else
#define MAY_DELETE(i) !HOLDS(i)
#endif

#ifdef BUG_FORCE_UNSYNCED
byte slot_before[2];
#endif

inline crash(i) {
#ifdef BUG_NOTE_UNSYNCED
  note[i] = 0;
#endif
#ifdef BUG_FORCE_UNSYNCED
  if :: forced[i] -> forced[i] = false; stopped[i] = true; slot[i] = slot_before[i] :: else fi;
#endif
  map[i] = stored_map[i]
}

proctype Node(byte i) {
end: do
  :: d_step { HEARS(i, 1 - i) && VERSION(map[1 - i]) > VERSION(map[i]) ->
       assert(!(shut_out[i] & BIT(1 - i))); map[i] = map[1 - i] }
  /* After its fence, a node deletes its replica only if another survivor has the forced one. */
  :: d_step { slot[i] && IS_REMOVED(i) && MAY_DELETE(i) ->
       assert(!was_fenced[i] || (forced[1 - i] && slot[1 - i] > slot[i] && !(shut_out[i] & BIT(1 - i))));
       slot[i] = 0; stopped[i] = false; forced[i] = false }
  :: d_step { !last_run -> crash(i) }
  /* The plan was wrong: an undecided change of members lets the replica lead after all, and decide an entry. */
  :: d_step { slot[i] == 1 && !stopped[i] ->
       assert(!forced[1 - i] || shut_out[1 - i] & BIT(i)); slot[i]++ }
  od
}

/* ---- The lost nodes ---- */

mtype = { OFF, GREETING, SERVING, RETIRED };
mtype lost = OFF;

#ifdef BUG_NAMES_THE_LOST
#define HEARS_LOST(i) true /* One of them is the new node, which no plan names. */
#else
#define HEARS_LOST(i) !note[i]
#endif

#ifdef BUG_RETIRED_UNSYNCED
#define MAY_END() (lost != OFF)
#else
#define MAY_END() (lost == SERVING)
#endif

proctype Lost() {
end: do
  :: d_step { lost == OFF -> lost = GREETING }
  :: d_step { !last_run && MAY_END() -> lost = OFF }
  /* The greeting ends: no node that has a note has answered. */
  :: d_step { lost == GREETING ->
#ifdef NEVER_SERVES /* No design can keep this: the survivors may be out of reach. */
       assert(!ENDED(map[1]));
#endif
       assert(!was_told); lost = SERVING }
  :: d_step { (lost == GREETING || lost == SERVING) && note[1] -> lost = RETIRED; was_told = true }
  :: d_step { lost == SERVING && HEARS_LOST(1) && VERSION(map[1]) < 4 -> assert(!was_fenced[1]); map[1] = MAP(4, 0, 2) }
  od
}

/* ---- Tools ---- */

mtype = { PLAN, FENCE, CHOOSE, FORCE, MEMBERS, OPEN, DONE };
typedef Tool {
  mtype step = PLAN;
  byte number, survivors, todo;
  bool forces;
  byte chosen, chosen_slot;
  short newest /* The newest map that the tool has seen. */
}
Tool tool[3];
#define T tool[t]
#define IF_ALIVE(i, value) (alive & BIT(i) -> (value) : 0)

inline plan() {
  T.survivors = alive; T.todo = alive; T.step = FENCE;
  T.number = MAX(IF_ALIVE(0, note[0]), note[1]) + 1;
  T.forces = !IF_ALIVE(0, LEADS(0)) && !LEADS(1)
}

inline finish(t) {
  T.step = DONE; T.number = 0; T.survivors = 0; T.todo = 0; T.forces = false;
  T.chosen = 0; T.chosen_slot = 0; T.newest = 0
}

#ifdef BUG_SAME_NUMBER
#define IS_HIGHER(i) (T.number >= note[i])
#else
#define IS_HIGHER(i) (T.number > note[i])
#endif
#ifdef BUG_LOST_RETURNS
#define TAKES_FENCE(i) IS_HIGHER(i)
#else
#define TAKES_FENCE(i) (IS_HIGHER(i) && (!note[i] || !(T.survivors & ~note_survivors[i])))
#endif
#ifdef BUG_OLD_RUN_OBEYED
#define OBEYS(i) true
#else
#define OBEYS(i) (T.number == note[i])
#endif

inline next_node(i, next_step) {
  T.todo = T.todo & ~BIT(i);
  if :: !T.todo -> T.todo = T.survivors; T.step = next_step :: else fi
}

inline fence(i) {
  note[i] = T.number; note_survivors[i] = T.survivors;
  was_fenced[i] = true; shut_out[i] = shut_out[i] | (3 & ~T.survivors);
#ifdef BUG_TOOL_ENDS_HOLD
  released[i] = false;
#endif
#ifndef BUG_NOT_STOPPED
  stopped[i] = (stopped[i] || (T.forces && slot[i]));
#endif
  next_node(i, CHOOSE)
}

/* Of equal slots the first one counts. Without any replica, node 1 gets an empty one. */
inline look(i) {
  if :: slot[i] > T.chosen_slot || (i == 1 && !T.chosen_slot) -> T.chosen = i; T.chosen_slot = slot[i] :: else fi;
  T.newest = MAX(T.newest, map[i]);
  next_node(i, (T.forces -> FORCE : MEMBERS))
}

inline force(i) {
  assert(shut_out[1] & BIT(0) || slot[i] >= slot[1 - i]);
#ifdef BUG_FORCE_UNSYNCED
  slot_before[i] = slot[i];
#endif
  forced[i] = true; stopped[i] = false; slot[i] = BASE(T.number); T.step = MEMBERS
}

#ifdef BUG_RELATIVE_JUMP
#define FIRST_VERSION() (VERSION(T.newest) + 5)
#else
#define FIRST_VERSION() BASE(T.number)
#endif
#if defined(BUG_NEW_ID)
#define LISTED() 0
#elif defined(BUG_MAP_ALONE)
#define LISTED() (REPLICAS(T.newest) & BIT(T.chosen))
#else
#define LISTED() BIT(T.chosen)
#endif

/* Node i leads group 0. */
inline change_map(i, version, ended) {
  assert(!(versions & BIT(version))); versions = versions | BIT(version);
  map[i] = MAP(version, ended, LISTED())
}

inline open(i) {
  change_map(i, FIRST_VERSION() + 1, T.number);
#ifdef BUG_TOOL_ENDS_HOLD
  released[0] = (released[0] || (T.survivors & 1 && OBEYS(0))); released[1] = (released[1] || OBEYS(1));
#endif
  /* After the last run, the shard has a leader, and routers take no map of an earlier run any more. */
  assert(t < 2 || (LEADS(T.chosen) && (alive != 3 || !LEADS(1 - T.chosen))));
  assert(t < 2 || versions >> VERSION(map[i]) == 1);
  finish(t)
}

#define AT_NODE(i)                                                                                               \
  :: d_step { T.step == FENCE && T.todo & BIT(i) && TAKES_FENCE(i) -> fence(i) }                                 \
  :: d_step { T.step == CHOOSE && T.todo & BIT(i) && OBEYS(i) -> look(i) }                                       \
  :: d_step { T.step == FORCE && T.chosen == i && OBEYS(i) -> force(i) }                                         \
  :: d_step { T.step == MEMBERS && T.chosen == i && OBEYS(i) ->                                                  \
       change_map(i, FIRST_VERSION(), ENDED(T.newest)); T.step = OPEN }                                          \
  :: d_step { T.step == OPEN && T.chosen == i && OBEYS(i) -> open(i) }

/* A tool that is refused, or has stopped, is one that takes no further step. */
proctype Run(byte t) {
end: do
  :: d_step { T.step == PLAN && (t == 0 || (t == 1 && tool[0].step != PLAN) || last_run) -> plan() }
  AT_NODE(0)
  AT_NODE(1)
  od
}

proctype Operator() {
end: do
  :: d_step { alive == 3 && !last_run -> alive = 2 }
  :: d_step { !last_run -> last_run = true; finish(0); finish(1) }
  od
}

proctype Watch() {
end: do
  :: d_step { !last_run -> assert(!LEADS(0) || !LEADS(1) || shut_out[1] & BIT(0)) }
  :: d_step { timeout -> assert(tool[2].step == DONE) }
  od
}

init {
  atomic {
    slot[0] = 1; slot[1] = 1;
    /* An earlier tool may have reached one node, so that the two tools choose different numbers. */
    if :: note[0] = 1; note_survivors[0] = 3; was_fenced[0] = true; stopped[0] = true :: skip fi;
    if :: map[0] = MAP(1, 0, 0) :: map[0] = MAP(2, 0, 3) fi;
    if :: map[1] = MAP(1, 0, 0) :: map[1] = MAP(3, 0, 2) fi;
    stored_map[0] = map[0]; stored_map[1] = map[1];
    run Node(0); run Node(1); run Lost(); run Run(0); run Run(1); run Run(2); run Operator(); run Watch() }
}
