---- MODULE Mailbag ----
\* The network counts the copies of each letter, and keeps those that were delivered with the count 0.
EXTENDS Naturals, Sequences, TLC
CONSTANTS Sites, Most
VARIABLES post, stamp, content, confirmed, edits
Init == /\ post = <<>> /\ edits = 0
        /\ stamp = [s \in Sites |-> 0] /\ content = [s \in Sites |-> <<>>] /\ confirmed = [s \in Sites |-> {}]
Plus(bag, l) == IF l \in DOMAIN bag THEN [bag EXCEPT ![l] = @ + 1] ELSE bag @@ (l :> 1)
Minus(bag, l) == [bag EXCEPT ![l] = @ - 1]
Waiting(l, kind) == post[l] > 0 /\ l.kind = kind
Answer(l, ok) == post' = Plus(Minus(post, l), [kind |-> "OfferResponse", sender |-> l.receiver, receiver |-> l.sender, stamp |-> l.stamp, accepted |-> ok])
Edit(s) == /\ edits < Most /\ edits' = edits + 1
           /\ stamp' = [stamp EXCEPT ![s] = edits + 1]
           /\ content' = [content EXCEPT ![s] = Append(@, [author |-> s, stamp |-> edits + 1])]
           /\ confirmed' = [confirmed EXCEPT ![s] = {}] /\ UNCHANGED post
Offer(s, r) == LET l == [kind |-> "OfferRequest", sender |-> s, receiver |-> r, stamp |-> stamp[s], content |-> content[s]]
               IN s # r /\ stamp[s] > 0 /\ l \notin DOMAIN post /\ post' = Plus(post, l) /\ UNCHANGED <<stamp, content, confirmed, edits>>
Accept == \E l \in DOMAIN post :
            /\ Waiting(l, "OfferRequest") /\ l.stamp > stamp[l.receiver] /\ Answer(l, TRUE)
            /\ stamp' = [stamp EXCEPT ![l.receiver] = l.stamp] /\ content' = [content EXCEPT ![l.receiver] = l.content]
            /\ confirmed' = [confirmed EXCEPT ![l.receiver] = {}] /\ UNCHANGED edits
Decline == \E l \in DOMAIN post :
            Waiting(l, "OfferRequest") /\ l.stamp <= stamp[l.receiver] /\ Answer(l, FALSE) /\ UNCHANGED <<stamp, content, confirmed, edits>>
Hear == \E l \in DOMAIN post :
            /\ Waiting(l, "OfferResponse") /\ post' = Minus(post, l)
            /\ confirmed' = [confirmed EXCEPT ![l.receiver] = IF l.accepted /\ l.stamp = stamp[l.receiver] THEN @ \cup {l.sender} ELSE @]
            /\ UNCHANGED <<stamp, content, edits>>
Next == Accept \/ Decline \/ Hear \/ \E s \in Sites : Edit(s) \/ \E r \in Sites : Offer(s, r)
Honest == \A s \in Sites : \A r \in confirmed[s] : stamp[r] >= stamp[s]
NeverAll == \A s \in Sites : confirmed[s] # Sites \ {s}
====
