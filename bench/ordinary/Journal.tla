---- MODULE Journal ----
\* A history, three symmetric sets, and a CHOOSE that has exactly one candidate.
EXTENDS Naturals, Sequences, TLC
CONSTANTS Users, Files, Texts, Most
VARIABLES journal, open
Init == journal = <<>> /\ open = {}
Note(e) == Len(journal) < Most /\ journal' = Append(journal, e)
Logins(u) == {i \in DOMAIN journal : journal[i].user = u /\ journal[i].what = "login"}
LoginOf(u) == CHOOSE i \in Logins(u) : TRUE
Login(u) == Logins(u) = {} /\ Note([what |-> "login", user |-> u]) /\ open' = open \cup {u}
Save(u, f, t) == u \in open /\ Note([what |-> "save", user |-> u, file |-> f, text |-> t]) /\ UNCHANGED open
Logout(u) == u \in open /\ Note([what |-> "logout", user |-> u]) /\ open' = open \ {u}
Next == \E u \in Users : Login(u) \/ Logout(u) \/ \E f \in Files, t \in Texts : Save(u, f, t)
LoginFirst == \A i \in DOMAIN journal : LoginOf(journal[i].user) <= i
Alike == Permutations(Users) \cup Permutations(Files) \cup Permutations(Texts)
====
