------------------------------- MODULE Lease -------------------------------
(* Clients share a lock that expires. Who was paused still believes in it,  *)
(* so the storage takes writes with the newest token only.                   *)
EXTENDS Naturals

CONSTANTS Client, MaxToken, Fencing

VARIABLES holder, token, believes, newest, accepted

vars == <<holder, token, believes, newest, accepted>>

None == 0

Init ==
  /\ holder = None
  /\ token = 0
  /\ believes = [c \in Client |-> 0]
  /\ newest = 0
  /\ accepted = <<>>

Acquire(c) ==
  /\ holder = None
  /\ token < MaxToken
  /\ holder' = c
  /\ token' = token + 1
  /\ believes' = [believes EXCEPT ![c] = token + 1]
  /\ UNCHANGED <<newest, accepted>>

Expire ==
  /\ holder # None
  /\ holder' = None
  /\ UNCHANGED <<token, believes, newest, accepted>>

Write(c) ==
  /\ believes[c] > 0
  /\ Fencing => believes[c] >= newest
  /\ newest' = believes[c]
  /\ accepted' = <<newest, believes[c]>>
  /\ believes' = [believes EXCEPT ![c] = 0]
  /\ UNCHANGED <<holder, token>>

Next == Expire \/ \E c \in Client : Acquire(c) \/ Write(c)

Spec == Init /\ [][Next]_vars /\ WF_vars(Expire)

InOrder == accepted # <<>> => accepted[1] <= accepted[2]

Expires == holder # None ~> holder = None
=============================================================================
