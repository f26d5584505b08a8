/*
 * Whether a pair of databases serves, for the model checker Spin. takeover.pml lets nodes try anything at any time, and so proves that
 * no write is lost. Here they do only what Corosync, Pacemaker and the sync guard would do, until nothing is left to do; then a node
 * must serve if it has every write, can know that, and reaches its peer or admin1. Faults begin and end at any moment, one at a time.
 *
 * Quorum follows are_we_quorate in Corosync 3.1.9 (exec/votequorum.c), and the vote follows qnetd-algo-ffsplit.c of corosync-qdevice.
 * Each OLD_… puts back a rule that kept a healthy node from serving. STANDBY_OFF and ADMIN_GONE limit the faults.
 */
#ifndef FAULTS
#define FAULTS 5
#endif
/* More steps than this after the last fault mean that the nodes go round in circles. */
#define PATIENCE 30

#define other(n) (1 - (n))
#define peer other(me)
#define connected (!off[0] && !off[1] && !link_down)
#define reaches_admin(n) (!off[n] && !isolated[n] && !admin_down)
#define count_votes(n) (1 + connected + (reaches_admin(n) && (connected || vote == n)))
#define is_behind(n) (ahead[other(n)] && !ahead[n])
#ifdef OLD_HEURISTICS
#define passes(n) (started[n] && complete[n] && !is_behind(n))
#else
#define passes(n) ((complete[n] || is_behind(other(n))) && !is_behind(n))
#endif
/* Better heuristics win. At a tie, the vote stays where it is. */
#define wins(n) (reaches_admin(n) && (!reaches_admin(other(n)) || (passes(n) && !passes(other(n)))))
#define is_granted(n) (!off[n] && count_votes(n) >= (waits_for_all[n] -> 3 : 2))
#define acts(n) (!off[n] && quorate[n] && is_granted(n))
#define serves(n) (writer[n] && (alone[n] || (connected && started[other(n)] && !lacks[other(n)])))
#define should_serve(n) (!off[n] && !lacks[n] && (connected || (reaches_admin(n) && complete[n] && !ahead[other(n)])))

byte faults, steps;
bool off[2], isolated[2], link_down, admin_down;

bit vote;              /* Who gets the vote of admin1 while the nodes do not see each other. */
bool quorate[2], waits_for_all[2];
bool must_fence[2];    /* Pacemaker has lost its peer, or has not seen it since it started. */
bool started[2];       /* MariaDB runs. */
bool writer[2], last_writer[2], alone[2], ahead[2];
bool lacks[2];         /* It lacks an acknowledged write. */
bool complete[2];      /* It has caught up since MariaDB started, or was the last writer. */

inline stop_services(n) {
  started[n] = false; writer[n] = false; alone[n] = false; complete[n] = last_writer[n]
}

inline cut_power(n) {
  stop_services(n); quorate[n] = false; must_fence[n] = true; must_fence[other(n)] = must_fence[other(n)] || connected;
#ifdef OLD_WAIT_FOR_ALL
  waits_for_all[n] = true
#endif
}

inline promote(me) {
  assert(!lacks[me] && !serves(peer));
  writer[me] = true; last_writer[me] = true; complete[me] = true; last_writer[peer] = last_writer[peer] && !connected
}

inline count_step() { steps++; assert(steps < PATIENCE) }

proctype node(bit me) {
end:
  do
  :: d_step { !connected && vote != me && wins(me) -> count_step(); vote = me }
  :: d_step { !quorate[me] && is_granted(me) -> count_step(); quorate[me] = true; waits_for_all[me] = false }
  :: d_step { quorate[me] && !is_granted(me) -> count_step(); quorate[me] = false; stop_services(me);
#ifdef OLD_WAIT_FOR_ALL
       waits_for_all[me] = true
#endif
     }
  :: d_step { connected && must_fence[me] -> count_step(); must_fence[me] = false }
  /* The peer boots again, unless a fault keeps it off. */
  :: d_step { acts(me) && !connected && must_fence[me] -> count_step(); cut_power(peer); must_fence[me] = false }
  :: d_step { acts(me) && !must_fence[me] && !started[me] -> count_step(); started[me] = true }

  :: d_step { acts(me) && connected && started[me] && writer[peer] && (lacks[me] || !complete[me]) ->
       count_step(); lacks[me] = false; complete[me] = true }
  /* Beside a read-only peer, a node is promoted once it has all that the peer has. */
  :: d_step { acts(me) && connected && started[me] && started[peer] && !writer[0] && !writer[1] && !lacks[me] ->
       count_step(); promote(me) }
  :: d_step { acts(me) && !connected && !must_fence[me] && started[me] && !writer[me] && complete[me] && !ahead[peer] ->
       count_step(); ahead[me] = true; promote(me) }

  :: d_step { acts(me) && writer[me] && !serves(me) && reaches_admin(me) && !ahead[peer] ->
       count_step(); ahead[me] = true; alone[me] = true }
  :: d_step { alone[me] && !connected && !lacks[peer] -> count_step(); assert(!lacks[me]); lacks[peer] = true }
  :: d_step { ahead[me] && connected && started[peer] && !lacks[peer] && reaches_admin(me) ->
       count_step(); alone[me] = false; ahead[me] = false }
  od
}

#if defined(STANDBY_OFF)
#define may_cut_power(n) (n == 1)
#define may_cut_link false
#define may_isolate false
#elif defined(ADMIN_GONE)
#define may_cut_power(n) false
#define may_cut_link true
#define may_isolate false
#else
#define may_cut_power(n) true
#define may_cut_link true
#define may_isolate true
#endif

inline begin_fault() { faults++; steps = 0 }

inline change_machine(me) {
  if
  :: d_step { faults < FAULTS && may_cut_power(me) && !off[me] -> begin_fault(); cut_power(me); off[me] = true }
  :: d_step { faults < FAULTS && may_isolate && !isolated[me] -> begin_fault(); isolated[me] = true }
  :: d_step { off[me] -> steps = 0; off[me] = false }
  :: d_step { isolated[me] -> steps = 0; isolated[me] = false }
  fi
}

init {
  atomic {
    quorate[0] = true; quorate[1] = true; started[0] = true; started[1] = true; complete[0] = true; complete[1] = true;
    writer[0] = true; last_writer[0] = true; run node(0); run node(1)
  }
  do
  :: change_machine(0)
  :: change_machine(1)
  :: d_step { faults < FAULTS && may_cut_link && !link_down -> begin_fault();
       must_fence[0] = must_fence[0] || connected; must_fence[1] = must_fence[1] || connected; link_down = true }
  :: d_step { link_down -> steps = 0; link_down = false }
  :: d_step { faults < FAULTS && !admin_down -> begin_fault(); admin_down = true }
#ifndef ADMIN_GONE
  :: d_step { admin_down -> steps = 0; admin_down = false }
#endif
  /* From here on, the faults stay as they are. */
  :: break
  od;
  timeout;
  bool is_needless_outage = (should_serve(0) || should_serve(1)) && !serves(0) && !serves(1);
  assert(!is_needless_outage)
}
