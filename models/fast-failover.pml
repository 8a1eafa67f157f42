/*
 * A lock with three voters whose connections to its holder are reset (src/Gossip.Core/Library/Locks/HolderWatch.cs). A reset may be
 * forged at any time. No lease expires.
 *
 * Checked: a successor has a greater token. And it runs beside the holder only if that has asked for fast failover and has yet to see a
 * reset. Not modelled: a grant that is on its way during a reset.
 */

#define MAJORITY(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) >= 2)
#define ME (1 << v)

bool isFast, runs = true;
byte granted;       /* the voters that honour the holder, whose token is 1 */
byte counted;       /* those that it counts on */
byte reset, seen;   /* connections, and the resets that the holder has seen */
byte counter[3];
byte token, won;    /* the successor's */

proctype Voter(byte v) {
end:
    do
    :: reset = reset | ME
    :: d_step {
        reset & ME -> seen = seen | ME;
#ifndef BROKEN_HOLDER_IGNORES_RESET
        if
        :: isFast -> counted = counted & ~ME
        :: else
        fi;
#endif
        runs = runs && MAJORITY(counted)
    }
#ifdef BROKEN_EVERY_LOCK_IS_FAST
    :: d_step { reset & ME -> granted = granted & ~ME }
#else
    :: d_step { isFast && (reset & ME) -> granted = granted & ~ME }
#endif
    :: d_step {
        !(granted & ME) && token > counter[v] -> counter[v] = token;
        won = won | ME;
        assert(!MAJORITY(won) || token > 1 && (!runs || isFast && seen != reset))
    }
    od
}

init {
    atomic {
        if :: isFast = true :: skip fi;
        if :: granted = 3 :: granted = 7; counter[2] = 1 fi;
        if :: token = 1 :: token = 2 fi;
        counted = granted;
        counter[0] = 1;
        counter[1] = 1;
        run Voter(0);
        run Voter(1);
        run Voter(2)
    };
    runs = false    /* it crashes */
}
