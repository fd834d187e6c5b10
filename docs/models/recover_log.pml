/*
 * recover_log.pml -- which replica of a group without a majority is forced, and what it keeps (docs/adr/0039).
 *
 * A Multi-Paxos group has five voters. Three will be lost. They are a majority, so the leader can have any slot
 * decided without the two survivors. The survivors accept slots in any order, and learn decided ones in order.
 * The leader of ballot 2 takes over at any moment. The leader of ballot 1 may go on proposing after that.
 *
 * An entry is named by its slot and its origin. It may rely on all that its leader had applied, as the end of
 * a transaction relies on its PREPARE. Time is counted in acknowledged slots: an entry's stamp says how many
 * there were when it was proposed.
 */
#define S 3 /* Slots are 1 to S. */
#define AT(row, slot) ((row) * (S + 1) + (slot))

/* By ballot less one, and slot: */
byte origin[2 * (S + 1)], stamp[2 * (S + 1)], relies_on[2 * (S + 1)];
byte proposed[2], applied[2];
byte ballot = 1;
#define DECIDED applied[ballot - 1]
#define TRUE_ORIGIN(slot) origin[AT(ballot - 1, slot)]

/* By survivor and slot: the ballot at which the survivor stored an entry. 0: it has none. */
byte stored[2 * (S + 1)];
byte promised[2], decided[2];
#define ENTRY(r, slot) AT(stored[AT(r, slot)] - 1, slot)
#define TIME_OF(slot) (slot -> stamp[ENTRY(chosen, slot)] : 0)

hidden byte i, j, chosen, kept, printed, keeps[2], rank[2];

proctype Leader(byte b) {
end: do
  :: d_step { b < ballot && proposed[b] < S ->
       proposed[b]++;
       origin[AT(b, proposed[b])] = b + 1; stamp[AT(b, proposed[b])] = DECIDED;
       relies_on[AT(b, proposed[b])] = applied[b] }
  :: d_step { b + 1 == ballot && applied[b] < proposed[b] -> applied[b]++ }
  od
}

/* The new leader adopts all decided entries, and perhaps more. */
inline take_over(adopted) {
  for (i : 1 .. adopted) {
    origin[AT(1, i)] = 1; stamp[AT(1, i)] = stamp[i]; relies_on[AT(1, i)] = relies_on[i] }
  proposed[1] = adopted; applied[1] = applied[0]; ballot = 2
}

proctype Candidate() {
end: if
  :: d_step { take_over(applied[0]) }
  :: d_step { applied[0] < proposed[0] -> take_over(proposed[0]) }
  fi
}

#define MAY_ACCEPT(r, b, slot) (b >= promised[r] && slot > decided[r] && slot <= proposed[b - 1])
#define ACCEPTS(r, b, slot) d_step { MAY_ACCEPT(r, b, slot) -> stored[AT(r, slot)] = b; promised[r] = b }

/* Survivor 1 gets only a leader's newest entry, to save states. */
proctype Survivor(byte r) {
end: do
  :: ACCEPTS(r, 1, proposed[0])
  :: ACCEPTS(r, 2, proposed[1])
  :: ACCEPTS(0, 1, decided[0] + 1)
  :: ACCEPTS(0, 2, decided[0] + 1)
  :: d_step { decided[r] < DECIDED -> decided[r]++; stored[AT(r, decided[r])] = TRUE_ORIGIN(decided[r]) }
  od
}

#ifdef BUG_UP_TO_GAP
#define CONTINUES(r, slot) stored[AT(r, slot)]
#else
#define CONTINUES(r, slot) (stored[AT(r, slot)] && stored[AT(r, slot)] == stored[AT(r, decided[r] + 1)])
#endif

/* A survivor keeps its decided entries, and those behind them up to a gap or another ballot. */
inline choose() {
  for (j : 0 .. 1) {
    keeps[j] = decided[j];
    for (i : 1 .. S) {
      keeps[j] = (i == keeps[j] + 1 && CONTINUES(j, i) -> i : keeps[j]) }
    rank[j] = decided[j] * 8 + keeps[j];
#ifdef BUG_LAST_GENERATION
    for (i : 1 .. S) { rank[j] = (stored[AT(j, i)] -> stored[AT(j, i)] * 8 + i : rank[j]) }
#endif
  }
  chosen = (rank[1] > rank[0]);
#ifdef BUG_DECIDED_ONLY
  kept = decided[chosen];
#else
  kept = keeps[chosen];
#endif
#ifdef BUG_UNDECIDED_TIME
  printed = TIME_OF(kept)
#else
  printed = TIME_OF(decided[chosen])
#endif
}

#define HAS(slot) (stored[AT(chosen, slot)] && origin[ENTRY(chosen, slot)] == TRUE_ORIGIN(slot))
#define IS_KEPT(slot) (slot <= kept && HAS(slot))

/* The majority may be lost in any state. */
proctype Watch() {
end: do
  :: d_step {
       choose();
       for (i : 1 .. S) {
         /* No entry stays without those that it relies on. */
         for (j : 1 .. S) { assert(i > kept || j > relies_on[ENTRY(chosen, i)] || IS_KEPT(j)) }
         /* What a survivor has applied stays, and so does what was acknowledged before the printed time. */
         assert((i > decided[0] && i > decided[1]) || IS_KEPT(i));
         assert(i > printed || IS_KEPT(i));
         /* So does the last write of an idle group, although a restart has forgotten that it is decided. */
         assert(i != DECIDED || i != decided[chosen] + 1 || !HAS(i) || IS_KEPT(i)) } }
  od
}

init { atomic { run Leader(0); run Leader(1); run Candidate(); run Survivor(0); run Survivor(1); run Watch() } }
