/*
 * install.pml -- a replica writes snapshots over its state, in batches and in table files (docs/understand/replicas.md#snapshots).
 *
 * One group on one node, with K keys and a state row. A write passes the gathered batch, the active memtable and
 * a sealed memtable before it is on the disk. A table file goes straight to the disk. The replica starts at slot 1,
 * applies entries up to slot 3, and takes snapshots of any higher slot with any rows. It may give up an
 * installation at any step, and the node may crash at any step, both any number of times.
 *
 * A row's value is the slot of the entry or snapshot that wrote it. The state row also has `want`, the rows that
 * belong to its state. Only the checks read that.
 *
 * -DFLAT leaves out the sealed memtable and the cache, so that a search with more keys ends soon.
 *
 * CHECKED, in every state: the disk has a marker, or exactly the rows of its state row; a running replica reads
 * exactly the rows of its slot; the log has dropped only entries that were in a whole state on the disk.
 *
 * PLANTED: each -DBUG_... breaks one rule. README.md lists them.
 */
#ifndef K
#define K 2
#endif
#define S 3

/* A set of rows is one byte, with two bits for each key. The value 0 means that the key has no row. */
#define ROW(k, value) ((value) << (2 * (k)))
#define KEY(k) ROW(k, 3)
#define ALL (ROW(K, 1) - 1)
#define EACH(value) ((85 * (value)) & ALL)
#define LOWEST(keys) ((keys) & (3 * ((keys) & -(keys))))

typedef layer {
  byte keys;  /* The keys that this layer writes or deletes, */
  byte rows;  /* and their values. */
  byte slot;  /* The state row. 0: this layer does not write it. */
  bit marked;
  byte want
}
layer gathered, memtable, sealed, disk;

#define EMPTY(l) (l.keys == 0 && l.slot == 0)
#define OVER(l, below) (((below) & ~l.keys) | l.rows)
#define STORED OVER(memtable, OVER(sealed, disk.rows))
#define WALKED OVER(gathered, STORED)

/* The row cache lies between the gathered batch and the memtable. It has room for one key here. */
#define CACHED KEY(1)
layer cache;
#define READ OVER(gathered, OVER(cache, STORED))

/* The load. */
bit loading;
bit fenced;
byte load_slot;
byte queued;     /* Keys that wait for the loader's thread. */
byte file;       /* Keys in the open file. */
byte span;       /* All keys from the file's first one to its last one. */

/* The replica. */
#define RUNNING 0
#define WAITING 1 /* It has given up its state, and has no offer. */
#define MARKING 2
#define CLEARING 3
#define RECEIVING 4
#define FLUSHING 5
byte stage;
byte applied = 1;
byte offer;      /* The slot of the snapshot. */
byte at;         /* The next key to delete or to receive. */
byte want;       /* The rows of the running state, or those of the snapshot so far. */
byte trimmed = 1; /* The log has dropped the entries up to here. */
byte durable = 1; /* The highest slot of a whole state that the disk has had. Only the checks read it. */

/* ---- The store ---- */

#define forget(l) l.keys = 0; l.rows = 0; l.slot = 0; l.marked = 0; l.want = 0
#define put(l, some, values) l.keys = l.keys | (some); l.rows = (l.rows & ~(some)) | ((values) & (some))
#define put_state(number, marker, content) gathered.slot = number; gathered.marked = marker; gathered.want = content

/* Moves all writes of a layer into an older one, in one step. */
#define merge(upper, lower) \
  put(lower, upper.keys, upper.rows); \
  lower.marked = (upper.slot -> upper.marked : lower.marked); \
  lower.want = (upper.slot -> upper.want : lower.want); \
  lower.slot = (upper.slot -> upper.slot : lower.slot); \
  forget(upper)

inline drain() {
#ifndef BUG_CACHE_KEPT
  cache.keys = cache.keys & ~gathered.keys; cache.rows = cache.rows & cache.keys;
#endif
  merge(gathered, memtable)
}

inline flush(l) {
  merge(l, disk);
#ifdef BUG_BEHIND
  disk.keys = disk.keys & ~(((disk.rows | disk.rows >> 1) & 85) * 3); /* The deletes that the disk has. */
#else
  disk.keys = 0; /* A file is newer than all of the disk, so no step reads the deletes there. */
#endif
  durable = (!disk.marked && disk.slot > durable -> disk.slot : durable)
}

#ifdef BUG_CACHE_ABSENT
#define CACHEABLE true
#else
#define CACHEABLE (STORED & CACHED)
#endif

/* Other groups fill the buffers and ask for flushes, so each of these steps may come at any time. */
proctype Store() {
end: do
  :: d_step { !EMPTY(gathered) -> drain() }
#ifdef FLAT
  :: d_step { !EMPTY(memtable) -> flush(memtable) }
#else
  :: d_step { !EMPTY(memtable) && EMPTY(sealed) -> merge(memtable, sealed) }
  :: d_step { !EMPTY(sealed) -> flush(sealed) }
  :: d_step { !cache.keys && CACHEABLE -> put(cache, CACHED, STORED) }
#endif
#ifdef BUG_REORDER
  :: d_step { !EMPTY(memtable) -> flush(memtable) }
#endif
  od
}

/* ---- Loads ---- */

#ifdef BUG_OVERLAP
#define REFUSED() false
#else
#define REFUSED() ((memtable.keys | sealed.keys) & span)
#endif

/* The file gets the newest sequence number: it hides all earlier writes and deletes of its keys. */
inline ingest() {
#ifdef BUG_BEHIND
  file = file & ~disk.keys;
#endif
#ifdef BUG_OVERLAP
  memtable.keys = memtable.keys & ~file; memtable.rows = memtable.rows & ~file;
  sealed.keys = sealed.keys & ~file; sealed.rows = sealed.rows & ~file;
#endif
  disk.rows = (disk.rows & ~file) | (EACH(load_slot) & file);
  file = 0; span = 0
}

/* A file may end after any row. */
proctype Loader() {
end: do
  :: d_step { queued ->
       file = file | LOWEST(queued);
       span = (LOWEST(queued) / 3 * 4 - 1) & ~(LOWEST(file) / 3 - 1);
       queued = queued & ~file }
  :: d_step { file && !REFUSED() -> ingest() }
  od
}

inline begin_load() {
#ifndef BUG_UNDRAINED
  drain();
#endif
  loading = 1; load_slot = offer
}

inline fence() {
#ifndef BUG_UNFENCED
  put(memtable, (fenced -> 0 : KEY(at)), EACH(offer));
#endif
  fenced = 1
}

inline free_load() { loading = 0; fenced = 0; load_slot = 0; queued = 0; file = 0; span = 0 }

#ifdef BUG_UNFINISHED
#define FINISHED() true
#define END_LOAD loading = 0; fenced = 0
#else
#define FINISHED() (!queued && !file)
#define END_LOAD free_load()
#endif

/* ---- The replica ---- */

inline mark() {
#if defined(BUG_MARKER_SLOT)
  put_state(offer, 1, 0);
#elif !defined(BUG_UNMARKED) && !defined(BUG_LATE_MARKER)
  put_state(applied, 1, 0);
#endif
  stage = CLEARING
#if defined(BUG_UNCLEARED)
  ; at = K
#elif defined(BUG_CLEARED_ONCE)
  ; at = (disk.marked -> K : 0)
#endif
}

/* Deletes a key only if the walk finds a row there. */
inline clear() { put(gathered, (WALKED & KEY(at) -> KEY(at) : 0), 0); at++ }

inline received() { want = want | ROW(at, offer); at++ }

inline give_up() {
#ifdef BUG_UNJOINED
  loading = 0; fenced = 0;
#else
  free_load();
#endif
  stage = WAITING; offer = 0; at = 0; want = 0
}

#ifdef BUG_UNFLUSHED
#define FLUSHED() true
#else
#define FLUSHED() (disk.slot == offer)
#endif

inline take_offer(number) { stage = MARKING; offer = number; want = 0 }

proctype Install() {
end: do
  :: d_step { stage <= WAITING && applied < 2 -> take_offer(2) }
  :: d_step { stage <= WAITING && applied < 3 -> take_offer(3) }
  :: d_step { stage == MARKING -> mark() }
  :: d_step { stage == CLEARING && at < K -> clear() }
  :: d_step { stage == CLEARING && at == K ->
#ifdef BUG_LATE_MARKER
       put_state(applied, 1, 0);
#endif
       stage = RECEIVING; at = 0 }
  /* The snapshot has no row of the next key, or the row comes in a batch, or it comes in a load. */
  :: d_step { stage == RECEIVING && at < K -> at++ }
  :: d_step { stage == RECEIVING && at < K && FINISHED() -> END_LOAD; put(gathered, KEY(at), EACH(offer)); received() }
  :: d_step { stage == RECEIVING && at < K && !loading -> begin_load() }
  :: d_step { stage == RECEIVING && at < K && loading -> fence(); queued = queued | KEY(at); received() }
  /* The last batch. */
  :: d_step { stage == RECEIVING && at == K && FINISHED() -> END_LOAD; put_state(offer, 0, want); stage = FLUSHING; at = 0 }
  :: d_step { stage == FLUSHING && FLUSHED() -> stage = RUNNING; applied = offer; trimmed = offer; offer = 0 }
  :: d_step { stage >= MARKING && stage < FLUSHING -> give_up() }
  od
}

/* An entry deletes the row of a key, or writes one. The same batch has the state row. */
inline apply(k) {
  applied++;
  want = (want & KEY(k) -> want & ~KEY(k) : want | ROW(k, applied));
  put(gathered, KEY(k), want); put_state(applied, 0, want)
}

#ifdef BUG_TRIM_APPLIED
#define TRIMMABLE() applied
#else
#define TRIMMABLE() disk.slot
#endif

proctype Replica() {
end: do
  :: d_step { stage == RUNNING && applied < S -> apply(0) }
  :: d_step { stage == RUNNING && applied < S -> apply(1) }
  :: d_step { stage == RUNNING && trimmed < TRIMMABLE() -> trimmed = TRIMMABLE() }
  od
}

/* Only the disk and the log outlive a crash. */
proctype Crash() {
end: do
  :: d_step {
       forget(gathered); forget(memtable); forget(sealed); forget(cache); free_load();
       offer = 0; at = 0; applied = disk.slot; want = disk.want;
#ifdef BUG_MARKER_IGNORED
       stage = RUNNING
#else
       stage = (disk.marked -> WAITING : RUNNING)
#endif
     }
  od
}

proctype Watch() {
end: do
  :: d_step {
       assert(disk.marked || disk.rows == disk.want);
       assert(stage != RUNNING || (READ == want && WALKED == want));
       assert(trimmed <= durable && trimmed <= disk.slot) }
  od
}

init {
  atomic {
    /* The old state lacks key 0. So a file can overlap no delete, and only the fence holds it back. */
    want = EACH(1) & ~KEY(0);
    disk.rows = want; disk.want = want; disk.slot = 1;
    run Store(); run Loader(); run Install(); run Replica(); run Crash(); run Watch() }
}
