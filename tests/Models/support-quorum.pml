/*
 * A group that changes its three voters while a read is being confirmed (docs/internals/consensus.md, "Confirming reads").
 * Property: no later leader had been elected when the caller made a confirmed read.
 *
 * Node 0 leads the first term. The model relies on support-pair.pml: the leader can count a follower only if that follower was still in the term
 * when the read was made. That also holds for a caller that counts stamps after the leader's own checks. Any node may campaign at any time, and any
 * message may be lost. Each FAULT_ macro plants a bug that the search must find.
 */
#define NODES 5
#define OLD 0
#define JOINT 1
#define NEW 2

#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define OLD_VOTERS 7
#define IS_QUORUM(set, config) \
  (((config) == NEW || COUNT((set) & OLD_VOTERS) >= 2) && ((config) == OLD || COUNT((set) & newVoters) >= 2))
#define IS_VOTER(n, config) (((config) != NEW && HAS(OLD_VOTERS, n)) || ((config) != OLD && HAS(newVoters, n)))

byte newVoters;
byte logged[NODES];  /* the latest configuration in each log */
byte votes[NODES];   /* the voters of each candidate of the second term */
byte left;           /* the nodes that have left the first term */
byte committed;
bool hasLaterLeader;

bool isMade, hasArrived, hadLaterLeader;
byte readConfig, mayCount;

active proctype Group() {
  byte n, m, holders;
  /* The change replaces one follower, both followers, or the leader and a follower. */
  if
  :: newVoters = 11
  :: newVoters = 25
  :: newVoters = 28
  fi;
end:
  do
  /* The leader appends the next configuration, replicates it, and commits it. */
  :: atomic { !HAS(left, 0) && committed == logged[0] && logged[0] < NEW -> logged[0]++ }
  :: atomic { select(n : 1 .. 4); if :: !HAS(left, n) && logged[n] < logged[0] -> logged[n]++ :: else fi; n = 0 }
  :: atomic {
       !HAS(left, 0) && committed < logged[0] ->
       for (n : 0 .. 4) { holders = holders | ((logged[n] == logged[0]) << n) }
       if :: IS_QUORUM(holders, logged[0]) -> committed = logged[0] :: else fi;
       n = 0; holders = 0
     }

  /* Node n votes for candidate m, which has voted for itself first and has at least n's log. */
  :: atomic {
       select(n : 0 .. 4); select(m : 0 .. 4);
       if
       :: !HAS(left, n) && (n == m || HAS(votes[m], m)) && logged[m] >= logged[n] ->
          left = left | (1 << n);
          votes[m] = votes[m] | (1 << n);
          hasLaterLeader = hasLaterLeader || IS_QUORUM(votes[m], logged[m])
       :: else
       fi;
       n = 0; m = 0
     }

#ifdef FAULT_STAMP_BEFORE_REQUEST
  :: atomic { mayCount == 0 -> mayCount = 31 & ~left }
  :: atomic { !isMade && mayCount != 0 -> isMade = true; hadLaterLeader = hasLaterLeader }
#else
  :: atomic { !isMade -> isMade = true; hadLaterLeader = hasLaterLeader; mayCount = 31 & ~left }
#endif
  /* The read arrives. It uses the voters of a configuration that the leader has had at some time, because that is published late. */
  :: atomic {
       isMade && !hasArrived -> hasArrived = true;
       if
       :: readConfig = OLD
       :: committed == NEW && IS_VOTER(0, NEW) -> readConfig = NEW
#ifdef FAULT_NEW_VOTERS_DURING_JOINT
       :: logged[0] == JOINT -> readConfig = NEW
#endif
       fi
     }
  /* A quorum has responded. The leader checks its own term and configuration afterward. */
  :: atomic {
#if defined(FAULT_NO_CONFIG_CHECK)
       hasArrived && !HAS(left, 0) && IS_QUORUM(mayCount, readConfig)
#elif defined(FAULT_NO_TERM_CHECK)
       hasArrived && logged[0] == readConfig && IS_QUORUM(mayCount | 1, readConfig)
#elif defined(FAULT_NEW_VOTERS_DURING_JOINT)
       hasArrived && !HAS(left, 0) && logged[0] <= readConfig && IS_QUORUM(mayCount, readConfig)
#else
       hasArrived && !HAS(left, 0) && logged[0] == readConfig && IS_QUORUM(mayCount, readConfig)
#endif
       -> assert(!hadLaterLeader)
     }
  od
}
