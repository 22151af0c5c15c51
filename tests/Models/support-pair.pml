/*
 * One leader and one follower of a group, and the pings between their nodes (docs/internals/consensus.md, "Confirming reads").
 * Property: if the follower counts for a read, it had not left the leader's term when the caller made that read.
 *
 * It counts by its response to the leader's ping, by its stamp on the request, or by its stamp on the response to the caller's ping.
 * The follower may leave the term at any time, which covers timeouts and leadership transfers. Any message may be delayed, duplicated or lost,
 * which covers one-way cuts. Each FAULT_ macro plants a bug that the search must find.
 */
#define MAX_INCARNATION 2
#define MAX_COUNTER 3
#define MAX_PINGS 2

/* An epoch is one number, which orders by incarnation and then by counter. 0 is no epoch. */
#define EPOCH(i, c) ((i) * 10 + (c))
#define CURRENT EPOCH(incarnation, counter)

/* The follower's node. */
byte incarnation = 1, counter = 1;
byte listed;       /* the epoch of the group's latest withdrawal, while the bounded list has it */
byte dropped;      /* the epoch of the latest withdrawal that the list has dropped */
bool hasGiven;     /* the replica has given support since it started */
bool isInTerm = true;
bool hasLostTerm;  /* a damaged disk has made the replica forget a later term */
bool hasLeft;      /* the truth: the replica has been in a later term */

/* The leader's node. */
byte recorded;     /* the support that the leader has for the group */
byte known, floor, withdrawn;
byte lastPing, inFlight;
byte readSupport, readPing;
bool hasArrived, hadLeftAtArrival;

/* A run uses either the leader's ping or a stamp, because they do not affect each other. */
bool usesStamp;
hidden byte slot;
byte named;        /* the stamp that the leader's ReadCondition names, however long ago it was derived */
byte stamp;        /* the stamp that the caller relies on */

/* The network keeps the latest two supports, and one ping and one response per number. */
byte supports[2];
byte pingKnown[MAX_PINGS + 1];
typedef Response { byte epoch; byte floor; byte withdrawn };
Response responses[MAX_PINGS + 1];

inline withdraw() {
#ifndef FAULT_NO_INCREMENT
  if
  :: hasGiven -> counter++; listed = CURRENT; hasGiven = false
  :: else
  fi
#else
  hasGiven = false
#endif
}

inline respond(n) {
  responses[n].epoch = CURRENT;
  responses[n].withdrawn = (listed > pingKnown[n] -> listed : 0);
#if defined(FAULT_NO_FLOOR)
  responses[n].floor = EPOCH(incarnation, 0)
#elif defined(FAULT_NO_INCARNATION)
  responses[n].floor = (dropped > pingKnown[n] -> dropped : 0)
#else
  responses[n].floor = (dropped > pingKnown[n] -> dropped : EPOCH(incarnation, 0))
#endif
}

inline receive(n) {
  known = responses[n].epoch;
  floor = (responses[n].floor > floor -> responses[n].floor : floor);
  withdrawn = (responses[n].withdrawn > withdrawn -> responses[n].withdrawn : withdrawn);
  inFlight = 0;
  if
  :: !usesStamp && hasArrived && n >= readPing && readSupport >= floor && readSupport >= withdrawn -> assert(!hadLeftAtArrival)
  :: else
  fi
}

inline name() {
  if
#ifdef FAULT_NAMES_WITHDRAWN_SUPPORT
  :: true ->
#else
  :: recorded >= floor && recorded >= withdrawn ->
#endif
     named = (known > recorded -> known : recorded);
     /* Nothing else of the leader matters from now on, and forgetting it keeps the search small. */
     recorded = 0; known = 0; floor = 0; withdrawn = 0; lastPing = 0; inFlight = 0; supports[0] = 0; supports[1] = 0;
     for (slot : 1 .. MAX_PINGS) { pingKnown[slot] = 0; responses[slot].epoch = 0; responses[slot].floor = 0; responses[slot].withdrawn = 0 }
  :: else
  fi
}

active proctype Cluster() {
  if
  :: usesStamp = false
  :: usesStamp = true
  fi;
end:
  do
  /* The follower responds to a heartbeat. */
#ifdef FAULT_LOST_TERM_SUPPORTS
  :: atomic { isInTerm -> hasGiven = true; supports[1] = supports[0]; supports[0] = CURRENT }
#else
  :: atomic { isInTerm && !hasLostTerm -> hasGiven = true; supports[1] = supports[0]; supports[0] = CURRENT }
#endif
  /* It votes or campaigns in a later term. */
  :: atomic { isInTerm && counter < MAX_COUNTER -> withdraw(); isInTerm = false; hasLeft = true }
  /* Its replica is deleted, and a new one continues with the same term. */
#ifdef FAULT_DELETION_KEEPS_SUPPORT
  :: atomic { hasGiven -> hasGiven = false }
#else
  :: atomic { hasGiven && counter < MAX_COUNTER -> withdraw() }
#endif
  /* Another group withdraws, which may push this group's withdrawal out of the list. */
  :: atomic { counter < MAX_COUNTER -> counter++ }
  :: atomic { listed != 0 -> dropped = listed; listed = 0 }
  /* Its node restarts, possibly with a damaged disk. */
  :: atomic {
       incarnation < MAX_INCARNATION -> incarnation++; counter = 1; listed = 0; dropped = 0; hasGiven = false;
       if
       :: skip
       :: hasLostTerm = true; isInTerm = true
       fi
     }

  /* The leader records a support, however old it is. */
  :: atomic { named == 0 && supports[0] != 0 -> recorded = supports[0] }
  :: atomic { named == 0 && supports[1] != 0 -> recorded = supports[1] }
  :: atomic {
       !usesStamp && !hasArrived && recorded != 0 -> hasArrived = true; hadLeftAtArrival = hasLeft; readSupport = recorded;
#ifdef FAULT_EARLIER_PING
       readPing = lastPing
#else
       readPing = lastPing + 1
#endif
     }
  :: atomic { usesStamp && named == 0 && recorded != 0 -> name() }
  /*
   * The follower's node stamps a read's request, or its response to a ping that the caller has sent after the read. The leader serves the read
   * before or after that. Only a read that is made after the follower has left can break the property.
   */
#ifdef FAULT_STAMP_BEFORE_REQUEST
  :: atomic { usesStamp && stamp == 0 -> stamp = CURRENT }
#else
  :: atomic { usesStamp && stamp == 0 && hasLeft -> stamp = CURRENT }
#endif
  :: atomic { hasLeft && stamp != 0 -> assert(stamp != named) }
  /* A new ping replaces the one in flight, which has timed out. */
  :: atomic { named == 0 && lastPing < MAX_PINGS -> lastPing++; inFlight = lastPing; pingKnown[lastPing] = known }
  :: atomic { lastPing >= 1 -> respond(1) }
  :: atomic { lastPing >= 2 -> respond(2) }
  :: atomic { inFlight != 0 && responses[inFlight].epoch != 0 -> receive(lastPing) }
  od
}
