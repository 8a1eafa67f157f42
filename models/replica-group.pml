/*
 * An exclusive replica group: primary-backup replication, configured by a register with compare-and-swap.
 *
 * Checked: each epoch has one owner, an owner starts with every acknowledged write, and a former owner acknowledges none that its
 * successor lacks.
 *
 * Any step can be delayed for ever, which covers partitions, pauses and wrong suspicions. So safety does not rest on leases or clocks.
 * Assumed: the register is linearizable, a connection keeps its order and ends when either host restarts, and no fault destroys the last
 * in-sync copy of an acknowledged write.
 *
 * Each BROKEN_ macro removes one rule. scripts/check-model requires that spin then finds a violation.
 */

#define HOSTS 3
#define EPOCHS 3
#define WRITES 2
#define RESTARTS 2
#define MIN_COPIES 2

#define BIT(h) (1 << (h))
#define HAS(set, h) (((set) & BIT(h)) != 0)
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define INCLUDES(set, part) (((set) & (part)) == (part))

/* The writes are distinct, so a set of them stands for a log. Its epoch is that of the last owner who wrote to it. */
typedef Log { byte epoch; byte writes }
#define IS_NEWER(a, b) (a.epoch > b.epoch || a.epoch == b.epoch && COUNT(a.writes) > COUNT(b.writes))

/* The register. */
byte epoch, inSync = 7;

Log disk[HOSTS];
Log backup;     /* an old image of one host's disk */
byte backupOf = HOSTS;

/* What a restart loses. */
mtype = { Copy, Claiming, Recovering, Serving };
mtype state[HOSTS] = Copy;
byte sealed[HOSTS];     /* it rejects older epochs */
bool verified[HOSTS];   /* an owner has checked its log since it started */
byte own[HOSTS];        /* the epoch that it has read, or owns */
byte copies[HOSTS];     /* whom an owner waits for */
byte done[HOSTS];       /* who has answered its recovery, or has its whole log */
byte pending[HOSTS];    /* the write that it has not acknowledged yet */

/* Known only to the checks. */
byte acknowledged, written, restarts, claimed, lastOpened, lastOpenedWith;

inline stepDown(h) { state[h] = Copy; own[h] = 0; copies[h] = 0; done[h] = 0; pending[h] = 0 }

inline seal(h, to) {
  if
  :: to > sealed[h] -> sealed[h] = to; stepDown(h)
  :: else
  fi
}

inline copyLog(to, from) { to.epoch = from.epoch; to.writes = from.writes }

/* A host cannot tell whether its disk went back, so it trusts neither its log nor a stored epoch. */
inline restart(h) {
  restarts++;
  stepDown(h);
#ifndef BROKEN_TRUSTS_DISK
  verified[h] = false;
#endif
#ifdef BROKEN_STORED_SEAL
  sealed[h] = disk[h].epoch;
#else
  sealed[h] = epoch;
#endif
  for (other : 0 .. HOSTS - 1) { done[other] = done[other] & ~BIT(h) }
  other = 0
}

#define KEEPS_ALL(h, p) ((p) != (h) && HAS(inSync, p) && INCLUDES(disk[p].writes, acknowledged))
#define IS_SPARE(h) (KEEPS_ALL(h, 0) || KEEPS_ALL(h, 1) || KEEPS_ALL(h, 2))

/* What host h may do with host p. */
#define WITH(h, p) \
  :: d_step { state[h] == Recovering && HAS(copies[h], p) && !HAS(done[h], p) && own[h] >= sealed[p] -> /* seal and read it */ \
       seal(p, own[h]); \
       if :: IS_NEWER(disk[p], disk[h]) -> copyLog(disk[h], disk[p]) :: else fi; \
       verified[h] = verified[h] || verified[p]; \
       done[h] = done[h] | BIT(p) } \
  :: d_step { state[h] == Serving && !HAS(done[h], p) && ACCEPTS(p, h) -> /* send it what its log lacks, and wait for it from now on */ \
       seal(p, own[h]); \
       copyLog(disk[p], disk[h]); \
       verified[p] = true; \
       copies[h] = copies[h] | BIT(p); \
       done[h] = done[h] | BIT(p) } \
  :: d_step { state[h] == Serving && own[h] == epoch && HAS(done[h], p) && !HAS(inSync, p) -> inSync = inSync | BIT(p) } \
  :: d_step { state[h] == Serving && HAS(copies[h], p) && MAY_DROP(h) -> /* it is silent */ \
       DROP(p); \
       copies[h] = copies[h] & ~BIT(p); \
       done[h] = done[h] & ~BIT(p) }

#ifdef BROKEN_NO_FENCING
#define ACCEPTS(p, h) true
#else
#define ACCEPTS(p, h) (own[h] >= sealed[p])
#endif

#ifdef BROKEN_LOCAL_DROP
#define MAY_DROP(h) true
#define DROP(p) skip
#else
#define MAY_DROP(h) (own[h] == epoch)
#define DROP(p) inSync = inSync & ~BIT(p)
#endif

#ifdef BROKEN_BLIND_CLAIM
#define IS_UNCHANGED(h) true
#else
#define IS_UNCHANGED(h) (own[h] == epoch)
#endif

#ifdef BROKEN_ANY_COPY
#define IS_ELIGIBLE(h) true
#else
#define IS_ELIGIBLE(h) HAS(inSync, h)
#endif

active [HOSTS] proctype Host() {
  byte other;
#define me _pid
end:
  do
  /* Takeover: read the register, swap it, recover, and open the epoch. */
  :: d_step { state[me] == Copy && epoch < EPOCHS -> state[me] = Claiming; own[me] = epoch }
  :: d_step { state[me] == Claiming && IS_UNCHANGED(me) && IS_ELIGIBLE(me) ->
       own[me]++;
       assert(!HAS(claimed, own[me]));
       claimed = claimed | BIT(own[me]);
       epoch = own[me]; sealed[me] = own[me];
       state[me] = Recovering; copies[me] = inSync | BIT(me); done[me] = BIT(me) }
  :: d_step { state[me] == Recovering && (verified[me] || done[me] == copies[me]) ->
       state[me] = Serving; disk[me].epoch = own[me]; verified[me] = true; done[me] = BIT(me);
       if
       :: own[me] > lastOpened ->
            assert(INCLUDES(disk[me].writes, acknowledged));
            lastOpened = own[me]; lastOpenedWith = disk[me].writes
       :: else
       fi }
  :: d_step { state[me] != Copy && own[me] < epoch -> stepDown(me) }

  /* A write. */
  :: d_step { state[me] == Serving && pending[me] == 0 && written < WRITES ->
       pending[me] = BIT(written); written++;
       disk[me].writes = disk[me].writes | pending[me]; done[me] = BIT(me) }
  :: d_step { pending[me] != 0 && INCLUDES(done[me], copies[me]) && COUNT(copies[me]) >= MIN_COPIES ->
       assert(own[me] == lastOpened || INCLUDES(lastOpenedWith, pending[me]));
       acknowledged = acknowledged | pending[me]; pending[me] = 0 }

  WITH(me, (me + 1) % HOSTS)
  WITH(me, (me + 2) % HOSTS)

  /* Faults: a crash, a lost disk, and a restored one. */
  :: d_step { restarts < RESTARTS -> restart(me) }
  :: d_step { restarts < RESTARTS && IS_SPARE(me) -> disk[me].epoch = 0; disk[me].writes = 0; restart(me) }
  :: d_step { backupOf == HOSTS && me == 0 && disk[me].epoch > 0 -> backupOf = me; copyLog(backup, disk[me]) }
  :: d_step { restarts < RESTARTS && backupOf == me && IS_SPARE(me) -> copyLog(disk[me], backup); restart(me) }
  od
}
