/*
 * One lock whose sole voter crashes and restarts within a lease term (src/Gossip.Core/Library/Locks/GrantRecovery.cs). Two majorities
 * share a voter, so what holds for one holds for several.
 *
 * Checked: no two running processes hold the lock. Process 0 is the voter's first, 1 is its second, and 2 is on another host. The second
 * starts on the same directory, or on a copy while the first goes on. Any message can be delayed for ever. No lease expires.
 */

#define BIT(p) (1 << (p))

byte alive = 5, claims, holds;
byte replies;       /* grants on their way to these processes */
byte granted[2];    /* whom each of the voter's processes honours */
byte logged;        /* the first one's grantees on disk */
byte missing;       /* whom the second one has yet to hear from */
bool proven;

inline grant(v) {
    granted[v] = BIT(_pid);
    replies = replies | BIT(_pid)
}

#define ME BIT(_pid)
#define MAY_GRANT(v) ((alive & BIT(v)) && (claims & ME) && (granted[v] & ~ME) == 0)

#ifdef BROKEN_GRANT_BEFORE_LOG
#define IS_LOGGED true
#else
#define IS_LOGGED (logged & ME)
#endif

#ifdef BROKEN_REPORT_ONLY_HELD
#define REPORTED holds
#else
#define REPORTED claims
#endif

active [3] proctype Client() {
end:
    do
    :: d_step { alive & ME -> claims = claims | ME }
    :: d_step { (alive & 1) && (claims & ME) -> logged = logged | ME }
    :: d_step { MAY_GRANT(0) && IS_LOGGED -> grant(0) }
    :: d_step { MAY_GRANT(1) && proven && missing == 0 -> grant(1) }
    :: d_step { alive & replies & ME -> holds = holds | ME; assert((holds & alive) == ME) }
    /* A new claim has a new number, so it takes no grant of this one. */
    :: d_step { alive & claims & ME -> claims = claims & ~ME; holds = holds & ~ME; replies = replies & ~ME }
    :: d_step { !(claims & ME) -> granted[0] = granted[0] & ~ME }
    :: d_step { !(claims & ME) -> granted[1] = granted[1] & ~ME }
    :: d_step { alive & missing & ME -> granted[1] = granted[1] | (REPORTED & ME); missing = missing & ~ME }
    /* The second process reports that the first has no claims. */
    :: d_step { _pid == 1 && proven -> missing = missing & ~1 }
    od
}

active proctype Restart() {
    if
    :: d_step { alive = alive & ~1; proven = true }
#ifdef BROKEN_TRUST_A_COPY
    :: proven = true
#else
    :: skip
#endif
    fi;
    d_step { missing = logged; alive = alive | 2 }
}
