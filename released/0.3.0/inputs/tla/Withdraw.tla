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
====
