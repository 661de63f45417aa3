### The names of values. A value that belongs to several groups is listed once.

language-name = English

## Kinds of masks, and their reasons

mask-kind-face = Face
mask-kind-area = Part of the picture
mask-kind-picture = Whole picture
mask-kind-mute = Sound
mask-reason-privacy = Privacy of another person
mask-reason-minor = Protection of a minor
mask-reason-witness = Protection of a witness or informant
mask-reason-trade-secret = Trade secret
mask-reason-state-secret = State secret
mask-reason-enforcement = Confidential enforcement work

## Roles

name-developer = Developer
name-station = Station
name-playback = Playback
name-system = System
name-officer = Officer
name-auxiliary = Auxiliary
name-custodian = Custodian
name-unit-head = Unit head
name-reviewer = Reviewer
name-auditor = Auditor
name-administrator = Administrator
name-integration = Integration
name-operator = Operator
name-backup = Backup

## Kinds and classifications of evidence

name-video = Video
name-audio = Audio
name-photo = Photo
name-document = Document
name-electronic = Electronic
name-ordinary = Ordinary
name-privacy = Privacy
name-trade-secret = Trade secret
name-state-secret = State secret

## Stages, types and states of cases

name-initiation = Initiation
name-investigation = Investigation
name-review = Review
name-service = Service
name-archiving = Archiving
name-licence = Licence
name-penalty = Penalty
name-compulsion = Compulsion
name-inspection = Inspection
name-expropriation = Expropriation
name-fee = Fee
name-mediation = Mediation
name-adjudication = Adjudication
name-information-disclosure = Information disclosure
name-complaint = Complaint
name-open = Open
name-closed = Closed
name-archived = Archived

## Reasons for holds

name-objection = Objection
name-petition = Petition
name-resistance = Resistance
name-flight = Flight
name-obstruction = Obstruction
name-insult = Insult
name-attack = Attack
name-mass-incident = Mass incident
name-emergency = Emergency
name-litigation = Litigation
name-other = Other

## Grants and dispositions

name-view = View
name-copy = Copy
name-original = Original
name-pending = Pending
name-approved = Approved
name-denied = Denied
name-revoked = Revoked
name-expired = Expired
name-used-up = Used up
name-suspended = Suspended
name-void = Void
name-proposed = Proposed
name-executing = Executing
name-done = Done
name-cancelled = Cancelled

## Automatic findings

name-gap = Gap
name-overlap = Overlap
name-repeated-number = Repeated number
name-missing-number = Missing number
name-clock-jump = Clock jump
name-out-of-order = Out of order
name-late-upload = Late upload
name-clock-offset = Clock offset
name-no-capture-time = No capture time
name-no-number = No number
name-no-notice = No notice
name-equal-content = Equal content
name-two-places = Two places
name-media-mismatch = Media mismatch
name-damaged-media = Damaged media
name-missing-start = Missing start
name-missing-end = Missing end
name-no-recording = No recording
name-invalid-signature = Invalid signature
name-missing-signature = Missing signature
name-failed-read-back = Failed read back
name-missing-notes = Missing notes
name-important = Important

## Documents and legal reviews

name-acceptance-record = Acceptance record
name-on-site-record = On site record
name-decision = Decision
name-service-receipt = Service receipt
name-file-index = File index
name-captured-at = Captured at
name-recipient = Recipient
name-consent = Consent
name-screenshot = Screenshot
name-lawful = Lawful
name-unlawful = Unlawful

## Reviews

name-interrupted = Interrupted
name-no-identification = No identification
name-too-few-officers = Too few officers
name-no-landmark = No landmark
name-poor-quality = Poor quality
name-misconduct = Misconduct
name-waiting = Waiting
name-for-others = For others
name-passed = Passed
name-faulty = Faulty

## Dimensions and figures of statistics

name-unit = Unit
name-recorder = Recorder
name-case-type = Case type
name-case-state = Case state
name-stage = Stage
name-volume = Volume
name-day = Day
name-month = Month
name-items = Items
name-audio-visual = Video and audio
name-hours = Hours
name-missing-segments = Missing segments
name-unassigned = Unassigned
name-late-uploads = Late uploads
name-gaps = Gaps
name-missing-notices = Missing notices
name-failed-reviews = Failed reviews
name-cases = Cases
name-incomplete-cases = Incomplete cases
name-archives-due = Archives due
name-late-archives = Late archives
name-recorders = Recorders
name-silent-recorders = Silent recorders
name-findings = Findings
name-overdue-findings = Overdue findings
name-upload-rate = Upload rate
name-assignment-rate = Assignment rate
name-timeliness-rate = Timeliness rate
name-continuity-rate = Continuity rate
name-review-rate = Review rate
name-pass-rate = Pass rate
name-completeness-rate = Completeness rate
name-archive-rate = Archive rate
name-recorder-use = Recorder use
name-correction-rate = Correction rate

## Disks, ledger members and alarms

name-in-service = In service
name-released = Released
name-removed = Removed
name-offline = Offline
name-suspect = Suspect
name-unreachable = Unreachable
name-leader = Leader
name-follower = Follower
name-candidate = Candidate
name-learner = Learner
name-stopped = Stopped
name-error = Error
name-notice = Notice
name-witness-split = Witness split
name-witness-silent = Witness silent
name-time-stamp-silent = Time stamp silent
name-station-silent = Station silent
name-station-behind = Station behind
name-backup-stale = Backup stale
name-alarms-undelivered = Alarms undelivered
name-administrators-missing = Administrators missing

## Derived files and redactions

name-viewing-copy = Viewing copy
name-poster = Poster
name-sprite = Sprite
name-pictures = Pictures
name-transcript = Transcript
name-correction = Correction
name-detection = Detection
name-proposals = Proposals
name-redaction = Redaction
name-redacted-copy = Redacted copy
name-to-redact = To redact
name-to-release = To release
name-to-deliver = To deliver
name-not-examined = Not examined
name-late-start = Late start
name-picture-gap = Picture gap
name-uneven-sound = Uneven sound
name-several-tracks = Several tracks
name-size-change = Size change
name-wrong-length = Wrong length

## Causes of tasks

name-to-ordinary = To ordinary
name-to-privacy = To privacy
name-to-trade-secret = To trade secret
name-no-location = No location
name-no-officers = No officers
name-no-copy = No copy
name-check-failed = Check failed
name-check-due = Check due
name-ambiguous = Ambiguous
name-not-permitted = Not permitted
name-rule-withdrawn = Rule withdrawn
name-officer-changed = Officer changed

## Fields of a descriptor

name-kind = Kind
name-captured-until = Captured until
name-officers = Officers
name-case = Case
name-location = Location
name-note = Note
name-file-name = File name
name-media-type = Media type
name-recording = Recording
name-sequence = Sequence
name-notice-at-ms = Notice at ms
name-device-ahead-ms = Device ahead ms
name-station-at = Station at
name-classification = Classification
name-source = Source
name-signed-by = Signed by
name-landmark = Landmark
name-routine = Routine
name-recorder-signature = Recorder signature

## The inventory of a case

name-withheld = Withheld
name-reassigned = Reassigned

## Custody events

name-genesis = Genesis
name-upload-opened = Upload opened
name-sealed = Sealed
name-upload-aborted = Upload aborted
name-viewed = Viewed
name-rejected = Rejected
name-cluster-changed = Cluster changed
name-damage-found = Damage found
name-damage-repaired = Damage repaired
name-directory-changed = Directory changed
name-policy-set = Policy set
name-clock-confirmed = Clock confirmed
name-case-opened = Case opened
name-case-changed = Case changed
name-case-closed = Case closed
name-case-archived = Case archived
name-case-reopened = Case reopened
name-assigned = Assigned
name-noted = Noted
name-evidence-updated = Evidence updated
name-related = Related
name-classified = Classified
name-retention-extended = Retention extended
name-copy-registered = Copy registered
name-hold-placed = Hold placed
name-hold-release-requested = Hold release requested
name-hold-released = Hold released
name-grant-requested = Grant requested
name-grant-approved = Grant approved
name-grant-denied = Grant denied
name-grant-revoked = Grant revoked
name-copied = Copied
name-taken-out = Taken out
name-disposition-proposed = Disposition proposed
name-disposition-approved = Disposition approved
name-disposition-cancelled = Disposition cancelled
name-disposition-executed = Disposition executed
name-destroyed = Destroyed
name-watch-opened = Watch opened
name-signed-in = Signed in
name-signed-out = Signed out
name-link-created = Link created
name-link-revoked = Link revoked
name-legal-review-recorded = Legal review recorded
name-sample-ordered = Sample ordered
name-sample-drawn = Sample drawn
name-reviewed = Reviewed
name-finding-opened = Finding opened
name-finding-answered = Finding answered
name-finding-escalated = Finding escalated
name-finding-closed = Finding closed
name-records-exported = Records exported
name-read-back = Read back
name-change-proposed = Change proposed
name-change-approved = Change approved
name-change-rejected = Change rejected
name-declassification-requested = Declassification requested
name-properties-read = Properties read
name-hold-declined = Decided against a hold
name-match-dismissed = Doubtful match dismissed
name-attribution-requested = Attribution requested
name-attribution-rejected = Attribution rejected
name-attribution-confirmed = Attribution confirmed
name-attribution-corrected = Attribution corrected
name-dispatch-rule-withdrawn = Dispatch rule withdrawn
name-hold-reviewed = Hold reviewed
name-arrival-recorded = Arrival recorded
name-notes-chosen = Notes chosen for packages
name-read-to-derive = Read to derive files
name-read-to-recover = Read to recover another file of its recorder
name-derived-file-sealed = Derived file sealed
name-derived-file-discarded = Derived file discarded
name-derived-files-shown = Posters or transcript shown
name-transcript-shown = Transcript shown
name-redaction-started = Redaction started
name-proposals-shown = Detected faces shown
name-redacted-copy-requested = Redacted copy requested
name-redacted-copy-submitted = Redacted copy submitted
name-redacted-copy-returned = Redacted copy sent back
name-redacted-copy-released = Redacted copy released
name-redaction-confirmed = Redaction checked again
name-redaction-cancelled = Redaction given up
