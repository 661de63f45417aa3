### The texts that the code of several screens writes.

## page.rs

reason-withheld = (classified)
list-separator = {", "}
label-separator = {": "}
clause-separator = {"; "}
sentence-separator = {" "}
rule-r1 = Every stage must be recorded
rule-r3 = Records must be made in real time
rule-r4 = Records must show time, place and people
rule-r5 = Recording must not be interrupted
rule-r6 = Records must be true and complete
rule-r7 = Two officers must show their certificates
rule-r8 = The party must be told of the recording
rule-r9 = The scene needs video or audio
rule-r13 = Cases must be archived in time
rule-r16 = Conduct must be lawful
rule-r28 = Major decisions need a legal review
rule-r29 = The file needs its written records
rule-r31 = Electronic notices must be complete
rule-r32 = Records must not be copied or faked
rule-r33 = Landmarks, signatures and receipts are required
rule-other = The records rules must be kept
missing-record = Needs a record
missing-gap = Open gap in a recording: { $names }
missing-audio-visual = Needs video or audio
missing-document = Document: { $names }
missing-signature = Signature on: { $names }
missing-new-legal-review = A legal review of the new decision
missing-legal-review = A favourable legal review
missing-notice-details = In an electronic notice: { $names }
page-doubtful-time = Doubtful time
page-doubtful-time-reason = The clock of the server was wrong or unconfirmed.
page-video-track = video { $codec }
page-sound-track = sound { $codec }
page-time = { $year }-{ $month }-{ $day } { $clock }

## actions.rs

done-link-revoked = The link is revoked.
done-hold-uncounted = Its items cannot be counted now.
done-hold-empty = Warning: so far it covers no evidence that you may read.
done-hold-covers =
    { $count ->
        [one] It covers 1 item.
       *[other] It covers { $count } items.
    }
done-hold-reviewed = The review of hold { $id } is recorded.
done-arrival = The deadline of { $id } runs from its arrival.
done-hold-release-requested = The release of hold { $id } is requested. A unit head or an auditor decides under Approvals.
done-hold-kept = Hold { $id } stays in place.
done-destruction-cancelled = Destruction { $id } is cancelled.
done-destruction-approved = Destruction { $id } is approved. It can be cancelled until its grace period ends.
done-destruction-waits = Destruction { $id } waits for its second approval.
done-note-saved = The note is saved.
done-hold-released = Hold { $id } is released.
done-hold-release-waits = Your decision is recorded. Hold { $id } stays until its release is confirmed once more under Approvals; for reasons such as a lawsuit, by another unit head or auditor.
done-hold-placed = Hold { $id } is placed.
done-application-waits = Application { $id } waits for the approval of the unit head.
done-sample-drawn = Sample { $id } is drawn.
done-finding-opened = Finding { $id } is opened.
done-recorded-no-faults = Recorded: no faults.
done-finding-closed = Finding { $id } is closed.

## names.rs

actor-media-worker = Media worker
actor-setup = Setup
actor-operator = Operator
unit-unnamed-agency = Agency

## picker.rs

picker-no-custodian = This unit has no custodian, and neither has any above it. Ask an administrator to add one.
picker-nothing-matches = Nothing matches.
picker-many-matches = Matches: { $count }. Type more to narrow them.
picker-matches = Matches: { $count }

## tabs.rs

tab-home = Home
tab-tasks = Tasks
tab-grants = Grants
tab-holds = Holds
tab-expiring = Expiring
tab-dispositions = Dispositions
tab-reviews = Reviews
tab-statistics = Statistics
tab-people = People
tab-units = Units
tab-recorders = Recorders
tab-stations = Stations
tab-import = Import
tab-system-status = System status
tab-first-steps = First steps
tab-custody = Custody
tab-supervision = Supervision
tab-manage = Manage
