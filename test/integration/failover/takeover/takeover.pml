/*
 * Takeovers in a pair, for the model checker Spin: the protocol of src/cluster/pair/programs/sync. There is no clock, so every
 * timeout can end at any moment, and no quorum, so either node may try to fence the other at any time.
 *
 * STORAGE makes it a pair of disks instead of databases. Each NO_… takes one guard out. TIMEOUT replaces the sync record by
 * plain semi-synchronous replication: the writer stops waiting after a while, and the standby is promoted once the writer is off.
 * RETIREMENT lets the bot retire the pair at any moment, beside two faults.
 *
 * Assumed: Pacemaker promotes a node only if its peer is demoted, off or fenced; and a node without its peer is demoted, for lack
 * of quorum, before admin1 is rebuilt. Only safety is checked; quorum.pml has availability. Lost disks and people who accept a loss are left out.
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
#if defined(NO_LOOK_AT_BOOT) || defined(NO_SAVED_RETIREMENT)
#define RETIREMENT
#endif
#if defined(RETIREMENT) && !defined(FAULTS)
#define FAULTS 2
#endif
#ifndef FAULTS
#define FAULTS 3
#endif

#define peer (1 - me)
#define runs(n) (!off[n] && !paused[n])
#define connected (runs(0) && runs(1) && !link_down && !isolated[0] && !isolated[1] && !blocks[0] && !blocks[1])
#define reaches_admin(n) (runs(n) && !isolated[n] && !admin_down)
#define replicates_to(n) (connected && receives[n])
#define can_acknowledge(n) (writer[n] && (alone[n] || (receives[1 - n] && !blocks[1 - n])))
#define may_fail(kind) (faults < FAULTS && (KINDS & kind))

byte faults;
bool off[2], paused[2], isolated[2], link_down, admin_down;

bool writer[2];
bool alone[2];     /* It acknowledges writes without its peer. */
bool receives[2];  /* It confirms the writes of its peer. */
bool unapplied[2]; /* It has confirmed writes that are only in its relay log, which a restart drops. */
bool complete[2];  /* It still has all that it confirmed. Only a writer knows that after a restart. */
bool lacks[2];     /* It lacks an acknowledged write. Nodes learn this only by comparing. */
bool crashed[2];   /* It was the writer when it lost power, and has not recovered its binary log yet. */
bool blocks[2];    /* It has fenced its peer without Linode. */

/* The record on admin1, and what each guard remembers of it. */
bool ahead[2], fenced[2], has_claim[2];
bool reclaimed[2]; /* It has told a rebuilt admin1 that it still holds its claim. */
bool late_claim[2], late_release[2]; /* Requests that timed out and may still arrive. */

#ifdef RETIREMENT
bool retired;      /* admin1 says so to each guard that asks. */
bool closed[2];    /* It has run the script: no client reaches it. Its pair goes on as before. */
bool must_know[2]; /* It has heard of the retirement, or has booted while it could have asked. */
#define has_clients(n) (!closed[n])
#else
#define has_clients(n) true
#endif

/* What a node has done of a procedure with several steps. It follows one at a time. */
mtype = { idle, promoting_alone, promoting_beside, waiting_again, compared };
mtype step[2] = idle;

#ifdef STORAGE
#define has_relay_log false
#else
#define has_relay_log true
#endif

#define peer_has_all_mine (lacks[me] || !lacks[peer])
#define is_idle (runs(me) && step[me] == idle)
#define is_passive(n) (!writer[n] && step[n] != promoting_alone && step[n] != promoting_beside)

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
#ifdef NO_RECORD_TO_WRITE
#define may_go_alone true
#else
#define may_go_alone has_claim[me]
#endif
#define may_claim (!ahead[peer] && !fenced[me])
#ifdef NO_RECORD_TO_PROMOTE
#define may_promote true
#else
#define may_promote may_claim
#endif

#ifdef NO_WRITER_TO_ROLL_BACK
#define has_successor (ahead[peer] && !ahead[me])
#else
#define has_successor (ahead[peer] && !ahead[me] && writer[peer])
#endif

inline cut_power(n) {
  crashed[n] = has_relay_log && (crashed[n] || writer[n]);
  off[n] = true;
  lacks[n] = lacks[n] || unapplied[n];
#ifndef NO_CATCH_UP_AFTER_RESTART
  complete[n] = writer[n];
#endif
#ifdef NO_SAVED_RETIREMENT
  closed[n] = false;
#endif
  paused[n] = false;
  writer[n] = false;
  alone[n] = false;
  receives[n] = false;
  unapplied[n] = false;
  has_claim[n] = false;
  blocks[n] = false;
  step[n] = idle
}

/* The guard looks at the record before Corosync starts. */
inline boot() {
  off[me] = false;
#ifdef RETIREMENT
  must_know[me] = must_know[me] || (retired && reaches_admin(me));
#ifndef NO_LOOK_AT_BOOT
  closed[me] = closed[me] || (retired && reaches_admin(me));
#endif
#endif
  crashed[me] = false
}

inline claim() {
  ahead[me] = true;
#ifndef NO_RECORD_VERSION
  /* Each claim gives the record a new version, and a release names the one that it ends. */
  late_release[me] = false
#endif
}

inline open_for_writes() {
  unapplied[me] = false;
  complete[me] = true;
  writer[me] = true;
  step[me] = idle
}

proctype node(bit me) {
end:
  do
  /* A client's write is acknowledged. */
  :: d_step { runs(me) && writer[me] && has_clients(me) && (alone[me] || replicates_to(peer)) ->
#ifdef RETIREMENT
       assert(!must_know[me]);
#endif
       assert(!lacks[me]);
       assert(!can_acknowledge(peer));
       if
       :: alone[me] -> lacks[peer] = true
       :: else -> lacks[peer] = false; unapplied[peer] = has_relay_log
       fi }
  :: d_step { runs(me) && unapplied[me] -> unapplied[me] = false }

#ifdef RETIREMENT
  /* The guard hears it from admin1, or the bot reaches the node, which it may do whether admin1 is there or not. */
  :: d_step { runs(me) && retired && !closed[me] -> closed[me] = true; must_know[me] = true }
#endif

  /* A standby compares itself with the writer, and catches up. Then the writer replicates from it, too. */
  :: d_step { is_idle && connected && !writer[me] && writer[peer] && may_replicate ->
       unapplied[me] = has_relay_log && (unapplied[me] || lacks[me]);
       lacks[me] = lacks[me] && lacks[peer]; receives[me] = true; complete[me] = true }
  :: d_step { is_idle && connected && writer[me] && !writer[peer] -> receives[me] = true }

  /* Demotion. MariaDB acknowledges the commits that wait when semi-sync is switched off, so it is killed instead. */
  :: d_step { is_idle && writer[me] ->
#ifdef NO_CUT_OFF_CLIENTS
       lacks[peer] = lacks[peer] || !replicates_to(peer);
#endif
       writer[me] = false; alone[me] = false }

#ifdef TIMEOUT
  :: d_step { runs(me) && writer[me] && !connected -> alone[me] = true }
  :: d_step { alone[me] && replicates_to(peer) && !lacks[peer] -> alone[me] = false }
  :: d_step { reaches_admin(me) && !writer[me] && receives[me] && (!runs(peer) || isolated[peer]) ->
       cut_power(peer); assert(!lacks[me]); receives[me] = false; open_for_writes(); alone[me] = true }
#else
  /* The writer goes on alone. */
  :: d_step { is_idle && writer[me] && reaches_admin(me) && may_claim -> claim(); has_claim[me] = true }
  :: d_step { is_idle && writer[me] && may_go_alone -> alone[me] = true }

  /* Fencing without Linode. The peer is let in again once it was off, or admin1 has forgotten it. */
  :: d_step { is_idle && complete[me] && reaches_admin(me) && may_claim ->
       claim(); has_claim[me] = true; fenced[peer] = true; blocks[me] = true }
  :: d_step { fenced[me] && !admin_down ->
#ifndef NO_RESTART_AFTER_FENCING
       cut_power(me);
#endif
       fenced[me] = false }
  :: d_step { blocks[me] && reaches_admin(me) && !fenced[peer] -> blocks[me] = false }
  :: d_step { blocks[me] && runs(me) && is_passive(me) -> blocks[me] = false }

  /* Promotion without the peer. */
  :: d_step { is_idle && !writer[me] && (is_passive(peer) || blocks[me]) && complete[me] && reaches_admin(me) && may_promote ->
       claim(); has_claim[me] = true; step[me] = promoting_alone }
  :: d_step { runs(me) && step[me] == promoting_alone ->
       assert(!lacks[me]); receives[me] = false; open_for_writes();
#ifdef NO_BLOCKING
       blocks[me] = false;
#endif
#ifdef PROVE_TAKEOVER
       assert(!(paused[peer] && writer[peer]))
#endif
     }

  /* Promotion beside a demoted peer, after applying what it has. It needs no admin1. */
  :: d_step { is_idle && connected && !writer[me] && is_passive(peer) ->
       lacks[me] = lacks[me] && lacks[peer]; assert(!lacks[me]); step[me] = promoting_beside }
  :: d_step { runs(me) && step[me] == promoting_beside -> open_for_writes() }

  /* A node waits for its peer again, sees that the peer has everything, and only then takes itself off the record. */
  :: d_step { is_idle && ahead[me] && reaches_admin(me) && !fenced[peer] ->
#ifndef NO_WAIT_BEFORE_COMPARING
       alone[me] = false;
#endif
       step[me] = waiting_again }
  :: d_step { step[me] == waiting_again && connected && may_release ->
#ifndef NO_FORGETTING_BEFORE_RELEASE
       has_claim[me] = false;
#endif
       step[me] = compared }
  :: d_step { step[me] == compared && reaches_admin(me) ->
       alone[me] = false; has_claim[me] = false; ahead[me] = false; step[me] = idle }
  :: d_step { runs(me) && step[me] != idle -> step[me] = idle }

  /* A rebuilt admin1 learns its old record from the node that still holds its claim. The mark on the other one matters only after an accepted loss. */
  :: d_step { is_idle && reaches_admin(me) && ahead[0] && ahead[1] && has_claim[me] -> reclaimed[me] = true }
  :: d_step { is_idle && reaches_admin(me) && ahead[0] && ahead[1] && reclaimed[peer] -> ahead[me] = false }

  :: d_step { may_fail(LATE_REQUEST) && is_idle -> faults++; late_claim[me] = true }
  :: d_step { may_fail(LATE_REQUEST) && step[me] == compared -> faults++; late_release[me] = true; step[me] = idle }
  :: d_step { late_claim[me] && !admin_down && may_claim -> late_claim[me] = false; claim() }
  :: d_step { late_release[me] && !admin_down -> late_release[me] = false; ahead[me] = false }
#endif

  :: d_step { may_fail(POWER) && !off[me] -> faults++; cut_power(me) }
  :: d_step { may_fail(PAUSE) && runs(me) -> faults++; paused[me] = true }
  :: d_step { may_fail(ISOLATION) && !isolated[me] -> faults++; isolated[me] = true }
  :: d_step { off[me] -> boot() }
  /* Crash recovery rolls back the last commits, and acknowledged ones may be among them. The peer must have those for good. */
  :: d_step { off[me] && crashed[me] && has_successor ->
       assert(!lacks[peer] && !unapplied[peer]); lacks[me] = true; boot() }
  :: d_step { paused[me] -> paused[me] = false }
  :: d_step { isolated[me] -> isolated[me] = false }
  od
}

#define has_lost_quorum(n) (!blocks[n] || is_passive(n))

init {
  atomic { writer[0] = true; receives[1] = true; complete[0] = true; complete[1] = true; run node(0); run node(1) }
end:
  do
  :: d_step { may_fail(LINK) && !link_down -> faults++; link_down = true }
#ifdef RETIREMENT
  :: d_step { !retired && !admin_down -> retired = true }
#endif
  :: d_step { link_down -> link_down = false }
  :: d_step { may_fail(ADMIN) && !admin_down -> faults++; admin_down = true }
  :: d_step { admin_down -> admin_down = false }
  /* admin1 comes back rebuilt, without its record. Either node may be ahead. */
  :: d_step { admin_down && has_lost_quorum(0) && has_lost_quorum(1) ->
       admin_down = false; fenced[0] = false; fenced[1] = false; blocks[0] = false; blocks[1] = false;
       late_release[0] = false; late_release[1] = false; reclaimed[0] = false; reclaimed[1] = false;
#ifdef NO_REFUSAL_AFTER_REBUILD
       ahead[0] = false; ahead[1] = false
#else
       ahead[0] = true; ahead[1] = true
#endif
     }
  od
}
