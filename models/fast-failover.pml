/*
 * A lock with three voters, each of which has a connection to the holder (src/Gossip.Core/Library/Locks/HolderWatch.cs,
 * src/Gossip.Node/Transport/PeerWatch.cs). Firewalls, proxies, the holder and the voters may end those at any time. No lease expires.
 * The next connection is always refused and no probe gets through, which is the worst case.
 *
 * Checked: a successor has a greater token. It runs beside the holder only if that has fast failover, a proxy that fakes source addresses
 * and ports has closed a connection, and the holder has yet to see that. Nothing but such a proxy stops a live holder.
 * Not modelled: a grant that is on its way while a connection ends.
 */

#define MAJORITY(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) >= 2)
#define ME (1 << v)

/* What is between a voter and the holder. NAT that changes the source looks like a proxy. */
mtype = { nothing, proxy, transparent };

/* What a voter reads from its connection. */
mtype = { open, reset, closed, byteAndClosed };

bool isFast, lives = true, runs = true;
byte granted;       /* the voters that honour the holder, whose token is 1 */
byte counted;       /* those that it counts on */
byte confirmed;     /* the connections on which the holder saw the voter's own address and port, and said so */
byte faked;         /* those that a transparent proxy has closed */
byte unseen;        /* those whose orderly close is on its way to the holder */
mtype path[3], state[3] = open;
byte counter[3];
byte token, won;    /* the successor's */

#ifdef BROKEN_RESET_COUNTS
#define ENDED (state[v] == closed || state[v] == reset)
#else
#define ENDED (state[v] == closed)
#endif

#ifdef BROKEN_NO_CONFIRMATION
#define PROVEN ENDED
#else
#define PROVEN (ENDED && (confirmed & ME))
#endif

proctype Voter(byte v) {
end:
    do
#ifdef BROKEN_SOURCE_NOT_COMPARED
    :: d_step { state[v] == open && lives -> confirmed = confirmed | ME }
#else
    :: d_step { state[v] == open && lives && path[v] != proxy -> confirmed = confirmed | ME }
#endif

    /* The holder's kernel closes it, after the process has ended. */
    :: d_step { state[v] == open && !lives -> state[v] = closed }

    /* A firewall resets it, or somebody aborts it. The holder sees nothing. */
    :: d_step { state[v] == open -> state[v] = reset }

    /* The proxy ends. */
    :: d_step { state[v] == open && path[v] == proxy -> state[v] = closed }
    :: d_step {
        state[v] == open && path[v] == transparent -> state[v] = closed;
        faked = faked | ME;
        unseen = unseen | ME
    }

    /* The live holder closes it: at a limit before it has confirmed, or later at a timeout, a new address or a shutdown. */
    :: d_step { state[v] == open && lives && !(confirmed & ME) -> state[v] = closed }
#ifdef BROKEN_LIVE_HOLDER_SENDS_NO_BYTE
    :: d_step { state[v] == open && lives -> state[v] = closed }
#else
    :: d_step { state[v] == open && lives -> state[v] = byteAndClosed }
#endif

    /* The voter ends it, or is killed. */
    :: d_step {
        state[v] == open -> state[v] = reset;
#ifdef BROKEN_VOTER_CLOSES_IN_ORDER
        unseen = unseen | ME
#endif
    }

    :: d_step {
        unseen & ME -> unseen = unseen & ~ME;
#ifndef BROKEN_HOLDER_IGNORES_CLOSE
        if
        :: isFast && (confirmed & ME) -> counted = counted & ~ME
        :: else
        fi;
#endif
        runs = runs && MAJORITY(counted);
        assert(runs || !lives || faked)
    }
#ifdef BROKEN_EVERY_LOCK_IS_FAST
    :: d_step { PROVEN -> granted = granted & ~ME }
#else
    :: d_step { isFast && PROVEN -> granted = granted & ~ME }
#endif
    :: d_step {
        !(granted & ME) && token > counter[v] -> counter[v] = token;
        won = won | ME;
        assert(!MAJORITY(won) || token > 1 && (!runs || isFast && (faked & unseen)))
    }
    od
}

init {
    atomic {
        byte v;
        if :: isFast = true :: skip fi;
        if :: granted = 3 :: granted = 7; counter[2] = 1 fi;
        if :: token = 1 :: token = 2 fi;
        counted = granted;
        counter[0] = 1;
        counter[1] = 1;
        for (v : 0 .. 2) {
            if :: path[v] = nothing :: path[v] = proxy :: path[v] = transparent fi;
            run Voter(v)
        }
    };
    d_step { lives = false; runs = false }    /* it is killed */
}
