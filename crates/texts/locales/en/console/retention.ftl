### The texts of crates/console/templates/retention.

## Several screens

holds-title = Legal holds
hold-release = Release

## certificate.html

destruction-numbered-title = Certificate of destruction { $id }
destruction-back-to-disposition = Back to the disposition
destruction-title = Certificate of destruction
destruction-statement = The evidence below had reached the end of its retention and was under no legal hold. After two approvals and a grace period, its content and its keys were deleted from the store.
destruction-items = Items
destruction-totals = { $count }, { $size }
destruction-completed = Completed
destruction-not-destroyed = Not destroyed
destruction-excluded = { $count } of the proposed items, because of a hold or a longer retention
destruction-incomplete = This copy is incomplete. Items of the disposition that are classified above your clearance: { $count }
destruction-proposal-and-approvals = Proposal and approvals
destruction-signer-part = Part
destruction-name = Name
destruction-reason = Reason
destruction-signature = Signature
destruction-proposed = Proposed
destruction-approved = Approved
destruction-destroyed-evidence = Destroyed evidence
destruction-row-number = No.
destruction-log-entry = Custody log entry { $index }
destruction-retention-ended = Retention ended
destruction-remains = The custody log remains. This certificate does not cover copies that were made earlier. Backups can have the encrypted keys until { $time }
destruction-seal = { $agency } (seal)

## disposition.html

disposition-title = Disposition { $id }
disposition-certificate = Certificate
disposition-proposal = Proposal
disposition-needs-approvals = It needs the approval of a unit head and of an auditor. They find it under Approvals.
disposition-cancelled = Cancelled
disposition-destruction = Destruction
disposition-grace-ends = End of the grace period: { $time }
disposition-grace-hint = Custos destroys the evidence by itself after the grace period. To keep a single item, place a hold on it before then.
disposition-destroyed-count = Destroyed: { $count }/{ $total }
disposition-executing-hint = If this takes long, a disk is unreachable or a bucket locks the data. Tell an administrator.
disposition-end-of-retention = End of retention
disposition-sealed-at = Sealed { $time }
disposition-withheld = Further items, which are classified above your clearance: { $count }
disposition-approve-warning = Destroyed evidence cannot be restored.

## disposition_parts.html

disposition-cancel-destruction = Cancel the destruction
disposition-cancel-hint = All of its evidence is kept, and can be proposed again later.
disposition-own-proposals = My last proposals for destruction

## dispositions.html

dispositions-title = Dispositions
dispositions-expiring-evidence = Expiring evidence
dispositions-intro = A custodian proposes expired evidence. A unit head and an auditor approve. After a grace period, Custos destroys it, and you can print the certificate.

## expiring.html

expiring-title = Expiring evidence
expiring-dispositions-and-certificates = Dispositions and certificates
expiring-intro = Nothing is destroyed without a proposal and two approvals. Evidence under a hold or in a disposition is not listed.
expiring-expired = Expired
expiring-empty = No expired evidence waits for a decision.
expiring-expired-hint = A custodian selects items, and proposes their destruction.
expiring-expires-within-30-days = Expires within 30 days
expiring-coming-hint = These items can be proposed for destruction when they have expired.
expiring-extend-retention = Extend the retention
expiring-extend = Extend
expiring-keep-until = Keep until
expiring-extend-hint = A retention can never be shortened again.

## hold_parts.html

hold-release-requested = Release requested
hold-what-it-covers = What it covers
hold-next-review-at = Next review { $time }
hold-continue = Continue
hold-request-release = Request release
hold-request-release-of-hold = Request the release of the hold
hold-request = Request
hold-request-hint = The hold stays until a unit head or an auditor has approved. Some reasons, such as a lawsuit, need two of them.
hold-why-release = Why is it no longer needed?
hold-record-review-of-hold = Record the review of the hold
hold-why-continue = Why is it still needed?
hold-next-review-optional = Next review (optional)
hold-second-person = For some reasons, such as a lawsuit, another unit head or auditor must then confirm the release under Approvals.
hold-place-legal-hold = Place a legal hold
hold-place-hint = Nothing under a hold can be destroyed until the hold is released.

## holds.html

holds-release-selected = Release the selected
holds-intro = Nothing under a hold can be destroyed. A hold is placed on the page of evidence or of a case. A unit head or an auditor releases it, and a custodian can request that.
holds-empty = No hold is active.
holds-hold = Hold
holds-covers = Covers
holds-placed-by = Placed by
holds-next-review = Next review
holds-classified = (classified)
holds-release-requested-by = { $person } has requested the release, which a unit head or an auditor must confirm.
holds-release-approved-by = { $person } has approved, and a second person must too.
holds-confirm-release = Confirm release
holds-release-holds = Release holds
holds-release-hint = Afterwards the evidence can be proposed for destruction, once its retention has ended.
