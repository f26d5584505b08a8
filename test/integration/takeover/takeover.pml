/*
 * Takeovers in a pair of databases, for the model checker Spin. There is no clock: every timeout can end at any moment.
 *
 * With TIMEOUT it is the protocol that nodes run: the writer stops waiting for its peer after a while, and the standby is
 * promoted once the writer is powered off.
 *
 * Without it, it is a design that nodes do not run yet: admin1 keeps a record of the one node that may go on alone. It relies
 * on neither quorum nor fencing, so any node may try to be promoted at any time. Each NO_… takes one guard out.
 *
 * Only safety is checked, not that the pair ever serves again. Lost disks and people who accept a loss are left out.
 */
#define POWER 1
#define PAUSE 2
#define LINK 4
#define ISOLATION 8
#define ADMIN 16
#define LATE_REQUEST 32
#ifndef KINDS
#define KINDS 63
#endif
#ifndef FAULTS
#define FAULTS 3
#endif

#define NOBODY 2
#define UNKNOWN 3
#define peer (1 - me)
#define runs(n) (!off[n] && !paused[n])
#define connected (runs(0) && runs(1) && !link_down && !isolated[0] && !isolated[1])
#define reaches_admin(n) (runs(n) && !isolated[n] && !admin_down)
#define replicates_to(n) (connected && receives[n])
#define can_acknowledge(n) (writer[n] && (alone[n] || receives[1 - n]))
#define may_fail(kind) (faults < FAULTS && (KINDS & kind))

byte faults;
bool off[2], paused[2], isolated[2], link_down, admin_down;

bool writer[2];
bool alone[2];     /* It acknowledges writes without its peer. */
bool receives[2];  /* It confirms the writes of its peer. */
bool unapplied[2]; /* It has confirmed writes that are only in its relay log, which a restart drops. */
bool intact[2];    /* It still has all that it confirmed. Only a writer knows that after a restart. */
bool lacks[2];     /* It lacks an acknowledged write. Nodes learn this only by comparing. */

byte holder = NOBODY;
bool late_claim[2], late_release[2]; /* Requests that timed out and may still arrive. */

/* What a node has done of a procedure with several steps. It follows one at a time. */
mtype = { idle, claimed_to_write, claimed_to_promote, promoting_beside, waiting_again, compared };
mtype step[2] = idle;

inline cut_power(n) {
  off[n] = true;
  lacks[n] = lacks[n] || unapplied[n];
#ifndef NO_CATCH_UP_AFTER_RESTART
  intact[n] = writer[n];
#endif
  paused[n] = false;
  writer[n] = false;
  alone[n] = false;
  receives[n] = false;
  unapplied[n] = false;
  step[n] = idle
}

inline claim() {
  holder = me;
#ifndef NO_RECORD_VERSION
  /* Each claim gives the record a new version, and a release names the one that it ends. */
  late_release[me] = false
#endif
}

inline open_for_writes() {
#ifndef NO_STOP_RECEIVING
  receives[me] = false;
#endif
  unapplied[me] = false;
  intact[me] = true;
  writer[me] = true;
  step[me] = idle
}

#define peer_has_all_mine (lacks[me] || !lacks[peer])
#ifdef NO_COMPARISON
#define may_replicate true
#else
#define may_replicate peer_has_all_mine
#endif
#ifdef NO_SYNC_BEFORE_RELEASE
#define may_release true
#else
#define may_release peer_has_all_mine
#endif
#define may_claim (holder == NOBODY || holder == me)
#define is_idle (runs(me) && step[me] == idle)

proctype node(bit me) {
end:
  do
  /* A client's write is acknowledged. */
  :: d_step { runs(me) && writer[me] && (alone[me] || replicates_to(peer)) ->
       assert(!lacks[me]);
       assert(!can_acknowledge(peer));
       if
       :: alone[me] -> lacks[peer] = true
       :: else -> lacks[peer] = false; unapplied[peer] = true
       fi }
  :: d_step { runs(me) && unapplied[me] -> unapplied[me] = false }

  /* A standby compares itself with the writer, and catches up. */
  :: d_step { is_idle && connected && !writer[me] && writer[peer] && may_replicate ->
       unapplied[me] = unapplied[me] || lacks[me]; lacks[me] = lacks[me] && lacks[peer]; receives[me] = true; intact[me] = true }

  /* Demotion. MariaDB acknowledges the commits that wait when semi-sync is switched off, so clients are cut off first. */
  :: d_step { is_idle && writer[me] ->
#ifdef NO_CUT_OFF_CLIENTS
       lacks[peer] = lacks[peer] || !replicates_to(peer);
#endif
       writer[me] = false; alone[me] = false }

#ifdef TIMEOUT
  :: d_step { runs(me) && writer[me] && !connected -> alone[me] = true }
  :: d_step { alone[me] && replicates_to(peer) && !lacks[peer] -> alone[me] = false }
  :: d_step { reaches_admin(me) && !writer[me] && receives[me] && (!runs(peer) || isolated[peer]) ->
       cut_power(peer); assert(!lacks[me]); open_for_writes(); alone[me] = true }
#else
  /* The writer goes on alone. */
#ifdef NO_RECORD_TO_WRITE
  :: d_step { is_idle && writer[me] -> step[me] = claimed_to_write }
#endif
  :: d_step { is_idle && writer[me] && reaches_admin(me) && may_claim -> claim(); step[me] = claimed_to_write }
  :: d_step { runs(me) && step[me] == claimed_to_write -> alone[me] = true; step[me] = idle }

  /* Promotion without the peer. */
#ifdef NO_RECORD_TO_PROMOTE
  :: d_step { is_idle && !writer[me] && intact[me] -> step[me] = claimed_to_promote }
#endif
  :: d_step { is_idle && !writer[me] && intact[me] && reaches_admin(me) && may_claim ->
       claim(); step[me] = claimed_to_promote }
  :: d_step { runs(me) && step[me] == claimed_to_promote ->
       assert(!lacks[me]); open_for_writes(); alone[me] = true;
#ifdef PROVE_TAKEOVER
       assert(!(paused[peer] && writer[peer]))
#endif
     }

  /* Promotion beside a read-only peer, after applying what it has. If the node pauses in between, it can acknowledge nothing. */
  :: d_step { is_idle && connected && !writer[me] && !writer[peer] ->
       lacks[me] = lacks[me] && lacks[peer]; assert(!lacks[me]); step[me] = promoting_beside }
  :: d_step { runs(me) && step[me] == promoting_beside -> open_for_writes() }

  /* The holder waits for its peer again, sees that the peer has everything, and only then releases the record. */
  :: d_step { is_idle && holder == me ->
#ifndef NO_WAIT_BEFORE_COMPARING
       alone[me] = false;
#endif
       step[me] = waiting_again }
  :: d_step { step[me] == waiting_again && connected && may_release -> step[me] = compared }
  :: d_step { step[me] == compared && reaches_admin(me) && holder == me -> alone[me] = false; holder = NOBODY; step[me] = idle }
  :: d_step { runs(me) && step[me] != idle -> step[me] = idle }

  :: d_step { may_fail(LATE_REQUEST) && is_idle -> faults++; late_claim[me] = true }
  :: d_step { may_fail(LATE_REQUEST) && step[me] == compared -> faults++; late_release[me] = true; step[me] = idle }
  :: d_step { late_claim[me] && !admin_down && may_claim -> late_claim[me] = false; claim() }
  :: d_step { late_release[me] && !admin_down && holder == me -> late_release[me] = false; holder = NOBODY }
#endif

  :: d_step { may_fail(POWER) && !off[me] -> faults++; cut_power(me) }
  :: d_step { may_fail(PAUSE) && runs(me) -> faults++; paused[me] = true }
  :: d_step { may_fail(ISOLATION) && !isolated[me] -> faults++; isolated[me] = true }
  :: d_step { off[me] -> off[me] = false }
  :: d_step { paused[me] -> paused[me] = false }
  :: d_step { isolated[me] -> isolated[me] = false }
  od
}

init {
  atomic { writer[0] = true; receives[1] = true; intact[0] = true; intact[1] = true; run node(0); run node(1) }
end:
  do
  :: d_step { may_fail(LINK) && !link_down -> faults++; link_down = true }
  :: d_step { link_down -> link_down = false }
  :: d_step { may_fail(ADMIN) && !admin_down -> faults++; admin_down = true }
  :: d_step { admin_down -> admin_down = false }
  /* admin1 comes back rebuilt, without its record, and grants nothing. */
  :: d_step { admin_down -> admin_down = false;
#ifdef NO_REFUSAL_AFTER_REBUILD
       holder = NOBODY
#else
       holder = UNKNOWN
#endif
     }
  od
}
