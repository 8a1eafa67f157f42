/*
 * One state in a partition (src/Gossip.Core/Library/State/Partitions), and its migration (src/Gossip.Core/Upgrades/State).
 *
 * Checked: a run reads every acknowledged write, no write takes effect twice, and none of a former run does after its successor's read.
 *
 * Two runs hold the state's lock in turn, but the first may go on for ever. A host may not have heard of the switch. Any step can be
 * delayed, a write can arrive any number of times, and a migration can crash at any step. Assumed: the registers are linearizable, and so
 * is each replica group through every takeover, which replica-group.pml checks.
 *
 * Each BROKEN_ macro removes one rule. scripts/check-model requires that spin then finds a violation.
 */

#define WRITES 2
#define BIT(who, write) (1 << ((who) - 1) * WRITES + (write) - 1)
#define INCLUDES(set, part) (((set) & (part)) == (part))

/* The registers. The writes are distinct, so a set of them stands for a state. */
bool isSwitched, hasRecord, isOpened;
byte claimant, oldWrites;

/* The partition. If isClear, its owner has found no record in the old register. */
bool isClear, isInUse;
byte token, lastNumber, writes;

/* Requests that may still arrive: a bit for each write. */
byte inFlight;

/* Known only to the checks. */
byte acknowledged, applied, lastReader;

#define MIGRATOR 3

#ifdef BROKEN_SERVES_DURING_MIGRATION
#define MAY_SERVE (isClear || claimant == MIGRATOR)
#else
#define MAY_SERVE isClear
#endif

#ifdef BROKEN_NO_NUMBERS
#define IS_NEW(write) true
#else
#define IS_NEW(write) ((write) > lastNumber)
#endif

inline enter(who) { if :: who > token -> token = who; lastNumber = 0 :: else fi; isInUse = true }

inline deliver(who, write) {
  enter(who);
  if
  :: IS_NEW(write) ->
     assert(!INCLUDES(applied, BIT(who, write)) && lastReader <= who);
     applied = applied | BIT(who, write); writes = writes | BIT(who, write); lastNumber = write
  :: else
  fi
}

#define MAY_DELIVER(who, write) (INCLUDES(inFlight, BIT(who, write)) && MAY_SERVE && (who) >= token)

active [2] proctype Run() {
#define me (_pid + 1)
  byte next = 1;
  bool isNew;

  /* A host of 0.6.0 writes the per-key layout, until it hears of the switch. */
  if
  :: d_step { lastReader <= me && claimant != 2 -> isNew = !isOpened; hasRecord = true; claimant = me }
     if
#ifndef BROKEN_NO_LAYOUT_CHECK
     :: isNew && isSwitched -> skip
     :: else ->
#else
     ::
#endif
        do
        :: d_step { claimant == me && next <= WRITES ->
             isOpened = true; oldWrites = oldWrites | BIT(me, next); acknowledged = acknowledged | BIT(me, next); next++ }
        :: break
        od
     fi
  :: skip
  fi;

end:
  do
  :: d_step { isSwitched && MAY_SERVE && me >= token -> /* a read */
#ifndef BROKEN_READ_WITHOUT_FENCE
       enter(me);
#endif
       assert(INCLUDES(writes, acknowledged));
       lastReader = (me > lastReader -> me : lastReader) }
  :: d_step { isSwitched && next <= WRITES -> inFlight = inFlight | BIT(me, next) }
  :: d_step { next <= WRITES && INCLUDES(applied, BIT(me, next)) -> acknowledged = acknowledged | BIT(me, next); next++ }
  :: d_step { MAY_DELIVER(me, 1) -> deliver(me, 1) }
  :: d_step { MAY_DELIVER(me, 2) -> deliver(me, 2) }
  od
}

/* The partition's owners, one after another. */
active proctype Migration() {
  byte recovered;
  bool wasWritten;
  isSwitched = true;
end:
  do
  :: d_step { !hasRecord -> isClear = true }
  :: d_step { hasRecord -> claimant = MIGRATOR; recovered = oldWrites; wasWritten = isOpened }
     if
     :: skip /* a crash */
     :: d_step { if :: wasWritten && !isInUse -> writes = recovered :: else fi }
        if
        :: skip
#ifdef BROKEN_BLIND_DELETE
        :: d_step { hasRecord = false; isOpened = false; claimant = 0; oldWrites = 0 }
#else
        :: d_step { claimant == MIGRATOR -> hasRecord = false; isOpened = false; claimant = 0; oldWrites = 0 }
#endif
        fi
     fi
  od
}
