### The texts that the code writes for the screens in crates/console/templates/retention.

## dispositions.rs

disposition-waits-for-approval = Waits for approval
disposition-in-its-grace-period = In its grace period
disposition-being-destroyed = Being destroyed
disposition-done = Done
disposition-grace-explained = The second approval starts a grace period (days: { $days }), during which the destruction can still be cancelled.
disposition-open-cases = These cases are still open, so check whether they need their evidence: { $cases }
disposition-cancelled-earlier = An earlier destruction of some of this evidence was cancelled: { $earlier }
disposition-kept-count = Kept: { $count }
disposition-disposition = Disposition
disposition-items = Items
disposition-proposed-by = Proposed by
disposition-proposed = Proposed
disposition-upgrading = This page is available when all servers are upgraded. Try again later.
disposition-destroyed = Destroyed
disposition-kept = Kept
disposition-to-be-destroyed = To be destroyed
disposition-no-certificate = There is a certificate only when a disposition is done and has destroyed evidence.
disposition-nothing-destroyed = Nothing was destroyed
disposition-none-proposed = Nothing was proposed for destruction yet.
disposition-kept-retained = Kept: longer retention
disposition-kept-held = Kept: under a hold

## expiring.rs

expiring-keep-longer = Keep longer
expiring-expires = Expires
expiring-nothing-expires-within-30-days = Nothing expires within 30 days.

## holds.rs

holds-all-matching = All evidence that matches its conditions
holds-releases-waiting = Releases that must still be confirmed under Approvals: { $count }.
holds-released-count = Holds released: { $count }.
