-------------------------------- MODULE Jobs --------------------------------
(* A queue leases jobs to workers, and takes them back from a lost worker.  *)
EXTENDS Naturals, Sequences

CONSTANTS Worker, MaxJob

VARIABLES pending, running, done

Job == 1..MaxJob

Leased(w) == {running[w][i] : i \in DOMAIN running[w]}

Submitted == pending \cup done \cup UNION {Leased(w) : w \in Worker}

Init ==
  /\ pending = {}
  /\ running = [w \in Worker |-> <<>>]
  /\ done = {}

Submit(j) ==
  /\ j \notin Submitted
  /\ pending' = pending \cup {j}
  /\ UNCHANGED <<running, done>>

Claim(w, j) ==
  /\ j \in pending
  /\ pending' = pending \ {j}
  /\ running' = [running EXCEPT ![w] = Append(@, j)]
  /\ UNCHANGED done

Finish(w) ==
  /\ running[w] # <<>>
  /\ done' = done \cup {Head(running[w])}
  /\ running' = [running EXCEPT ![w] = Tail(@)]
  /\ UNCHANGED pending

Disconnect(w) ==
  /\ pending' = pending \cup Leased(w)
  /\ running' = [running EXCEPT ![w] = <<>>]
  /\ UNCHANGED done

Next ==
  \/ \E j \in Job : Submit(j)
  \/ \E j \in Job, w \in Worker : Claim(w, j)
  \/ \E w \in Worker : Finish(w) \/ Disconnect(w)

Spec == Init /\ [][Next]_<<pending, running, done>>

NoJobIsLost == [][Submitted \subseteq Submitted']_<<pending, running, done>>
=============================================================================
