/*
 * The durable state of one group (src/Gossip.Core/Library/State): primary-backup replication, configured by a register with compare-and-swap.
 *
 * Checked: each epoch has one owner, an owner starts with every acknowledged write, and a former owner acknowledges none that its
 * successor lacks.
 *
 * Any step can be delayed for ever, which covers partitions, pauses and wrong suspicions. Any host may claim at any time, so safety does
 * not rest on the lock or on clocks. Assumed: the register is linearizable, and no fault destroys the last in-sync copy of a write that was
 * acknowledged or served. Not modelled: going on without a host that stays dead, after the other has restarted.
 *
 * Each BROKEN_ macro removes one rule. scripts/check-model requires that spin then finds a violation.
 */

#define HOSTS 3
#define EPOCHS 3
#define WRITES 2
#define RESTARTS 2

#define BIT(h) (1 << (h))
#define HAS(set, h) (((set) & BIT(h)) != 0)
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define INCLUDES(set, part) (((set) & (part)) == (part))

/* The writes are distinct, so a set of them stands for a log. Its epoch is that of the last owner who wrote to it. */
typedef Log { byte epoch; byte writes }
#define IS_NEWER(a, b) (a.epoch > b.epoch || a.epoch == b.epoch && COUNT(a.writes) > COUNT(b.writes))

/* The register names processes. Those of inSync that have restarted since are in ended. */
byte epoch, inSync = 3, ended;

Log disk[HOSTS];
Log backup;     /* an old image of host 0's disk */
bool hasBackup;

/* What a restart loses. */
mtype = { Copy, Claiming, Recovering, Levelling, Serving };
mtype state[HOSTS] = Copy;
byte sealed[HOSTS];     /* it rejects older epochs */
byte own[HOSTS];        /* the epoch that it has read, or owns */
byte copies[HOSTS];     /* whom its record names */
byte done[HOSTS];       /* who has answered its recovery, or has its whole log */
byte gone[HOSTS];       /* who is no longer the process that it knows */
bool isStuck[HOSTS];    /* its record names a process that has ended */
byte pending[HOSTS];    /* the write that it has not acknowledged yet */

/* Known only to the checks. */
byte acknowledged, written, restarts, claimed, lastOpened, lastOpenedWith;

#define IS_OWNER(h) (state[h] == Levelling || state[h] == Serving)

#ifdef BROKEN_NO_FENCING
#define ACCEPTS(p, h) true
#else
#define ACCEPTS(p, h) (own[h] >= sealed[p])
#endif

#ifdef BROKEN_LOCAL_RECORD
#define MAY_RECORD(h) true
#else
#define MAY_RECORD(h) (own[h] == epoch)
#endif

#ifdef BROKEN_BLIND_CLAIM
#define IS_UNCHANGED(h) true
#else
#define IS_UNCHANGED(h) (own[h] == epoch)
#endif

#ifdef BROKEN_UNNOTICED_RESTART
#define NOTICES(h, p) false
#else
#define NOTICES(h, p) IS_OWNER(h)
#endif

#if defined(BROKEN_ANY_COPY)
#define SUFFICES(h, p) (!HAS(gone[h], p))
#elif defined(BROKEN_TRUSTS_DISK)
#define SUFFICES(h, p) HAS(copies[h], p)
#else
#define SUFFICES(h, p) (HAS(copies[h], p) && !HAS(gone[h], p))
#endif

inline stepDown(h) { state[h] = Copy; own[h] = 0; copies[h] = 0; done[h] = 0; gone[h] = 0; isStuck[h] = false; pending[h] = 0 }

inline seal(h, to) {
  if
  :: to > sealed[h] -> sealed[h] = to; stepDown(h)
  :: else
  fi
}

inline copyLog(to, from) { to.epoch = from.epoch; to.writes = from.writes }

inline restart(h) {
  restarts++;
  stepDown(h);
  sealed[h] = disk[h].epoch;
  ended = ended | (inSync & BIT(h));
  for (other : 0 .. HOSTS - 1) {
    if
    :: state[other] == Recovering || NOTICES(other, h) -> gone[other] = gone[other] | (BIT(h) & (copies[other] | done[other]))
    :: else
    fi
  }
  other = 0
}

#define KEEPS_ALL(h, p) ((p) != (h) && HAS(inSync, p) && INCLUDES(disk[p].writes, acknowledged | lastOpenedWith))
#define IS_SPARE(h) (KEEPS_ALL(h, 0) || KEEPS_ALL(h, 1) || KEEPS_ALL(h, 2))

inline recover(h) { state[h] = Levelling; disk[h].epoch = own[h]; copies[h] = 0; done[h] = BIT(h); gone[h] = 0 }

/* What host h may do with host p. */
#define WITH(h, p) \
  :: d_step { state[h] == Recovering && !HAS(done[h], p) && own[h] >= sealed[p] -> /* seal and read it */ \
       seal(p, own[h]); \
       if :: IS_NEWER(disk[p], disk[h]) -> copyLog(disk[h], disk[p]) :: else fi; \
       done[h] = done[h] | BIT(p); \
       if :: SUFFICES(h, p) || INCLUDES(done[h], copies[h]) -> recover(h) :: else fi } \
  :: d_step { IS_OWNER(h) && !HAS(done[h], p) && !HAS(gone[h], p) && ACCEPTS(p, h) -> /* send it what its log lacks */ \
       seal(p, own[h]); \
       copyLog(disk[p], disk[h]); \
       done[h] = done[h] | BIT(p) } \
  :: d_step { IS_OWNER(h) && HAS(gone[h], p) -> /* connect to its new process */ \
       isStuck[h] = isStuck[h] || HAS(copies[h], p); \
       gone[h] = gone[h] & ~BIT(p); \
       done[h] = done[h] & ~BIT(p) } \
  :: d_step { IS_OWNER(h) && HAS(done[h], p) && MAY_RECORD(h) -> /* make it the second copy */ \
       if \
       :: own[h] == epoch -> inSync = BIT(h) | BIT(p); ended = gone[h] & BIT(p) \
       :: else \
       fi; \
       if \
       :: own[h] > lastOpened -> assert(INCLUDES(disk[h].writes, acknowledged)); lastOpened = own[h]; lastOpenedWith = disk[h].writes \
       :: else \
       fi; \
       state[h] = Serving; copies[h] = BIT(h) | BIT(p); isStuck[h] = false }

active [HOSTS] proctype Host() {
  byte other;
#define me _pid
end:
  do
  /* Takeover: read the register, and swap it. */
  :: d_step { state[me] == Copy && epoch < EPOCHS -> state[me] = Claiming; own[me] = epoch }
  :: d_step { state[me] == Claiming && IS_UNCHANGED(me) ->
       own[me]++;
       assert(!HAS(claimed, own[me]));
       claimed = claimed | BIT(own[me]);
       epoch = own[me]; sealed[me] = own[me];
       state[me] = Recovering; copies[me] = inSync; gone[me] = ended; done[me] = BIT(me);
       if :: SUFFICES(me, me) -> recover(me) :: else fi }
  :: d_step { state[me] != Copy && own[me] < epoch -> stepDown(me) }

  /* A write. */
  :: d_step { state[me] == Serving && pending[me] == 0 && written < WRITES ->
       pending[me] = BIT(written); written++;
       disk[me].writes = disk[me].writes | pending[me]; done[me] = BIT(me) }
  :: d_step { pending[me] != 0 && !isStuck[me] && INCLUDES(done[me], copies[me]) ->
       assert(own[me] == lastOpened || INCLUDES(lastOpenedWith, pending[me]));
       acknowledged = acknowledged | pending[me]; pending[me] = 0 }

  WITH(me, (me + 1) % HOSTS)
  WITH(me, (me + 2) % HOSTS)

  /* Faults: a crash, a lost disk, and a restored one. */
  :: d_step { restarts < RESTARTS -> restart(me) }
  :: d_step { restarts < RESTARTS && IS_SPARE(me) -> disk[me].epoch = 0; disk[me].writes = 0; restart(me) }
  :: d_step { !hasBackup && me == 0 && disk[me].epoch > 0 -> hasBackup = true; copyLog(backup, disk[me]) }
  :: d_step { restarts < RESTARTS && hasBackup && me == 0 && IS_SPARE(me) -> copyLog(disk[me], backup); restart(me) }
  od
}
