---- MODULE Withdraw ----
EXTENDS Integers
(* --algorithm Withdraw {
  variable balance = 10;
  define { NoOverdraft == balance >= 0 }
  process (Client \in 1..2) {
    Check: if (balance >= 10) {
      Pay: balance := balance - 10
    }
  }
} *)
\* BEGIN TRANSLATION
VARIABLES pc, balance

           NoOverdraft == balance >= 0

vars == << pc, balance >>

ProcSet == 1 .. 2

Init == balance = 10 /\ pc = [self \in ProcSet |-> "Check"]

Check(self) == /\ pc[self] = "Check"
               /\ IF balance >= 10
                     THEN pc' = [pc EXCEPT ![self] = "Pay"]
                     ELSE pc' = [pc EXCEPT ![self] = "Done"]
               /\ UNCHANGED balance

Pay(self) == /\ pc[self] = "Pay"
             /\ balance' = balance - 10
             /\ pc' = [pc EXCEPT ![self] = "Done"]

Client(self) == Check(self) \/ Pay(self)

Terminating == (\A self \in ProcSet : pc[self] = "Done") /\ UNCHANGED vars

Next == (\E self \in 1 .. 2 : Client(self)) \/ Terminating

Spec == Init /\ [][Next]_vars

Termination == <>(\A self \in ProcSet : pc[self] = "Done")
\* END TRANSLATION
====
